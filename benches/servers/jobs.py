#!/usr/bin/env python3
"""Measures althing's contract net beside beanstalkd and BullMQ. All three sync each change before they answer.

The servers and their workers are real processes on loopback, and take turns. The tables go to standard output, and
progress to standard error. README.md has the method.

You need Linux, a C compiler, Node.js 26, beanstalkd and Redis (apt-get install beanstalkd redis-server).

examples:
  %(prog)s                                   all parts, in about ten minutes after the build
  %(prog)s queues --only many --rounds 1     one row of the first table
  %(prog)s scale --csv scale.csv             then: althing fit scale.csv
  %(prog)s --json > jobs.json                every sample
"""

import argparse
import contextlib
import json
import os
import select
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from common import build, free_ports, print_row, time_sync

HERE = Path(__file__).resolve().parent
MAX_JOBS = 200_000
# This only ends runs that would hang.
TIMEOUT = 120
TEAMS = [1, 2, 3, 5, 10, 20, 30, 60]
# What a specialist needs for a job, as in workers/src/work.rs.
SKILLED_SECONDS = 0.010
SKILLED_JOBS = 900
# A contractor with a capacity of 1 holds this many short jobs, because it prefetches eight.
HELD = 9
PACED_JOBS = 200


class Case(NamedTuple):
    label: str
    workers: int
    workload: str = "empty"
    delay_millis: int = 0
    has_slow_syncs: bool = False
    capacity: int = 1


CASES = {
    "few": Case("3", 3),
    "many": Case("30", 30),
    "far": Case("30, with round trips of 10 ms", 30, delay_millis=5),
    "slow-disk": Case("30, each sync 2 ms slower", 30, has_slow_syncs=True),
    "slow-one": Case("3, one takes 50 ms to bid (theirs: to work)", 3, "one-slow"),
    "short": Case("10, with jobs of 10 ms", 10, "short"),
    "long": Case("10, with jobs of 100 ms", 10, "long"),
}
SYSTEMS = {
    "althing": "althing",
    "beanstalkd": "beanstalkd",
    "beanstalkd-held": f"beanstalkd, {HELD} held",
    "bullmq": "BullMQ",
    "bullmq-held": f"BullMQ, {HELD} held",
}


class Failure(Exception):
    """The measurement cannot go on."""


class Sample(NamedTuple):
    """Jobs a second: done from a backlog, and with the time to submit them."""

    done: float
    overall: float


