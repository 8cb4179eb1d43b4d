"""Three servers as processes, each with the old or the new program."""

import contextlib
import http.client
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

# How long anything may take, in seconds. It only ends runs that would hang.
TIMEOUT = 60
# What a process says when it meets one of another release.
ADVICE = "Stop all processes, upgrade them to the same release"


class Wrong(Exception):
    """The servers have broken a promise."""


def expect(is_so: object, problem: str) -> None:
    if not is_so:
        raise Wrong(problem)


def until(what: str, is_so: Callable[[], object]) -> None:
    end = time.monotonic() + TIMEOUT
    while not is_so():
        expect(time.monotonic() < end, f"after {TIMEOUT} s, it is still not true that {what}")
        time.sleep(0.05)


class Server:
    def __init__(self, number: int, port: int, peer_ports: list[int], folder: Path) -> None:
        self.number, self.port = number, port
        self.data, self.log = folder / f"data-{number}", folder / f"server-{number}.log"
        peers = ",".join(f"{peer}=127.0.0.1:{port}" for peer, port in enumerate(peer_ports))
        self.flags = ["--id", str(number), "--listen", f"127.0.0.1:{port}", "--peers", peers]
        self.flags += ["--peer-listen", f"127.0.0.1:{peer_ports[number]}"]
        self.process: subprocess.Popen[bytes] | None = None
        self.program: Path | None = None

    def command(self, program: Path, lease: int) -> list[str]:
        return [str(program), "serve", *self.flags, "--data", str(self.data), "--lease", f"{lease}s"]

    def start(self, program: Path, lease: int) -> None:
        with self.log.open("a") as log:
            print(f"starting {program}", file=log, flush=True)
            self.process = subprocess.Popen(self.command(program, lease), stdout=subprocess.DEVNULL, stderr=log)
        self.program = program
        until(f"server {self.number} listens", self.metrics)

    def stop(self, kill: bool = False) -> None:
        """Stops the server with SIGTERM, or with SIGKILL."""
        if self.process:
            self.expect_alive()
            self.process.kill() if kill else self.process.terminate()
            code = self.process.wait(TIMEOUT)
            expect(kill or code == 0, f"server {self.number} has stopped with exit code {code}")
        self.process = self.program = None

    def expect_alive(self) -> None:
        expect(self.process and self.process.poll() is None, f"server {self.number} has stopped on its own")

    def request(self, method: str, path: str, body: object = None, timeout: float = 5) -> tuple[int, Any]:
        """The status and the body of the answer. Without an answer, the status is 503."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)) as connection:
            try:
                connection.request(method, path, None if body is None else json.dumps(body))
                answer = connection.getresponse()
                text = answer.read().decode()
            except (OSError, http.client.HTTPException):
                return 503, None
        return answer.status, json.loads(text) if answer.getheader("content-type") == "application/json" else text

    def metrics(self) -> dict[str, float]:
        """The metrics without their prefix, or nothing if the server does not answer."""
        self.expect_alive()
        status, text = self.request("GET", "/metrics")
        lines = [line.rsplit(" ", 1) for line in (text if status == 200 else "").splitlines()]
        return {line[0].removeprefix("althing_"): float(line[1]) for line in lines if line[0].startswith("althing_")}

    def metric(self, name: str) -> int:
        metrics: dict[str, float] = {}
        until(f"server {self.number} reports {name}", lambda: metrics.update(self.metrics()) or name in metrics)
        return int(metrics[name])

    def has_advised(self) -> bool:
        """Whether the server has met another release since its latest start, and has said what to do."""
        self.expect_alive()
        return ADVICE in self.log.read_text().rpartition(f"starting {self.program}\n")[2]


class Cluster:
    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        ports = free_ports(6)
        self.folder = folder
        self.servers = [Server(number, ports[number], ports[3:], folder) for number in range(3)]
        self.urls = ",".join(f"http://127.0.0.1:{server.port}" for server in self.servers)

    def close(self) -> None:
        for server in self.servers:
            if server.process:
                server.process.kill()
                server.process.wait()

    def upgrade(self, program: Path, lease: int, kill: bool = False) -> None:
        """Stops all servers, and then starts this program on their data."""
        for server in self.servers:
            server.stop(kill)
        for server in self.servers:
            server.start(program, lease)

    def running(self) -> list[Server]:
        return [server for server in self.servers if server.process]

    def committed(self) -> int:
        return max(server.metric("committed_entries") for server in self.running())

    def catch_up(self, server: Server) -> None:
        goal = self.committed()
        until(f"server {server.number} has caught up", lambda: server.metric("committed_entries") >= goal)

    def request(self, method: str, path: str, body: object = None, first: int = 0) -> tuple[int, Any]:
        """Repeats a request until one of the servers answers."""
        end = time.monotonic() + TIMEOUT
        while True:
            status, answer = self.servers[first % 3].request(method, path, body)
            if status != 503:
                expect(status in (200, 204, 409), f"the answer to {method} {path} is {status}: {answer}")
                return status, answer
            expect(time.monotonic() < end, f"for {TIMEOUT} s, no server has answered {method} {path}")
            first += 1
            time.sleep(0.02)

    def must(self, method: str, path: str, body: object = None, first: int = 0) -> Any:
        status, answer = self.request(method, path, body, first)
        expect(status != 409, f"{method} {path} is refused: {answer}")
        return answer

    def tasks(self) -> dict[int, Any]:
        """The complete list, without inputs and results."""
        tasks: dict[int, Any] = {}
        while page := self.must("GET", f"/v1/tasks?limit=1000&after={max(tasks, default=0)}")["tasks"]:
            tasks.update((task["task"], task) for task in page)
        return tasks


def free_ports(count: int) -> list[int]:
    """They are below the ports of outgoing connections, so they stay free while a server is down."""
    ports: list[int] = []
    for port in range(10_000 + os.getpid() % 1_250 * 16, 32_000):
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError("there are not enough free ports")
