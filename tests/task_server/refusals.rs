//! Every refusal names its real cause.

use std::collections::BTreeSet;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::contract_net::award::Pricing;
use althing::contract_net::{Bid, BidId, Epoch, Money, Phase, TaskId};
use althing::task_market::server::{
    Details, Edit, Limits, MAX_KIND_BYTES, MAX_KINDS, Merge, Options, Report, State, Usage,
};
use althing::task_market::{Answer, Ask, Config, Holding, Posting, Refusal, Request, TaskRef, Text};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::server::{Server, holding, options, refusal};

const MAX_TASKS: usize = 8;
const MAX_TEXT: usize = 9_000;
/// No generated task, and no generated agent or waiting request, counts more than this towards the limits.
const MAX_ITEM_BYTES: u64 = 16_000;

#[test]
fn an_edit_of_a_running_task_and_an_empty_split_name_their_causes() {
    let mut server = Server::new(options(2, Pricing::AsBid, 0));
    server.post(None);
    server.request(Request::ask(Ask::new("ada", 1)));
    let task = TaskId::new(1);

    let edit = server.request(Request::edit(task, Edit::default()));
    assert_eq!(edit, Answer::Refused(Refusal::InProgress(task)));
    let split = server.request(Request::split(holding("ada", 1), [], ""));
    assert_eq!(split, Answer::Refused(Refusal::EmptySplit));
}

#[test]
fn a_list_without_numbers_is_not_called_full() {
    let options = options(2, Pricing::AsBid, 0);
    let empty = serde_json::to_string(&State::default()).expect("it can be encoded");
    let used_up = empty.replace(r#""latest":0"#, &format!(r#""latest":{}"#, u64::MAX));
    let mut server = Server::start(options, serde_json::from_str(&used_up).expect("it can be decoded"));

    let answer = server.request(Request::post([Posting::new("", "")]));
    assert_eq!(answer, Answer::Refused(Refusal::OutOfNumbers));
}

#[test]
fn every_refusal_names_its_real_cause() {
    let mut causes = BTreeSet::new();
    for seed in 0..sized(150, 3_000) {
        let mut generator = Generator(ChaCha8Rng::seed_from_u64(seed));
        let limits = Limits::new(if seed % 3 == 0 { 20_000 } else { 1 << 20 });
        let pricing = if seed % 7 == 0 { Pricing::SecondPrice } else { Pricing::AsBid };
        let list = Config { tasks: MAX_TASKS, bytes: MAX_TEXT, pricing, ..Config::default() };
        let options = Options::new(list, Duration::from_secs(2)).with_retry_delay(Duration::ZERO);
        let mut server = Server::new(options.with_limits(limits));

        for number in 0..80 {
            let state = server.machine.state().clone();
            let request = generator.request(&state);
            let answer = server.answer(number, request.clone());
            let Some(refusal) = answer.and_then(refusal) else { continue };

            let case = Case { state: &state, usage: server.machine.usage(), pricing, request: &request };
            assert!(case.is_cause(&refusal), "seed {seed}: {refusal:?} for {request:?}");
            let name = format!("{refusal:?}");
            causes.insert(name.chars().take_while(char::is_ascii_alphabetic).collect::<String>());
        }
    }
    // These lists and names are too small for four causes. `plans` tests `TooManyBranches`, `bids` tests `TooManyKinds`,
    // `frames` tests `NameTooLong`, and `OutOfNumbers` is tested above.
    assert_eq!(causes.len(), 24, "only these causes occurred: {causes:?}");
}

/// A refused request, and the state before it.
struct Case<'a> {
    state: &'a State,
    usage: Usage,
    pricing: Pricing,
    request: &'a Request,
}

