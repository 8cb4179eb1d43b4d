//! A manager announces tasks, awards them, and accepts the results (Smith 1980).
//!
//! For a complete host with contractors, see `examples/contract_net/`.
//!
//! The manager's disk is its [`Ledger`]. It keeps the bids only in memory, because it can ask for them again.
//!
//! | purpose | file |
//! |---|---|
//! | runs the rounds, from an announcement to an award | `bidding` |
//! | keeps the answers of one round | `auction` |
//! | awards several tasks together | `window` |
//! | handles an award until it ends | `tenure` |
//!
//! # Timers
//!
//! | timer | duration | armed while |
//! |---|---|---|
//! | [`Timer::Bids`] | how long agents may take to bid; longer in later rounds, to back off | a task is open for bids |
//! | [`Timer::Resend`] | a few round trips | an award is not claimed yet. After a late expiry, it runs until the next claim |
//! | [`Timer::Lease`] | `L_m`, at least [`manager_minimum`](crate::contract_net::lease::manager_minimum) | a task is awarded; starts again with each new claim |
//!
//! [These durations](crate::contract_net#durations) work. Only the guarantee that at most one agent *executes* a
//! task at any time needs a `Lease` that is long enough: see [`lease`](crate::contract_net::lease).
//!
//! # Failures
//!
//! The manager does not remember who has failed. It announces the task again, and the same agent wins if its bid is
//! still the lowest. So a cheap agent whose work always fails keeps the task from all others. Let that agent
//! [pass](crate::contract_net::contractor::Input::Pass), as the example does, or remove it with [`Input::Leave`].
//!
//! # Payment
//!
//! [`Event::Accepted`] is sent once per task, but the host may crash before it reads that. So pay what the
//! ledger says: [`Agent::earned`](crate::contract_net::ledger::Agent::earned) is the total for each agent.

mod auction;
mod bidding;
mod tenure;
mod window;

use alloc::collections::{BTreeMap, BTreeSet};
use core::num::NonZeroU32;

use crate::capabilities::Capabilities;
use crate::contract_net::award::{AwardRule, LowestCost};
use crate::contract_net::ids::{AgentId, Claim, Epoch, TaskId, Tenure};
use crate::contract_net::ledger::{self, Command, Event, Ledger, NoAward, Phase};
use crate::contract_net::message::Message;
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::{Published, Rules};
use crate::contract_net::terms::Terms;
use crate::machine::{self, Machine};
use crate::node::NodeId;
use crate::outbox::{Effects, Outbox, Persistent};
use crate::relabel::Relabel;

use auction::Answer;
pub use auction::Auction;

/// The configuration of a manager.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Config<A = LowestCost, R = Published> {
    id: NodeId,
    award: A,
    rules: R,
    windows: bool,
}

impl Config {
    /// Configures a manager that awards each task to the lowest bidder.
    pub const fn new(id: NodeId) -> Self {
        Self { id, award: LowestCost, rules: Published, windows: false }
    }
}

impl<A: AwardRule, R: Rules> Config<A, R> {
    /// Replaces the mechanism that chooses winners and prices.
    pub fn with_award<B: AwardRule>(self, award: B) -> Config<B, R> {
        Config { id: self.id, award, rules: self.rules, windows: self.windows }
    }

    /// Collects bids for several tasks at once. A task is then awarded only when its time for bids is over,
    /// or when the host sends [`Input::Clear`]. Without this, a task is awarded as soon as all agents have
    /// answered.
    pub fn with_windows(self) -> Self {
        Self { windows: true, ..self }
    }

    /// Replaces the rules. Tests use this to show what each rule is for; everyone else keeps [`Published`].
    pub fn with_rules<S: Rules>(self, rules: S) -> Config<A, S> {
        Config { id: self.id, award: self.award, rules, windows: self.windows }
    }

    /// The manager's node.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// The rules.
    pub fn rules(&self) -> R {
        self.rules
    }
}

/// The timers of a manager. See the [module](self) for their durations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Timer {
    /// The time for bids is over.
    Bids(TaskId),
    /// The award was not claimed, so the manager sends it again.
    Resend(TaskId),
    /// The lease of this claim has expired, so the contractor must have stopped. If no claim was granted yet,
    /// this is `Claim::default()`. Late expiries are harmless, because they name their award and claim.
    /// But none may survive a restart, after which the manager uses these names again.
    Lease(TaskId, Epoch, Claim),
}

