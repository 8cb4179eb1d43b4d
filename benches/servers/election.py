#!/usr/bin/env python3
"""Measures how long a group has no leader, with althing's election and with etcd's election service.

It starts three voters of althing, and three members of etcd with three candidates, all on loopback. In turns, each
side's leader resigns, shuts down or is killed. The time counts from just before that until a successor's application
learns that it leads. The table goes to standard output, and progress to standard error. README.md has the method.

You need Linux and etcd (apt-get install etcd-server). Use an idle machine: a hand-over takes only milliseconds.

examples:
  %(prog)s                              all cases, in about two minutes after the build
  %(prog)s --only confirm --rounds 25   100 confirmed hand-overs on each side
  %(prog)s --json > election.json       every sample, in seconds
"""

import argparse
import contextlib
import http.client
import json
import random
import select
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, NamedTuple

from common import build, etcd_command, free_ports, print_row, time_sync

HERE = Path(__file__).resolve().parent
# Seconds for a candidate that has just come back to connect and campaign.
SETTLE = 0.3
# This only ends runs that would hang.
TIMEOUT_LEASES = 20


class Case(NamedTuple):
    label: str
    samples_per_round: int


CASES = {
    "confirm": Case("resigns, and confirms that its work has stopped", 4),
    "confirm-shutdown": Case("confirms, and shuts down", 2),
    "resign": Case("calls only `resign`", 1),
    "shutdown": Case("calls only `shutdown`", 1),
    "kill": Case("is killed", 1),
}


class Failure(Exception):
    """The measurement cannot go on."""


class Group:
    """Three processes, which are killed when the stack closes."""

    def __init__(self, commands: list[list[str]], log: Path, stack: contextlib.ExitStack) -> None:
        self.commands = commands
        self.log = log
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        for number in range(3):
            stack.callback(self.kill, number)
            self.start(number)

    def start(self, number: int) -> None:
        with self.log.open("ab") as log:
            # A buffer would hide lines from `select`.
            self.processes[number] = subprocess.Popen(
                self.commands[number], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )

    def kill(self, number: int) -> None:
        if process := self.processes.pop(number, None):
            process.kill()
            process.communicate()

    def failure(self, problem: str) -> Failure:
        return Failure(f"{self.log.stem}: {problem}\n{self.log.read_text(errors='replace')[-2000:]}".strip())


class Election:
    """Controls a group of candidates. candidate/src/main.rs describes their input and output."""

    def __init__(self, group: Group, lease: int) -> None:
        self.group = group
        self.lease = lease
        for number in range(3):
            self.expect("ready", number)
        self.leader, _ = self.expect("leads", 0, 1, 2)

    def measure(self, case: str) -> float:
        """Replaces the leader, brings it back as a candidate, and returns the seconds without a leader."""
        old = self.leader
        # After a kill, the time depends on the age of the last renewal. Both sides renew within half a lease.
        time.sleep(SETTLE + random.uniform(0, self.lease / 2 if case == "kill" else self.lease / 10))
        if case == "kill":
            began = time.clock_gettime_ns(time.CLOCK_MONOTONIC)
            self.group.kill(old)
        else:
            self.tell(old, case)
        self.leader, ended = self.expect("leads", *{0, 1, 2} - {old})
        if case != "kill":
            self.tell(old, "report")
            _, began = self.expect("resigned", old)
        if ended < began:
            raise self.group.failure("the leader has changed on its own: is the machine overloaded?")
        if "shutdown" in case:
            self.group.processes[old].communicate(timeout=TIMEOUT_LEASES * self.lease)
        if "shutdown" in case or case == "kill":
            self.group.start(old)
        self.expect("ready", old)
        return (ended - began) / 1e9

    def tell(self, number: int, line: str) -> None:
        pipe = self.group.processes[number].stdin
        assert pipe
        try:
            pipe.write(f"{line}\n".encode())
        except BrokenPipeError:
            raise self.group.failure(f"candidate {number} has exited") from None

    def expect(self, event: str, *numbers: int) -> tuple[int, int]:
        """Waits until one of these candidates reports the event. Returns its number and the event's time."""
        pipes = {pipe: number for number in numbers if (pipe := self.group.processes[number].stdout)}
        readable, _, _ = select.select(list(pipes), [], [], TIMEOUT_LEASES * self.lease)
        words = readable[0].readline().decode().split() if readable else []
        if words[:1] != [event]:
            raise self.group.failure(f"no candidate has reported `{event}`")
        return pipes[readable[0]], int(words[1])


