//! The rounds of a search on disk.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::blocks::encode;
use super::folder::Folder;
use super::{Spill, SpillError};
use crate::base::limits::{Limits, memory_held};
use crate::search::level::{Level, on_threads};
use crate::search::parts::{PART, Part};
use crate::search::table::{Fingerprint, Table};
use crate::search::ways::Reached;
use crate::space::Space;
use crate::space::state::State;

/// The buffer if there is no limit on memory.
const BUFFER: usize = 1 << 30;

/// A thread finishes its block even if the buffer is full. So each needs about this many bytes of it.
const THREAD: usize = 32 << 20;

/// A round expands states for at most this long, so that a crash loses little.
const ROUND: Duration = Duration::from_secs(60);

/// If reading all fingerprints takes long, a round may take this many times as long as that.
const PATIENCE: u32 = 10;

/// The most fingerprints in a block.
const BLOCK: usize = 8192;

/// The memory for a candidate besides its state: its way, and its fingerprint in the table, in its part and in a run.
const OVERHEAD: usize = size_of::<Reached>() + Table::BYTES_EACH + 2 * size_of::<Fingerprint>();

pub(super) struct Rounds<'a> {
    space: &'a Space,
    level: &'a Level<'a, Space>,
    folder: &'a mut Folder,
    /// In bytes. While all fingerprints fit into three quarters of it, the candidates get one quarter. Later they get all.
    buffer: usize,
    /// `least <= buffer`. With a smaller buffer the search would crawl, so it stops at the limit instead.
    least: usize,
    /// How long it last took to read all fingerprints.
    reading: Duration,
}

impl<'a> Rounds<'a> {
    /// Lets the space learn what the numbers on the disk stand for. `None` if the search was stopped meanwhile.
    pub(super) fn resume(
        space: &'a Space,
        level: &'a Level<'a, Space>,
        folder: &'a mut Folder,
        spill: &Spill,
    ) -> Result<Option<Self>, SpillError> {
        let mut position = 0;
        while let Some(record) = folder.numbers.decode(&mut position)? {
            if level.is_stopped() {
                return Ok(None);
            }
            if !space.repeat(&record) {
                return Err(SpillError::Foreign(spill.folder.clone()));
            }
        }
        let buffer = spill.buffer.or(unused(level.limits).map(|bytes| bytes / 2)).unwrap_or(BUFFER);
        Ok(Some(Self { space, level, folder, buffer, least: buffer / 8, reading: Duration::ZERO }))
    }

    /// Explores until the search is over or stopped.
    pub(super) fn run(mut self) -> Result<(), SpillError> {
        if self.level.tally.lock().levels.is_empty() {
            self.save(self.level.first())?;
        } else if !self.is_over() && self.all_fit() {
            let table = &self.level.table;
            table.reset(self.level.progress().unique_states);
            // No round follows if the search is stopped, so the table need not be complete then.
            self.read_seen(|seen| _ = table.insert(seen), || self.level.is_stopped())?;
        }
        while !self.is_over() {
            // The buffer never grows, so a search that has spilled stays spilled.
            if !self.all_fit() {
                self.level.table.reset(0);
                self.level.tally.lock().is_spilled = true;
            }
            let candidates = self.expand()?;
            if self.is_spilled() && !candidates.is_empty() {
                let start = Instant::now();
                self.read_seen(|seen| self.level.table.strike(seen), || false)?;
                self.reading = start.elapsed();
            }
            self.save(candidates)?;
        }
        Ok(())
    }

    fn is_over(&self) -> bool {
        self.level.has_found() || self.folder.is_exhausted() || self.level.is_stopped()
    }

    /// Whether the table has room for all fingerprints on the disk.
    fn all_fit(&self) -> bool {
        self.level.tally.lock().states() <= self.buffer / 4 * 3 / Table::BYTES_EACH
    }

    fn is_spilled(&self) -> bool {
        self.level.tally.lock().is_spilled
    }

