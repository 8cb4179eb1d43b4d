"""Uses the three programs as a script or a client would, and yields facts about what they offer.

The released facts came from these very calls. So add calls, but don't change one.
"""

import json
import re
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from facts import Facts, of_help, of_json, of_schema

DATA = Path(__file__).resolve().parents[3] / "examples" / "data"
TIMEOUT_SECONDS = 60

ALTHING_COMMANDS = [
    "check --list",
    "check raft-election --bounds nodes=2,terms=1 --engine both",
    "mutants raft-election --mutant second-vote --trace-out traces",
    "replay traces/raft-election-second-vote.jsonl",
    "liveness raft-election --mutant nobody-times-out",
    "walk raft-election --seeds 0..2 --steps 20",
    "auction DATA/article-market.json",
    "auction DATA/article-market.json --rule vcg",
    "plan DATA/article-tax.json",
    "fit DATA/specsdm91.csv",
    "check no-such-model",
]

POSTING = {"title": "a", "input": {"n": 1}, "needs": ["rust"], "touches": ["src"], "price_limit": 9, "attempts": 3}
ASK = {"agent": "ada", "can": ["rust"], "cost": 7, "wait": 20}
REQUESTS: list[tuple[str, str, Any]] = [
    ("POST", "/v1/tasks", [{**POSTING, "time_limit": 600, "key": "a"}, {"title": "b", "after": ["a"]}]),
    ("POST", "/v1/work", {**ASK, "id": 1}),
    ("POST", "/v1/tasks/1/renew", {"agent": "ada", "token": 1}),
    ("GET", "/v1/tasks?after=0&limit=10", None),
    ("POST", "/v1/tasks/1/result", {"agent": "ada", "token": 1, "result": "done"}),
    ("GET", "/v1/tasks/1?wait=1", None),
    ("POST", "/v1/work", {**ASK, "id": 2}),
    ("POST", "/v1/tasks/2/give-back", {"agent": "ada", "token": 1, "failed": True, "why": "no time"}),
    ("DELETE", "/v1/tasks/2", None),
    ("POST", "/v1/tasks/2/renew", {"agent": "ada", "token": 1}),
    ("GET", "/v1/tasks/99", None),
    ("GET", "/health", None),
    ("GET", "/", None),
    ("GET", "/demo/mutants", None),
    ("GET", "/demo/recording?model=raft-election&mutant=second-vote", None),
    ("GET", "/demo/election?until=1000&actions=", None),
    ("GET", "/demo/market?actions=", None),
    ("GET", "/demo/tax?tasks=12&cost=0.1&chain=10", None),
    ("GET", "/demo/fit?data=1,10%0A2,19%0A4,33%0A8,48%0A16,50%0A32,40", None),
]
TOOL_CALLS: list[tuple[str, Any]] = [
    ("post_tasks", {"tasks": [POSTING, {"title": "d"}]}),
    ("ask_for_work", ASK),
    ("still_working", {"agent": "ada", "task": 3, "token": 1}),
    ("deliver_result", {"agent": "ada", "task": 3, "token": 1, "result": "done"}),
    ("read_task", {"task": 3}),
    ("ask_for_work", ASK),
    ("give_task_back", {"agent": "ada", "task": 4, "token": 1, "failed": False, "why": "no time"}),
    ("list_tasks", {}),
]
MCP_HEADERS = {
    "Accept": "application/json, text/event-stream",
    "Content-Type": "application/json",
    "MCP-Protocol-Version": "2025-11-25",
}


def run(program: Path, words: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, *words], capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)


def flags(program: Path, *words: str) -> Facts:
    """The flags of a command and of all its subcommands."""
    text = run(program, [*words, "-h"]).stdout
    yield from of_help(" ".join([program.name, *words]), text)
    commands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for command in re.findall(r"^  (\S+)", commands, re.MULTILINE):
        if command != "help":
            yield from flags(program, *words, command)


def output(program: Path, command: str, *more: str) -> Facts:
    """The exit code of a command, and the fields of the JSON lines that it prints."""
    subject = f"{program.name} {command}"
    result = run(program, [word.replace("DATA", str(DATA)) for word in command.split()] + list(more))
    yield f"{subject}: exits with {result.returncode}"
    for line in map(json.loads, result.stdout.splitlines()):
        yield from of_json(f"{subject} -> {line.get('kind', '') if isinstance(line, dict) else ''}", line)


