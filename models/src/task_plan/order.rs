//! The invariants of who waits: tasks for each other, and agents for tasks.

use std::collections::BTreeSet;

use althing::Durable;
use althing::contract_net::ledger::Phase;
use althing::contract_net::{AgentId, TaskId};
use althing::observe::{History, Step};
use althing::task_market::server::{Change, Purpose, Status, Until, Write};
use althing::task_market::{Answer, Request, Rules, TaskServer};

use super::facts::{self, Asker, Moment, Task, Tasks, Turn};

/// A task's dependencies exist. It waits for exactly those that are not done, and is given up if one has no result.
pub(super) fn dependencies_first(now: &Moment<'_>) -> bool {
    now.tasks.all().filter(|task| !task.is_lost()).all(|task| {
        let pending = task.dependencies().filter(|it| !it.is_done()).count();
        let all_exist = task.dependencies().count() == task.known.terms.after.len();
        let on = if let Phase::Waiting { on } = task.known.phase { on as usize } else { 0 };
        all_exist && on == pending && !task.dependencies().any(Task::is_lost)
    })
}

/// No two tasks with leases touch the same.
pub(super) fn paths_apart(now: &Moment<'_>) -> bool {
    let is_busy = |task: Task<'_>| task.is_in_progress() || task.is_leased();
    now.tasks.all().all(|task| !is_busy(task) || !task.rivals().any(is_busy))
}

/// An agent gets the first task that it could have, by priority and number. The one that it had last may come after the
/// others of its priority.
pub(super) fn awards_in_order(turn: &Turn<'_>) -> bool {
    turn.each_award(|tasks, task, agent| {
        let comes_first = |other: Task<'_>| {
            let may_yield = other.last_agent() == Some(agent) && other.rank().0 == task.rank().0;
            other.rank() < task.rank() && is_free_for(other, agent) && !may_yield
        };
        task.suits(agent) && !tasks.all().any(|other| comes_first(other) && ahead_of(other).next().is_none())
    })
}

/// Whether only a reservation could keep the agent from this task.
fn is_free_for(task: Task<'_>, agent: AgentId) -> bool {
    task.is_open_for(agent)
        && !task.rivals().any(Task::is_leased)
        && task.preferred_to(agent).next().is_none()
}

/// The tasks whose reservations would hold this one back.
fn ahead_of(task: Task<'_>) -> impl Iterator<Item = Task<'_>> {
    task.rivals().filter(move |other| other.rank() < task.rank() && may_reserve(*other))
}

fn may_reserve(task: Task<'_>) -> bool {
    task.status() == Status::Open && !task.is_delayed()
}

/// The tasks that a waiting agent could have, but for reservations.
fn withheld<'a>(tasks: Tasks<'a>, askers: &'a [Asker<'_>]) -> impl Iterator<Item = Task<'a>> {
    let has_room = move |(agent, ask, _): &&Asker<'_>| tasks.held_by(*agent) < ask.capacity.get() as usize;
    let agents = move || askers.iter().filter(has_room).map(|(agent, ..)| *agent);
    tasks.all().filter(move |task| agents().any(|agent| is_free_for(*task, agent)))
}

/// An agent waits for a free task only behind a reservation, whose timer runs.
pub(super) fn nobody_waits_in_vain(now: &Moment<'_>) -> bool {
    withheld(now.tasks, &now.askers)
        .all(|task| ahead_of(task).next().is_some() && now.is_running(Purpose::Reservations))
}

/// After that timer, an agent waits only behind a task that a waiting or working agent could do.
pub(super) fn reservations_end(turn: &Turn<'_>) -> bool {
    if turn.timer != Some(Purpose::Reservations) {
        return true;
    }
    let askers = turn.effects().askers_after();
    withheld(turn.after, &askers).all(|task| ahead_of(task).any(|it| has_agent(turn.after, &askers, it)))
}

fn has_agent(tasks: Tasks<'_>, askers: &[Asker<'_>], task: Task<'_>) -> bool {
    let working = tasks.all().filter(|task| task.is_in_progress()).filter_map(Task::last_agent);
    askers.iter().map(|(agent, ..)| *agent).chain(working).any(|agent| task.suits(agent))
}

/// Watches the first task that waits. Later tasks may overtake it only until those that were in its way at first are over.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Overtaking {
    /// The task that was overtaken, and those that were in its way then and still are.
    pub(super) overtaken: Option<(TaskId, BTreeSet<TaskId>)>,
    pub(super) has_starved: bool,
    /// How many reviews of the reservations have found a possible deadlock since the last restart.
    reviews: u32,
    /// How many of them in a row have left an agent waiting behind a reservation, with no write in between.
    pub(super) stalled: u32,
}

/// No reservation lapses before this many reviews.
pub(super) const FIRST_LAPSE: u32 = 12;

/// Whether a task that has not started may have been posted during an attempt in progress. All times in the model are equal.
fn holder_may_wait(tasks: Tasks<'_>) -> bool {
    tasks.all().any(|task| task.is_in_progress() && task.details.started > 0)
}

impl<R: Rules> History<TaskServer<R>> for Overtaking {
    fn observe(&mut self, step: &Step<'_, TaskServer<R>>) {
        // Reservations are only in memory.
        match Turn::of(step).filter(|turn| turn.request.is_some() || turn.timer.is_some()) {
            Some(turn) => self.follow(&turn),
            None => *self = Self { has_starved: self.has_starved, ..Self::default() },
        }
    }
}

