//! The initial state: the first start, the prologue and the first inputs.

use crate::faults::network::Network;
use crate::space::Space;
use crate::space::behaviour::{Causes, Started};
use crate::space::copies::repeats;
use crate::space::messages::{Change, Messages};
use crate::space::opening::Opening;
use crate::space::state::{Fate, State};
use crate::space::transition::Effect;

/// The most messages that may follow from one event of a prologue.
const LONGEST_PROLOGUE: usize = 10_000;

/// The initial state, and what has happened on the way there.
pub(crate) struct Beginning {
    pub(super) state: State,
    /// `None` unless a crash can come before the initial state.
    pub(super) opening: Option<Opening>,
    /// The nodes before each step of the prologue and each first input. Invariants of states don't apply to them.
    pub(crate) unjudged: Vec<u32>,
    /// Why the initial state violates invariants of single steps.
    pub(crate) causes: Causes,
    /// Whether messages of the prologue have arrived and are gone.
    pub(crate) has_used_messages: bool,
    /// The messages of the prologue that have arrived, and are still in the network.
    pub(super) repeated: Messages,
    /// The messages that a start or a first input has sent, and that were dropped as dead. A prologue adds none.
    pub(super) dropped: Vec<u32>,
}

impl Space {
    /// The initial state: every node has started, the [prologue](crate::Cluster::prologue) is over, and each node has
    /// handled its [first](crate::Cluster::first) inputs.
    ///
    /// # Panics
    /// If a node panics at its first start, or the messages of the prologue never end. A check reports that instead.
    pub fn initial(&self) -> State {
        match self.beginning() {
            Ok(beginning) => beginning.state.clone(),
            Err(cause) => panic!("{cause}"),
        }
    }

    /// # Errors
    /// The cause, if a node panics at its first start.
    pub(crate) fn beginning(&self) -> &Result<Beginning, String> {
        self.tables.beginning.get_or_init(|| {
            let Started { nodes, sends, causes } = self.behaviour.start()?;
            let state = State {
                nodes: self.tables.nodes.intern(nodes),
                network: self.first_messages(&nodes.cells, &sends),
                violated: causes.violated & self.asked,
                left: self.settings.faults,
                budgets: self.settings.budgets,
                cut: 0,
            };
            let mut beginning = Beginning {
                state,
                opening: None,
                unjudged: Vec::new(),
                causes,
                has_used_messages: false,
                repeated: Messages::default(),
                dropped: Vec::new(),
            };
            self.play_prologue(&mut beginning);
            let inputs = self.behaviour.first();
            let before_inputs = beginning.state.clone();
            let mut sent = if self.settings.prologue.is_empty() { sends } else { Vec::new() };
            for input in &inputs {
                sent.extend(self.step(&beginning.state, *input).sends.iter());
                self.play(&mut beginning, *input, false);
            }
            if self.settings.dead_is_dead.is_some() {
                beginning.dropped = self.missing_from(&beginning.state.network, sent);
            }
            beginning.opening = self.find_opening(before_inputs, &inputs);
            Ok(beginning)
        })
    }

    fn first_messages(&self, cells: &[u32], sends: &[u32]) -> Messages {
        if self.is_ordered() {
            // A search on disk relies on the resets being numbered with the initial state.
            self.resets();
            return self.first_queues(cells, sends);
        }
        let (sent, mut copies): (Messages, _) = (sends.iter().copied().collect(), Change::default());
        if self.settings.network == Network::InFlight {
            sent.words()
                .for_each(|word| self.add_copies(&Messages::default(), word, &repeats(sends), &mut copies));
        }
        sent.after(&copies)
    }

    fn missing_from(&self, network: &Messages, mut messages: Vec<u32>) -> Vec<u32> {
        if self.is_ordered() {
            let flight = self.flight(network);
            messages.retain(|message| !flight.contains(message));
        } else {
            messages.retain(|message| !network.contains(*message));
        }
        messages
    }

    fn play_prologue(&self, beginning: &mut Beginning) {
        let mut delivered = Messages::default();
        for stimulus in self.behaviour.prologue() {
            self.play(beginning, stimulus, false);
            for count in 0.. {
                let Some(message) = self.next_of_prologue(&beginning.state.network) else { break };
                assert!(count < LONGEST_PROLOGUE, "the messages of the prologue never end");
                delivered.insert(message);
                self.play(beginning, message, true);
            }
        }
        if self.settings.repeats_prologue {
            delivered.iter().for_each(|message| beginning.state.network.insert(message));
            beginning.repeated = delivered;
        } else {
            beginning.has_used_messages = delivered != Messages::default();
        }
    }

    fn next_of_prologue(&self, network: &Messages) -> Option<u32> {
        if self.is_ordered() { self.flight(network).first().copied() } else { network.iter().next() }
    }

    /// Takes a step whatever the environment and the budgets say. `used` removes the message from the network.
    fn play(&self, Beginning { state, causes, unjudged, .. }: &mut Beginning, stimulus: u32, used: bool) {
        let (outcome, mut effect) = (self.step(state, stimulus), Effect::none(state));
        self.advance(state, outcome, used.then_some((stimulus, Fate::Used)), &mut effect);
        unjudged.push(state.nodes);
        causes.add_all(&outcome.causes, || {
            format!("before the initial state, in the step {}", self.told_step(outcome))
        });
        let next = effect.on(state);
        *state = State { violated: state.violated | next.violated, ..next };
    }
}
