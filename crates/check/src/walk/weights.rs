//! How likely each kind of step is.

use crate::base::dice::Dice;
use crate::faults::crash_point::FIRST_START;
use crate::space::state::Action;
use crate::walk::draw::Draw;

/// A kind of step in a walk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// A message arrives, or the host acknowledges a write.
    Message,
    /// A timer expires, or a tick of time passes.
    Timer,
    /// The application gives an input.
    Input,
    /// A message arrives, and a copy stays in flight.
    Duplicate,
    /// A message is lost, or a [connection breaks](crate::Cluster::breaks).
    Lose,
    /// A node crashes between two effects of a step.
    Crash,
    /// A node crashes between two steps.
    Restart,
    /// The network is cut in two.
    Cut,
    /// The cut ends.
    Heal,
    /// A timer expires although it was stopped.
    Late,
}

impl Kind {
    /// How many kinds there are.
    pub const COUNT: usize = 10;

    /// All kinds, in order.
    pub const ALL: [Self; Self::COUNT] = [
        Self::Message,
        Self::Timer,
        Self::Input,
        Self::Duplicate,
        Self::Lose,
        Self::Crash,
        Self::Restart,
        Self::Cut,
        Self::Heal,
        Self::Late,
    ];

    /// Whether it is a fault.
    pub const fn is_fault(self) -> bool {
        match self {
            Self::Message | Self::Timer | Self::Input | Self::Heal => false,
            Self::Duplicate | Self::Lose | Self::Crash | Self::Restart | Self::Cut | Self::Late => true,
        }
    }

    /// Whether a node crashes.
    pub const fn is_crash(self) -> bool {
        matches!(self, Self::Crash | Self::Restart)
    }

    /// The kind of an action before the initial state.
    pub(super) fn in_opening(action: Action) -> Self {
        match action {
            Action::StepThenCrash(..) => Self::Crash,
            Action::Restart(_, ..FIRST_START) => Self::Restart,
            _ => Self::Input,
        }
    }
}

/// How likely each kind of step is, compared with the others that are possible.
///
/// The kind is drawn first, and then a step of that kind. Otherwise the many possible faults would
/// drown the few steps that make progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Weights([u8; Kind::COUNT]);

impl Weights {
    /// These weights, in the order of [`Kind`].
    pub const fn new(weights: [u8; Kind::COUNT]) -> Self {
        Self(weights)
    }

    /// A network that works most of the time, under nodes that are up most of the time.
    pub const fn mixed() -> Self {
        Self([200, 20, 4, 8, 8, 3, 3, 1, 8, 2])
    }

    /// No faults. A cut heals.
    pub const fn calm() -> Self {
        Self([200, 8, 4, 0, 0, 0, 0, 0, 100, 0])
    }

    /// More faults than anything else.
    pub const fn stormy() -> Self {
        Self([80, 40, 8, 40, 60, 30, 20, 8, 8, 20])
    }

    /// Draws weights. One time in three there are no faults. Otherwise, each kind of fault is frequent, rare
    /// or absent, whatever the others are: many bugs need a lot of one fault and nothing of another.
    pub fn drawn(draw: &mut Draw) -> Self {
        let is_calm = draw.one_in(3);
        Self(Kind::ALL.map(|kind| match kind {
            Kind::Message => 100,
            Kind::Timer => draw.one_of([1, 3, 10, 30]),
            Kind::Input => draw.one_of([5, 20, 80]),
            Kind::Heal if is_calm => 100,
            Kind::Heal => draw.one_of([3, 10, 50]),
            _ if is_calm => 0,
            Kind::Cut => draw.one_of([0, 0, 2, 10]),
            Kind::Duplicate | Kind::Lose | Kind::Crash | Kind::Restart | Kind::Late => {
                draw.one_of([0, 0, 0, 3, 10, 60])
            }
        }))
    }

    pub(super) fn of(&self, kind: Kind) -> u8 {
        self.0[kind as usize]
    }

    pub(super) fn with(mut self, kind: Kind, weight: u8) -> Self {
        self.0[kind as usize] = weight;
        self
    }

    pub(super) fn without_faults(self) -> Self {
        Self(Kind::ALL.map(|kind| if kind.is_fault() { 0 } else { self.0[kind as usize] }))
    }

    /// Draws a kind. `None` if all weights are 0.
    pub(super) fn draw(&self, dice: &mut Dice) -> Option<Kind> {
        let mut drawn = dice.pick(self.0.iter().copied().map(usize::from).sum());
        Kind::ALL.into_iter().find(|kind| {
            let weight = usize::from(self.0[*kind as usize]);
            let is_here = drawn < weight;
            drawn = drawn.saturating_sub(weight);
            is_here
        })
    }
}

impl Default for Weights {
    fn default() -> Self {
        Self::mixed()
    }
}
