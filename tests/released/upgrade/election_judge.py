"""Judges the transcript of an election's upgrade.

The voters append their output and their logs to one file, so its lines are in the order of real time. The test adds a
line such as `test: kill 1` before each step.
"""

import re
from typing import NamedTuple

ACTION = re.compile(r"agent (\d) with token (\d+): ")
CONNECTED = re.compile(r": connected node=\D*(\d) peer=\D*(\d)")
STEP = re.compile(r"test: (start|kill|terminate) (\d)")
COMPLAINT = re.compile(r" ERROR |^Error|panicked|cannot be decoded|cannot send a message|fenced off")


class Leader(NamedTuple):
    token: int
    voter: int


def leaders(lines: list[str]) -> list[Leader]:
    """The author of each action."""
    return [Leader(int(action[2]), int(action[1])) for action in map(ACTION.match, lines) if action]


def judge(lines: list[str]) -> str | None:
    """The first problem, if there is one.

    >>> first, second = "agent 0 with token 1: wrote the plan", "agent 1 with token 2: wrote the plan"
    >>> judge([first, first, "test: kill 0", "test: start 0", second])
    >>> judge([first, second, first])
    'line 3: voter 0 acts with token 1 after voter 1 with token 2'
    >>> judge([first, "agent 1 with token 1: wrote the plan"])
    'line 2: voter 1 acts with token 1 after voter 0 with token 1'
    >>> judge([first, "test: start 0", first])
    'line 3: voter 0 uses token 1 again after a restart'
    >>> judge([first, "a message cannot be decoded"])
    'line 2: a message cannot be decoded'
    >>> link = "INFO dial: connected node=n0 peer=n1"
    >>> judge([link, "test: start 1", link])
    >>> judge([link, "test: start 2", link])
    'line 3: the connection from 0 to 1 was dropped without a fault'
    """
    latest = Leader(0, 0)
    has_restarted = False
    links: set[tuple[str, str]] = set()
    for number, line in enumerate(lines, 1):
        for leader in leaders([line]):
            who = f"line {number}: voter {leader.voter}"
            if leader.token > latest.token:
                latest = leader
                has_restarted = False
            elif leader != latest:
                return f"{who} acts with token {leader.token} after voter {latest.voter} with token {latest.token}"
            elif has_restarted:
                return f"{who} uses token {leader.token} again after a restart"
        if COMPLAINT.search(line):
            return f"line {number}: {line}"
        if step := STEP.match(line):
            links = {link for link in links if step[2] not in link}
            has_restarted |= step[1] == "start" and int(step[2]) == latest.voter
        if link := CONNECTED.search(line):
            if (link[1], link[2]) in links:
                return f"line {number}: the connection from {link[1]} to {link[2]} was dropped without a fault"
            links.add((link[1], link[2]))
    return None
