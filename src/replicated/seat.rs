//! The place of the machine: only a leader has it.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::mem;

use crate::machine::{Event, Machine, WriteOf};
use crate::node::NodeId;
use crate::outbox::Op;
use crate::raft::{self, Command, Commands, Index, Request};
use crate::replicated::message::{Incarnation, Input, Inputs, Message, Output, Timer};
use crate::replicated::refusal::Refusal;
use crate::replicated::replica::{Out, Replicable, Replicated};
use crate::replicated::rules::Rules;

/// A running machine, with the effects that wait.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Seat<M: Machine> {
    pub(super) machine: M,
    pub(super) incarnation: Incarnation,
    /// In the order in which they leave. Ascending in `until` and in `round`.
    waiting: VecDeque<Waiting<M>>,
    /// How many effects are in `waiting`.
    pub(super) count: usize,
}

/// Messages and outputs that leave together. They wait until everything up to the entry `until` is committed, and a majority
/// has answered the questions of this round.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Waiting<M: Machine> {
    until: Index,
    round: u64,
    effects: Vec<Op<M>>,
}

impl<M: Replicable, R: Rules> Replicated<M, R> {
    /// Begins or ends an incarnation, and releases the effects whose time has come.
    pub(super) fn update_seat(&mut self, out: &mut Out<M, R>) {
        let rules = self.config.rules;
        if self.seat.as_ref().is_some_and(|seat| !rules.may_go_on(&self.raft, seat.incarnation)) {
            self.end(out);
        }
        if !self.raft.is_leader() {
            self.latest = Incarnation::default();
        }
        if self.seat.is_none() && self.transfer().is_none() && rules.may_begin(&self.raft) {
            self.begin(out);
        }
        if self.seat.is_some() {
            self.ask_others(out);
            self.release(out);
        }
    }

    fn begin(&mut self, out: &mut Out<M, R>) {
        let commit = self.config.rules.begins_after(self.raft.commit());
        let Some(state) = self.state_after(commit) else { return };
        let incarnation = Incarnation { term: self.raft.term(), number: self.latest.number + 1 };
        self.latest = incarnation;
        out.output(Output::Begun(incarnation));
        let machine = M::restart(self.config.machine.clone(), state, &mut self.buffers.machine);
        self.seat = Some(Seat { machine, incarnation, waiting: VecDeque::new(), count: 0 });
        self.conclude(out);
    }

    fn end(&mut self, out: &mut Out<M, R>) {
        if let Some(seat) = self.seat.take() {
            out.output(Output::Ended(seat.incarnation));
        }
    }

    /// Lets the machine handle events, as one step.
    pub(super) fn run(&mut self, events: impl IntoIterator<Item = Event<M>>, out: &mut Out<M, R>) {
        if let Some(seat) = &mut self.seat {
            events.into_iter().for_each(|event| seat.machine.step(event, &mut self.buffers.machine));
        }
        self.conclude(out);
    }

    /// Handles the effects of a step: proposes the writes together, and keeps what must wait for them.
    fn conclude(&mut self, out: &mut Out<M, R>) {
        let Some(seat) = &mut self.seat else { return };
        let (writes, ops) = self.buffers.machine.split(out, |timer| Timer::Machine(seat.incarnation, timer));
        // Several writes are copied in one piece, and a single one needs no allocation.
        let commands: Commands<_> =
            if writes.len() > 1 { writes.split_off(0).into() } else { writes.pop().into_iter().collect() };
        if !ops.is_empty() {
            let (last, writes) = (self.raft.log().last().index, commands.len() as u64);
            let until = self.config.rules.effects_wait_for(last, writes);
            let round = if self.config.rules.must_ask(writes) {
                self.raft.leading().map_or(0, |leading| leading.reads().round() + 1)
            } else {
                seat.waiting.back().map_or(0, |before| before.round)
            };
            seat.count += ops.len();
            if seat.waiting.back().is_none_or(|last| (last.until, last.round) != (until, round)) {
                let effects = self.buffers.spare.pop().unwrap_or_default();
                seat.waiting.push_back(Waiting { until, round, effects });
            }
            // A swap spares copying the effects.
            match seat.waiting.back_mut() {
                Some(last) if last.effects.is_empty() => mem::swap(&mut last.effects, ops),
                Some(last) => last.effects.append(ops),
                None => {}
            }
        }
        self.propose(commands, out);
    }

    /// Asks the other servers whether they still follow this one, if an effect waits for that. Only one question is under
    /// way at a time. The next one serves everybody who has come in the meantime.
    fn ask_others(&mut self, out: &mut Out<M, R>) {
        let needed = self.seat.as_ref().and_then(|seat| seat.waiting.back()).map_or(0, |last| last.round);
        if let Some(leading) = self.raft.leading()
            && needed > leading.reads().round()
            && leading.reads().oldest().is_none()
        {
            self.replicate(Event::Input(raft::Input::Read(needed)), out);
        }
    }

    /// The latest round of questions that a majority has answered.
    fn answered(&self) -> u64 {
        let reads = self.raft.leading().map(|leading| leading.reads());
        reads.map_or(0, |reads| reads.oldest().map_or(reads.round(), |under_way| under_way - 1))
    }

