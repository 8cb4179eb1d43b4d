//! The contract between a protocol and its host.
//!
//! A [`Machine`] is a plain value. It has no clock, no randomness, no network and no disk. You give it an
//! [`Event`]; it changes its state and adds effects to an [`Outbox`], such as messages to send, timers to
//! start and data to write. Your host then performs them. A production host, the model checker, the simulator
//! and the fuzzer all call the same [`Machine::step`], so the code that ships is the code that was checked.
//!
//! # What a host must do
//!
//! 1. **Order.** Perform an effect only when every earlier write is durable. If you perform the operations of
//!    [`Outbox::drain`] one after another, you do this automatically: there is an
//!    [`Op::Sync`](crate::Op::Sync) wherever you have to wait. If a write fails, stop the machine, as in a
//!    crash. See [`outbox`](crate::outbox).
//! 2. **Restarts.** After a crash, call [`Machine::restart`] with what is on the disk: every write up to the
//!    last `Sync`, and perhaps some of the later ones, in order. A crash may happen between any two
//!    operations. The first start is a restart with an empty disk. A machine cannot tell that from a lost
//!    disk, so your host must refuse to restart without its data. If you restart a machine within a running
//!    process, first drop its timers and their queued expiries.
//! 3. **Timers.** [`Op::Arm`](crate::Op::Arm) starts a timer, or restarts it if it is running;
//!    [`Op::Disarm`](crate::Op::Disarm) stops it. The machine only names its timers, and you choose how long
//!    they run. A bad duration can prevent progress. Raft's log and Paxos are safe with any durations, but
//!    leases are not: a machine that relies on a lease says how long its timers must run. If you work under
//!    a lease, also handle a due timer before the next message, or a late grant can start work under a lease
//!    that has expired. Otherwise the order is yours, as long as messages cannot hold a timer back for ever.
//! 4. **Honesty.** Report each message exactly as it was sent, and from the node that sent it. Messages may
//!    be lost, duplicated, delayed and reordered.
//!
//! A host is a loop around one `match`. The page of [`Outbox`] shows it.

use core::fmt::Debug;
use core::hash::Hash;

use crate::node::NodeId;
use crate::outbox::Outbox;

/// Plain data, which a checker can copy, compare, hash, print and send between threads.
pub trait Value: Clone + Eq + Hash + Debug + Send + Sync + 'static {}

impl<T: Clone + Eq + Hash + Debug + Send + Sync + 'static> Value for T {}

/// What a participant keeps on its disk. It is the result of applying every write so far, in order.
///
/// `Default` is an empty disk.
///
/// **If the state can be large, cloning it must be cheap**, because a replica clones it within a step. So keep a
/// large state in a persistent map, such as `OrdMap` of the crate `imbl`. There, a clone shares everything with
/// the original, and a write copies only a few small nodes.
pub trait Durable: Value + Default {
    /// A change of the disk. It reaches the disk completely or not at all.
    type Write: Value;

    /// Applies a write.
    fn apply(&mut self, write: &Self::Write);

