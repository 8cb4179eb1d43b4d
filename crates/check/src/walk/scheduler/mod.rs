//! Decides what happens next in a live run. Walks, hunts, proptest and fuzzers differ only in where its *codes* come from.
//!
//! The first code of a run, and some later ones, draw a [`Style`]. Each other code is one *move*: an event, followed by a
//! [`Burst`]. Nothing depends on how the space has numbered its values, so the same codes give the same run in every process.

mod events;
mod offers;
mod style;

use althing::node::NodeSet;

use crate::base::dice::Dice;

use crate::space::behaviour::Source;
use crate::space::live::{Alarm, LiveRun};
use crate::space::opening::REWIND;
use crate::space::phase::Phase;
use crate::space::state::Action;
use crate::walk::weights::{Kind, Weights};
use offers::Offers;
use style::{Burst, Order, Style};

/// How long a style lasts, on average.
const MOVES_PER_PHASE: usize = 20;

/// One in this many bursts also delivers what earlier ones have left.
const MOVES_PER_FLUSH: usize = 64;

/// A step that sends more than this many messages for each node makes its burst longer, by three steps for each message.
/// Otherwise hardly any run would deliver all parts of a snapshot, and their answers.
const MANY_SENDS_PER_NODE: usize = 4;

/// After this many moves that have only resent messages in vain, it looks for anything that changes something.
const MAX_IDLE_MOVES: usize = 4;

/// One in this many runs that may crash before their initial state does so.
const RUNS_PER_REWIND: usize = 16;

/// If a node may stop for good, it does so within one in this many first steps.
const FIRST_STEPS_PER_STOP: usize = 4;

/// Why a run ends before its codes do.
pub(super) enum Halt {
    Alarm,
    /// The watcher has asked for it.
    Stopped,
    /// Nothing can change any more.
    Over,
}

impl From<Alarm> for Halt {
    fn from(Alarm: Alarm) -> Self {
        Self::Alarm
    }
}

/// Whether an action was taken.
type Moved = Result<bool, Halt>;

pub(super) struct Scheduler<'w, 'a> {
    run: &'w mut LiveRun<'a>,
    /// How many steps of each kind were taken.
    taken: &'w mut [usize; Kind::COUNT],
    /// Sees the run after each action, and returns whether it should stop.
    watch: &'w mut dyn FnMut(&LiveRun<'a>) -> bool,
    style: Style,
    offers: Offers,
    /// After how many further steps a crash interrupts one.
    crash_in: Option<usize>,
    /// Whether it tries every step of a kind before it gives up.
    is_thorough: bool,
    deadlines: usize,
    /// The nodes that have taken a step in this move.
    stepped: NodeSet,
}