def althing(program: Path) -> Facts:
    yield from flags(program)
    for command in ALTHING_COMMANDS:
        yield from output(program, command, "--json")
    # What an incomplete search prints depends on how far it got.
    stopped = run(program, ["check", "raft-election", "--bounds", "terms=9", "--time-limit", "0s", "--force"])
    yield f"althing check --time-limit 0s: exits with {stopped.returncode}"
    for model in map(json.loads, run(program, ["check", "--list", "--json"]).stdout.splitlines()):
        subject = f"model {model['model']}"
        yield from (f"{subject}: bound {it['key']}" for it in model["bounds"])
        yield from (f"{subject}: profile {it['name']}" for it in model["quick"] + model["full"])
        yield from (f"{subject}: mutant {it['mutant']}" for it in model["mutants"] + model["liveness_mutants"])


def free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


def fetch(address: str, method: str, path: str, body: Any = None, **headers: str) -> tuple[int, str]:
    connection = HTTPConnection(address, timeout=TIMEOUT_SECONDS)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        is_endless = path.startswith("/v1/events") and response.status == 200
        return response.status, (response.read1() if is_endless else response.read()).decode()
    finally:
        connection.close()


@contextmanager
def serving(program: Path, words: list[str], address: str) -> Iterator[None]:
    """Runs a server, which is healthy at this HTTP address when the block begins."""
    with subprocess.Popen([program, *words], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as server:
        try:
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while not is_healthy(address):
                if server.poll() is not None or time.monotonic() > deadline:
                    server.kill()
                    raise SystemExit(f"{program.name} does not start: {server.communicate()[1]}")
                time.sleep(0.05)
            yield
        finally:
            server.kill()


def is_healthy(address: str) -> bool:
    try:
        return fetch(address, "GET", "/health")[0] == 200
    except ConnectionError:
        return False


def metrics(program: Path, address: str) -> Facts:
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", fetch(address, "GET", "/metrics")[1], re.MULTILINE):
        yield f"{program.name} metric {name}: {kind}"


def market(program: Path) -> Facts:
    yield from flags(program)
    address = free_address()
    with serving(program, ["serve", "--listen", address], address):
        yield from openapi(json.loads(fetch(address, "GET", "/v1/openapi.json")[1]))
        for number, (method, path, body) in enumerate(REQUESTS):
            status, text = fetch(address, method, path, body)
            subject = f"request {number:02} {method} {path.partition('?')[0]}"
            yield f"{subject}: status {status}"
            if text.startswith(("{", "[")):
                yield from of_json(f"{subject} -> ", json.loads(text))
        yield from of_json("GET /v1/events -> ", event(fetch(address, "GET", "/v1/events?since=0")[1]))
        yield from mcp(address)
        for command in ["post --title e", "tasks --all --json", "tasks 1 --json"]:
            yield from output(program, command, "--url", f"http://{address}")
        yield from metrics(program, address)


def event(stream: str) -> Any:
    """The data of the first server-sent event."""
    return json.loads(stream.partition("data: ")[2].splitlines()[0])


def openapi(document: Any) -> Facts:
    for path, methods in document["paths"].items():
        for method, route in methods.items():
            subject = f"{method.upper()} {path}"
            yield f"{subject}: route"
            for parameter in route["parameters"]:
                name = f"{parameter['in']} {parameter['name']}"
                yield from of_schema(f"{subject} {name}", parameter["schema"], document, is_input=True)
                if parameter.get("required"):
                    yield f"{subject}: requires {name}"
            for name, part in [("body", route.get("requestBody", {})), *route["responses"].items()]:
                schema = part.get("content", {}).get("application/json", {}).get("schema")
                yield from of_schema(f"{subject} {name} ", schema, document, is_input=name == "body")


def mcp(address: str) -> Facts:
    def call(method: str, parameters: Any) -> Any:
        request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
        answer = event(fetch(address, "POST", "/mcp", request, **MCP_HEADERS)[1])
        return answer.get("result", answer)

    for tool in call("tools/list", {})["tools"]:
        for name in ("input", "output"):
            schema = tool[f"{name}Schema"]
            yield from of_schema(f"tool {tool['name']} {name} ", schema, schema, is_input=name == "input")
    for number, (name, arguments) in enumerate(TOOL_CALLS):
        result = call("tools/call", {"name": name, "arguments": arguments})
        yield f"tool call {number} {name}: isError {json.dumps(result.get('isError'))}"
        yield from of_json(f"tool call {number} {name} -> ", result.get("structuredContent"))


def kv(program: Path) -> Facts:
    yield from flags(program)
    address, http = free_address(), free_address()
    with serving(program, ["--listen", address, "--http", http], http):
        yield from output(program, "status --json", "--server", address)
        yield from metrics(program, http)
