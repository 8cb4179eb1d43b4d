"""Uses what release 0.2.0 added. `probes` already finds its flags, models, schemas and most of its metrics.

The released facts came from these very calls. So add calls, but don't change one. No answer may depend on timing.
"""

import json
import os
import re
import select
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager
from pathlib import Path
from typing import Any
from unittest import mock

from facts import Facts, of_json
from probes import MCP_HEADERS, TIMEOUT_SECONDS, event, fetch, free_address, metrics, output, run, serving

ALTHING_COMMANDS = [
    "check raft-election --bounds nodes=2,terms=1 --symmetry-tests all",
    "check raft-election --bounds nodes=2,terms=1 --full-search",
    "mutants raft-election --mutant old-vote --trace-out saved",
    "plan DATA/release.csv --details --gantt gantt.svg",
    "fit DATA/build-times.csv",
    "fit DATA/specsdm91.csv --as latency --k-column 1 --value-column 2 --decimal point",
]

GOAL = {"title": "goal", "key": "goal", "kind": "plan", "priority": 5, "touches": ["src/*.rs"], "attempts": 1}
ADA = {"agent": "ada"}
ASK = {**ADA, "wait": 20, "bids": {"plan": {"cost": 20, "match": 90, "seconds": 300}}}
NOTES = {"stdout": "out", "stderr": "err", "cost": 3}
MERGE = {"branch": "main", "base": "a", "commit": "b"}
REQUESTS: list[tuple[str, str, Any]] = [
    ("POST", "/v1/tasks", [GOAL, {"title": "last", "after": ["goal"]}]),
    ("POST", "/v1/tasks", {**GOAL, "title": "differs"}),
    ("POST", "/v1/work", {**ASK, "id": 1}),
    ("PATCH", "/v1/tasks/1", {"priority": 1}),
    ("POST", "/v1/tasks/1/give-back", {**ADA, **NOTES, "token": 1, "failed": True, "why": "broken"}),
    ("GET", "/v1/tasks?state=failed", None),
    ("PATCH", "/v1/tasks/1", {"input": {"n": 2}, "price_limit": 50}),
    ("POST", "/v1/tasks/1/retry", None),
    ("POST", "/v1/work", {**ASK, "id": 2}),
    ("POST", "/v1/tasks/1/give-back", {**ADA, "token": 2, "later": True, "retry_after": 3600, "why": "a limit"}),
    ("GET", "/v1/tasks/1", None),
    ("POST", "/v1/work?until=idle", {**ADA, "wait": 0}),
    ("POST", "/v1/tasks/1/retry", None),
    ("POST", "/v1/work", {**ASK, "id": 3}),
    ("POST", "/v1/tasks/1/split", {**ADA, **NOTES, "token": 3, "tasks": [{"title": "part"}], "note": "in parts"}),
    ("POST", "/v1/work", {**ASK, "id": 4}),
    ("POST", "/v1/tasks/3/result", {**ADA, **NOTES, "token": 1, "result": "done", "merge": MERGE}),
    ("GET", "/v1/head?branch=main", None),
    ("GET", "/v1/tasks/3", None),
    ("POST", "/v1/work", {**ASK, "id": 5}),
    ("POST", "/v1/tasks/1/result", {**ADA, "token": 4, "result": "done"}),
    ("GET", "/v1/tasks/1", None),
    ("DELETE", "/v1/tasks/2", None),
    ("POST", "/v1/work?until=idle", {**ADA, "wait": 20}),
    ("GET", "/v1/agents", None),
    ("GET", "/v1/members", None),
    ("POST", "/v1/members", {"remove": 0}),
    ("GET", "/demo/fit?data=1,100%0A2,53%0A4,29%0A8,18%0A16,15&meaning=time&decimal=point", None),
]
TOOL_CALLS: list[tuple[str, Any]] = [
    ("post_tasks", {"tasks": [{**GOAL, "key": "second"}]}),
    ("ask_for_work", {**ADA, "wait": 20, "bids": [{"kind": "plan", "cost": 20, "match": 90, "seconds": 300}]}),
    ("give_task_back", {**ADA, "task": 4, "token": 1, "later": True, "retry_after": 3600, "why": "a limit"}),
    ("edit_task", {"task": 4, "changes": {"priority": 1}, "remove": ["time_limit"], "retry": True}),
    ("ask_for_work", {**ADA, "wait": 20}),
    ("split_task", {**ADA, "task": "4", "token": 2.0, "tasks": [{"title": "long", "input": "x" * 20_000}], "cost": 1}),
    ("read_task", {"task": 5}),
    ("read_task", {"task": 5, "part": "input", "offset": 1}),
    ("list_tasks", {"state": ["waiting"]}),
]
JSON_COMMANDS = [
    "cancel second",
    "edit second --priority 2 --kind fix --json",
    "retry second --json",
    "cancel 4",
    "tasks goal --json",
    "agents --json",
    "status --json",
]
# It says "later", then splits its task, and then does the subtask and the rest.
AGENT = """
cat >work.json
echo 4 >"$ALTHING_COST"
echo >>tries
case $(($(wc -l <tries))) in
    1) exit 75 ;;
    2) echo '{"title": "subtask"}' >"$ALTHING_SUBTASKS" ;;
esac
"""
# The user's own settings, such as signed commits, must not count.
GIT_ENVIRONMENT = {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"} | {
    f"GIT_{role}_{field}": "ada" for role in ("AUTHOR", "COMMITTER") for field in ("NAME", "EMAIL")
}
REDIS_COMMANDS = ["SELECT 0", "DECRBY n 2", "MULTI", "INCR n", "DISCARD", "MULTI", "DECRBY n 3", "EXEC"]


