//! The liveness goals of the task list: once faults have ended, nothing waits for ever.
//!
//! Until then, the server crashes, tasks are cancelled, and agents fail, postpone, split or vanish. Afterwards, the agents
//! that are left ask for work and deliver it, except for refusers, which go on putting off every task.

mod team;

use std::time::Duration;

use althing::contract_net::TaskId;
use althing::contract_net::award::Pricing;
use althing::task_market::server::{Options, Purpose};
use althing::task_market::{Config, Rules};
use althing::{Event, NodeId};

use althing_check::bounds::BoundsError;
use althing_check::{Cluster, Faults, Goal, How, Liveness, Mutation, Space, Tamper};

use super::broken::Broken;
use super::facts::{self, Task};
use super::{Bounds, requests};
use team::{Agent, Input, Report, Team, Timer, WILLING};

type Reached<R> = fn(&[&Team<R>]) -> bool;
type Mutant = Mutation<Bounds, Broken, Team<Broken>>;

const TEAM: Bounds = Bounds { team: 1, ..Bounds::DEFAULT };
const REFUSERS: Bounds = Bounds { agents: 3, refusers: true, dated: true, ..TEAM };
const EXPECTED_COST: Bounds = Bounds { award: 1, later: true, setbacks: 1, ..REFUSERS };
const BACKOFF: Bounds = Bounds { failures: true, attempts: 2, setbacks: 1, ..TEAM };
/// The willing agent may fail once, and then only a refuser has not.
const LAST_ATTEMPT: Bounds = Bounds { agents: 2, failures: true, attempts: 2, setbacks: 1, ..REFUSERS };
const CANCELS: Bounds = Bounds { agents: 2, cancels: true, changes: 1, expiries: true, ..TEAM };
const DEPENDENTS_FIRST: Bounds = Bounds { tasks: 3, shape: 2, ..TEAM };
/// Only an agent that may vanish can do the task that reserves the folder.
const RESERVES: Bounds = Bounds { agents: 2, tasks: 3, paths: 1, skills: true, expiries: true, ..TEAM };

pub(super) const PROFILES: &[(&str, Bounds)] = &[
    ("refusers", Bounds { later: true, setbacks: 1, crashes: 1, ..REFUSERS }),
    ("decliners", Bounds { declines: true, setbacks: 2, ..REFUSERS }),
    ("refusers-without-history", Bounds { dated: false, later: true, setbacks: 2, ..REFUSERS }),
    ("refusers-by-expected-cost", EXPECTED_COST),
    ("refusers-in-windows", Bounds { award: 2, ..EXPECTED_COST }),
    ("delays-end", Bounds { later: true, setbacks: 2, crashes: 1, ..BACKOFF }),
    ("last-attempt-and-refuser", LAST_ATTEMPT),
    ("last-attempt-agent-vanishes", Bounds { refusers: false, expiries: true, setbacks: 2, ..LAST_ATTEMPT }),
    ("leases-end", Bounds { tasks: 2, paths: 1, attempts: 2, crashes: 1, ..CANCELS }),
    ("reservations-end", RESERVES),
    ("dependents-first", Bounds { cancels: true, changes: 1, tidy: 1, crashes: 1, ..DEPENDENTS_FIRST }),
    ("subtasks-end", Bounds { subtasks: 2, paths: 1, setbacks: 2, crashes: 1, ..BACKOFF }),
];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "plan-stays-with-refusers",
        "two cheap agents pass a task back and forth (passes_task_on)",
        Broken::PassesOn,
        "TasksEnd",
        REFUSERS,
    ),
    Mutant::of_rules(
        "plan-waits-for-refuser",
        "a task waits for the cheap agent that keeps postponing it (may_wait_for_better)",
        Broken::WaitsForBetter,
        "TasksEnd",
        Bounds { agents: 2, ..EXPECTED_COST },
    ),
    Mutant::of_rules(
        "plan-saves-last-attempt-for-refuser",
        "a last attempt waits for an agent that keeps postponing it (last_attempt_awaits)",
        Broken::LastAttemptAwaits,
        "TasksEnd",
        LAST_ATTEMPT,
    ),
    Mutant::of_host(
        "plan-delays-for-ever",
        "the host ignores the timers of delays",
        || Tamper {
            ignores: |_, event| matches!(purpose(event), Some(Purpose::Delay(..))),
            ..Tamper::default()
        },
        "DelaysPass",
        BACKOFF,
    ),
    Mutant::of_host(
        "plan-locks-for-ever",
        "the host ignores the timers of leases",
        || Tamper { ignores: |_, event| purpose(event).is_some_and(is_lease), ..Tamper::default() },
        "LocksEnd",
        Bounds { paths: 1, ..CANCELS },
    ),
    Mutant::of_rules(
        "plan-forgets-one-by-one",
        "a plan that lists dependents first loses one task in each interval (may_forget_by_number)",
        Broken::ForgetsByNumber,
        "EndedTasksForgotten",
        DEPENDENTS_FIRST,
    ),
];