class Run(contextlib.ExitStack):
    """The processes and the folder of one measurement, which end with it."""

    def __init__(self, tools: Path, program: str, case: Case) -> None:
        super().__init__()
        self.program = program
        self.case = case
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(dir=tools)))
        self.environment = os.environ | ({"LD_PRELOAD": str(tools / "slow_sync.so")} if case.has_slow_syncs else {})
        self.processes: list[subprocess.Popen[bytes]] = []
        self.ports = free_ports(2)
        self.address, self.proxy = [f"127.0.0.1:{port}" for port in self.ports]

    def start(self, *command: object) -> subprocess.Popen[bytes]:
        with (self.folder / "log").open("ab") as log:
            # A buffer would hide lines from `select`.
            process = subprocess.Popen(
                list(map(str, command)),
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                env=self.environment,
            )
        self.callback(process.communicate)
        self.callback(process.kill)
        self.processes.append(process)
        return process

    def start_redis(self, port: int, *options: object) -> None:
        folder = self.folder / f"redis-{port}"
        folder.mkdir()
        durable = ("--appendonly", "yes", "--appendfsync", "always", "--save", "", "--logfile", "redis.log")
        self.start("redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", folder, *durable, *options)

    def read(self, process: subprocess.Popen[bytes], *, asks: bool = False) -> tuple[int, float]:
        """The next line of a process: a number of jobs, and seconds."""
        assert process.stdin
        assert process.stdout
        if asks:
            process.stdin.write(b"\n")
        readable, _, _ = select.select([process.stdout], [], [], TIMEOUT)
        words = process.stdout.readline().split() if readable else []
        if not words:
            log = (self.folder / "log").read_text(errors="replace")[-2000:]
            raise Failure(f"no answer from {process.args!r}\n{log}".strip())
        return int(words[0]), float(words[1])

    def await_server(self) -> None:
        deadline = time.monotonic() + 10
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.ports[0])):
                return
            time.sleep(0.02)
        raise Failure(f"no server listens on {self.address}")

    def submit(self, system: str, jobs: int, seconds: float, *options: str) -> subprocess.Popen[bytes]:
        """Starts the server, and a producer that is always next to it."""
        limits = (self.address, jobs, seconds, *options)
        port = self.ports[0]
        if system.startswith("beanstalkd"):
            self.start("beanstalkd", "-l", "127.0.0.1", "-p", port, "-b", self.folder, "-f0")
            self.await_server()
            return self.start(self.program, "beanstalkd-producer", *limits)
        if system.startswith("bullmq"):
            self.start_redis(port)
            self.await_server()
            return self.start("node", HERE / "bullmq/bench.js", "producer", *limits)
        return self.start(self.program, "manager", self.folder / "manager", *limits)

    def work(self, system: str, jobs: int, seconds: float) -> subprocess.Popen[bytes]:
        case = self.case
        if case.delay_millis:
            self.read(self.start(self.program, "proxy", case.delay_millis, self.proxy, self.address))
        team = (self.proxy if case.delay_millis else self.address, jobs, seconds, case.workers, case.workload)
        held = ("--capacity", HELD if system.endswith("-held") else 1)
        if system.startswith("bullmq"):
            return self.start("node", HERE / "bullmq/bench.js", "workers", *team, *held)
        if system.startswith("beanstalkd"):
            return self.start(self.program, "beanstalkd-workers", *team, *held)
        return self.start(self.program, "contractors", *team, "--capacity", case.capacity)

    def drain(self, system: str, jobs: int, seconds: float) -> Sample:
        producer = self.submit(system, jobs, seconds)
        submitted, submitting = self.read(producer)
        done, working = self.read(self.work(system, submitted, seconds))
        # Each worker may have ended with jobs that the server has not heard of.
        stored, _ = self.read(producer, asks=True)
        if not done - 2 * HELD * self.case.workers <= stored <= done + self.case.workers * 100:
            raise Failure(f"{system}: the workers have counted {done} jobs, but the server has {stored}")
        return Sample(done / working, 1 / (working / done + submitting / submitted))


Bench = Callable[[Case], Run]


def queues(bench: Bench, options: argparse.Namespace) -> dict[str, Any]:
    samples: dict[str, dict[str, list[Sample]]] = {name: {it: [] for it in options.systems} for name in options.only}
    for number in range(1, options.rounds + 1):
        for name, systems in samples.items():
            for system, so_far in systems.items():
                with bench(CASES[name]) as run:
                    so_far.append(run.drain(system, MAX_JOBS, options.seconds))
                print(f"round {number}, {name}, {system}: {so_far[-1].done:,.0f} jobs a second", file=sys.stderr)
    return {name: {system: by_field(all_of) for system, all_of in row.items()} for name, row in samples.items()}


def by_field(samples: list[Sample]) -> dict[str, list[float]]:
    return {field: [getattr(it, field) for it in samples] for field in Sample._fields}


