"""Uses what release 0.8.0 added. The earlier probes already find its flags and profiles.

The released facts came from these very calls. So add calls, but don't change one. No answer may depend on timing.
"""

import json
from pathlib import Path

from facts import Facts, of_json
from probes import fetch, output
from probes_0_2 import task_server

ALTHING_COMMANDS = [
    "amdahl --parallel 0.9 --speedup 5",
    "amdahl --agents 8 --speedup 4",
    "amdahl --parallel 0.9 --speedup 11",
    "amdahl --parallel 0,9 --agents 32 --work 100,5 --sync 2,5",
    "plan small-window.json",
]

# One agent gets the three short tasks, which exceed its context window.
SMALL_WINDOW = {
    "agents": 2,
    "tasks": [{"name": name, "time": time} for name, time in [("a", 3), ("b", 1), ("c", 1), ("d", 1)]],
    "context": {"window": 2, "each": 1},
}

# For these run times, the fit chooses Amdahl's law.
FIT_PATH = "/demo/fit?data=1,125%0A2,51%0A4,48%0A8,47.5&meaning=time&decimal=point"


def althing(program: Path) -> Facts:
    """`amdahl` with `--speedup` and with decimal commas, and a plan with a warning."""
    Path("small-window.json").write_text(json.dumps(SMALL_WINDOW))
    for command in ALTHING_COMMANDS:
        yield from output(program, command, "--json")


def market(program: Path) -> Facts:
    """The field `amdahl` of a fit, which is null unless the chosen law differs from the full one."""
    with task_server(program, "fits") as address:
        status, text = fetch(address, "GET", FIT_PATH)

    yield f"0.8 GET /demo/fit: status {status}"
    yield from of_json("0.8 GET /demo/fit -> ", json.loads(text))