pub(super) fn space<R: Rules>(
    bounds: &Bounds,
    rules: R,
    tamper: Tamper<Team<R>>,
) -> Result<Space, BoundsError> {
    check_bounds(bounds)?;
    let node = NodeId::default();
    let list = Config {
        pricing: Pricing::AsBid,
        windows: bounds.award == 2,
        keep: 0,
        tasks: 9,
        bytes: 1 << 10,
        rules,
    };
    // Only timers advance the server's time. They are short, so that no request looks like a clock that was set back.
    let moment = Duration::from_millis(1);
    let mut options = Options::new(list, moment).with_retry_delay(moment);
    if bounds.award == 1 {
        options = options.with_learnt_awards(100 * moment);
    }
    let bounds = *bounds;
    let cluster = Cluster::<Team<R>>::new([(bounds, options)])
        .tamper(tamper)
        .prologue([(node, Event::Input(Input::Post))])
        .inputs(faults(&bounds))
        .environment(move |team, event| is_possible(&bounds, team, event))
        .budgets([bounds.changes], |event| matches!(event, Event::Input(Input::Cancel(_))).then_some(0))
        .crashes(bounds.crashes)
        .faults(Faults { late_timers: bounds.late_timers, ..Faults::default() })
        .describe(|team| facts::describe(team.server.state(), &facts::askers(&team.server)))
        .live(liveness(&bounds));
    Ok(cluster.traceable().into_space())
}

fn check_bounds(bounds: &Bounds) -> Result<(), BoundsError> {
    let Bounds { priorities, hang_ups, nested, promises, late, retries, posts, readers, full, .. } = *bounds;
    let has_other_requests =
        [priorities, hang_ups, nested, promises, late, retries, posts, readers, full].contains(&true);
    if has_other_requests
        || bounds.merges + bounds.edits + bounds.until > 0
        || bounds.capacity > 1
        || bounds.parts > 1
    {
        return Err(BoundsError::Contradiction(
            "a team has only failures, expiries, declines, later, subtasks and cancels, and needs capacity=1",
        ));
    }
    if bounds.skills && bounds.refusers {
        return Err(BoundsError::Contradiction("refusers=1 needs skills=0, or a task is put off for ever"));
    }
    Ok(())
}

fn faults(bounds: &Bounds) -> Vec<Input> {
    let of_agent = |agent| {
        [
            (Input::Report(agent, Report::Failed), bounds.failures),
            (Input::Report(agent, Report::Declined), bounds.declines),
            (Input::Report(agent, Report::Later), bounds.later),
            (Input::Report(agent, Report::Split), bounds.subtasks > 0),
            (Input::Vanish(agent), bounds.expiries && agent != WILLING),
        ]
    };
    let cancels = (1..=bounds.tasks).map(|task| (Input::Cancel(TaskId::new(task.into())), bounds.cancels));
    let all = (1..=bounds.agents).flat_map(of_agent).chain(cancels);
    all.filter_map(|(input, occurs)| occurs.then_some(input)).collect()
}

