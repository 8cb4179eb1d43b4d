#!/usr/bin/env python3
"""Compares `kv` with `redis-server` through real clients, and takes `kv` beyond its limits.

Usage: compare.py PROGRAM [TEST...]. Needs redis-server, Node.js, `npm ci` in this folder, and Python's package redis.
"""

import contextlib
import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from threading import Barrier
from typing import Any

import redis

MIB = 1 << 20
# Only ends tests that would hang.
TIMEOUT = 120


def client(port: int, **options: Any) -> Any:
    """redis-py with its default options, except that a slow machine must not make it time out and send again."""
    return redis.Redis("127.0.0.1", port, socket_timeout=TIMEOUT, **options)


def connect(port: int) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT)


def outcome(call: Callable[[], Any]) -> Any:
    """The result of a call, or the text of the server's error."""
    try:
        return call()
    except redis.ResponseError as error:
        return f"{type(error).__name__}: {error}"


def talk(port: int, requests: bytes) -> list[bytes]:
    """Writes everything before it reads, and returns the lines up to the end of the connection."""
    with connect(port) as connection:
        connection.sendall(requests + b"QUIT\r\n")
        return connection.makefile("rb").read().splitlines()[:-1]


# Each of these must yield the same for Redis, for kv's leader and for a follower.


def commands(port: int) -> Iterator[Any]:
    for options in {}, {"protocol": 2}, {"protocol": 3, "client_name": "test"}:
        r = client(port, **options)
        r.delete("a", "n")
        yield r.ping(), r.echo("x"), r.select(0), "role" in r.info()
        yield r.set("a", 1, xx=True), r.set("a", b"\xff\r\n", nx=True), r.set("a", "word", get=True), r.get("a")
        yield r.incr("n"), r.incrby("n", 9), r.decr("n"), r.decrby("n", -3), r.mget("a", "n", "missing")
        for words in "INCR a", "DECRBY n x", f"DECRBY n {-(2**63)}", f"INCRBY n {2**63 - 1}", "DECRBY n", "SELECT 99":
            yield talk(port, words.encode() + b"\r\n")
        yield r.exists("a", "a", "missing"), r.delete("a", "missing"), r.quit()


def transactions(port: int) -> Iterator[Any]:
    r = client(port)
    r.delete("n")
    r.set("a", "word")
    yield r.pipeline().incr("n").execute(), r.get("n")
    yield r.pipeline().incr("n").ping().mget("n", "missing").echo("x").execute()
    yield outcome(r.pipeline().incr("n").incr("a").incr("n").execute), r.get("n")
    for script in [
        "MULTI,EXEC,EXEC,DISCARD",
        "INCR n,MULTI,INCR n,EXEC,INCR n,MULTI,GET n,EXEC",
        "MULTI,INCR n,DISCARD,GET n",
        "MULTI,INCR n,GET,INCR n,EXEC,GET n,MULTI,INCR n,EXEC",
        "MULTI,INCR n,NOTHING,DISCARD,MULTI,INCR n,EXEC",
        "MULTI,INCR n,MULTI,UNWATCH,EXEC",
        "MULTI,INCR n",
        "GET n",
    ]:
        yield [line.strip() for line in talk(port, script.replace(",", "\r\n").encode() + b"\r\n")]


def http(port: int) -> Iterator[Any]:
    r = client(port)
    for head in "POST / HTTP/1.1\r\n", "PUT / HTTP/1.1\r\nhost: localhost\r\n":
        with connect(port) as connection, contextlib.suppress(ConnectionResetError):
            connection.sendall(f"{head}Content-Length: 20\r\n\r\nSET posted 1\r\nQUIT\r\n".encode())
            connection.makefile("rb").read()
        yield r.get("posted")


def long_pipelines(port: int) -> Iterator[Any]:
    for transaction in False, True:
        pipeline = client(port).pipeline(transaction)
        for key in range(10_000):
            pipeline.set(key, f"{key:1000}").get(key)
        yield pipeline.execute()


def large_replies(port: int) -> Iterator[Any]:
    r = client(port)
    r.delete("n")
    r.set("big", bytes(100_000))
    yield r.get("missing"), r.set("big", bytes(100_000), get=True)
    for transaction, count in (True, 100), (False, 400):
        pipeline = r.pipeline(transaction)
        for _ in range(count):
            pipeline.get("big").incr("n")
        yield pipeline.execute()
    pipeline = r.pipeline(transaction=False)
    for _ in range(5):
        pipeline.mget(["big"] * 120).incr("n")
    yield pipeline.execute()


def many_large_messages_at_once(port: int) -> Iterator[Any]:
    def work(number: int) -> Any:
        r = client(port)
        # A small reply first, so that the large ones are a surprise.
        r.get("missing")
        pipeline = r.pipeline(transaction=number % 2 == 0).set(f"n{number}", 0)
        for _ in range(8):
            pipeline.get("big").incr(f"n{number}")
        barrier.wait(TIMEOUT)
        return [len(reply) if isinstance(reply, bytes) else reply for reply in pipeline.execute()]

    barrier = Barrier(12)
    client(port).set("big", bytes(MIB))
    with ThreadPoolExecutor(12) as pool:
        yield from pool.map(work, range(12))


def node_clients(port: int) -> Iterator[Any]:
    script = Path(__file__).with_name("transcript.js")
    yield from json.loads(subprocess.check_output(["node", script, str(port)], timeout=TIMEOUT))


# Redis has other limits, or none. Whatever kv refuses must not happen.


