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

/// The most messages that may follow from one event of a prologue.
const LONGEST_PROLOGUE: usize = 10_000;

/// What an action changes. It does not depend on the other messages in the network.
pub(crate) struct Effect {
    /// The state afterwards, without its network.
    pub(super) after: State,
    pub(super) network: Change,
}

impl Effect {
    pub(super) fn but_network(after: State) -> Self {
        Self { after, network: Change::default() }
    }

    fn without(mut self, message: u32) -> Self {
        let (word, bit) = split(message);
        self.network.remove(word, bit);
        self
    }

    /// Whether it changes this state.
    pub(crate) fn changes(&self, state: &State) -> bool {
        !self.after.is_like(state) || self.network.flips(&state.network).next().is_some()
    }

    /// Applies it to a state.
    #[inline]
    pub(crate) fn on(&self, state: &State) -> State {
        State { network: state.network.after(&self.network), ..self.after.but_network() }
    }
}

impl Space {
    /// The initial state: every node has started, the [prologue](crate::Cluster::prologue) is over, and each node has
    /// handled its [first](crate::Cluster::first) inputs.
    pub fn initial(&self) -> State {
        let (nodes, network) = self.behaviour.start();
        let started = State {
            nodes: self.tables.nodes.intern(nodes),
            network,
            violated: 0,
            left: self.settings.faults,
            budgets: self.settings.budgets,
            cut: 0,
        };
        let after = |state: &State, stimulus, used| {
            let next = self.advance(state, state.left, self.step(state, stimulus), used).on(state);
            State { violated: state.violated | next.violated, ..next }
        };
        let prologue = self.behaviour.prologue().into_iter().fold(started, |state, stimulus| {
            let mut state = after(&state, stimulus, false);
            for _ in 0..LONGEST_PROLOGUE {
                let Some(message) = state.network.iter().next() else { return state };
                state = after(&state, message, true);
            }
            panic!("the messages of the prologue never end");
        });
        self.behaviour.first().into_iter().fold(prologue, |state, stimulus| after(&state, stimulus, false))
    }