def althing(program: Path) -> Facts:
    for command in ALTHING_COMMANDS:
        yield from output(program, command, "--json")
    yield from (f"althing writes {file}: file" for file in [*Path("saved").iterdir(), *Path().glob("*.svg")])


def exit_code(program: Path, command: str, *more: str) -> str:
    """For a command whose output is for people."""
    return f"{program.name} {command}: exits with {run(program, [*command.split(), *more]).returncode}"


@contextmanager
def task_server(program: Path, data: str, *flags: str) -> Iterator[str]:
    """Runs a server, which all commands in the block use. Gives its address."""
    address = free_address()
    words = ["serve", "--listen", address, "--data", data, "--retry-delay", "0s", *flags]
    with serving(program, words, address), mock.patch.dict(os.environ, ALTHING_URL=f"http://{address}"):
        yield address


def market(program: Path) -> Facts:
    with task_server(program, "plans", "--award", "expected-cost", "--award-wait", "0s") as address:
        yield from requests(address)
        yield from tool_calls(address)
        for command in JSON_COMMANDS:
            yield from output(program, command) if "--json" in command else [exit_code(program, command)]
        yield exit_code(program, "backup tasks.backup")
        yield from of_json("backup header -> ", json.loads(Path("tasks.backup").read_bytes().partition(b"\n")[0]))
        yield exit_code(program, "restore tasks.backup --data restored")
        overload(address)
        yield from metrics(program, address)
        labels = re.findall(r'^(althing_list_\w+)\{(\w+="\w+")\}', fetch(address, "GET", "/metrics")[1], re.MULTILINE)
        yield from (f"{program.name} metric {name}: label {label}" for name, label in labels)
    with task_server(program, "programs", "--record", "recorded") as address:
        yield from work(program)
        yield from merge(program, address)
    yield exit_code(program, "audit", *map(str, Path("recorded").iterdir()))


def requests(address: str) -> Facts:
    for number, (method, path, body) in enumerate(REQUESTS):
        status, text = fetch(address, method, path, body)
        subject = f"0.2 request {number:02} {method} {path.partition('?')[0]}"
        yield f"{subject}: status {status}"
        if text.startswith("{"):
            yield from of_json(f"{subject} -> ", json.loads(text))


def tool_calls(address: str) -> Facts:
    for number, (name, arguments) in enumerate(TOOL_CALLS):
        request = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
        result = event(fetch(address, "POST", "/mcp", request, **MCP_HEADERS)[1]).get("result", {})
        yield f"0.2 tool call {number} {name}: isError {json.dumps(result.get('isError'))}"
        yield from of_json(f"0.2 tool call {number} {name} -> ", result.get("structuredContent"))


def overload(address: str) -> None:
    """Sends long headers on more connections than may have them. The counter of refusals appears with the first one."""
    host, _, port = address.partition(":")
    with ExitStack() as stack:
        connections = [stack.enter_context(socket.create_connection((host, int(port)))) for _ in range(257)]
        for connection in connections:
            connection.sendall(b"GET /health HTTP/1.1\r\nLong: " + b"x" * 9_000)
        select.select(connections, [], [], TIMEOUT_SECONDS)


def work(program: Path) -> Facts:
    """What a program gets from `work`, and what its exit code and files mean."""
    run(program, ["post", "--title", "goal", "--kind", "fix", "--priority", "1"])
    yield exit_code(program, "work --name ada --bid fix=20,match=90,time=5min --until-idle --", "sh", "-c", AGENT)
    yield from of_json("work's input -> ", json.loads(Path("work.json").read_text()))
    for attempt in json.loads(run(program, ["tasks", "1", "--json"]).stdout)["history"]:
        yield f"work's attempt {attempt['token']}: {attempt['outcome']} at a cost of {attempt.get('cost')}"
    # Which files, notes and steps a report lists depends on timing. The schema has their fields.
    yield from (fact for fact in output(program, "report --json --plan run.json") if "[]" not in fact)
    yield f"report --plan: exports {len(json.loads(Path('run.json').read_text())['tasks']) > 0}"


def merge(program: Path, address: str) -> Facts:
    """`worktree` and `merge`, with a check that fails and one that passes."""
    Path("repository").mkdir()
    with chdir("repository"), mock.patch.dict(os.environ, GIT_ENVIRONMENT, TMPDIR=str(Path.cwd().parent)):
        for words in (["init", "-q"], ["commit", "-q", "--allow-empty", "-m", "Begin"]):
            subprocess.run(["git", *words], capture_output=True, check=True)
        run(program, ["post", "--title", "change a file"])
        for check in ("false", "true"):
            award = json.loads(fetch(address, "POST", "/v1/work", {**ADA, "wait": 20})[1])
            holding = [str(award["task"]), str(award["token"]), "--name", "ada"]
            worktree = Path(run(program, ["worktree", *holding]).stdout.strip())
            yield f"{program.name} worktree: prints a checkout {(worktree / '.git').is_file()}"
            (worktree / "file").write_text("changed")
            yield exit_code(program, f"merge --check {check}", *holding)


def kv(program: Path) -> Facts:
    address, http = free_address(), free_address()
    host, _, port = address.partition(":")
    with (
        serving(program, ["--listen", address, "--http", http, "--data", "transactions"], http),
        socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection,
        connection.makefile() as replies,
    ):
        for number, command in enumerate(REDIS_COMMANDS):
            words = command.split()
            connection.sendall(f"*{len(words)}\r\n{''.join(map(bulk_string, words))}".encode())
            reply = [replies.readline().strip()]
            if reply[0].startswith("*"):
                reply += [replies.readline().strip() for _ in range(int(reply[0][1:]))]
            yield f"kv command {number} {command}: answers {' '.join(reply)}"


def bulk_string(word: str) -> str:
    return f"${len(word)}\r\n{word}\r\n"
