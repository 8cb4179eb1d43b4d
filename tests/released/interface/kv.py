"""Probes the example `kv`."""

import socket
from pathlib import Path

from facts import Facts
from programs import TIMEOUT_SECONDS, free_address, metrics, output, serving

REDIS_COMMANDS = ["SELECT 0", "DECRBY n 2", "MULTI", "INCR n", "DISCARD", "MULTI", "DECRBY n 3", "EXEC"]


def commands(program: Path) -> Facts:
    address, http = free_address(), free_address()
    with serving(program, ["--listen", address, "--http", http], http):
        yield from output(program, "status --json", "--server", address)
        yield from metrics(program, http)


def transactions(program: Path) -> Facts:
    address, http = free_address(), free_address()
    host, _, port = address.partition(":")
    with (
        serving(program, ["--listen", address, "--http", http, "--data", "transactions"], http),
        socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as connection,
        connection.makefile() as replies,
    ):
        for number, command in enumerate(REDIS_COMMANDS):
            words = command.split()
            connection.sendall(f"*{len(words)}\r\n{''.join(map(bulk_string, words))}".encode())
            reply = [replies.readline().strip()]
            if reply[0].startswith("*"):
                reply += [replies.readline().strip() for _ in range(int(reply[0][1:]))]
            yield f"kv command {number} {command}: answers {' '.join(reply)}"


def bulk_string(word: str) -> str:
    return f"${len(word)}\r\n{word}\r\n"
