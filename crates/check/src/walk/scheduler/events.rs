//! Finds an event of each kind that is possible now.

use althing::node::{NodeId, NodeSet};

use super::offers::Offer;
use super::{Moved, Scheduler};
use crate::base::dice::Dice;
use crate::faults::network::Network;
use crate::space::behaviour::Source;
use crate::space::live::{Alarm, Envelope};
use crate::space::opening::REWIND;
use crate::space::state::Action;
use crate::verify::declaration;
use crate::walk::weights::Kind;

/// After this many steps that only deadlines have caused, the space is asked whether time has stopped.
const DEADLINES_PER_AUDIT: usize = 8;

impl Scheduler<'_, '_> {
    pub(super) fn event_of(&mut self, kind: Kind, dice: &mut Dice) -> Moved {
        let (left, settings) = (self.run.left(), &self.run.space().settings);
        let is_monotone = settings.network == Network::Monotone;
        let up = self.run.up();
        match kind {
            Kind::Crash | Kind::Restart if !self.run.may_crash() => Ok(false),
            Kind::Restart if self.run.can_rewind() && !self.style.has_bursts() && dice.one_in(2) => {
                self.take(kind, REWIND, None)
            }
            Kind::Restart => {
                let mortal = self.run.space().nodes().iter().filter(|node| self.run.can_crash(*node));
                self.any(&mortal.collect::<Vec<_>>(), usize::MAX, dice, &mut Self::restart)
            }
            Kind::Crash => self.crash(dice),
            _ if !self.run.pressed().is_empty() => Ok(kind == Kind::Timer && self.deadline(dice)?),
            Kind::Message => Ok(dice.one_in(2) && self.acknowledge(dice)?
                || self.arrival(kind, false, Action::Step, dice)?
                || self.acknowledge(dice)?),
            Kind::Timer => Ok(settings.is_timed && self.style.waits(dice) && self.wait(dice)?
                || self.local(kind, (up, &[Source::Timer]), dice)?
                || settings.is_timed && self.wait(dice)?),
            Kind::Input => Ok(dice.one_in(2) && self.end_outage(dice)?
                || self.local(kind, (up, &[Source::Input, Source::Choice]), dice)?
                || self.end_outage(dice)?),
            Kind::Late => Ok(left.late_timers > 0 && self.local(kind, (up, &[Source::Late]), dice)?),
            Kind::Duplicate if is_monotone => self.arrival(kind, true, Action::Step, dice),
            Kind::Duplicate => Ok(self.link_fault(kind, dice)?
                || left.duplicates > 0 && self.arrival(kind, false, Action::Duplicate, dice)?),
            Kind::Lose | Kind::Cut if is_monotone => Ok(false),
            Kind::Lose => Ok(self.link_fault(kind, dice)?
                || left.losses > 0
                    && !settings.has_breaks
                    && self.arrival(kind, false, Action::Lose, dice)?),
            Kind::Cut if self.run.is_cut() || left.cuts == 0 || settings.nodes == 1 => Ok(false),
            // A cut is named by the side without the last node.
            Kind::Cut => {
                self.take(kind, Action::Cut(1 + dice.pick((1 << (settings.nodes - 1)) - 1) as u16), None)
            }
            Kind::Heal => Ok(self.run.is_cut() && self.take(kind, Action::Heal, None)?),
        }
    }

    /// Does something to a message that has arrived before, or to one that has not.
    fn arrival(
        &mut self,
        kind: Kind,
        has_arrived: bool,
        action: fn(u32) -> Action,
        dice: &mut Dice,
    ) -> Moved {
        let fits = |envelope: &&Envelope| {
            (envelope.has_arrived == has_arrived || self.is_thorough)
                && (kind == Kind::Message || !envelope.is_reset)
                && (kind == Kind::Lose || self.run.passes(envelope))
        };
        let mut messages: Vec<_> = self.run.envelopes().iter().filter(fits).map(|it| it.message).collect();
        // Most of the old ones no longer matter.
        if self.style.has_bursts() && kind != Kind::Lose && dice.one_in(2) {
            messages.drain(..messages.len().saturating_sub(2 * self.run.space().settings.nodes));
        }
        let tries = if self.is_thorough { usize::MAX } else { 1 };
        self.any(&messages, tries, dice, &mut |it, message, dice| {
            it.perform(kind, action(message), None, dice)
        })
    }

    fn link_fault(&mut self, kind: Kind, dice: &mut Dice) -> Moved {
        if !self.run.space().is_ordered() || !self.is_thorough && dice.one_in(3) {
            return Ok(false);
        }
        let mut faults = self.run.link_faults();
        faults.retain(|action| matches!(action, Action::Duplicate(_)) == (kind == Kind::Duplicate));
        self.any(&faults, usize::MAX, dice, &mut |it, action, dice| it.perform(kind, action, None, dice))
    }

