//! Ties the manager of a contract net, and its ledger, to `spec/award.lisp`. Each task is judged by itself.

use std::collections::BTreeSet;

use althing::contract_net::ledger::{Command, Event};
use althing::contract_net::participant::{Output, Write};
use althing::contract_net::{
    Ack, AgentId, AwardRule, Digest, Ledger, Message, Money, Participant, Phase, Published, Rules, TaskId,
    Tenure, Terms, manager,
};
use althing::observe::Step;
use althing::{Durable, Op};

use super::{Mode, NOBODY, Recorder, node};

/// A task in the durable ledger.
pub(crate) struct Tie<'a, O> {
    task: TaskId,
    disk: Ledger,
    out: &'a mut O,
}

/// Each net has one manager, so its name does not matter.
const MANAGER: u128 = 0;

pub(crate) fn step<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>, out: &mut impl Recorder) {
    let Some(after) = step.after.manager() else { return };
    let named = step.performed.iter().filter_map(|op| match op {
        Op::Send { message, .. } => Some(message.task()),
        Op::Write(Write::Manager(Command::Accept { task, .. })) => Some(*task),
        Op::Output(Output::Manager(manager::Output::Happened(
            Event::Awarded { task, .. } | Event::Accepted { task, .. },
        ))) => Some(*task),
        _ => None,
    });
    let known = step.disk.ledger.tasks().chain(after.ledger().tasks()).map(|(task, _)| task);
    for task in known.chain(named).collect::<BTreeSet<_>>() {
        let mut tie = Tie::begin(task, step.disk.ledger.clone(), out);
        let mut unsynced = Vec::new();
        for op in step.performed {
            match op {
                Op::Write(Write::Manager(command)) => unsynced.push(command),
                Op::Sync => unsynced.drain(..).for_each(|command| tie.write(command)),
                Op::Send { to, message } if message.task() == task => tie.send(node(*to), message),
                Op::Output(Output::Manager(manager::Output::Happened(event))) => tie.tell(event),
                Op::Write(_) | Op::Send { .. } | Op::Output(_) | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
        if step.crashed {
            unsynced.into_iter().for_each(|command| tie.write(command));
        } else {
            tie.end(after.ledger());
        }
    }
}

impl<'a, O: Recorder> Tie<'a, O> {
    pub(crate) fn begin(task: TaskId, disk: Ledger, out: &'a mut O) -> Self {
        out.state(Mode::Know, &state(&disk, task));
        if disk == Ledger::default() || disk.task(task).is_none() && !is_over(&disk, task) {
            out.initial();
        }
        Self { task, disk, out }
    }

    /// A write becomes durable.
    pub(crate) fn write(&mut self, command: &Command) {
        let Self { task: id, disk, out } = self;
        let before = disk.clone();
        Durable::apply(disk, command);
        let is_held = |ledger: &Ledger| ledger.task(*id).is_some_and(|it| it.phase == Phase::Awarded);
        match *command {
            Command::Award { task, epoch, agent, price, .. } if task == *id => {
                out.act("award", &[epoch.get().into(), who(agent), price.get().into()]);
            }
            Command::Accept { task, tenure, result } if task == *id => {
                out.act("accept", &[tenure.epoch.get().into(), who(tenure.agent), digest(result)]);
            }
            Command::Forget { task } if task == *id => out.act("forget", &[]),
            _ if is_over(disk, *id) && !is_over(&before, *id) => out.act("end", &[]),
            _ if is_held(&before) && !is_held(disk) => out.act("release", &[]),
            _ => {}
        }
        // Any change of an account is a payment for this task, unless the write accepts another one.
        if !matches!(command, Command::Accept { task, .. } if task != id) {
            for (agent, account) in disk.agents() {
                let (done, earned) = before.agent(agent).map_or((0, 0), |it| (it.done, it.earned));
                if (account.done, account.earned) != (done, earned) {
                    out.act("pay", &[who(agent), account.earned.wrapping_sub(earned)]);
                }
            }
        }
        out.state(Mode::Claim, &state(disk, *id));
    }

    /// A state stands for no facts here. So the host can hear of a payment only in the step that makes it.
    pub(crate) fn tell(&mut self, event: &Event) {
        match *event {
            Event::Awarded { task, tenure: Tenure { epoch, agent }, price } if task == self.task => {
                self.out.fact(
                    Mode::Claim,
                    "awarded",
                    &[MANAGER, epoch.get().into(), who(agent), price.get().into()],
                );
            }
            Event::Accepted { task, tenure: Tenure { epoch, agent }, result, paid } if task == self.task => {
                self.out.fact(
                    Mode::Claim,
                    "accepted",
                    &[MANAGER, epoch.get().into(), who(agent), digest(result)],
                );
                self.out.fact(Mode::Claim, "paid", &[MANAGER, who(agent), paid.get().into()]);
            }
            _ => {}
        }
    }

    pub(crate) fn end(self, memory: &Ledger) {
        self.out.state(Mode::Claim, &state(memory, self.task));
    }

    fn send(&mut self, to: u128, message: &Message) {
        match *message {
            Message::Award { epoch, .. } | Message::Go { epoch, .. } => {
                self.out.act("confirm", &[epoch.get().into(), to])
            }
            Message::ReportAck { epoch, ack: Ack::Accepted, .. } => {
                self.out.act("acknowledge", &[epoch.get().into(), to])
            }
            Message::ReportAck { ack: Ack::Stale, .. } | Message::Cancel { .. } => {}
            Message::Announce { .. }
            | Message::Bid { .. }
            | Message::Refuse { .. }
            | Message::Reject { .. } => {}
            Message::Claim { .. } | Message::Decline { .. } | Message::Report { .. } => {}
        }
    }
}

fn state(ledger: &Ledger, id: TaskId) -> [u128; 10] {
    let is_over = is_over(ledger, id).into();
    let Some(task) = ledger.task(id) else { return [MANAGER, 0, 0, NOBODY, 0, 0, 0, 0, is_over, 0] };
    let (agent, price) = task.award.map_or((NOBODY, 0), |award| (who(award.agent), award.price.get().into()));
    let [is_held, is_done] = [Phase::Awarded, Phase::Done].map(|phase| (task.phase == phase).into());
    [
        MANAGER,
        0,
        task.epoch.get().into(),
        agent,
        price,
        task.result.map_or(0, digest),
        is_held,
        is_done,
        is_over,
        0,
    ]
}

/// A task that the ledger has forgotten must not come back.
fn is_over(ledger: &Ledger, task: TaskId) -> bool {
    match ledger.task(task) {
        Some(known) => matches!(known.phase, Phase::Done | Phase::Cancelled | Phase::Unallocated(_)),
        None => {
            ledger.decide(Published, &Command::Create { task, terms: Terms::new(Money::default()) }).is_err()
        }
    }
}

fn who(agent: AgentId) -> u128 {
    node(agent.node())
}

fn digest(result: Digest) -> u128 {
    1 << u64::BITS | u128::from(result.get())
}
