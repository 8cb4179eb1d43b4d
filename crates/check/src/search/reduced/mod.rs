//! The reduced search: it reaches the same combinations of nodes as the full search, in far fewer states.
//!
//! With [`Network::Monotone`](crate::Network::Monotone), a state *subsumes* another if it has the same nodes and history, at
//! least its messages, and at least as much left of every fault and budget.
//!
//! - **Subsumption:** a state is not explored if one that was kept subsumes it.
//! - **Saturation:** before a state is kept, it takes every step that only adds messages, and every
//!   round trip through random draws that does (see `space/round_trips.rs`).
//!
//! # Why it is sound
//!
//! *If `t` subsumes `s`, every action of `s` is possible in `t` or changes nothing there, and `t`'s successor subsumes
//! `s`'s.* An action needs at most one message, and something left of a fault or a budget. The environment, timers,
//! deadlines, ticks and crash points depend only on the cells and the history. The action's outcome depends only on one cell and the
//! stimulus, and the next history only on the history and that outcome. Both states spend the same. Whether a message is in
//! the next network depends only on whether it was there, whether it was sent, and whether it is dead for its receiver's
//! cell, which is the same in both.
//!
//! Saturation takes real steps, and its result subsumes its start. So every state that is kept is reachable. Each is either
//! expanded or subsumed by one that is, so by induction on the length of a run, every reachable state is subsumed by an
//! expanded one. The steps of saturation remain possible in the saturated state. Its expansion therefore judges them, and
//! tries the crashes within them, like any other step.
//!
//! With symmetry, read "subsumes a renaming of". The tests of symmetry cover every step that the induction uses.
//!
//! # What it decides
//!
//! | | |
//! |---|---|
//! | invariants of states, recovery, deadlock | exactly: they see only the nodes and the history |
//! | where faults can end, for liveness | exactly: all messages are lost then |
//! | invariants of steps and nodes, `Contract`, `DeadIsDead`, transitions | exactly: the same cells meet the same stimuli |
//! | a witness that it finds | exactly: the state is reachable |
//! | a missing witness that never looked at the network | exactly: it is false of the same nodes with any network |
//! | a missing witness that did | not at all: it may be true only of a subsumed state |
//! | the length of the shortest counterexample | not at all |
//!
//! It compares whole states, so it has no fingerprints that could collide.
//!
//! # Order and threads
//!
//! The search goes level by level, so that it finds shallow violations in an endless space too. It expands a level in batches,
//! the states with the most resources first, because their successors often subsume the others. That saves about two
//! thirds of the states.
//!
//! All threads finish a batch before the next begins. The states that remain are then those that no other subsumes, whatever
//! the order in which they turned up. So the counts don't depend on the number of threads.

mod antichain;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::Mutex;

use super::Exploration;
use super::level::{Level, on_threads};
use super::tally::Tally;
use super::ways::Reached;
use crate::base::intern::Places;
use crate::base::limits::Limits;
use crate::space::Space;
use crate::space::state::{Action, State};
use antichain::{Antichain, Resources};

/// A level has at most this many batches. With more, threads would wait for each other too often.
const BATCHES: usize = 16;

/// A thread takes this many states at a time.
const CHUNK: usize = 128;

/// Like [`search`](super::search), for a space with the monotone network. The ways that it finds have the nodes' own names,
/// and may be far from the shortest.
pub(crate) fn search_reduced(space: &Space, limits: &Limits) -> Exploration<Action> {
    let search = Search::new(space, &|_| false, limits);
    let exploration = search.explore();
    let places = search.level.tally.lock().found.clone();
    let found = places.iter().zip(space.claims());
    let found = found.map(|(place, claim)| place.map(|it| search.run(it.reached.from, claim.is_witness())));
    Exploration { found: found.collect(), ..exploration }
}

/// The same, but it ends at a state whose nodes are wanted. The only entry of `found` is the way there.
pub(crate) fn search_reduced_towards(
    space: &Space,
    is_wanted: &(dyn Fn(&State) -> bool + Sync),
    limits: &Limits,
) -> Exploration<Action> {
    let search = Search::new(space, is_wanted, limits);
    let exploration = search.explore();
    Exploration { found: vec![search.wanted.get().map(|number| search.run(*number, false))], ..exploration }
}

/// What all threads share.
struct Search<'a> {
    space: &'a Space,
    level: Level<'a, Space>,
    /// By the number of the representative nodes. Each holds all renamings of its states that have these nodes.
    antichains: Places<Mutex<Antichain>, 32>,
    /// By the number of a state.
    origins: boxcar::Vec<Origin>,
    /// Whether saturation has given up on some state.
    has_unsaturated: AtomicBool,
    is_wanted: &'a (dyn Fn(&State) -> bool + Sync),
    /// The number of the first state that is.
    wanted: OnceLock<u32>,
}

