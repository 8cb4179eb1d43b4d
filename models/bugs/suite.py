"""Runs tests of the pure library with one mutant at a time, for `run.py --generated`.

Each mutant has a switch that turns it on at run time. Each test first runs without a mutant, to record its processor
time and the switches that it reads. The tests are deterministic, so a mutant can fail only the tests that read its
switch. Only those run for it, the fastest first.
"""

import json
import os
import re
import resource
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from generated import READ_MARKER, Failure

SETTINGS = {
    "RUST_TEST_THREADS": "1",
    # The tests run without Cargo, which usually sets this seed. A saved failure would be replayed for the next mutant.
    "PROPTEST_RNG_SEED": "1",
    "PROPTEST_MAX_SHRINK_ITERS": "0",
    "PROPTEST_DISABLE_FAILURE_PERSISTENCE": "1",
}
# The `steady` tests count allocations, and the switch allocates. `hosted` and `edits` use real time, so they
# could fail by chance.
SKIPPED_MODULES = ("steady::", "steady_replication::", "hosted::", "edits::")
# A test that exceeds these limits counts as hung. The limit on processor time also grows with the test's usual time.
MAX_BYTES = 6 << 30
MIN_SECONDS = 5
MAX_SLOWDOWN = 20


@dataclass(frozen=True)
class Test:
    name: str
    command: list[str]
    seconds: float
    switches: frozenset[int]


@dataclass(frozen=True)
class Suite:
    tests: dict[str, list[Test]]  # By program.
    folder: Path

    def hunt(self, mutant: int, programs: tuple[str, ...]) -> dict[str, object]:
        """Runs tests of these programs until one fails. The result is like that of `hunt` in run.py."""
        start = time.monotonic()
        tests = [test for program in programs for test in self.tests[program] if mutant in test.switches]
        tests.sort(key=lambda test: test.seconds)
        failure = next(filter(None, (self.failure(test, mutant) for test in tests)), None)

        seconds = round(time.monotonic() - start, 1)
        return {"by": failure, "profile": "tests" if failure else None, "seconds": seconds, "complete": True}

    def failure(self, test: Test, mutant: int) -> str | None:
        """Describes how the test fails with this mutant, if it does."""
        env = {**os.environ, **SETTINGS, "BUG": str(mutant)}
        seconds = MIN_SECONDS + round(MAX_SLOWDOWN * test.seconds)
        silent = subprocess.DEVNULL

        with subprocess.Popen(test.command, cwd=self.folder, env=env, stdout=silent, stderr=silent) as process:
            resource.prlimit(process.pid, resource.RLIMIT_CPU, (seconds, seconds))
            resource.prlimit(process.pid, resource.RLIMIT_DATA, (MAX_BYTES, MAX_BYTES))

        if process.returncode < 0:
            return f"endless step in {test.name}"
        return test.name if process.returncode else None


def build(copy: Path, target: Path, programs: set[str]) -> Suite:
    """Builds these test programs of the copy, and checks that they pass without a mutant."""
    folder = copy / "tests"
    executables = compile_tests(copy, target, programs) if programs else {}
    return Suite({program: trace_all(program, path, folder) for program, path in executables.items()}, folder)


def compile_tests(copy: Path, target: Path, programs: set[str]) -> dict[str, str]:
    """Returns the path of each program."""
    command = ["cargo", "test", "--no-run", "--profile=large", "--message-format=json-render-diagnostics"]
    command += ["--package=althing", "--package=althing-tests", "--features=althing/arbitrary"]
    command += ["--lib" if program == "lib" else f"--test={program}" for program in sorted(programs)]
    env = {**os.environ, "CARGO_TARGET_DIR": str(target), "RUSTFLAGS": "--cap-lints=allow"}
    cargo = subprocess.run(command, cwd=copy, env=env, check=False, stdout=subprocess.PIPE, text=True)
    if cargo.returncode:
        raise Failure("the tests cannot be built")

    executables = {}
    for message in map(json.loads, cargo.stdout.splitlines()):
        if message.get("executable") and message["profile"]["test"]:
            program = "lib" if "lib" in message["target"]["kind"] else message["target"]["name"]
            executables[program] = message["executable"]
    return executables


def trace_all(program: str, executable: str, folder: Path) -> list[Test]:
    """Runs each test of the program without a mutant."""
    listing = subprocess.run([executable, "--list"], capture_output=True, text=True, check=True)
    names = re.findall(r"^(\S+): test$", listing.stdout, re.MULTILINE)
    names = [name for name in names if not name.startswith(SKIPPED_MODULES)]

    def trace(name: str) -> Test:
        command = [executable, "--exact", name, "--nocapture"]
        env = {**os.environ, **SETTINGS, "BUG": "0", "BUG_TRACE": "1"}
        with tempfile.TemporaryFile("w+") as log:
            process = subprocess.Popen(command, cwd=folder, env=env, stdout=log, stderr=log)
            # Unlike the time on the clock, processor time doesn't depend on the computer's load.
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            log.seek(0)
            output = log.read()
        if process.returncode:
            raise Failure(f"{output}{program}::{name} fails even without a mutant")

        switches = frozenset(map(int, re.findall(rf"{READ_MARKER}(\d+)", output)))
        return Test(f"{program}::{name}", command, usage.ru_utime + usage.ru_stime, switches)

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(trace, names))