def main() -> None:
    options = read_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        report = run(options)
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
    if options.json:
        print(json.dumps(report))
    else:
        print_table(report)


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=8, help="each has 1 to 4 samples of every case (default: 8)")
    parser.add_argument("--lease", type=int, default=2, metavar="SECONDS", help="default: 2, which is etcd's minimum")
    cases = "; ".join(f"{name}: the leader {case.label}" for name, case in CASES.items())
    parser.add_argument("--only", nargs="+", choices=CASES, default=list(CASES), metavar="CASE", help=cases)
    parser.add_argument("--candidate", metavar="PROGRAM", help="use this build of the package `candidate`")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of the table")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if options.lease < 2:
        parser.error("--lease must be at least 2: with its default settings, etcd grants no shorter lease")
    return options


def run(options: argparse.Namespace) -> dict[str, Any]:
    if not shutil.which("etcd"):
        raise Failure("etcd is missing: apt-get install etcd-server")
    version = subprocess.check_output(["etcd", "--version"], text=True).split()[2]
    candidate = options.candidate or build("candidate")
    (HERE / "target").mkdir(exist_ok=True)
    with contextlib.ExitStack() as stack:
        # The system's temporary folder may be in memory, where a sync costs nothing.
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=HERE / "target")))
        sync = time_sync(folder / "sync")
        print(f"starting althing and etcd {version}", file=sys.stderr)
        elections = start(candidate, options.lease, folder, stack)
        samples: dict[str, dict[str, list[float]]] = {case: {side: [] for side in elections} for case in options.only}
        turns = [(case, side) for case in samples for _ in range(CASES[case].samples_per_round) for side in elections]
        for number in range(1, options.rounds + 1):
            for case, side in turns:
                seconds = elections[side].measure(case)
                samples[case][side].append(seconds)
                print(f"round {number} of {options.rounds}, {case}, {side}: {duration(seconds)}", file=sys.stderr)
    cases = {
        case: {side: {"median": statistics.median(it), "worst": max(it), "samples": it} for side, it in sides.items()}
        for case, sides in samples.items()
    }
    return {"etcd_version": version, "lease": options.lease, "sync": sync, "cases": cases}


def start(candidate: str, lease: int, folder: Path, stack: contextlib.ExitStack) -> dict[str, Election]:
    addresses = [f"127.0.0.1:{port}" for port in free_ports(9)]
    voters, clients, peers = addresses[:3], addresses[3:6], addresses[6:]
    commands = [[candidate, "althing", str(lease), str(n), str(folder / f"voter-{n}"), *voters] for n in range(3)]
    althing = Group(commands, folder / "althing.log", stack)

    commands = [["etcd", *etcd_command(n, folder / f"member-{n}", clients, peers)] for n in range(3)]
    members = Group(commands, folder / "etcd-members.log", stack)
    deadline = time.monotonic() + TIMEOUT_LEASES * lease
    while not all(map(is_healthy, clients)):
        if time.monotonic() > deadline:
            raise members.failure("the cluster does not start")
        time.sleep(0.1)
    etcd = Group([[candidate, "etcd", str(lease), client] for client in clients], folder / "etcd.log", stack)
    return {"althing": Election(althing, lease), "etcd": Election(etcd, lease)}


def is_healthy(member: str) -> bool:
    with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(member, timeout=5)) as connection:
        connection.request("GET", "/health")
        return connection.getresponse().status == 200
    return False


def print_table(report: dict[str, Any]) -> None:
    print(f"Time without a leader, with a lease of {report['lease']} s and etcd {report['etcd_version']}.")
    print(f"A 4 KiB append with `fdatasync` takes {duration(report['sync'])} here.\n")
    print_row("the leader", "althing, median", "worst", "etcd, median", "worst", "samples each")
    print_row("---", *["---:"] * 5)
    for case, sides in report["cases"].items():
        times = [duration(sides[side][figure]) for side in ("althing", "etcd") for figure in ("median", "worst")]
        print_row(CASES[case].label, *times, len(sides["etcd"]["samples"]))


def duration(seconds: float) -> str:
    return f"{seconds * 1e3:.2f} ms" if seconds < 0.1 else f"{seconds:.2f} s"


if __name__ == "__main__":
    main()
