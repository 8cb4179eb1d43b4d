//! What can happen in a state, and the state after it.

use std::sync::atomic::Ordering;

use althing::node::NodeId;

use crate::faults::crash_point::FIRST_START;
use crate::faults::network::{Faults, MAX_NODES, Network};
use crate::space::Space;
use crate::space::behaviour::{Offers, Outcome};
use crate::space::messages::{Change, numbers, split};
use crate::space::numbering::Question;
use crate::space::opening::REWIND;
use crate::space::phase::Phase;
use crate::space::state::{Action, Fate, State};
use crate::space::tables::Known;

/// What an action changes. It does not depend on the other messages in the network.
pub(crate) struct Effect {
    /// The state afterwards, without its network.
    pub(super) after: State,
    pub(super) network: Change,
}

impl Effect {
    /// Changes nothing in this state.
    #[inline]
    pub(super) fn none(state: &State) -> Self {
        Self { after: state.but_network(), network: Change::default() }
    }

    fn remove(&mut self, message: u32) {
        let (word, bit) = split(message);
        self.network.remove(word, bit);
    }

    /// Whether it changes this state.
    pub(crate) fn changes(&self, state: &State) -> bool {
        !self.after.is_like(state) || self.network.flips(&state.network).any(|(_, bits)| bits != 0)
    }

    /// Applies it to a state.
    #[inline]
    pub(crate) fn on(&self, state: &State) -> State {
        State { network: state.network.after(&self.network), ..self.after.but_network() }
    }
}

impl Space {
    /// Adds everything that can happen in a state, except steps that certainly change nothing.
    pub fn enabled(&self, state: &State, actions: &mut Vec<Action>) {
        let start = actions.len();
        self.enabled_with_room(state, actions);
        if self.is_ordered() {
            let offered = actions.split_off(start);
            actions.extend(offered.into_iter().filter(|action| self.effect(state, *action).is_some()));
        }
    }

    /// Like [`Self::enabled`], but it ignores the capacity of links.
    pub(crate) fn enabled_with_room(&self, state: &State, actions: &mut Vec<Action>) {
        match self.phase(state) {
            Phase::Running => self.enabled_running(state, actions),
            Phase::Opening => self.enabled_in_opening(state, actions),
            Phase::Down(node) => return self.restarts(state, node, actions),
            Phase::Beyond => {}
        }
        // Even after a bound has ended the run, so that the invariants can judge its last state.
        actions.extend(self.outage_ends(state));
    }

    fn enabled_running(&self, state: &State, actions: &mut Vec<Action>) {
        let start = actions.len();
        if self.is_pressed(state) {
            actions.extend(self.overdue(state).map(Action::Step));
            if self.may_crash(state) {
                self.enabled_crashes(state, start, actions);
            }
            return;
        }
        for &cell in &self.cells(state)[..self.settings.nodes] {
            let Offers { events, choices, due, late, overdue: _ } = self.offers(cell);
            let late = late.iter().filter(|_| state.left.late_timers > 0);
            let paid = events.iter().chain(late).filter(|stimulus| self.is_paid_for(state, **stimulus));
            actions.extend(paid.chain(due).chain(choices).map(|stimulus| Action::Step(*stimulus)));
        }
        if self.settings.network == Network::Monotone && state.violated == 0 {
            for (word, bits) in state.network.words() {
                // No message leaves a past as it is, and trying would use up the live node.
                let is_restless = self.settings.is_by_past && state.cut == 0;
                let restless = if is_restless { bits } else { bits & !self.quiet(state, word, bits) };
                actions.extend(numbers(word, restless).map(Action::Step));
            }
        } else {
            let arriving = self.distinct(state).filter(|m| self.passes(state, *m));
            actions.extend(arriving.map(Action::Step));
            if self.settings.has_breaks {
                self.enabled_resets(state, actions);
            }
        }
        if self.may_crash(state) {
            self.enabled_crashes(state, start, actions);
        }
        if self.settings.network == Network::InFlight {
            let start = actions.len();
            self.enabled_network_faults(state, actions);
            if self.may_crash(state) {
                (start..actions.len()).for_each(|i| self.interruptions(state, actions[i], actions));
            }
        }
        if self.settings.is_timed {
            actions.push(Action::Tick);
        }
    }