/// A request from the host.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Input {
    /// Adds a task.
    Create {
        /// A number that no task has had before.
        task: TaskId,
        /// What the task needs and how it is offered.
        terms: Terms,
    },
    /// Cancels this task for good. The manager does not wait for its worker, which may go on until its lease ends.
    ///
    /// That is safe only because the task is never awarded again. The ledger refuses its number from now on, even
    /// after [`Command::Forget`]. Don't use that number with a new ledger either.
    ///
    /// Other tasks are not protected. One that [touches](Terms::touches) the same thing, or the same work under a
    /// new number, can start while the old worker still runs. To avoid that, create such a task only when the
    /// duration of [`Timer::Lease`] has passed since [`Event::Cancelled`].
    Cancel(TaskId),
    /// Ends a window of bids and awards these tasks together, at the lowest total cost: see
    /// [`window`](crate::contract_net::window). For a task without a winner, the time for bids is over. Tasks
    /// that are not open for bids are skipped, and so are those that [touch](Terms::touches) the same thing as an
    /// awarded task. If the window chooses two tasks that touch the same thing, the second award is refused, and
    /// that task stays open.
    Clear(BTreeSet<TaskId>),
    /// Adds a contractor. It is asked to bid for the open tasks that it can do.
    Join {
        /// The contractor's node, with [any number](NodeId::outside).
        node: NodeId,
        /// The contractor's capabilities.
        capabilities: Capabilities,
        /// The number of tasks that it can work on at the same time.
        capacity: NonZeroU32,
    },
    /// Removes a contractor. It may still finish the tasks that it was awarded.
    Leave(NodeId),
}

/// A notification to the host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Output {
    /// The ledger has changed, and the change is durable.
    Happened(Event),
    /// A message or an input was refused.
    Refused(Refusal),
}

/// The node that announces tasks, awards each to the best bidder, and accepts and pays for the results.
///
/// Create it with [`restart`](Machine::restart), and give it each [`Input`], message and expired [`Timer`] with
/// [`step`](Machine::step). Both are methods of the trait [`Machine`], so import that. The [module](self) explains its timers,
/// failures and payments.
///
/// ```
/// use core::num::NonZeroU32;
/// use althing::contract_net::manager::{Config, Input};
/// use althing::contract_net::{Ledger, Manager, Message, Money, TaskId, Terms};
/// use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};
///
/// let mut out = Outbox::new();
/// // At first, the disk is empty.
/// let mut manager = Manager::restart(Config::new(NodeId::new(0)?), Ledger::default(), &mut out);
///
/// let node = NodeId::new(1)?;
/// let join = Input::Join { node, capabilities: Capabilities::NONE, capacity: NonZeroU32::MIN };
/// manager.step(Event::Input(join), &mut out);
/// let create = Input::Create { task: TaskId::new(7), terms: Terms::new(Money::new(100)) };
/// manager.step(Event::Input(create), &mut out);
///
/// // The host must write the task, sync the disk, ask for a bid, and start a timer.
/// assert!(out.drain().any(|op| {
///     matches!(op, Op::Send { to, message: Message::Announce { .. } } if to == node)
/// }));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Manager<A = LowestCost, R = Published> {
    config: Config<A, R>,
    ledger: Persistent<Ledger>,
    /// Published rules: one for each task that is open for bids, and no others.
    auctions: BTreeMap<TaskId, Auction>,
    /// The claim whose lease is running. Published rules: one for each awarded task, and no others.
    leases: BTreeMap<TaskId, Claim>,
}

impl<A: AwardRule, R: Rules> Machine for Manager<A, R> {
    type Config = Config<A, R>;
    type Durable = Ledger;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config<A, R>, durable: Ledger, out: &mut Outbox<Self>) -> Self {
        Self::start(config, durable, out)
    }

    fn durable(&self) -> Ledger {
        (*self.ledger).clone()
    }

    fn step(&mut self, event: machine::Event<Self>, out: &mut Outbox<Self>) {
        match event {
            machine::Event::Message { from, message } => self.receive(from, message, out),
            machine::Event::Timer(timer) => self.expire(timer, out),
            machine::Event::Input(input) => self.handle(input, out),
        }
    }
}

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// The manager's node.
    pub fn id(&self) -> NodeId {
        self.config.id
    }

    /// The configuration.
    pub fn config(&self) -> &Config<A, R> {
        &self.config
    }

    /// All tasks, agents and awards.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// The current round of a task that is open for bids.
    pub fn auction(&self, task: TaskId) -> Option<&Auction> {
        self.auctions.get(&task)
    }

    /// The claim whose lease is running, if the task is awarded; `Claim::default()` if no claim was granted
    /// yet.
    pub fn lease(&self, task: TaskId) -> Option<Claim> {
        self.leases.get(&task).copied()
    }

    fn rules(&self) -> R {
        self.config.rules
    }
}

