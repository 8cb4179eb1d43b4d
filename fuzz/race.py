"""Measures how soon the shipped fuzz targets find mutants, and how many steps they take a second."""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# The options of the README, for cargo-fuzz and for libFuzzer.
BUILD = ["--sanitizer", "none", "--no-trace-compares"]
RUN = ["-entropic=0"]

TARGETS = {
    "raft-election": "election_walk",
    "leadership": "leadership_walk",
    "raft": "raft_walk",
    "raft-membership": "raft_walk",
    "contract-net": "contract_net_walk",
    "contract-net-timed": "contract_net_walk",
    "jobs": "jobs_walk",
}

# Other invariants catch these early, so each is raced with only the one that shows the damage.
HARDEST = {
    "index-before-term": "LeaderCompleteness",
    "commit-earlier-term": "LeaderCompleteness",
    "follower-commits-all": "StateMachineSafety",
    "ack-all": "Progress",
    "read-confirmed-late": "LinearizableRead",
}

# The steps of a short input of `election_walk`.
STEPS = 1024


def build(root: Path, target: str, options: Sequence[str], folder: Path | None = None) -> Path:
    """Builds a fuzz target, and returns its program."""
    folder = folder or root / "fuzz" / "target"
    subprocess.run(["cargo", "fuzz", "build", "--target-dir", folder, *options, target], cwd=root, check=True)
    host = subprocess.check_output(["rustc", "--print", "host-tuple"], text=True).strip()
    return folder / host / "release" / target


def command_line(root: Path) -> Path:
    """Builds the program `althing`."""
    folder = root / "target"
    subprocess.run(["cargo", "build", "--release", "--bin", "althing", "--target-dir", folder], cwd=root, check=True)
    return folder / "release" / "althing"


def timed(command: Sequence[str | Path], variables: dict[str, str]) -> tuple[float, str]:
    """Runs a command, and returns its processor time and all that it has printed."""
    with tempfile.TemporaryFile("w+", errors="replace") as log:
        environment = os.environ | variables | {"RUST_BACKTRACE": "0"}
        child = subprocess.Popen(command, stdout=log, stderr=log, env=environment)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = status
        log.seek(0)
        return usage.ru_utime + usage.ru_stime, log.read()


def fuzz(program: Path, options: Sequence[str | Path], variables: dict[str, str]) -> tuple[float, str]:
    """Fuzzes from an empty corpus, unless the options name one."""
    with tempfile.TemporaryDirectory() as corpus:
        return timed([program, corpus, f"-artifact_prefix={corpus}/", *options], variables)


def find(program: Path, mutant: str, only: str, seed: int, limit: int) -> float:
    """The processor seconds until the story is printed, or infinity."""
    variables = {"ALTHING_MUTANT": mutant, "ALTHING_PROPERTY": only}
    seconds, log = fuzz(program, [*RUN, f"-seed={seed}", f"-max_total_time={limit}"], variables)
    if " is violated" in log and "Declaration is violated" not in log:
        return seconds if seconds <= limit else float("inf")
    if not re.search(r"^Done \d+ runs", log, re.MULTILINE):
        sys.exit(f"{mutant} has ended without a story:\n{log[-2000:]}")
    return float("inf")


def mutants(althing: Path, model: str) -> list[str]:
    """The safety mutants of a model, in the order of their declaration."""
    lines = subprocess.check_output([althing, "mutants", model, "--json"], text=True).splitlines()
    return [json.loads(line)["mutant"] for line in lines]


def told(seconds: float, limit: int) -> str:
    """A time for a table."""
    return f"over {limit} s" if seconds > limit else f"{seconds:.2f} s"


