//! A list of tasks that agents work on. No two of them get the same task, and no task is lost or paid twice.
//!
//! The [contract net](crate::contract_net) is a conversation: the manager asks for bids, and its messages may be lost. Here,
//! agents come and ask for work instead, as LLM agents and web clients do. Both keep the same [`Ledger`], which guarantees
//! what matters.
//!
//! | machine | what it is |
//! |---|---|
//! | [`TaskServer`] | the list. `althing-market` runs it as [`Replicated<TaskServer>`](crate::replicated::Replicated) |
//! | [`Worker`] | an agent's side of a lease: until when its program may run |
//! | [`TaskMarket`] | the same list with the simpler types of version 1. Its host decides how long leases last |
//!
//! ```
//! use althing::contract_net::ids::Money;
//! use althing::task_market::{Answer, Ask, Config, Holding, Posting, Request, TaskList, TaskMarket};
//! use althing::{Event, Machine, Op, Outbox};
//!
//! let mut out = Outbox::new();
//! let mut market = TaskMarket::restart(Config::default(), TaskList::default(), &mut out);
//! let mut request = |request| {
//!     market.step(Event::Input((1, request)), &mut out);
//!     let answer = |op| if let Op::Output((1, answer)) = op { Some(answer) } else { None };
//!     out.drain().filter_map(answer).next().expect("there is an answer")
//! };
//!
//! request(Request::Post(vec![Posting::new("Write the tests", "for src/lib.rs")]));
//! let Answer::Work(work) = request(Request::Ask(Ask::new("ada", 1))) else { panic!("there is work") };
//! assert_eq!(&*work.entry.title, "Write the tests");
//!
//! let holding = Holding { agent: "ada".into(), task: work.task, epoch: work.epoch };
//! assert_eq!(request(Request::Deliver(holding, "done".into())), Answer::Accepted { paid: Money::new(0) });
//! ```
//!
//! # What agents can rely on
//!
//! - A task belongs to one agent at a time, until it delivers, gives the task back, or is silent for too long.
//! - With a [`TaskServer`], no restart and no other leader changes what was promised: see [`server`].
//! - A result counts only while the task belongs to the agent. Each award has a new [`Epoch`], so a late one is noticed.
//! - Every request can be repeated if its answer was lost. It does no harm, and the answer is the same.
//!
//! | purpose | file |
//! |---|---|
//! | what can be requested, and the answers | [`request`] |
//! | what is on the disk: the ledger, and the texts of the tasks | [`list`] |
//! | what was promised, the options, and the versions of the data | [`server`] |
//! | the names of capabilities, as numbers for the ledger | `skills` |
//! | gives tasks to the agents that wait | `awarding` |
//! | finds the tasks that they could have | `queue` |
//! | handles an award until it ends | `holding` |
//! | adds tasks | `posting` |
//! | decides what fits within the limits | `admission` |
//! | measures tasks and agents | `size` |
//! | keeps the requests that wait | `waiting` |
//! | answers readers and watchers | `reading` |
//! | switches a cluster to version 2 | `upgrade` |
//! | says why a task waits | [`why`] |

mod admission;
mod awarding;
mod holding;
pub mod list;
mod posting;
mod queue;
mod reading;
pub mod request;
pub mod server;
mod size;
mod skills;
mod upgrade;
mod version_1;
mod waiting;
pub mod why;
pub mod worker;

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::num::NonZeroU32;
use core::time::Duration;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{AgentId, Claim, Epoch, TaskId};
use crate::contract_net::ledger::{Command, Ledger, Phase};
use crate::contract_net::message::Pricing;
use crate::contract_net::rules::{Published, Rules};
use crate::machine::{Event, Machine};
use crate::node::{NodeId, NodeSet};
use crate::outbox::{Outbox, Persistent};
use queue::Queue;
use server::{Announcement, Change, Options, Purpose, State};
use why::Supplies;

pub use list::{Entry, TaskList, Write};
pub use request::{Answer, Ask, Holding, Posting, Refusal, Request, TaskRef, View, Work};
pub use version_1::TaskMarket;
pub use why::Why;
pub use worker::Worker;

/// A text that is shared, not copied.
pub type Text = Arc<str>;

/// How the list works.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(serialize = "", deserialize = "R: Default"))
)]
pub struct Config<R = Published> {
    /// How the price of a task depends on the bids.
    pub pricing: Pricing,
    /// Whether tasks are awarded together at the end of a short time, instead of at once. Then the sum of all costs is the
    /// least possible.
    pub windows: bool,
    /// For how many expiries of [`Timer::Tidy`] a task is kept after its end.
    pub keep: u32,
    /// How many tasks the list may have.
    pub tasks: usize,
    /// How many bytes a task and its result may have, each.
    pub bytes: usize,
    /// The rules. Tests break them to show what they are good for.
    #[cfg_attr(feature = "serde", serde(skip))]
    pub rules: R,
}