/// Event handlers, also called by `Participant`.
impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Restarts from the disk (state table, restart). The bids are lost, so open tasks begin a new round. The
    /// manager no longer knows when it granted the last claims, so all leases begin again.
    pub(crate) fn start(config: Config<A, R>, ledger: Ledger, out: &mut impl Effects<Self>) -> Self {
        let mut manager = Self {
            config,
            ledger: Persistent::restored(ledger),
            auctions: BTreeMap::new(),
            leases: BTreeMap::new(),
        };
        let live = |phase| matches!(phase, Phase::Bidding | Phase::Awarded);
        let tasks = manager.ledger.tasks().filter(|(_, task)| live(task.phase));
        let tasks: alloc::vec::Vec<_> =
            tasks.map(|(id, task)| (id, task.phase, task.round, task.epoch)).collect();
        for (task, phase, round, epoch) in tasks {
            if phase == Phase::Bidding {
                // This fails in the last round, which then starts over. A restart is no reason to give up a
                // task.
                let reannounce = Command::Reannounce { task, round, why: NoAward::Restart };
                if manager.ledger.decide(config.rules, &reannounce).is_ok() {
                    manager.commit(reannounce, out);
                }
                manager.announce(task, out);
            } else {
                manager.send_award(task, out);
                manager.begin_lease(task, epoch, Claim::default(), out);
            }
        }
        manager
    }

    pub(crate) fn receive(&mut self, from: NodeId, message: Message, out: &mut impl Effects<Self>) {
        if from == self.config.id {
            // The manager's disk may list the manager itself as an agent.
            return out.output(Output::Refused(Refusal::ManagerItself(from)));
        }
        let agent = AgentId::from(from);
        let tenure = |epoch| Tenure { epoch, agent };
        match message {
            Message::Bid { task, round, bid } => {
                self.receive_answer(from, task, round, Answer::Bid(bid), out)
            }
            Message::Refuse { task, round, busy } => {
                self.receive_answer(from, task, round, Answer::Refuse { busy }, out);
            }
            Message::Claim { .. } | Message::Decline { .. } | Message::Report { .. }
                if self.ledger.agent(agent).is_none() =>
            {
                out.output(Output::Refused(Refusal::Stranger(from)));
            }
            Message::Claim { task, epoch, claim } => self.answer_claim(from, task, tenure(epoch), claim, out),
            Message::Decline { task, epoch } => self.answer_decline(task, tenure(epoch), out),
            Message::Report { task, epoch, outcome } => {
                self.answer_report(from, task, tenure(epoch), outcome, out)
            }
            Message::Announce { .. } | Message::Award { .. } | Message::Reject { .. } => {
                out.output(Output::Refused(Refusal::Misdirected(from)));
            }
            Message::Go { .. } | Message::Cancel { .. } | Message::ReportAck { .. } => {
                out.output(Output::Refused(Refusal::Misdirected(from)));
            }
        }
    }

    pub(crate) fn expire(&mut self, timer: Timer, out: &mut impl Effects<Self>) {
        match timer {
            Timer::Bids(task) => self.end_bidding(task, out),
            Timer::Resend(task) => self.resend(task, out),
            Timer::Lease(task, epoch, claim) => self.lease_ran_out(task, epoch, claim, out),
        }
    }

    pub(crate) fn handle(&mut self, input: Input, out: &mut impl Effects<Self>) {
        match input {
            Input::Create { task, terms } => {
                if let Some(Event::Created { waits: 0, .. }) =
                    self.commit(Command::Create { task, terms }, out)
                {
                    self.announce(task, out);
                }
            }
            Input::Cancel(task) => self.cancel(task, out),
            Input::Clear(tasks) => self.clear(&tasks, out),
            Input::Join { node, .. } if node == self.config.id => {
                out.output(Output::Refused(Refusal::ManagerItself(node)));
            }
            Input::Join { node, capabilities, capacity } => {
                let agent = AgentId::from(node);
                if self.commit(Command::Join { agent, capabilities, capacity }, out).is_some() {
                    self.invite(node, capabilities, out);
                }
            }
            Input::Leave(node) => self.leave(node, out),
        }
    }

    /// See [`Ledger::forget_agent`]. The caller records the same change on the disk.
    pub(super) fn forget_agent(&mut self, agent: AgentId) {
        self.ledger.recorded_by_caller().forget_agent(agent);
    }

    /// Applies a command and tells the host about its effect, or why it was refused.
    pub(super) fn commit(&mut self, command: Command, out: &mut impl Effects<Self>) -> Option<Event> {
        match self.try_commit(command, out) {
            Ok(event) => Some(event),
            Err(refused) => {
                out.output(Output::Refused(Refusal::Ledger(refused)));
                None
            }
        }
    }

    /// Like `commit`, but returns a refusal instead of telling the host about it.
    fn try_commit(
        &mut self,
        command: Command,
        out: &mut impl Effects<Self>,
    ) -> Result<Event, ledger::CommandError> {
        let event = self.ledger.decide(self.config.rules, &command)?;
        self.ledger.record(command, out);
        out.output(Output::Happened(event));
        Ok(event)
    }

    /// Tells the host which tasks were given up because they depend on this one.
    fn tell_of_dependents(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let reason = ledger::UnallocatedReason::Dependency(task);
        let (mut told, mut ended) = (BTreeSet::new(), alloc::vec![task]);
        while let Some(next) = ended.pop() {
            for dependent in self.ledger.dependents(next) {
                let phase = self.ledger.task(dependent).map(|dependent| dependent.phase);
                if phase == Some(Phase::Unallocated(reason)) && told.insert(dependent) {
                    out.output(Output::Happened(Event::Unallocated { task: dependent, reason }));
                    ended.push(dependent);
                }
            }
        }
    }
}
