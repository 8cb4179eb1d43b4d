//! The crashes that are possible in a state. `crash_point.rs` says where they can interrupt a step.
//!
//! A node usually restarts in the same action in which it crashes. If a second crash is to interrupt that restart, the
//! node stays [down](super::behaviour::Life::Down), and the next action is that interrupted restart.
//! `outages.rs` has the restarts that come later, and `stops.rs` the crashes without a restart.

use std::sync::OnceLock;
use std::sync::atomic::Ordering;

use althing::node::NodeId;

use crate::faults::crash_point::FIRST_START;
use crate::faults::network::Faults;
use crate::space::Space;
use crate::space::behaviour::{Crashes, Outcome, Restart};
use crate::space::messages::{numbers, split};
use crate::space::numbering::Question;
use crate::space::state::{Action, Fate, State};

impl Space {
    /// Adds the crashes within a step or a duplicate.
    pub(crate) fn interruptions(&self, state: &State, step: Action, actions: &mut Vec<Action>) {
        let (Action::Step(_) | Action::Duplicate(_), Some(stimulus)) = (step, step.stimulus()) else {
            return;
        };
        let outcome = self.step(state, stimulus);
        // The step may spend the same budget as the crash.
        let mut paid = state.but_network();
        if (self.settings.crash_spends)(outcome.node).is_some() && self.pay_for(stimulus, &mut paid).is_none()
        {
            return;
        }
        let mut add = |fate: Fate, outcome| {
            self.each_crash(&paid, outcome, &mut |it| {
                actions.push(Action::StepThenCrash(fate.of(stimulus), it))
            });
        };
        add(step.fate(), outcome);
        if step.fate() == Fate::Used && self.can_drop(state, stimulus) {
            add(Fate::Dropped, self.uninterrupted(outcome.before, None));
        }
    }

    /// Whether it makes a difference if a node takes this message and crashes before the step leaves a trace. The other
    /// networks can lose the message anyway.
    fn can_drop(&self, state: &State, stimulus: u32) -> bool {
        !self.settings.has_actors
            && self.settings.keeps_messages()
            && !self.is_ordered()
            && state.network.contains(stimulus)
    }

    /// Adds the crashes of a node between two steps or, if it is not running, within its start.
    pub(crate) fn restarts(&self, state: &State, node: NodeId, actions: &mut Vec<Action>) {
        if self.can_pay_for_crash(state, node) || self.can_stop(state, node) {
            let step = self.uninterrupted(self.cell(state, node), None);
            self.each_crash(state, step, &mut |number| {
                actions.push(Action::Restart(node.get() as u8, number))
            });
        }
    }

    /// Calls `add` with the number of each crash in this step that the faults and budgets allow.
    pub(super) fn each_crash(&self, state: &State, step: &Outcome, add: &mut dyn FnMut(u8)) {
        let can_restart = self.can_restart_in(state, step);
        let can_stop = self.can_stop_in(state, step);
        if !can_restart && !can_stop {
            return;
        }

        for point in self.points(self.history(state), step) {
            if can_restart {
                self.each_restart(state, step, point, add);
            }
            if can_stop && let Some(number) = self.crash_number(step, point, Restart::Never) {
                add(number);
            }
        }
    }

    /// Calls `add` with the number of each crash at this point that a restart follows.
    fn each_restart(&self, state: &State, step: &Outcome, point: u8, add: &mut dyn FnMut(u8)) {
        add(point);
        let Some(at_once) = self.crash(step, point) else { return };
        let history = self.history(state);

        if at_once.needs_outage
            && let Some(number) = self.crash_number(step, point, Restart::AfterOutage)
            && self
                .crash(step, number)
                .is_some_and(|outage| self.can_observe_outage(history, at_once, outage))
        {
            add(number);
        }

        // A node that waits for an interrupted restart can do nothing else, so that second crash must be possible.
        let mut paid = state.but_network();
        if at_once.has_long_restart
            && self.pay_for_crash(step.node, &mut paid).is_some()
            && (self.can_pay_for_crash(&paid, step.node) || self.can_stop(&paid, step.node))
            && let Some(number) = self.crash_number(step, point, Restart::Interrupted)
            && let Some(down) = self.crash(step, number)
            && self.can_interrupt(
                &paid,
                self.observed(history, down.deed),
                self.uninterrupted(down.after, None),
            )
        {
            add(number);
        }
    }

    /// Whether any crash is possible in this step, after this history.
    fn can_interrupt(&self, state: &State, history: u32, step: &Outcome) -> bool {
        (self.can_restart_in(state, step) || self.can_stop_in(state, step))
            && self.points(history, step).next().is_some()
    }

    fn can_restart_in(&self, state: &State, step: &Outcome) -> bool {
        self.can_pay_for_crash(state, step.node) && self.crashes(step).can_restart
    }

    fn can_stop_in(&self, state: &State, step: &Outcome) -> bool {
        // A node beyond a bound stops only when faults end, or the run would go on.
        self.can_stop(state, step.node)
            && self.crashes(step).can_stop
            && self.exceeded_bound(step.before).is_none()
    }

