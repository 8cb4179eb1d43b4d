//! The laws of parts, on generated pairs of machines that crash between any two operations.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use allocation_counter::measure;
use althing::part::OneOf2;
use althing::{Durable, Event, Machine, Op, Outbox};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::pair::{Pair, Timer};
use super::scripted::{
    Act, HERE, LEVELS, Log, Note, Reaction, Script, Scripted, Scripts, Side, THERE, any_acts, any_reaction,
    any_scripts,
};
use super::twin::Twin;

#[derive(Clone, Debug)]
enum Cause {
    Event(Event<Pair>),
    /// Any timer that has been armed since the restart expires, even if it has been stopped.
    Expiry(Index),
}

#[derive(Clone, Debug)]
struct Crash {
    performed_ops: Index,
    surviving_writes: Index,
}

/// A host that runs `Pair`, compares it with the naive `Twin`, and checks the module's guarantees after each step.
struct Host {
    scripts: Scripts,
    pair: Pair,
    twin: Twin,
    out: Outbox<Pair>,
    disk: (Log, Log),
    unsynced: Vec<OneOf2<u32, u32>>,
    timers: BTreeSet<Timer>,
    ever_armed: Vec<Timer>,
}

impl Host {
    fn restart(scripts: Scripts, disk: (Log, Log)) -> Self {
        let mut out = Outbox::new();
        Self {
            pair: Pair::restart(scripts.clone(), disk, &mut out),
            twin: Twin::restart(scripts.clone(), disk),
            scripts,
            out,
            disk,
            unsynced: Vec::new(),
            timers: BTreeSet::new(),
            ever_armed: Vec::new(),
        }
    }

    fn step(&mut self, cause: Cause) {
        let event = match cause {
            Cause::Event(event) => event,
            Cause::Expiry(_) if self.ever_armed.is_empty() => return,
            Cause::Expiry(index) => Event::Timer(*index.get(&self.ever_armed)),
        };
        let before = self.pair.clone();
        self.pair.step(event.clone(), &mut self.out);

        if let Event::Timer(timer) = event {
            self.timers.remove(&timer);
            if matches!(timer, Timer::Right(timer) if timer.run < self.twin.run) {
                assert_eq!(self.pair, before, "a late expiry has reached a later run");
                assert!(self.out.is_empty());
            }
        }
        self.twin.step(event);
    }

    /// Performs the operations of the latest step or start.
    fn perform_all(&mut self) {
        for op in self.drain() {
            self.perform(op);
        }

        assert_eq!(self.pair.right.runs(), self.twin.run);

        let mut disk = self.disk;
        self.unsynced.iter().for_each(|write| disk.apply(write));
        assert_eq!(disk, self.pair.durable(), "a write is lost or out of order");

        for timer in &self.timers {
            if let Timer::Right(timer) = timer {
                assert!(self.pair.right.running().is_some(), "a stopped part has kept {timer:?}");
                assert_eq!(timer.run, self.twin.run, "a timer of an earlier run is still armed");
            }
        }
    }

    fn crash(mut self, crash: &Crash) -> Self {
        let mut ops = self.drain();
        ops.truncate(crash.performed_ops.index(ops.len() + 1));
        ops.into_iter().for_each(|op| self.perform(op));

        self.unsynced.truncate(crash.surviving_writes.index(self.unsynced.len() + 1));
        self.perform(Op::Sync);
        Self::restart(self.scripts, self.disk)
    }

    fn drain(&mut self) -> Vec<Op<Pair>> {
        let ops: Vec<_> = self.out.drain().collect();
        let effects: Vec<_> =
            ops.iter().filter(|op| !matches!(op, Op::Write(_) | Op::Sync)).cloned().collect();

        assert_eq!(effects, mem::take(&mut self.twin.effects), "the twin has other effects");
        assert_eq!(self.pair.durable(), self.twin.disks.into(), "the twin has another disk");
        ops
    }

    fn perform(&mut self, op: Op<Pair>) {
        match op {
            Op::Write(write) => self.unsynced.push(write),
            Op::Sync => self.unsynced.drain(..).for_each(|write| self.disk.apply(&write)),
            Op::Send { to: HERE, .. } => panic!("no host delivers a message to the sender's node"),
            Op::Send { message: (_, note), .. } | Op::Output(note) => {
                assert!(note.needs[0] <= self.disk.0.len, "{note:?} has overtaken a write of the left part");
                assert!(note.needs[1] <= self.disk.1.len, "{note:?} has overtaken a write of the right part");
            }
            Op::Arm(timer) => {
                self.timers.insert(timer);
                self.ever_armed.push(timer);
            }
            Op::Disarm(timer) => {
                self.timers.remove(&timer);
            }
        }
    }
}

