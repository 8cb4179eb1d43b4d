"""Posters, HTTP agents and `althing-market work`, which note what they are told."""

import dataclasses
import itertools
import random
import re
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from judge import Award, Notes
from servers import TIMEOUT, Cluster, expect, until

# Posters pause while this many of their tasks are unfinished.
BACKLOG = 30
PROGRAM_BID = 2
# The program of `work`. Its argument is the name of its agent.
PROGRAM = """
read -r work
task=${work#*'"task":'} token=${work#*'"token":'}
task=${task%%[,\\}]*} token=${token%%[,\\}]*}
beat() { echo "$task $token $(date +%s.%N)" >>"$1.beats"; }
beat "$1"; sleep 0.3; beat "$1"
echo "$1 $token"
"""


class Agent:
    """An agent that speaks HTTP, to any of the servers."""

    def __init__(self, cluster: Cluster, notes: Notes, name: str, can: str) -> None:
        self.cluster, self.notes, self.name, self.can = cluster, notes, name, can
        self.bid = random.randrange(1, 4)

    def take(self) -> Award | None:
        ask = {"agent": self.name, "can": [self.can], "cost": self.bid, "wait": 1, "id": random.getrandbits(63)}
        asked = time.time()
        status, work = self.cluster.request("POST", "/v1/work", ask, random.randrange(3))
        if status == 204:
            return None
        if status == 409:
            # An earlier request has won after its answer was lost. The lease is unknown until a renewal.
            work = work["tasks"][0] | {"seconds": 0}
        award = Award(work["task"], work["token"], self.name, self.bid, time.time(), asked + work["seconds"])
        self.notes.awards.append(award)
        return award

    def renew(self, award: Award) -> int | None:
        """The length of the new lease, unless the renewal is refused."""
        asked = time.time()
        status, lease = self.say(award, "renew")
        if status == 409:
            award.refused = time.time()
            return None
        award.end = max(award.end, asked + lease["seconds"])
        return int(lease["seconds"])

    def deliver(self, award: Award) -> None:
        now = time.time()
        status, payment = self.say(award, "result", result=award.result())
        if status == 409:
            expect(time.time() > award.end, f"a result is refused before the deadline: {award}")
        else:
            award.paid = payment["paid"]
        award.end = min(award.end, now)

    def say(self, award: Award, what: str, **more: object) -> tuple[int, Any]:
        body = {"agent": self.name, "token": award.token, **more}
        return self.cluster.request("POST", f"/v1/tasks/{award.task}/{what}", body, random.randrange(3))