    fn enabled_crashes(&self, state: &State, start: usize, actions: &mut Vec<Action>) {
        (start..actions.len()).for_each(|i| self.interruptions(state, actions[i], actions));
        self.nodes().iter().for_each(|node| self.restarts(state, node, actions));
        if self.can_rewind(state) {
            actions.push(REWIND);
        }
    }

    fn enabled_network_faults(&self, state: &State, actions: &mut Vec<Action>) {
        if state.left.losses > 0 && !self.settings.has_breaks {
            actions.extend(self.distinct(state).map(Action::Lose));
        }
        if state.left.duplicates > 0 {
            let arriving = self.distinct(state).filter(|m| self.passes(state, *m));
            actions.extend(arriving.map(Action::Duplicate));
        }
        if self.is_ordered() {
            self.enabled_link_faults(state, actions);
        }
        if state.cut != 0 {
            actions.push(Action::Heal);
        } else if state.left.cuts > 0 {
            // A cut is named by the side without the last node.
            let sides = 1..1_u16 << (self.settings.nodes - 1);
            actions.extend(sides.map(Action::Cut));
        }
    }

    /// Whether a message is in the network and can arrive.
    pub(crate) fn arrives(&self, state: &State, message: u32) -> bool {
        state.network.contains(message) && self.passes(state, message) && self.is_free_running(state)
    }

    /// Whether no cut separates the sender of a message from its receiver, and the receiver runs.
    pub(crate) fn passes(&self, state: &State, message: u32) -> bool {
        if self.is_offline(state, self.node_of(message)) {
            return false;
        }
        if state.cut == 0 {
            return true;
        }
        let side = |node: NodeId| state.cut >> node.get() & 1;
        self.behaviour.sender(message).is_none_or(|from| side(from) == side(self.node_of(message)))
    }

