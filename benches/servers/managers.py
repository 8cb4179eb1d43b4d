#!/usr/bin/env python3
"""Measures three elected managers beside a single one, and beside BullMQ on a Redis with two replicas.

The tables go to standard output, and progress to standard error. README.md has the method.

You need Linux, Node.js 26 and Redis (apt-get install redis-server).

examples:
  %(prog)s                        all parts, in about five minutes after the build
  %(prog)s failover --rounds 10   only the time without progress
  %(prog)s --json                 every sample
"""

import argparse
import json
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from common import build, free_ports
from jobs import HERE, MAX_JOBS, TIMEOUT, Case, Failure, Run, install_bullmq, print_table, processor_seconds, spread

WORKERS = 30
BACKLOGS = (10_000, 1_000_000)
COUNTED_JOBS = 100_000
SECONDS = 3


class Cluster(Run):
    """A run whose server has two replicas. The producer is next to the leader."""

    def __init__(self, tools: Path, program: str, case: Case) -> None:
        super().__init__(tools, program, case)
        self.replica_ports = free_ports(2)

    def submit(self, system: str, jobs: int, seconds: float, *options: str) -> subprocess.Popen[bytes]:
        if system == "althing":
            self.address += "".join(f",127.0.0.1:{port}" for port in self.replica_ports)
            for number in (1, 2):
                self.start(self.program, "manager", self.folder / str(number), self.address, 0, 0, "--id", number)
            return super().submit(system, jobs, seconds, *options)

        self.start_redis(self.ports[0], "--repl-diskless-sync-delay", 0)
        self.await_server()
        for port in self.replica_ports:
            self.start_redis(port, "--replicaof", "127.0.0.1", self.ports[0])
        self.await_replicas()
        return self.start("node", HERE / "bullmq/bench.js", "producer", self.address, jobs, seconds, *options)

    def await_replicas(self) -> None:
        deadline = time.monotonic() + TIMEOUT
        command = ["redis-cli", "-p", str(self.ports[0]), "info", "replication"]
        while subprocess.check_output(command).count(b"state=online") < len(self.replica_ports):
            if time.monotonic() > deadline:
                raise Failure("the replicas of Redis do not connect")
            time.sleep(0.1)


Bench = Callable[[type[Run], Case], Run]
Figures = dict[str, float]


def failover(bench: Bench) -> Figures:
    """Seconds without progress after the leader is killed"""
    figures = {}
    for backlog in BACKLOGS:
        with bench(Cluster, Case("", 3, "interrupted")) as run:
            leader = run.submit("althing", backlog, TIMEOUT)
            if run.read(leader)[0] < backlog:
                raise Failure(f"{backlog:,} jobs were not submitted in {TIMEOUT} s")
            contractors = run.work("althing", backlog, 3 * SECONDS)
            time.sleep(SECONDS + random.random())
            leader.kill()
            figures[f"{backlog:,} waiting jobs"] = run.read(contractors)[1]
    return figures


def processor(bench: Bench) -> Figures:
    """Microseconds of the managers' processor time for an empty job"""
    figures = {}
    for label, kind in [("one manager", Run), ("three managers", Cluster)]:
        with bench(kind, Case("", WORKERS)) as run:
            submitted, _ = run.read(run.submit("althing", COUNTED_JOBS, TIMEOUT))
            managers = list(run.processes)
            run.read(run.work("althing", submitted, TIMEOUT))
            figures[label] = 1e6 * sum(map(processor_seconds, managers)) / submitted
    return figures


def throughput(bench: Bench) -> Figures:
    """Empty jobs a second, with the time to submit them"""
    systems = {"althing": "three managers", "bullmq": "BullMQ", "bullmq-held": "BullMQ, 9 held"}
    figures = {}
    for system, label in systems.items():
        with bench(Cluster, Case("", WORKERS)) as run:
            figures[label] = run.drain(system, MAX_JOBS, SECONDS).overall
    return figures


PARTS = {"failover": failover, "processor": processor, "throughput": throughput}
DIGITS = {"failover": 2, "processor": 1, "throughput": 0}


def measure(parts: list[str], rounds: int) -> dict[str, dict[str, list[float]]]:
    if not shutil.which("redis-server"):
        raise Failure("redis-server is missing: apt-get install redis-server")
    program = build("workers")
    install_bullmq()

    report: dict[str, dict[str, list[float]]] = {part: {} for part in parts}
    (HERE / "target").mkdir(exist_ok=True)
    # The system's temporary folder may be in memory, where a sync costs nothing.
    with tempfile.TemporaryDirectory(dir=HERE / "target") as folder:
        for number in range(1, rounds + 1):
            for part in parts:
                for label, figure in PARTS[part](lambda kind, case: kind(Path(folder), program, case)).items():
                    report[part].setdefault(label, []).append(figure)
                    print(f"round {number}, {part}, {label}: {figure:,.{DIGITS[part]}f}", file=sys.stderr)
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (default: all)")
    parser.add_argument("--rounds", type=int, default=3, help="samples of each figure (default: 3)")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of the tables")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)!r}: choose from {', '.join(PARTS)}")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        report = measure(options.parts or list(PARTS), options.rounds)
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)

    if options.json:
        print(json.dumps(report))
        return
    for part, rows in report.items():
        cells = {label: [spread(samples, DIGITS[part])] for label, samples in rows.items()}
        print_table(str(PARTS[part].__doc__), ["", "median (range)"], cells)


if __name__ == "__main__":
    main()
