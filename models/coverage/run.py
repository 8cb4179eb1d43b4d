#!/usr/bin/env python3
"""Measures which code of the shipped machines the quick profiles never run: `python3 models/coverage/run.py`.

It builds `althing` with source-based coverage and runs `althing check`. A gap is a line on which a branch or a function
begins that never ran. It exits with 1 unless gaps.txt in this folder explains every gap and nothing else, and with 2 if
something else went wrong. It needs the LLVM tools that fit the compiler, and installs them with micromamba or rustup.
"""
import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections import Counter, defaultdict
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple, NoReturn

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
MODULES = ["raft", "roster", "paxos", "replicated", "contract_net", "task_market"]
FUNCTION = re.compile(r"\s*(?:pub(?:\(.*?\))? )?(?:const )?fn (\w+)")


class Function(NamedTuple):
    """All functions of this name in a file, with their closures. The path is relative to src."""

    file: str
    name: str


class Excuse(NamedTuple):
    """An entry of gaps.txt. With `most`, it allows that many gaps in one function. Without, it is a pattern for
    functions that never run."""

    file: str
    name: str
    most: int | None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--all", action="store_true", help="also print the gaps that are explained")
    parser.add_argument("--again", action="store_true", help="only compare the last measurement with gaps.txt again")
    parser.add_argument("--folder", type=Path, default=ROOT / "target" / "coverage", help="where to build")
    args = parser.parse_args()
    folder, excuses = args.folder.resolve(), read_excuses()
    if not args.again:
        measure(folder)
    lines = lines_run(folder / "coverage.json")

    used, unexplained = set(), 0
    for function, ran in sorted(lines.items()):
        gaps = sorted(line for line, is_run in ran.items() if not is_run)
        excuse = next((it for it in excuses if explains(it, function, len(gaps), len(ran))), None)
        if gaps and excuse:
            used.add(excuse)
        if gaps and (args.all or not excuse):
            unexplained += not excuse
            print(f"{function.file} {function.name}:{len(gaps)}{'' if excuse else ' is not explained'}")
            source = (ROOT / "src" / function.file).read_text().splitlines()
            for line in gaps:
                print(f"    {line:4} {source[line - 1].strip()}")
    stale = [excuse for excuse in excuses if excuse not in used]
    for excuse in stale:
        print(f"{excuse.file} {excuse.name} is in gaps.txt, but explains no gap")
    for module in MODULES:
        total = Counter(is_run for it, ran in lines.items() if it.file.startswith(module) for is_run in ran.values())
        if not total[True]:
            stop(f"nothing was measured in src/{module}")
        print(f"{module:12} {total[False]:4} gaps in {total.total():4} lines", file=sys.stderr)
    sys.exit(1 if unexplained or stale else 0)


def explains(excuse: Excuse, function: Function, gaps: int, lines: int) -> bool:
    is_named = fnmatchcase(function.file, excuse.file) and fnmatchcase(function.name, excuse.name)
    return is_named and (gaps == lines if excuse.most is None else gaps <= excuse.most)


def read_excuses() -> list[Excuse]:
    """The entries of gaps.txt. Each paragraph is a reason, behind `#`, and lines with a file and its functions."""
    excuses = []
    for paragraph in re.split(r"\n\s*\n", (HERE / "gaps.txt").read_text().strip()):
        if not paragraph.startswith("#"):
            stop(f"gaps.txt gives no reason for {paragraph.splitlines()[0]}")
        for file, *names in (line.split() for line in paragraph.splitlines() if not line.startswith("#")):
            for name, _, most in (name.partition(":") for name in names):
                excuses.append(Excuse(file, name, int(most) if most else None))
    return excuses


def measure(folder: Path) -> None:
    """Builds the command, runs the quick profiles, and writes the counts to coverage.json."""
    tools, althing, raw, merged = llvm_tools(folder), folder / "release/althing", folder / "raw", folder / "merged"
    wrapped = {"CARGO_TARGET_DIR": str(folder), "RUSTC_WORKSPACE_WRAPPER": str(HERE / "rustc")}
    output("cargo", "build", "--release", "-p", "althing-cli", env=wrapped)
    raw.unlink(missing_ok=True)
    # The counters are not atomic. With several threads, a branch that never ran could get a count.
    output(althing, "check", "--threads", "1", "--json", env={"LLVM_PROFILE_FILE": str(raw)})
    output(tools / "llvm-profdata", "merge", "--sparse", raw, "-o", merged)
    (folder / "coverage.json").write_text(output(tools / "llvm-cov", "export", althing, "--instr-profile", merged))


def llvm_tools(folder: Path) -> Path:
    """The folder of llvm-cov and llvm-profdata. They can only read the counts of their own version of LLVM."""
    major = output("rustc", "-vV").partition("LLVM version: ")[2].partition(".")[0]
    of_rustup = Path(output("rustc", "--print", "target-libdir").strip()).parent / "bin"
    of_conda = folder / f"llvm-{major}" / "bin"
    for tools in (of_rustup, of_conda):
        if (tools / "llvm-cov").exists():
            return tools
    if shutil.which("micromamba"):
        output("micromamba", "create", "-qy", "-p", of_conda.parent, "-c", "conda-forge", f"llvm-tools={major}")
        return of_conda
    output("rustup", "component", "add", "llvm-tools")
    return of_rustup


def lines_run(export: Path) -> dict[Function, dict[int, bool]]:
    """For each line on which regions of code begin, whether all of them ran, in any instance of generic code."""
    if not export.exists():
        stop(f"there is no measurement in {export.parent}")
    counts: dict[Path, Counter[tuple[int, ...]]] = defaultdict(Counter)
    for instance in json.loads(export.read_text())["data"][0]["functions"]:
        for *span, count, file, _, _ in instance["regions"]:
            counts[ROOT / instance["filenames"][file]][tuple(span)] += count
    lines: dict[Function, dict[int, bool]] = defaultdict(dict)
    for path in (path for module in MODULES for path in (ROOT / "src" / module).rglob("*.rs")):
        file, source = path.relative_to(ROOT / "src").as_posix(), path.read_text().splitlines()
        if "invariants" in file:
            continue  # They judge the machines, and are no part of them.
        for (line, *_), count in counts[path].items():
            name = next((found[1] for text in reversed(source[:line]) if (found := FUNCTION.match(text))), "")
            ran = lines[Function(file, name)]
            ran[line] = ran.get(line, True) and count > 0
    return lines


def output(*command: str | Path, env: dict[str, str] | None = None) -> str:
    """What a command prints. It must succeed."""
    try:
        return subprocess.check_output(command, cwd=ROOT, env={**os.environ, **(env or {})}, text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        stop(str(error))


def stop(why: str) -> NoReturn:
    print(why, file=sys.stderr)
    sys.exit(2)


if __name__ == "__main__":
    main()
