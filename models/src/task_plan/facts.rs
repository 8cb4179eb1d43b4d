//! What the invariants see of a state and of a step. Nothing here asks the rules, the queue or the ledger's index.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use std::time::Duration;

use althing::contract_net::ledger::{self, Command, Phase, UnallocatedReason};
use althing::contract_net::{AgentId, TaskId};
use althing::observe::{Cause, Step};
use althing::task_market::server::{
    self, Details, Outcome, Pause, Purpose, Report, State, Status, Usage, Write,
};
use althing::task_market::{Answer, Ask, Entry, Holding, Refusal, Request, Rules, TaskServer};
use althing::{Durable, Event, Op};

use althing_check::Cell;

use super::plan;
use super::requests::OTHER_REQUEST;

/// The tasks of a state.
#[derive(Clone, Copy)]
pub(super) struct Tasks<'a>(pub(super) &'a State);

/// Everything that is recorded about a task.
#[derive(Clone, Copy)]
pub(super) struct Task<'a> {
    pub(super) id: TaskId,
    pub(super) known: &'a ledger::Task,
    pub(super) entry: &'a Entry,
    pub(super) details: &'a Details,
    tasks: Tasks<'a>,
}

/// An agent that waits, its request, and the number of that.
pub(super) type Asker<'a> = (AgentId, &'a Ask, u64);

/// A server between two steps.
pub(super) struct Moment<'a> {
    pub(super) tasks: Tasks<'a>,
    pub(super) askers: Vec<Asker<'a>>,
    pub(super) timers: &'a [server::Timer],
    pub(super) usage: Usage,
}

/// A step that no crash has interrupted, or a restart.
pub(super) struct Turn<'a> {
    pub(super) before: Tasks<'a>,
    pub(super) after: Tasks<'a>,
    pub(super) request: Option<&'a Request>,
    /// The time that the request has told, or 0.
    pub(super) now: u64,
    pub(super) timer: Option<Purpose>,
    /// The duration of the timer that has expired.
    pub(super) duration: Option<Duration>,
    step: &'a dyn Effects,
}

/// The parts of a [`Step`] that most invariants don't need, without the type of its rules.
pub(super) trait Effects {
    fn writes(&self) -> Vec<&Write>;
    fn answers(&self) -> Vec<(u64, &Answer)>;
    fn armed(&self) -> Vec<server::Timer>;
    fn askers_before(&self) -> Vec<Asker<'_>>;
    fn askers_after(&self) -> Vec<Asker<'_>>;
}

impl<'a> Tasks<'a> {
    pub(super) fn get(self, id: TaskId) -> Option<Task<'a>> {
        static NO_DETAILS: LazyLock<Details> = LazyLock::new(Details::default);
        let (known, entry) = (self.0.list().ledger().task(id)?, self.0.list().entry(id)?);
        let details = self.0.details(id).map_or(&*NO_DETAILS, |details| details);
        Some(Task { id, known, entry, details, tasks: self })
    }

    pub(super) fn all(self) -> impl Iterator<Item = Task<'a>> {
        self.0.list().ledger().tasks().filter_map(move |(id, _)| self.get(id))
    }

    pub(super) fn with_key(self, key: &str) -> Option<Task<'a>> {
        self.all().find(|task| task.entry.key.as_deref() == Some(key))
    }

    pub(super) fn held_by(self, agent: AgentId) -> usize {
        self.all().filter(|task| task.is_in_progress() && task.last_agent() == Some(agent)).count()
    }

    /// Whether `from` is `to`, or waits for it as a dependent or as a parent, directly or through other tasks.
    pub(super) fn leads_to(self, from: TaskId, to: TaskId) -> bool {
        let (mut seen, mut pending) = (BTreeSet::from([from]), vec![from]);
        while let Some(next) = pending.pop() {
            let awaited = self.get(next).into_iter().flat_map(Task::awaited);
            pending.extend(awaited.filter(|task| seen.insert(*task)));
        }
        seen.contains(&to)
    }
}

impl<'a> Task<'a> {
    pub(super) fn status(self) -> Status {
        match self.known.phase {
            Phase::Bidding if self.details.pause == Some(Pause::Subtasks) => Status::Waiting,
            Phase::Bidding => Status::Open,
            Phase::Waiting { .. } => Status::Waiting,
            Phase::Awarded => Status::InProgress,
            Phase::Done => Status::Done,
            Phase::Cancelled => Status::Cancelled,
            Phase::Unallocated(_) => Status::Failed,
        }
    }

    pub(super) fn is_in_progress(self) -> bool {
        self.known.phase == Phase::Awarded
    }

