//! Walks whose steps are named by codes, for fuzzers and property tests.
//!
//! A code ranks the kinds of step, and the *places* where a step can happen: a node, or the link from one node to another.
//! It picks the best place where something of the best kind can happen. This has two advantages over [`Walk::step`]:
//!
//! - A code keeps its meaning if other steps are added or removed, unless they change what can happen at its place or at a
//!   better one. So a mutation or a shrunk input changes only a part of the run.
//! - Nothing depends on how the space has numbered its values. So the same codes give the same run in every process,
//!   whatever the space has computed before.
//!
//! Most codes prefer the newest messages. Many bugs need one message to be late while a whole exchange overtakes it, which
//! hardly ever happens if all messages are equally likely.

use std::cmp::Reverse;

use althing::node::NodeId;
use rustc_hash::FxHashMap;

use crate::space::Space;
use crate::space::phase::Phase;
use crate::space::state::{Action, State};
use crate::trace::describe_event;
use crate::walk::draw::Fraction;
use crate::walk::{Kind, Violation, Walk, Weights};

/// What share of all codes prefers each kind. They are fixed, so that a code means the same in every input.
const WEIGHTS: Weights = Weights::new([128, 24, 32, 4, 8, 2, 3, 1, 8, 2]);

/// What a code decides. Each decision has its own random bits.
#[derive(Clone, Copy)]
enum Decision {
    /// The kind of step, after this many kinds were impossible.
    Kind(u32),
    /// The rank of this place.
    Place(u32),
    /// Which of the steps at a place.
    Step,
    /// Where a crash interrupts a step, and how many writes survive it.
    Crash,
    /// Whether time passes before any timer expires.
    Tick,
    /// Whether newer messages come first.
    Newest,
}

/// The least is the best: the age of a message if that counts, a random number, and the place.
type Rank = (Reverse<usize>, u32, u32);

/// A run of a cluster, code by code.
pub(crate) struct CodedWalk<'a> {
    walk: Walk<'a>,
    /// For each message, after how many steps it was first on offer.
    first_offered: FxHashMap<u32, usize>,
}

impl<'a> CodedWalk<'a> {
    pub(crate) fn new(space: &'a Space) -> Self {
        Self { walk: Walk::new(space), first_offered: FxHashMap::default() }
    }

    pub(crate) fn state(&self) -> &State {
        self.walk.state()
    }

    pub(crate) fn actions(&self) -> &[Action] {
        self.walk.actions()
    }

    /// Takes a step for each code, until nothing can change any more. Returns whether that has happened.
    ///
    /// # Errors
    /// The first invariant that is violated.
    pub(crate) fn follow(&mut self, codes: &[u16]) -> Result<bool, Violation> {
        self.walk.begin()?;
        for code in codes {
            if !self.step(*code)? {
                return self.walk.end().map(|()| true);
            }
        }
        self.walk.end().map(|()| false)
    }

    /// Takes the best step that is useful. Returns whether there is one.
    fn step(&mut self, code: u16) -> Result<bool, Violation> {
        if self.walk.space.phase(self.state()) != Phase::Running {
            let Some((kind, action)) = self.walk.forced(&mut decide(code, Decision::Crash)) else {
                return Ok(false);
            };
            return self.walk.take(kind, action).map(|_| true);
        }
        self.walk.list_possible();
        for (_, action) in &self.walk.possible {
            if let Some(message) = action.stimulus().filter(|id| self.is_message(*id)) {
                self.first_offered.entry(message).or_insert(self.walk.actions.len());
            }
        }
        let mut weights = Kind::ALL.map(|kind| WEIGHTS.of(kind));
        for attempt in 0.. {
            let Some(kind) = Kind::drawn(&weights, &mut decide(code, Decision::Kind(attempt))) else { break };
            if self.step_of(kind, code)? {
                return Ok(true);
            }
            weights[kind as usize] = 0;
        }
        Ok(false)
    }

