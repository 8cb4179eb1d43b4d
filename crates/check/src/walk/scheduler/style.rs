//! The habits of one phase of a random run.
//!
//! This is swarm testing (Groce et al. 2012): many bugs need a lot of one event and nothing of another, so each phase leaves
//! out some kinds of faults, timers and inputs, and overdoes others. `.ci/fuzz-race --walks` shows what a change of the odds does.

use althing::node::{NodeId, NodeSet};

use super::offers::Offer;
use crate::base::dice::{Dice, mix};
use crate::space::live::Envelope;
use crate::walk::draw::{Draw, Purpose};
use crate::walk::weights::{Kind, Weights};

/// In one of how many draws the timers or inputs of a shape take part.
const RARITIES: [u64; 8] = [1, 1, 1, 1, 4, 4, 16, 256];

/// For how many moves a node stays isolated, on average.
const ISOLATION_LENGTH: usize = 8;

#[derive(Clone, Copy)]
pub(super) struct Style {
    pub(super) weights: Weights,
    /// Picks one of the [`RARITIES`] for each shape. `None` if all are equally likely.
    rarities: Option<u64>,
    /// In how many eighths of the draws of a timer it rather lets time pass.
    waits: usize,
    clocks: Clocks,
    /// The longest burst of this phase.
    burst: Burst,
    /// One in this many gaps is not empty.
    gaps: usize,
    /// For how many moves a gap lasts, on average.
    gap_length: usize,
    /// A broadcast within a burst isolates its sender with probability `1 / isolations`, or never if this is 0.
    isolations: usize,
}

/// What follows an event at once: the messages that it causes, those that they cause, and so on.
///
/// Most bugs need some whole exchanges between some of the nodes. These hardly happen if each step is drawn by itself.
#[derive(Clone, Copy, Default)]
pub(super) struct Burst {
    pub(super) length: usize,
    /// When no message is left, an application answers once in this many times. 0 for never.
    pub(super) answers: usize,
    /// One in this many steps acknowledges a write, if there is one. 0 for none.
    pub(super) syncs: usize,
    pub(super) order: Order,
    /// The messages that it leaves out in this whole phase, and for now.
    slow: Gap,
    gap: Gap,
}

#[derive(Clone, Copy, Default)]
pub(super) enum Order {
    #[default]
    Oldest,
    Newest,
    Any,
}

/// When timers expire within their windows. A lease breaks only if one clock is as fast as it may be, and another as slow.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Clocks {
    /// At any moment.
    Loose,
    /// Timers with a deadline wait for it. The others expire as early as they may.
    Worst,
    /// The timers of these nodes expire as early as they may. The others wait for their deadlines.
    FastAt(NodeSet),
}

/// Some of the messages.
#[derive(Clone, Copy, Default)]
enum Gap {
    #[default]
    Empty,
    To(NodeSet),
    From(NodeId),
    Around(NodeId),
    Between(NodeId, NodeId),
    /// Those of about a quarter of all shapes.
    Shapes(u64),
    /// About a quarter of all messages.
    Scattered(u64),
}

impl Style {
    /// Single steps with these weights.
    pub(super) fn plain(weights: Weights) -> Self {
        Self {
            weights,
            rarities: None,
            waits: 4,
            clocks: Clocks::Loose,
            burst: Burst::default(),
            gaps: 1,
            gap_length: 1,
            isolations: 0,
        }
    }

    pub(super) fn drawn(seed: u64, nodes: NodeSet) -> Self {
        let dice = &mut Dice::new(seed);
        let weights = Weights::drawn(&mut Draw::new(seed, Purpose::Phases));
        let style = Self {
            rarities: dice.one_in(2).then(|| dice.bits()),
            waits: dice.one_of([1, 2, 4, 6]),
            clocks: match dice.pick(4) {
                0 => Clocks::Loose,
                1 => Clocks::FastAt(nodes.intersection(NodeSet::from_bits(dice.bits().into()))),
                _ => Clocks::Worst,
            },
            ..Self::plain(weights)
        };
        if dice.one_in(16) {
            return style;
        }
        Self {
            weights: between_bursts(weights, dice),
            burst: Burst {
                length: usize::from(nodes.len()) * dice.one_of([2, 4, 4, 8, 16]),
                answers: dice.one_of([0, 1, 1, 2, 4]),
                syncs: dice.one_of([0, 1, 1, 3]),
                order: dice.one_of([Order::Oldest, Order::Oldest, Order::Newest, Order::Any]),
                slow: if dice.one_in(4) { Gap::drawn(dice, nodes) } else { Gap::Empty },
                gap: Gap::Empty,
            },
            gaps: dice.one_of([1, 1, 2, 4]),
            gap_length: dice.one_of([1, 1, 6]),
            isolations: dice.one_of([0, 1, 2, 2]),
            ..style
        }
    }