    /// Expands some states of the current level, and returns the candidates.
    fn expand(&mut self) -> Result<Vec<Part<State>>, SpillError> {
        let all = self.level.tally.lock().levels.last().copied().unwrap_or(0);
        u32::try_from(all).map_err(|_| SpillError::TooWide)?;
        let share = if self.is_spilled() { 1 } else { 4 };
        let (room, end) = (self.buffer / share, Instant::now() + ROUND.max(self.reading * PATIENCE));
        let (start, failure) = (self.folder.taken.states, Mutex::new(Ok(())));
        let shared = Mutex::new((&mut self.folder.taken, &mut self.buffer, 0));
        let take = || {
            let (taken, buffer, size) = &mut *shared.lock();
            // The tables of the space grow, too. Near the limit, the buffer makes way for them.
            if let Some(bytes) = unused(self.level.limits) {
                **buffer = bytes.saturating_mul(2).clamp(self.least, **buffer);
            }
            // Candidates are about as large as the states that they come from.
            let is_full = self.level.tally.lock().candidates * (*size + OVERHEAD) >= **buffer / share;
            if taken.states > start && (is_full || Instant::now() >= end) {
                return None;
            }
            let states = self.folder.current.decode::<Vec<State>>(&mut taken.bytes);
            let states = states.map_err(|error| *failure.lock() = Err(error)).ok()??;
            *size = states.iter().map(State::bytes).fold(*size, usize::max);
            taken.states += states.len();
            Some((taken.states - states.len(), vec![states]))
        };
        // Parts that are not full waste memory, so there must not be too many of them.
        let states = (all - start).min(room / 4 / size_of::<State>());
        let threads = self.level.threads.min(2 + room / THREAD);
        let candidates = self.level.next(states, threads, states / threads / PART, &take);
        failure.into_inner().map(|()| candidates)
    }

    /// Shows all fingerprints on the disk to `see`, a block at a time, unless `is_needless` ends it early.
    fn read_seen(
        &self,
        see: impl Fn(&[Fingerprint]) + Sync,
        is_needless: impl Fn() -> bool + Sync,
    ) -> Result<(), SpillError> {
        let position = Mutex::new(0);
        let next = || self.folder.seen.read(&mut position.lock());
        let results = on_threads(self.level.threads, || {
            while !is_needless()
                && let Some(block) = next()?
            {
                see(&block.as_chunks().0.iter().copied().map(Fingerprint::from_bytes).collect::<Vec<_>>());
            }
            Ok(())
        });
        results.into_iter().collect()
    }

    /// Writes the candidates that are new, and then a checkpoint.
    fn save(&mut self, candidates: Vec<Part<State>>) -> Result<(), SpillError> {
        let threads = self.level.threads.min(candidates.len());
        let candidates = Mutex::new(candidates);
        let new = on_threads(threads, || self.write(&candidates)).into_iter().sum::<Result<_, _>>()?;
        self.space.take_records(|record| self.folder.numbers.append(&encode(record)))?;
        self.level.tally.lock().add(new);
        if self.folder.is_exhausted() {
            self.level.tally.lock().end_level();
        }
        let mut tally = self.level.tally.lock().clone();
        tally.earlier = self.level.progress().elapsed;
        self.folder.save(tally)
    }

    /// Takes parts until none are left, and writes their new states and one run. Returns the number of these states.
    fn write(&self, parts: &Mutex<Vec<Part<State>>>) -> Result<usize, SpillError> {
        let next = || parts.lock().pop();
        let mut run = Vec::new();
        while let Some(Part { mut states, mut reached, mut fingerprints, .. }) = next() {
            if self.is_spilled() {
                let is_new = self.level.table.contains(&fingerprints);
                keep(&mut states, &is_new);
                keep(&mut reached, &is_new);
                keep(&mut fingerprints, &is_new);
            }
            if states.is_empty() {
                continue;
            }
            run.extend(fingerprints);
            let (states, reached) = (encode(&states), encode(&reached));
            // Both files must have the parts in the same order.
            let _turn = parts.lock();
            self.folder.next.append(&states)?;
            self.folder.ways.append(&reached)?;
        }
        run.sort_unstable();
        for block in run.chunks(BLOCK) {
            let bytes: Vec<_> = block.iter().copied().map(Fingerprint::to_bytes).collect();
            self.folder.seen.append(bytes.as_flattened())?;
        }
        Ok(run.len())
    }
}

/// How many more bytes the process may use, if there is a limit.
fn unused(limits: &Limits) -> Option<usize> {
    usize::try_from(limits.memory?.saturating_sub(memory_held().unwrap_or(0))).ok()
}

fn keep<T>(values: &mut Vec<T>, which: &[bool]) {
    let mut which = which.iter();
    values.retain(|_| which.next() == Some(&true));
}
