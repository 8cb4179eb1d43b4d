"""Runs `tests/jobs` with one mutant at a time, for `run.py --generated`."""

import json
import os
import resource
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from generated import Failure

# These limits stop a mutant that loops for ever. The tests need far less without a mutant.
LIMITS = {resource.RLIMIT_CPU: 60, resource.RLIMIT_DATA: 6 << 30}
# All tests start at once, so that no slow one delays the first failure.
THREADS = 128


@dataclass(frozen=True)
class Suite:
    program: Path
    folder: Path

    def hunt(self, mutant: int) -> dict[str, object] | None:
        """A result like that of `hunt` in run.py, if a test notices this mutant."""
        start = time.monotonic()
        test = self.first_failure(mutant)
        seconds = round(time.monotonic() - start, 1)
        return {"by": test, "profile": "tests", "seconds": seconds, "complete": True} if test else None

    def first_failure(self, mutant: int) -> str | None:
        """The name of the first test that fails with this mutant, or "endless step" if the tests hang or abort.

        Mutant 0 changes nothing.
        """
        env = {**os.environ, "RUST_TEST_THREADS": str(THREADS), "BUG": str(mutant)}
        with subprocess.Popen(
            self.program, cwd=self.folder, env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        ) as process:
            for kind, limit in LIMITS.items():
                resource.prlimit(process.pid, kind, (limit, limit))
            for line in process.stdout or []:
                if line.endswith("FAILED\n"):
                    process.kill()
                    return line.split()[1]
        return "endless step" if process.returncode else None


def build(copy: Path, target: Path) -> Suite:
    """Builds `tests/jobs` of the copy, and checks that it passes without a mutant."""
    command = ["cargo", "test", "--release", "--no-run", "--test=jobs", "--message-format=json-render-diagnostics"]
    env = {**os.environ, "CARGO_TARGET_DIR": str(target), "RUSTFLAGS": "--cap-lints=allow"}
    cargo = subprocess.run(command, cwd=copy, env=env, stdout=subprocess.PIPE, text=True)
    if cargo.returncode:
        raise Failure("tests/jobs cannot be built")
    artifacts = [message for message in map(json.loads, cargo.stdout.splitlines()) if message.get("executable")]
    suite = Suite(next(Path(it["executable"]) for it in artifacts if it["profile"]["test"]), copy / "tests")
    if failure := suite.first_failure(0):
        raise Failure(f"tests/jobs fails even without a mutant: {failure}")
    return suite
