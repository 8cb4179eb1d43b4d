#!/usr/bin/env python3
"""Measures how many bugs outside of `rules.rs` the checker notices: `python3 models/bugs/run.py`.

`althing mutants` breaks one rule at a time. This does the same to the rest of the code. It copies the
repository to target/bugs, adds all bugs to the copy, each behind a switch, and builds it once. Then it runs
`althing check` and `althing liveness` with one bug at a time. It exits with 1 unless the missed bugs are exactly
those in the table "Bugs that the checker misses" of docs/checking/verification.md, and with 2 if something else went wrong.
With `--tests` it runs the quick tests of the library on the bugs in that table, and exits with 1 unless they catch each.
With `--generated` it checks the mutants that cargo-mutants lists, and exits with 1 unless the survivors are exactly those in
survivors.toml. The library's tests judge the mutants of `--model election contract_net coordination raft replicated paxos`.
The checker judges those of `--model leadership voter-replacement`, and those of `--model jobs` that pass `tests/jobs`.

The bugs are in the text files in this folder, separated by blank lines:

    name: vote-not-stored
    breaks: A server forgets whom it voted for and votes again, so a term can have two leaders.
    check: raft-election raft
    file: src/raft/election/mod.rs
    - if ballot != *self.ballot {
    + if ballot.term != self.ballot.term || ballot != *self.ballot && !bug!() {

`breaks` says what goes wrong for a user. If nothing does, write `harmless` and the reason instead; such bugs are
checked, but never count as missed. `check` names the models to explore. Changes look like a diff: `-` begins an
old line, `+` a new one, and a space one that stays. The old lines must occur exactly once in the file, whatever
their indentation and comments. For another change, repeat `file`. `bug!()` is true if the bug is switched on.
`.first_only!()` then ends an iterator after its first element. collections.txt does that to the loops of `Leadership`
and `Roster`, so each of those bugs needs a profile with two elements in its collection.
"""
import argparse
import json
import os
import re
import resource
import signal
import subprocess
import sys
import threading
import time
import zlib
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import chain
from pathlib import Path
from typing import Any, NamedTuple

import generated
import suite

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
DOCUMENTED = "docs/checking/verification.md"
# The switch is a number that the library reads from the environment.
SWITCH = """
extern crate std as bug_std;
static BUG: bug_std::sync::LazyLock<usize> =
    bug_std::sync::LazyLock::new(|| bug_std::env::var("BUG").map_or(0, |bug| bug.parse().expect("a number")));
"""
IS_ON = "(*crate::BUG == {})"
FIRST_ONLY = ".enumerate().take_while(|(position, _)| *position == 0 || !bug!()).map(|(_, element)| element)"
TESTS = [f"--test={name}" for name in ("election", "raft", "replicated", "contract_net", "jobs", "task_server", "plain")]
# The reasons for an incomplete report that say nothing about the protocol.
LIMITS = ("time limit", "memory limit", "interrupted")
# The command looks at its limits between steps. If it overruns them this far, a step never ends.
OVERRUN_SECONDS = 20
# A bug can make a profile's state space infinite, so one profile may use only this fraction of the bug's time limit.
MAX_SHARE_OF_PROFILE = 1 / 8
MEMORY_LIMIT_GIB = 4
OVERRUN_BYTES = 3 * MEMORY_LIMIT_GIB << 30


class Checker(NamedTuple):
    """The `althing` binary with the bugs compiled in, and its quick profiles as (model, profile) pairs."""

    program: Path
    profiles: list[tuple[str, str]]