def scale(bench: Bench, options: argparse.Namespace) -> dict[str, Any]:
    samples: dict[str, list[float]] = {str(workers): [] for workers in TEAMS}
    for number in range(1, options.rounds + 1):
        for workers in TEAMS:
            with bench(Case("", workers)) as run:
                limits = (run.address, sys.maxsize, options.seconds, "--stream", 1_000)
                manager = run.start(run.program, "manager", run.folder / "manager", *limits)
                run.await_server()
                run.work("althing", sys.maxsize, TIMEOUT)
                time.sleep(0.5)
                jobs, seconds = run.read(manager, asks=True)
            samples[str(workers)].append(jobs / seconds)
            print(f"round {number}, {workers} contractors: {jobs / seconds:,.0f} jobs a second", file=sys.stderr)
    if options.csv:
        rows = [f"{workers},{rate:.0f}\n" for workers, rates in samples.items() for rate in rates]
        options.csv.write_text("".join(["agents,throughput\n", *rows]))
    return samples


def skills(bench: Bench, options: argparse.Namespace) -> dict[str, Any]:
    ways = {
        "bids": ("althing", "skilled"),
        "equal-bids": ("althing", "skilled-flat"),
        "queue": ("beanstalkd", "skilled"),
    }
    report: dict[str, Any] = {}
    for workers in (3, 12):
        row = report[str(workers)] = {"lower-bound": [SKILLED_JOBS * SKILLED_SECONDS / workers]}
        for _ in range(options.rounds):
            for way, (system, workload) in ways.items():
                with bench(Case("", workers, workload)) as run:
                    row.setdefault(way, []).append(SKILLED_JOBS / run.drain(system, SKILLED_JOBS, TIMEOUT).done)
                print(f"{workers} specialists, {way}: {row[way][-1]:.2f} s", file=sys.stderr)
    return report


def latency(bench: Bench, options: argparse.Namespace) -> dict[str, Any]:
    samples: dict[str, list[float]] = {system: [] for system in ("althing", "beanstalkd", "bullmq")}
    for _ in range(options.rounds):
        for system, so_far in samples.items():
            with bench(Case("", 3, "paced")) as run:
                producer = run.submit(system, PACED_JOBS, TIMEOUT, "--paced")
                run.await_server()
                workers = run.work(system, PACED_JOBS, TIMEOUT)
                time.sleep(1.5)
                assert producer.stdin
                producer.stdin.write(b"\n")
                so_far.append(run.read(workers)[1] * 1e3)
            print(f"{system}: a job starts after {so_far[-1]:.2f} ms", file=sys.stderr)
    return samples


def running(bench: Bench, options: argparse.Namespace) -> dict[str, Any]:
    report: dict[str, Any] = {}
    for jobs in (1_000, 10_000):
        with bench(Case("", 1, "sleep", capacity=jobs)) as run:
            manager = run.submit("althing", jobs, TIMEOUT)
            run.read(manager)
            processes = (manager, run.work("althing", jobs, 4 + 2 * options.seconds))
            time.sleep(3)
            before = sum(map(processor_seconds, processes))
            time.sleep(2 * options.seconds)
            cores = (sum(map(processor_seconds, processes)) - before) / (2 * options.seconds)
            report[str(jobs)] = {"cores": cores, "starts": run.read(processes[1])[0]}
        print(f"{jobs} running jobs: {cores:.1%} of a core", file=sys.stderr)
    return report


def processor_seconds(process: subprocess.Popen[bytes]) -> float:
    threads = Path(f"/proc/{process.pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) / 1e9


PARTS = {"queues": queues, "scale": scale, "skills": skills, "latency": latency, "running": running}


def main() -> None:
    options = read_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        report = measure(options)
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
    if options.json:
        print(json.dumps(report))
    else:
        print_tables(report)


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parts = (
        "queues: beside the peers; scale: 1 to 60 contractors; skills: specialists; latency: one job at a time; "
        "running: sleeping jobs"
    )
    parser.add_argument("parts", nargs="*", metavar="PART", help=parts)
    parser.add_argument("--rounds", type=int, default=3, help="samples of each figure (default: 3)")
    parser.add_argument("--seconds", type=float, default=3, help="the time to submit, and to work (default: 3)")
    cases = "; ".join(f"{name}: {case.label}" for name, case in CASES.items())
    parser.add_argument("--only", nargs="+", choices=CASES, default=list(CASES), metavar="ROW", help=cases)
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS), help="the columns of `queues`")
    parser.add_argument("--csv", type=Path, metavar="FILE", help="save the samples of `scale` for `althing fit`")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of the tables")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)!r}: choose from {', '.join(PARTS)}")
    if options.rounds < 1 or not 0 < options.seconds <= TIMEOUT / 4:
        parser.error(f"--rounds must be at least 1, and --seconds above 0 and at most {TIMEOUT // 4}")
    options.parts = options.parts or list(PARTS)
    return options