    pub(super) fn is_done(self) -> bool {
        self.known.phase == Phase::Done
    }

    /// Whether it has ended without a result.
    pub(super) fn is_lost(self) -> bool {
        matches!(self.known.phase, Phase::Cancelled | Phase::Unallocated(_))
    }

    pub(super) fn has_ended(self) -> bool {
        self.is_done() || self.is_lost()
    }

    pub(super) fn has_no_attempts(self) -> bool {
        matches!(self.known.phase, Phase::Unallocated(UnallocatedReason::Released(_)))
    }

    pub(super) fn has_failed_by_dependency(self) -> bool {
        matches!(self.known.phase, Phase::Unallocated(UnallocatedReason::Dependency(_)))
    }

    /// Whether an agent may be working on it, even if it was cancelled.
    pub(super) fn is_leased(self) -> bool {
        self.tasks.0.lease_of(self.id).is_some()
    }

    pub(super) fn is_delayed(self) -> bool {
        matches!(self.details.pause, Some(Pause::Backoff(_) | Pause::Declined(..)))
    }

    pub(super) fn is_delayed_for(self, agent: AgentId) -> bool {
        match &self.details.pause {
            Some(Pause::Declined(_, agents)) => agents.contains(&agent),
            _ => self.is_delayed(),
        }
    }

    /// Whether the agent could have it, unless something that it touches is taken.
    pub(super) fn is_open_for(self, agent: AgentId) -> bool {
        self.status() == Status::Open && !self.is_delayed_for(agent) && self.suits(agent)
    }

    /// The agents of its recorded attempts that have ended in one of these ways, the latest first.
    fn agents_with(self, outcomes: [Outcome; 2]) -> impl Iterator<Item = Option<AgentId>> {
        let attempts =
            self.details.attempts.iter().rev().filter(move |attempt| outcomes.contains(&attempt.outcome));
        attempts.map(move |attempt| self.tasks.0.list().agent(&attempt.agent))
    }

    /// Whether the agent has used up one of its attempts since the latest retry.
    fn has_failed_with(self, agent: AgentId) -> bool {
        let failures = self.used().saturating_sub(self.details.used_before_retry) as usize;
        self.agents_with([Outcome::Failed, Outcome::Expired]).take(failures).any(|other| other == Some(agent))
    }

    fn was_put_off_by(self, agent: AgentId) -> bool {
        self.agents_with([Outcome::Declined, Outcome::Postponed]).any(|other| other == Some(agent))
    }

    /// If the agent has failed at it and one attempt is left: the agents for which that attempt waits while they are present.
    pub(super) fn preferred_to(self, agent: AgentId) -> impl Iterator<Item = AgentId> {
        let is_at_risk = self.used() + 1 == self.known.terms.rounds.get() && self.has_failed_with(agent);
        let known = self.tasks.0.list().ledger().agents();
        let members = known.filter(move |(_, record)| is_at_risk && (record.is_member || record.load > 0));
        members.map(|(other, _)| other).filter(move |other| {
            self.suits(*other) && !self.has_failed_with(*other) && !self.was_put_off_by(*other)
        })
    }

    pub(super) fn suits(self, agent: AgentId) -> bool {
        self.tasks.0.list().can(agent).is_some_and(|can| self.entry.needs.is_subset(can))
    }

    pub(super) fn last_agent(self) -> Option<AgentId> {
        self.known.award.map(|award| award.agent)
    }

    /// Whether this names its latest award, even if that is over.
    pub(super) fn was_held_as(self, holding: &Holding) -> bool {
        let agent = self.last_agent().and_then(|agent| self.tasks.0.list().name_of(agent));
        (holding.task, holding.epoch, Some(&holding.agent)) == (self.id, self.known.epoch, agent)
    }

    pub(super) fn is_held_as(self, holding: &Holding) -> bool {
        self.is_in_progress() && self.was_held_as(holding)
    }

    pub(super) fn is_leased_as(self, holding: &Holding) -> bool {
        self.is_leased() && self.was_held_as(holding)
    }

    /// How many attempts it has used up, over all retries.
    pub(super) fn used(self) -> u32 {
        self.known.round.get() - u32::from(!self.has_no_attempts())
    }

    /// How many attempts it may use up between two retries.
    pub(super) fn allowance(self) -> u32 {
        self.known.terms.rounds.get().saturating_sub(self.details.used_before_retry)
    }

    pub(super) fn rank(self) -> (Reverse<i32>, TaskId) {
        (Reverse(self.details.priority), self.id)
    }