def main():
    bugs = [bug for path in sorted(HERE.glob("*.txt")) for bug in read(path)]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="NAME", nargs="+", help="check only these bugs")
    parser.add_argument("--model", metavar="NAME", nargs="+", help="check only the bugs for these models or subjects")
    parser.add_argument("--sample", metavar="N", type=int, default=1, help="check about one bug in N, always the same ones")
    parser.add_argument("--list", action="store_true", help="only list the bugs, and see that each still fits the code")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--generated", action="store_true", help="check the mutants of cargo-mutants instead")
    mode.add_argument("--tests", action="store_true", help="see that the tests catch the bugs that the checker misses")
    parser.add_argument("--json", action="store_true", help="print one JSON object per bug")
    parser.add_argument("--time-limit", type=float, default=240, help="seconds for each bug [default: 240]")
    parser.add_argument("--folder", type=Path, default=ROOT / "target" / "bugs", help="where to put the copy")
    args = parser.parse_args()
    if args.sample < 1:
        parser.error("--sample must be at least 1")
    if args.generated:
        try:
            return hunt_generated(args)
        except generated.Failure as failure:
            stop(failure)
    chosen = choose(bugs, args)

    documented = documented_misses()
    if unknown := documented - {bug["name"] for bug in bugs if "breaks" in bug}:
        stop(f"{DOCUMENTED} lists {min(unknown)}, but no harmful bug has that name")

    folder, texts = args.folder.resolve(), with_bugs(bugs)
    if args.list:
        for bug in chosen:
            print(f"{bug['name']:34} {bug.get('breaks') or 'harmless: ' + bug['harmless']}")
        return
    copy(folder / "buggy", texts)
    if args.tests:
        hunt_with_tests(folder, {bug["name"]: bug["number"] for bug in chosen if args.only or bug["name"] in documented})
        return
    buggy = build_and_compare(folder, chosen)

    counted, missed = sum("breaks" in bug for bug in chosen), set()
    for bug in chosen:
        result = {"name": bug["name"], "harmless": "harmless" in bug, **hunt(buggy, bug, args.time_limit)}
        outcome = result["by"] or ("harmless" if result["harmless"] else "MISSED")
        if outcome == "MISSED":
            missed.add(bug["name"])
        where = result["profile"] or ("" if result["complete"] else "(time limit)")
        line = f"{bug['name']:34} {result['seconds']:5.1f} s  {outcome}  {where}"
        print(json.dumps(result) if args.json else line, flush=True)
    print(f"{counted - len(missed)} of {counted} bugs were noticed", file=sys.stderr)
    surprises = missed ^ (documented & {bug["name"] for bug in chosen})
    for name in sorted(surprises):
        problem = "missed, but is not listed" if name in missed else "noticed, but is listed as missed"
        print(f"{name} was {problem} in {DOCUMENTED}", file=sys.stderr)
    sys.exit(1 if surprises else 0)


def choose(bugs, args):
    """The bugs that `--only`, `--model` and `--sample` select."""
    if unknown := set(args.only or []) - {bug["name"] for bug in bugs}:
        stop(f"no bug is named {min(unknown)}")
    if unknown := set(args.model or []) - {model for bug in bugs for model in bug["check"].split()}:
        stop(f"no bug is checked with the model {min(unknown)}")
    named = [bug for bug in bugs if not args.only or bug["name"] in args.only]
    chosen = [bug for bug in named if not args.model or set(args.model) & set(bug["check"].split())]
    # A hash of the name keeps the sample the same when other bugs are added or removed.
    sample = [bug for bug in chosen if zlib.crc32(bug["name"].encode()) % args.sample == 0]
    return sample or stop("no bug matches all of --only, --model and --sample")


def build_and_compare(folder, chosen):
    """Builds the command with the bugs, and sees that it behaves like the original while they are off."""
    original = build(ROOT, ROOT / os.environ.get("CARGO_TARGET_DIR", "target"), {})
    # Cargo could not tell the copy from the original in one target folder.
    buggy = build(folder / "buggy", folder / "buggy-target", {"RUSTFLAGS": "--cap-lints=allow"})
    models = sorted({model for bug in chosen for model in bug["check"].split()})
    # Most bugs show in many profiles, so the fastest ones come first.
    expected = sorted(run(original, 0, ["check", *models]), key=lambda report: report.get("seconds", 0))
    profiles = [(report["model"], report["profile"]) for report in expected]
    actual = [report for model, name in profiles for report in run(buggy, 0, ["check", model, "--bounds", name])]
    if figures(expected) != figures(actual):
        stop("the copy behaves differently even if no bug is switched on")
    return Checker(buggy, profiles)


