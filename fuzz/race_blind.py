"""Races the fuzz targets `election` and `contract_net` against blind runs, on the bugs in rare_bugs.txt.

A blind run gives 400 random bytes to `walk`, in the same clusters, in a program without the fuzzer's instrumentation.
Each racer starts one campaign after another. A campaign begins with an empty corpus, and ends when it has printed a
shrunk counterexample. The file of bugs has the format that models/bugs/run.py describes. Tune the fuzzer only on the
bugs marked `tuning`.
"""

import argparse
import importlib
import re
import statistics
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from race import BUILD, ROOT, build, fuzz, timed

TARGETS = ["election", "contract_net"]
HALVES = ["tuning", "held-out"]
COPY = ROOT / "target" / "race" / "rare-bugs"

# A campaign without a find ends after this many inputs. An input has one run for each cluster of its target.
MAX_INPUTS = {"election": 500, "contract_net": 1_000}
# This many finds measure a rate well enough.
ENOUGH_FINDS = 25

# This replaces `fuzz_target!`. Its arguments are a seed and the number of inputs. TARGET stands for the target's name.
BLIND_MAIN = """
fn main() {
    let number = |position| std::env::args().nth(position).unwrap().parse::<usize>().unwrap();
    let mut state = (number(1) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let clusters = clusters::TARGET(Published);
    let mut runs = 0;

    for system in clusters.iter().cycle().take(number(2) * clusters.len()) {
        let mut bytes = [0; 400];
        for chunk in bytes.chunks_mut(8) {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            chunk.copy_from_slice(&state.to_le_bytes());
        }

        runs += 1;
        if let Err(failure) = check::walk(system, &bytes) {
            println!("{failure}");
            break;
        }
    }
    println!("Done {runs} runs");
}
"""


class Score(NamedTuple):
    """What all campaigns of one racer have achieved for one bug."""

    finds: int
    seconds: float
    runs: int


def main() -> None:
    parser = argparse.ArgumentParser(
        prog=".ci/fuzz-race", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--half", choices=HALVES, help="race only the bugs of this half")
    parser.add_argument("--seconds", type=float, default=20, help="processor time for each racer and bug [default: 20]")
    arguments = parser.parse_args()

    bugs = copy_with_bugs()
    options = [*BUILD, "--no-default-features"]
    fuzzers = {target: build(COPY, target, options, COPY.parent / "fuzz-target") for target in TARGETS}
    blind_programs = {target: build_blind(target) for target in TARGETS}

    print("| bug | blind runs for a find | blind: finds in seconds | fuzzer: finds in seconds | ratio |")
    for half in [arguments.half] if arguments.half else HALVES:
        ratios = []
        for bug in bugs:
            if bug["half"] == half:
                ratios.append(race(bug, blind_programs[bug["target"]], fuzzers[bug["target"]], arguments.seconds))

        mean = statistics.geometric_mean(ratios) if all(ratios) else 0
        print(f"The {half} half: the geometric mean of the ratios is {mean:.1f}.", flush=True)


def copy_with_bugs() -> list[dict[str, Any]]:
    """Copies the repository with each bug behind a switch, and adds a blind version of each target."""
    # That script has no type annotations, so a plain import would fail the type check.
    sys.path.append(str(ROOT / "models" / "bugs"))
    planter = importlib.import_module("run")

    bugs = list(planter.read(ROOT / "fuzz" / "rare_bugs.txt"))
    texts = planter.with_bugs(bugs)

    manifest = (ROOT / "fuzz" / "Cargo.toml").read_text()
    for target in TARGETS:
        manifest += f'\n[[bin]]\nname = "blind_{target}"\npath = "{COPY.parent / target}.rs"\n'
    planter.copy(COPY, texts | {"fuzz/Cargo.toml": manifest})
    return bugs


def build_blind(target: str) -> Path:
    """Builds a target without libFuzzer, and with `walk` instead of `fuzz`."""
    source = (ROOT / "fuzz" / "fuzz_targets" / f"{target}.rs").read_text()
    source = source.replace("#![no_main]", "#![allow(dead_code)]")
    blind_main = BLIND_MAIN.replace("TARGET", target)
    source = re.sub(r"libfuzzer_sys::fuzz_target!\(.*?\n}\);", blind_main, source, flags=re.DOTALL)
    (COPY.parent / f"{target}.rs").write_text(source)

    folder = COPY.parent / "blind-target"
    command = ["cargo", "build", "--release", "--no-default-features", "--bin", f"blind_{target}"]
    subprocess.run([*command, "--target-dir", str(folder)], cwd=COPY / "fuzz", check=True)
    return folder / "release" / f"blind_{target}"


def race(bug: dict[str, Any], blind_program: Path, fuzzer: Path, budget: float) -> float:
    """Prints the bug's row, and returns the fuzzer's finds per second, divided by those of the blind runs."""
    switch = {"BUG": str(bug["number"])}
    inputs = MAX_INPUTS[bug["target"]]
    blind = score(lambda seed: timed([blind_program, str(seed), str(inputs)], switch), budget)
    fuzzed = score(lambda seed: fuzz(fuzzer, [f"-seed={seed}", f"-runs={inputs}"], switch), budget)

    # Blind runs without a find are credited with one, which favours them.
    blind_finds = max(blind.finds, 1)
    ratio = (fuzzed.finds / fuzzed.seconds) / (blind_finds / blind.seconds)

    rarity = f"{blind.runs // blind_finds:,}" if blind.finds else f"over {blind.runs:,}"
    scores = [f"{racer.finds} in {racer.seconds:.1f}" for racer in (blind, fuzzed)]
    print("|", " | ".join([bug["name"], rarity, *scores, f"{ratio:.1f}"]), "|", flush=True)
    return ratio


def score(campaign: Callable[[int], tuple[float, str]], budget: float) -> Score:
    """Runs campaigns with the seeds 1, 2 and so on, until the budget is spent or there are enough finds."""
    total = Score(finds=0, seconds=0, runs=0)
    seed = 1
    while total.seconds < budget and total.finds < ENOUGH_FINDS:
        seconds, log = campaign(seed)
        is_found = "This run violates" in log
        done = re.search(r"^Done (\d+) runs", log, re.MULTILINE)
        if not is_found and not done:
            sys.exit(f"a campaign has ended without a counterexample:\n{log[-2000:]}")

        total = Score(total.finds + is_found, total.seconds + seconds, total.runs + (int(done[1]) if done else 0))
        seed += 1
    return total


if __name__ == "__main__":
    main()