impl Case<'_> {
    /// Whether the refusal says something true about the list and the request.
    fn is_cause(&self, refusal: &Refusal) -> bool {
        match (refusal, self.request) {
            (Refusal::UnknownTask(task), _) => self.is_about(*task) && self.phase(*task).is_none(),
            (Refusal::Over { agent, task, epoch, phase }, _) => {
                let named = Holding { agent: agent.clone(), task: *task, epoch: *epoch };
                self.holding() == Some(&named)
                    && self.phase(*task).is_some_and(|actual| actual == *phase)
                    && current_holding(self.state, *task) != Some(named)
            }
            (Refusal::Ended { task, phase }, _) => {
                self.is_about(*task) && self.phase(*task) == Some(*phase) && phase.is_terminal()
            }
            (Refusal::InProgress(task), Request::Edit(..) | Request::Retry(_)) => {
                self.is_about(*task) && self.state.lease_of(*task).is_some()
            }
            (Refusal::RetryBlocked(task, cause), Request::Retry(_)) => {
                self.is_about(*task) && self.is_lost(*cause) && self.awaited_by(*task).contains(cause)
            }
            (Refusal::TooFewAttempts(task, reached), Request::Edit(_, edit)) => {
                let round = self.state.list().ledger().task(*task).map_or(0, |known| known.round.get());
                self.is_about(*task)
                    && edit.attempts.is_some_and(|new| new.get() < *reached)
                    && *reached <= round
            }
            (Refusal::MergePromised(task), Request::Deliver { report: None, .. }) => {
                let award = self.state.list().ledger().task(*task).and_then(|known| known.award);
                self.is_about(*task) && award.is_some_and(|award| Ask::MERGE_IDS.contains(&award.bid.get()))
            }
            (Refusal::Moved(head), Request::Deliver { report: Some(report), .. }) => {
                let merge = report.merge.as_ref();
                merge.is_some_and(|merge| self.state.head(&merge.branch) == Some(head) && merge.base != *head)
            }
            (Refusal::EmptySplit, Request::Split { subtasks, .. }) => subtasks.is_empty(),
            (Refusal::TooManySubtasks, Request::Split { subtasks, .. }) => {
                subtasks.len() > Details::MAX_SUBTASKS
            }
            (Refusal::KeyTaken(key), Request::Split { subtasks, .. }) => {
                let uses = subtasks.iter().filter(|subtask| subtask.key.as_ref() == Some(key)).count();
                uses > 1 || uses == 1 && self.state.list().find(key).is_some()
            }
            (Refusal::TooManyBids, Request::Ask(ask)) => ask.bids.len() > MAX_KINDS,
            (Refusal::TooLong { bytes, most }, Request::Deliver { result, .. }) => {
                (*bytes, *most) == (result.len(), MAX_TEXT) && bytes > most
            }
            _ => self.is_cause_in_postings(refusal) || self.is_lack_of_room(refusal),
        }
    }

    fn is_cause_in_postings(&self, refusal: &Refusal) -> bool {
        let postings = self.postings();
        let titled = |title: &Text| postings.iter().find(|posting| posting.title == *title);
        let is_posted = |key: &Text| postings.iter().any(|posting| posting.key.as_ref() == Some(key));
        match refusal {
            Refusal::UnknownDependency { title, after } => {
                titled(title).is_some_and(|posting| posting.after.contains(after))
                    && self.find(after).is_none()
                    && !matches!(after, TaskRef::Key(key) if is_posted(key))
            }
            Refusal::FailedDependency { title, after } => {
                let is_named = |other: &TaskRef| self.find(other) == Some(*after);
                titled(title).is_some_and(|posting| posting.after.iter().any(is_named))
                    && self.is_lost(*after)
            }
            Refusal::Cycle(_) => self.closes_cycle(&postings),
            Refusal::NeedsLimit(title) => {
                self.pricing == Pricing::SecondPrice
                    && titled(title).is_some_and(|posting| posting.limit.is_none())
            }
            Refusal::Full(most) => {
                *most == MAX_TASKS && self.state.list().ledger().tasks().count() + postings.len() > MAX_TASKS
            }
            Refusal::TooManyCapabilities(most) => {
                postings.iter().any(|posting| posting.needs.len() > usize::from(*most))
            }
            Refusal::KindLength(bytes) => {
                *bytes > MAX_KIND_BYTES && postings.iter().any(|posting| posting.kind.len() == *bytes)
            }
            _ => false,
        }
    }

    fn is_lack_of_room(&self, refusal: &Refusal) -> bool {
        let Limits { bytes, agent_bytes, .. } = self.usage.limits;
        let is_ask = matches!(self.request, Request::Ask(_));
        match refusal {
            Refusal::NoRoomForTasks(usage) => {
                let added = MAX_ITEM_BYTES * self.postings().len() as u64;
                *usage == self.usage && added > 0 && usage.total() + added > bytes
            }
            Refusal::NoRoomForAgent(usage) => {
                is_ask && *usage == self.usage && usage.agents + MAX_ITEM_BYTES > agent_bytes
            }
            Refusal::NoRoomForResult(usage) => is_ask && *usage == self.usage && usage.is_paused,
            Refusal::NoRoomToWait(_) => {
                matches!(self.request, Request::Ask(ask) if ask.seconds > 0) && agent_bytes < MAX_ITEM_BYTES
            }
            _ => false,
        }
    }

    /// Whether a posting waits for its own key, or for the task that is edited or split.
    fn closes_cycle(&self, postings: &[Posting]) -> bool {
        let is_own = |posting: &Posting| {
            posting.key.clone().is_some_and(|key| posting.after.contains(&TaskRef::Key(key)))
        };
        let keys = postings.iter().filter_map(|posting| posting.key.clone().map(TaskRef::Key));
        let named = postings.iter().flat_map(|posting| posting.after.clone()).chain(keys);
        let mut awaited = named.filter_map(|task| self.find(&task)).flat_map(|task| self.awaited_by(task));
        postings.iter().any(is_own) || awaited.any(|task| self.is_about(task))
    }

    /// The task, and all that it waits for as dependencies or subtasks.
    fn awaited_by(&self, task: TaskId) -> BTreeSet<TaskId> {
        let mut found = BTreeSet::from([task]);
        let known = self.state.list().ledger().task(task).expect("no task is forgotten");
        let subtasks = self.state.details(task).into_iter().flat_map(|details| details.subtasks());
        for other in known.terms.after.iter().copied().chain(subtasks) {
            found.extend(self.awaited_by(other));
        }
        found
    }

    /// The new tasks, or the task as an edit would leave it.
    fn postings(&self) -> Vec<Posting> {
        match self.request {
            Request::Post(postings) | Request::Split { subtasks: postings, .. } => postings.clone(),
            Request::Edit(task, edit) if let Some(entry) = self.state.list().entry(*task) => {
                let after = edit.after.clone().unwrap_or_default();
                let limit = Some(Money::new(9)); // No generated edit removes a limit.
                vec![Posting { after, limit, ..Posting::new(&entry.title, "") }]
            }
            _ => Vec::new(),
        }
    }

    fn holding(&self) -> Option<&Holding> {
        match self.request {
            Request::Renew(holding)
            | Request::Deliver { holding, .. }
            | Request::GiveBack { holding, .. }
            | Request::Split { holding, .. } => Some(holding),
            _ => None,
        }
    }

    fn is_about(&self, task: TaskId) -> bool {
        match self.request {
            Request::Cancel(named)
            | Request::Retry(named)
            | Request::Edit(named, _)
            | Request::Read(named) => *named == task,
            _ => self.holding().is_some_and(|holding| holding.task == task),
        }
    }

    fn find(&self, task: &TaskRef) -> Option<TaskId> {
        match task {
            TaskRef::Number(task) => self.phase(*task).map(|_| *task),
            TaskRef::Key(key) => self.state.list().find(key),
        }
    }

    fn phase(&self, task: TaskId) -> Option<Phase> {
        self.state.list().ledger().task(task).map(|known| known.phase)
    }

    fn is_lost(&self, task: TaskId) -> bool {
        matches!(self.phase(task), Some(Phase::Cancelled | Phase::Unallocated(_)))
    }
}

