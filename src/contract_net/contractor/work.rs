//! Handles an award, from its arrival to its report (state table, contractor, Held to Reporting).

use crate::contract_net::contractor::{Contractor, Output, Promise, Timer, Write};
use crate::contract_net::ids::{Claim, Epoch, TaskId};
use crate::contract_net::message::{Ack, Message, Outcome};
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::{BidTerms, Moment, Rules};
use crate::outbox::Effects;
use crate::relabel::Relabel;

/// An award that the contractor holds or works on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Work {
    /// The epoch of the award. It equals the fence of the task unless `stopping` is true.
    pub epoch: Epoch,
    /// Whether the host was told to start. Published rules: `executing == granted.is_some()`.
    pub executing: bool,
    /// The latest granted claim. Its lease is running; when it expires, the work must stop.
    pub granted: Option<Claim>,
    /// The claim that is not granted yet. Its lease is running, and it is later than `granted`.
    pub pending: Option<Claim>,
    /// The latest claim that was sent.
    pub latest: Claim,
    /// Whether the host was told to stop and has not confirmed it. Until it does, the slot stays occupied,
    /// `executing` is false, and `granted` and `pending` are `None`. The fence may already be later than
    /// `epoch`.
    pub stopping: bool,
}

impl Work {
    const fn held(epoch: Epoch, start: u32) -> Self {
        let latest = Claim { start, number: 0 };
        Self { epoch, executing: false, granted: None, pending: None, latest, stopping: false }
    }
}

impl<R: Rules> Contractor<R> {
    /// Handles an Award. Takes it if its epoch is above the fence, the bid has not expired, and a slot is
    /// free. First writes the new fence, then claims the award. Without such a bid, declines it. An old award gets
    /// the old answer again.
    pub(super) fn answer_award(
        &mut self,
        task: TaskId,
        epoch: Epoch,
        award: BidTerms,
        out: &mut impl Effects<Self>,
    ) {
        let (rules, fence) = (self.rules(), self.promises.fence(task));
        if !rules.may_hold(epoch, fence) {
            return self.answer_old_award(task, epoch, fence, out);
        }

        let call = self.calls.get(task).copied();
        let bid_stands = rules.bid_stands(call.and_then(|call| call.bid_terms()), award);
        if bid_stands && !self.has_slot() && self.works.get(task).is_none() {
            // The manager counted a free slot, so it has ended another award, and that work will stop soon. Until then,
            // the manager resends this award. Declining it would cost the task a round.
            return;
        }

        self.settle_earlier_award(task, fence, out);
        let is_stopping = self.works.get(task).is_some();
        if is_stopping || !bid_stands {
            self.forget_call(task, out);
            return self.decline_award(task, epoch, out);
        }
        let idempotent = call.is_some_and(|call| call.idempotent);
        self.promises.record(Write::Hold { task, epoch, idempotent }, out);
        self.works.insert(task, Work::held(epoch, 0));
        if rules.starts(Moment::Award) {
            self.start_work(task, out);
        }
        self.send_claim(task, out);
    }

    /// Abandons an earlier award. The manager has already released it, or there would be no later one.
    fn settle_earlier_award(&mut self, task: TaskId, fence: Epoch, out: &mut impl Effects<Self>) {
        self.stop_work(task, out);
        if self.promises.get(task).is_some_and(|it| it.outcome.is_some() && !it.settled) {
            out.disarm(Timer::Report(task));
            out.output(Output::Settled { task, epoch: fence, ack: Ack::Stale });
        }
    }

    /// Declines an award, and makes that durable first. Without the write, this could happen: the award
    /// arrives again after a new bid with the same number, and the contractor takes it. But the manager has
    /// received the decline and awarded the task to another agent, so both work on it.
    fn decline_award(&mut self, task: TaskId, epoch: Epoch, out: &mut impl Effects<Self>) {
        self.promises.record(Write::Decline { task, epoch }, out);
        self.tell_manager(Message::Decline { task, epoch }, out);
    }

    fn answer_old_award(&mut self, task: TaskId, epoch: Epoch, fence: Epoch, out: &mut impl Effects<Self>) {
        let promise = self.promises.get(task).filter(|_| epoch == fence);
        let Some(&Promise { outcome, settled, .. }) = promise else {
            return out.output(Output::Refused(Refusal::Epoch { task, said: epoch, fence }));
        };
        match outcome {
            Some(outcome) => self.tell_manager(Message::Report { task, epoch, outcome }, out),
            None if settled => self.tell_manager(Message::Decline { task, epoch }, out),
            None => {} // The contractor holds the award, and claims it regularly.
        }
    }

    /// Resumes an award after a restart. New claims have new numbers, so that the grant of a claim from
    /// before the crash is not taken for one of theirs.
    pub(super) fn resume_after_restart(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        self.promises.record(Write::Resume(task), out);
        if let Some(promise) = self.promises.get(task) {
            self.works.insert(task, Work::held(promise.fence, promise.start));
            self.send_claim(task, out);
        }
    }

    /// Arms the lease timer and then sends a new claim. If an earlier claim is still pending, repeats that
    /// one instead, and its lease keeps running.
    pub(super) fn send_claim(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let rules = self.rules();
        let Some(work) = self.works.get_mut(task).filter(|work| !work.stopping) else { return };
        let claim = match work.pending {
            Some(pending) => pending,
            None => {
                let Some(next) = work.latest.next() else {
                    return out.output(Output::Refused(Refusal::NoClaims(task)));
                };
                (work.latest, work.pending) = (next, Some(next));
                if rules.lease_begins(Moment::Claim) {
                    out.arm(Timer::Lease(task, next));
                }
                next
            }
        };
        let epoch = work.epoch;
        out.arm(Timer::Claim(task));
        self.tell_manager(Message::Claim { task, epoch, claim }, out);
    }

