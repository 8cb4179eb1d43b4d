"""Probes how users post plans to the task server, change them, and operate the server."""

import json
import os
import re
import select
import socket
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest import mock

from facts import Facts, of_json
from market_api import requests, tool_calls
from programs import TIMEOUT_SECONDS, exit_code, fetch, metrics, output, run, task_server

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
MARKDOWN_PLAN = "# Plan\n\n- [ ] Fix the parser\n  It drops a line.\n- [x] Skip this\n- Translate\n"
MARKDOWN_PLANS = {
    "headings.md": "# Plan\n\n## Task 1: Fix the parser\n\n- It drops a line.\n\n## Task 2: Translate\n",
    "notes.md": "# Plan\n\n## Tasks\n\n- Release\n\n## Files\n\n- src/parser.rs\n\n## Out of scope\n\n- [ ] Rewrite\n",
    "unclear.md": "# Plan\n\n## Tasks\n\n- Migrate\n\n## Database\n\n- Postgres\n",
}


def operations(program: Path) -> Facts:
    with task_server(program, "plans", "--award", "expected-cost", "--award-wait", "0s") as address:
        yield from requests(address, "plan request", REQUESTS)
        yield from tool_calls(address, "plan tool call", TOOL_CALLS)
        for command in JSON_COMMANDS:
            yield from output(program, command) if "--json" in command else [exit_code(program, command)]
        yield exit_code(program, "backup tasks.backup")
        yield from of_json("backup header -> ", json.loads(Path("tasks.backup").read_bytes().partition(b"\n")[0]))
        yield exit_code(program, "restore tasks.backup --data restored")
        overload(address)
        yield from metrics(program, address)
        labels = re.findall(r'^(althing_list_\w+)\{(\w+="\w+")\}', fetch(address, "GET", "/metrics")[1], re.MULTILINE)
        yield from (f"{program.name} metric {name}: label {label}" for name, label in labels)


def overload(address: str) -> None:
    """Sends long headers on more connections than may have them. The counter of refusals appears with the first one."""
    host, _, port = address.partition(":")
    with ExitStack() as stack:
        connections = [stack.enter_context(socket.create_connection((host, int(port)))) for _ in range(257)]
        for connection in connections:
            connection.sendall(b"GET /health HTTP/1.1\r\nLong: " + b"x" * 9_000)
        select.select(connections, [], [], TIMEOUT_SECONDS)


def keys_and_conflicts(program: Path) -> Facts:
    with task_server(program, "plans") as address:
        yield from postings(program)
        yield from conflict(program, address)


def postings(program: Path) -> Facts:
    """A plan in Markdown, a whole number with a decimal point, and a key that is another task's number."""
    Path("plan.md").write_text(MARKDOWN_PLAN)
    Path("task.json").write_text('{"title": "numeric key", "key": "2", "attempts": 2.0}')
    for file in ("plan.md", "task.json"):
        yield exit_code(program, f"post {file}")
    for name in ("1", "2", "key:2"):
        task = read_task(program, name)
        yield f"task {name}: is {task['title']} with the input {json.dumps(task.get('input'))}"


def conflict(program: Path, address: str) -> Facts:
    award = json.loads(fetch(address, "POST", "/v1/work", {**ADA, "wait": 20})[1])
    body = {**ADA, "token": award["token"], "conflicts": ["parser.rs"]}
    status, _ = fetch(address, "POST", f"/v1/tasks/{award['task']}/give-back", body)
    task = read_task(program, str(award["task"]))
    yield f"give-back with conflicts: status {status}"
    yield f"give-back with conflicts: {task['history'][0]['outcome']}, and the task touches {task['touches']}"


def markdown(program: Path) -> Facts:
    """Plans with a heading for each task, with lists that are not tasks, and with a list that may be either."""
    with task_server(program, "plans"):
        for file, text in MARKDOWN_PLANS.items():
            Path(file).write_text(text)
            yield exit_code(program, f"post {file}")
        tasks = map(json.loads, run(program, ["tasks", "--all", "--json"]).stdout.splitlines())
        yield f"plans: have the tasks {[task['title'] for task in tasks]}"


def secrets(program: Path) -> Facts:
    """`ALTHING_MARKET_TOKEN` takes precedence over `ALTHING_TOKEN`, unless it is empty."""
    secret = run(program, ["token", "add", "ada", "--tokens", "tokens"]).stdout.strip()
    values = {"right": secret, "wrong": "1", "empty": ""}

    with task_server(program, "secrets", "--tokens", "tokens"):
        for preferred, fallback in [("right", "wrong"), ("wrong", "right"), ("empty", "right")]:
            with mock.patch.dict(os.environ, ALTHING_MARKET_TOKEN=values[preferred], ALTHING_TOKEN=values[fallback]):
                code = run(program, ["tasks"]).returncode
            yield f"tasks with $ALTHING_MARKET_TOKEN {preferred} and $ALTHING_TOKEN {fallback}: exits with {code}"


def read_task(program: Path, name: str) -> Any:
    return json.loads(run(program, ["tasks", name, "--json"]).stdout)