    /// The part that follows this one when the state is sent to another node, or the first part. All parts
    /// together, added to an empty disk, are equal to the state.
    ///
    /// By default, the state travels in one part. If yours can be large, cut it into parts of about a
    /// megabyte. Finding the next part must take time for that part only, not for the complete state.
    ///
    /// **If you override this method, also override [`add_part`](Self::add_part).** Otherwise, a leader refuses to send
    /// a snapshot, and a restore refuses a backup. This table travels in three parts:
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use std::iter::successors;
    /// use std::ops::Bound::{Excluded, Unbounded};
    ///
    /// use althing::Durable;
    ///
    /// const ROWS_PER_PART: usize = 7_000;
    ///
    /// #[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
    /// struct Table(BTreeMap<u64, u64>); // A large table needs a map that is cheap to clone.
    ///
    /// impl Durable for Table {
    ///     type Write = (u64, u64);
    ///
    ///     fn apply(&mut self, &(key, value): &(u64, u64)) {
    ///         self.0.insert(key, value);
    ///     }
    ///
    ///     fn part_after(&self, before: Option<&Self>) -> Option<Self> {
    ///         let last_key = before.and_then(|part| part.0.keys().next_back());
    ///         let rest = self.0.range((last_key.map_or(Unbounded, Excluded), Unbounded));
    ///         let rows: BTreeMap<_, _> =
    ///             rest.take(ROWS_PER_PART).map(|(key, value)| (*key, *value)).collect();
    ///         if rows.is_empty() { None } else { Some(Self(rows)) }
    ///     }
    ///
    ///     fn add_part(&mut self, part: Self) {
    ///         self.0.extend(part.0);
    ///     }
    /// }
    ///
    /// let table = Table((0..20_000).map(|key| (key, key)).collect());
    /// let mut received = Table::default();
    /// for part in successors(table.part_after(None), |part| table.part_after(Some(part))) {
    ///     received.add_part(part);
    /// }
    /// assert_eq!(received.0.len(), 20_000);
    /// assert_eq!(received, table);
    /// ```
    #[must_use]
    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        before.is_none().then(|| self.clone())
    }

    /// Adds the next part of a state that is being received. The default replaces the state, which is right only if
    /// [`part_after`](Self::part_after) returns a single part.
    fn add_part(&mut self, part: Self) {
        *self = part;
    }

    /// Whether the test passes for values that together hold all of the user's state. A host tests the encoding of a large
    /// state like this, without the memory for a copy.
    #[doc(hidden)]
    fn all_parts_pass(&self, test: &dyn Fn(&Self) -> bool) -> bool {
        parts(self).all(|part| test(&part))
    }

    /// Whether adding up the parts leaves only the last one, although the state has more. It stops as soon as two parts are
    /// merged, so it never builds a copy of a state that has many.
    #[doc(hidden)]
    fn keeps_only_last_part(&self) -> bool {
        let mut sum = Self::default();
        for part in parts(self) {
            sum.add_part(part.clone());
            if sum != part {
                return false;
            }
        }
        sum != *self
    }

    /// Like `keeps_only_last_part`, for a receiver that has only parts. `self` is the sum of the parts up to `latest`.
    #[doc(hidden)]
    fn has_lost_parts(&self, first: &Self, previous: &Self, latest: &Self) -> bool {
        // Without `add_part`, the state equals its latest part. So may a correct state, if the earlier parts had only a header.
        // But that state can still be split into those parts.
        let has_earlier_parts =
            || self.part_after(None).as_ref() == Some(first) && parts(self).any(|kept| kept == *previous);
        self == latest && *previous != Self::default() && !has_earlier_parts()
    }
}

fn parts<D: Durable>(state: &D) -> impl Iterator<Item = D> {
    core::iter::successors(state.part_after(None), |part| state.part_after(Some(part)))
}

/// No disk, for a machine that forgets everything in a crash.
impl Durable for () {
    type Write = ();

    fn apply(&mut self, (): &()) {}
}

/// The type of a machine's writes.
pub type WriteOf<M> = <<M as Machine>::Durable as Durable>::Write;

