"""Changes copies of both protocols as a user's fork would: `python3 models/stateright/tests/forks.py FOLDER`.

A new input, timer or message must either stop the build of the plain models, or be explored by them. The explored ones
end in a panic, so this also tests that the real cargo-fuzz prints the run that leads to a panic.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
ELECTION = "src/raft/election/mod.rs"
MANAGER = "src/contract_net/manager/mod.rs"
CONTRACTOR = "src/contract_net/contractor/mod.rs"
REACHED = "the fork was explored"

# The enums whose new variants must stop the build.
UNKNOWN_TO_MODELS = [(ELECTION, "Timer"), (ELECTION, "Input"), (MANAGER, "Input"), (CONTRACTOR, "Input")]
# The enums whose new variants must be explored.
EXPLORED = [
    ("src/raft/election/message.rs", "Message"),
    ("src/contract_net/message.rs", "Message"),
    ("src/contract_net/manager/timer.rs", "Timer"),
    (CONTRACTOR, "Timer"),
]
# Each protocol panics only after all its new variants have occurred. These lines begin these functions.
HANDLERS = {
    (ELECTION, "step"): f"""match event {{
        Event::Message {{ message: Message::Added, .. }} => panic!("{REACHED}"),
        Event::Message {{ from, message: Message::RequestVote {{ .. }} }} => out.send(from, Message::Added),
        _ => {{}}
    }}""",
    (CONTRACTOR, "receive"): "out.arm(Timer::Added);",
    (CONTRACTOR, "expire"): "if timer == Timer::Added { return out.send(self.config.manager, Message::Added); }",
    (MANAGER, "receive"): "if matches!(message, Message::Added) { return out.arm(Timer::Added); }",
    (MANAGER, "expire"): f'assert!(timer != Timer::Added, "{REACHED}");',
}
# The fork fails within a few steps, so optimising would take longer than it saves.
UNOPTIMISED = [f"--config=profile.dev.package.{package}.opt-level=0" for package in ("althing", "althing-stateright")]


def main() -> None:
    folder = Path(sys.argv[1]).resolve()
    os.environ["CARGO_TARGET_DIR"] = str(folder / "target")
    copy = folder / "copy"

    fork(copy, UNKNOWN_TO_MODELS)
    stops = {line for file, line in errors(copy, "althing-stateright") if file.endswith("forks.rs")}
    if len(stops) != len(UNKNOWN_TO_MODELS):
        sys.exit(f"{len(UNKNOWN_TO_MODELS)} new variants must stop the build in forks.rs, but {len(stops)} do")
    print("each new input, and a new timer of the election, stops the build")

    fork(copy, EXPLORED)
    for (file, function), lines in HANDLERS.items():
        insert_after(copy / file, rf"fn {function}\(&mut self, .*\{{\n", lines)

    for model in ("election", "election-defaults", "contract-net"):
        must_fail(copy, ["run", "-q", *UNOPTIMISED, "-p", "althing-stateright", "--", "check", model], REACHED)
    print("the searches explore each new message, and the new timers of the contract net")

    for target in ("election", "contract_net"):
        command = ["fuzz", "run", target, "--dev", "--sanitizer=none", "--no-default-features", "--", "-runs=10000"]
        story = rf"This run ends in a panic:\n +1\. .*Added\)?\n +panics\n.*{REACHED}"
        must_fail(copy, [*command, "-seed=1"], story)
    print("cargo-fuzz explores them too, and prints the run that leads to a panic")


def fork(copy: Path, enums: list[tuple[str, str]]) -> None:
    """Copies the repository, gives these enums the variant `Added`, and makes the library compile again."""
    shutil.rmtree(copy, ignore_errors=True)
    ignored = shutil.ignore_patterns(".git", "target", "node_modules")
    shutil.copytree(ROOT, copy, ignore=ignored, copy_function=shutil.copy)
    for file, name in enums:
        insert_after(copy / file, rf"pub enum {name}\b.*\{{\n", "/// The fork's variant.\nAdded,")

    # Each error is a `match` without an arm for the variant. Going backwards keeps the other line numbers valid.
    for file, number in sorted(errors(copy, "althing"), reverse=True):
        lines = (copy / file).read_text().splitlines()
        indentation = re.split(r"\S", lines[number - 1])[0]
        end = next(at for at in range(number, len(lines)) if lines[at].startswith(indentation + "}"))
        lines.insert(end, "_ => unimplemented!(),")
        (copy / file).write_text("\n".join(lines) + "\n")


def insert_after(path: Path, pattern: str, lines: str) -> None:
    text, count = re.subn(pattern, rf"\g<0>{lines}\n", path.read_text())
    if count != 1:
        sys.exit(f"{path} has `{pattern}` {count} times, not once")
    path.write_text(text)


def errors(copy: Path, package: str) -> set[tuple[str, int]]:
    """The files and lines at which the compiler reports errors, with the features that the plain models need."""
    features = ["--features=raft,contract-net-core"] if package == "althing" else []
    command = ["cargo", "check", "-p", package, "--no-default-features", *features, "--message-format=json"]
    output = subprocess.run(command, cwd=copy, check=False, capture_output=True, text=True).stdout

    messages = [json.loads(line).get("message") for line in output.splitlines()]
    spans = [span for message in messages if message and message["level"] == "error" for span in message["spans"]]
    return {(span["file_name"], span["line_start"]) for span in spans if span["is_primary"]}


def must_fail(copy: Path, arguments: list[str], pattern: str) -> None:
    result = subprocess.run(["cargo", *arguments], cwd=copy, check=False, capture_output=True, text=True)
    output = result.stdout + result.stderr
    if result.returncode == 0 or not re.search(pattern, output, re.DOTALL) or "could not compile" in output:
        sys.exit(f"{output[-5000:]}\n`cargo {' '.join(arguments)}` must fail with `{pattern}`")


if __name__ == "__main__":
    main()