impl Default for Config {
    /// Agents are paid what they ask for, at once. Up to a million tasks of up to 256 KiB, kept for 60 expiries.
    fn default() -> Self {
        Self {
            pricing: Pricing::AsBid,
            windows: false,
            keep: 60,
            tasks: 1_000_000,
            bytes: 256 << 10,
            rules: Published,
        }
    }
}

/// The timers. Where one has a number of seconds, that is how long it should run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Timer {
    /// An agent has given no sign of life since it got the task or renewed the lease. Then another agent may have the task.
    Lease(TaskId, Epoch, Claim),
    /// An attempt takes too long.
    Attempt(TaskId, Epoch, NonZeroU32),
    /// Whoever made this request has waited long enough.
    Patience(u64, NonZeroU32),
    /// An agent hasn't asked for anything for some minutes, so it is no longer counted on.
    Presence(AgentId),
    /// Tasks are awarded together. A fraction of a second is enough.
    Window,
    /// Time to forget tasks that ended long ago. A minute, for example.
    Tidy,
}

/// The list, and those who wait for work. Its types are in [`server`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TaskServer<R = Published> {
    options: Options<R>,
    state: Persistent<State>,
    queue: Queue,
    /// The awarded tasks of each agent.
    held: BTreeSet<(AgentId, TaskId)>,
    /// The active leases, including those of cancelled tasks that have not stopped yet.
    leases: BTreeMap<TaskId, Lease>,
    /// The things that cancelled tasks touch until they have stopped.
    reserved: BTreeMap<Text, TaskId>,
    /// The awarded tasks of which the agent can only know if this call gets its answer.
    unheard: BTreeMap<TaskId, u64>,
    /// Those who wait for work, in the order in which they came.
    asking: VecDeque<Asking>,
    /// The sum of the sizes of the requests in `asking`.
    asking_bytes: u64,
    /// Those who wait until a task changes: their requests, the last change that they know, and the seconds of their timers.
    watching: BTreeMap<u64, (u64, NonZeroU32)>,
    /// Whether [`Timer::Window`] is running.
    is_collecting: bool,
    /// Whether tasks or agents were refused for lack of room since the list was last tidied.
    was_full: bool,
    /// The servers that can read version 2, while the list is in version 1.
    announced: BTreeMap<NodeId, Announcement>,
    /// The servers that have announced themselves again after all members had done so.
    confirmed: NodeSet,
}

/// An active lease.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Lease {
    /// Its latest renewal.
    claim: Claim,
    /// What the agent is told. The timer runs longer.
    length: Duration,
}

/// An agent that waits for work.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Asking {
    request: u64,
    agent: AgentId,
    ask: Ask,
    /// What the agent can do according to the ledger, or `None` while it has no room. To look that up for each of a
    /// thousand agents would take too long.
    offers: Option<Capabilities>,
}

type Out<R> = Outbox<TaskServer<R>>;

impl<R: Rules> Machine for TaskServer<R> {
    type Config = Options<R>;
    type Durable = State;
    type Input = (u64, server::Request);
    type Message = ();
    type Timer = server::Timer;
    type Output = (u64, server::Answer);

    fn restart(options: Options<R>, state: State, out: &mut Out<R>) -> Self {
        let mut server = Self {
            options,
            state: Persistent::restored(state),
            queue: Queue::default(),
            held: BTreeSet::new(),
            leases: BTreeMap::new(),
            reserved: BTreeMap::new(),
            unheard: BTreeMap::new(),
            asking: VecDeque::new(),
            asking_bytes: 0,
            watching: BTreeMap::new(),
            is_collecting: false,
            was_full: false,
            announced: BTreeMap::new(),
            confirmed: NodeSet::EMPTY,
        };
        server.record_policy(out);
        let is_leased = |task, phase| phase == Phase::Awarded || server.state.is_stopping(task);
        let leased = server.ledger().tasks().filter(|(task, known)| is_leased(*task, known.phase));
        let leased: Vec<_> = leased.filter_map(|(task, known)| Some((task, known.tenure()?))).collect();
        for (task, tenure) in leased {
            server.begin_attempt(task, tenure, out);
            if server.state.is_stopping(task) {
                server.begin_stopping(task, tenure.agent);
            }
        }
        server.queue.update(server.state.list(), options.list.rules);
        let members = server.ledger().agents().filter(|(_, agent)| agent.is_member);
        members.for_each(|(agent, _)| server.arm(Timer::Presence(agent), out));
        server.arm(Timer::Tidy, out);
        server
    }

    fn durable(&self) -> State {
        (*self.state).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Out<R>) {
        let before = self.list().version();
        match event {
            Event::Input((number, server::Request { request, more })) => {
                if let Some(announcement) = more.announcement {
                    self.hear(*announcement, out);
                }
                self.handle(number, request, out);
            }
            Event::Timer(timer) => match timer.purpose {
                Purpose::List(name) if timer == self.timer(name) => self.expire(name, out),
                Purpose::List(_) => {} // The upgrade has made this lease longer.
                Purpose::Announcement(node) => {
                    self.announced.remove(&node);
                    self.confirmed = NodeSet::EMPTY;
                }
            },
            Event::Message { .. } => {}
        }
        if self.list().version() > before {
            self.award_open_tasks(out);
        }
        self.tell_watchers(out);
    }
}