/// A protocol participant, as a pure state machine.
///
/// Create a machine with [`restart`](Self::restart), and give it each [`Event`] with [`step`](Self::step). Both add effects to
/// an [`Outbox`], which [your host performs](self#what-a-host-must-do). Implement this trait to host and check a protocol of
/// your own:
///
/// ```
/// use althing::{Event, Machine, NodeId, Op, Outbox};
///
/// /// Answers each number with the highest one that it has heard since its start.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// struct Highest(u32);
///
/// impl Machine for Highest {
///     type Config = ();
///     type Durable = (); // It has no disk.
///     type Input = ();
///     type Message = u32;
///     type Timer = ();
///     type Output = ();
///
///     fn restart(_config: (), _disk: (), _out: &mut Outbox<Self>) -> Self {
///         Self(0)
///     }
///
///     fn durable(&self) {}
///
///     fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
///         if let Event::Message { from, message } = event {
///             self.0 = self.0.max(message);
///             out.send(from, self.0);
///         }
///     }
/// }
///
/// let peer = NodeId::new(1)?;
/// let mut out = Outbox::new();
/// let mut machine = Highest::restart((), (), &mut out);
/// machine.step(Event::Message { from: peer, message: 7 }, &mut out);
/// assert!(out.drain().eq([Op::Send { to: peer, message: 7 }]));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # What a machine guarantees
///
/// - `step` is deterministic, and never panics, even if an event is outdated or makes no sense.
/// - Two equal machines that are given the same event end in equal states and emit the same effects.
/// - State that must survive a crash is in `Durable`. It changes only through
///   [`Persistent::record`](crate::outbox::Persistent::record), which also emits the write.
/// - An armed timer may expire at any time. If the machine stops or restarts a timer and the old expiry still
///   arrives, it does no harm.
/// - It sends no message to its own node, because no host delivers one. Where a paper says "send to all,
///   including yourself", the machine handles its own copy in the same step.
pub trait Machine: Value {
    /// What a participant is told at its start: who it is, and who else takes part.
    type Config: Value;
    /// The state that survives a crash.
    type Durable: Durable;
    /// Requests from the application.
    type Input: Value;
    /// Messages between participants.
    type Message: Value;
    /// The names of the timers.
    type Timer: Value + Copy + Ord;
    /// Reports to the application.
    type Output: Value;

    /// Starts a participant from what is on its disk. After a crash, that is all it has: its memory is lost.
    /// The first start is a restart with `Durable::default()`.
    ///
    /// Emits the first effects, such as starting timers.
    fn restart(config: Self::Config, durable: Self::Durable, out: &mut Outbox<Self>) -> Self;

    /// What the disk will hold once every write emitted so far has reached it.
    ///
    /// It may copy everything, so call it only for checkpoints, checks and tests.
    fn durable(&self) -> Self::Durable;

    /// Whether a node with this configuration stores anything. Our checker crashes only such nodes, unless you call
    /// `Cluster::crashes`.
    ///
    /// The default is true unless `Durable` holds no data, like `()`. With [roles](crate::roles), each node's role decides.
    fn has_disk(_config: &Self::Config) -> bool {
        size_of::<Self::Durable>() > 0
    }

    /// Handles one event. This function is the complete protocol.
    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>);
}

/// Something that happens to a participant.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        rename_all = "snake_case",
        bound(
            serialize = "M::Message: serde::Serialize, M::Timer: serde::Serialize, M::Input: serde::Serialize",
            deserialize = "M::Message: serde::Deserialize<'de>, M::Timer: serde::Deserialize<'de>, M::Input: serde::Deserialize<'de>"
        )
    )
)]
pub enum Event<M: Machine> {
    /// A message arrived. The network may lose, duplicate, delay and reorder messages, but it does not forge
    /// them.
    Message {
        /// The sender.
        from: NodeId,
        /// What was sent.
        message: M::Message,
    },
    /// A timer has expired. It is no longer armed.
    Timer(M::Timer),
    /// The application requests something.
    Input(M::Input),
}

#[cfg(feature = "arbitrary")]
impl<'a, M> arbitrary::Arbitrary<'a> for Event<M>
where
    M: Machine,
    M::Message: arbitrary::Arbitrary<'a>,
    M::Timer: arbitrary::Arbitrary<'a>,
    M::Input: arbitrary::Arbitrary<'a>,
{
    fn arbitrary(u: &mut arbitrary::Unstructured<'a>) -> arbitrary::Result<Self> {
        Ok(match u.int_in_range(0..=7)? {
            0 => Self::Input(u.arbitrary()?),
            1 | 2 => Self::Timer(u.arbitrary()?),
            _ => Self::Message { from: u.arbitrary()?, message: u.arbitrary()? },
        })
    }
}
