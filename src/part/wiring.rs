//! A part, and how its effects reach the outer machine.

use alloc::collections::VecDeque;
use core::any::{Any, type_name};
use core::fmt;
use core::ops::Deref;

use crate::machine::{Event, Machine, WriteOf};
use crate::node::NodeId;
use crate::outbox::{Op, Outbox};
use crate::part::on_demand::TimerOfRun;
use crate::part::timer_check::{Sibling, Siblings};
use crate::relabel::{Relabel, Renaming};

/// A machine inside another one. Create it within [`begin`](crate::part::begin).
///
/// A `Part` dereferences to its machine, so you can read the machine's state or clone it:
///
/// ```
/// # use althing::{Event, Machine, Outbox, part::Part};
/// fn step<M: Machine>(part: &mut Part<M>, event: Event<M>) {
///     M::clone(part).step(event, &mut Outbox::new());
/// }
/// ```
///
/// Only [`Wiring::step`] can step the part itself, so none of its effects can get lost:
///
/// ```compile_fail,E0596
/// # use althing::{Event, Machine, Outbox, part::Part};
/// fn step<M: Machine>(part: &mut Part<M>, event: Event<M>) {
///     part.step(event, &mut Outbox::new()); // error: `Part` cannot be borrowed as mutable
/// }
/// ```
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Part<M: Machine> {
    machine: M,
    /// The effects of the machine's latest step. Like `queue`, it is empty between steps, and keeps its memory.
    emitted: Outbox<M>,
    /// The effects that the outer machine has yet to handle.
    queue: VecDeque<Op<M>>,
    phase: Phase,
    /// The wirings of the other parts, until this part has armed its first timer.
    siblings: Siblings,
    /// The first timer that this part has armed, if it has siblings. They compare their own first timers with it.
    first_timer: Option<M::Timer>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Phase {
    /// No wiring has claimed the part yet.
    New,
    Idle,
    /// The outer machine is handling the effects in the queue.
    Passing,
    /// Like `Passing`, but a reaction has stepped the part again, so all queued writes have been passed on early.
    Reentered,
}

/// How the machine `Outer` contains the machine `M`. Declare one constant for each [`Part`].
///
/// The functions `send` and `output` are the outer machine's *reactions*. They run after the part's step, once for each message
/// and output, in order. Their effects wait for the writes that the part has made before that message or output. A reaction may
/// step any part, including this one.
///
/// A reaction that reads a part sees its state at the end of the step. That state can include later writes, for which the reaction
/// does not wait. So a reaction should send only facts that it has from the message or the output.
pub struct Wiring<Outer: Machine, M: Machine> {
    /// Returns the field that holds the part.
    pub part: fn(&mut Outer) -> &mut Part<M>,
    /// Wraps a write of the part.
    pub write: fn(WriteOf<M>) -> WriteOf<Outer>,
    /// Wraps a timer of the part. Give each part its own variant. To find a shared variant, the module may also call this
    /// function with another part's timer of the same type.
    pub timer: fn(M::Timer) -> Outer::Timer,
    /// Handles a message that the part sends to a node. If that can be this node, call [`deliver`].
    pub send: fn(&mut Outer, NodeId, M::Message, &mut Outbox<Outer>),
    /// Handles an output of the part.
    pub output: fn(&mut Outer, M::Output, &mut Outbox<Outer>),
}

/// Sends a message of the machine `outer`, which runs on the node `from`. No host delivers a message from a node to itself, so if
/// `to` is `from`, the machine handles the message at once. That is how a part reaches another part on the same node.
///
/// Such a message passes through the outer machine's `step`, and is never lost. If two parts always answer each other, that
/// `step` never returns.
pub fn deliver<Outer: Machine>(
    outer: &mut Outer,
    from: NodeId,
    to: NodeId,
    message: Outer::Message,
    out: &mut Outbox<Outer>,
) {
    if to == from {
        outer.step(Event::Message { from, message }, out);
    } else {
        out.send(to, message);
    }
}

impl<Outer: Machine, M: Machine> Wiring<Outer, M> {
    /// Gives the part an event, and passes on its effects. Whatever you emit afterwards waits for the part's writes, except for
    /// those of [`record_behind`](crate::Persistent::record_behind).
    ///
    /// If you call this within a reaction to the same part, the new messages and outputs are queued. They are handled after this
    /// call returns, once the earlier step's effects have been handled.
    ///
    /// # Panics
    /// If two parts share a [`timer`](Self::timer) variant, at the latest when each has armed its first timer.
    #[inline]
    pub fn step(&self, outer: &mut Outer, event: Event<M>, out: &mut Outbox<Outer>) {
        let part = (self.part)(outer);
        part.machine.step(event, &mut part.emitted);
        self.pass_on(outer, out);
    }

    /// Makes the new part ready for its first step.
    pub(super) fn claim(&self, outer: &mut Outer, siblings: Siblings) {
        let part = (self.part)(outer);
        assert!(
            part.phase == Phase::New,
            "two wirings lead to the same `Part<{}>`; give each part a `Wiring` whose `part` returns its own field",
            type_name::<M>(),
        );

        part.phase = Phase::Idle;
        part.siblings = siblings;
    }

    #[inline]
    pub(super) fn pass_on(&self, outer: &mut Outer, out: &mut Outbox<Outer>) {
        let part = (self.part)(outer);
        if matches!(part.phase, Phase::Passing | Phase::Reentered) {
            return self.pass_on_writes(part, out);
        }

        part.phase = Phase::Passing;
        part.queue.extend(part.emitted.drain());
        while let Some(op) = (self.part)(outer).queue.pop_front() {
            match op {
                Op::Write(write) => out.relay(Op::Write((self.write)(write))),
                Op::Sync => out.relay(Op::Sync),
                Op::Send { to, message } => (self.send)(outer, to, message, out),
                Op::Arm(timer) => self.arm(outer, timer, out),
                Op::Disarm(timer) => out.disarm((self.timer)(timer)),
                Op::Output(output) => (self.output)(outer, output, out),
            }
        }
        (self.part)(outer).phase = Phase::Idle;
    }

    /// Handles a step within a reaction to the same part. That reaction may rely on the step's writes as soon as it goes on, so
    /// they cannot wait in the queue. The other effects are left to the running loop, or the stack would grow with each reaction.
    fn pass_on_writes(&self, part: &mut Part<M>, out: &mut Outbox<Outer>) {
        let mut relay_or_queue = |op, queue: &mut VecDeque<_>| match op {
            Op::Write(write) => out.relay(Op::Write((self.write)(write))),
            Op::Sync => out.relay(Op::Sync),
            Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => queue.push_back(op),
        };

        // Writes must reach the disk in order, so those of the earlier step go first.
        if part.phase == Phase::Passing {
            part.phase = Phase::Reentered;
            for _ in 0..part.queue.len() {
                if let Some(op) = part.queue.pop_front() {
                    relay_or_queue(op, &mut part.queue);
                }
            }
        }

        for op in part.emitted.drain() {
            relay_or_queue(op, &mut part.queue);
        }
    }

    #[inline]
    fn arm(&self, outer: &mut Outer, timer: M::Timer, out: &mut Outbox<Outer>) {
        let wrapped = (self.timer)(timer);

        // Comparing two wirings needs a timer value, so the check runs when the part arms its first timer.
        let part = (self.part)(outer);
        if let Some(siblings) = part.siblings.take() {
            part.first_timer = Some(timer);
            siblings.refuse_shared_variant(outer, type_name::<M>(), &timer, &wrapped);
        }
        out.arm(wrapped);
    }
}

impl<Outer: Machine, M: Machine> Sibling for Wiring<Outer, M> {
    fn machine(&self) -> &'static str {
        type_name::<M>()
    }

    fn shares_variant(&self, outer: &mut dyn Any, timer: &dyn Any, wrapped: &dyn Any) -> bool {
        // A part may have moved to a machine of another type, which its former siblings cannot read.
        let Some(outer) = outer.downcast_mut() else { return false };
        let first_timer = (self.part)(outer).first_timer;

        // A machine without timers usually declares `Timer = ()`, and its wiring's `timer` function may panic if it is called.
        let is_placeholder = timer.is::<()>() || timer.is::<TimerOfRun<()>>();
        if is_placeholder && first_timer.is_none() {
            return false;
        }

        // If both parts have one type of timer, this wiring can also wrap the other part's timer.
        let samples = [first_timer, timer.downcast_ref().copied()];
        samples.into_iter().flatten().any(|sample| wrapped.downcast_ref() == Some(&(self.timer)(sample)))
    }
}

impl<M: Machine> Part<M> {
    /// Starts the machine, and keeps its first effects until a wiring passes them on.
    pub(super) fn restart(config: M::Config, disk: M::Durable) -> Self {
        let mut emitted = Outbox::new();
        let machine = M::restart(config, disk, &mut emitted);

        Self {
            machine,
            emitted,
            queue: VecDeque::new(),
            phase: Phase::New,
            siblings: Siblings::default(),
            first_timer: None,
        }
    }
}

impl<M: Machine> Deref for Part<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.machine
    }
}

/// Prints only the machine.
impl<M: Machine> fmt::Debug for Part<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.machine.fmt(f)
    }
}

impl<M: Machine<Timer: Relabel> + Relabel> Relabel for Part<M> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        Self {
            machine: self.machine.relabel(renaming),
            emitted: Outbox::new(),
            queue: VecDeque::new(),
            phase: self.phase,
            siblings: self.siblings.clone(),
            first_timer: self.first_timer.relabel(renaming),
        }
    }
}
