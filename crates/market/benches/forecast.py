"""Compares the forecast of `althing-market report` with real runs: forecast.py ALTHING_MARKET ALTHING

Each plan runs once with 2 agents, and that report predicts the runs with 1, 4 and 8. The server and the agents are real
processes, but the agents are scripted: each task sleeps for 1 to 3 seconds. `althing plan` must read each export.
The checked plan is a wide one under `work --worktree --check 'sleep 2'`.
Exits with 1 if a forecast is off by more than 15 %.
"""

import argparse
import json
import random
import subprocess
import sys
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

TASKS = 24
MEASURED = 2
PREDICTED = (1, 4, 8)
TOLERANCE = 0.15
SLEEP = r"""sleep "$(sed -n 's/.*"input": *\([0-9.]*\).*/\1/p')" """
REPOSITORY = "git init -q && git -c user.name=User -c user.email=user@localhost commit -q --allow-empty -m Start"

Json = dict[str, Any]


def make_plan(shape: str, seed: int) -> list[Json]:
    """Wide: independent tasks. Deep: 8 layers of 3, each after 2 of the layer before. Contested: 8 touch one file."""
    rng = random.Random(f"{shape} {seed}")
    tasks: list[Json] = []
    for index in range(TASKS):
        task: Json = {"key": f"t{index}", "title": f"Task {index}", "input": round(rng.uniform(1, 3), 2)}
        layer = index // 3
        if shape == "deep" and layer > 0:
            task["after"] = [f"t{other}" for other in rng.sample(range(3 * layer - 3, 3 * layer), 2)]
        if shape == "contested":
            task["touches"] = ["Cargo.toml" if index % 3 == 0 else f"src/{index}.rs"]
        tasks.append(task)
    return tasks


def call(url: str, body: list[Json] | None = None) -> Json:
    data = None if body is None else json.dumps(body).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, data, {"Content-Type": "application/json"}), timeout=70) as answer:
        result: Json = json.load(answer)
        return result


def run(market: str, althing: str, tasks: list[Json], agents: int, is_checked: bool) -> tuple[float, Json]:
    """Runs the plan on a new server. Returns the seconds on this script's own clock, and the report."""
    with ExitStack() as stack:

        def start(*arguments: str) -> subprocess.Popen[str]:
            command = [str(Path(market).resolve()), *arguments]
            process = subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, stderr=log, text=True)
            stack.enter_context(process)
            stack.callback(process.terminate)
            return process

        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        log = stack.enter_context((folder / "log").open("w"))
        server = start("serve", "--listen", "127.0.0.1:0", "--data", str(folder / "data"))
        assert server.stdout
        url = server.stdout.readline().split()[-1]
        program = ["--", "sh", "-c", SLEEP]
        if is_checked:
            subprocess.run(REPOSITORY, shell=True, cwd=folder, check=True)
            program = ["--worktree", "--check", "sleep 2", "--", "sh", "-c", f"{SLEEP}; touch file-$$"]
        for agent in range(agents):
            start("work", "--url", url, "--name", f"agent-{agent}", *program)
        time.sleep(2)  # Lets the agents connect.

        began = time.monotonic()
        for task in call(f"{url}/v1/tasks", tasks)["tasks"]:
            if call(f"{url}/v1/tasks/{task}?wait=60")["state"] != "done":
                sys.exit(f"task {task} is not done:\n{(folder / 'log').read_text()}")
        seconds = time.monotonic() - began

        export = str(folder / "run.json")
        report: Json = json.loads(subprocess.check_output([market, "report", "--url", url, "--json", "--plan", export]))
        subprocess.run([althing, "plan", export], check=True, stdout=subprocess.DEVNULL)
        return seconds, report


def compare(market: str, althing: str, shape: str, seed: int) -> tuple[str, float]:
    """Returns a row of the table, and its largest error."""
    tasks = make_plan(shape, seed)
    measured, report = run(market, althing, tasks, MEASURED, shape == "checked")
    forecast = {row["agents"]: row["elapsed_ms"] / 1000 for row in report["forecast"]}
    cells, errors = [shape, f"{measured:.1f} s"], []
    for agents in PREDICTED:
        real, _ = run(market, althing, tasks, agents, shape == "checked")
        errors.append(forecast[agents] / real - 1)
        cells.append(f"{forecast[agents]:.1f} / {real:.1f} s ({100 * errors[-1]:+.1f} %)")
    return f"| {' | '.join(cells)} |", max(map(abs, errors))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("market", help="the program althing-market")
    parser.add_argument("althing", help="the program althing")
    parser.add_argument("--seed", type=int, default=0, help="chooses the tasks' times and dependencies")
    args = parser.parse_args()
    with ThreadPoolExecutor() as pool:
        shapes = ("wide", "deep", "contested", "checked")
        rows = list(pool.map(lambda shape: compare(args.market, args.althing, shape, args.seed), shapes))
    print(f"| plan | run with {MEASURED} agents | forecast / real run with", " | with ".join(map(str, PREDICTED)), "|")
    print("|---" * (2 + len(PREDICTED)) + "|")
    print("\n".join(row for row, _ in rows))
    return int(any(error > TOLERANCE for _, error in rows))


if __name__ == "__main__":
    sys.exit(main())