def hunt_generated(args):
    """Checks the mutants of cargo-mutants, and exits with 1 unless the survivors are exactly the listed ones."""
    folder = args.folder.resolve()
    scopes = generated.select(args.model)
    listed = generated.read_survivors(HERE / generated.SURVIVORS, scopes)
    mutants = copy_with_mutants(folder, scopes)
    bugs = [
        {"name": mutant.name, "number": mutant.number, "check": " ".join(mutant.scope.selectors), "scope": mutant.scope}
        for mutant in mutants
    ]
    chosen = choose(bugs, args)
    survived = {}
    if args.list:
        print("\n".join(bug["name"] for bug in chosen))
    else:
        modelled = [bug for bug in chosen if bug["scope"].models]
        buggy = build_and_compare(folder, modelled) if modelled else None
        programs = {program for bug in chosen for program in bug["scope"].tests}
        tests = suite.build(folder / "buggy", folder / "buggy-target", programs)
        pool = ThreadPoolExecutor(os.cpu_count())
        tested = pool.map(lambda bug: tests.hunt(bug["number"], bug["scope"].tests), chosen)
        # The checker has a time limit, so it does not share the processor with the tests.
        for bug, found in zip(chosen, list(tested) if modelled else tested, strict=True):
            name = bug["name"]
            if bug["scope"].models and not found["by"]:
                found = hunt(buggy, bug, args.time_limit)
            result = {"name": name, "harmless": listed.get(name) == "harmless", **found}
            survived[name] = not result["by"]
            outcome = result["by"] or ("harmless" if result["harmless"] else "MISSED")
            where = result["profile"] or ("" if result["complete"] else "(time limit)")
            line = f"{name}\n    {result['seconds']:5.1f} s  {outcome}  {where}"
            print(json.dumps(result) if args.json else line, flush=True)
        print(generated.rate(survived, listed), file=sys.stderr)
    surprises = generated.surprises(mutants, survived, listed)
    for surprise in surprises:
        print(surprise, file=sys.stderr)
    sys.exit(1 if surprises else 0)


def copy_with_mutants(folder, scopes):
    """Writes a copy with the generated mutants that compile, and returns those."""
    mutants = generated.generate(ROOT, scopes)
    total = len(mutants)
    # The compiler reports some errors only once the earlier ones are gone. These rounds have their own copy, or every run
    # would build the checker again.
    while True:
        texts = with_bugs([]) | generated.with_mutants(ROOT, mutants)
        texts["src/lib.rs"] += generated.TRACER
        copy(folder / "trial", texts)
        broken = generated.unviable(folder / "trial", folder / "trial-target")
        if not broken:
            copy(folder / "buggy", texts)
            print(f"{total - len(mutants)} of {total} mutants do not compile", file=sys.stderr)
            return mutants
        mutants = [mutant for mutant in mutants if mutant.number not in broken]


def hunt_with_tests(folder: Path, bugs: dict[str, int]) -> None:
    """Runs the tests with one bug at a time, and exits with 1 if they pass with any."""

    def test(bug: int) -> subprocess.CompletedProcess[str]:
        env = {**os.environ, "BUG": str(bug), "CARGO_TARGET_DIR": str(folder / "buggy-target")}
        env["RUSTFLAGS"] = "--cap-lints=allow"
        command = ["cargo", "test", *TESTS]
        return subprocess.run(command, cwd=folder / "buggy", env=env, capture_output=True, text=True)

    print("building and running the tests without a bug", file=sys.stderr)
    if (clean := test(0)).returncode:
        stop(f"the tests fail even without a bug:\n{clean.stdout}{clean.stderr}")
    missed = 0
    for name, number in bugs.items():
        failed = re.findall(r"^test (\S+) .*FAILED$", test(number).stdout, re.MULTILINE)
        missed += not failed
        print(f"{name:34} {min(failed, default='MISSED')}", flush=True)
    sys.exit(1 if missed else 0)


