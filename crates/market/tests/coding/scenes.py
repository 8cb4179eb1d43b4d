"""What must hold for each client. The commands come from the manual, and each scene returns what it has seen."""

import json
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from apis import FRESH_TOKENS, OUTPUT_TOKENS, Call, Json
from clients import Client
from model import ANSWER, Model, Refusal

MANUAL = Path(__file__).resolve().parents[4] / "docs" / "task-server" / "clients.md"
LIMIT_SECONDS = 20
# Half of what the tools of release 0.2.0 take. Codex counts four bytes as a token.
MAX_CODEX_TOOL_TOKENS = 5_350


@dataclass
class Stage:
    name: str
    client: Client
    model: Model

    def work(self) -> None:
        command = documented(f"althing-market work .* -- {self.name} .*")
        sh(command.replace("'cargo test'", "'sh check.sh' --until-idle"))

    def converse(self) -> None:
        sh(documented(f"{self.name} mcp add .*"))
        sh(documented(f'{self.name} .*"Work on the tasks.*'))

    def greet(self, conversation: str, text: str = "hello") -> list[Call]:
        """Writes the file that the check wants, once the model has been told its worktree."""
        worktree = re.search(re.escape(os.environ["TMPDIR"]) + r"/althing-1-[0-9a-f]{16}", conversation)
        return [self.client.write(f"{worktree[0]}/hello.txt", text)] if worktree else []


def merge(stage: Stage) -> str:
    sh("althing-market post --title Greet --attempts 1 --touches hello.txt")
    stage.model.script = stage.greet
    stage.work()
    assert_merged()
    assert "if this check passes: `sh check.sh`" in json.dumps(stage.model.last_request)
    assert sh("git log -1 --format=%b althing").startswith(ANSWER)
    cost = task(1)["history"][0].get("cost")
    assert cost == stage.model.answers * (FRESH_TOKENS + OUTPUT_TOKENS), task(1)
    version = re.findall(r"\d+\.\d+\.\d+", sh(f"{stage.name} --version"))[0]
    assert version in MANUAL.read_text(), f"the manual doesn't name {version}"
    return f"version {version} got its task checked and merged, for {cost} tokens"


def limit(stage: Stage) -> str:
    sh("althing-market post --title Greet --attempts 1; althing-market post --title Next --attempts 1 --after 1")
    reset = 0

    def script(conversation: str) -> list[Call] | Refusal:
        nonlocal reset
        if not stage.model.answers:  # The limit interrupts work that has begun.
            return stage.greet(conversation, "\n".join(map(str, range(3000))))
        now = int(time.time())
        reset = reset or now + LIMIT_SECONDS
        return Refusal(429, *stage.client.api.limit(reset - now)) if now < reset else stage.greet(conversation)

    stage.model.script = script
    stage.work()
    assert_merged()
    assert task(2)["state"] == "done", task(2)
    refused = task(1)["history"][:-1]
    assert refused and all("usage limit" in it["note"] for it in refused), refused
    assert len(refused) == 1 or not stage.client.names_reset, f"it did not wait for the reset: {refused}"
    return f"both tasks are done after {len(refused)} x {refused[0]['note']!r}"


def error(stage: Stage) -> str:
    sh("althing-market post --title 'Handle 429: usage limit, quota exceeded' --attempts 1")
    stage.model.script = lambda _: Refusal(
        400, {}, {"code": 400, "type": "invalid_request_error", "message": "Broken."}
    )
    stage.work()
    failed = task(1)
    assert failed["state"] == "failed" and len(failed["history"]) == 1 and "Broken." in failed["note"], failed
    return f"the task has failed with {failed['note']!r}"


def split(stage: Stage) -> str:
    sh("althing-market post --title Greet --attempts 1")

    def script(conversation: str) -> list[Call]:
        if "The task was split" in conversation:
            return []
        file = re.findall(r"to the file `([^`]+\.json)`", conversation)[0]
        if "/althing-1-" in file:
            return [stage.client.write(file, '[{"title": "Part", "attempts": 1}]')]
        return [stage.client.write(str(Path(file).with_name("hello.txt")), "hello")]

    stage.model.script = script
    stage.work()
    assert_merged()
    assert task(1)["subtasks"] == [2] and not sh("git for-each-ref refs/althing/split"), task(1)
    return "it has split its task as `next` says"


def token_in(conversation: str) -> int:
    """The token that came with task 1, or 0 before the model has asked for work."""
    found = re.search(r"task 1 and token (\d+)", conversation)
    return int(found[1]) if found else 0


def tools(stage: Stage) -> str:
    sh("althing-market post --title Answer")
    client = stage.client
    stage.model.script = lambda conversation: [
        *client.discover,
        client.mcp("ask_for_work", {"agent": "ada"}),
        client.mcp("deliver_result", {"agent": "ada", "task": 1, "token": token_in(conversation), "result": "yes"}),
    ]
    stage.converse()
    assert task(1).get("result") == "yes", task(1)
    if stage.name != "codex":
        return "it has delivered over MCP"
    listing = client.api.results(stage.model.last_request)[0][-1]["text"]
    tokens = len(listing.encode()) // 4
    assert tokens <= MAX_CODEX_TOOL_TOKENS and len(json.loads(listing)) == 9, f"{tokens} tokens: {listing}"
    return f"it has delivered over MCP, and the tools take {tokens} tokens"


def recipe(stage: Stage) -> str:
    sh("althing-market post --title Greet --attempts 1")
    client = stage.client
    stage.model.script = lambda conversation: [
        *client.discover,
        client.mcp("ask_for_work", {"agent": "ada"}),
        client.shell(f"althing-market worktree 1 {token_in(conversation)} --name ada"),
        *stage.greet(conversation),
        client.shell(
            f"althing-market merge 1 {token_in(conversation)} --name ada --check 'sh check.sh' --result done --cost 12"
        ),
    ]
    stage.converse()
    assert_merged()
    assert "merge TASK TOKEN --name NAME" in json.dumps(stage.model.last_request), "the model never saw the recipe"
    assert task(1)["history"][0]["cost"] == 12, task(1)
    return "it has merged with `worktree` and `merge`"


SCENES = {scene.__name__: scene for scene in (merge, limit, error, split, tools, recipe)}


def documented(pattern: str) -> str:
    lines = [line for line in MANUAL.read_text().splitlines() if re.fullmatch(pattern, line)]
    assert len(lines) == 1, f"the manual has {len(lines)} lines like {pattern}"
    return lines[0]


def assert_merged() -> None:
    assert task(1)["state"] == "done", task(1)
    assert sh("git ls-tree --name-only althing").split() == ["check.sh", "hello.txt"]
    assert Path(os.environ["TMPDIR"], "checked").exists(), "the check has never passed"
    assert not sh("git status --porcelain"), "the user's checkout has changed"


def task(number: int) -> Json:
    return dict(json.loads(sh(f"althing-market tasks {number} --json")))


def sh(command: str) -> str:
    return subprocess.check_output(["sh", "-ec", command], text=True)