    pub(super) fn has_bursts(&self) -> bool {
        self.burst.length > 0
    }

    /// The burst of the next move.
    pub(super) fn next_burst(&mut self, dice: &mut Dice, nodes: NodeSet) -> Burst {
        let gap_length =
            if matches!(self.burst.gap, Gap::Around(_)) { ISOLATION_LENGTH } else { self.gap_length };
        if dice.one_in(gap_length) {
            self.burst.gap = if dice.one_in(self.gaps) { Gap::drawn(dice, nodes) } else { Gap::Empty };
        }
        let length = if dice.one_in(4) { dice.pick(self.burst.length) } else { self.burst.length };
        Burst { length, ..self.burst }
    }

    /// A message has made this node send something to several others. Sometimes nobody hears of that for a while, as when a leader
    /// is cut off right after its election.
    pub(super) fn see_broadcast(&mut self, node: NodeId, burst: &mut Burst, dice: &mut Dice) {
        if self.isolations > 0 && dice.one_in(self.isolations) {
            self.burst.gap = Gap::Around(node);
            burst.gap = self.burst.gap;
        }
    }

    /// Whether a timer or an input takes part in the draw with this salt.
    pub(super) fn admits(&self, offer: &Offer, salt: u64) -> bool {
        if offer.has_deadline && self.has_haste() && !self.is_hasty(offer) {
            return false;
        }
        let shape = offer.signature.shape.into();
        let once_in =
            self.rarities.map_or(1, |it| RARITIES[(mix(it, shape) % RARITIES.len() as u64) as usize]);
        once_in == 1 || mix(salt, shape) & (once_in - 1) == 0
    }

    /// Whether a draw of a timer rather lets time pass.
    pub(super) fn waits(&self, dice: &mut Dice) -> bool {
        dice.pick(8) < self.waits
    }

    /// For how many ticks to wait at most.
    pub(super) fn ticks(&self, dice: &mut Dice) -> usize {
        if self.has_bursts() { dice.one_of([1, 2, usize::MAX, usize::MAX]) } else { 1 }
    }

    pub(super) fn has_haste(&self) -> bool {
        self.clocks != Clocks::Loose
    }

    /// Whether a timer expires in the first tick in which it may.
    pub(super) fn is_hasty(&self, timer: &Offer) -> bool {
        match self.clocks {
            Clocks::Loose => false,
            Clocks::Worst => !timer.has_deadline,
            Clocks::FastAt(nodes) => nodes.contains(timer.node),
        }
    }
}

/// The weights of events if bursts deliver most messages. Their gaps already do what cuts and losses would.
fn between_bursts(weights: Weights, dice: &mut Dice) -> Weights {
    Weights::new(Kind::ALL.map(|kind| match kind {
        Kind::Message => dice.one_of([1, 5, 15]),
        Kind::Timer => dice.one_of([10, 30, 60]),
        Kind::Input | Kind::Heal => weights.of(kind),
        Kind::Duplicate | Kind::Lose | Kind::Late => weights.of(kind).div_ceil(2),
        Kind::Crash | Kind::Restart => weights.of(kind).div_ceil(3),
        Kind::Cut => weights.of(kind).div_ceil(4),
    }))
}

impl Burst {
    pub(super) fn delivers(&self, envelope: &Envelope) -> bool {
        !self.gap.contains(envelope) && !self.slow.contains(envelope)
    }
}

impl Gap {
    fn drawn(dice: &mut Dice, nodes: NodeSet) -> Self {
        let count = usize::from(nodes.len());
        let mut node = || NodeId::outside(dice.pick(count) as u32);
        let [one, other] = [node(), node()];
        // A minority, so that the others can go on without it.
        let minority = (1..(count - 1) / 2).map(|_| node()).chain([one]).collect();
        match dice.pick(6) {
            0 => Self::From(one),
            1 => Self::Between(one, other),
            2 => Self::Shapes(dice.bits()),
            3 => Self::Scattered(dice.bits()),
            _ => Self::To(minority),
        }
    }

    fn contains(self, &Envelope { from, to, signature, .. }: &Envelope) -> bool {
        match self {
            Self::Empty => false,
            Self::To(nodes) => nodes.contains(to),
            Self::From(node) => node == from,
            Self::Around(node) => node == from || node == to,
            Self::Between(one, other) => (one, other) == (from, to) || (other, one) == (from, to),
            Self::Shapes(salt) => mix(salt, signature.shape.into()).is_multiple_of(4),
            Self::Scattered(salt) => {
                mix(salt ^ u64::from(to.get()), signature.contents.into()).is_multiple_of(4)
            }
        }
    }
}
