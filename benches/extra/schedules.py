"""Compares the schedules of `althing plan` with the optimum, which CP-SAT finds or bounds.

    pip install ortools==9.15.6755
    python3 benches/extra/schedules.py target/release/althing

README.md describes the method. CP-SAT's answers are kept in target/schedules.
"""

import argparse
import hashlib
import itertools
import json
import math
import random
import statistics
import subprocess
from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from ortools.sat.python import cp_model

CACHE = Path(__file__).resolve().parents[2] / "target" / "schedules"


@dataclass
class Task:
    time: int
    after: dict[int, int] = field(default_factory=dict)  # The delay for each predecessor.
    by: int | None = None  # The only agent that may do the task.


@dataclass
class Problem:
    tasks: list[Task]  # In topological order.
    speeds: list[int]  # One for each agent.
    window: int | None = None  # The most tasks that one agent may get.


@dataclass
class Solution:
    """The optimum lies between CP-SAT's lower bound and the length of its best schedule."""

    bound: int
    makespan: int


def similar(rng: random.Random, count: int) -> list[Task]:
    return [Task(rng.randint(200, 500)) for _ in range(count)]


def varied(rng: random.Random, count: int) -> list[Task]:
    return [Task(math.ceil(300 * rng.lognormvariate(0, 0.7))) for _ in range(count)]


def whole_days(rng: random.Random, count: int) -> list[Task]:
    return [Task(rng.randint(1, 10)) for _ in range(count)]


def linked(rng: random.Random, tasks: list[Task], longest_delay: int = 0) -> list[Task]:
    """Adds 0.5 to 2 random dependencies per task."""
    for _ in range(int(len(tasks) * rng.uniform(0.5, 2))):
        first, second = sorted(rng.sample(range(len(tasks)), 2))
        tasks[second].after[first] = rng.randint(0, longest_delay)
    return tasks


def layered(rng: random.Random, tasks: list[Task]) -> list[Task]:
    """Divides the tasks into 2 to 4 layers. Each task depends on up to 3 tasks of the previous layer."""
    cuts = [0, *sorted(rng.sample(range(1, len(tasks)), rng.randint(1, 3))), len(tasks)]
    layers = [range(start, end) for start, end in itertools.pairwise(cuts)]
    for previous, layer in itertools.pairwise(layers):
        for task in layer:
            tasks[task].after = dict.fromkeys(rng.choices(previous, k=rng.randint(1, 3)), 0)
    return tasks


def equal_agents(rng: random.Random, tasks: list[Task]) -> Problem:
    """More agents than the work divided by the critical path would make most problems easy."""
    ends: list[int] = []
    for task in tasks:
        ends.append(task.time + max((ends[before] for before in task.after), default=0))
    parallelism = math.ceil(sum(task.time for task in tasks) / max(ends))
    return Problem(tasks, [1] * rng.randint(2, max(2, min(parallelism, 10))))