    /// Appends entries to the log. If the server refuses them, the machine has gone on from a state that will never
    /// be committed, so its incarnation ends.
    fn propose(&mut self, commands: Commands<WriteOf<M>>, out: &mut Out<M, R>) {
        if commands.is_empty() {
            return;
        }
        let largest = commands.iter().map(Command::bytes).max().unwrap_or(0);
        if largest > self.config.limits.write_bytes.max(1) {
            self.refuse(Request::Proposal, Refusal::LargeWrite(largest), out);
            return self.end(out);
        }
        let last = self.raft.log().last().index.plus(commands.len() as u64);
        self.replicate(Event::Input(raft::Input::Propose(commands)), out);
        if self.raft.log().last().index < last {
            self.end(out);
        }
    }

    /// Releases the effects that have waited long enough.
    fn release(&mut self, out: &mut Out<M, R>) {
        let (commit, answered) = (self.raft.commit(), self.answered());
        let Some(seat) = &mut self.seat else { return };
        let may_leave = |it: &mut Waiting<M>| it.until <= commit && it.round <= answered;
        while let Some(Waiting { mut effects, .. }) = seat.waiting.pop_front_if(may_leave) {
            seat.count -= effects.len();
            out.append(&mut effects, Message::Machine, Output::Machine);
            self.buffers.keep(effects);
        }
    }

    /// The server to which the leadership is being transferred.
    fn transfer(&self) -> Option<NodeId> {
        self.raft.leading().and_then(|leading| leading.transfer())
    }
}

/// What the machine is asked.
impl<M: Replicable, R: Rules> Replicated<M, R> {
    pub(super) fn ask(&mut self, inputs: Inputs<M::Input>, out: &mut Out<M, R>) {
        match self.reason_against_step() {
            Some(why) => out.output(Output::Returned(inputs, why)),
            // The iterator of a `Vec` is faster.
            None if inputs.spilled() => self.run(inputs.into_vec().into_iter().map(Event::Input), out),
            None => self.run(inputs.into_iter().map(Event::Input), out),
        }
    }

    /// A timer of the machine has expired. During a transfer it runs again: without it, the machine might wait for
    /// ever.
    pub(super) fn expire(&mut self, of: Incarnation, timer: M::Timer, out: &mut Out<M, R>) {
        if self.may_expire(of) {
            self.run([Event::Timer(timer)], out);
        } else if self.counts(of) {
            out.arm(Timer::Machine(of, timer));
        }
    }

    /// Whether the machine would handle this event now. Otherwise, the event is not for the machine, or the replica
    /// refuses or ignores it.
    pub fn handles(&self, event: &Event<Self>) -> bool {
        match event {
            Event::Message { message: Message::Machine(_), .. } | Event::Input(Input::Machine(_)) => {
                self.reason_against_step().is_none()
            }
            Event::Timer(Timer::Machine(of, _)) => self.may_expire(*of),
            Event::Message { .. } | Event::Input(_) | Event::Timer(_) => false,
        }
    }

    /// Whether the machine handles the expiry of this incarnation's timers now. However much is waiting, there is room
    /// for the few timers.
    fn may_expire(&self, of: Incarnation) -> bool {
        self.counts(of) && matches!(self.reason_against_step(), None | Some(Refusal::Busy))
    }

    fn counts(&self, of: Incarnation) -> bool {
        self.seat.as_ref().is_some_and(|seat| self.config.rules.timer_counts(of, seat.incarnation))
    }

    /// Why the machine takes no steps now.
    pub(super) fn reason_against_step(&self) -> Option<Refusal> {
        if !self.raft.is_leader() {
            return Some(raft::Refusal::NotLeader { leader: self.raft.leader() }.into());
        }
        if let Some(to) = self.transfer() {
            return Some(raft::Refusal::Transferring { to }.into());
        }
        let Some(seat) = &self.seat else { return Some(raft::Refusal::NotReady.into()) };
        let (limits, commit, last) = (self.config.limits, self.raft.commit(), self.raft.log().last().index);
        let waiting = last.beyond(commit).saturating_add(seat.count as u64);
        // Adding up the bytes takes time for each waiting entry, so it is skipped if they have no limit.
        let limits_bytes = limits.waiting_bytes != u64::MAX;
        let is_busy = waiting >= limits.waiting.max(1)
            || limits_bytes && self.raft.log().bytes(commit, last) >= limits.waiting_bytes.max(1);
        is_busy.then_some(Refusal::Busy)
    }
}

#[cfg(test)]
mod tests {
    use crate::outbox::{Op, Outbox, Writes};
    use crate::raft::{Ballot, Index, Output, Raft, Term, Timer, Write};

    /// A machine may replace the outbox that its replica hands to it.
    #[test]
    fn an_ordinary_outbox_is_split_like_an_inner_one() {
        let writes = [1, 2, 3].map(|term| Write::Ballot(Ballot { term: Term::new(term), vote: None }));
        let outputs = [1, 2].map(|index| Output::Committed(Index::new(index)));
        for mut out in [Outbox::<Raft<u8>>::inner(), Outbox::new()] {
            out.write(writes[0].clone());
            out.output(outputs[0]);
            out.arm(Timer::Lease);
            out.write(writes[1].clone());
            out.output(outputs[1]);
            out.write_behind(writes[2].clone());
            let mut timers = Outbox::<Raft<u8>>::new();
            let (written, effects) = out.split(&mut timers, |timer| timer);
            assert_eq!(*written, writes);
            assert_eq!(*effects, outputs.map(Op::Output));
            assert!(timers.drain().eq([Op::Arm(Timer::Lease)]));
        }
    }
}
