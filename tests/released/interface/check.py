"""Checks that the programs in a folder offer everything that was released: flags, JSON fields, routes and MCP tools."""

import argparse
import contextlib
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import probes
import probes_0_2
import probes_0_3
import probes_0_4
import probes_0_5
import probes_0_6
import probes_0_7
import probes_0_8
from facts import Facts, additions, breaks, with_additions

HERE = Path(__file__).resolve().parent
PROGRAMS = ["althing", "althing-lead", "althing-market", "kv"]
# The probes that each released commit has added, oldest first. A release has the facts of all probes up to its own.
# Its folder stores only the facts that it has added, so a program's file is empty if there are none.
RELEASES: dict[str, dict[str, Callable[[Path], Facts]]] = {
    "39e2e1b": {"althing": probes.althing, "althing-market": probes.market, "kv": probes.kv},
    "18decb2": {"althing": probes_0_2.althing, "althing-market": probes_0_2.market, "kv": probes_0_2.kv},
    "34789a7": {"althing": probes_0_3.althing, "althing-market": probes_0_3.market, "kv": probes_0_3.kv},
    "6d8db089": {"althing": probes_0_4.althing, "althing-market": probes_0_4.market, "kv": probes_0_4.kv},
    "489b63c9": {
        "althing": probes_0_5.althing,
        "althing-lead": probes_0_5.lead,
        "althing-market": probes_0_5.market,
        "kv": probes_0_5.kv,
    },
    "6f9c3445": {
        "althing": probes_0_6.althing,
        "althing-lead": probes_0_6.lead,
        "althing-market": probes_0_6.market,
        "kv": probes_0_6.kv,
    },
    "432aacad": {
        "althing": probes_0_7.althing,
        "althing-lead": probes_0_7.nothing_new,
        "althing-market": probes_0_7.nothing_new,
        "kv": probes_0_7.nothing_new,
    },
    "4e8b5d49": {
        "althing": probes_0_8.althing,
        "althing-lead": probes_0_7.nothing_new,
        "althing-market": probes_0_8.market,
        "kv": probes_0_7.nothing_new,
    },
    "d24ccd14": {
        "althing": probes_0_7.nothing_new,
        "althing-lead": probes_0_7.nothing_new,
        "althing-market": probes_0_7.nothing_new,
        "kv": probes_0_7.nothing_new,
    },
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="where the programs are, such as target/debug")
    parser.add_argument("--programs", nargs="+", choices=PROGRAMS, default=PROGRAMS, help="[default: all]")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--up-to", choices=RELEASES, help="leave out later releases, to check the programs of this one")
    mode.add_argument("--record", choices=RELEASES, help="write the facts that a new release adds to a new folder")
    args = parser.parse_args()
    releases = list(RELEASES)
    if last := args.record or args.up_to:
        releases = releases[: releases.index(last) + 1]
    for name in args.programs:
        program = args.folder.resolve() / name
        its_releases = [release for release in releases if name in RELEASES[release]]
        if not its_releases:
            print(f"{name}: not part of {last}")
            continue
        if not program.is_file():
            sys.exit(f"{program} does not exist: build it with `cargo build`")
        current: set[str] = set()
        released: set[str] = set()
        for release in its_releases:
            with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
                current.update(RELEASES[release][name](program))
            file = HERE / release / f"{name}.txt"
            if release == args.record:
                record(file, additions(released, current))
            else:
                released = with_additions(released, file.read_text().splitlines())
                compare(file, released, current)


def record(file: Path, lines: list[str]) -> None:
    if file.exists():
        sys.exit(f"{file} exists, and the facts of a release never change")
    file.parent.mkdir(exist_ok=True)
    file.write_text("".join(f"{line}\n" for line in lines))


def compare(file: Path, released: set[str], current: set[str]) -> None:
    if broken := breaks(released, current):
        sys.exit("\n".join([*broken, f"This breaks programs written against {file.stem} of {file.parent.name}."]))
    print(f"{file.stem}: all {len(released)} facts about {file.parent.name} hold")


if __name__ == "__main__":
    main()
