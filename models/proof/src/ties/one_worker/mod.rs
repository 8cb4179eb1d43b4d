//! Ties `Contractor` and `Manager` to `spec/one-worker.lisp`. Each task is judged by itself.
//!
//! This file has what both ties share: the locals of the specification, and the facts that messages stand for.
//!
//! Conditions here often use `&` and `|` in place of `&&` and `||`, because each branch would multiply the harness's paths.

pub(crate) mod contractor;
pub(crate) mod manager;

use althing::NodeId;
use althing::contract_net::{AwardRule, Claim, Message, Participant, TaskId};
use althing::observe::Step;

use crate::ties::{Mode, Recorder, node};

/// Records what an explored step means for this task.
pub(crate) fn step<A: AwardRule>(step: &Step<'_, Participant<A>>, task: TaskId, out: &mut impl Recorder) {
    match (step.before, step.after) {
        (Participant::Manager(before), Participant::Manager(after)) => {
            manager::step(step, before, after, task, out)
        }
        (Participant::Contractor(before), Participant::Contractor(after)) => {
            contractor::step(step, before, after, task, out)
        }
        _ => panic!("a participant has changed its role"),
    }
}

/// Each node of the specification has the locals of both machines. Those of the other machine stay as they are at first.
#[derive(Default)]
struct Locals {
    fence: u128,
    limit: u128,
    is_open: bool,
    latest: u128,
    pending: u128,
    held: u128,
    working: u128,
    epoch: u128,
    holder: Option<NodeId>,
    is_closed: bool,
    running: u128,
    life: u128,
}

impl Locals {
    fn record(self, mode: Mode, me: u128, out: &mut impl Recorder) {
        let no_voters = 0;
        let values = [
            me,
            no_voters,
            self.fence,
            self.limit,
            self.is_open.into(),
            self.latest,
            self.pending,
            self.held,
            self.working,
            self.epoch,
            node(self.holder),
            self.is_closed.into(),
            self.running,
            self.life,
        ];
        out.state(mode, &values);
    }
}

/// Records what a message between this contractor and its manager says about the judged task.
fn message_facts(mode: Mode, judged: TaskId, contractor: NodeId, message: Message, out: &mut impl Recorder) {
    let contractor = node(contractor);
    match message {
        Message::Award { task, epoch, .. } if task == judged => {
            out.fact(mode, "awarded", &[contractor, epoch.get().into()]);
        }
        Message::Claim { task, epoch, claim } if task == judged => {
            out.fact(mode, "awarded", &[contractor, epoch.get().into()]);
            out.fact(mode, "asked", &[contractor, epoch.get().into(), rank(claim)]);
        }
        Message::Go { task, epoch, claim } if task == judged => {
            out.fact(mode, "granted", &[contractor, epoch.get().into(), rank(claim)]);
        }
        Message::Decline { task, epoch }
        | Message::Report { task, epoch, .. }
        | Message::ReportAck { task, epoch, .. }
        | Message::Cancel { task, epoch }
            if task == judged =>
        {
            out.fact(mode, "awarded", &[contractor, epoch.get().into()]);
            out.fact(mode, "ended", &[contractor, epoch.get().into()]);
        }
        // The receiver may rely on nothing in any other message.
        _ => {}
    }
}

/// A claim as a number. Later claims have higher numbers, and 0 is the specification's `no-claim`.
pub(crate) fn rank(claim: impl Into<Option<Claim>>) -> u128 {
    let Claim { start, number } = claim.into().unwrap_or_default();
    (u64::from(start) << u32::BITS | u64::from(number)).into()
}