/// How a state was reached.
struct Origin {
    /// The number of the previous state, and the action there. `None` for the initial state.
    step: Option<(u32, Action)>,
    is_subsumed: AtomicBool,
}

/// A saturated representative with its number.
type Kept = (State, u32);

impl<'a> Search<'a> {
    fn new(space: &'a Space, is_wanted: &'a (dyn Fn(&State) -> bool + Sync), limits: &'a Limits) -> Self {
        Self {
            space,
            level: Level::new(space, limits, Tally::new(space.claims().len())),
            antichains: Places::default(),
            origins: boxcar::Vec::new(),
            has_unsaturated: AtomicBool::new(false),
            is_wanted,
            wanted: OnceLock::new(),
        }
    }

    /// Searches, and returns everything but the ways.
    fn explore(&self) -> Exploration<Action> {
        let ((), limit) = self.level.watch(|| self.levels());
        let (progress, cut) = (self.level.progress(), self.level.cut(limit));
        let antichains = self.antichains.iter().map(|(_, it)| size_of_val(it) + it.lock().heap_bytes());
        let table_bytes = antichains.sum::<usize>() + self.origins.count() * size_of::<Origin>();
        Exploration { progress, cut, found: Vec::new(), table_bytes: table_bytes as u64 }
    }

    fn levels(&self) {
        let (level, mut states) = (&self.level, Vec::new());
        self.offer(self.space.initial(), None, &mut states);
        level.tally.lock().generated += 1;
        loop {
            self.drop_subsumed(&mut states);
            level.tally.lock().add(states.len());
            if level.is_stopped() {
                return;
            }
            level.tally.lock().end_level();
            if states.is_empty() || level.has_found() || self.wanted.get().is_some() {
                return;
            }
            states = self.next_level(states);
        }
    }

    /// Expands a level, unless the search is stopped. Returns the successors that were kept.
    fn next_level(&self, mut states: Vec<Kept>) -> Vec<Kept> {
        states.sort_by_cached_key(|(state, _)| priority(state));
        let (mut next, size) = (Vec::new(), states.len().div_ceil(BATCHES));
        while let Some((last, _)) = states.get(states.len().saturating_sub(size))
            && !self.level.is_stopped()
        {
            // States of the same priority stay together, because their order is left to chance.
            let least = priority(last);
            let mut batch = states.split_off(states.partition_point(|(state, _)| priority(state) < least));
            let dropped = self.drop_subsumed(&mut batch);
            self.level.tally.lock().withdraw(dropped);
            batch.sort_unstable_by_key(|(state, _)| (state.nodes, state.left, state.budgets));
            self.expand_batch(&batch).into_iter().for_each(|share| next.extend(share));
        }
        next
    }

    /// Drops the states that a later one has subsumed, and counts them.
    fn drop_subsumed(&self, states: &mut Vec<Kept>) -> usize {
        let before = states.len();
        states.retain(|(_, number)| !self.origins[*number as usize].is_subsumed.load(Ordering::Relaxed));
        before - states.len()
    }

    /// Returns the successors that each thread has kept.
    fn expand_batch(&self, states: &[Kept]) -> Vec<Vec<Kept>> {
        let taken = AtomicUsize::new(0);
        on_threads(self.level.threads.min(states.len().div_ceil(CHUNK)), || {
            let (mut next, mut actions) = (Vec::new(), Vec::new());
            while !self.level.is_stopped()
                && let Some(chunk) = states.chunks(CHUNK).nth(taken.fetch_add(1, Ordering::Relaxed))
            {
                let (before, groups) = (next.len(), chunk.chunk_by(|a, b| a.0.is_like(&b.0)));
                let generated: usize = groups.map(|group| self.expand(group, &mut actions, &mut next)).sum();
                self.find_witnesses(chunk);
                let mut tally = self.level.tally.lock();
                tally.generated += generated;
                tally.expanded += chunk.len();
                tally.candidates += next.len() - before;
            }
            next
        })
    }

    /// Offers the successors of states that differ only in their networks, and counts them. The effect of each action is
    /// worked out once for all.
    fn expand(&self, group: &[Kept], actions: &mut Vec<Action>, next: &mut Vec<Kept>) -> usize {
        let (mut all, mut generated) = (group[0].0.clone(), 0);
        let others = group[1..].iter().flat_map(|(state, _)| state.network.words());
        others.for_each(|(word, bits)| all.network.add(word, bits));
        self.space.enabled(&all, actions);
        for action in actions.drain(..) {
            let Some(effect) = self.space.effect(&all, action) else { continue };
            let message = action.stimulus().filter(|stimulus| all.network.contains(*stimulus));
            for (state, number) in group {
                if message.is_none_or(|message| state.network.contains(message)) && effect.changes(state) {
                    generated += 1;
                    self.offer(effect.on(state), Some((*number, action)), next);
                }
            }
        }
        generated
    }