def install_bullmq() -> None:
    if not (HERE / "bullmq/node_modules").exists():
        subprocess.run(["npm", "ci", "--no-audit", "--no-fund"], cwd=HERE / "bullmq", check=True, stdout=sys.stderr)


def measure(options: argparse.Namespace) -> dict[str, Any]:
    for command, package in [("beanstalkd", "beanstalkd"), ("redis-server", "redis-server"), ("npm", "npm")]:
        if not shutil.which(command):
            raise Failure(f"{command} is missing: apt-get install {package}")
    program = build("workers")
    install_bullmq()
    (HERE / "target").mkdir(exist_ok=True)
    # The system's temporary folder may be in memory, where a sync costs nothing.
    with tempfile.TemporaryDirectory(dir=HERE / "target") as name:
        tools = Path(name)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", tools / "slow_sync.so", HERE / "slow_sync.c"], check=True)
        report: dict[str, Any] = {"sync": time_sync(tools / "sync")}
        return report | {it: PARTS[it](lambda case: Run(tools, program, case), options) for it in options.parts}


def print_tables(report: dict[str, Any]) -> None:
    print(f"A 4 KiB append with `fdatasync` takes {report['sync'] * 1e3:.2f} ms here.")
    print("Figures are medians, with their range.")
    for field, title in [("done", "from a backlog"), ("overall", "with the time to submit them")]:
        if rows := report.get("queues"):
            columns = [SYSTEMS[system] for system in next(iter(rows.values()))]
            cells = {CASES[name].label: [spread(it[field]) for it in row.values()] for name, row in rows.items()}
            print_table(f"Jobs a second, {title}", ["contractors", *columns], cells)
    if rows := report.get("scale"):
        cells = {workers: [spread(rates)] for workers, rates in rows.items()}
        print_table("Jobs a second that are submitted, done and removed", ["contractors", "althing"], cells)
    if rows := report.get("skills"):
        cells = {workers: [spread(seconds, 2) for seconds in row.values()] for workers, row in rows.items()}
        columns = ["specialists", "lower bound", "althing", "althing, equal bids", "beanstalkd"]
        print_table(f"Seconds for {SKILLED_JOBS} jobs", columns, cells)
    if rows := report.get("latency"):
        cells = {"3": [spread(millis, 2) for millis in rows.values()]}
        columns = [SYSTEMS[system] for system in rows]
        print_table("Milliseconds from a submission to its start", ["contractors", *columns], cells)
    if rows := report.get("running"):
        cells = {jobs: [f"{row['cores']:.1%}", str(row["starts"])] for jobs, row in rows.items()}
        print_table("Sleeping jobs on one contractor", ["jobs", "of a core, both sides", "starts"], cells)


def print_table(title: str, columns: list[str], rows: dict[str, list[str]]) -> None:
    print(f"\n{title}:\n")
    print_row(*columns)
    print_row("---", *["---:"] * (len(columns) - 1))
    for label, cells in rows.items():
        print_row(label, *cells)


def spread(samples: list[float], digits: int = 0) -> str:
    median, least, most = (f"{it:,.{digits}f}" for it in (statistics.median(samples), min(samples), max(samples)))
    return f"{median} ({least} to {most})" if len(samples) > 1 else median


if __name__ == "__main__":
    main()
