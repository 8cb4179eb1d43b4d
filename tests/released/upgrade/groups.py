"""Checks that `kv` and `althing-lead` refuse peers of the other release, and keep their data in an upgrade.

`.ci/compatible groups` builds both versions of the programs, and runs this.
"""

import argparse
import contextlib
import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from servers import ADVICE, TIMEOUT, Wrong, expect, free_ports, until

MEMBERS = range(3)


class Group:
    """Three processes of one program, each with its folder and its log."""

    def __init__(self, folder: Path, arguments: Callable[[int], list[str]]) -> None:
        folder.mkdir()
        self.folder = folder
        self.arguments = arguments
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def start(self, member: int, program: Path) -> None:
        command = [str(program), "--id", str(member), "--data", f"data-{member}", *self.arguments(member)]
        with (self.folder / f"{member}.log").open("a") as log:
            self.processes[member] = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def stop(self, member: int) -> None:
        process = self.processes[member]
        expect(process.poll() is None, f"process {member} has stopped on its own")
        process.terminate()
        process.wait(TIMEOUT)

    def has_advised(self, member: int) -> bool:
        return ADVICE in (self.folder / f"{member}.log").read_text()


def upgrade(group: Group, old: Path, new: Path, expect_service: Callable[[], None]) -> None:
    """An operator first replaces only one process, and then follows the advice."""
    for member in MEMBERS:
        group.start(member, old)
    expect_service()

    group.stop(0)
    group.start(0, new)
    until("all processes say what to do", lambda: all(map(group.has_advised, MEMBERS)))
    expect_service()

    for member in MEMBERS:
        group.stop(member)
    for member in MEMBERS:
        group.start(member, new)
    expect_service()


def keep_keys(folder: Path, old: Path, new: Path) -> None:
    ports = free_ports(9)
    peers = ",".join(f"{member}=127.0.0.1:{ports[3 + member]}" for member in MEMBERS)
    keys: list[str] = []

    def arguments(member: int) -> list[str]:
        listen, peer_listen, http = (f"127.0.0.1:{port}" for port in ports[member::3])
        return ["--listen", listen, "--peer-listen", peer_listen, "--http", http, "--peers", peers]

    def await_reply(expected: str, *words: str) -> None:
        until(f"{words} is answered with {expected}", lambda: ask_kv(ports[1], *words) == expected)

    def write_and_read() -> None:
        keys.append(f"key-{len(keys)}")
        await_reply("+OK", "SET", keys[-1], f"value of {keys[-1]}")
        for key in keys:
            await_reply(f"value of {key}", "GET", key)

    with contextlib.closing(Group(folder, arguments)) as group:
        upgrade(group, old, new, write_and_read)


def ask_kv(port: int, *words: str) -> str | None:
    """The last line of the reply, or None if the server does not answer."""
    request = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
        connection.sendall(request.encode())
        with connection.makefile() as reply:
            line = reply.readline().strip()
            return reply.readline().strip() if line.startswith("$") and line != "$-1" else line
    return None


def keep_tokens(folder: Path, old: Path, new: Path) -> None:
    peers = ",".join(f"127.0.0.1:{port}" for port in free_ports(3))
    script = 'while echo "$ALTHING_TOKEN" >>tokens; do sleep 0.1; done'
    arguments = ["--peers", peers, "--lease", "2s", "--", "sh", "-c", script]

    def tokens() -> list[int]:
        return [int(line) for line in (folder / "tokens").read_text().splitlines()]

    def await_leader() -> None:
        earlier = len(tokens())
        until("a leader's program runs", lambda: len(tokens()) > earlier)

    with contextlib.closing(Group(folder, lambda _: arguments)) as group:
        (folder / "tokens").touch()
        upgrade(group, old, new, await_leader)
    expect(tokens() == sorted(tokens()) and tokens()[0] < tokens()[-1], f"the tokens do not grow: {tokens()}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the folder with the release's programs")
    parser.add_argument("new", type=Path, help="the folder with today's programs, such as target/debug")
    options = parser.parse_args()
    os.environ["NO_COLOR"] = "1"

    folder = Path(tempfile.mkdtemp(prefix="althing-groups-upgrade-"))
    try:
        for name, scenario in [("kv", keep_keys), ("althing-lead", keep_tokens)]:
            print(name, flush=True)
            scenario(folder / name, options.old.resolve() / name, options.new.resolve() / name)
    except (Wrong, OSError, subprocess.TimeoutExpired) as error:
        sys.exit(f"{error}\nThe logs and the data are in {folder}")
    shutil.rmtree(folder)
    print("Both programs have refused the other release, and have kept their data.")


if __name__ == "__main__":
    main()
