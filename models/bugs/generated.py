"""Puts the mutants of cargo-mutants into one copy of the library, for `run.py --generated`.

`cargo mutants` would build the checker once for each mutant. Here it only lists them. A function begins with a
mutated copy of its body for each of its mutants, behind a switch, so one build serves all.
"""

import json
import os
import re
import subprocess
import sys
import tomllib
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# Each folder, with the models that judge its mutants.
FOLDERS = {
    "src/raft/leadership": "leadership voter-replacement",
    "src/contract_net/jobs": "jobs",
    "src/roster": "voter-replacement",
}
SURVIVORS = "survivors.toml"
# Ends each added line, so that a compiler error leads to its mutant.
MARKER = " // mutant "
# All branches of a function that returns `impl Iterator` need the same type.
COMMON_ITERATOR = ".collect::<alloc::vec::Vec<_>>().into_iter()"


class Failure(Exception):
    """The measurement cannot be made."""


@dataclass(frozen=True)
class Mutant:
    number: int
    name: str
    model: str
    file: str
    line: int
    body_lines: range  # The lines between the function's braces, counted from 0.
    mutated_body: str
    returns_iterator: bool


def generate(root: Path) -> list[Mutant]:
    """Lists the mutants, numbered from 1. Equal changes in one function get the suffixes #2, #3 and so on."""
    command = ["cargo", "mutants", "--list", "--json", "--no-config", "--no-shuffle", "--package=althing"]
    command += [f"--file={folder}/**" for folder in FOLDERS]
    listing = subprocess.run(command, cwd=root, capture_output=True, text=True)
    if listing.returncode:
        raise Failure(f"{listing.stderr}cannot list the mutants; this needs `cargo install cargo-mutants`")
    mutants: list[Mutant] = []
    seen: Counter[str] = Counter()
    for entry in sorted(json.loads(listing.stdout), key=lambda it: (it["file"], position(it["span"]["start"]))):
        file = Path(entry["file"])
        folder = next(Path(folder) for folder in FOLDERS if file.is_relative_to(folder))
        name = f"{file.relative_to(folder.parent)}: {entry['name'].partition(': ')[2]}"
        if not entry["function"]:
            print(f"left out, because a constant cannot have a switch: {name}", file=sys.stderr)
            continue
        seen[name] += 1
        body_lines, mutated_body = mutate((root / file).read_text().splitlines(keepends=True), entry)
        mutant = Mutant(
            number=len(mutants) + 1,
            name=name if seen[name] == 1 else f"{name} #{seen[name]}",
            model=FOLDERS[folder.as_posix()],
            file=entry["file"],
            line=entry["span"]["start"]["line"],
            body_lines=body_lines,
            mutated_body=mutated_body,
            returns_iterator=entry["function"]["return_type"].startswith("-> impl Iterator"),
        )
        mutants.append(mutant)
    return mutants


def position(point: dict[str, int]) -> tuple[int, int]:
    return point["line"] - 1, point["column"] - 1


def mutate(lines: list[str], entry: dict[str, Any]) -> tuple[range, str]:
    """Finds the body of the entry's function, as rustfmt lays it out, and applies the change to it."""
    first, _ = position(entry["function"]["span"]["start"])
    last, _ = position(entry["function"]["span"]["end"])
    start, start_column = position(entry["span"]["start"])
    end, end_column = position(entry["span"]["end"])
    brace = next((at for at in range(first, start) if lines[at].split("//")[0].rstrip().endswith("{")), None)
    if brace is None:
        raise Failure(f"cannot find the function's body for {entry['name']}")
    before = "".join(lines[brace + 1 : start]) + lines[start][:start_column]
    after = lines[end][end_column:] + "".join(lines[end + 1 : last])
    # cargo-mutants assumes `std`, which the library has only under the name that the switch gives it.
    replacement = entry["replacement"].replace("::std::", "bug_std::").replace("vec![", "bug_std::vec![")
    return range(brace + 1, last), before + replacement + after