    /// The state after an action, with the nodes' own names. `None` if the action is not possible.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        Some(self.effect(state, action)?.on(state))
    }

    /// What an action does to this state, and to every state that is the same except that it lacks some
    /// of the messages. `None` if the action is not possible.
    pub(crate) fn effect(&self, state: &State, action: Action) -> Option<Effect> {
        let mut effect = Effect::none(state);
        self.work_out(state, action, &mut effect).map(|()| effect)
    }

    /// Turns [`Effect::none`] into the [effect](Self::effect) of an action. In place, so that the search need not copy it.
    pub(super) fn work_out(&self, state: &State, action: Action, effect: &mut Effect) -> Option<()> {
        let after = &mut effect.after;
        after.violated = 0;
        if action.fate() == Fate::Duplicated {
            after.left.duplicates = Faults::spend(after.left.duplicates)?;
        }
        match action {
            REWIND => self.rewind(state, effect)?,
            Action::Step(_) | Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Restart(..) => {
                self.work_out_step(state, action, effect)?;
            }
            Action::Lose(_) if self.is_ordered() => self.lose_in_link(state, action, effect)?,
            Action::Lose(message) => {
                after.left.losses = Faults::spend(after.left.losses)?;
                effect.remove(self.last_copy(state, message));
            }
            Action::Cut(cut) => (after.cut, after.left.cuts) = (cut, Faults::spend(after.left.cuts)?),
            Action::Heal => after.cut = 0,
            Action::Tick => after.nodes = self.tick(state)?,
        }
        Some(())
    }

    /// The same for an action of one node.
    #[inline]
    fn work_out_step(&self, state: &State, action: Action, effect: &mut Effect) -> Option<()> {
        let after = &mut effect.after;
        let is_opening = self.opening_left(state) > 0;
        let stimulus = action.stimulus().filter(|_| !is_opening);
        if let Some(stimulus) = stimulus {
            if self.breaks(state, stimulus) {
                after.left.losses = Faults::spend(after.left.losses)?;
            }
            self.pay_for(stimulus, after)?;
        }
        let outcome = self.outcome(state, action)?;
        let is_crash = matches!(action, Action::StepThenCrash(..) | Action::Restart(_, ..FIRST_START));
        if is_crash && !self.is_stop(outcome) {
            self.pay_for_crash(outcome.node, after)?;
        }
        let taken = stimulus.filter(|_| self.settings.network == Network::InFlight);
        let had_room = self.advance(state, outcome, taken.map(|it| (it, action.fate())), effect);
        if is_opening {
            self.advance_opening(outcome, &mut effect.after);
        }
        // The steps of the opening ignore the capacity, as they do without a crash.
        if !self.is_ordered() || is_opening && !is_crash && !self.is_offline(state, outcome.node) {
            return Some(());
        }
        self.note_room(outcome.deed, had_room);
        had_room.then_some(())
    }

    /// Whether the budgets still allow this timer or input.
    fn is_paid_for(&self, state: &State, stimulus: u32) -> bool {
        !self.settings.has_budgets
            || self.spent_by(stimulus).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Charges a stimulus to its budget. A late timer also counts as a fault. Returns `None` if those are used up.
    pub(super) fn pay_for(&self, stimulus: u32, state: &mut State) -> Option<()> {
        let offers = |state: &State| self.offers(self.cell(state, self.node_of(stimulus)));
        if self.settings.faults.late_timers > 0 && offers(state).late.contains(&stimulus) {
            state.left.late_timers = Faults::spend(state.left.late_timers)?;
        }
        if self.settings.has_budgets
            && let Some(budget) = self.spent_by(stimulus)
            && offers(state).due != Some(stimulus)
            && !offers(state).choices.contains(&stimulus)
            && !self.is_reset(stimulus)
        {
            state.budgets = state.budgets.less(budget);
        }
        Some(())
    }

    /// The budget that a stimulus spends.
    pub(crate) fn spent_by(&self, stimulus: u32) -> Option<usize> {
        let ask =
            || self.behaviour.spends(stimulus).map_or(u32::MAX, |budget| budget.min(u16::MAX.into()) as u32);
        let budget = self.tables.spends.of(stimulus, ask);
        (budget != u32::MAX).then_some(budget as usize)
    }

    /// Turns the outcome for one node into the effect on the state. `taken` is what the node has taken from the
    /// network. Returns whether the links had room for what was sent.
    pub(super) fn advance(
        &self,
        state: &State,
        outcome: &Outcome,
        taken: Option<(u32, Fate)>,
        effect: &mut Effect,
    ) -> bool {
        let Effect { after, network } = effect;
        after.violated = outcome.causes.violated;
        if taken.is_none() && outcome.is_quiet && !self.settings.remembers {
            return true;
        }
        let mut nodes = *self.tables.nodes.get(state.nodes);
        let history = self.observed(nodes.history, outcome.deed);
        // Many steps only answer a message.
        if (outcome.after, history) != (outcome.before, nodes.history) {
            (nodes.cells[outcome.node.index()], nodes.history) = (outcome.after, history);
            after.nodes = self.tables.nodes.intern(nodes);
        }
        if self.is_ordered() {
            return self.advance_links(state, outcome, taken, effect);
        }
        for (word, sent) in outcome.sends.words() {
            let (dead, undead) = self.deaths(&nodes.cells, word, sent);
            network.add(word, sent & !dead);
            if self.settings.network == Network::InFlight {
                self.add_copies(&state.network, (word, sent & !dead), &outcome.repeats, network);
            }
            if undead != 0 {
                after.violated |= self.settings.dead_is_dead.map_or(0, |property| 1 << property);
            }
        }
        if outcome.before != outcome.after && self.drops_messages() {
            let mut word = outcome.node.index();
            while let Some(present) = state.network.as_words().get(word) {
                network.remove(word, self.deaths(&nodes.cells, word, *present).0);
                word += self.settings.nodes;
            }
        }
        if let Some((message, Fate::Used | Fate::Dropped)) = taken {
            effect.remove(self.last_copy(state, message));
        }
        true
    }

    /// The history after a deed. Most deeds do not change most histories.
    pub(crate) fn observed(&self, history: u32, deed: u32) -> u32 {
        let observe =
            || self.ask(Question::Observe { history, deed }, || self.behaviour.observe(history, deed));
        let (word, bit) = split(deed);
        let (indifferent, mut after) = (self.tables.histories.at(history).at(word), None);
        if indifferent.yes(word, bit, |_| *after.insert(observe()) == history) == bit {
            return history;
        }
        self.tables.observed.answer((history, deed), || after.unwrap_or_else(observe))
    }

    /// The outcome of a stimulus in a state.
    pub(crate) fn step(&self, state: &State, stimulus: u32) -> &Outcome {
        let (word, _) = split(stimulus);
        self.step_of(self.cells(state)[self.locate(word).0], stimulus)
    }

    /// The outcome of a stimulus for this cell.
    pub(crate) fn step_of(&self, cell: u32, stimulus: u32) -> &Outcome {
        let (word, _) = split(stimulus);
        let known = self.known(cell, word);
        let step =
            || self.ask(Question::Step { cell, stimulus }, || self.behaviour.step(cell, Some(stimulus)));
        let compute = || self.tables.add_outcome(step().asked(self.asked));
        self.tables.outcome(known.steps.of(stimulus, compute))
    }

    /// What an action does to its node, if it is about one.
    pub(crate) fn outcome(&self, state: &State, action: Action) -> Option<&Outcome> {
        match action {
            REWIND | Action::Lose(_) | Action::Cut(_) | Action::Heal | Action::Tick => None,
            Action::Step(_) | Action::Duplicate(_) => Some(self.step(state, action.stimulus()?)),
            Action::StepThenCrash(_, number) => {
                let cell = self.cell(state, self.node_of(action.stimulus()?));
                self.crash(
                    self.uninterrupted(cell, action.stimulus().filter(|_| action.fate() != Fate::Dropped)),
                    number,
                )
            }
            Action::Restart(node, number) => {
                let cell = *self.cells(state)[..self.settings.nodes].get(usize::from(node))?;
                let step = self.uninterrupted(cell, None);
                if number == FIRST_START { Some(step) } else { self.crash(step, number) }
            }
        }
    }

    /// The node that a stimulus is for. The nodes take turns, one word of numbers each.
    #[inline]
    pub(crate) fn node_of(&self, stimulus: u32) -> NodeId {
        let (word, _) = split(stimulus);
        NodeId::new(self.locate(word).0 as u8).unwrap_or_default()
    }

    /// The nodes' cells, by number.
    pub(crate) fn cells(&self, state: &State) -> &[u32; MAX_NODES] {
        &self.tables.nodes.get(state.nodes).cells
    }

    /// A node's cell, by number.
    pub(crate) fn cell(&self, state: &State, node: NodeId) -> u32 {
        self.cells(state)[node.index()]
    }

    /// What the observer remembers, by number.
    pub(crate) fn history(&self, state: &State) -> u32 {
        self.tables.nodes.get(state.nodes).history
    }

    /// The node that the stimuli of a word are for, and how many words before it are for the same node.
    #[inline]
    pub(super) fn locate(&self, word: usize) -> (usize, usize) {
        let nodes = self.settings.nodes;
        // A division is slow, and most nodes have only one word.
        if word < nodes { (word, 0) } else { (word % nodes, word / nodes) }
    }

    /// What is known about a cell and a word of its stimuli.
    #[inline]
    pub(super) fn known(&self, cell: u32, word: usize) -> &Known {
        self.tables.cells.at(cell).known(self.locate(word).1)
    }

    /// The messages in a word that change neither their receiver nor the history when they arrive.
    fn quiet(&self, state: &State, word: usize, messages: u64) -> u64 {
        let cell = self.cells(state)[self.locate(word).0];
        let quiet =
            self.known(cell, word).quiet.yes(word, messages, |message| self.step_of(cell, message).is_quiet);
        if !self.settings.remembers {
            return quiet;
        }

        let history = self.history(state);
        let is_unobserved =
            |message: &u32| self.observed(history, self.step_of(cell, *message).deed) == history;
        numbers(word, quiet).filter(is_unobserved).fold(0, |bits, message| bits | split(message).1)
    }

    /// The stimuli in a word whose steps send something and leave the cell as it is.
    pub(super) fn only_send(&self, cells: &[u32], word: usize, stimuli: u64) -> u64 {
        let cell = cells[self.locate(word).0];
        self.known(cell, word).only_sends.yes(word, stimuli, |stimulus| {
            let step = self.step_of(cell, stimulus);
            step.after == cell && !step.sends.is_empty()
        })
    }

    /// The messages in a word that are dead, and those that were declared dead but would still change
    /// something.
    pub(super) fn deaths(&self, cells: &[u32], word: usize, messages: u64) -> (u64, u64) {
        if messages == 0 || !self.drops_messages() {
            return (0, 0);
        }
        let cell = cells[self.locate(word).0];
        let known = self.known(cell, word);
        let dead = known.dead.yes(word, messages, |message| {
            if !self.behaviour.is_dead(message, cell) {
                return false;
            }
            let quiet = self.step_of(cell, message).is_quiet;
            if !quiet {
                known.undead.fetch_or(split(message).1, Ordering::Relaxed);
            }
            quiet
        });
        (dead, messages & known.undead.load(Ordering::Relaxed))
    }

    /// What can happen to a cell besides messages.
    pub(crate) fn offers(&self, cell: u32) -> &Offers {
        let offers = || self.ask(Question::Offers { cell }, || self.behaviour.offers(cell));
        self.tables.cells.at(cell).offers.get_or_init(offers)
    }

    /// Whether this action is the host's acknowledgement of a write.
    pub(crate) fn acknowledges_in(&self, state: &State, action: Action) -> bool {
        action.stimulus().is_some_and(|stimulus| {
            self.offers(self.cell(state, self.node_of(stimulus))).due == Some(stimulus)
        })
    }

    /// Whether a timer has reached its deadline, so that nothing else can happen before it expires.
    pub(super) fn is_pressed(&self, state: &State) -> bool {
        self.settings.is_timed && self.overdue(state).next().is_some()
    }

    /// The timers that have reached their deadline.
    pub(crate) fn overdue<'a>(&'a self, state: &'a State) -> impl Iterator<Item = u32> + 'a {
        let cells = self.cells(state)[..self.settings.nodes].iter();
        cells.flat_map(|cell| &self.offers(*cell).overdue).copied()
    }

    /// The nodes one tick later. `None` if a timer must expire first.
    fn tick(&self, state: &State) -> Option<u32> {
        if !self.settings.is_timed || self.is_pressed(state) {
            return None;
        }
        let mut nodes = *self.tables.nodes.get(state.nodes);
        for cell in &mut nodes.cells[..self.settings.nodes] {
            *cell = self.ticked(*cell);
        }
        Some(self.tables.nodes.intern(nodes))
    }

    /// A cell one tick later.
    pub(crate) fn ticked(&self, cell: u32) -> u32 {
        let tick = || self.ask(Question::Tick { cell }, || self.behaviour.tick(cell));
        *self.tables.cells.at(cell).ticked.get_or_init(tick)
    }
}