    /// The other tasks that touch the same.
    pub(super) fn rivals(self) -> impl Iterator<Item = Task<'a>> {
        self.tasks.all().filter(move |other| {
            other.id != self.id && plan::overlap(&self.known.terms.touches, &other.known.terms.touches)
        })
    }

    pub(super) fn dependencies(self) -> impl Iterator<Item = Task<'a>> {
        self.known.terms.after.iter().filter_map(move |task| self.tasks.get(*task))
    }

    pub(super) fn subtask_numbers(self) -> impl Iterator<Item = TaskId> {
        self.details.splits.iter().flat_map(|split| &split.tasks).copied()
    }

    pub(super) fn subtasks(self) -> impl Iterator<Item = Task<'a>> {
        self.subtask_numbers().filter_map(move |task| self.tasks.get(task))
    }

    /// Whether it is this task, or was posted as a subtask of one that belongs to it.
    pub(super) fn belongs_to(self, task: TaskId) -> bool {
        std::iter::successors(Some(self), |it| self.tasks.get(it.details.parent?)).any(|it| it.id == task)
    }

    /// Its dependencies and subtasks.
    pub(super) fn awaited(self) -> impl Iterator<Item = TaskId> {
        self.known.terms.after.iter().copied().chain(self.subtask_numbers())
    }
}

impl<'a> Moment<'a> {
    pub(super) fn of<R: Rules>(node: &'a Cell<TaskServer<R>>) -> Self {
        let (server, timers) = (&node.machine, &node.timers);
        Self { tasks: Tasks(server.state()), askers: askers(server), timers, usage: server.usage() }
    }

    pub(super) fn is_running(&self, purpose: Purpose) -> bool {
        self.timers.iter().any(|timer| timer.purpose() == purpose)
    }
}

impl<'a> Turn<'a> {
    /// `None` if the step was interrupted. The same step is also explored without the crash.
    pub(super) fn of<R: Rules>(step: &'a Step<'_, TaskServer<R>>) -> Option<Self> {
        let (dated, timer) = match step.cause {
            Cause::Event(Event::Input((_, dated))) => (Some(dated), None),
            Cause::Event(Event::Timer(timer)) => (None, Some(timer)),
            Cause::Event(Event::Message { .. }) | Cause::Restart => (None, None),
        };
        let (before, after) = (Tasks(step.disk), Tasks(step.after.state()));
        let request = dated.map(|dated| &dated.request);
        let now = dated.map_or(0, |dated| dated.now);
        let duration = timer.map(|timer| timer.duration());
        let timer = timer.map(|timer| timer.purpose());
        (!step.crashed).then_some(Self { before, after, request, now, timer, duration, step })
    }