def unequal_agents(rng: random.Random, tasks: list[Task]) -> Problem:
    speeds = [rng.randint(1, 3) for _ in equal_agents(rng, tasks).speeds]
    for task in rng.sample(tasks, len(tasks) // 5):
        task.by = rng.randrange(len(speeds))
    return Problem(tasks, speeds)


def small_windows(rng: random.Random, tasks: list[Task]) -> Problem:
    speeds = equal_agents(rng, tasks).speeds
    return Problem(tasks, speeds, window=math.ceil(len(tasks) / len(speeds)))


FAMILIES: dict[str, Callable[[random.Random, int], Problem]] = {
    "independent, similar times": lambda rng, count: equal_agents(rng, similar(rng, count)),
    "independent, varied times": lambda rng, count: equal_agents(rng, varied(rng, count)),
    "random dependencies": lambda rng, count: equal_agents(rng, linked(rng, varied(rng, count))),
    "random dependencies, whole days": lambda rng, count: equal_agents(rng, linked(rng, whole_days(rng, count))),
    "layers": lambda rng, count: equal_agents(rng, layered(rng, similar(rng, count))),
    "unequal agents": lambda rng, count: unequal_agents(rng, linked(rng, varied(rng, count))),
    "delays": lambda rng, count: equal_agents(rng, linked(rng, varied(rng, count), longest_delay=300)),
    "context windows": lambda rng, count: small_windows(rng, linked(rng, varied(rng, count))),
}


def generate(family: str, seed: int) -> Problem:
    rng = random.Random(f"{family} {seed}")
    return FAMILIES[family](rng, rng.randint(12, 30))


def plan(althing: str, problem: Problem) -> int:
    """The length of the schedule that `althing plan` finds for all agents."""
    tasks = [
        {
            "name": str(number),
            "time": task.time,
            "after": [{"task": str(before), "delay": delay} for before, delay in task.after.items()],
        }
        | ({} if task.by is None else {"by": str(task.by)})
        for number, task in enumerate(problem.tasks)
    ]
    agents = [{"name": str(number), "speed": speed} for number, speed in enumerate(problem.speeds)]
    context = {"context": {"window": problem.window, "each": 1}} if problem.window else {}
    text = json.dumps({"ticks": 1, "tasks": tasks, "agents": agents} | context)

    # `plan` fails if a schedule does not pass its verification.
    output = subprocess.check_output([althing, "plan", "-", "--json"], input=text, text=True)
    rows = [line for line in map(json.loads, output.splitlines()) if line["kind"] == "row"]
    return int(next(row["simulated"] for row in rows if row["agents"] == len(agents)))


def assign(model: cp_model.CpModel, problem: Problem, makespan: cp_model.IntVar) -> list[list[cp_model.IntVar]]:
    """Gives each task to one agent. Returns for each task and agent whether that agent does it."""
    does = [[model.new_bool_var("") for _ in problem.speeds] for _ in problem.tasks]
    for task, choices in zip(problem.tasks, does, strict=True):
        model.add_exactly_one(choices)
        if task.by is not None:
            model.add(choices[task.by] == 1)

    for agent, speed in enumerate(problem.speeds):
        chosen = [choices[agent] for choices in does]
        times = [math.ceil(task.time / speed) for task in problem.tasks]
        model.add(cp_model.LinearExpr.weighted_sum(chosen, times) <= makespan)
        model.add(sum(chosen) <= (problem.window or len(chosen)))
    return does


def pack(model: cp_model.CpModel, problem: Problem, makespan: cp_model.IntVar) -> None:
    """Independent tasks on equal agents need no start times. Two redundant constraints help with the proof."""
    tasks = sorted(problem.tasks, key=lambda task: task.time, reverse=True)
    does = assign(model, replace(problem, tasks=tasks), makespan)

    # The agents can be renumbered in the order of their longest tasks.
    for rank, choices in enumerate(does):
        model.add(sum(choices[: rank + 1]) == 1)

    # The `extra` agents with the most tasks have at least `extra * (each + 1)` tasks between them.
    # So their work is at least that of so many of the shortest tasks.
    each, extra = divmod(len(tasks), len(problem.speeds))
    shortest = tasks[len(tasks) - extra * (each + 1) :]
    model.add(extra * makespan >= sum(task.time for task in shortest))


def build_model(problem: Problem) -> cp_model.CpModel:
    model = cp_model.CpModel()
    tasks, speeds = problem.tasks, problem.speeds
    horizon = sum(task.time + sum(task.after.values()) for task in tasks)
    makespan = model.new_int_var(0, horizon, "makespan")
    model.minimize(makespan)

    are_equal = set(speeds) == {1} and all(task.by is None for task in tasks)
    if are_equal and not any(task.after for task in tasks):
        pack(model, problem, makespan)
        return model

    starts = [model.new_int_var(0, horizon, "") for _ in tasks]
    ends = [model.new_int_var(0, horizon, "") for _ in tasks]
    sizes = [model.new_int_var(math.ceil(task.time / max(speeds)), task.time, "") for task in tasks]
    intervals = [model.new_interval_var(*parts, "") for parts in zip(starts, sizes, ends, strict=True)]
    model.add_cumulative(intervals, [1] * len(tasks), len(speeds))
    model.add_max_equality(makespan, ends)
    for task, start in zip(tasks, starts, strict=True):
        for before in task.after:
            model.add(start >= ends[before])

    does = assign(model, problem, makespan)
    for agent, speed in enumerate(speeds):
        own = []
        for number, task in enumerate(tasks):
            is_own = does[number][agent]
            time = math.ceil(task.time / speed)
            own.append(model.new_optional_fixed_size_interval_var(starts[number], time, is_own, ""))
            model.add(sizes[number] == time).only_enforce_if(is_own)
            for before, delay in task.after.items():
                model.add(starts[number] >= ends[before] + delay).only_enforce_if(is_own, ~does[before][agent])
        model.add_no_overlap(own)
    return model


def solve(problem: Problem, limit: float) -> Solution:
    solver = cp_model.CpSolver()
    solver.parameters.num_workers = 1
    solver.parameters.max_deterministic_time = limit
    # Without these, a single thread hardly raises the lower bound of a hard problem.
    solver.parameters.binary_search_num_conflicts = 100
    solver.parameters.use_overload_checker_in_cumulative = True
    solver.parameters.use_timetable_edge_finding_in_cumulative = True

    model = build_model(problem)
    file = CACHE / hashlib.sha256(f"{model.proto} {solver.parameters}".encode()).hexdigest()
    if file.exists():
        return Solution(**json.loads(file.read_text()))

    if solver.solve(model) not in (cp_model.OPTIMAL, cp_model.FEASIBLE):
        raise SystemExit(f"CP-SAT found no schedule, so raise --limit: {problem}")

    solution = Solution(bound=round(solver.best_objective_bound), makespan=round(solver.objective_value))
    CACHE.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(asdict(solution)))
    return solution


