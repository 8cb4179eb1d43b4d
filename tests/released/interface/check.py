"""Checks that the programs in a folder offer everything that was released: flags, JSON fields, routes and MCP tools."""

import argparse
import contextlib
import sys
import tempfile
from pathlib import Path

import probes
from facts import breaks

HERE = Path(__file__).resolve().parent
PROBES = {"althing": probes.althing, "althing-market": probes.market, "kv": probes.kv}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="where the programs are, such as target/debug")
    parser.add_argument("--programs", nargs="+", choices=PROBES, default=list(PROBES), help="[default: all]")
    parser.add_argument("--record", metavar="RELEASE", help="write the facts of a new release to a new folder")
    args = parser.parse_args()
    for name in args.programs:
        program = args.folder.resolve() / name
        if not program.is_file():
            sys.exit(f"{program} does not exist: build it with `cargo build`")
        with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
            current = set(PROBES[name](program))
        if args.record:
            record(HERE / args.record / f"{name}.txt", current)
        else:
            compare(name, current)


def record(file: Path, facts: set[str]) -> None:
    if file.exists():
        sys.exit(f"{file} exists, and the facts of a release never change")
    file.parent.mkdir(exist_ok=True)
    file.write_text("".join(f"{fact}\n" for fact in sorted(facts)))


def compare(name: str, current: set[str]) -> None:
    files = sorted(HERE.glob(f"*/{name}.txt"))
    if not files:
        sys.exit(f"no release has facts about {name}")
    for file in files:
        released = set(file.read_text().splitlines())
        if broken := breaks(released, current):
            sys.exit("\n".join([*broken, f"This breaks programs written against {name} of {file.parent.name}."]))
        print(f"{name}: all {len(released)} facts about {file.parent.name} hold")


if __name__ == "__main__":
    main()
