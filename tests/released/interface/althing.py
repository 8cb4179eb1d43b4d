"""Probes the command `althing`."""

import json
import shutil
from pathlib import Path

from facts import Facts
from programs import output, run

DATA = Path(__file__).resolve().parents[3] / "examples" / "data"
COMMANDS = [
    "check --list",
    "check raft-election --bounds nodes=2,terms=1 --engine both",
    "check no-such-model",
    "check raft-election --bounds nodes=2,terms=1 --symmetry-tests all",
    "check raft-election --bounds nodes=2,terms=1 --full-search",
    "check raft-election --bounds nodes=2,terms=1 --notes",
    "check raft-election --bounds nodes=2,terms=1 --engine both --compare-up-to 1",
    "mutants raft-election --mutant second-vote --trace-out traces",
    "mutants raft-election --mutant old-vote --trace-out saved",
    "liveness raft-election --mutant nobody-times-out",
    "liveness raft-election --mutant nobody-times-out --notes",
    "walk raft-election --seeds 0..2 --steps 20",
    "walk leadership --seeds 0..2 --steps 20",
    "walk jobs --seeds 0..2 --steps 20",
    "walk voter-replacement --seeds 0..2 --steps 20",
    "walk raft-election --seeds 11..13 --bounds nodes=3 --steps 12 --show --trace-out shown",
    "replay traces/raft-election-second-vote.jsonl",
    "replay shown/raft-election-11.jsonl",
    "amdahl --parallel 0.9 --agents 8",
    "amdahl --parallel 90% --agents 32 --work 100 --sync 2.5 --shape tree --plot team.svg",
    "amdahl --parallel 2 --agents 8",
    "amdahl --parallel 0.9 --speedup 5",
    "amdahl --agents 8 --speedup 4",
    "amdahl --parallel 0.9 --speedup 11",
    "amdahl --parallel 0,9 --agents 32 --work 100,5 --sync 2,5",
    "auction data/article-market.json",
    "auction data/article-market.json --rule vcg",
    "plan data/article-tax.json",
    "plan data/release.csv --details --gantt gantt.svg",
    "plan outline.csv --outline-column depth",
    "plan outline.csv --outline-column none",
    "plan small-window.json",
    "plan codes.csv",
    "fit weak.csv --work-column cells",
    "fit informal.csv",
    "fit data/specsdm91.csv",
    "fit data/build-times.csv",
    "fit data/specsdm91.csv --as latency --k-column 1 --value-column 2 --decimal point",
]
# The three short tasks do not fit in one agent's context window.
SMALL_WINDOW = {
    "agents": 2,
    "tasks": [{"name": name, "time": time} for name, time in [("a", 3), ("b", 1), ("c", 1), ("d", 1)]],
    "context": {"window": 2, "each": 1},
}
FILES = {
    "weak.csv": "ranks,cells,elapsed_s\n1,500,20\n2,1000,20.4\n4,2000,21.2\n8,4000,22.8\n",
    "informal.csv": "threads,time\n1,1m 40s\n2,~53 s\n4 (default),28-30 s\n8,18.0 ± 0.3 s\n16,15 s\n",
    "codes.csv": "name,duration,predecessors\nT1: Dig,3-5h,\nT2: Pour,1h 30m,T1\nT3: Build,~2h,T1 and T2\n",
    "outline.csv": "id,name,duration,depth\n1,phase,5,1\n2,design,2,2\n3,build,3,2\n",
    "small-window.json": json.dumps(SMALL_WINDOW),
}


def commands(program: Path) -> Facts:
    shutil.copytree(DATA, "data")
    for file, text in FILES.items():
        Path(file).write_text(text, encoding="utf-8")
    for command in COMMANDS:
        yield from output(program, command, "--json")
    yield from (f"althing writes {file}: file" for file in [*Path("saved").iterdir(), *Path().glob("*.svg")])

    # What an incomplete search prints depends on how far it got.
    stopped = run(program, ["check", "raft-election", "--bounds", "terms=9", "--time-limit", "0s", "--force"])
    yield f"althing check --time-limit 0s: exits with {stopped.returncode}"


def models(program: Path) -> Facts:
    for model in map(json.loads, run(program, ["check", "--list", "--json"]).stdout.splitlines()):
        subject = f"model {model['model']}"
        yield from (f"{subject}: bound {it['key']}" for it in model["bounds"])
        yield from (f"{subject}: profile {it['name']}" for it in model["quick"] + model["full"])
        yield from (f"{subject}: mutant {it['mutant']}" for it in model["mutants"] + model["liveness_mutants"])
