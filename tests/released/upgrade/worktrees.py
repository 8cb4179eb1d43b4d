"""Upgrades the servers and the command line while an agent has unmerged work in a worktree."""

import os
import subprocess
from pathlib import Path

from servers import TIMEOUT, Cluster, expect, until

# The user's own settings, such as signed commits, must not count.
GIT_ENVIRONMENT = {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"} | {
    f"GIT_{role}_{field}": "ada" for role in ("AUTHOR", "COMMITTER") for field in ("NAME", "EMAIL")
}
# The first of `Ask::MERGE_IDS`, with which an agent promises a merge.
MERGE_ID = 0xA17E_63E6_0000_0000


def keep_merges(cluster: Cluster, old: Path, new: Path) -> None:
    """The records of merges survive: their times, the promise of one, and an open worktree."""
    print("a worktree that is open during the upgrade", flush=True)
    for server in cluster.servers:
        server.start(old, 900)
    (cluster.folder / "repository").mkdir()
    run(cluster, "git", "init", "-q")
    run(cluster, "git", "commit", "-q", "--allow-empty", "-m", "Begin")
    cluster.must("POST", "/v1/tasks", {"title": "merged", "key": "merged"})
    run(cluster, old, "work", "--worktree", "--check", "true", "--until-idle", "--", "touch", "first")
    before = cluster.must("GET", "/v1/tasks/1")["history"][0]

    cluster.must("POST", "/v1/tasks", {"title": "held", "key": "held"})
    token = cluster.must("POST", "/v1/work", {"agent": "ada", "id": MERGE_ID, "wait": 20})["token"]
    flags = ["2", str(token), "--name", "ada", "--setup", "touch prepared"]
    Path(run(cluster, old, "worktree", *flags), "second").touch()

    cluster.upgrade(new, 900)

    after = cluster.must("GET", "/v1/tasks/1")["history"][0]
    for field in ("queued_ms", "merging_ms"):
        expect(after.get(field) == before[field], f"{field} has changed from {before} to {after}")
    deliver = ("POST", "/v1/tasks/2/result", {"agent": "ada", "token": token, "result": "done"})
    until("a result without the promised merge is refused", lambda: cluster.servers[0].request(*deliver)[0] == 400)
    run(cluster, new, "merge", *flags, "--check", "true")
    files = run(cluster, "git", "ls-tree", "--name-only", "althing").split()
    expect(files == ["first", "second"], f"the branch has the wrong files: {files}")


def run(cluster: Cluster, *command: str | Path) -> str:
    """Runs a command in the repository, and returns what it prints."""
    environment = os.environ | GIT_ENVIRONMENT | {"ALTHING_URL": cluster.urls, "TMPDIR": str(cluster.folder)}
    # Otherwise, the caches would go into the caller's build folder.
    environment.pop("CARGO_TARGET_DIR", None)
    folder = cluster.folder / "repository"
    ended = subprocess.run(command, cwd=folder, env=environment, timeout=TIMEOUT, capture_output=True, check=False)
    expect(ended.returncode == 0, f"{command[1]} has failed: {ended.stderr!r}")
    return ended.stdout.decode().strip()
