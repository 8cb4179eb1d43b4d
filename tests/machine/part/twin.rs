//! The naive twin of `Pair`. It uses nothing of `althing::part`, except for the name of a timer, and each write is durable at once.

use std::collections::{BTreeSet, VecDeque};

use althing::part::TimerOfRun;
use althing::{Durable, Event, Machine, Op, Outbox};

use super::pair::{Pair, Timer};
use super::scripted::{HERE, Log, Note, Reaction, Scripted, Scripts, Side};

pub(crate) struct Twin {
    scripts: Scripts,
    machines: [Option<Scripted>; 2],
    pub(crate) disks: [Log; 2],
    /// The number of starts of the right machine.
    pub(crate) run: u64,
    right_timers: BTreeSet<u8>,
    /// The effects that each side has emitted, each with its run. The first one is being handled.
    queues: [VecDeque<(u64, Op<Scripted>)>; 2],
    /// What the host must do, apart from writes and syncs.
    pub(crate) effects: Vec<Op<Pair>>,
}

impl Twin {
    pub(crate) fn restart(scripts: Scripts, (left, right): (Log, Log)) -> Self {
        let mut twin = Self {
            scripts,
            machines: [None, None],
            disks: [left, right],
            run: 0,
            right_timers: BTreeSet::new(),
            queues: Default::default(),
            effects: Vec::new(),
        };
        twin.start(Side::Left);
        twin
    }

    pub(crate) fn step(&mut self, event: Event<Pair>) {
        match event {
            Event::Input((reaction, mut note)) => self.react(reaction, &mut note),
            Event::Message { from, message: (side, message) } => {
                self.give(side, Event::Message { from, message });
            }
            Event::Timer(Timer::Left(timer)) => self.give(Side::Left, Event::Timer(timer)),
            Event::Timer(Timer::Right(TimerOfRun { run, timer })) if run == self.run => {
                self.right_timers.remove(&timer);
                self.give(Side::Right, Event::Timer(timer));
            }
            Event::Timer(Timer::Right(_)) => {}
        }
    }

    fn react(&mut self, reaction: Reaction, note: &mut Note) {
        let is_running = self.machines[Side::Right as usize].is_some();
        match reaction {
            Reaction::Announce => self.effects.push(Op::Output(*note)),
            Reaction::Step(side) => {
                self.give(side, Event::Input(*note));
                let machine = self.machines[side as usize].as_ref();
                *note = note.needing(side, machine.map_or(0, |machine| machine.awaited));
            }
            Reaction::Start if is_running => {}
            Reaction::Start => {
                self.run += 1;
                self.start(Side::Right);
            }
            Reaction::Stop => {
                self.machines[Side::Right as usize] = None;
                let mut out = Outbox::new();
                self.right_timers.iter().for_each(|timer| out.disarm(*timer));
                self.handle_all(Side::Right, out);
            }
        }
    }

    fn start(&mut self, side: Side) {
        let config = (side, self.scripts[side as usize].clone());
        let mut out = Outbox::new();
        self.machines[side as usize] = Some(Scripted::restart(config, self.disks[side as usize], &mut out));
        self.handle_all(side, out);
    }

    fn give(&mut self, side: Side, event: Event<Scripted>) {
        let mut out = Outbox::new();
        if let Some(machine) = &mut self.machines[side as usize] {
            machine.step(event, &mut out);
        }
        self.handle_all(side, out);
    }

    fn handle_all(&mut self, side: Side, mut out: Outbox<Scripted>) {
        let is_nested = !self.queues[side as usize].is_empty();
        for op in out.drain() {
            match (&op, side) {
                (Op::Write(write), _) => self.disks[side as usize].apply(write),
                (Op::Arm(timer), Side::Right) => _ = self.right_timers.insert(*timer),
                (Op::Disarm(timer), Side::Right) => _ = self.right_timers.remove(timer),
                _ => {}
            }
            self.queues[side as usize].push_back((self.run, op));
        }

        while !is_nested && let Some((run, op)) = self.queues[side as usize].front().cloned() {
            self.handle(side, run, op);
            self.queues[side as usize].pop_front();
        }
    }

    fn handle(&mut self, side: Side, run: u64, op: Op<Scripted>) {
        let name = |timer| match side {
            Side::Left => Timer::Left(timer),
            Side::Right => Timer::Right(TimerOfRun { run, timer }),
        };
        let other = if side == Side::Left { Side::Right } else { Side::Left };

        match op {
            Op::Write(_) | Op::Sync => {}
            Op::Send { to: HERE, message } => self.give(other, Event::Message { from: HERE, message }),
            Op::Send { to, message } => self.effects.push(Op::Send { to, message: (other, message) }),
            Op::Arm(timer) => self.effects.push(Op::Arm(name(timer))),
            Op::Disarm(timer) => self.effects.push(Op::Disarm(name(timer))),
            Op::Output(mut note) => {
                let script = self.scripts[side as usize].clone();
                for reaction in script.reactions_to(note) {
                    self.react(*reaction, &mut note);
                }
            }
        }
    }
}