def race_all(models: Sequence[str], seed: int, limit: int) -> None:
    """Prints a row for each model. The scheduler was tuned on the first, third, fifth... mutant of each."""
    althing = command_line(ROOT)
    print("| model | found, of the half for tuning | of the other half | median | slowest found | missed |")
    for model in models:
        program = build(ROOT, TARGETS[model], BUILD)
        names = mutants(althing, model)
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            jobs = [pool.submit(find, program, name, "", seed, limit) for name in names]
        times = [job.result() for job in jobs]
        halves = [f"{sum(it <= limit for it in half)} of {len(half)}" for half in (times[::2], times[1::2])]
        slowest = max((it for it in times if it <= limit), default=float("inf"))
        missed = ", ".join(name for name, seconds in zip(names, times, strict=True) if seconds > limit)
        row = [model, *halves, told(statistics.median(times), limit), told(slowest, limit), missed]
        print("|", " | ".join(row), "|", flush=True)


def race_hardest(seeds: int, limit: int) -> None:
    """Prints a row for each of the hardest bugs of the log."""
    program = build(ROOT, TARGETS["raft"], BUILD)
    print("| mutant | invariant | median | worst | within 10 s |")
    for name, only in HARDEST.items():
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            jobs = [pool.submit(find, program, name, only, seed, limit) for seed in range(1, seeds + 1)]
        times = [job.result() for job in jobs]
        quick = f"{sum(it <= 10 for it in times)} of {seeds}"
        row = [name, only, told(statistics.median(times), limit), told(max(times), limit), quick]
        print("|", " | ".join(row), "|", flush=True)


def walk_speed(althing: Path, model: str) -> float:
    """Steps a processor second."""
    seconds, lines = timed([althing, "walk", model, "--seeds", "0..200", "--threads", "1", "--json"], {})
    return sum(int(json.loads(line)["steps"]) for line in lines.splitlines()) / seconds


def fuzz_speed(program: Path, options: Sequence[str]) -> float:
    """Steps a processor second, with short inputs."""
    seconds, log = fuzz(program, [*options, "-max_len=8", "-max_total_time=20"], {})
    done = re.search(r"^Done (\d+) runs", log, re.MULTILINE)
    return int(done[1]) * STEPS / seconds if done else sys.exit(log[-2000:])


def compare(commit: str) -> None:
    """Prints the steps a second of this checkout and of an earlier commit."""
    earlier = ROOT / "target" / "race" / commit
    if not earlier.exists():
        archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
        earlier.mkdir(parents=True)
        subprocess.run(["tar", "-x", "-C", earlier], input=archive, check=True)

    def row(name: str, before: float, now: float) -> None:
        print(f"| {name} | {before:,.0f} | {now:,.0f} | {now / before:.1f} |", flush=True)

    programs = [command_line(earlier), command_line(ROOT)]
    print(f"| steps a second | {commit} | now | ratio |")
    for model in TARGETS:
        row(f"walk {model}", walk_speed(programs[0], model), walk_speed(programs[1], model))
    target = "election_walk"
    fuzzers = [build(earlier, target, BUILD), build(ROOT, target, BUILD)]
    for name, options in (("the README's options", RUN), (f"without {RUN[0]}", [])):
        row(f"{target}, {name}", fuzz_speed(fuzzers[0], options), fuzz_speed(fuzzers[1], options))


def main() -> None:
    """Runs the measurement that the arguments name."""
    parser = argparse.ArgumentParser(prog=".ci/fuzz-race --walks", description=__doc__)
    parser.add_argument("--against", metavar="COMMIT", help="compare the speed with this commit instead")
    parser.add_argument("--models", nargs="*", choices=TARGETS, default=list(TARGETS), help="whose mutants to look for")
    parser.add_argument("--seed", type=int, default=1, help="libFuzzer's seed for those mutants")
    parser.add_argument("--seeds", type=int, default=9, help="runs for each of the hardest bugs; 0 skips them")
    parser.add_argument("--limit", type=int, default=30, help="seconds after which a run is given up")
    arguments = parser.parse_args()
    if arguments.against:
        compare(arguments.against)
        return
    race_all(arguments.models, arguments.seed, arguments.limit)
    if arguments.seeds > 0:
        race_hardest(arguments.seeds, arguments.limit)


if __name__ == "__main__":
    main()
