"""Probes the task server's routes and MCP tools."""

import json
from pathlib import Path
from typing import Any

from facts import Facts, of_json, of_schema
from programs import fetch, free_address, metrics, output, serving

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
    ("GET", "/demo/fit?data=1,125%0A2,51%0A4,48%0A8,47.5&meaning=time&decimal=point", None),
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


class Tokens:
    """The probes count each task's tokens from 1. A server's tokens begin with that of its first award."""

    def __init__(self) -> None:
        self.first = 0

    def note(self, answer: Any) -> None:
        if isinstance(answer, dict) and not self.first:
            self.first = answer.get("token", 0)

    def fill_in(self, body: Any) -> Any:
        has_token = isinstance(body, dict) and "token" in body
        return {**body, "token": body["token"] + self.first - 1} if has_token else body


def routes_and_tools(program: Path) -> Facts:
    address = free_address()
    with serving(program, ["serve", "--listen", address], address):
        yield from openapi(json.loads(fetch(address, "GET", "/v1/openapi.json")[1]))
        yield from requests(address, "request", REQUESTS)
        yield from of_json("GET /v1/events -> ", event(fetch(address, "GET", "/v1/events?since=0")[1]))

        yield from tool_schemas(address)
        yield from tool_calls(address, "tool call", TOOL_CALLS)

        for command in ["post --title e", "tasks --all --json", "tasks 1 --json"]:
            yield from output(program, command, "--url", f"http://{address}")
        yield from metrics(program, address)


def requests(address: str, label: str, calls: list[tuple[str, str, Any]]) -> Facts:
    tokens = Tokens()
    for number, (method, path, body) in enumerate(calls):
        status, text = fetch(address, method, path, tokens.fill_in(body))
        subject = f"{label} {number:02} {method} {path.partition('?')[0]}"
        yield f"{subject}: status {status}"
        if text.startswith(("{", "[")):
            tokens.note(json.loads(text))
            yield from of_json(f"{subject} -> ", json.loads(text))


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


def tool_schemas(address: str) -> Facts:
    for tool in call_mcp(address, "tools/list", {})["tools"]:
        for name in ("input", "output"):
            schema = tool[f"{name}Schema"]
            yield from of_schema(f"tool {tool['name']} {name} ", schema, schema, is_input=name == "input")


def tool_calls(address: str, label: str, calls: list[tuple[str, Any]]) -> Facts:
    tokens = Tokens()
    for number, (name, arguments) in enumerate(calls):
        result = call_mcp(address, "tools/call", {"name": name, "arguments": tokens.fill_in(arguments)})
        tokens.note(result.get("structuredContent"))
        yield f"{label} {number} {name}: isError {json.dumps(result.get('isError'))}"
        yield from of_json(f"{label} {number} {name} -> ", result.get("structuredContent"))


def call_mcp(address: str, method: str, parameters: Any) -> Any:
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
    answer = event(fetch(address, "POST", "/mcp", request, **MCP_HEADERS)[1])
    return answer.get("result", answer)
