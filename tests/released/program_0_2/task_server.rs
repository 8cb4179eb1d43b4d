//! The task list in version 2, and an agent's side of a lease.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use althing::clock::Drift;
use althing::contract_net::message::Pricing;
use althing::contract_net::{AgentId, Bid, Claim, Epoch, Money, Published, TaskId};
use althing::task_market::server::{
    self, Action, Announcement, Answer, AnswerExtension, Attempt, Basis, Briefing, Candidate, Change, Counts,
    Definition, Delay, Details, Edit, Estimate, Exceeded, Experience, Known, Limits, Merge, Options, Outcome,
    Pause, Policy, Profile, Purpose, Reason, Rejection, Report, Request, RequestExtension, Split, State,
    Status, Subtask, Timer, Until, Usage, Write,
};
use althing::task_market::worker::{self, Ending, Input, Output, Stateless};
use althing::task_market::{self as v1, Ask, Config, Holding, Posting, TaskRef, TaskServer, Text, Worker};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};

const LEASE: Duration = Duration::from_secs(900);

/// Gives a machine an input, and returns its first output.
fn step<M: Machine>(machine: &mut M, input: M::Input) -> M::Output {
    let mut out = Outbox::new();
    machine.step(Event::Input(input), &mut out);
    let output = out.drain().find_map(|op| if let Op::Output(output) = op { Some(output) } else { None });
    output.expect("there is an output")
}

#[test]
fn a_goal_is_split_and_its_subtask_is_merged() {
    let options = Options::new(NodeId::default(), Config::default(), LEASE);
    let mut server = TaskServer::restart(options, State::default(), &mut Outbox::new());
    let mut send = |request: Request| step(&mut server, (1_u64, request)).1;
    let take = |Answer { answer, more: _ }| {
        let v1::Answer::Work(work) = answer else { panic!("there is work") };
        Holding { agent: "ada".into(), task: work.task, epoch: work.epoch }
    };

    let post = Request::from(v1::Request::Post(vec![Posting::new("goal", "")]));
    assert_eq!(send(post.announcing(Announcement::new(&options, NodeSet::first(1)))).version(), 2);
    let goal = take(send(v1::Request::Ask(Ask::new("ada", 1)).into()));
    send(Action::Split(goal.clone(), vec![Posting::new("part", "")], "in parts".into()).into());
    let part = take(send(v1::Request::Ask(Ask::new("ada", 2)).into()));

    let mut report = Report::default();
    report.merge = Some(Merge::new("main".into(), "a".into(), "b".into()));
    let mut more = RequestExtension::default();
    more.report = Some(Box::new(report));
    send(Request { request: v1::Request::Deliver(part, "done".into()), more });
    assert_eq!(send(Action::Head("main".into()).into()).more.head.as_deref(), Some("b"));

    let again = send(v1::Request::Ask(Ask::new("ada", 3)).into());
    assert_eq!(again.lease(), Some(LEASE));
    assert!(match again.more.briefings[0].subtasks[0].status {
        Status::Done => true,
        Status::Waiting | Status::Open | Status::InProgress | Status::Cancelled | Status::Failed => false,
    });
    assert_eq!(take(again).task, goal.task);
}

#[test]
fn a_worker_runs_its_program_after_a_renewal() {
    let mut worker: Worker = Worker::restart(Published, Stateless::default(), &mut Outbox::new());
    let awarded = Input::Awarded { lease: LEASE, limit: None::<Duration> };
    let Output::Renew(claim) = step(&mut worker, awarded) else { panic!("it renews first") };
    let Output::Run { lease, limit } = step(&mut worker, Input::Renewed(claim, LEASE)) else {
        panic!("the program may run")
    };
    assert_eq!((lease.duration(), lease.is_deadline(), limit), (LEASE, true, None));
    assert!(lease.grace() <= worker::MAX_GRACE);
    assert_eq!(step(&mut worker, Input::Interrupt), Output::Kill);
    assert_eq!(step(&mut worker, Input::Exited), Output::Ended(Ending::Interrupted));
}

#[expect(dead_code)]
fn options_and_state() {
    types! {
        server::VERSION => u32;
        server::DEFAULT_KIND => &str;
        [server::MAX_KINDS, server::MAX_KIND_BYTES] => [usize; 2];
        [Details::MAX_ATTEMPTS, Details::MAX_TEXT, Details::MAX_SUBTASKS] => [usize; 3];
        [Timer::TIDY, Announcement::INTERVAL] => [Duration; 2];
        Options::with_margin => fn(Options, Drift, Duration) -> Options;
        Options::with_limits => fn(Options, Limits) -> Options;
        [Options::with_retry_delay, Options::with_learnt_awards] => [fn(Options, Duration) -> Options; 2];
        Options::policy => fn(&Options) -> Policy;
        Options::duration => fn(&Options, v1::Timer) -> Duration;
        Limits::new => fn(u64) -> Limits;
        Timer::purpose => fn(Timer) -> Purpose;
        TaskServer::state => fn(&TaskServer) -> &State;
        TaskServer::usage => fn(&TaskServer) -> Usage;
        Usage::total => fn(&Usage) -> u64;
        State::version => fn(&State) -> u32;
        State::list => fn(&State) -> &v1::TaskList;
        State::policy_of => fn(&State, TaskId) -> Option<Policy>;
        State::lease_of => fn(&State, TaskId) -> Option<Duration>;
        State::details => fn(&State, TaskId) -> Option<&Arc<Details>>;
        State::kind => fn(&State, TaskId) -> &str;
        State::experience => for<'a> fn(&'a State, AgentId, &str) -> Option<&'a Experience>;
        State::head => for<'a> fn(&'a State, &str) -> Option<&'a Text>;
        State::is_stopping => fn(&State, TaskId) -> bool;
        State::restored => fn(State, Policy, u64) -> State;
        Write::Change => fn(Change) -> Write;
        [Change::Upgrade, Change::Policy] => [fn(Policy) -> Change; 2];
        [Change::Post, Change::Edit] => [fn(Box<Definition>) -> Change; 2];
        [Input::Refused, Input::Unanswered] => [fn(Claim) -> Input; 2];
        v1::touches::overlap => fn(&str, &str) -> bool;
    }
    fields! {
        Policy { lease: Duration, pricing: Pricing, keep: u32 }
        Limits { bytes: u64, agent_bytes: u64 }
        Usage { tasks: u64, results: u64, agents: u64, limits: Limits, is_paused: bool }
    }
}

