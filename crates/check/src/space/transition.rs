//! What can happen in a state, and the state after it.

use std::sync::atomic::Ordering;

use althing::node::NodeId;

use crate::settings::{Faults, MAX_NODES, Network};
use crate::space::Space;
use crate::space::behaviour::{Offers, Outcome};
use crate::space::messages::{Change, numbers, split};
use crate::space::numbering::Question;
use crate::space::state::{Action, State};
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
    fn enabled_with_room(&self, state: &State, actions: &mut Vec<Action>) {
        let start = actions.len();
        if self.is_pressed(state) {
            actions.extend(self.overdue(state).map(Action::Step));
            if state.left.crashes > 0 {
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
                let restless = bits & !self.quiet(state, word, bits);
                actions.extend(numbers(word, restless).map(Action::Step));
            }
        } else {
            let arriving = self.distinct(state).filter(|m| self.passes(state, *m));
            actions.extend(arriving.map(Action::Step));
            if self.settings.has_breaks {
                self.enabled_resets(state, actions);
            }
        }
        if state.left.crashes > 0 {
            self.enabled_crashes(state, start, actions);
        }
        if self.settings.network == Network::InFlight {
            self.enabled_network_faults(state, actions);
        }
        if self.settings.is_timed {
            actions.push(Action::Tick);
        }
    }

    fn enabled_crashes(&self, state: &State, start: usize, actions: &mut Vec<Action>) {
        for i in start..actions.len() {
            if let Action::Step(stimulus) = actions[i] {
                if !self.can_interrupt(state, stimulus) {
                    continue;
                }
                let points = (0..=u8::MAX).take(self.crashes(state, stimulus).len());
                actions.extend(points.map(|k| Action::StepThenCrash(stimulus, k)));
            }
        }
        for (node, &cell) in self.nodes().iter().zip(self.cells(state)) {
            if !self.is_crash_paid_for(state, node) {
                continue;
            }
            let kept = (0..=u8::MAX).take(self.restarts(cell).len());
            actions.extend(kept.map(|kept| Action::Restart(node.get() as u8, kept)));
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
        state.network.contains(message) && self.passes(state, message) && !self.is_pressed(state)
    }

    /// Whether no cut separates the sender of a message from its receiver.
    pub(crate) fn passes(&self, state: &State, message: u32) -> bool {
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
        let (after, used) = (&mut effect.after, self.settings.network == Network::InFlight);
        after.violated = 0;
        if let Action::Step(stimulus) | Action::StepThenCrash(stimulus, _) = action
            && self.breaks(state, stimulus)
        {
            after.left.losses = Faults::spend(after.left.losses)?;
        }
        let advance = |outcome, used, effect: &mut Effect| {
            self.note_room(self.advance(state, outcome, used, effect)).then_some(())
        };
        match action {
            Action::Step(stimulus) => {
                self.pay_for(stimulus, after)?;
                advance(self.step(state, stimulus), used, effect)?;
            }
            Action::Duplicate(message) => {
                after.left.duplicates = Faults::spend(after.left.duplicates)?;
                advance(self.step(state, message), false, effect)?;
            }
            Action::StepThenCrash(stimulus, point) => {
                self.pay_for(stimulus, after)?;
                self.pay_for_crash(self.node_of(stimulus), after)?;
                advance(self.crashes(state, stimulus).get(usize::from(point))?, used, effect)?;
            }
            Action::Restart(node, kept) => {
                self.pay_for_crash(NodeId::new(node).ok()?, after)?;
                let restarts = self.restarts(self.cells(state)[usize::from(node)]);
                advance(restarts.get(usize::from(kept))?, false, effect)?;
            }
            Action::Lose(message) => {
                after.left.losses = Faults::spend(after.left.losses)?;
                match self.is_ordered() {
                    true => self.lose_oldest(state, message, effect),
                    false => effect.remove(self.last_copy(state, message)),
                }
            }
            Action::Cut(cut) => (after.cut, after.left.cuts) = (cut, Faults::spend(after.left.cuts)?),
            Action::Heal => after.cut = 0,
            Action::Tick => after.nodes = self.tick(state)?,
        }
        Some(())
    }

    /// Whether the budgets still allow this timer or input.
    fn is_paid_for(&self, state: &State, stimulus: u32) -> bool {
        !self.settings.has_budgets
            || self.spent_by(stimulus).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Charges a stimulus to its budget. A late timer also counts as a fault. Returns `None` if those are used up.
    fn pay_for(&self, stimulus: u32, state: &mut State) -> Option<()> {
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

    /// Whether the budgets still allow this node to crash.
    pub(crate) fn is_crash_paid_for(&self, state: &State, node: NodeId) -> bool {
        (self.settings.crash_spends)(node).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Whether the budgets still allow a crash in the middle of this step, which may spend the same budget.
    pub(crate) fn can_interrupt(&self, state: &State, stimulus: u32) -> bool {
        let Some(budget) = (self.settings.crash_spends)(self.node_of(stimulus)) else { return true };
        let mut paid = state.but_network();
        self.pay_for(stimulus, &mut paid).is_some() && paid.budgets.left(budget) > 0
    }

    /// Counts a crash as a fault, and charges it to the node's budget. Returns `None` if no crash is left.
    fn pay_for_crash(&self, node: NodeId, state: &mut State) -> Option<()> {
        state.left.crashes = Faults::spend(state.left.crashes)?;
        if let Some(budget) = (self.settings.crash_spends)(node) {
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

    /// Turns the outcome for one node into the effect on the state. `used` removes the message from the
    /// network. Returns whether the links had room for what was sent.
    pub(super) fn advance(&self, state: &State, outcome: &Outcome, used: bool, effect: &mut Effect) -> bool {
        let Effect { after, network } = effect;
        after.violated = outcome.causes.violated;
        if !used && outcome.is_quiet {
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
            return self.advance_links(state, outcome, used, effect);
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
        if outcome.before != outcome.after {
            let mut word = outcome.node.index();
            while let Some(present) = state.network.as_words().get(word) {
                network.remove(word, self.deaths(&nodes.cells, word, *present).0);
                word += self.settings.nodes;
            }
        }
        if used && let Some(message) = outcome.stimulus {
            effect.remove(self.last_copy(state, message));
        }
        true
    }

    /// The history after a deed. Most deeds do not change most histories.
    pub(super) fn observed(&self, history: u32, deed: u32) -> u32 {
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
        let step = || self.ask(Question::Step { cell, stimulus }, || self.behaviour.step(cell, stimulus));
        let compute = || self.tables.add_outcome(step().asked(self.asked));
        self.tables.outcome(known.steps.of(stimulus, compute))
    }

    /// What an action does to its node, if it is about one.
    pub(crate) fn outcome(&self, state: &State, action: Action) -> Option<&Outcome> {
        match action {
            Action::Step(id) | Action::Duplicate(id) => Some(self.step(state, id)),
            Action::StepThenCrash(id, point) => self.crashes(state, id).get(usize::from(point)),
            Action::Restart(node, kept) => {
                self.restarts(self.cells(state)[usize::from(node)]).get(usize::from(kept))
            }
            Action::Lose(_) | Action::Cut(_) | Action::Heal | Action::Tick => None,
        }
    }

    /// The outcomes if a node crashes in the middle of this step.
    pub(crate) fn crashes(&self, state: &State, stimulus: u32) -> &[Outcome] {
        self.crashes_of(self.cell(state, self.node_of(stimulus)), stimulus)
    }

    pub(super) fn crashes_of(&self, cell: u32, stimulus: u32) -> &[Outcome] {
        let crashes =
            || self.ask(Question::Crashes { cell, stimulus }, || self.behaviour.crashes(cell, stimulus));
        self.step_of(cell, stimulus).crashes.get_or_init(|| self.covered(crashes()))
    }

    /// The outcomes of a crash between two steps, one for each number of writes behind that can
    /// survive.
    pub(crate) fn restarts(&self, cell: u32) -> &[Outcome] {
        let restarts = || self.ask(Question::Restarts { cell }, || self.behaviour.restarts(cell));
        self.tables.cells.at(cell).restarts.get_or_init(|| self.covered(restarts()))
    }

    /// Remembers which transitions these outcomes took.
    fn covered(&self, outcomes: Box<[Outcome]>) -> Box<[Outcome]> {
        let outcomes: Box<[_]> = outcomes.into_iter().map(|outcome| outcome.asked(self.asked)).collect();
        outcomes.iter().for_each(|outcome| self.tables.cover(outcome));
        outcomes
    }

    /// The node that a stimulus is for. The nodes take turns, one word of numbers each.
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
    fn locate(&self, word: usize) -> (usize, usize) {
        let nodes = self.settings.nodes;
        // A division is slow, and most nodes have only one word.
        if word < nodes { (word, 0) } else { (word % nodes, word / nodes) }
    }

    /// What is known about a cell and a word of its stimuli.
    #[inline]
    fn known(&self, cell: u32, word: usize) -> &Known {
        self.tables.cells.at(cell).known(self.locate(word).1)
    }

    /// The messages in a word that change nothing when they arrive.
    fn quiet(&self, state: &State, word: usize, messages: u64) -> u64 {
        let cell = self.cells(state)[self.locate(word).0];
        self.known(cell, word).quiet.yes(word, messages, |message| self.step_of(cell, message).is_quiet)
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
        if messages == 0 || self.settings.dead_is_dead.is_none() {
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
    fn overdue<'a>(&'a self, state: &'a State) -> impl Iterator<Item = u32> + 'a {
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
    pub(super) fn ticked(&self, cell: u32) -> u32 {
        let tick = || self.ask(Question::Tick { cell }, || self.behaviour.tick(cell));
        *self.tables.cells.at(cell).ticked.get_or_init(tick)
    }
}