    /// Adds everything that can happen in a state, except steps that certainly change nothing.
    pub fn enabled(&self, state: &State, actions: &mut Vec<Action>) {
        let start = actions.len();
        if self.is_pressed(state) {
            actions.extend(self.overdue(state).map(Action::Step));
            if state.left.crashes > 0 {
                self.enabled_crashes(state, start, actions);
            }
            return;
        }
        for &cell in &self.cells(state)[..self.settings.nodes] {
            let Offers { events, due, late, overdue: _ } = self.offers(cell);
            let late = late.iter().filter(|_| state.left.late_timers > 0);
            let paid = events.iter().chain(late).filter(|stimulus| self.is_paid_for(state, **stimulus));
            actions.extend(paid.chain(due).map(|stimulus| Action::Step(*stimulus)));
        }
        if self.settings.network == Network::Monotone && state.violated == 0 {
            for (word, bits) in state.network.words() {
                let restless = bits & !self.quiet(state, word, bits);
                actions.extend(numbers(word, restless).map(Action::Step));
            }
        } else {
            let arriving = state.network.iter().filter(|m| self.passes(state, *m));
            actions.extend(arriving.map(Action::Step));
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
                if !self.is_crash_paid_for(state, self.node_of(stimulus)) {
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
        if state.left.losses > 0 {
            actions.extend(state.network.iter().map(Action::Lose));
        }
        if state.left.duplicates > 0 {
            let arriving = state.network.iter().filter(|m| self.passes(state, *m));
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
    fn passes(&self, state: &State, message: u32) -> bool {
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
        let Faults { crashes, losses, duplicates, cuts, late_timers: _ } = state.left;
        let spent = |left| Effect::but_network(State { left, violated: 0, ..state.but_network() });
        let paid = |stimulus, effect| self.paid(state, stimulus, effect);
        match action {
            Action::Step(stimulus) => {
                let used = self.settings.network == Network::InFlight;
                let step = self.step(state, stimulus);
                Some(paid(stimulus, self.advance(state, self.left_after(state, stimulus)?, step, used)))
            }
            Action::Duplicate(stimulus) => {
                let left = Faults { duplicates: Faults::spend(duplicates)?, ..state.left };
                Some(paid(stimulus, self.advance(state, left, self.step(state, stimulus), false)))
            }
            Action::StepThenCrash(stimulus, point) => {
                let left = Faults { crashes: Faults::spend(crashes)?, ..self.left_after(state, stimulus)? };
                let crash = self.crashes(state, stimulus).get(usize::from(point))?;
                let used = self.settings.network == Network::InFlight;
                let paid = paid(stimulus, self.advance(state, left, crash, used));
                Some(self.crash_paid(crash.node, paid))
            }
            Action::Restart(node, kept) => {
                let left = Faults { crashes: Faults::spend(crashes)?, ..state.left };
                let restart = self.restarts(self.cells(state)[usize::from(node)]).get(usize::from(kept))?;
                Some(self.crash_paid(restart.node, self.advance(state, left, restart, false)))
            }
            Action::Lose(message) => {
                let left = Faults { losses: Faults::spend(losses)?, ..state.left };
                Some(spent(left).without(message))
            }
            Action::Cut(cut) => {
                let left = Faults { cuts: Faults::spend(cuts)?, ..state.left };
                let cutting = spent(left);
                Some(Effect { after: State { cut, ..cutting.after }, ..cutting })
            }
            Action::Heal => {
                let healing = spent(state.left);
                Some(Effect { after: State { cut: 0, ..healing.after }, ..healing })
            }
            Action::Tick => {
                let later = spent(state.left);
                Some(Effect { after: State { nodes: self.tick(state)?, ..later.after }, ..later })
            }
        }
    }

    /// The faults that may still happen after a step: one less if it is that a timer expires late. `None` if
    /// none may.
    fn left_after(&self, state: &State, stimulus: u32) -> Option<Faults> {
        if self.settings.faults.late_timers == 0
            || !self.offers(self.cell(state, self.node_of(stimulus))).late.contains(&stimulus)
        {
            return Some(state.left);
        }
        Some(Faults { late_timers: Faults::spend(state.left.late_timers)?, ..state.left })
    }

    /// Whether the budgets still allow this timer or input.
    fn is_paid_for(&self, state: &State, stimulus: u32) -> bool {
        !self.settings.has_budgets
            || self.spent_by(stimulus).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Takes a stimulus off its budget.
    fn paid(&self, state: &State, stimulus: u32, mut effect: Effect) -> Effect {
        if self.settings.has_budgets
            && let Some(budget) = self.spent_by(stimulus)
            && self.offers(self.cell(state, self.node_of(stimulus))).due != Some(stimulus)
        {
            effect.after.budgets = state.budgets.less(budget);
        }
        effect
    }

    /// Whether the budgets still allow this node to crash.
    pub(crate) fn is_crash_paid_for(&self, state: &State, node: NodeId) -> bool {
        (self.settings.crash_spends)(node).is_none_or(|budget| state.budgets.left(budget) > 0)
    }

    /// Takes a crash of this node off its budget.
    fn crash_paid(&self, node: NodeId, mut effect: Effect) -> Effect {
        if let Some(budget) = (self.settings.crash_spends)(node) {
            effect.after.budgets = effect.after.budgets.less(budget);
        }
        effect
    }

    /// The budget that a stimulus spends.
    fn spent_by(&self, stimulus: u32) -> Option<usize> {
        let ask = || self.behaviour.spends(stimulus).map_or(u32::MAX, |budget| budget as u32);
        let budget = self.tables.spends.of(stimulus, ask);
        (budget != u32::MAX).then_some(budget as usize)
    }

    /// Turns the outcome for one node into the effect on the state. `used` removes the message from the
    /// network.
    fn advance(&self, state: &State, left: Faults, outcome: &Outcome, used: bool) -> Effect {
        let mut after = State { left, violated: outcome.violated, ..state.but_network() };
        if !used && outcome.is_quiet {
            return Effect::but_network(after);
        }
        let mut nodes = *self.tables.nodes.get(state.nodes);
        let history = self.observed(nodes.history, outcome.deed);
        // Many steps only answer a message.
        if (outcome.after, history) != (outcome.before, nodes.history) {
            (nodes.cells[outcome.node.index()], nodes.history) = (outcome.after, history);
            after.nodes = self.tables.nodes.intern(nodes);
        }
        let mut network = Change::default();
        for (word, sent) in outcome.sends.words() {
            let (dead, undead) = self.deaths(&after, word, sent);
            network.add(word, sent & !dead);
            if undead != 0 {
                after.violated |= self.settings.dead_is_dead.map_or(0, |property| 1 << property);
            }
        }
        if outcome.before != outcome.after {
            let nodes = self.settings.nodes;
            let own = state.network.words().filter(|(word, _)| word % nodes == outcome.node.index());
            for (word, present) in own {
                network.remove(word, self.deaths(&after, word, present).0);
            }
        }
        let effect = Effect { after, network };
        match outcome.stimulus {
            Some(message) if used => effect.without(message),
            _ => effect,
        }
    }

    /// The history after a deed. Most deeds do not change most histories.
    pub(super) fn observed(&self, history: u32, deed: u32) -> u32 {
        let observe =
            || self.ask(Question::Observe { history, deed }, || self.behaviour.observe(history, deed));
        let (word, bit) = split(deed);
        let indifferent = self.tables.histories.at(history).at(word);
        if indifferent.yes(word, bit, |_| observe() == history) == bit {
            return history;
        }
        self.tables.observed.answer((history, deed), |_| observe())
    }

    /// The outcome of a stimulus in a state.
    pub(crate) fn step(&self, state: &State, stimulus: u32) -> &Outcome {
        let (word, _) = split(stimulus);
        self.step_of(self.cells(state)[word % self.settings.nodes], stimulus)
    }

    /// The outcome of a stimulus for this cell.
    pub(crate) fn step_of(&self, cell: u32, stimulus: u32) -> &Outcome {
        let (word, _) = split(stimulus);
        let known = self.tables.cells.at(cell).known.at(word / self.settings.nodes);
        let step = || self.ask(Question::Step { cell, stimulus }, || self.behaviour.step(cell, stimulus));
        let compute = || self.tables.add_outcome(step().asked(self.asked));
        self.tables.outcome(known.steps.of(stimulus, compute))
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
        NodeId::new((word % self.settings.nodes) as u8).unwrap_or_default()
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

    /// What is known about the messages of a word and their receiver's cell.
    fn known(&self, state: &State, word: usize) -> &Known {
        let nodes = self.settings.nodes;
        self.tables.cells.at(self.cells(state)[word % nodes]).known.at(word / nodes)
    }

    /// The messages in a word that change nothing when they arrive.
    fn quiet(&self, state: &State, word: usize, messages: u64) -> u64 {
        let quiet = |message| self.step(state, message).is_quiet;
        self.known(state, word).quiet.yes(word, messages, quiet)
    }

    /// The messages in a word that are dead, and those that were declared dead but would still change
    /// something.
    fn deaths(&self, state: &State, word: usize, messages: u64) -> (u64, u64) {
        if self.settings.dead_is_dead.is_none() {
            return (0, 0);
        }
        let known = self.known(state, word);
        let cell = self.cells(state)[word % self.settings.nodes];
        let dead = known.dead.yes(word, messages, |message| {
            if !self.behaviour.is_dead(message, cell) {
                return false;
            }
            let quiet = self.step(state, message).is_quiet;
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
    fn is_pressed(&self, state: &State) -> bool {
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