    /// The required points of a step, and the optional ones that make a difference with this history.
    pub(crate) fn points(&self, history: u32, step: &Outcome) -> impl Iterator<Item = u8> + use<> {
        let Crashes { required_points, points, .. } = *self.crashes(step);
        let observable = (points > required_points).then(|| self.observable(history, step.deed)).flatten();
        let words = observable.into_iter().flatten().enumerate();
        (0..=u8::MAX)
            .take(required_points)
            .chain(words.flat_map(|(word, bits)| numbers(word, bits)).map(|it| it as u8))
    }

    /// These optional points, as bits. Most deeds have none with most histories.
    fn observable(&self, history: u32, deed: u32) -> Option<[u64; 4]> {
        let ask = || {
            let mut bits = [0; 4];
            let points = self.behaviour.observable_points(history, deed, self.observed(history, deed));
            for number in points.into_iter().filter_map(|point| self.further_number(point)) {
                let (word, bit) = split(number.into());
                bits[word] |= bit;
            }
            bits
        };
        let (word, bit) = split(deed);
        let mut asked = None;
        let has_any = self
            .tables
            .has_observable
            .at(history)
            .at(word)
            .yes(word, bit, |_| *asked.insert(ask()) != [0; 4]);
        (has_any != 0).then(|| self.tables.observable.answer((history, deed), || asked.unwrap_or_else(ask)))
    }

    pub(super) fn crash_number(&self, step: &Outcome, point: u8, restart: Restart) -> Option<u8> {
        self.further_number(restart as usize * self.crashes(step).points + usize::from(point))
    }

    fn further_number(&self, number: usize) -> Option<u8> {
        let number = u8::try_from(number).ok().filter(|number| *number < FIRST_START);
        if number.is_none() {
            self.tables.has_unnamed_crash.store(true, Ordering::Relaxed);
        }
        number
    }

    /// The step of a cell without a crash: see [`Behaviour::step`](super::behaviour::Behaviour::step).
    pub(crate) fn uninterrupted(&self, cell: u32, stimulus: Option<u32>) -> &Outcome {
        let unprompted = || self.ask(Question::Unprompted { cell }, || self.behaviour.step(cell, None));
        match stimulus {
            Some(stimulus) => self.step_of(cell, stimulus),
            None => self.tables.cells.at(cell).unprompted.get_or_init(|| unprompted().asked(self.asked)),
        }
    }

    pub(crate) fn crashes<'a>(&self, step: &'a Outcome) -> &'a Crashes {
        let compute = || {
            let all = self.behaviour.crash_points(step.deed);
            if let Some(excess) = all.excess {
                self.tables.excess_points.get_or_init(|| excess);
                self.tables.has_unnamed_crash.store(true, Ordering::Relaxed);
            }
            let points = all.required.len() + all.optional.len();
            // A restart that cannot happen must not run, or the checks of all outcomes would judge it.
            let required = if all.can_restart { all.required.len() } else { 0 };
            let kinds = if all.can_stop { Restart::ALL.len() } else { Restart::Never as usize };
            Crashes {
                required: (0..required)
                    .map(|point| self.compute_crash(step, point, Restart::AtOnce))
                    .collect(),
                further: (required..kinds * points).map(|_| OnceLock::new()).collect(),
                points,
                required_points: all.required.len(),
                can_restart: all.can_restart,
                can_stop: all.can_stop,
            }
        };
        step.crashes.get_or_init(|| {
            self.ask(Question::Crashes { cell: step.before, stimulus: step.stimulus }, compute)
        })
    }

    /// The crash with this number in a step.
    pub(crate) fn crash<'a>(&self, step: &'a Outcome, number: u8) -> Option<&'a Outcome> {
        let Crashes { required, further, points, .. } = self.crashes(step);
        let index = usize::from(number);
        let question = Question::Crash { cell: step.before, stimulus: step.stimulus, number };
        let compute = || Box::new(self.compute_crash(step, index % points, Restart::ALL[index / points]));
        match index.checked_sub(required.len()) {
            Some(index) => Some(further.get(index)?.get_or_init(|| self.ask(question, compute))),
            None => required.get(index),
        }
    }

    fn compute_crash(&self, step: &Outcome, point: usize, restart: Restart) -> Outcome {
        match restart {
            Restart::AfterOutage => self.tables.has_outage.store(true, Ordering::Relaxed),
            Restart::Never => self.tables.has_stop.store(true, Ordering::Relaxed),
            Restart::AtOnce | Restart::Interrupted => {}
        }
        let outcome = self.behaviour.crash(step.deed, point, restart).asked(self.asked);
        self.tables.cover(&outcome);
        outcome
    }

    /// Whether [`Cluster::can_crash`](crate::Cluster::can_crash) keeps this running cell from crashing.
    pub(crate) fn is_spared(&self, cell: u32) -> bool {
        self.settings.spares_nodes && !self.crashes(self.uninterrupted(cell, None)).can_restart
    }

    /// Whether the faults and budgets still allow this node to crash.
    pub(crate) fn can_pay_for_crash(&self, state: &State, node: NodeId) -> bool {
        state.left.crashes > 0
            && (self.settings.crash_spends)(node).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Counts a crash as a fault, and charges it to the node's budget. Returns `None` if no crash is left.
    pub(super) fn pay_for_crash(&self, node: NodeId, state: &mut State) -> Option<()> {
        state.left.crashes = Faults::spend(state.left.crashes)?;
        if let Some(budget) = (self.settings.crash_spends)(node) {
            state.budgets = state.budgets.less(budget);
        }
        Some(())
    }
}
