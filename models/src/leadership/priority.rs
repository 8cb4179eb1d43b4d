//! A preferred leader. `NoOverlap` says that a step-down for a higher priority is safe, and the invariant here says when it comes.

use althing::Event;
use althing::observe::Step;
use althing::raft::election;
use althing::raft::leadership::{Leadership, Message, Rules, Timer};

use super::mutants::{Broken, Mutant};
use super::voter::Voter;
use super::{Bounds, TWO};
use crate::effects::event;

/// The wait that the manual promises, in election timeouts.
const WAIT: u8 = 10;

/// For how long a winner has heard a volunteer with a priority, by its events alone.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Streak {
    timeouts: u8,
    is_heard: bool,
}

impl Streak {
    pub(super) fn is_long_enough(self) -> bool {
        self.timeouts == WAIT
    }

    pub(super) fn follow<R: Rules>(&mut self, event: &Event<Leadership<R>>, after: &Leadership<R>) {
        match *event {
            _ if !after.election().is_leader() => *self = Self::default(),
            Event::Message { message: Message::VolunteerWithPriority(term, _), .. } => {
                self.is_heard |= term == after.election().term();
            }
            Event::Timer(Timer::Election(election::Timer::Quorum)) => {
                let timeouts = if self.is_heard { WAIT.min(self.timeouts + 1) } else { 0 };
                *self = Self { timeouts, is_heard: false };
            }
            _ => {}
        }
    }
}

/// A winner steps down at a volunteer's message if and only if that one has a higher priority, and has volunteered for long enough.
pub(super) fn steps_down_for_priority<R: Rules>(step: &Step<'_, Voter<R>>, bounds: Bounds) -> bool {
    let Step { before, after, .. } = step;
    let Some(&Event::Message { from, message: Message::VolunteerWithPriority(term, _) }) = event(step) else {
        return true;
    };
    let is_due = term == before.term()
        && bounds.priority(from) > bounds.priority(step.node)
        && before.streak.is_long_enough();
    !before.has_won() || after.has_won() != is_due
}

/// Server 0 has a lease, and server 1 volunteers.
const PREFERRED: Bounds = Bounds { priorities: 2, fast: 2, resigns: true, heartbeats: 0, ..TWO };
const EQUAL: Bounds = Bounds { priorities: 1, terms: 1, ..PREFERRED };

pub(super) const PROFILES: &[(&str, Bounds)] = &[("priorities", PREFERRED), ("equal-priorities", EQUAL)];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "leader-yields-to-equals",
        "a leader steps down for a candidate with its own priority (outranks)",
        Broken::Outranks,
        "StepsDownForPriority",
        EQUAL,
    ),
    Mutant::of_rules(
        "leader-yields-at-once",
        "a leader steps down for a preferred candidate without a wait (is_steady)",
        Broken::IsSteady,
        "StepsDownForPriority",
        PREFERRED,
    ),
];
