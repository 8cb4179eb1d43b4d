//! What the hosts of a contract net have seen: which awards are in force, who works under them, and which tasks are paid for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use althing::contract_net::participant::{Disk, Input, Output, Participant, Timer};
use althing::contract_net::{Claim, Epoch, LowestCost, Message, Outcome, Phase, Rules, TaskId, Tenure};
use althing::contract_net::{contractor, ledger, manager};
use althing::{Event, NodeId, Op};

use super::leases::{Lease, Leases};

/// What the hosts have seen.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct History {
    /// Every award that the manager has sent.
    awards: BTreeMap<Award, Status>,
    /// The work that a contractor has told its host to start, and that has not finished, failed or crashed.
    running: BTreeMap<Award, Order>,
    leases: Leases,
    /// The things that each task touches, according to the host that created it.
    touches: BTreeSet<(TaskId, Arc<str>)>,
    /// The tasks whose result the manager has passed to its host.
    pub(super) paid: BTreeSet<TaskId>,
    pub(super) paid_twice: bool,
    pub(super) worked_without_award: bool,
    pub(super) released_early: bool,
    pub(super) sent_unsynced_award: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Award {
    pub(super) task: TaskId,
    pub(super) epoch: Epoch,
    pub(super) holder: NodeId,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Status {
    /// The award is in force until the manager's lease for this claim expires. `None` means that the award has ended.
    lease: Option<Claim>,
    /// The manager has sent `Go`.
    is_granted: bool,
    /// The holder has sent `Decline` or `Report`.
    is_returned: bool,
    /// The manager has told the holder that the task is cancelled.
    is_cancelled: bool,
    /// The manager's latest lease is its timer `Stopping`, so the award ends when that expires.
    is_stopping: bool,
}

/// What a contractor has last told its host about some work.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Order {
    Start,
    Stop,
}

/// Queries for the properties.
impl History {
    pub(super) fn ever_sent(&self) -> impl Iterator<Item = &Award> + Clone {
        self.awards.keys()
    }

    pub(super) fn in_force(&self) -> impl Iterator<Item = &Award> + Clone {
        self.awards.iter().filter(|(_, status)| status.lease.is_some()).map(|(award, _)| award)
    }

    /// The awards under which a worker may still touch its task's things. A holder that returns its award has stopped,
    /// unless the task is cancelled: it then declines a repeated award while its work is still stopping.
    pub(super) fn using_things(&self) -> impl Iterator<Item = &Award> + Clone {
        self.in_force().filter(|award| !self.awards[award].is_returned || self.is_cancelled(award))
    }

    pub(super) fn share_a_thing(&self, task: TaskId, other: TaskId) -> bool {
        self.touches
            .iter()
            .any(|(user, thing)| *user == task && self.touches.contains(&(other, thing.clone())))
    }

    pub(super) fn is_cancelled(&self, award: &Award) -> bool {
        self.awards[award].is_cancelled
    }

    pub(super) fn running(&self) -> impl Iterator<Item = &Award> {
        self.running.keys()
    }

    pub(super) fn is_stopping_work(&self) -> bool {
        self.running.values().any(|&order| order == Order::Stop)
    }

    /// The running work that was not told to stop, and has no lease that will end before the manager's.
    pub(super) fn without_lease(&self) -> impl Iterator<Item = &Award> {
        self.running().filter(|award| {
            self.running[award] == Order::Start && !self.leases.cover(award.holder, award.task)
        })
    }
}

/// Recording operations, events and crashes.
impl History {
    pub(super) fn observe_op<R: Rules>(
        &mut self,
        id: NodeId,
        op: &Op<Participant<LowestCost, R>>,
        disk: &Disk,
    ) {
        match *op {
            // Until the holder claims its award, the lease runs under the default claim.
            Op::Send { to, message: Message::Award { task, epoch, .. } } => {
                self.put_in_force(Award { task, epoch, holder: to }, Claim::default(), disk);
            }
            // `Go` tells the holder that it may work, so it brings even an ended award back into force.
            Op::Send { to, message: Message::Go { task, epoch, claim } } => {
                let status = self.put_in_force(Award { task, epoch, holder: to }, claim, disk);
                status.is_granted = true;
            }
            Op::Send {
                to,
                message: Message::Cancel { task, epoch } | Message::ReportAck { task, epoch, .. },
            } => {
                if let Some(status) = self.awards.get_mut(&Award { task, epoch, holder: to }) {
                    status.is_cancelled |= match disk.ledger.task(task) {
                        Some(record) => record.phase == Phase::Cancelled,
                        // The task is forgotten. Only a cancellation can have ended it while its holder still had it.
                        None => status.lease.is_some() && !status.is_returned,
                    };
                }
            }
            // A lease that begins now outlasts all earlier ones, even if a restart has reset its claim.
            Op::Arm(Timer::Manager(manager::Timer::Lease(task, epoch, claim))) => {
                for (award, status) in in_force_under(&mut self.awards, task, epoch) {
                    status.lease = Some(claim);
                    self.leases.back(Lease { holder: award.holder, task, claim });
                }
            }
            Op::Arm(Timer::Manager(manager::Timer::Stopping(task))) => {
                for (award, status) in &mut self.awards {
                    status.is_stopping |= award.task == task;
                }
            }
            Op::Output(Output::Manager(manager::Output::Happened(change))) => self.observe_change(change),

            Op::Arm(Timer::Contractor(contractor::Timer::Lease(task, claim))) => {
                self.leases.begin(Lease { holder: id, task, claim });
            }
            Op::Disarm(Timer::Contractor(contractor::Timer::Lease(task, claim))) => {
                self.leases.end(Lease { holder: id, task, claim });
            }
            Op::Output(Output::Contractor(contractor::Output::Start { task, epoch })) => {
                self.start_work(Award { task, epoch, holder: id });
            }
            Op::Output(Output::Contractor(contractor::Output::Stop { task, epoch })) => {
                if let Some(order) = self.running.get_mut(&Award { task, epoch, holder: id }) {
                    *order = Order::Stop;
                }
            }
            Op::Send {
                message: Message::Decline { task, epoch } | Message::Report { task, epoch, .. },
                ..
            } => {
                self.return_award(Award { task, epoch, holder: id });
            }
            _ => {}
        }
    }

