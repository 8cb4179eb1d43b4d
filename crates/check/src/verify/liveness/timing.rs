//! Draws how long messages and timers take in a [simulation](super::simulation).
//!
//! A protocol may need short heartbeats and long timeouts, or timeouts that differ between nodes, or fast messages. The
//! checker cannot know which, so it tries many *timings*. Each stays within the windows and durations that were declared.

use althing::node::{NodeId, NodeSet};

use crate::base::dice::{Dice, mix};
use crate::space::Space;

/// A moment, in parts of a tick.
pub(super) type Time = u64;

pub(super) const TIME_PER_TICK: Time = 1024;

/// A message takes at most the shortest timer's duration, divided by this. With `None`, it takes no time.
const LATENCY_DIVISORS: [Option<Time>; 4] = [Some(32), None, Some(2), Some(8)];

/// A timer runs longer than its base duration by up to this many quarters of it.
const JITTERS: [Time; 3] = [4, 1, 0];

/// If the cluster declares no durations, the base duration of each kind of timer is one tick, or this many, or its square.
const USUAL_RATIO: Time = 4;
const WIDE_RATIO: Time = 32;

pub(super) struct Timing {
    dice: Dice,
    latency_divisor: Option<Time>,
    jitter: Time,
    /// Chooses a base duration for each kind of timer. With `None`, all take one tick.
    bases: Option<u64>,
    ratio: Time,
    /// Whether a timer's kind is its whole value, and not only its enum variant. So timers that are plain numbers differ too.
    is_by_value: bool,
    /// The node whose timers may be shorter, as in [`Liveness::expires`](crate::Liveness::expires).
    first: NodeId,
    /// The shortest duration of a timer so far, but at least a tick.
    shortest: Option<Time>,
}

/// When a timer expires.
pub(super) struct Expiry {
    pub(super) time: Time,
    /// Whether that is the end of its window, so that it comes before everything else.
    pub(super) is_deadline: bool,
}

impl Timing {
    /// The timing with this number. Any twelve in a row have each combination of a latency and a jitter.
    pub(super) fn new(number: usize, up: NodeSet) -> Self {
        let mut dice = Dice::new(number as u64);
        let first = up.iter().nth(dice.pick(up.len().into())).unwrap_or_default();
        Self {
            latency_divisor: LATENCY_DIVISORS[number % LATENCY_DIVISORS.len()],
            jitter: JITTERS[number % JITTERS.len()],
            bases: (!dice.one_in(3)).then(|| dice.bits()),
            ratio: USUAL_RATIO,
            is_by_value: dice.one_in(2),
            first,
            shortest: None,
            dice,
        }
    }

    /// The same, but one kind of timer may run a thousand times as long as another, as a watchdog does.
    pub(super) fn widened(self) -> Self {
        Self { ratio: WIDE_RATIO, ..self }
    }

    /// Changes to another timing in the middle of a run.
    pub(super) fn change_to(&mut self, number: usize, up: NodeSet) {
        *self = Self { shortest: self.shortest, ..Self::new(number, up) };
    }

    pub(super) fn dice(&mut self) -> &mut Dice {
        &mut self.dice
    }

    /// How long a message takes. Without jitter all take equally long, and so keep their order.
    pub(super) fn latency(&mut self) -> Time {
        let Some(divisor) = self.latency_divisor else { return 0 };
        let longest = self.shortest.unwrap_or(TIME_PER_TICK) / divisor;
        longest - self.up_to(longest * self.jitter / 8)
    }

    /// When a timer expires. If it has a window and was armed before `now`, `clock` is what remains of that window.
    pub(super) fn expiry(&mut self, space: &Space, timer: u32, clock: Option<u16>, now: Time) -> Expiry {
        let is_first = space.node_of(timer) == self.first;
        let declared = space.settings.has_expires.then(|| space.behaviour.expires(timer));
        let ticks = declared
            .map_or_else(|| self.base_ticks(space, timer), |ticks| ticks[usize::from(!is_first)].into());
        let duration = ticks * TIME_PER_TICK + self.up_to(ticks * TIME_PER_TICK * self.jitter / 4);
        let expiry = match space.behaviour.window(timer) {
            None => Expiry { time: now + duration, is_deadline: false },
            Some(window) => {
                let (earliest, latest) = window.remaining(clock.unwrap_or(window.clock()));
                let (earliest, latest) = (Time::from(earliest), latest.map(Time::from));
                let wanted = match latest {
                    _ if declared.is_some_and(|ticks| window.leaves_open(ticks)) => duration / TIME_PER_TICK,
                    None => earliest.saturating_sub(1) + duration / TIME_PER_TICK,
                    Some(_) if self.jitter == 0 && is_first => earliest,
                    Some(latest) if self.jitter == 0 => latest,
                    Some(latest) => earliest + self.up_to(latest - earliest),
                };
                // No timer expires in the tick that arms it, unless it must.
                let ticks = wanted.max(earliest).max(1).min(latest.unwrap_or(Time::MAX));
                let time = now.max((now / TIME_PER_TICK + ticks) * TIME_PER_TICK);
                Expiry { time, is_deadline: Some(ticks) == latest }
            }
        };
        let length = (expiry.time - now).max(TIME_PER_TICK);
        self.shortest = Some(self.shortest.map_or(length, |shortest| shortest.min(length)));
        expiry
    }

    fn base_ticks(&self, space: &Space, timer: u32) -> Time {
        let Some(salt) = self.bases else { return 1 };
        let signature = space.behaviour.signature(timer);
        let kind = if self.is_by_value { signature.contents } else { signature.shape };
        self.ratio.pow((mix(salt, kind.into()) % 3) as u32)
    }

    fn up_to(&mut self, most: Time) -> Time {
        self.dice.bits() % (most + 1)
    }
}