impl<'w, 'a> Scheduler<'w, 'a> {
    pub(super) fn new(
        run: &'w mut LiveRun<'a>,
        taken: &'w mut [usize; Kind::COUNT],
        watch: &'w mut dyn FnMut(&LiveRun<'a>) -> bool,
    ) -> Self {
        Self {
            run,
            taken,
            watch,
            style: Style::plain(Weights::default()),
            offers: Offers::default(),
            crash_in: None,
            is_thorough: false,
            deadlines: 0,
            stepped: NodeSet::EMPTY,
        }
    }

    /// Takes a single step, without a burst.
    pub(super) fn step(&mut self, weights: Weights, choice: u32) -> Moved {
        self.style = Style::plain(weights);
        self.event(&mut Dice::beginning_with(choice))
    }

    pub(super) fn play(&mut self, codes: &mut dyn Iterator<Item = u32>) -> Result<(), Halt> {
        let nodes = self.run.space().nodes();
        let mut needs_style = true;
        let mut idle_moves = 0;
        for code in codes {
            let dice = &mut Dice::new(code.into());
            if needs_style || dice.one_in(MOVES_PER_PHASE) {
                self.style = Style::drawn(dice.bits(), nodes);
                // A stop lasts for the rest of the run, so half of the runs have none. They find the bugs that need all nodes.
                let can_stop = !self.run.space().settings.stops.is_empty();
                if can_stop && needs_style && self.run.actions().is_empty() && dice.one_in(2) {
                    self.run.forbid_stops();
                }
                needs_style = false;
                if self.run.can_rewind() && dice.one_in(RUNS_PER_REWIND) {
                    self.take(Kind::Restart, REWIND, None)?;
                }
                continue;
            }
            let start = self.run.actions().len();
            let at_start = if start == 0 { self.extra_steps() } else { 0 };
            self.stepped = NodeSet::EMPTY;
            if !self.event(dice)? || idle_moves >= MAX_IDLE_MOVES {
                self.last_resort(dice)?;
            }
            let since = if dice.one_in(MOVES_PER_FLUSH) { 0 } else { start };
            let mut burst = self.style.next_burst(dice, nodes);
            if burst.length > 0 {
                burst.length += at_start + self.extra_steps();
            }
            self.burst(burst, since, dice)?;
            self.crash_in = None;
            idle_moves = if self.run.actions().len() == start { idle_moves + 1 } else { 0 };
        }
        Ok(())
    }

    /// Takes any step that changes something, whatever the style says, and preferably no fault.
    fn last_resort(&mut self, dice: &mut Dice) -> Result<(), Halt> {
        let style = std::mem::replace(&mut self.style, Style::plain(Weights::calm()));
        let mut has_moved = self.event(dice)?;
        if !has_moved {
            self.is_thorough = true;
            self.offers.forget();
            // A cut alone changes no node.
            self.style = Style::plain(Weights::mixed().with(Kind::Cut, 0));
            has_moved = self.event(dice)?;
        }
        (self.style, self.is_thorough) = (style, false);
        if has_moved { Ok(()) } else { Err(Halt::Over) }
    }

    /// Draws the kind of step first, and then a step of that kind. Otherwise the many possible faults would drown the few steps
    /// that make progress.
    fn event(&mut self, dice: &mut Dice) -> Moved {
        match self.run.phase() {
            Phase::Running => {}
            Phase::Opening => return self.open(dice),
            Phase::Down(node) => return self.restart(node, dice),
            Phase::Beyond => return self.end_outage(dice),
        }
        let mut weights = self.style.weights;
        while let Some(kind) = weights.draw(dice) {
            if self.event_of(kind, dice)? {
                return Ok(true);
            }
            weights = weights.with(kind, 0);
            // Faults are nearly always possible, and must not inherit the chances of what is not.
            if self.style.has_bursts() && !kind.is_fault() && kind != Kind::Heal {
                weights = weights.without_faults();
            }
        }
        Ok(false)
    }

    fn burst(&mut self, mut burst: Burst, since: usize, dice: &mut Dice) -> Result<(), Halt> {
        let mut is_after_tick = self.run.space().settings.is_timed
            && self.style.has_haste()
            && self.run.actions()[since..].contains(&Action::Tick);
        while burst.length > 0 {
            burst.length -= 1;
            if self.run.phase() != Phase::Running {
                break;
            }
            if !self.run.pressed().is_empty() {
                self.deadline(dice)?;
                continue;
            }
            if is_after_tick && self.local(Kind::Timer, (self.run.up(), &[Source::EarlyTimer]), dice)? {
                continue;
            }
            is_after_tick = false;
            let mut wants = |once_in| once_in > 0 && dice.one_in(once_in);
            let [syncs, answers] = [burst.syncs, burst.answers].map(&mut wants);
            if syncs && self.acknowledge(dice)? {
                continue;
            }
            if let Some(message) = self.next_of(&burst, since, dice) {
                if self.perform(Kind::Message, Action::Step(message), None, dice)? {
                    burst.length += self.extra_steps();
                    if self.run.has_broadcast() {
                        self.style.see_broadcast(self.run.space().node_of(message), &mut burst, dice);
                    }
                }
                continue;
            }
            let stepped = (self.stepped.intersection(self.run.up()), &[Source::Input, Source::Choice][..]);
            if !(burst.syncs > 0 && self.acknowledge(dice)?
                || answers && self.local(Kind::Input, stepped, dice)?)
            {
                break;
            }
        }
        Ok(())
    }

    /// How much longer a burst must be for the messages of the last step.
    fn extra_steps(&self) -> usize {
        let sent = self.run.sent();
        if sent > MANY_SENDS_PER_NODE * self.run.space().settings.nodes { 3 * sent } else { 0 }
    }

    fn next_of(&self, burst: &Burst, since: usize, dice: &mut Dice) -> Option<u32> {
        let envelopes = self.run.envelopes();
        let recent = &envelopes[envelopes.iter().rposition(|it| it.sent < since).map_or(0, |old| old + 1)..];
        let mut due = recent.iter().filter(|it| !it.has_arrived && self.run.passes(it) && burst.delivers(it));
        let next = match burst.order {
            Order::Oldest => due.next(),
            Order::Newest => due.next_back(),
            Order::Any => due.clone().nth(dice.pick(due.count())),
        };
        next.map(|envelope| envelope.message)
    }

    /// Takes a step or a loss. A crash interrupts the step if one is due.
    fn perform(&mut self, kind: Kind, action: Action, source: Option<Source>, dice: &mut Dice) -> Moved {
        let Some(stimulus) = action.stimulus().filter(|_| !matches!(action, Action::Lose(_))) else {
            return self.take(kind, action, source);
        };
        let node = self.run.space().node_of(stimulus);
        self.stepped = self.stepped.with(node);
        if self.crash_in == Some(0) && self.run.can_crash(node) {
            let crashes = self.run.interruptions(action, source);
            if let Some(crash) = dice.any_of(&crashes) {
                self.crash_in = None;
                if self.take(Kind::Crash, crash, source)? {
                    return Ok(true);
                }
            }
        }
        // The chance falls as the run grows, so that stops come at all depths, and often in the first broadcast.
        if self.style.has_bursts()
            && self.run.can_stop(node)
            && dice.one_in(FIRST_STEPS_PER_STOP + self.run.steps())
        {
            let stops = self.run.stops_within(action, source);
            if let Some(stop) = dice.any_of(&stops)
                && self.take(Kind::Crash, stop, source)?
            {
                return Ok(true);
            }
        }
        self.crash_in = self.crash_in.map(|steps| steps.saturating_sub(1));
        self.take(kind, action, source)
    }

    /// Tries some of these, from a random one on, until one leads to an action.
    fn any<T: Copy>(
        &mut self,
        items: &[T],
        tries: usize,
        dice: &mut Dice,
        attempt: &mut dyn FnMut(&mut Self, T, &mut Dice) -> Moved,
    ) -> Moved {
        let (before, after) = items.split_at(dice.pick(items.len()));
        for item in after.iter().chain(before).take(tries) {
            if attempt(self, *item, dice)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn take(&mut self, kind: Kind, action: Action, source: Option<Source>) -> Moved {
        let before = self.run.actions().len();
        let result = self.run.take(action, source);
        // An action that raises an alarm has been taken, too.
        if result.is_err() && self.run.suspects().len() > before {
            self.taken[kind as usize] += 1;
        }
        self.count(kind, result?)
    }

    fn count(&mut self, kind: Kind, has_moved: bool) -> Moved {
        self.taken[kind as usize] += usize::from(has_moved);
        if has_moved && (self.watch)(self.run) { Err(Halt::Stopped) } else { Ok(has_moved) }
    }
}