fn current_holding(state: &State, task: TaskId) -> Option<Holding> {
    let tenure = state.list().ledger().task(task).filter(|known| known.phase == Phase::Awarded)?.tenure()?;
    Some(Holding { agent: state.list().name_of(tenure.agent)?.clone(), task, epoch: tenure.epoch })
}

/// Draws requests, of which many are wrong in one way or another.
struct Generator(ChaCha8Rng);

impl Generator {
    fn request(&mut self, state: &State) -> Request {
        let task = TaskId::new(self.0.random_range(1..=state.list().ledger().tasks().count() as u64 + 1));
        let stale =
            Holding { agent: self.agent().into(), task, epoch: Epoch::new(self.0.random_range(1..3)) };
        let holding = current_holding(state, task).filter(|_| !self.is_rare()).unwrap_or(stale);
        match self.0.random_range(0..16) {
            0 | 1 => Request::Post(self.postings(state)),
            2..=5 => Request::Ask(self.ask()),
            6 => Request::Renew(holding),
            7 => Request::deliver(holding, "x".repeat(MAX_TEXT + self.0.random_range(0..2))),
            8 => {
                let mut report = Report::default();
                report.merge = Some(Merge::new("main".into(), self.key(), self.key()));
                Request::Deliver { holding, result: "".into(), report: Some(report.into()) }
            }
            9 => Request::fail(holding, ""),
            10 if self.is_rare() => {
                Request::split(holding, vec![Posting::new("", ""); Details::MAX_SUBTASKS + 1], "")
            }
            10 | 11 => Request::split(holding, self.postings(state), ""),
            12 => Request::Cancel(task),
            13 => Request::Retry(task),
            14 => {
                let mut edit = Edit::default();
                edit.after = self.0.random_bool(0.5).then(|| self.dependency(state).into_iter().collect());
                edit.attempts = NonZeroU32::new(self.0.random_range(0..2));
                Request::Edit(task, edit)
            }
            _ => Request::Read(task),
        }
    }