    /// The same among the steps of one kind.
    fn step_of(&mut self, kind: Kind, code: u16) -> Result<bool, Violation> {
        let ranked = |action| (self.rank(action, code), action);
        let mut candidates: Vec<_> = self.candidates(kind).into_iter().map(ranked).collect();
        candidates.sort_by_key(|(rank, _)| *rank);
        for place in candidates.chunk_by_mut(|(a, _), (b, _)| a == b) {
            self.sort_by_age(place);
            place.rotate_left(decide(code, Decision::Step).pick(place.len() as u32).unwrap_or(0) as usize);
            for (_, candidate) in place {
                if let Some(action) = self.complete(kind, *candidate, code)
                    && self.is_useful(action)
                    && self.walk.take(kind, action)?.is_some()
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Whether an action does more than use up a budget or a fault.
    fn is_useful(&self, action: Action) -> bool {
        let now = self.state();
        self.walk.space.apply(now, action).is_some_and(|next| {
            (next.nodes, next.cut, next.violated) != (now.nodes, now.cut, 0) || next.network != now.network
        })
    }

    /// The steps of a kind. Crashes take long to work out, so they are only [completed](Self::complete) when it is their turn.
    fn candidates(&self, kind: Kind) -> Vec<Action> {
        let walk = &self.walk;
        match kind {
            Kind::Crash => walk.steps_in(walk.mortal()).map(Action::Step).collect(),
            Kind::Restart => walk.mortal().iter().map(|node| Action::Restart(node.get() as u8, 0)).collect(),
            _ => walk.possible_of(kind).collect(),
        }
    }

    fn complete(&self, kind: Kind, candidate: Action, code: u16) -> Option<Action> {
        let fraction = &mut decide(code, Decision::Crash);
        match (kind, candidate) {
            (Kind::Crash, Action::Step(step)) => self.walk.crash(step, fraction),
            (_, Action::Restart(node, _)) => self.walk.restart(NodeId::new(node).ok()?, fraction),
            _ => Some(candidate),
        }
    }

    fn rank(&self, action: Action, code: u16) -> Rank {
        let space = self.walk.space;
        let place = match action {
            Action::Step(_) | Action::Duplicate(_) | Action::StepThenCrash(..) | Action::Lose(_) => {
                let id = action.stimulus().unwrap_or_default();
                let node = space.node_of(id);
                node.get() << 8 | space.behaviour.sender(id).unwrap_or(node).get()
            }
            Action::Restart(node, _) => node.into(),
            Action::Cut(side) => side.into(),
            Action::Heal => 0,
            // Time would hardly pass if it were only one place among many.
            Action::Tick if decide(code, Decision::Tick).pick(2) == Some(0) => {
                return (Reverse(0), 0, u32::MAX);
            }
            Action::Tick => return (Reverse(0), u32::MAX, u32::MAX),
        };
        let prefers_newest = decide(code, Decision::Newest).pick(4) != Some(0);
        let offered = self.first_offered(action).filter(|_| prefers_newest).unwrap_or(0);
        (Reverse(offered), decide(code, Decision::Place(place)).0, place)
    }

    /// Sorts messages by their age, and then by their text. Timers and inputs stay in the order of their declaration.
    fn sort_by_age(&self, place: &mut [(Rank, Action)]) {
        let age = |action: &Action| self.first_offered(*action);
        let text = |action: &Action| {
            let message = action.stimulus().filter(|id| self.is_message(*id));
            message.map(|id| describe_event(&self.walk.space.behaviour.event(id)))
        };
        place.sort_by(|(_, a), (_, b)| age(a).cmp(&age(b)).then_with(|| text(a).cmp(&text(b))));
    }

    fn first_offered(&self, action: Action) -> Option<usize> {
        self.first_offered.get(&action.stimulus()?).copied()
    }

    fn is_message(&self, stimulus: u32) -> bool {
        self.walk.space.behaviour.sender(stimulus).is_some()
    }
}

/// Random bits for a decision, from SplitMix64's mixing function. Saved inputs depend on them.
fn decide(code: u16, decision: Decision) -> Fraction {
    let (topic, detail) = match decision {
        Decision::Kind(attempt) => (1, attempt),
        Decision::Place(place) => (2, place),
        Decision::Step => (3, 0),
        Decision::Crash => (4, 0),
        Decision::Tick => (5, 0),
        Decision::Newest => (6, 0),
    };
    let mut bits: u64 = topic << 48 | u64::from(code) << 32 | u64::from(detail);
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    Fraction((bits >> 32) as u32)
}