impl<R: Rules> TaskServer<R> {
    /// What is on the disk, once every write so far has reached it.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The agents that wait for work, what they have asked for, and the number of each request.
    pub fn asking(&self) -> impl Iterator<Item = (AgentId, &Ask, u64)> {
        self.asking.iter().map(|asking| (asking.agent, &asking.ask, asking.request))
    }

    /// The latest renewal of a task with an active lease.
    pub fn lease(&self, task: TaskId) -> Option<Claim> {
        self.leases.get(&task).map(|lease| lease.claim)
    }

    fn list(&self) -> &TaskList {
        self.state.list()
    }

    fn ledger(&self) -> &Ledger {
        self.list().ledger()
    }

    fn rules(&self) -> R {
        self.options.list.rules
    }

    fn record(&mut self, write: impl Into<server::Write>, out: &mut Out<R>) {
        self.state.record(write.into(), out);
    }

    /// Adds the duration to a timer. A lease gets its promised length, not this server's.
    fn timer(&self, name: Timer) -> server::Timer {
        let duration = match name {
            Timer::Lease(task, ..) if let Some(lease) = self.leases.get(&task) => {
                self.options.with_margin_added(lease.length)
            }
            _ => self.options.duration(name),
        };
        server::Timer { purpose: Purpose::List(name), duration }
    }

    fn arm(&self, name: Timer, out: &mut Out<R>) {
        out.arm(self.timer(name));
    }

    fn disarm(&self, name: Timer, out: &mut Out<R>) {
        out.disarm(self.timer(name));
    }

    fn answer(&self, number: u64, answer: Answer, out: &mut Out<R>) {
        self.promise(number, answer, None, out);
    }

    /// Answers, and tells the agent for how long its task is safe.
    fn promise(&self, number: u64, answer: Answer, lease: Option<Duration>, out: &mut Out<R>) {
        let is_view = matches!(answer, Answer::Task(_) | Answer::Tasks { .. });
        let answer = server::Answer::new(answer, self.state.version(), lease);
        out.output((number, if is_view { answer.with_usage(self.usage(), None) } else { answer }));
    }

    fn handle(&mut self, number: u64, request: Request, out: &mut Out<R>) {
        let answer = match request {
            Request::Post(tasks) => match self.post(tasks, out) {
                Ok(answer) => Ok(answer),
                Err(denial) => return self.deny(number, denial, out),
            },
            Request::Ask(ask) => return self.ask(number, ask, out),
            Request::Renew(holding) => match self.renew(&holding, out) {
                Ok(lease) => return self.promise(number, Answer::Renewed, Some(lease), out),
                Err(refusal) => Err(refusal),
            },
            Request::Deliver(holding, result) => self.deliver(&holding, result, out),
            Request::GiveBack { holding, failed, why } => self.give_back(&holding, failed, why, out),
            Request::HangUp(call) => Ok(self.hang_up(call, out)),
            Request::Cancel(task) => self.cancel(task, out),
            Request::Read(task) => {
                let view = self.view(task, &mut Supplies::new()).map(|view| Answer::Task(view.into()));
                view.ok_or(Refusal::UnknownTask(task))
            }
            Request::List { after, most } => Ok(self.page(after, most)),
            Request::Watch { since, seconds } => return self.watch(number, since, seconds, out),
        };
        self.answer(number, answer.unwrap_or_else(Answer::Refused), out);
    }

    fn expire(&mut self, timer: Timer, out: &mut Out<R>) {
        match timer {
            Timer::Lease(task, epoch, claim) => self.lease_ran_out(task, epoch, claim, out),
            Timer::Attempt(task, epoch, _) => self.attempt_took_too_long(task, epoch, out),
            Timer::Patience(request, _) => self.stop_waiting(request, out),
            Timer::Presence(agent) => self.miss(agent, out),
            Timer::Window => {
                self.is_collecting = false;
                self.award_together(out);
            }
            Timer::Tidy => self.tidy(out),
        }
    }

    fn tidy(&mut self, out: &mut Out<R>) {
        let (keep, was_paused) = (self.options.list.keep, !self.may_award());
        let is_full = core::mem::take(&mut self.was_full) || was_paused || self.is_full();
        if self.state.version() > 1 && self.rules().may_evict(is_full) {
            self.record(Change::Evict(keep), out);
        } else {
            self.record(Write::Tidy { keep }, out);
        }
        self.arm(Timer::Tidy, out);
        if was_paused {
            self.award_open_tasks(out);
        }
    }

    /// An agent hasn't been heard of for a while. It keeps what it works on.
    fn miss(&mut self, agent: AgentId, out: &mut Out<R>) {
        if self.asking.iter().any(|asking| asking.agent == agent) {
            return self.arm(Timer::Presence(agent), out);
        }
        let leave = Command::Leave { agent };
        if self.ledger().decide(self.rules(), &leave).is_ok() {
            self.record(Write::Command(leave), out);
        }
    }
}