def with_mutants(root: Path, mutants: list[Mutant], is_on: str) -> dict[str, str]:
    """The new text of each file with mutants. `is_on` is the switch, with `{}` for the number."""
    texts = {}
    for file in {mutant.file for mutant in mutants}:
        added = insertions([mutant for mutant in mutants if mutant.file == file], is_on)
        lines = (root / file).read_text().splitlines(keepends=True)
        texts[file] = "".join(added.get(at, "") + line for at, line in enumerate(lines))
    return texts


def insertions(mutants: list[Mutant], is_on: str) -> dict[int, str]:
    """The text to insert before each line of one file."""
    added: dict[int, str] = defaultdict(str)
    for mutant in mutants:
        body = mutant.mutated_body
        if mutant.returns_iterator:
            body += COMMON_ITERATOR
            added[mutant.body_lines.stop] = COMMON_ITERATOR + "\n"
        branch = f"if {is_on.format(mutant.number)} {{ return {{\n{body}}}; }}"
        added[mutant.body_lines.start] += "".join(f"{line}{MARKER}{mutant.number}\n" for line in branch.splitlines())
    return added


def unviable(copy: Path, target: Path) -> set[int]:
    """The numbers of the mutants in which the compiler reports errors. Empty only if the copy compiles."""
    command = ["cargo", "check", "-p", "althing", "--message-format=json"]
    env = {**os.environ, "CARGO_TARGET_DIR": str(target), "RUSTFLAGS": "--cap-lints=allow"}
    check = subprocess.run(command, cwd=copy, env=env, capture_output=True, text=True)
    messages = [json.loads(line).get("message") for line in check.stdout.splitlines()]
    errors = [message for message in messages if message and message["level"] == "error"]
    spans = [span for error in errors for span in error["spans"] if span["is_primary"]]
    # A span includes its source lines, and those of the macro calls that it comes from.
    numbers = {int(number) for number in re.findall(rf"{MARKER}(\d+)", json.dumps(spans))}
    if check.returncode and not numbers:
        details = "".join(error["rendered"] for error in errors) + check.stderr
        raise Failure(f"{details}{copy} has errors outside of the mutants")
    return numbers


def read_survivors(path: Path) -> dict[str, str]:
    """Maps the name of each listed mutant to "harmless" or "missed"."""
    try:
        entries = tomllib.loads(path.read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        raise Failure(f"{path}: {error}") from error
    listed = {}
    for name, entry in entries.items():
        match entry:
            case {"harmless": str(reason)} | {"missed": str(reason)} if reason and len(entry) == 1:
                listed[name] = next(iter(entry))
            case _:
                raise Failure(f'{path}: "{name}" needs either `harmless` or `missed`, with a reason')
    return listed


def rate(survived: dict[str, bool], listed: dict[str, str]) -> str:
    """Sums up the checked mutants. A survivor counts as missed unless it is listed as harmless."""
    noticed = sum(not has_survived for has_survived in survived.values())
    harmless = sum(has_survived and listed.get(name) == "harmless" for name, has_survived in survived.items())
    counted = len(survived) - harmless
    share = f" ({100 * noticed / counted:.1f} %)" if counted else ""
    return f"{noticed} of {counted} mutants that change behaviour were noticed{share}; {harmless} more are harmless"


def surprises(mutants: list[Mutant], survived: dict[str, bool], listed: dict[str, str]) -> list[str]:
    """How the list of survivors differs from the outcome. `survived` has only the mutants that were checked."""
    gone = listed.keys() - {mutant.name for mutant in mutants}
    found = [f"listed in {SURVIVORS}, but no such mutant compiles: {name}" for name in sorted(gone)]
    for mutant in mutants:
        if mutant.name in survived and survived[mutant.name] != (mutant.name in listed):
            problem = "survived, but is not listed" if survived[mutant.name] else "noticed, but is listed"
            found.append(f"{mutant.file}:{mutant.line}: {problem} in {SURVIVORS}: {mutant.name}")
    return found
