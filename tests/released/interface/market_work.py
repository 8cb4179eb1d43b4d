"""Probes the task server's commands that run programs and merge their work."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from pathlib import Path
from typing import Any
from unittest import mock

from facts import Facts, of_json
from market_plans import ADA, read_task
from programs import exit_code, fetch, output, run, task_server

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
# What each coding client prints after a run of 30 tokens, and at a usage limit.
CLIENTS: dict[str, tuple[Any, Any]] = {
    "claude": (
        {"modelUsage": {"model": {"inputTokens": 15, "cacheCreationInputTokens": 5, "outputTokens": 10}}},
        {"is_error": True, "result": "Too many requests", "api_error_status": 429},
    ),
    "codex": (
        {"usage": {"input_tokens": 25, "cached_input_tokens": 5, "output_tokens": 10}},
        {"error": {"message": "You've hit your usage limit."}},
    ),
    "gemini": (
        {"stats": {"models": {"model": {"tokens": {"input": 20, "candidates": 5, "thoughts": 5}}}}},
        {"error": {"message": "Too many requests", "code": 429}},
    ),
}
# It is at its usage limit once, and then succeeds.
CLIENT = """
cat >work.json
if mkdir "$0" 2>/dev/null; then echo "$2"; exit 1; fi
echo "$1"
"""
SETUP = 'cp "$ALTHING_CHECKOUT/untracked" prepared'
CHECK = 'test -f prepared && test -d "$ALTHING_CACHE"'


def recorded_work(program: Path) -> Facts:
    with task_server(program, "programs", "--record", "recorded") as address:
        yield from work(program)
        with repository():
            yield from merge(program, address)
    yield exit_code(program, "audit", *map(str, Path("recorded").iterdir()))


def work(program: Path) -> Facts:
    """What a program gets from `work`, and what its exit code and files mean."""
    run(program, ["post", "--title", "goal", "--kind", "fix", "--priority", "1"])
    yield exit_code(program, "work --name ada --bid fix=20,match=90,time=5min --until-idle --", "sh", "-c", AGENT)
    yield from of_json("work's input -> ", json.loads(Path("work.json").read_text()))
    for number, attempt in enumerate(json.loads(run(program, ["tasks", "1", "--json"]).stdout)["history"], 1):
        yield f"work's attempt {number}: {attempt['outcome']} at a cost of {attempt.get('cost')}"
    # Which files, notes and steps a report lists depends on timing. The schema has their fields.
    yield from (fact for fact in output(program, "report --json --plan run.json") if "[]" not in fact)
    yield f"report --plan: exports {len(json.loads(Path('run.json').read_text())['tasks']) > 0}"


def merge(program: Path, address: str) -> Facts:
    """`worktree` and `merge`, with a check that fails and one that passes."""
    run(program, ["post", "--title", "change a file"])
    for check in ("false", "true"):
        award = json.loads(fetch(address, "POST", "/v1/work", {**ADA, "wait": 20})[1])
        holding = [str(award["task"]), str(award["token"]), "--name", "ada"]
        worktree = Path(run(program, ["worktree", *holding]).stdout.strip())
        yield f"{program.name} worktree: prints a checkout {(worktree / '.git').is_file()}"
        (worktree / "file").write_text("changed")
        yield exit_code(program, f"merge --check {check}", *holding)


def clients(program: Path) -> Facts:
    with task_server(program, "clients"):
        yield from coding_clients(program)


def coding_clients(program: Path) -> Facts:
    for name, printed in CLIENTS.items():
        run(program, ["post", "--title", name, "--key", name])
        script = ["sh", "-c", CLIENT, name, *map(json.dumps, printed)]
        yield exit_code(program, f"work --client {name} --until-idle --", *script)
        yield from of_json(f"{name}'s input -> ", json.loads(Path("work.json").read_text()))
        for number, attempt in enumerate(read_task(program, name)["history"], 1):
            yield f"{name}'s attempt {number}: {attempt['outcome']} at a cost of {attempt.get('cost')}"


def setup(program: Path) -> Facts:
    with task_server(program, "merges") as address, repository():
        Path("untracked").touch()
        yield from work_with_setup(program)
        yield from merge_with_cost(program, address)


def work_with_setup(program: Path) -> Facts:
    """The variables of the setup and the check, the merged commit, and the record of the merge."""
    run(program, ["post", "--title", "add a file"])
    more = ["--setup", SETUP, "--check", CHECK, "--", "cp", "prepared", "added"]
    yield exit_code(program, "work --name ada --worktree --until-idle --check-time-limit 1min", *more)
    yield f"work --setup: merges {git('ls-tree', '--name-only', 'althing').split()}"
    for trailer in git("log", "-1", "--format=%(trailers)", "althing").splitlines():
        yield f"work's commit: has the trailer {trailer}"
    yield from of_json("merged task -> ", read_task(program, "1"))


def merge_with_cost(program: Path, address: str) -> Facts:
    run(program, ["post", "--title", "change a file"])
    for check in ("false", "true"):
        award = json.loads(fetch(address, "POST", "/v1/work", {**ADA, "wait": 20})[1])
        more = [str(award["task"]), str(award["token"]), "--name", "ada", "--setup", SETUP]
        worktree = Path(run(program, ["worktree", *more]).stdout.strip())
        yield f"worktree --setup: prepares the checkout {(worktree / 'prepared').is_file()}"
        (worktree / "added").write_text("changed")
        yield exit_code(program, f"merge --cost 7 --check {check}", *more)
    history = read_task(program, "2")["history"]
    for number, attempt in enumerate(history, 1):
        yield f"merge's attempt {number}: {attempt['outcome']} at a cost of {attempt.get('cost')}"
    refs = git("for-each-ref", f"refs/althing/unmerged/2-{history[0]['token']}-*")
    yield f"merge: keeps failed work under its ref {bool(refs)}"


def deleted_branch(program: Path) -> Facts:
    """A deleted branch starts afresh, and a ref keeps its work."""
    with task_server(program, "merges"), repository():
        yield merge_file(program, "before")
        git("branch", "-D", "althing")
        yield merge_file(program, "after")
        yield f"deleted branch: starts afresh with {git('ls-tree', '--name-only', 'althing').split()}"
        for ref in git("for-each-ref", "--format=%(refname)", "refs/althing/deleted/althing").split():
            yield f"deleted branch: its ref keeps {git('ls-tree', '--name-only', ref).split()}"


def merge_file(program: Path, file: str) -> str:
    run(program, ["post", "--title", file])
    return exit_code(program, f"work --worktree --until-idle -- touch {file}")


@contextmanager
def repository() -> Iterator[None]:
    """Runs the block in a new git repository with one commit."""
    Path("repository").mkdir()
    with mock.patch.dict(os.environ, GIT_ENVIRONMENT, TMPDIR=str(Path.cwd())), chdir("repository"):
        # Otherwise, the caches would go into the caller's build folder.
        os.environ.pop("CARGO_TARGET_DIR", None)
        git("init", "-q")
        git("commit", "-q", "--allow-empty", "-m", "Begin")
        yield


def git(*words: str) -> str:
    return subprocess.run(["git", *words], capture_output=True, text=True, check=True).stdout.strip()
