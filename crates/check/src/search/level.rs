//! Computes the next level of a search, with several threads.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Instant;

use parking_lot::Mutex;

use super::parts::{Chunk, Part, Parts};
use super::table::Recent;
use super::tally::Tally;
use super::ways::Reached;
use super::{Fingerprint, Graph, Successors, Table};
use crate::base::limits::{Cut, LOOK, Limits, Progress};

/// Fewer states than this are not worth another thread.
const WORTH_A_THREAD: usize = 64;

/// What all threads share.
pub(super) struct Level<'a, G: Graph> {
    graph: &'a G,
    pub(super) limits: &'a Limits,
    pub(super) threads: usize,
    pub(super) table: Table,
    pub(super) tally: Mutex<Tally>,
    start: Instant,
    stop: AtomicBool,
}

/// What one thread has found.
struct Share<'a, G: Graph> {
    level: &'a Level<'a, G>,
    /// The number of the first state of the chunk that is being expanded.
    start: usize,
    recent: Recent,
    new: Parts<G::State>,
}

impl<'a, G: Graph> Level<'a, G> {
    pub(super) fn new(graph: &'a G, limits: &'a Limits, tally: Tally) -> Self {
        Self {
            graph,
            limits,
            threads: limits.threads(),
            table: Table::new(),
            tally: Mutex::new(tally),
            start: Instant::now(),
            stop: AtomicBool::new(false),
        }
    }

    /// Runs a search while another thread reports its progress and stops it at a limit. Also returns that limit.
    pub(super) fn watch<T>(&self, search: impl FnOnce() -> T) -> (T, Option<Cut>) {
        thread::scope(|scope| {
            // Dropping the sender at the end of the search wakes the watcher at once.
            let (searching, ended) = channel::<()>();
            let watcher = scope.spawn(move || {
                while ended.recv_timeout(LOOK) == Err(RecvTimeoutError::Timeout) {
                    // The `watch` function may panic. Then stop the search, because nobody would notice its
                    // limits.
                    let seen = catch_unwind(AssertUnwindSafe(|| self.limits.look(&self.progress())));
                    if !matches!(seen, Ok(None)) {
                        self.stop.store(true, Ordering::Relaxed);
                        return seen.unwrap_or_else(|panic| resume_unwind(panic));
                    }
                }
                None
            });
            let result = search();
            drop(searching);
            (result, watcher.join().unwrap_or_else(|panic| resume_unwind(panic)))
        })
    }

    /// The initial states.
    pub(super) fn first(&self) -> Vec<Part<G::State>> {
        let mut share = Share::new(self, 0, 1);
        for (number, state) in (0..).zip(self.graph.initial()) {
            let state = self.graph.represent(&state).unwrap_or(state);
            share.offer(&[self.graph.fingerprint(&state)], |_| (0, number, state.clone()));
        }
        share.new.finish()
    }

    /// Expands chunks until `take` has no more or the search is stopped, and returns the successors that were not in the
    /// table. Every chunk that is taken is expanded completely. `states` says roughly how many there will be, and
    /// each thread sorts its successors into this many `parts`.
    pub(super) fn next(
        &self,
        states: usize,
        threads: usize,
        parts: usize,
        take: &(dyn Fn() -> Option<Chunk<G::State>> + Sync),
    ) -> Vec<Part<G::State>> {
        let threads = threads.min(states.div_ceil(WORTH_A_THREAD)).max(1);
        let shares = on_threads(threads, || {
            let (mut share, mut states) = (Share::new(self, states / threads, parts), Vec::new());
            while !self.is_stopped()
                && let Some((start, pieces)) = take()
            {
                states.clear();
                pieces.into_iter().for_each(|piece| states.extend(piece));
                assert!(u32::try_from(start + states.len()).is_ok(), "a level has fewer than 2^32 states");
                share.start = start;
                self.graph.expand(&states, &mut share);
                self.tally.lock().expanded += states.len();
            }
            share.new.finish()
        });
        shares.into_iter().flatten().collect()
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Whether the search has found what it was looking for.
    pub(super) fn has_found(&self) -> bool {
        let (claims, tally) = (self.graph.claims(), self.tally.lock());
        let mut found = claims.iter().zip(&tally.found).filter(|(_, place)| place.is_some());
        found.any(|(claim, _)| self.limits.until.map_or(!claim.is_witness(), |name| name == claim.name))
    }

    /// Why the search ended early, given the limit that it reached.
    pub(super) fn cut(&self, limit: Option<Cut>) -> Option<Cut> {
        if self.has_found() {
            return Some(Cut::Found);
        }
        // A limit does not count if everything had been explored when it was reached.
        limit.filter(|_| self.progress().queue > 0)
    }

    pub(super) fn progress(&self) -> Progress {
        self.tally.lock().progress(self.start.elapsed())
    }
}

impl<'a, G: Graph> Share<'a, G> {
    /// For a thread that expands about this many states, and fills this many parts at a time.
    fn new(level: &'a Level<'a, G>, states: usize, parts: usize) -> Self {
        Self { level, start: 0, recent: Recent::new(states), new: Parts::new(states, parts) }
    }
}

impl<G: Graph> Successors<G::State> for Share<'_, G> {
    /// Keeps the states that are new, and checks which properties they decide.
    fn offer(&mut self, offered: &[u64], mut build: impl FnMut(usize) -> (usize, u32, G::State)) {
        let Level { graph, table, tally, .. } = self.level;
        let unknown = indices(offered.iter().map(|bits| self.recent.insert(Fingerprint::new(*bits))));
        let fingerprints: Vec<_> = unknown.iter().map(|i| Fingerprint::new(offered[*i])).collect();
        let new = indices(table.insert(&fingerprints).into_iter());
        let mut undecided = tally.lock().undecided();
        for &i in &new {
            let (from, by, state) = build(unknown[i]);
            debug_assert_eq!(graph.fingerprint(&state), offered[unknown[i]], "the fingerprint of {state:?}");
            let reached = Reached { from: (self.start + from) as u32, by };
            let decided = graph.decide(&state, undecided);
            if decided != 0 {
                tally.lock().decide(decided, reached);
                undecided &= !decided;
            }
            self.new.push(graph.kind(&state), state, reached, fingerprints[i]);
        }
        let mut tally = tally.lock();
        tally.generated += offered.len();
        tally.candidates += new.len();
    }
}

/// The indices of the flags that are set. It has no branch that the processor would have to guess.
fn indices(flags: impl ExactSizeIterator<Item = bool>) -> Vec<usize> {
    let (mut indices, mut count) = (vec![0; flags.len()], 0);
    for (index, flag) in flags.enumerate() {
        indices[count] = index;
        count += usize::from(flag);
    }
    indices.truncate(count);
    indices
}

/// Does the same work on several threads, one of which is this one.
pub(super) fn on_threads<T: Send>(threads: usize, work: impl Fn() -> T + Sync) -> Vec<T> {
    thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(&work)).collect();
        let own = work();
        let others =
            others.into_iter().map(|other| other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        [own].into_iter().chain(others).collect()
    })
}
