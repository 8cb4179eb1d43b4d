"""Runs our programs and calls their servers, for the probes."""

import json
import os
import re
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from unittest import mock

from facts import Facts, of_help, of_json

TIMEOUT_SECONDS = 60


def run(program: Path, words: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, *words], capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)


def flags(program: Path, *words: str) -> Facts:
    """The flags of a command and of all its subcommands."""
    text = run(program, [*words, "-h"]).stdout
    yield from of_help(" ".join([program.name, *words]), text)
    commands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for command in re.findall(r"^  (\S+)", commands, re.MULTILINE):
        if command != "help":
            yield from flags(program, *words, command)


def output(program: Path, command: str, *more: str) -> Facts:
    """The exit code of a command, and the fields of the JSON lines that it prints."""
    subject = f"{program.name} {command}"
    result = run(program, [*command.split(), *more])
    yield f"{subject}: exits with {result.returncode}"
    for line in map(json.loads, result.stdout.splitlines()):
        yield from of_json(f"{subject} -> {line.get('kind', '') if isinstance(line, dict) else ''}", line)


def exit_code(program: Path, command: str, *more: str) -> str:
    """For a command whose output is for people."""
    return f"{program.name} {command}: exits with {run(program, [*command.split(), *more]).returncode}"


def free_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


def fetch(address: str, method: str, path: str, body: Any = None, **headers: str) -> tuple[int, str]:
    connection = HTTPConnection(address, timeout=TIMEOUT_SECONDS)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        is_endless = path.startswith("/v1/events") and response.status == 200
        return response.status, (response.read1() if is_endless else response.read()).decode()
    finally:
        connection.close()


@contextmanager
def serving(program: Path, words: list[str], address: str) -> Iterator[None]:
    """Runs a server, which is healthy at this HTTP address when the block begins."""
    with subprocess.Popen([program, *words], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as server:
        try:
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while not is_healthy(address):
                if server.poll() is not None or time.monotonic() > deadline:
                    server.kill()
                    raise SystemExit(f"{program.name} does not start: {server.communicate()[1]}")
                time.sleep(0.05)
            yield
        finally:
            server.kill()


def is_healthy(address: str) -> bool:
    try:
        return fetch(address, "GET", "/health")[0] == 200
    except ConnectionError:
        return False


@contextmanager
def task_server(program: Path, data: str, *flags: str) -> Iterator[str]:
    """Runs a server, which all commands in the block use. Gives its address."""
    address = free_address()
    words = ["serve", "--listen", address, "--data", data, "--retry-delay", "0s", *flags]
    with serving(program, words, address), mock.patch.dict(os.environ, ALTHING_URL=f"http://{address}"):
        yield address


def metrics(program: Path, address: str) -> Facts:
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", fetch(address, "GET", "/metrics")[1], re.MULTILINE):
        yield f"{program.name} metric {name}: {kind}"