fn is_possible<R: Rules>(bounds: &Bounds, team: &Team<R>, event: &Event<Team<R>>) -> bool {
    let is_working = |agent| matches!(team.agent(agent), Agent::Working(_));
    let has_setbacks = requests::has_setbacks(bounds, team.tasks());
    match *event {
        Event::Input(Input::Report(agent, _)) => is_working(agent) && has_setbacks,
        Event::Input(Input::Vanish(agent)) => is_working(agent) || *team.agent(agent) == Agent::Idle,
        Event::Timer(_) if bounds.team == 2 => true,
        Event::Timer(Timer::Agent(agent)) => has_setbacks || !(is_working(agent) && team.is_refuser(agent)),
        Event::Timer(Timer::Server(timer)) if team::is_presence(&timer) => true,
        Event::Timer(Timer::Server(timer)) => requests::may_expire(bounds, team.tasks(), timer.purpose()),
        Event::Input(Input::Post | Input::Cancel(_)) | Event::Message { .. } => true,
    }
}

fn liveness<R: Rules>(bounds: &Bounds) -> Liveness<Team<R>> {
    let has_delays = bounds.refusers || bounds.failures || bounds.declines || bounds.later;
    let goals: [(_, _, Reached<R>); 4] = [
        ("TasksEnd", true, |teams| {
            teams.iter().all(|team| !team.tasks().all().any(|it| is_doable(team, it)))
        }),
        ("DelaysPass", has_delays, |teams| {
            teams.iter().all(|team| !team.tasks().all().any(Task::is_delayed))
        }),
        ("LocksEnd", true, |teams| !teams.iter().any(|team| has_locks(team))),
        ("EndedTasksForgotten", true, |teams| teams.iter().all(|team| has_only_needed_tasks(team))),
    ];
    let goals = goals.into_iter().filter(|(_, applies, _)| *applies);
    Liveness {
        expires: |timer, _| match timer {
            Timer::Server(timer) if timer.purpose() == Purpose::Tidy => 4,
            Timer::Server(timer) if is_lease(timer.purpose()) => 3,
            Timer::Server(_) | Timer::Agent(_) => 1,
        },
        may_be_first: |_, _| true,
        may_be_down: |_| false,
        within: Box::new(|_| true),
        goals: goals.map(|(name, _, reached)| Goal { name, how: How::AtLast, reached }).collect(),
    }
}

/// Whether the task has not ended, although willing agents can do it and all that it waits for.
fn is_doable<R: Rules>(team: &Team<R>, task: Task<'_>) -> bool {
    !task.has_ended()
        && team.willing().any(|ask| task.entry.needs.is_subset(&ask.can))
        && task.dependencies().chain(task.subtasks()).all(|it| it.has_ended() || is_doable(team, it))
}

/// The server reviews its reservations for as long as it has any.
fn has_locks<R: Rules>(team: &Team<R>) -> bool {
    team.tasks().all().any(Task::is_leased)
        || team.timers.iter().any(|it| it.purpose() == Purpose::Reservations)
}

fn has_only_needed_tasks<R: Rules>(team: &Team<R>) -> bool {
    let tasks = team.tasks();
    tasks.all().all(|task| tasks.all().any(|user| !user.has_ended() && tasks.leads_to(user.id, task.id)))
}

fn purpose(event: &Event<Team<Broken>>) -> Option<Purpose> {
    if let Event::Timer(Timer::Server(timer)) = event { Some(timer.purpose()) } else { None }
}

fn is_lease(purpose: Purpose) -> bool {
    matches!(purpose, Purpose::Lease(..))
}