    /// Handles a Go: the contractor may work until the lease of the granted claim expires.
    pub(super) fn work_under_grant(
        &mut self,
        task: TaskId,
        epoch: Epoch,
        claim: Claim,
        out: &mut impl Effects<Self>,
    ) {
        let rules = self.rules();
        let Some(work) = self.works.get_mut(task).filter(|work| work.epoch == epoch && !work.stopping) else {
            return out.output(Output::Refused(Refusal::NotAtWork { task, epoch }));
        };
        if work.granted == Some(claim) {
            return; // The grant arrived twice.
        }
        if !rules.go_counts(claim, work.pending) {
            return out.output(Output::Refused(Refusal::LeaseExpired { task, claim }));
        }
        if let Some(earlier) = work.granted.replace(claim) {
            out.disarm(Timer::Lease(task, earlier));
        }
        work.pending = work.pending.filter(|pending| *pending != claim);
        if rules.lease_begins(Moment::Go) {
            out.arm(Timer::Lease(task, claim));
        }
        if rules.starts(Moment::Go) && !work.executing {
            self.start_work(task, out);
        }
    }

    fn start_work(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        if let Some(work) = self.works.get_mut(task) {
            work.executing = true;
            out.output(Output::Start { task, epoch: work.epoch });
        }
    }

    /// Handles the end of a lease. If it belongs to the granted claim, the work must stop, and has failed.
    /// The failure is reported only after the host has stopped, because the manager then awards the task to
    /// another agent.
    pub(super) fn lease_runs_out(&mut self, task: TaskId, claim: Claim, out: &mut impl Effects<Self>) {
        let Some(work) = self.works.get_mut(task) else { return };
        if work.pending == Some(claim) {
            work.pending = None;
        } else if work.granted == Some(claim) {
            self.stop_work(task, out);
        }
    }

    /// Handles a host that has finished or stopped. A host may fail before it was told to start, but it
    /// cannot succeed. If the award is already over, there is nothing to report.
    pub(super) fn finish_work(
        &mut self,
        task: TaskId,
        epoch: Epoch,
        outcome: Outcome,
        out: &mut impl Effects<Self>,
    ) {
        let can_end = |executing: bool| match outcome {
            Outcome::Done(_) => executing,
            Outcome::Failed => true,
        };
        match self.works.get_mut(task) {
            Some(work) if work.epoch == epoch && can_end(work.executing) => {
                if work.stopping {
                    self.works.remove(task);
                } else {
                    work.executing = false; // The host has already stopped.
                    self.stop_work(task, out);
                }
                if self.promises.get(task).is_some_and(|it| it.fence == epoch && !it.settled) {
                    self.record_outcome(task, outcome, out);
                }
            }
            Some(_) | None => out.output(Output::Refused(Refusal::NotAtWork { task, epoch })),
        }
    }

    /// Makes the outcome durable, then reports it.
    pub(super) fn record_outcome(&mut self, task: TaskId, outcome: Outcome, out: &mut impl Effects<Self>) {
        self.promises.record(Write::Finish { task, outcome }, out);
        self.send_report(task, out);
    }

    /// Sends the report and arms the timer that repeats it.
    pub(super) fn send_report(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let Some(promise) = self.promises.get(task).filter(|promise| !promise.settled) else { return };
        let Some(outcome) = promise.outcome else { return };
        self.tell_manager(Message::Report { task, epoch: promise.fence, outcome }, out);
        out.arm(Timer::Report(task));
    }

    /// Handles a ReportAck or a Cancel: there is nothing left to do for this award.
    pub(super) fn settle(&mut self, task: TaskId, epoch: Epoch, ack: Ack, out: &mut impl Effects<Self>) {
        let fence = self.promises.fence(task);
        let open = self.promises.get(task).filter(|it| it.fence == epoch && !it.settled);
        let Some(promise) = open else {
            if epoch != fence {
                out.output(Output::Refused(Refusal::Epoch { task, said: epoch, fence }));
            }
            return; // The award was settled before.
        };
        let has_result = matches!(promise.outcome, Some(Outcome::Done(_)));
        if ack == Ack::Accepted && !has_result {
            return out.output(Output::Refused(Refusal::NotDone { task, epoch }));
        }
        // Without a result, the contractor knows that it is not paid, even if the manager has forgotten the task.
        let ack = if has_result { ack } else { Ack::Stale };

        let reported = promise.outcome.is_some();
        self.promises.record(Write::Settle(task), out);
        self.stop_work(task, out);
        if reported {
            out.disarm(Timer::Report(task));
        }
        out.output(Output::Settled { task, epoch, ack });
    }

    /// Stops the timers of an award. If the host is working on it, tells it to stop; the slot is free only
    /// after it has (`WithinCapacity`).
    fn stop_work(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let Some(&work) = self.works.get(task).filter(|work| !work.stopping) else { return };
        out.disarm(Timer::Claim(task));
        for claim in [work.granted, work.pending].into_iter().flatten() {
            out.disarm(Timer::Lease(task, claim));
        }
        if work.executing {
            let stopping = Work { stopping: true, ..Work::held(work.epoch, work.latest.start) };
            self.works.insert(task, stopping);
            out.output(Output::Stop { task, epoch: work.epoch });
        } else {
            self.works.remove(task);
        }
    }
}
