"""Helpers that the benches share."""

import contextlib
import json
import os
import socket
import statistics
import subprocess
import time
from pathlib import Path


def build(package: str) -> str:
    """Builds a package of this folder's workspace, and returns the path of its program."""
    command = ["cargo", "build", "--release", "-p", package, "--message-format=json-render-diagnostics"]
    artifacts = map(json.loads, subprocess.check_output(command, cwd=Path(__file__).parent).splitlines())
    return next(str(artifact["executable"]) for artifact in artifacts if artifact.get("executable"))


def time_sync(path: Path) -> float:
    """How many seconds it takes to append 4 KiB to a file and sync it: the median of 300 times."""
    times = []
    with open(path, "wb", buffering=0) as file:
        for _ in range(300):
            start = time.perf_counter()
            file.write(bytes(4096))
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - start)
    return statistics.median(times)


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for each in sockets:
            each.bind(("127.0.0.1", 0))
        return [each.getsockname()[1] for each in sockets]


def etcd_command(number: int, data: Path, clients: list[str], peers: list[str]) -> list[str]:
    """The arguments of etcd: nothing but names and addresses."""
    everyone = ",".join(f"{peer}=http://{address}" for peer, address in enumerate(peers))
    client, peer = f"http://{clients[number]}", f"http://{peers[number]}"
    return [
        *("--name", str(number), "--data-dir", str(data), "--initial-cluster", everyone),
        *("--listen-client-urls", client, "--advertise-client-urls", client),
        *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer),
    ]


def print_row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |")
