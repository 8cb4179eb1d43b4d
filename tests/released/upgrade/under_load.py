"""Kills three servers under load, starts the new program on their data, and judges what their clients were told."""

import itertools
import json
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

import judge
from load import Load
from servers import TIMEOUT, Cluster, Server, Wrong, expect, until

LEASE = 10
# A server compacts its log at this many entries.
LOG_ENTRIES = 10_000


class UnderLoad:
    def __init__(self, cluster: Cluster, load: Load, old: Path, new: Path) -> None:
        self.cluster, self.load, self.old, self.new = cluster, load, old, new
        self.begin = time.monotonic()

    def run(self) -> None:
        self.step("three old servers")
        for server in self.cluster.servers:
            server.start(self.old, LEASE)
        self.load.start({"old-work": self.old, "new-work": self.new})
        self.compact()
        release = threading.Event()
        agent, award = self.load.hold("holder", release)
        self.load.expect_progress()

        self.step("all servers are killed and upgraded, and a task that was taken before is delivered")
        self.cluster.upgrade(self.new, LEASE, kill=True)
        self.load.expect_progress()
        self.expect_no_loss()
        release.set()
        expect(agent.renew(award) == LEASE, f"the lease is not {LEASE} s: {award}")
        agent.deliver(award)

        self.use_old_commands()
        self.judge()
        self.restart_all(self.cluster.tasks())

    def step(self, text: str) -> None:
        print(f"{time.monotonic() - self.begin:4.0f} s: {text}", flush=True)

    def compact(self) -> None:
        """Commits so many entries that the servers compact their logs."""
        goal = self.cluster.committed() + LOG_ENTRIES + 1_000
        while (committed := self.cluster.committed()) < goal:
            # Each task is an entry. Cancelling the first one ends them all.
            keys = [f"filler {committed}.{number}" for number in range(1_000)]
            head = {"title": "filler", "needs": ["nobody"], "key": keys[0]}
            rest = [{"title": "filler", "after": keys[:1], "key": key} for key in keys[1:]]
            numbers = self.cluster.must("POST", "/v1/tasks", [head, *rest])["tasks"]
            self.load.notes.posted.update(zip(keys, numbers, strict=True))
            self.cluster.must("DELETE", f"/v1/tasks/{numbers[0]}")

    def elect(self, server: Server) -> None:
        self.cluster.catch_up(server)
        for _ in range(10):
            until("a server leads", self.leaders)
            if (leaders := self.leaders()) == [server]:
                return
            if leaders and leaders[0] is not server:
                self.depose(leaders[0], server)
        raise Wrong(f"server {server.number} does not become the leader")

    def leaders(self) -> list[Server]:
        return [server for server in self.cluster.running() if server.metric("is_leader")]

    def depose(self, leader: Server, heir: Server) -> None:
        """The third server misses an entry, so only the heir can win the next election."""
        (third,) = (server for server in self.cluster.servers if server not in (leader, heir))
        programs = [(server, server.program) for server in (third, leader) if server.program]
        third.stop(kill=True)
        # Asking with a new capability is an entry, but leaves the tasks as they are.
        self.cluster.must("POST", "/v1/work", {"agent": "idle", "can": [f"entry {self.cluster.committed()}"]})
        leader.stop(kill=True)
        for server, program in programs:
            server.start(program, LEASE)
            self.cluster.catch_up(server)
            until("a server leads", self.leaders)

    def expect_no_loss(self) -> None:
        notes = self.load.acknowledged()
        for problem in judge.losses(notes, self.cluster.tasks()):
            raise Wrong(problem)

    def use_old_commands(self) -> None:
        self.step("the old commands work with the new cluster")

        def run(command: str, *arguments: str) -> str:
            words = [str(self.old), command, "--url", self.cluster.urls, *arguments]
            ended = subprocess.run(words, check=False, capture_output=True, text=True, timeout=TIMEOUT)
            expect(ended.returncode == 0, f"the old `{command}` fails: {ended.stderr}")
            return ended.stdout

        task = json.loads(run("post", "--title", "by an old client", "--needs", "old-work", "--wait"))
        expect(task["result"].startswith("old-work "), f"the old `work` has not done this: {task}")
        number = run("post", "--title", "to be cancelled", "--needs", "nobody").strip()
        expect("to be cancelled" in run("tasks"), "the old `tasks` does not show an open task")
        run("cancel", number)
        expect(json.loads(run("tasks", number, "--json"))["state"] == "cancelled", "the old `cancel` does nothing")
        listed = {json.loads(line)["task"] for line in run("tasks", "--all", "--json").splitlines()}
        expect(listed.issuperset(range(1, int(number) + 1)), "the old `tasks --all` leaves tasks out")

    def judge(self) -> None:
        self.step("all tasks end, and the notes are judged")
        until("a lease has run out", self.load.expired_leases)
        self.load.finish()
        notes, tasks = self.load.acknowledged(), self.cluster.tasks()
        problems = judge.losses(notes, tasks), judge.wrong_payments(notes.awards)
        for problem in itertools.chain(*problems, judge.broken_leases(notes.awards, tasks)):
            raise Wrong(problem)
        paid = [award for award in notes.awards if award.paid is not None]
        for award in paid:
            task = self.cluster.must("GET", f"/v1/tasks/{award.task}")
            expect(task["result"] == award.result(), f"a result has changed: {award}, {task}")
        print(f"{len(tasks)} tasks, {len(paid)} results, {self.load.expired_leases()} expired leases", flush=True)

    def restart_all(self, before: dict[int, Any]) -> None:
        self.step("all servers restart, and each has the same list")
        self.cluster.upgrade(self.new, LEASE, kill=True)
        for other in self.cluster.servers:
            self.elect(other)
            expect(self.cluster.tasks() == before, f"server {other.number} has another list")