def watch_is_refused(port: int) -> None:
    replies = talk(port, b"DEL n\r\nWATCH n\r\nMULTI\r\nINCR n\r\nEXEC\r\nGET n\r\n")
    assert b"WATCH" in replies[1] and replies[4].startswith(b"-EXECABORT") and replies[5] == b"$-1", replies
    assert talk(port, b"WATCH n\r\nUNWATCH\r\nMULTI\r\nINCR n\r\nEXEC\r\n")[-1] == b":1"


def set_if_equal(port: int) -> None:
    r = client(port)
    r.set("a", 1)
    assert [r.execute_command("SET", "a", 2, "IFEQ", old) for old in (0, 1, 1)] == [None, True, None]


def requests_that_are_too_large(port: int) -> None:
    r = client(port)
    r.delete("n", "a")
    pipeline = r.pipeline(transaction=False).incr("n").set("a", bytes(30 * MIB)).delete("n", *range(2000)).incr("n")
    first, value, keys, last = pipeline.execute(raise_on_error=False)
    assert (first, last) == (1, 2) and "too large" in str(value) and "too large" in str(keys)
    assert "too large" in outcome(r.pipeline().incr("n").set("a", bytes(MIB + 1)).execute)
    assert r.mget("n", "a") == [b"2", None]


def transactions_that_are_too_large(port: int) -> None:
    r = client(port)
    r.delete("n")
    r.set("big", bytes(MIB))
    reads, writes = r.pipeline().incr("n"), r.pipeline().incr("n")
    for _ in range(16):
        reads.get("big")
        writes.set("a", bytes(MIB))
    assert "replies are larger than 15 MiB" in outcome(reads.execute)
    assert "transaction is larger than 15 MiB" in outcome(writes.execute)
    assert r.get("n") is None
    values, count = r.pipeline(transaction=False).mget(["big"] * 16).incr("n").execute(raise_on_error=False)
    assert "too long" in str(values) and count == 1


def pipeline_that_is_too_long(port: int) -> None:
    r = client(port)
    r.delete("n")
    pipeline = r.pipeline(transaction=False)
    for _ in range(150):
        pipeline.echo(bytes(MIB)).incr("n")
    counts = pipeline.execute(raise_on_error=False)[1::2]
    done = int(client(port).get("n"))
    assert 0 < done < 150 and counts[:done] == list(range(1, done + 1)), counts
    assert all("nothing was done" in str(error) for error in counts[done:]), counts


def full_buffers(port: int) -> None:
    r, command = client(port), b"*2\r\n$4\r\nECHO\r\n$%d\r\n%s\r\n" % (MIB, bytes(MIB))
    with contextlib.ExitStack() as stack:
        for _ in range(20):
            connection = stack.enter_context(connect(port))
            connection.sendall(b"MULTI\r\n" + command * 14)
            replies = connection.makefile("rb")
            if any(line.startswith(b"-OOM") for line in [replies.readline() for _ in range(15)]):
                break
        else:
            raise AssertionError("280 MiB of open transactions were accepted")
        assert r.set("a", "small") and r.get("a") == b"small"
    wait_for(lambda: r.set("a", bytes(MIB)))


def too_many_clients(port: int) -> None:
    with contextlib.ExitStack() as stack:
        for _ in range(900):
            stack.enter_context(connect(port))
        with connect(port) as connection:
            connection.sendall(b"PING\r\n")
            assert connection.makefile("rb").read() == b"-ERR max number of clients reached\r\n"
    wait_for(client(port).ping)


COMPARISONS = [commands, transactions, http, long_pipelines, large_replies, many_large_messages_at_once, node_clients]
CHECKS = [
    watch_is_refused,
    set_if_equal,
    requests_that_are_too_large,
    transactions_that_are_too_large,
    pipeline_that_is_too_long,
    full_buffers,
    too_many_clients,
]


def wait_for(call: Callable[[], Any]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while time.monotonic() < deadline:
        with contextlib.suppress(redis.RedisError):
            call()
            return
        time.sleep(0.05)
    call()


@contextlib.contextmanager
def servers(program: str) -> Iterator[tuple[int, int, int]]:
    """Runs Redis and a cluster of three. Yields the ports of Redis, the leader and a follower."""
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(7)]
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:

        def start(*command: str) -> None:
            process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.enter_context(process)
            stack.callback(process.kill)

        start("redis-server", "--bind", "127.0.0.1", "--port", str(ports[6]), "--save", "", "--dir", folder)
        peers = ",".join(f"{number}=127.0.0.1:{ports[3 + number]}" for number in range(3))
        for number in range(3):
            addresses = f"--listen=127.0.0.1:{ports[number]}", f"--peer-listen=127.0.0.1:{ports[3 + number]}"
            identity = f"--id={number}", f"--data={folder}/{number}", f"--peers={peers}"
            start(program, *identity, *addresses, "--election-timeout=3s")
        for port in *ports[:3], ports[6]:
            wait_for(partial(client(port).get, "a"))
        leader = client(ports[0]).info()["leader"]
        yield ports[6], ports[leader], ports[(leader + 1) % 3]


def main(program: str, *chosen: str) -> None:
    with servers(program) as (reference, leader, follower):
        for comparison in COMPARISONS:
            if not chosen or comparison.__name__ in chosen:
                print(comparison.__name__.replace("_", " "), flush=True)
                expected = list(comparison(reference))
                for port in leader, follower:
                    for theirs, ours in zip(expected, comparison(port), strict=True):
                        assert ours == theirs, f"Redis: {theirs!r:.500}\nkv: {ours!r:.500}"
        for check in CHECKS:
            if not chosen or check.__name__ in chosen:
                print(check.__name__.replace("_", " "), flush=True)
                check(follower)


if __name__ == "__main__":
    main(*sys.argv[1:])