    pub(super) fn observe_event<R: Rules>(&mut self, id: NodeId, event: &Event<Participant<LowestCost, R>>) {
        match *event {
            Event::Input(Input::Manager(manager::Input::Create { task, ref terms })) => {
                self.touches.extend(terms.touches.iter().map(|thing| (task, thing.clone())));
            }
            Event::Timer(Timer::Manager(manager::Timer::Lease(task, epoch, claim))) => {
                for (_, status) in in_force_under(&mut self.awards, task, epoch) {
                    if status.lease == Some(claim) {
                        status.lease = None;
                    }
                }
            }
            Event::Timer(Timer::Manager(manager::Timer::Stopping(task))) => {
                for (award, status) in &mut self.awards {
                    if award.task == task && status.is_stopping {
                        status.lease = None;
                    }
                }
            }
            Event::Message { from, message: Message::Decline { task, epoch } }
            | Event::Message { from, message: Message::Report { task, epoch, outcome: Outcome::Failed } } => {
                if let Some(status) = self.awards.get_mut(&Award { task, epoch, holder: from })
                    && !status.is_cancelled
                {
                    status.lease = None;
                }
            }

            Event::Timer(Timer::Contractor(contractor::Timer::Lease(task, claim))) => {
                self.leases.end(Lease { holder: id, task, claim });
            }
            Event::Input(Input::Contractor(
                contractor::Input::Finished { task, epoch, .. } | contractor::Input::Failed { task, epoch },
            )) => {
                self.running.remove(&Award { task, epoch, holder: id });
            }
            _ => {}
        }
    }

    /// A host stops all its work before it restarts.
    pub(super) fn observe_crash(&mut self, id: NodeId) {
        self.running.retain(|award, _| award.holder != id);
        self.leases.end_all_of(id);
    }

    fn observe_change(&mut self, change: ledger::Event) {
        match change {
            ledger::Event::Released { task, .. } => {
                let is_in_force = self.in_force().any(|award| award.task == task);
                self.released_early |= is_in_force;
            }
            ledger::Event::Accepted { task, .. } => {
                let is_first = self.paid.insert(task);
                self.paid_twice |= !is_first;
            }
            _ => {}
        }
    }

    fn put_in_force(&mut self, award: Award, claim: Claim, disk: &Disk) -> &mut Status {
        let synced = disk.ledger.task(award.task).and_then(|record| record.tenure());
        self.sent_unsynced_award |= synced != Some(Tenure { epoch: award.epoch, agent: award.holder.into() });

        // The answer to an old claim does not shorten the lease of a newer one.
        let status = self.awards.entry(award).or_default();
        status.lease = status.lease.max(Some(claim));
        // The holder's lease may now outlast a timer `Stopping` that already runs.
        status.is_stopping = false;
        status
    }

    /// This ignores the lease, because without clocks, the manager's lease can expire while `Go` is in flight.
    fn start_work(&mut self, award: Award) {
        let may_start =
            self.awards.get(&award).is_some_and(|status| status.is_granted && !status.is_returned);
        self.worked_without_award |= !may_start;
        self.running.insert(award, Order::Start);
    }

    fn return_award(&mut self, award: Award) {
        let Some(status) = self.awards.get_mut(&award) else { return };
        status.is_returned = true;

        // The manager may pass the task on at once, so the work must have stopped.
        let frees_task = status.lease.is_some() && !status.is_cancelled;
        self.worked_without_award |= frees_task && self.running.contains_key(&award);
    }
}

/// The awards in force for this task and epoch. There are several if a buggy manager reuses an epoch.
fn in_force_under(
    awards: &mut BTreeMap<Award, Status>,
    task: TaskId,
    epoch: Epoch,
) -> impl Iterator<Item = (&Award, &mut Status)> {
    awards
        .iter_mut()
        .filter(move |(award, status)| award.task == task && award.epoch == epoch && status.lease.is_some())
}
