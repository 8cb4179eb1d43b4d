//! The size of a cluster, its network, and how often each fault may happen.

/// The most nodes that a cluster can have.
pub const MAX_NODES: usize = 9;

/// The most nodes of a symmetric cluster: more have too many permutations to try.
pub(crate) const MOST_ALIKE: usize = 6;

/// The most equal messages that can be in flight.
pub(crate) const MAX_COPIES: u8 = u8::MAX;

/// How the network treats messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Network {
    /// A message that was sent may arrive at any time, any number of times, or never. This includes
    /// every loss, repetition, delay, reordering and partition, without a limit on their number.
    ///
    /// Messages are never removed, except [dead](crate::Cluster::dead) ones. So there are few
    /// different networks, and few states.
    #[default]
    Monotone,
    /// A message is in flight until it arrives or is lost. [`Faults`] limits how many messages are
    /// lost or duplicated, and how often the network is cut. A message that is sent three
    /// times arrives three times: see [`Cluster::copies`](crate::Cluster::copies). A crash can lose the message
    /// that its node is handling, but no other.
    ///
    /// This has more states than `Monotone`, and fewer behaviours. Use it if your protocol relies on
    /// messages that arrive only once.
    InFlight,
}

/// How often each fault may still happen. [`Faults::ENDLESS`] means any number of times.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, serde::Serialize, serde::Deserialize,
)]
pub struct Faults {
    /// Crashes, of any node. Each is followed by a restart from the disk.
    pub crashes: u8,
    /// Messages lost. Ignored with [`Network::Monotone`], which loses any number.
    pub losses: u8,
    /// Messages that arrive and stay in flight. Ignored with [`Network::Monotone`], where all do. With
    /// [ordered links](crate::Cluster::ordered_links), how often a sender resends everything from an earlier message on.
    pub duplicates: u8,
    /// How often the network is cut in two. With [`Network::Monotone`] cuts are not needed: a cut
    /// message is one that never arrives.
    pub cuts: u8,
    /// Timers that expire although the machine has stopped or restarted them, because the host noticed too late. The old
    /// expiry can come at any moment until the node crashes, whatever its [window](crate::time) was. Each timer has at
    /// most one old expiry pending.
    pub late_timers: u8,
}

impl Faults {
    /// A budget that never runs out. It does not count down, so states that differ only in how many
    /// faults led to them are the same state.
    pub const ENDLESS: u8 = u8::MAX;

    /// Each fault by name, with how often it may happen.
    pub(crate) fn named(&mut self) -> [(&'static str, &mut u8); 5] {
        let Self { crashes, losses, duplicates, cuts, late_timers } = self;
        [
            ("crashes", crashes),
            ("losses", losses),
            ("duplicates", duplicates),
            ("cuts", cuts),
            ("late_timers", late_timers),
        ]
    }

    /// All of them in one number.
    pub(crate) fn bits(self) -> u64 {
        let Self { crashes, losses, duplicates, cuts, late_timers } = self;
        u64::from_le_bytes([crashes, losses, duplicates, cuts, late_timers, 0, 0, 0])
    }

    /// Whether each fault may happen at least as often as in `other`.
    #[inline]
    pub(crate) fn includes(self, other: Self) -> bool {
        let [own, other] = [self, other].map(|faults| faults.bits().to_le_bytes());
        own == other || own.iter().zip(other).all(|(own, other)| *own >= other)
    }

    /// A number to sort by. Different budgets rarely share it.
    pub(crate) fn mixed(self) -> u32 {
        (self.bits().wrapping_mul(0x9e37_79b9_7f4a_7c15) >> u32::BITS) as u32
    }

    /// What is left of a budget after one fault. `None` if it was used up.
    pub(crate) fn spend(left: u8) -> Option<u8> {
        if left == Self::ENDLESS { Some(left) } else { left.checked_sub(1) }
    }
}