def documented_misses() -> set[str]:
    """The names in the first column of the table of missed bugs."""
    section = (ROOT / DOCUMENTED).read_text().partition("\n## Bugs that the checker misses\n")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| ([^|]+) \|", section, re.MULTILINE)[1:]
    return {name for row in rows for name in row.split(", ")}


def stop(why):
    print(why, file=sys.stderr)
    sys.exit(2)


def read(path):
    """The bugs in a file, each with its fields and with its changes as pairs of a file and lines."""
    for entry in re.split(r"\n\s*\n", path.read_text().strip()):
        bug = {"changes": []}
        for line in entry.splitlines():
            key, _, value = line.partition(": ")
            if line[:2] in ("- ", "+ ", "  "):
                bug["changes"][-1][1].append(line)
            elif key == "file":
                bug["changes"].append((value, []))
            else:
                bug[key] = value
        yield bug


def with_bugs(bugs):
    """The new text of each file that differs in the copy. Numbers the bugs from 1."""
    changes = defaultdict(list)
    for number, bug in enumerate(bugs, 1):
        bug["number"] = number
        for file, lines in bug["changes"]:
            expanded = [line.replace(".first_only!()", FIRST_ONLY) for line in lines]
            changes[file].append((bug["name"], [line.replace("bug!()", IS_ON.format(number)) for line in expanded]))
    texts = {file: changed(file, of_file) for file, of_file in changes.items()}
    texts["src/lib.rs"] = (ROOT / "src/lib.rs").read_text() + SWITCH
    return texts


def changed(file, changes):
    """The text of the file after the changes."""
    lines = (ROOT / file).read_text().splitlines()
    code = [(at, code) for at, line in enumerate(lines) if (code := line.split("//")[0].strip())]
    removed, added = {}, defaultdict(list)
    for name, change in changes:
        old = [line[2:].strip() for line in change if line[0] != "+"]
        places = [i for i in range(len(code)) if [line for _, line in code[i : i + len(old)]] == old]
        if len(places) != 1:
            stop(f"{name}: the old lines occur {len(places)} times in {file}, not once")
        place = places[0]
        for line in change:
            if line[0] == "+":
                added[code[place - 1][0]].append(line[2:])
                continue
            if line[0] == "-" and removed.setdefault(code[place][0], name) != name:
                stop(f"{name} and {removed[code[place][0]]} change the same line in {file}")
            place += 1
    kept = [[] if at in removed else [line] for at, line in enumerate(lines)]
    return "\n".join(line for at, old in enumerate(kept) for line in old + added[at]) + "\n"


