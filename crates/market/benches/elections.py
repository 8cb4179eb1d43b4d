"""Counts the elections that bursts of requests cause on three servers with the default election timeout.

Usage: PYTHONPATH=tests/released/upgrade python3 crates/market/benches/elections.py target/release/althing-market
Further arguments are flags of `serve`.
"""

import sys
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from servers import Cluster, until


class Size(NamedTuple):
    tasks: int
    paths: int
    globs: int
    kinds: int
    agents: int


SIZES = {"ordinary": Size(1_000, 20, 1, 6, 8), "ten times": Size(10_000, 200, 10, 60, 80)}
GLOBS = ["docs/part{}/*.md", "test_{}_*.py", "src/**/*_{}.json", "**/view{}/*.css"]
READERS = 24
TASKS_PER_POST = 100


def posting(task: int, size: Size) -> object:
    """The tasks that get into progress have absolute paths."""
    root = "/home/ada/repo/" if task < size.agents else ""
    paths = [f"{root}src/part{task}/file{file}.rs" for file in range(size.paths)]
    globs = [GLOBS[(task + glob) % len(GLOBS)].format(f"{task}_{glob}") for glob in range(size.globs)]
    return {"title": "Review", "key": f"k{task}", "kind": f"kind{task % size.kinds}", "touches": paths + globs}


def elections(cluster: Cluster, clients: int, path: str, bodies: Sequence[object]) -> int:
    def term() -> int:
        return max(server.metric("term") for server in cluster.servers)

    def send(number: int) -> None:
        cluster.must("POST" if bodies[number] else "GET", path, bodies[number], number)

    before = term()
    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(send, range(len(bodies))))
    time.sleep(1)
    return term() - before


def measure(cluster: Cluster, size: Size) -> list[int]:
    for server in cluster.servers:
        server.flags += sys.argv[2:]
        server.start(Path(sys.argv[1]), 600)
    until("all have a leader", lambda: all(server.metric("has_leader") == 1 for server in cluster.servers))
    tasks = [posting(task, size) for task in range(size.tasks)]
    posts = [tasks[first : first + TASKS_PER_POST] for first in range(0, size.tasks, TASKS_PER_POST)]
    return [
        elections(cluster, 1, "/v1/tasks", posts),
        elections(cluster, size.agents, "/v1/work", [{"agent": str(agent), "id": 1} for agent in range(size.agents)]),
        elections(cluster, READERS, "/v1/tasks?limit=1000", [None] * 5 * READERS),
        elections(cluster, READERS, "/v1/tasks?state=failed", [None] * 5 * READERS),
    ]


print(f"{'list':10}", *(f"{burst:>8}" for burst in ("post", "work", "pages", "filters")))
for name, size in SIZES.items():
    with tempfile.TemporaryDirectory() as folder, closing(Cluster(Path(folder) / "cluster")) as cluster:
        print(f"{name:10}", *(f"{count:>8}" for count in measure(cluster, size)), flush=True)