fn any_event() -> impl Strategy<Value = Event<Pair>> {
    let note = (0..LEVELS).prop_map(Note::new);
    let side = prop::sample::select(vec![Side::Left, Side::Right]);
    prop_oneof![
        2 => (any_reaction(), note.clone()).prop_map(Event::Input),
        1 => (side, note).prop_map(|message| Event::Message { from: THERE, message }),
    ]
}

fn any_cause() -> impl Strategy<Value = Cause> {
    prop_oneof![3 => any_event().prop_map(Cause::Event), 1 => any::<Index>().prop_map(Cause::Expiry)]
}

fn perhaps_a_crash() -> impl Strategy<Value = Option<Crash>> {
    let crash = any::<(Index, Index)>()
        .prop_map(|(performed_ops, surviving_writes)| Crash { performed_ops, surviving_writes });
    prop::option::weighted(0.1, crash)
}

#[althing::roles]
enum Role {
    Scripted(Scripted),
    Other(Scripted),
}

/// The kinds of a start's operations, in order.
fn shape_of_start<M: Machine>(config: M::Config) -> Vec<&'static str> {
    let mut out = Outbox::new();
    M::restart(config, Default::default(), &mut out);

    let kind = |op| match op {
        Op::<M>::Write(_) => "write",
        Op::Sync => "sync",
        Op::Send { .. } => "send",
        Op::Arm(_) => "arm",
        Op::Disarm(_) => "disarm",
        Op::Output(_) => "output",
    };
    out.drain().map(kind).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_pair_keeps_the_laws_and_acts_like_its_twin(
        scripts in any_scripts(), run in vec((perhaps_a_crash(), any_cause()), 0..30)
    ) {
        let mut host = Host::restart(scripts, Default::default());
        for (crash, cause) in run {
            if let Some(crash) = crash {
                host = host.crash(&crash);
            }
            host.perform_all();
            host.step(cause);
        }
        host.perform_all();
    }

    #[test]
    fn a_part_and_a_role_wait_for_the_disk_exactly_where_the_machine_alone_does(mut acts in any_acts()) {
        acts.retain(|act| *act != Act::Send(HERE));
        let mut script = Script::default();
        script.acts[1] = acts;
        let script = Arc::new(script);

        let alone = shape_of_start::<Scripted>((Side::Left, script.clone()));
        prop_assert_eq!(&shape_of_start::<Role>(Role::Scripted((Side::Left, script.clone()))), &alone);
        prop_assert_eq!(&shape_of_start::<Pair>([script, Arc::default()]), &alone);
    }

    #[test]
    fn steps_allocate_nothing_once_the_buffers_have_grown(scripts in any_scripts(), events in vec(any_event(), 0..10)) {
        let mut out = Outbox::new();
        let mut pair = Pair::restart(scripts, Default::default(), &mut out);
        let mut round = || {
            for event in &events {
                pair.step(event.clone(), &mut out);
                out.drain().for_each(drop);
            }
        };

        // A round can leave the right part running or stopped, so the fourth one repeats an earlier one.
        (0..3).for_each(|_| round());
        prop_assert_eq!(measure(round).count_total, 0);
    }
}

/// The operations of one input to the left part, whose outputs make the outer machine step that part again.
fn reentered(first: Vec<Act>, again: Vec<Act>) -> Vec<Op<Pair>> {
    let mut script = Script::default();
    script.acts[3] = first;
    script.acts[2] = again;
    script.reactions[2] = vec![Reaction::Step(Side::Left), Reaction::Announce];

    let mut out = Outbox::new();
    let mut pair = Pair::restart([Arc::new(script), Arc::default()], Default::default(), &mut out);
    pair.step(Event::Input((Reaction::Step(Side::Left), Note::new(3))), &mut out);
    out.drain().collect()
}

#[test]
fn a_reaction_that_steps_its_own_part_waits_for_the_writes_of_both_steps() {
    let ops =
        reentered(vec![Act::Record, Act::Output, Act::Record, Act::Arm(0)], vec![Act::Record, Act::Arm(1)]);

    let write = |number| Op::Write(OneOf2::First(number));
    let announcement = Op::Output(Note::new(2).needing(Side::Left, 3));
    let arm = |timer| Op::Arm(Timer::Left(timer));
    assert_eq!(ops, [write(0), write(1), write(2), Op::Sync, announcement, arm(0), arm(1)]);
}

#[test]
fn many_reactions_do_not_overflow_the_stack() {
    let ops = reentered(vec![Act::Output; 100_000], vec![Act::Record]);
    assert_eq!(ops.iter().filter(|op| matches!(op, Op::Output(_))).count(), 100_000);
}
