//! Ties the manager of a contract net, and its ledger, to `spec/award.lisp`. Each task is judged by itself.

use std::collections::BTreeSet;

use althing::contract_net::ledger::{Command, Event, ReleaseReason};
use althing::contract_net::participant::{Input, Output, Timer, Write};
use althing::contract_net::{
    Ack, AgentId, AwardRule, Digest, Epoch, Ledger, Message, Outcome, Participant, Phase, Rules, TaskId,
    Tenure, manager,
};
use althing::observe::{Cause, Step};
use althing::{Durable, NodeId, Op};

use super::{Mode, NOBODY, Recorder, is_forgotten, node};

/// A task in the durable ledger.
pub(crate) struct Tie<'a, O> {
    task: TaskId,
    state: State,
    out: &'a mut O,
}

/// The locals of the specification.
#[derive(Clone, Copy, Default)]
struct State {
    epoch: u128,
    agent: u128,
    price: u128,
    result: u128,
    is_held: bool,
    is_done: bool,
    is_over: bool,
    is_forgotten: bool,
}

/// Each net has one manager, so its name does not matter.
const MANAGER: u128 = 0;

pub(crate) fn step<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>, out: &mut impl Recorder) {
    let Some(after) = step.after.manager() else { return };
    let named = step.performed.iter().filter_map(|op| match op {
        Op::Send { message, .. } => Some(message.task()),
        Op::Write(Write::Manager(Command::Accept { task, .. })) => Some(*task),
        Op::Output(Output::Manager(manager::Output::Happened(event))) => subject(event),
        _ => None,
    });
    let known = step.disk.ledger.tasks().chain(after.ledger().tasks()).map(|(task, _)| task);
    for task in known.chain(named).collect::<BTreeSet<_>>() {
        let mut disk = step.disk.ledger.clone();
        let mut tie = Tie::begin(task, &disk, out);
        // The grounds come from the event, so a manager cannot make them up in a command.
        if let Cause::Event(event) = step.cause {
            tie.receive(event);
        }
        let mut unsynced = Vec::new();
        for op in step.performed {
            match op {
                Op::Write(Write::Manager(command)) => unsynced.push(command),
                Op::Sync => unsynced.drain(..).for_each(|command| tie.write(&mut disk, command)),
                Op::Send { to, message } if message.task() == task => tie.send(*to, message),
                Op::Output(Output::Manager(manager::Output::Happened(event))) => tie.tell(event),
                Op::Write(_) | Op::Send { .. } | Op::Output(_) | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
        if step.crashed {
            unsynced.into_iter().for_each(|command| tie.write(&mut disk, command));
        } else {
            tie.settle(after.ledger());
        }
    }
}

impl<'a, O: Recorder> Tie<'a, O> {
    pub(crate) fn begin(task: TaskId, disk: &Ledger, out: &'a mut O) -> Self {
        let state = State::of(disk, task);
        out.state(Mode::Know, &state.locals());
        // The invariant `current-award` says so. A state stands for no other fact, so the host can hear of a payment or an
        // ending only in the step that makes it.
        if state.is_held {
            out.fact(Mode::Know, "awarded", &[MANAGER, state.epoch, state.agent, state.price]);
        }
        if disk.task(task).is_none() && (!state.is_over || *disk == Ledger::default()) {
            out.initial();
        }
        Self { task, state, out }
    }

    fn receive<A: AwardRule, R: Rules>(&mut self, event: &althing::Event<Participant<A, R>>) {
        let release =
            |task, epoch, agent, cause| Command::Release { task, tenure: Tenure { epoch, agent }, cause };
        self.request(&match *event {
            althing::Event::Message { from, message: Message::Decline { task, epoch } } => {
                release(task, epoch, from.into(), ReleaseReason::Declined)
            }
            althing::Event::Message { from, message: Message::Report { task, epoch, outcome } } => {
                match outcome {
                    Outcome::Done(result) => {
                        Command::Accept { task, tenure: Tenure { epoch, agent: from.into() }, result }
                    }
                    Outcome::Failed => release(task, epoch, from.into(), ReleaseReason::Failed),
                }
            }
            althing::Event::Timer(Timer::Manager(manager::Timer::Lease(task, epoch, _))) => {
                release(task, epoch, AgentId::default(), ReleaseReason::Expired)
            }
            althing::Event::Input(Input::Manager(manager::Input::Cancel(task))) => Command::Cancel { task },
            _ => return,
        });
    }

    /// The cause of the step asks for this command.
    pub(crate) fn request(&mut self, command: &Command) {
        match *command {
            Command::Release { task, tenure, cause } if task == self.task => {
                self.cause(Mode::Know, tenure, cause)
            }
            Command::Accept { task, tenure, result } if task == self.task => {
                self.out.fact(
                    Mode::Know,
                    "reported",
                    &[MANAGER, when(tenure.epoch), who(tenure.agent), digest(result)],
                );
            }
            Command::Cancel { task } if task == self.task => self.of_epoch(Mode::Know, "cancelled"),
            _ => {}
        }
    }

    /// A fact about the task's latest epoch.
    pub(crate) fn of_epoch(&mut self, mode: Mode, fact: &'static str) {
        self.out.fact(mode, fact, &[MANAGER, self.state.epoch]);
    }

    fn cause(&mut self, mode: Mode, tenure: Tenure, cause: ReleaseReason) {
        match cause {
            ReleaseReason::Declined | ReleaseReason::Failed => {
                self.out.fact(mode, "resigned", &[MANAGER, when(tenure.epoch), who(tenure.agent)]);
            }
            ReleaseReason::Expired => self.out.fact(mode, "expired", &[MANAGER, when(tenure.epoch)]),
        }
    }

    /// A write becomes durable.
    pub(crate) fn write(&mut self, disk: &mut Ledger, command: &Command) {
        let before = disk.clone();
        Durable::apply(disk, command);
        self.change(disk, Some(command));
        // Any change of an account is a payment for this task, unless the write accepts another one.
        match *command {
            Command::Accept { task, .. } if task != self.task => {}
            Command::Accept { tenure, .. } => self.compare_accounts(&before, disk, Some(tenure.agent)),
            _ => self.compare_accounts(&before, disk, None),
        }
        self.settle(disk);
    }

    /// Takes the actions that lead to the task's record in this ledger.
    pub(crate) fn change(&mut self, ledger: &Ledger, command: Option<&Command>) {
        let before = self.state;
        let after = State::of(ledger, self.task);
        match command {
            Some(&Command::Award { task, epoch, agent, price, .. }) if task == self.task => {
                self.out.act("award", &[when(epoch), who(agent), price.get().into()]);
            }
            Some(&Command::Accept { task, tenure, result }) if task == self.task => {
                self.out.act("accept", &[when(tenure.epoch), who(tenure.agent), digest(result)]);
            }
            _ => {
                if before.is_held && !after.is_held {
                    if has_failed_dependency(ledger, self.task) {
                        self.of_epoch(Mode::Know, "blocked");
                    }
                    self.out.act("release", &[]);
                }
                if before.is_over != after.is_over {
                    self.out.act(if after.is_over { "end" } else { "revive" }, &[]);
                }
                if after.is_forgotten && !before.is_forgotten {
                    self.out.act("forget", &[]);
                }
            }
        }
        self.state = after;
    }

    /// Accounts saturate, so that of the `payee` may show less than the price, or no change at all.
    pub(crate) fn compare_accounts(&mut self, before: &Ledger, after: &Ledger, payee: Option<AgentId>) {
        for (agent, account) in after.agents() {
            let (done, earned) = before.agent(agent).map_or((0, 0), |it| (it.done, it.earned));
            let found = (account.done, account.earned);
            if payee == Some(agent)
                && found == (done.saturating_add(1), earned.saturating_add(self.state.price))
            {
                self.pay(agent, self.state.price);
            } else if found != (done, earned) {
                self.pay(agent, account.earned.wrapping_sub(earned));
            }
        }
    }

    pub(crate) fn pay(&mut self, agent: AgentId, amount: u128) {
        self.out.act("pay", &[who(agent), amount]);
    }

    /// Claims that the actions so far have led to this ledger.
    pub(crate) fn settle(&mut self, ledger: &Ledger) {
        self.out.state(Mode::Claim, &State::of(ledger, self.task).locals());
    }

    pub(crate) fn tell(&mut self, event: &Event) {
        if subject(event) != Some(self.task) {
            return;
        }
        match *event {
            Event::Created { .. } => self.out.initial(),
            Event::Reannounced { .. } => self.out.act("offer", &[]),
            Event::Awarded { tenure, price, .. } => self.claim_award(tenure, price.get().into()),
            Event::Released { tenure, cause, next, .. } => {
                self.claim_release(tenure);
                self.cause(Mode::Claim, tenure, cause);
                match next {
                    Some(_) => self.out.act("offer", &[]),
                    None => self.of_epoch(Mode::Claim, "ended"),
                }
            }
            Event::Accepted { tenure: Tenure { epoch, agent }, result, paid, .. } => {
                self.out.fact(Mode::Claim, "accepted", &[MANAGER, when(epoch), who(agent), digest(result)]);
                self.out.fact(Mode::Claim, "paid", &[MANAGER, who(agent), paid.get().into()]);
            }
            Event::Cancelled { tenure, .. } => self.claim_cancellation(tenure),
            Event::Unallocated { .. } => self.of_epoch(Mode::Claim, "ended"),
            Event::Forgotten { .. } => self.out.fact(Mode::Claim, "forgotten", &[MANAGER]),
            // The specification has no dependencies.
            Event::Detached { .. } => {}
            Event::Joined { .. } | Event::Left { .. } | Event::AgentForgotten { .. } => {}
        }
    }

    fn send(&mut self, to: NodeId, message: &Message) {
        let tenure = |epoch| Tenure { epoch, agent: to.into() };
        match *message {
            Message::Announce { .. } => self.out.act("offer", &[]),
            Message::Award { epoch, price, .. } => {
                self.out.act("confirm", &[when(epoch), node(to)]);
                self.claim_award(tenure(epoch), price.get().into());
            }
            Message::Go { epoch, .. } => self.out.act("confirm", &[when(epoch), node(to)]),
            Message::ReportAck { epoch, ack: Ack::Accepted, .. } => {
                self.out.act("acknowledge", &[when(epoch), node(to)])
            }
            Message::ReportAck { epoch, ack: Ack::Stale, .. } => {
                self.out.act("dismiss", &[when(epoch), node(to)])
            }
            Message::ReportAck { epoch, ack: Ack::Forgotten, .. } => {
                self.out.act("disclaim", &[when(epoch), node(to)])
            }
            Message::Cancel { epoch, .. } => self.claim_cancellation(Some(tenure(epoch))),
            // The specification has no bids.
            Message::Reject { .. } => {}
            // It has no contractors either, so their promises do not matter.
            Message::Floor { .. } | Message::Gap { .. } => {}
            // Only a manager acts on these.
            Message::Bid { .. } | Message::Refuse { .. } => {}
            Message::Claim { .. } | Message::Decline { .. } | Message::Report { .. } => {}
        }
    }

    fn claim_award(&mut self, tenure: Tenure, price: u128) {
        self.out.fact(Mode::Claim, "awarded", &[MANAGER, when(tenure.epoch), who(tenure.agent), price]);
    }

    fn claim_release(&mut self, tenure: Tenure) {
        self.claim_award(tenure, self.state.price);
        self.out.fact(Mode::Claim, "released", &[MANAGER, when(tenure.epoch)]);
    }

    fn claim_cancellation(&mut self, tenure: Option<Tenure>) {
        self.of_epoch(Mode::Claim, "cancelled");
        self.of_epoch(Mode::Claim, "ended");
        tenure.into_iter().for_each(|tenure| self.claim_release(tenure));
    }
}

impl State {
    fn of(ledger: &Ledger, task: TaskId) -> Self {
        let Some(known) = ledger.task(task) else {
            let is_forgotten = is_forgotten(ledger, task);
            return Self { agent: NOBODY, is_over: is_forgotten, is_forgotten, ..Self::default() };
        };
        Self {
            epoch: when(known.epoch),
            agent: known.award.map_or(NOBODY, |award| who(award.agent)),
            price: known.award.map_or(0, |award| award.price.get().into()),
            result: known.result.map_or(0, digest),
            is_held: matches!(known.phase, Phase::Awarded),
            is_done: matches!(known.phase, Phase::Done),
            is_over: matches!(known.phase, Phase::Done | Phase::Cancelled | Phase::Unallocated(_)),
            is_forgotten: false,
        }
    }

    fn locals(self) -> [u128; 11] {
        let Self { epoch, agent, price, result, is_held, is_done, is_over, is_forgotten } = self;
        [
            MANAGER,
            0,
            epoch,
            agent,
            price,
            result,
            is_held.into(),
            is_done.into(),
            is_over.into(),
            is_forgotten.into(),
            0,
        ]
    }
}

fn has_failed_dependency(ledger: &Ledger, task: TaskId) -> bool {
    let dependencies = ledger.task(task).into_iter().flat_map(|known| &known.terms.after);
    dependencies
        .filter_map(|it| ledger.task(*it))
        .any(|it| matches!(it.phase, Phase::Cancelled | Phase::Unallocated(_)))
}

fn subject(event: &Event) -> Option<TaskId> {
    match *event {
        Event::Joined { .. } | Event::Left { .. } | Event::AgentForgotten { .. } => None,
        Event::Created { task, .. }
        | Event::Reannounced { task, .. }
        | Event::Awarded { task, .. }
        | Event::Released { task, .. }
        | Event::Accepted { task, .. }
        | Event::Cancelled { task, .. }
        | Event::Forgotten { task }
        | Event::Detached { task }
        | Event::Unallocated { task, .. } => Some(task),
    }
}

fn when(epoch: Epoch) -> u128 {
    epoch.get().into()
}

fn who(agent: AgentId) -> u128 {
    node(agent.node())
}

fn digest(result: Digest) -> u128 {
    1 << u64::BITS | u128::from(result.get())
}