    /// A posting's title is its index in the request.
    fn postings(&mut self, state: &State) -> Vec<Posting> {
        let mut postings = Vec::new();
        for index in 0..self.0.random_range(0..3) {
            let mut posting = Posting::new(&index.to_string(), "");
            posting.key = self.0.random_bool(0.5).then(|| self.key());
            posting.limit = (!self.is_rare()).then_some(Money::new(9));
            posting.after.extend(self.dependency(state));
            if self.is_rare() {
                posting.after.push(TaskRef::Key(posting.key.clone().unwrap_or("unknown".into())));
            }
            if self.is_rare() {
                posting.kind = "x".repeat(MAX_KIND_BYTES + 1).into();
            }
            if self.is_rare() {
                posting.needs = (0..65).map(|need| need.to_string().into()).collect();
            }
            postings.push(posting);
        }
        postings
    }

    /// Never the number of a new task, which the same request could add.
    fn dependency(&mut self, state: &State) -> Option<TaskRef> {
        let task = TaskId::new(self.0.random_range(1..=MAX_TASKS as u64));
        state.list().entry(task).map(|_| TaskRef::Number(task))
    }

    fn ask(&mut self) -> Ask {
        let first_id = if self.0.random_bool(0.3) { Ask::MERGE_IDS.start } else { 0 };
        let mut ask = Ask::new(&self.agent(), first_id + self.0.random_range(0..100));
        ask.capacity = NonZeroU32::MIN.saturating_add(3);
        ask.seconds = self.0.random_range(0..2);
        if self.is_rare() {
            let bid =
                Bid { id: BidId::default(), cost: Money::new(1), capability_match: 0, time_estimate: 0 };
            ask.bids = (0..=MAX_KINDS).map(|kind| (kind.to_string().into(), bid)).collect();
        }
        ask
    }

    fn agent(&mut self) -> String {
        format!("agent {}", self.0.random_range(0..4))
    }

    fn key(&mut self) -> Text {
        format!("key {}", self.0.random_range(0..6)).into()
    }

    fn is_rare(&mut self) -> bool {
        self.0.random_ratio(1, 12)
    }
}
