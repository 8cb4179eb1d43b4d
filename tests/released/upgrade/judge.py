"""Judges what the clients were told. It knows none of the servers' rules, only their promises."""

import itertools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass
class Award:
    """A task in the hands of an agent. Times are seconds since 1970."""

    task: int
    token: int
    agent: str
    bid: int
    begin: float
    # The latest deadline, or when the agent let go. For a program: its last sign of life.
    end: float
    # When a renewal was refused.
    refused: float | None = None
    # What the agent was paid, once its result was acknowledged.
    paid: int | None = None

    def result(self) -> str:
        return f"{self.agent} {self.token}"


@dataclass
class Notes:
    # The number of each task whose post was acknowledged, by its key.
    posted: dict[str, int] = field(default_factory=dict)
    awards: list[Award] = field(default_factory=list)


def losses(notes: Notes, tasks: Mapping[int, Any]) -> Iterator[str]:
    """Acknowledged tasks and results that the list lacks.

    >>> notes = Notes({"a": 1}, [Award(1, 1, "ada", 3, 0, 1, paid=3)])
    >>> done = {"key": "a", "state": "done", "agent": "ada", "price": 3}
    >>> list(losses(notes, {1: done}))
    []
    >>> next(losses(notes, {}))
    'task 1 (a) is lost'
    >>> next(losses(notes, {1: done, 2: done}))
    'the list has a key twice'
    >>> [len(list(losses(notes, {1: done | other}))) for other in ({"state": "open"}, {"agent": "bob"}, {"price": 4})]
    [1, 1, 1]
    """
    for key, number in notes.posted.items():
        if tasks.get(number, {}).get("key") != key:
            yield f"task {number} ({key}) is lost"
    keys = [task["key"] for task in tasks.values() if "key" in task]
    if len(keys) != len(set(keys)):
        yield "the list has a key twice"
    for award in notes.awards:
        task = tasks.get(award.task, {})
        # The list shows no token. The result names it, and is compared when all tasks have ended.
        found = [task.get(name) for name in ("state", "agent", "price")]
        if award.paid is not None and found != ["done", award.agent, award.paid]:
            yield f"a result is lost: {award}, {task}"


def wrong_payments(awards: list[Award]) -> Iterator[str]:
    """Each task is paid once, as bid.

    >>> ada, bob = Award(1, 1, "ada", 3, 0, 1, paid=3), Award(1, 2, "bob", 4, 2, 3, paid=4)
    >>> list(wrong_payments([ada])), list(wrong_payments([ada, bob]))
    ([], ['task 1 is paid twice'])
    >>> list(wrong_payments([Award(1, 1, "ada", 3, 0, 1, paid=4)]))
    ['task 1 is paid 4 for a bid of 3']
    """
    tokens: dict[int, int] = {}
    for award in awards:
        if award.paid is None:
            continue
        if tokens.setdefault(award.task, award.token) != award.token:
            yield f"task {award.task} is paid twice"
        if award.paid != award.bid:
            yield f"task {award.task} is paid {award.paid} for a bid of {award.bid}"


def broken_leases(awards: list[Award], tasks: Mapping[int, Any]) -> Iterator[str]:
    """Until its deadline, only the holder has a task and what it touches.

    >>> def count(*awards):
    ...     return len(list(broken_leases(awards, {1: {"touches": ["a"]}, 2: {"touches": ["a"]}, 3: {"touches": []}})))
    >>> ada = Award(1, 1, "ada", 3, 0, 5)
    >>> count(ada, Award(1, 2, "bob", 3, 6, 9)), count(ada, Award(3, 1, "bob", 3, 4, 9))
    (0, 0)
    >>> count(ada, Award(2, 1, "bob", 3, 4, 9)), count(Award(3, 1, "ada", 3, 0, 5), Award(3, 2, "bob", 3, 4, 9))
    (1, 1)
    >>> count(Award(1, 1, "ada", 3, 0, 5, refused=4)), count(Award(1, 1, "ada", 3, 0, 5, refused=6))
    (1, 0)
    """
    holders: dict[str, list[Award]] = {}
    for award in sorted(awards, key=lambda award: award.begin):
        if award.refused is not None and award.refused < award.end:
            yield f"a renewal is refused before the deadline: {award}"
        if award.begin < award.end:
            for thing in [f"task {award.task}", *tasks[award.task]["touches"]]:
                holders.setdefault(thing, []).append(award)
    for thing, held in holders.items():
        for earlier, later in itertools.pairwise(held):
            if later.begin < earlier.end:
                yield f"two agents have {thing}: {earlier}, {later}"