impl Overtaking {
    /// A stall that may be a deadlock ends within the first period, or within as many reviews as came before it.
    pub(super) fn stalls_end(&self) -> bool {
        self.stalled < FIRST_LAPSE.max(self.reviews - self.stalled)
    }

    fn follow(&mut self, turn: &Turn<'_>) {
        let is_stalled = || withheld(turn.after, &turn.effects().askers_after()).next().is_some();
        let is_review = turn.timer == Some(Purpose::Reservations);
        if is_review && holder_may_wait(turn.before) {
            (self.reviews, self.stalled) = (self.reviews + 1, self.stalled + 1);
            self.overtaken.take_if(|_| self.reviews >= FIRST_LAPSE);
        }
        if self.stalled > 0 && !(turn.writes_nothing() && is_stalled()) {
            self.stalled = 0;
        }
        if is_review {
            let (tasks, askers) = (turn.before, turn.effects().askers_before());
            self.overtaken
                .take_if(|(task, _)| tasks.get(*task).is_none_or(|it| !has_agent(tasks, &askers, it)));
        }
        let writes = turn.effects().writes();
        if writes.is_empty() || turn.after.all().all(|task| task.known.terms.touches.is_empty()) {
            return;
        }
        let mut state = turn.before.0.clone();
        for write in writes {
            if let Some((task, agent)) = facts::award(write) {
                self.note_award(Tasks(&state), task, agent);
            }
            state.apply(write);
            let first = first_waiting(Tasks(&state)).map(|task| task.id);
            let is_edited = |task| matches!(write, Write::Change(Change::Edit(it)) if it.task == task);
            self.overtaken.take_if(|(task, _)| first != Some(*task) || is_edited(*task));
            if let Some((_, blockers)) = &mut self.overtaken {
                blockers.retain(|task| Tasks(&state).get(*task).is_some_and(Task::is_leased));
            }
        }
    }

    fn note_award(&mut self, tasks: Tasks<'_>, task: TaskId, agent: AgentId) {
        let Some(first) = first_waiting(tasks).filter(|it| it.rivals().any(|rival| rival.id == task)) else {
            return;
        };
        if tasks.get(task).is_none_or(|task| task.rank() < first.rank()) {
            return;
        }
        let blockers: BTreeSet<_> = first.rivals().filter(|it| it.is_leased()).map(|it| it.id).collect();
        match &self.overtaken {
            Some((_, blockers)) => self.has_starved |= blockers.is_empty(),
            None if first.suits(agent) && !blockers.is_empty() => self.overtaken = Some((first.id, blockers)),
            None => {}
        }
    }
}

fn first_waiting(tasks: Tasks<'_>) -> Option<Task<'_>> {
    tasks.all().filter(|task| may_reserve(*task)).min_by_key(|task| task.rank())
}

/// What an agent can expect, unless a poster changes something.
#[derive(PartialEq)]
enum Prospect {
    Work,
    /// Tasks that it could do are left, but nothing happens that would free them.
    Standstill,
    Nothing,
}

fn prospect(tasks: Tasks<'_>, agent: AgentId, until: Until) -> Prospect {
    let is_needed =
        tasks.all().any(|it| matches!(it.status(), Status::Waiting | Status::Open) && it.suits(agent));
    let is_idle = until == Until::Idle;
    let is_moving = tasks.all().any(|task| task.is_delayed() || is_idle && task.is_leased());
    if is_needed && is_moving || is_idle && tasks.held_by(agent) > 0 {
        Prospect::Work
    } else if is_needed && is_idle {
        Prospect::Standstill
    } else {
        Prospect::Nothing
    }
}

/// An agent waits for exactly as long as work may come, and through a standstill until its timer expires. If its own time is
/// over first, it is told whether to ask again.
pub(super) fn dismissed_when_idle(turn: &Turn<'_>, until: Until) -> bool {
    let (before, after) = (turn.effects().askers_before(), turn.effects().askers_after());
    let is_stalled = |tasks, askers: &[Asker<'_>]| {
        askers.iter().any(|(agent, ..)| prospect(tasks, *agent, until) == Prospect::Standstill)
    };
    let is_over = turn.timer == Some(Purpose::Standstill);
    let is_timed = turn.effects().armed().iter().any(|timer| timer.purpose() == Purpose::Standstill)
        || is_stalled(turn.before, &before);
    let mut dismissals =
        turn.effects().answers().into_iter().filter(|(_, it)| matches!(it, Answer::NoWork | Answer::Pending));
    let is_justified = dismissals.all(|(number, answer)| {
        let agent = match (before.iter().find(|(.., it)| *it == number), turn.request) {
            (Some((agent, ..)), _) => Some(*agent),
            (None, Some(Request::Ask(ask))) => turn.after.0.list().agent(&ask.agent),
            (None, _) => None,
        };
        let Some(prospect) = agent.map(|agent| prospect(turn.after, agent, until)) else { return false };
        let has_left = matches!(turn.timer, Some(Purpose::Patience(it, _)) if it == number)
            || turn.request == Some(&Request::HangUp(number));
        (*answer == Answer::Pending) == (prospect == Prospect::Work)
            && (has_left || prospect == Prospect::Nothing || prospect == Prospect::Standstill && is_over)
    });
    is_justified
        && after.iter().all(|(agent, ..)| prospect(turn.after, *agent, until) != Prospect::Nothing)
        && (!is_stalled(turn.after, &after) || is_timed && !is_over)
}