class Load:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.notes = cluster, Notes()
        self.stop_posting, self.stop_working = threading.Event(), threading.Event()
        self.pool = ThreadPoolExecutor(16)
        self.threads: list[Future[None]] = []
        self.workers: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, programs: dict[str, Path]) -> None:
        for name in ("poster-0", "poster-1"):
            self.spawn(self.post, name)
        for name in ("agent-0", "agent-1", "agent-2"):
            self.spawn(self.work, name)
        for name in ("late-0", "late-1", "late-2"):
            self.spawn(self.work_late, name)
        for name, program in programs.items():
            command = [str(program), "work", "--url", self.cluster.urls, "--name", name, "--can", f"load,{name}"]
            command += ["--cost", str(PROGRAM_BID), "--", "sh", "-c", PROGRAM, "sh", name]
            (self.cluster.folder / f"{name}.beats").touch()
            with (self.cluster.folder / f"{name}.log").open("w") as log:
                self.workers[name] = subprocess.Popen(command, cwd=self.cluster.folder, stderr=log)

    def spawn(self, client: Callable[..., None], *arguments: object) -> None:
        self.threads.append(self.pool.submit(client, *arguments))

    def add(self, key: str, needs: str, touches: list[str]) -> int:
        task = {"title": key, "key": key, "needs": [needs], "touches": touches, "attempts": 100}
        number: int = self.cluster.must("POST", "/v1/tasks", task, random.randrange(3))["tasks"][0]
        self.notes.posted[key] = number
        return number

    def post(self, name: str) -> None:
        for number in itertools.count():
            if self.stop_posting.wait(0.1):
                return
            if self.cluster.must("GET", "/v1/tasks?limit=1", first=number)["unfinished"] < BACKLOG:
                touches = [f"file {random.randrange(20)}"] if random.random() < 0.3 else []
                self.add(f"{name} {number}", "load", touches)

    def work(self, name: str) -> None:
        agent = Agent(self.cluster, self.notes, name, "load")
        while not self.stop_working.is_set():
            if award := agent.take():
                time.sleep(random.random() / 5)
                if agent.renew(award):
                    agent.deliver(award)

    def work_late(self, name: str) -> None:
        """Lets each lease run out, so that the others compete for the task. Then it delivers anyway."""
        agent = Agent(self.cluster, self.notes, name, "load")
        agent.bid = 0
        while not self.stop_posting.is_set():
            if award := agent.take():
                self.stop_posting.wait(award.end - time.time() + 3)
                agent.deliver(award)

    def expired_leases(self) -> int:
        """How many leases of the late agents have run out, so that their tasks went to others."""
        awards = self.acknowledged().awards
        late = {(award.task, award.token) for award in awards if award.agent.startswith("late")}
        latest = {award.task: award.token for award in sorted(awards, key=lambda award: award.token)}
        return sum(token < latest[task] for task, token in late)

    def hold(self, name: str, release: threading.Event) -> tuple[Agent, Award]:
        """Takes a task of its own, and renews it until `release` is set."""
        agent = Agent(self.cluster, self.notes, name, name)
        self.add(name, name, [f"file of {name}"])
        award = agent.take() or agent.take()
        assert award, f"{name} gets no task"

        def renew() -> None:
            while not release.wait(0.5) and not self.stop_working.is_set():
                expect(agent.renew(award), f"a holder has lost its task: {award}")

        self.spawn(renew)
        return agent, award

    def expect_progress(self) -> None:
        """Waits for more results from the HTTP agents, and for one from each `work`."""
        posted = len(self.notes.posted)
        own = [self.add(f"for {name} after {posted}", name, []) for name in self.workers]
        goal = sum(award.paid is not None for award in self.notes.awards) + 10

        def has_progressed() -> bool:
            self.expect_alive()
            done = all(self.cluster.must("GET", f"/v1/tasks/{task}")["state"] == "done" for task in own)
            return done and sum(award.paid is not None for award in self.notes.awards) >= goal

        until("all kinds of agents deliver results", has_progressed)

    def expect_alive(self) -> None:
        for thread in self.threads:
            if thread.done():
                thread.result()
        for name, worker in self.workers.items():
            expect(worker.poll() is None, f"{name} has stopped on its own")

    def acknowledged(self) -> Notes:
        """A copy of all that was acknowledged so far, with the runs of the programs."""
        notes = Notes(self.notes.posted.copy(), [dataclasses.replace(award) for award in self.notes.awards.copy()])
        for name in self.workers:
            done = re.findall(r"has done task (\d+)\n", (self.cluster.folder / f"{name}.log").read_text())
            runs: dict[tuple[int, int], Award] = {}
            for line in (self.cluster.folder / f"{name}.beats").read_text().splitlines():
                task, token, beat = line.split()
                run = Award(int(task), int(token), name, PROGRAM_BID, float(beat), float(beat))
                runs.setdefault((run.task, run.token), run).end = run.end
            latest = {run.task: run for run in runs.values()}
            for number in done:
                # `work` does not log its payment, so the judge compares the list's price with its bid.
                latest[int(number)].paid = PROGRAM_BID
            notes.awards += runs.values()
        return notes

    def finish(self) -> None:
        """Lets the agents do all remaining tasks, and stops them."""
        self.stop_posting.set()
        for poster in self.threads[:2]:
            poster.result(TIMEOUT)
        until("all tasks have ended", lambda: self.cluster.must("GET", "/v1/tasks?limit=1")["unfinished"] == 0)
        self.expect_alive()
        self.stop_working.set()
        for thread in self.threads:
            thread.result(TIMEOUT)
        for name, worker in self.workers.items():
            worker.terminate()
            expect(worker.wait(TIMEOUT) == 0, f"{name} has failed")

    def close(self) -> None:
        self.stop_posting.set()
        self.stop_working.set()
        for worker in self.workers.values():
            worker.kill()
            worker.wait()
        self.pool.shutdown()