    pub(super) fn effects(&self) -> &'a dyn Effects {
        self.step
    }

    pub(super) fn report(&self) -> Option<&'a Report> {
        match self.request? {
            Request::Deliver { report, .. }
            | Request::GiveBack { report, .. }
            | Request::Split { report, .. } => report.as_deref(),
            _ => None,
        }
    }

    /// The answer to a request other than for work.
    pub(super) fn answer(&self) -> Option<&'a Answer> {
        self.step.answers().into_iter().find(|(number, _)| *number == OTHER_REQUEST).map(|it| it.1)
    }

    pub(super) fn is_answered(&self, answer: &Answer) -> bool {
        self.answer().is_some_and(|it| it == answer)
    }

    pub(super) fn refusal(&self) -> Option<&'a Refusal> {
        if let Answer::Refused(refusal) = self.answer()? { Some(refusal) } else { None }
    }

    pub(super) fn is_refused(&self) -> bool {
        self.refusal().is_some()
    }

    pub(super) fn writes_nothing(&self) -> bool {
        self.step.writes().is_empty()
    }

    /// Whether this holds for each task that exists before and after the step.
    pub(super) fn each_task(&self, holds: impl Fn(Task<'a>, Task<'a>) -> bool) -> bool {
        self.before.all().all(|was| self.after.get(was.id).is_none_or(|is| holds(was, is)))
    }

    /// Whether this holds for each award, with the task as it was just before.
    pub(super) fn each_award(&self, holds: impl Fn(Tasks<'_>, Task<'_>, AgentId) -> bool) -> bool {
        let writes = self.step.writes();
        let Some(last) = writes.iter().rposition(|write| award(write).is_some()) else { return true };
        let mut state = self.before.0.clone();
        writes[..=last].iter().all(|write| {
            let tasks = Tasks(&state);
            let is_right = award(write)
                .is_none_or(|(task, agent)| tasks.get(task).is_some_and(|task| holds(tasks, task, agent)));
            state.apply(write);
            is_right
        })
    }

    /// How the step has to end the award of a task, judging by its cause. Whether a split or a hang-up counts is taken from
    /// the result, and judged elsewhere.
    pub(super) fn outcome(&self, task: Task<'_>) -> Option<Outcome> {
        let is = self.after.get(task.id).filter(|_| task.is_in_progress())?;
        let is_over = !is.is_in_progress() || is.known.epoch != task.known.epoch;
        if self.is_expiry_of(task) {
            return Some(Outcome::Expired);
        }
        let is_own = holding(self.request?).is_some_and(|holding| task.is_held_as(holding));
        match self.request {
            Some(Request::Split { .. }) => (is_own && !self.is_refused()).then_some(Outcome::Split),
            Some(Request::Deliver { .. }) if is_own => {
                (!self.has_old_base() && !self.omits_promised_merge(task)).then_some(Outcome::Done)
            }
            Some(Request::GiveBack { failed, .. }) if is_own => Some(match self.report() {
                Some(report) if report.later => Outcome::Postponed,
                _ if *failed => Outcome::Failed,
                _ => Outcome::Declined,
            }),
            Some(Request::Cancel(id)) => {
                (task.belongs_to(*id) && !self.is_refused()).then_some(Outcome::Cancelled)
            }
            Some(Request::HangUp(_)) => is_over.then_some(Outcome::Withdrawn),
            Some(_) | None => None,
        }
    }

    /// Whether the lease of the task's latest award has expired.
    pub(super) fn is_expiry_of(&self, task: Task<'_>) -> bool {
        let Some(Purpose::Lease(id, epoch, _)) = self.timer else { return false };
        // The old expiry of a restarted lease writes nothing. If a real one did the same, the task would be left without a timer.
        (id, epoch) == (task.id, task.known.epoch) && !self.step.writes().is_empty()
    }

    /// Whether the request delivers without the merge that the task's agent has promised.
    pub(super) fn omits_promised_merge(&self, task: Task<'_>) -> bool {
        matches!(self.request, Some(Request::Deliver { .. }))
            && self.report().is_none_or(|report| report.merge.is_none())
            && task.known.award.is_some_and(|award| Ask::MERGE_IDS.contains(&award.bid.get()))
    }

    /// Whether the request has a merge whose base is not the head of its branch.
    pub(super) fn has_old_base(&self) -> bool {
        let merge = self.report().and_then(|report| report.merge.as_ref());
        merge.is_some_and(|merge| self.before.0.head(&merge.branch).is_some_and(|head| *head != merge.base))
    }
}

impl<R: Rules> Effects for Step<'_, TaskServer<R>> {
    fn writes(&self) -> Vec<&Write> {
        self.performed.iter().filter_map(|op| if let Op::Write(it) = op { Some(it) } else { None }).collect()
    }

    fn answers(&self) -> Vec<(u64, &Answer)> {
        let outputs = self.performed.iter();
        outputs.filter_map(|op| if let Op::Output(it) = op { Some((it.0, &it.1)) } else { None }).collect()
    }

    fn armed(&self) -> Vec<server::Timer> {
        self.performed.iter().filter_map(|op| if let Op::Arm(it) = op { Some(*it) } else { None }).collect()
    }

    fn askers_before(&self) -> Vec<Asker<'_>> {
        askers(self.before)
    }

    fn askers_after(&self) -> Vec<Asker<'_>> {
        askers(self.after)
    }
}

pub(super) fn askers<R: Rules>(server: &TaskServer<R>) -> Vec<Asker<'_>> {
    server.asking().collect()
}

/// The award that a request reports about.
pub(super) fn holding(request: &Request) -> Option<&Holding> {
    match request {
        Request::Deliver { holding, .. }
        | Request::GiveBack { holding, .. }
        | Request::Split { holding, .. } => Some(holding),
        _ => None,
    }
}

pub(super) fn award(write: &Write) -> Option<(TaskId, AgentId)> {
    let Write::Command(Command::Award { task, agent, .. }) = write else { return None };
    Some((*task, *agent))
}

pub(super) fn describe(state: &State, askers: &[Asker<'_>]) -> String {
    let tasks = Tasks(state).all().map(|task| {
        let pause = task.details.pause.as_ref().map(|pause| format!(", {pause:?}")).unwrap_or_default();
        let (Task { id, known, .. }, used) = (task, task.used());
        format!("task {id}: {}, token {}, {used} attempts used{pause}", known.phase, known.epoch)
    });
    let askers = askers.iter().map(|(_, ask, _)| format!("{} waits", ask.agent));
    tasks.chain(askers).collect::<Vec<_>>().join("; ")
}
