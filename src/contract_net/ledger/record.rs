//! Every change to the record of a task. Nothing here can see another task, or an agent's account.

use core::num::NonZeroU32;

use crate::contract_net::ids::{AgentId, Epoch, Money, Round, TaskId};
use crate::contract_net::ledger::decide::reason;
use crate::contract_net::ledger::{Award, Command, Findings, NoAward, Phase, Task, UnallocatedReason};
use crate::contract_net::terms::Terms;

/// A change to a task that no command names. `waits` is the number of its dependencies that are not done.
#[derive(Clone, Copy)]
pub(crate) enum Amendment<'a> {
    DependencyDone,
    /// It depends on this task, directly or through others, and that has ended without a result.
    DependencyFailed(TaskId),
    /// Ends the award in force without using up a round.
    Revoke,
    /// Replaces the terms. This would end an award, so the task list refuses to edit a task that has one.
    Redefine {
        terms: &'a Terms,
        waits: u32,
    },
    /// Reopens a task that has ended without a result, with this many more rounds. Its epochs keep counting.
    Revive {
        rounds: u32,
        waits: u32,
    },
}

/// How a command has ended a task.
pub(crate) enum Ending {
    /// The agent is owed the price. With the published rules, every result is the first.
    Result {
        agent: AgentId,
        price: Money,
        is_first: bool,
    },
    NoResult,
}

impl Task {
    pub(super) fn new(terms: Terms, waits: u32) -> Self {
        Self {
            phase: first_phase(waits),
            round: Round::new(1),
            reserve: terms.reserve,
            epoch: Epoch::default(),
            award: None,
            result: None,
            terms,
        }
    }

    pub(super) fn reannounce(&mut self, why: NoAward) {
        self.reserve = self.next_reserve(why);
        self.round = self.next_round().unwrap_or(self.round);
    }

    pub(super) fn detach(&mut self) {
        self.terms.after.clear();
    }

    /// Applies a command that has passed the checks and leads to another phase.
    #[inline]
    pub(super) fn advance(&mut self, command: &Command, findings: Findings) -> Option<Ending> {
        match *command {
            Command::Award { task: _, round, epoch, agent, bid, price, bids } => {
                self.epoch = epoch;
                self.award = Some(Award { agent, round, bid, price, bids });
                self.phase = Phase::Awarded;
            }
            Command::Release { cause, .. } => match self.next_round() {
                Some(next) => {
                    self.round = next;
                    self.phase = Phase::Bidding;
                }
                None => self.phase = Phase::Unallocated(UnallocatedReason::Released(cause)),
            },
            Command::Accept { task: _, tenure, result } => {
                let price = self.award.map_or(Money::default(), |award| award.price);
                let is_first = self.phase != Phase::Done;
                self.result = Some(result);
                self.phase = Phase::Done;
                return Some(Ending::Result { agent: tenure.agent, price, is_first });
            }
            Command::Cancel { .. } => self.phase = Phase::Cancelled,
            Command::GiveUp { why, lowest, .. } => {
                self.phase = Phase::Unallocated(reason(why, lowest, findings.is_anybody_able));
            }
            Command::Create { .. }
            | Command::Reannounce { .. }
            | Command::Forget { .. }
            | Command::Detach { .. }
            | Command::ForgetAgent { .. }
            | Command::Join { .. }
            | Command::Leave { .. } => return None,
        }
        self.has_no_result().then_some(Ending::NoResult)
    }

    pub(super) fn admits(&self, amendment: Amendment<'_>) -> bool {
        match amendment {
            Amendment::DependencyDone => matches!(self.phase, Phase::Waiting { .. }),
            Amendment::DependencyFailed(_) => !self.phase.is_terminal(),
            Amendment::Revoke => self.phase == Phase::Awarded,
            Amendment::Redefine { .. } => true,
            // A task that is done would be paid a second time.
            Amendment::Revive { .. } => self.has_no_result(),
        }
    }

    /// Applies an amendment that the task admits.
    pub(super) fn amend(&mut self, amendment: Amendment<'_>) {
        match amendment {
            Amendment::DependencyDone => {
                if let Phase::Waiting { on } = self.phase {
                    self.phase = first_phase(on.saturating_sub(1));
                }
            }
            Amendment::DependencyFailed(cause) => {
                self.phase = Phase::Unallocated(UnallocatedReason::Dependency(cause))
            }
            Amendment::Revoke => self.phase = Phase::Bidding,
            Amendment::Redefine { terms, waits } => {
                self.terms = terms.clone();
                self.reserve = terms.reserve;
                if !self.phase.is_terminal() {
                    self.phase = first_phase(waits);
                }
            }
            Amendment::Revive { rounds, waits } => {
                if rounds > 0 {
                    self.terms.rounds =
                        NonZeroU32::MIN.saturating_add((rounds - 1).saturating_add(self.round.get()));
                    self.round = self.next_round().unwrap_or(self.round);
                }
                self.phase = first_phase(waits);
            }
        }
    }
}

fn first_phase(waits: u32) -> Phase {
    if waits == 0 { Phase::Bidding } else { Phase::Waiting { on: waits } }
}
