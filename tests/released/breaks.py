"""Compares the breaks that `.ci/compatible` finds with the intended ones in breaks.toml."""

import argparse
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent


@dataclass
class Break:
    """An entry of breaks.toml, which describes the fields."""

    changelog: str
    api: list[str] = field(default_factory=list)
    interface: list[str] = field(default_factory=list)
    patch: str | None = None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("changelog", help="only check that the changelog has each break's line")
    commands.add_parser("patch", help="apply the upgrade steps to the release's programs in the current folder")
    commands.add_parser("api", help="judge the output of cargo-semver-checks, from standard input")
    commands.add_parser("interface", help="judge the output of interface/check.py, from standard input")
    command = parser.parse_args().command

    breaks = [Break(**entry) for entry in tomllib.loads((HERE / "breaks.toml").read_text()).get("break", [])]
    changelog = (HERE.parents[1] / "CHANGELOG.md").read_text()
    problems = list(unannounced(breaks, changelog, latest_release()))

    if command == "patch":
        for entry in breaks:
            if entry.patch:
                subprocess.run(["git", "apply", HERE / entry.patch], check=True)
    elif command == "api":
        problems += mismatches(list(api_breaks(sys.stdin.read())), [line for entry in breaks for line in entry.api])
    elif command == "interface":
        problems += mismatches(sys.stdin.read().splitlines(), [line for entry in breaks for line in entry.interface])

    if problems:
        sys.exit(
            "\n".join([*problems, "Undo each break, or describe it in tests/released/breaks.toml and the changelog."])
        )


def latest_release() -> str:
    (release,) = re.findall(r"^latest_release=(\S+)$", (HERE / "releases.sh").read_text(), re.MULTILINE)
    return str(release)


def unannounced(breaks: list[Break], changelog: str, release: str) -> Iterator[str]:
    r"""The breaks whose line the changelog lacks above the heading of this release.

    >>> changelog = "## Unreleased\n- A is\n  gone.\n## 1.0\n- B is gone.\n"
    >>> list(unannounced([Break("A is gone."), Break("B is gone."), Break("")], changelog, "1.0"))
    ["not in the changelog: 'B is gone.'", "not in the changelog: ''"]
    """
    news = " ".join(changelog[: changelog.index(f"\n## {release}\n")].split())
    for entry in breaks:
        if not entry.changelog or entry.changelog not in news:
            yield f"not in the changelog: {entry.changelog!r}"


def api_breaks(report: str) -> Iterator[str]:
    r"""The lints and their items in a report of cargo-semver-checks, without source locations.

    >>> failure = "--- failure enum_missing: gone ---\n\nFailed in:\n  enum a::B, previously in file /a/b.rs:1\n"
    >>> warning = "\n--- warning reordered: moved ---\n\nFailed in:\n  C::D has moved, in /a/c.rs:1\n"
    >>> list(api_breaks(failure + warning))
    ['enum_missing: enum a::B', 'reordered: C::D has moved']
    """
    for section in re.split(r"^--- (?:failure|warning) ", report, flags=re.MULTILINE)[1:]:
        lint = section.partition(":")[0]
        _, items = section.split("\nFailed in:\n")
        for item in items.partition("\n\n")[0].splitlines():
            yield f"{lint}: {re.sub(r',? (previously )?(in|at) (file )?/.*', '', item.strip())}"


def mismatches(found: list[str], intended: list[str]) -> Iterator[str]:
    """The breaks that no intended one describes, and the reverse. In an intended break, `*` stands for any text.

    >>> list(mismatches(["gone: a[]", "gone: b"], ["gone: a*", "gone: c"]))
    ['not intended: gone: b', 'listed, but not found: gone: c']
    """
    for line in sorted(set(found)):
        if not any(describes(pattern, line) for pattern in intended):
            yield f"not intended: {line}"

    for pattern in intended:
        if not any(describes(pattern, line) for line in found):
            yield f"listed, but not found: {pattern}"


def describes(pattern: str, line: str) -> bool:
    return re.fullmatch(re.escape(pattern).replace(r"\*", ".*"), line) is not None


if __name__ == "__main__":
    main()