def copy(folder, texts):
    """Copies the repository, except that some files get another text. Leaves equal files alone, for cargo."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\0")
    files = {folder / file: file for file in listed if (ROOT / file).is_file()}
    for old in [path for path in folder.rglob("*") if path.is_file() and path not in files]:
        old.unlink()
    for to, file in files.items():
        data = texts[file].encode() if file in texts else (ROOT / file).read_bytes()
        to.parent.mkdir(parents=True, exist_ok=True)
        if not to.is_file() or to.read_bytes() != data:
            to.write_bytes(data)


def build(source: Path, target: Path, settings: dict[str, str]) -> Path:
    """Builds the command as `cargo run --release` does, and so shares its build."""
    env = {**os.environ, "CARGO_TARGET_DIR": str(target), **settings}
    if subprocess.run(["cargo", "build", "--release", "--bin", "althing"], cwd=source, env=env).returncode:
        stop(f"{source} cannot be built")
    return target / "release/althing"


def figures(reports):
    """What the quick profiles report without a bug. All of them must pass."""
    if not reports or not all(report["ok"] for report in reports):
        stop("`althing check` fails even without a bug")
    return [[report[key] for key in ("profile", "states", "unique_states", "max_depth")] for report in reports]


def run(althing, bug, arguments, seconds=3600):
    """Yields the reports of the command, until it ends, time is up, or the caller wants no more.

    A bug in the log can make an invariant panic, which ends the command. Or the machine never ends a step. Both
    count as violations.
    """
    limits = ["--time-limit", f"{round(seconds * 1000)}ms", "--memory-limit", f"{MEMORY_LIMIT_GIB}GiB"]
    command, env = [althing, *arguments, "--json", *limits], {**os.environ, "BUG": str(bug)}
    deadline = time.monotonic() + seconds + OVERRUN_SECONDS
    process = subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    if sys.platform == "linux":
        resource.prlimit(process.pid, resource.RLIMIT_DATA, (OVERRUN_BYTES, OVERRUN_BYTES))
    timer = threading.Timer(seconds + OVERRUN_SECONDS, process.kill)
    timer.start()
    try:
        for line in process.stdout:
            if line.endswith(b"\n"):
                yield json.loads(line)
        process.wait()
        # Rust aborts when an allocation fails or the stack overflows.
        is_endless = time.monotonic() >= deadline or process.returncode == -signal.SIGABRT
        ending = "panic" if process.returncode == 101 else "endless step" if is_endless else None
        if ending:
            violated = [{"name": ending, "status": "violated"}]
            failure = {"properties": violated, "goals": violated}
            yield {"model": arguments[1], "profile": "", "ok": False, "mutant": None, **failure}
    finally:
        timer.cancel()
        process.kill()
        process.wait()


def hunt(checker, bug, time_limit):
    """Switches on a bug and runs the checks, until one notices it or time is up."""
    start = time.monotonic()
    left = lambda: max(0, start + time_limit - time.monotonic())
    is_complete = True

    def reports(*arguments: str) -> Iterator[dict[str, Any]]:
        nonlocal is_complete
        seconds = min(left(), time_limit * MAX_SHARE_OF_PROFILE) if arguments[0] == "check" else left()
        for report in run(checker.program, bug["number"], arguments, seconds) if seconds else []:
            is_complete &= report.get("incomplete") not in LIMITS
            yield report

    by, report = noticed(reports, bug["check"].split(), checker.profiles)
    profile, seconds = report and f"{report['model']} {report['profile']}", round(time.monotonic() - start, 1)
    return {"by": by, "profile": profile, "seconds": seconds, "complete": is_complete and left() > 0}


def noticed(reports, models, profiles):
    """The violated property, or else something that should happen but never does, with the report on it."""
    absent = None, None
    checks = (reports("check", model, "--bounds", name) for model, name in profiles if model in models)
    for report in chain.from_iterable(checks):
        found = {it["status"]: it["name"] for it in report["properties"]}
        if "violated" in found:
            return found["violated"], report
        never = [found["unwitnessed"]] if "unwitnessed" in found else report["transitions_uncovered"]
        if never and not absent[0] and not report["incomplete"]:
            absent = f"never: {never[0]}", report
    for model in [] if absent[0] else models:
        for report in reports("liveness", model):
            if report["mutant"]:
                break  # All profiles come before the mutants.
            if missed := [goal["name"] for goal in report["goals"] if goal["status"] == "violated"]:
                return missed[0], report
            if not report["ok"] and report["incomplete"] not in LIMITS and not absent[0]:
                absent = f"liveness: {report['incomplete'] or 'vacuous'}", report
    return absent


if __name__ == "__main__":
    main()
