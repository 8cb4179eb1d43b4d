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

SURVIVORS = "survivors.toml"
# Ends each added line, so that a compiler error leads to its mutant.
MARKER = " // mutant "
READ_MARKER = "read switch "
# Extends the switch of run.py. With `BUG_TRACE`, each switch prints its number when it is first read.
TRACER = f"""
type BugOnce = bug_std::sync::Once;
static BUG_TRACE: bug_std::sync::LazyLock<bool> =
    bug_std::sync::LazyLock::new(|| bug_std::env::var("BUG_TRACE").is_ok());
fn bug_is_on(number: usize, traced: &BugOnce) -> bool {{
    if *BUG == 0 && *BUG_TRACE {{
        traced.call_once(|| bug_std::eprintln!("{READ_MARKER}{{number}}"));
    }}
    *BUG == number
}}
"""
IS_ON = "crate::bug_is_on({}, {{ static TRACED: crate::BugOnce = crate::BugOnce::new(); &TRACED }})"
# A `const fn` cannot read a switch, so the copy drops its `const`, and that of its callers in these files.
CONST_CALLERS = ("src/raft/message.rs", "src/raft/progress.rs", "src/raft/membership.rs")
# All branches of a function that returns `impl Iterator` or `impl IntoIterator` need the same type.
COMMON_ITERATOR = ".into_iter().collect::<alloc::vec::Vec<_>>().into_iter()"


class Failure(Exception):
    """The measurement cannot be made."""


@dataclass(frozen=True)
class Scope:
    """Some code, and the checks that must notice its mutants. The tests run before the models."""

    folder: str
    only: tuple[str, ...] = ("",)  # The beginnings of the paths in the folder that belong to the scope.
    without: tuple[str, ...] = ()
    tests: tuple[str, ...] = ()  # Test programs of the pure library. "lib" stands for the unit tests in `src`.
    models: tuple[str, ...] = ()

    @property
    def selectors(self) -> tuple[str, ...]:
        """The names by which `--model` selects this scope."""
        return self.models or (Path(self.folder).name,)

    def name(self, file: str) -> str:
        """The path with which the names of this file's mutants begin."""
        return Path(file).relative_to(Path(self.folder).parent).as_posix()

    def contains(self, file: str) -> bool:
        inner = file.removeprefix(f"{self.folder}/")
        return inner != file and inner.startswith(self.only) and not inner.startswith(self.without)


FORMULAS = (
    "laws", "sync_cost", "regimes", "ooda", "advisor", "criteria", "simulator", "schedule/bounds", "schedule/verify"
)
SCOPES = [
    Scope("src/raft/election", without=("invariants",), tests=("election", "lib", "raft")),
    Scope("src/contract_net", without=("invariants", "jobs"), tests=("lib", "contract_net", "task_server", "jobs")),
    Scope("src/coordination", only=FORMULAS, tests=("coordination",)),
    Scope("src/raft", without=("election", "leadership", "invariants"), tests=("raft", "replicated", "machine")),
    Scope("src/replicated", without=("invariants",), tests=("replicated",)),
    Scope("src/paxos", tests=("paxos",)),
    Scope("src/raft/leadership", models=("leadership", "voter-replacement")),
    Scope("src/roster", models=("voter-replacement",)),
    # Tests come first, because the model is too slow to run for each mutant, and too small for much of the scheduler.
    Scope("src/contract_net/jobs", tests=("jobs",), models=("jobs",)),
]


@dataclass(frozen=True)
class Mutant:
    number: int
    name: str
    scope: Scope
    file: str
    line: int
    signature_lines: range
    body_lines: range  # The lines between the function's braces, counted from 0.
    mutated_body: str
    returns_iterator: bool


def select(names: list[str] | None) -> list[Scope]:
    """The scopes that `--model` selects."""
    known = {name for scope in SCOPES for name in scope.selectors}
    if unknown := set(names or []) - known:
        raise Failure(f"{min(unknown)} has no generated mutants; choose from {', '.join(sorted(known))}")
    return [scope for scope in SCOPES if not names or set(names) & set(scope.selectors)]