    /// A timer or an input of one of these nodes.
    pub(super) fn local(&mut self, kind: Kind, among: (NodeSet, &[Source]), dice: &mut Dice) -> Moved {
        let style = self.style;
        let is_free = matches!(among.1, [Source::Timer | Source::Late | Source::Input, ..]);
        // A foreign node that tries a step in vain must replay its past.
        let is_careful = self.run.space().settings.is_by_past && !self.is_thorough;
        let congested = if is_careful { self.run.congested() } else { NodeSet::EMPTY };
        let admits = |offer: &Offer, salt| match offer.source {
            Source::EarlyTimer => style.is_hasty(offer),
            Source::Overdue | Source::Due => true,
            Source::Timer | Source::Late | Source::Input | Source::Choice => {
                !congested.contains(offer.node) && style.admits(offer, salt)
            }
        };
        // A step that has found its link full may fit later, although its node has not changed.
        let may_wait = self.run.space().is_ordered();
        let mut has_withdrawn = false;
        let mut has_moved = false;
        while !has_moved && let Some(offer) = self.offers.draw(self.run, among, admits, dice)? {
            let version = self.run.version(offer.node);
            has_moved = self.perform(kind, Action::Step(offer.stimulus), Some(offer.source), dice)?;
            let has_sent = self.run.has_sent();
            // What it has sent again may change other nodes, so it can begin a move although it is no action.
            let is_resent = !has_moved && has_sent && self.style.has_bursts() && !may_wait;
            if !has_moved && !is_resent {
                self.offers.withdraw(offer);
                has_withdrawn = true;
            }
            if is_free && !self.is_thorough && (has_moved || !may_wait) {
                // Most inputs that a node refuses, and many timers that only resend, will do the same next time.
                let limit = match self.run.version(offer.node) == version {
                    false => 0,
                    true if has_sent => 1,
                    true => 4,
                };
                self.offers.back_off(offer, limit);
            }
            has_moved |= is_resent;
        }
        if has_withdrawn && may_wait {
            self.offers.forget();
        }
        Ok(has_moved)
    }

    pub(super) fn acknowledge(&mut self, dice: &mut Dice) -> Moved {
        let writing = self.run.writing();
        Ok(!writing.is_empty() && self.local(Kind::Message, (writing, &[Source::Due]), dice)?)
    }

    pub(super) fn deadline(&mut self, dice: &mut Dice) -> Moved {
        let has_moved = self.local(Kind::Timer, (self.run.pressed(), &[Source::Overdue]), dice)?;
        self.deadlines = if self.run.pressed().is_empty() { 0 } else { self.deadlines + 1 };
        if !has_moved || self.deadlines == DEADLINES_PER_AUDIT {
            declaration::flaw_in(self.run.space(), &self.run.state()).map_err(|_| Alarm)?;
        }
        Ok(has_moved)
    }

    /// Lets time pass, at most until a timer is due or its node is in a hurry.
    fn wait(&mut self, dice: &mut Dice) -> Moved {
        let start = self.run.actions().len();
        for _ in 0..self.style.ticks(dice) {
            if !self.run.pressed().is_empty() || !self.take(Kind::Timer, Action::Tick, None)? {
                break;
            }
            let is_free = self.run.pressed().is_empty() && self.style.has_haste();
            if is_free && self.local(Kind::Timer, (self.run.up(), &[Source::EarlyTimer]), dice)? {
                break;
            }
        }
        Ok(self.run.actions().len() > start)
    }

    pub(super) fn end_outage(&mut self, dice: &mut Dice) -> Moved {
        let offline: Vec<_> = self.run.offline().iter().collect();
        self.any(&offline, usize::MAX, dice, &mut |it, node, _| {
            let has_moved = it.run.end_outage(node)?;
            it.count(Kind::Input, has_moved)
        })
    }

    /// A crash between two steps of a node, or within its start.
    pub(super) fn restart(&mut self, node: NodeId, dice: &mut Dice) -> Moved {
        let crashes = self.run.restarts(node);
        self.any(&crashes, usize::MAX, dice, &mut |it, crash, _| it.take(Kind::Restart, crash, None))
    }

    /// An event, in which or soon after which a crash interrupts a step.
    fn crash(&mut self, dice: &mut Dice) -> Moved {
        self.crash_in =
            Some(if self.style.has_bursts() { dice.pick(2 * self.run.space().settings.nodes) } else { 0 });
        let mut kinds = vec![Kind::Message, Kind::Timer, Kind::Input];
        // These faults are steps too. A loss is one if it breaks a connection.
        let has_breaks = self.run.space().settings.has_breaks;
        let faults = [Kind::Duplicate, Kind::Late].into_iter().chain(has_breaks.then_some(Kind::Lose));
        kinds.extend(faults.filter(|kind| self.style.weights.of(*kind) > 0 && dice.one_in(2)));
        let has_moved = self.any(&kinds, usize::MAX, dice, &mut Self::event_of)?;
        self.crash_in = self.crash_in.filter(|_| has_moved);
        Ok(has_moved)
    }

    /// The first action is the likeliest, because it is the one without a crash.
    pub(super) fn open(&mut self, dice: &mut Dice) -> Moved {
        let possible = self.run.enabled_in_opening();
        let action = if dice.one_in(2) { possible.first().copied() } else { dice.any_of(&possible) };
        let Some(action) = action else { return Ok(false) };
        self.take(Kind::in_opening(action), action, None)
    }
}