#[expect(dead_code)]
fn requests_and_answers() {
    types! {
        Action::Retry => fn(TaskId) -> Action;
        Action::Edit => fn(TaskId, Edit) -> Action;
        Action::Profiles => fn(Option<AgentId>) -> Action;
        Request::needs_version_2 => fn(&Request) -> bool;
        Answer::usage => fn(&Answer) -> Option<Usage>;
        Answer::exceeded => fn(&Answer) -> Option<Exceeded>;
        v1::Answer::from => fn(Answer) -> v1::Answer;
        [Rejection::Cycle, Rejection::Moved, Rejection::KeyTaken] => [fn(Text) -> Rejection; 3];
        Rejection::InProgress => fn(TaskId) -> Rejection;
        Rejection::FailedDependency => fn(TaskId, TaskId) -> Rejection;
        Rejection::TooFewAttempts => fn(TaskId, u32) -> Rejection;
    }
    fields! {
        RequestExtension {
            now: u64, until: Option<Until>, priorities: Vec<i32>, only: Vec<Status>,
            action: Option<Box<Action>>,
            kinds: Vec<Text>, bids: BTreeMap<Text, Bid>,
        }
        Report {
            stdout: Option<Text>, stderr: Option<Text>, later: bool, retry_after: Option<Duration>,
            cost: Option<Money>,
        }
        Merge { branch: Text, base: Text, commit: Text }
        Edit {
            title: Option<Text>, input: Option<Text>, needs: Option<BTreeSet<Text>>,
            after: Option<Vec<TaskRef>>,
            touches: Option<BTreeSet<Text>>, limit: Option<Money>, attempts: Option<NonZeroU32>,
            seconds: Option<u32>, priority: Option<i32>, kind: Option<Text>,
        }
        AnswerExtension {
            briefings: Vec<Briefing>, details: Vec<Option<Arc<Details>>>, counts: Option<Box<Counts>>,
            known: Vec<Known>, is_pending: bool, head: Option<Text>, rejection: Option<Box<Rejection>>,
            profiles: Vec<Profile>, waits: Vec<(TaskId, u64)>,
        }
        Briefing {
            attempt: u32, attempts: u32, touches: BTreeSet<Text>, omitted: Vec<TaskId>,
            previous: Option<Attempt>,
            subtasks: Vec<Subtask>, kind: Option<Text>,
        }
        Subtask { task: TaskId, title: Text, note: Option<Text> }
        Known { index: u32, task: TaskId, status: Status, differs: bool }
        Counts { waiting: u64, open: u64, in_progress: u64, done: u64, cancelled: u64, failed: u64 }
    }
}

#[expect(dead_code)]
fn attempts_and_bids() {
    types! {
        |details| details.subtasks().rev().collect() => fn(&Details) -> Vec<TaskId>;
        Pause::Backoff => fn(Delay) -> Pause;
        Pause::Declined => fn(Delay, BTreeSet<AgentId>) -> Pause;
        Pause::delay => fn(&Pause) -> Option<Delay>;
        Pause::is_for_all => fn(&Pause) -> bool;
        Estimate::cost_per_result => fn(&Estimate) -> f64;
        [Experience::cost, Experience::success] => [fn(&Experience, &Bid) -> f64; 2];
        Experience::time => fn(&Experience, &Bid) -> Option<u64>;
    }
    fields! {
        Details {
            posted: u64, started: u64, attempts: Vec<Attempt>, priority: i32, pause: Option<Pause>,
            dropped_attempts: u32, used_before_retry: u32, postponements: u32, commit: Option<Text>,
            parent: Option<TaskId>, splits: Vec<Split>, kind: Option<Text>, basis: Option<Arc<Basis>>,
        }
        Attempt {
            epoch: Epoch, agent: Text, started: u64, ended: u64, outcome: Outcome, note: Option<Text>,
            stdout: Option<Text>, stderr: Option<Text>, cost: Option<Money>, basis: Option<Arc<Basis>>,
        }
        Delay { length: Duration, until: u64 }
        Split { epoch: Epoch, agent: AgentId, tasks: Vec<TaskId> }
        Basis { reason: Reason, bidders: u32, winner: Candidate, rival: Option<Candidate> }
        Candidate { agent: Text, bid: Bid, estimate: Option<Estimate> }
        Estimate { samples: u64, time: Option<u64> }
        Experience { attempts: u64, done: u64, failed: u64, spent: Money, bid: Option<Bid>, updated: u64 }
        Profile { agent: AgentId, name: Text, kinds: Arc<BTreeMap<Text, Experience>> }
    }
}
