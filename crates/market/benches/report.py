"""Measures the server's processor time for a report on a run in which each task touches a name of its own. Needs Linux.

Usage: python3 crates/market/benches/report.py target/release/althing-market
"""

import http.client
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

SIZES = [400, 4000]
AGENTS = 8
NAMES = ["src/part{}/mod.rs", "src/part{}_*.rs", "*_{}.json", "**/part{}/*.rs", "**/part{}/*/*.rs", "apps/*/part{}/"]


def processor_time(server: subprocess.Popen[str]) -> float:
    fields = Path(f"/proc/{server.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(server: subprocess.Popen[str], name: str, tasks: int) -> str:
    assert server.stdout
    connection = http.client.HTTPConnection(server.stdout.readline().strip().rsplit("/", 1)[1])

    def call(path: str, body: object = None) -> Any:
        connection.request("POST" if body else "GET", path, json.dumps(body) if body else None)
        return json.load(connection.getresponse())

    call("/v1/tasks", [{"title": "Review", "touches": [name.format(task)]} for task in range(tasks)])
    for _ in range(tasks // AGENTS):
        held = {agent: call("/v1/work", {"agent": agent}) for agent in map(str, range(AGENTS))}
        for agent, work in held.items():
            call(f"/v1/tasks/{work['task']}/result", {"agent": agent, "token": work["token"], "result": ""})
    before = processor_time(server)
    report = call("/v1/report")
    is_complete = len(report.get("forecast", [])) == 2 * AGENTS
    return f"{processor_time(server) - before:.2f} s" if is_complete else "too long"


def run(name: str, tasks: int) -> str:
    with tempfile.TemporaryDirectory() as folder:
        command = [sys.argv[1], "serve", "--listen", "127.0.0.1:0", "--data", folder]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as server:
            try:
                return measure(server, name, tasks)
            finally:
                server.kill()


print(f"{'tasks':20}", *(f"{tasks:>10}" for tasks in SIZES))
for name in NAMES:
    print(f"{name.format('N'):20}", *(f"{run(name, tasks):>10}" for tasks in SIZES), flush=True)