def print_row(name: str, results: list[tuple[int, Solution]]) -> None:
    proved = sum(solution.bound == solution.makespan for _, solution in results)
    above_best = [100 * (makespan / solution.makespan - 1) for makespan, solution in results]
    above_bound = [100 * (makespan / solution.bound - 1) for makespan, solution in results]
    gaps = [f"{statistics.mean(gaps):.2f} % | {max(gaps):.2f} %" for gaps in (above_best, above_bound)]
    print(f"| {name} | {proved} of {len(results)} | {' | '.join(gaps)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("althing", help="the program to measure")
    parser.add_argument("--first-seed", type=int, default=1000, help="tune the search only on seeds below 1000")
    parser.add_argument("--problems", type=int, default=40, help="the number of problems in each family")
    parser.add_argument("--limit", type=float, default=0.3, help="CP-SAT's deterministic time for each problem")
    arguments = parser.parse_args()

    print("| problems | optimum proved | above CP-SAT's schedule: mean | worst | above its bound: mean | worst |")
    print("|---|---:|---:|---:|---:|---:|")
    everything = []
    for family in FAMILIES:
        results = []
        for seed in range(arguments.first_seed, arguments.first_seed + arguments.problems):
            problem = generate(family, seed)
            makespan = plan(arguments.althing, problem)
            solution = solve(problem, arguments.limit)
            if solution.bound < solution.makespan and makespan > 1.02 * solution.bound:
                solution = solve(problem, 20 * arguments.limit)
            if makespan < solution.bound:
                raise SystemExit(f"{family}, seed {seed}: {makespan} is below CP-SAT's bound, {solution.bound}")
            results.append((makespan, solution))
        print_row(family, results)
        everything += results
    print_row("all", everything)


if __name__ == "__main__":
    main()