    /// Judges the invariants in a state, and keeps it unless it is subsumed.
    fn offer(&self, mut state: State, step: Option<(u32, Action)>, next: &mut Vec<Kept>) {
        let space = self.space;
        // A violation in the last step makes no difference to the next ones.
        self.decide(std::mem::take(&mut state.violated), || self.number(step));
        let (nodes, renamings) = space.nodes_represented(state.nodes);
        let renamed = |state: &State, renaming: u16| Resources {
            network: space.renamed_network(&state.network, renaming),
            left: state.left,
            budgets: state.budgets,
        };
        let unsaturated = renamed(&state, renamings[0]);
        let mut antichain = self.antichains.at(nodes as usize).lock();
        // A saturated state that subsumes this one also subsumes its saturation, which can therefore wait.
        let is_doubtful = self.has_unsaturated.load(Ordering::Relaxed);
        if !is_doubtful && antichain.subsumes(&unsaturated) {
            return;
        }
        let mut state = State { nodes, network: unsaturated.network, ..state };
        if !space.saturate(&mut state, |_| ()) {
            self.has_unsaturated.store(true, Ordering::Relaxed);
        }
        if is_doubtful && antichain.subsumes(&renamed(&state, 0)) {
            return;
        }
        let number = self.number(step);
        let mut images: Vec<_> =
            space.nodes_represented(nodes).1.iter().map(|r| renamed(&state, *r)).collect();
        images.sort_unstable_by(|a, b| a.network.cmp(&b.network));
        images.dedup_by(|a, b| a.network == b.network);
        state.network = images[0].network.clone();
        for image in images {
            let drop = |old: u32| self.origins[old as usize].is_subsumed.store(true, Ordering::Relaxed);
            antichain.insert(image, number, drop);
        }
        drop(antichain);
        self.decide(space.nodes_violate(&state), || number);
        if (self.is_wanted)(&state) {
            self.wanted.get_or_init(|| number);
        }
        next.push((state, number));
    }

    /// Witnesses may look at the network, so they are only shown the states that are expanded with any number of threads.
    fn find_witnesses(&self, states: &[Kept]) {
        let mut open = self.level.tally.lock().undecided() & self.space.witnesses();
        for (state, number) in states {
            let found = self.space.judge(state, open);
            self.decide(found, || *number);
            open &= !found;
        }
    }

    /// Notes that a state decides these properties, unless others already have.
    #[inline]
    fn decide(&self, properties: u64, number: impl FnOnce() -> u32) {
        if properties != 0 {
            let mut tally = self.level.tally.lock();
            if properties & tally.undecided() != 0 {
                // The origin has the action, so the number of the state is all that it takes to find the way.
                tally.decide(properties, Reached { from: number(), by: 0 });
            }
        }
    }

    /// Gives the state after this step a number.
    fn number(&self, step: Option<(u32, Action)>) -> u32 {
        let number = self.origins.push(Origin { step, is_subsumed: AtomicBool::new(false) });
        u32::try_from(number).expect("fewer than 2^32 states")
    }

    /// The run to a state with the nodes' own names, and with the steps of saturation. The last saturation is optional,
    /// because it would hide a violation in the step before. If a false symmetry makes a step impossible, the run ends there.
    fn run(&self, number: u32, is_saturated: bool) -> Vec<Action> {
        let origin = |number: u32| self.origins[number as usize].step;
        let steps: Vec<_> = std::iter::successors(origin(number), |(from, _)| origin(*from)).collect();
        let (space, mut state, mut run) = (self.space, self.space.initial(), Vec::new());
        for (_, action) in steps.into_iter().rev() {
            space.saturate(&mut state, |stimulus| run.push(Action::Step(stimulus)));
            let action = space.with_own_names(&state, action);
            let Some(next) = space.try_apply(&state, action) else { return run };
            run.push(action);
            state = next;
        }
        if is_saturated {
            space.saturate(&mut state, |stimulus| run.push(Action::Step(stimulus)));
        }
        run
    }
}

/// How many faults and budgeted events a state has left, and how many messages. Higher ones are expanded first.
fn priority(state: &State) -> (usize, u32) {
    let faults = usize::from(state.left.crashes) + usize::from(state.left.late_timers);
    (faults + state.budgets.finite(), state.network.words().map(|(_, bits)| bits.count_ones()).sum())
}