def generate(root: Path, scopes: list[Scope]) -> list[Mutant]:
    """Lists the mutants, numbered from 1. Equal changes in one function get the suffixes #2, #3 and so on."""
    command = ["cargo", "mutants", "--list", "--json", "--no-config", "--no-shuffle", "--package=althing"]
    command += [f"--file={scope.folder}/**" for scope in scopes]
    listing = subprocess.run(command, cwd=root, check=False, capture_output=True, text=True)
    if listing.returncode:
        raise Failure(f"{listing.stderr}cannot list the mutants; this needs `cargo install cargo-mutants`")
    mutants: list[Mutant] = []
    seen: Counter[str] = Counter()
    for entry in sorted(json.loads(listing.stdout), key=lambda it: (it["file"], position(it["span"]["start"]))):
        file = entry["file"]
        scope = next((scope for scope in scopes if scope.contains(file)), None)
        if scope is None:
            continue
        name = f"{scope.name(file)}: {entry['name'].partition(': ')[2]}"
        if not entry["function"]:
            print(f"left out, because a constant cannot have a switch: {name}", file=sys.stderr)
            continue
        seen[name] += 1
        body_lines, mutated_body = mutate((root / file).read_text().splitlines(keepends=True), entry)
        mutant = Mutant(
            number=len(mutants) + 1,
            name=name if seen[name] == 1 else f"{name} #{seen[name]}",
            scope=scope,
            file=file,
            line=entry["span"]["start"]["line"],
            signature_lines=range(position(entry["function"]["span"]["start"])[0], body_lines.start),
            body_lines=body_lines,
            mutated_body=mutated_body,
            returns_iterator=entry["function"]["return_type"].startswith(("-> impl Iterator", "-> impl IntoIterator")),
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


def with_mutants(root: Path, mutants: list[Mutant]) -> dict[str, str]:
    """The new text of each file with mutants."""
    texts = {file: (root / file).read_text().replace("const fn ", "fn ") for file in CONST_CALLERS}
    for file in {mutant.file for mutant in mutants}:
        of_file = [mutant for mutant in mutants if mutant.file == file]
        added = insertions(of_file)
        lines = (texts.get(file) or (root / file).read_text()).splitlines(keepends=True)

        for at in {at for mutant in of_file for at in mutant.signature_lines}:
            lines[at] = lines[at].replace("const fn ", "fn ")

        texts[file] = "".join(added.get(at, "") + line for at, line in enumerate(lines))
    return texts


def insertions(mutants: list[Mutant]) -> dict[int, str]:
    """The text to insert before each line of one file."""
    added: dict[int, str] = defaultdict(str)
    for mutant in mutants:
        body = mutant.mutated_body
        if mutant.returns_iterator:
            body += COMMON_ITERATOR
            added[mutant.body_lines.stop] = COMMON_ITERATOR + "\n"
        branch = f"if {IS_ON.format(mutant.number)} {{ return {{\n{body}}}; }}"
        added[mutant.body_lines.start] += "".join(f"{line}{MARKER}{mutant.number}\n" for line in branch.splitlines())
    return added


def unviable(copy: Path, target: Path) -> set[int]:
    """The numbers of the mutants in which the compiler reports errors. Empty only if the copy compiles."""
    command = ["cargo", "check", "-p", "althing", "--features=arbitrary", "--message-format=json"]
    env = {**os.environ, "CARGO_TARGET_DIR": str(target), "RUSTFLAGS": "--cap-lints=allow"}
    check = subprocess.run(command, cwd=copy, env=env, check=False, capture_output=True, text=True)
    messages = [json.loads(line).get("message") for line in check.stdout.splitlines()]
    errors = [message for message in messages if message and message["level"] == "error"]
    spans = [span for error in errors for span in error["spans"] if span["is_primary"]]
    # A span includes its source lines, and those of the macro calls that it comes from.
    numbers = {int(number) for number in re.findall(rf"{MARKER}(\d+)", json.dumps(spans))}
    if check.returncode and not numbers:
        details = "".join(error["rendered"] for error in errors) + check.stderr
        raise Failure(f"{details}{copy} has errors outside of the mutants")
    return numbers


def read_survivors(path: Path, scopes: list[Scope]) -> dict[str, str]:
    """Maps the name of each listed mutant of these scopes to "harmless" or "missed"."""
    try:
        entries = tomllib.loads(path.read_text())
    except (OSError, tomllib.TOMLDecodeError) as error:
        raise Failure(f"{path}: {error}") from error
    listed = {}
    for name, entry in entries.items():
        scope = next((scope for scope in SCOPES if name.startswith(f"{Path(scope.folder).name}/")), None)
        if scope is None:
            raise Failure(f'{path}: "{name}" is in no folder with generated mutants')
        if scope not in scopes:
            continue

        match entry:
            case {"missed": _} if not scope.models:
                raise Failure(f'{path}: "{name}" needs a test, because no mutant of {scope.folder} may be missed')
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
