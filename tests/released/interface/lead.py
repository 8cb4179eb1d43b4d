"""Probes the command `althing-lead`."""

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from facts import Facts, of_json
from programs import TIMEOUT_SECONDS, exit_code, free_address, output, run

EXITING_LEADER = 'echo "$ALTHING_TOKEN"; exit 7'
WAITING_LEADER = ": >started; exec sleep 600"
# Exits with 7 only if its child survives the SIGTERM.
DRAINING_LEADER = """
(until [ -e finish ]; do sleep 0.1; done; exit 7) &
trap 'sleep 0.2; : >finish; wait $!; exit $?' TERM
: >started
wait
"""


def group(program: Path) -> Facts:
    """A group of two with TLS. Voter 0 only votes, and voter 1 runs a program that exits, then one that is stopped."""
    yield exit_code(program, "certificates")
    yield from (f"althing-lead writes {file}: file" for file in Path("certificates").iterdir())
    yield from output(program, "status --data missing --json")
    peers = f"{free_address()},{free_address()}"
    group = ["--peers", peers, "--lease", "2s", "--certificates", "certificates", "--tokens-above", "1000"]
    yield exit_code(program, "--id 2", *group)
    with voter(program, "--id", "0", *group) as witness:
        ended = run(program, ["--id", "1", *group, "--", "sh", "-c", EXITING_LEADER])
        yield f"a voter whose program exits with 7: exits with {ended.returncode}"
        yield from (f"$ALTHING_TOKEN: exceeds --tokens-above {int(token) > 1000}" for token in ended.stdout.split())
        with voter(program, "--id", "1", *group, "--", "sh", "-c", WAITING_LEADER) as leader:
            yield from status_with_leader(program)
            for role, process in [("with a program", leader), ("without a program", witness)]:
                process.terminate()
                yield f"a voter {role} after SIGTERM: exits with {process.wait(TIMEOUT_SECONDS)}"


def single_child(program: Path) -> Facts:
    """With `--single-child`, a program can let its child finish after the voter gets SIGTERM."""
    words = ["--id", "0", "--peers", free_address(), "--single-child", "--", "sh", "-c", DRAINING_LEADER]
    with voter(program, *words) as leader:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not Path("started").exists():
            if time.monotonic() > deadline:
                raise SystemExit(f"{program.name} --single-child does not start its program")
            time.sleep(0.1)

        leader.terminate()
        yield f"a voter with --single-child after SIGTERM: exits with {leader.wait(TIMEOUT_SECONDS)}"


@contextmanager
def voter(program: Path, *words: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([program, *words], stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def status_with_leader(program: Path) -> Facts:
    """Waits until `status` exits with 0 and the leader's program has started."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (status := run(program, ["status", "--id", "1", "--json"])).returncode != 0 or not Path("started").exists():
        if time.monotonic() > deadline:
            raise SystemExit(f"{program.name} has no working leader: {status.stdout}{status.stderr}")
        time.sleep(0.1)
    yield from of_json("althing-lead status with a leader -> ", json.loads(status.stdout))
