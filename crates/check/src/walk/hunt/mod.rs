//! Looks for a counterexample within a time limit: searches with growing bounds take turns with random walks.

mod ladder;
mod occurred;
mod report;

pub use report::Hunt;

use std::cmp::Reverse;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::base::limits::{Cut, Limits, Progress, memory_held};
use crate::base::panics::catch;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::behaviour::Behaviour;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::digests::DIGEST;
use crate::space::flaw::DECLARATION;
use crate::space::gaps;
use crate::space::live::LiveRun;
use crate::space::settings::Settings;
use crate::verify::caveats::{common_caveats, endless_pasts, unchecked};
use crate::verify::findings::Findings;
use crate::verify::liveness::sample::{asked_goals, watched_briefly};
use crate::verify::liveness::verdict::Verdict;
use crate::verify::liveness::{search_goals, untold_miss};
use crate::verify::report::Status;
use crate::verify::verify_safety;
use crate::verify::{blamed, copies, declaration, flawed};
use crate::walk::search::Sample;
use crate::walk::violation::misnamed;
use crate::walk::{Draw, Purpose, Sightings, Violation, Walk};
use ladder::{Ladder, Rung, split};
use occurred::{Occurred, Round};

const DEFAULT_TIME: Duration = Duration::from_secs(60);
/// A search or a round of walks may take this long, or a quarter of the time so far.
const SHORTEST_TURN: Duration = Duration::from_millis(100);
/// A check of the goals that has begun may exceed the time limit by this much, so that its work is not lost.
const OVERTIME: Duration = Duration::from_secs(30);
/// Long fair runs may take this many times as long as the walks before them.
const FAIR_SHARE: u32 = 3;
/// Each round begins with a new space, so that memory does not grow.
const WALKS_PER_ROUND: u64 = 32;
/// If a hunt has searched all that was declared, but cannot do so for its goals, it takes at least this many walks.
const MIN_WALKS_WITH_GOALS: u64 = 2048;
/// Searches share their numbered states of nodes, up to this many. New numbers would mean testing the first steps for
/// determinism again, which takes longer than a small search.
const MAX_SHARED_CELLS: usize = 100_000;

struct Hunter {
    space: Space,
    shared: Arc<dyn Behaviour>,
    watcher: Watcher,
    ladder: Ladder,
    occurred: Occurred,
    sightings: Sightings,
    /// How long the fair runs have taken, and the walks before them.
    fair_time: Duration,
    walk_time: Duration,
    /// Whether the first fair run after some walk had no verdict.
    has_long_fair_runs: bool,
    rounds: usize,
    /// The limit on equal messages for the searches. `None` if the user has stated one, or the network has none.
    copies: Option<u8>,
    /// Whether no such limit is enough. Walks need none.
    has_endless_copies: bool,
    hunt: Hunt,
}

impl Space {
    /// Looks for a counterexample until [`Limits::time`] is over, by default for a minute. Declare generous budgets and faults:
    /// they are only the most that it may use.
    ///
    /// Half of the time goes to exhaustive searches, which begin without any budget or fault and raise them one at a time. The
    /// other half goes to random walks, each with some of the budgets and faults turned off, and often with a slow node.
    /// It ends early at a counterexample, or
    /// when it has searched all that was declared.
    ///
    /// If a search was too large, the bounds that include it wait for it. So a costly input does not starve the others.
    ///
    /// `Contract` is always checked, so a panic ends any hunt.
    ///
    /// After a walk the faults end, and [fair runs](crate::walk#the-goals) must reach the liveness goals. A goal that they miss
    /// is reported as a counterexample. The goals are searched exhaustively only after every budget and fault has been raised to
    /// its declared value, which can take 255 searches for an unlimited one. If time runs out, the report says that only walks
    /// checked the goals. [`verify_liveness`](Self::verify_liveness) searches them at the declared values from the start.
    ///
    /// It never says that a property holds. Which counterexample comes first can depend on the speed of the machine, and confirming
    /// and shrinking it can outlast the time limit. To look past a known bug, hunt for [one property or goal](Self::only).
    pub fn hunt(&self, limits: &Limits) -> Hunt {
        let mut hunter =
            Hunter::new(self, &Limits { time: limits.time.or(Some(DEFAULT_TIME)), ..limits.clone() });
        let mut searching = Duration::ZERO;
        hunter.walk();
        // Pasts never repeat, so a search of goals needs a digest.
        let mut may_search_goals = !self.settings.is_by_past;
        // The other searches check no goal.
        let has_searches = !self.is_only_for_goal();
        if !has_searches
            && std::mem::take(&mut may_search_goals)
            && !hunter.is_over()
            && hunter.search_goals()
        {
            return hunter.finish();
        }
        while !hunter.is_over() {
            let start = hunter.watcher.elapsed();
            // Endless pasts allow a search only while no message is sent.
            let is_futile = hunter.ladder.has_postponed && endless_pasts(&hunter.space).is_some();
            match hunter.ladder.next() {
                Some(rung) if has_searches && 2 * searching <= start && !is_futile => {
                    hunter.search(rung);
                    searching += hunter.watcher.elapsed() - start;
                }
                None if hunter.hunt.goals.is_empty() && !hunter.has_endless_copies => break,
                None if std::mem::take(&mut may_search_goals)
                    && !hunter.has_endless_copies
                    && hunter.search_goals() =>
                {
                    break;
                }
                None if hunter.hunt.walks >= MIN_WALKS_WITH_GOALS => break,
                Some(_) | None => hunter.walk(),
            }
        }
        hunter.finish()
    }
}

/// Takes about as many random steps as a search has generated states, and a few hundred walks at least.
pub(crate) fn walk_briefly(space: &Space, steps: usize, limits: &Limits) -> Option<Findings> {
    let mut hunter = Hunter::new(space, limits);
    hunter.hunt.goals.clear();
    while (hunter.hunt.walks < 8 * WALKS_PER_ROUND || hunter.hunt.progress.states < steps)
        && !hunter.is_over()
    {
        hunter.walk();
    }
    hunter.hunt.counterexample
}

impl Hunter {
    fn new(space: &Space, limits: &Limits) -> Self {
        let space = space.anew();
        let names = |are_witnesses| {
            let asked = space.claims().iter().enumerate().filter(|(index, _)| space.asks(*index));
            asked
                .filter(|(_, claim)| claim.is_witness() == are_witnesses)
                .map(|(_, claim)| claim.name)
                .collect()
        };
        let hunt = Hunt {
            counterexample: None,
            completed: Vec::new(),
            declared: space.scope(),
            unwitnessed: names(true),
            invariants: names(false),
            goals: asked_goals(&space).map(|goal| space.settings.goals[goal].0).collect(),
            has_searched_goals: false,
            unreached: Vec::new(),
            unused_events: Vec::new(),
            caveats: unchecked(&space, limits)
                .filter(|caveat| caveat.kind() != CaveatKind::GoalsUnchecked)
                .collect(),
            walks: 0,
            progress: Progress::default(),
        };
        Self {
            shared: space.behaviour.anew(),
            watcher: Watcher::new(&space, limits),
            ladder: Ladder::new(&space.settings),
            occurred: Occurred::new(&space),
            sightings: Sightings::default(),
            fair_time: Duration::ZERO,
            walk_time: Duration::ZERO,
            has_long_fair_runs: false,
            rounds: 0,
            copies: (space.settings.raises_copies && space.settings.counts_copies())
                .then(|| copies::first_limit(&space.settings)),
            has_endless_copies: false,
            space,
            hunt,
        }
    }

    /// A lack of memory ends only one search.
    fn is_over(&self) -> bool {
        let progress =
            Progress { elapsed: self.watcher.elapsed(), memory: memory_held(), ..self.hunt.progress };
        self.hunt.counterexample.is_some()
            || self.watcher.limits.look(&progress).is_some_and(|cut| cut != Cut::Memory)
    }

    fn limits(&self) -> Limits {
        Limits { watch: Some(Arc::new(|_| {})), until: None, ..self.watcher.remaining() }
    }

    fn turn(&self) -> Limits {
        let limits = self.limits();
        Limits {
            time: limits.time.map(|left| left.min(SHORTEST_TURN.max(self.watcher.elapsed() / 4))),
            ..limits
        }
    }

    /// Checks the goals in every run, within half of the time that is left. Returns whether it reached a verdict.
    fn search_goals(&mut self) -> bool {
        let settings = Settings { breaks_ties: true, ..self.space.settings.clone() };
        let space = self.space.variant(settings, self.space.behaviour.anew());
        let limits = self.limits();
        let limits = Limits { time: limits.time.map(|left| left / 2), ..limits };
        let (mut findings, None) = search_goals(&space, &limits, true) else {
            // No limit on copies is enough, so only the walks can judge the goals.
            return false;
        };
        findings.drop_caveats(CaveatKind::InvariantsUnchecked);
        // The check also lists the goals that were not asked for, and anything else that it has found to be wrong.
        let is_wanted = |name| self.hunt.goals.contains(&name) || !space.is_goal(name) && name != DIGEST;
        let goals: Vec<_> = findings.goals.iter().filter(|goal| is_wanted(goal.name)).collect();
        let violated =
            goals.iter().rfind(|goal| goal.status == Status::Violated && !space.is_goal(goal.name));
        if let Some(goal) = violated.or_else(|| goals.iter().find(|goal| goal.status == Status::Violated)) {
            let trace = goal.trace.clone().unwrap_or_else(|| untold_miss(&space, goal.name));
            let mut counterexample = blamed(&space, goal.name, trace, self.watcher.elapsed());
            counterexample.scope = findings.scope.clone();
            counterexample.caveats = findings.caveats.clone();
            self.hunt.counterexample = Some(counterexample);
        }
        let has_verdicts = goals.iter().all(|goal| goal.status != Status::Unknown);
        let trivial = goals.iter().filter(|goal| goal.status == Status::Holds && goal.missing == 0);
        let trivial =
            trivial.map(|goal| format!("the goal {} is never false, so it shows nothing", goal.name));
        self.note(trivial.map(|text| Caveat::new(CaveatKind::WeakProperty, text)));
        if !matches!(findings.cut, Some(Cut::Time | Cut::Memory | Cut::Interrupt)) {
            self.note(findings.caveats.iter().cloned());
        }
        self.hunt.has_searched_goals = findings.cut.is_none() && has_verdicts;
        self.hunt.has_searched_goals
    }

    fn at(&self, rung: &[u8]) -> Space {
        let (budgets, faults) = split(rung);
        let declared = &self.space.settings;
        let mut settings = self.copies.map_or_else(|| declared.clone(), |limit| declared.with_copies(limit));
        if rung != self.ladder.top {
            // Smaller budgets may not reach the states in which a node can crash.
            settings.omitted.push(CaveatKind::NoCrash);
        }
        self.space.variant(Settings { budgets, faults, ..settings }, self.shared.clone())
    }

    fn search(&mut self, rung: Rung) {
        if self.shared.counts().0 > MAX_SHARED_CELLS {
            self.shared = self.shared.anew();
        }
        let space = self.at(&rung);
        let limits = self.turn();
        let start = self.watcher.elapsed();
        let findings = verify_safety(&space, &limits);
        let time = self.watcher.elapsed() - start;
        self.count(&findings.progress);
        self.occurred.add_search(&findings.coverage);
        let has = |name, status| findings.properties.iter().any(|it| it.name == name && it.status == status);
        self.hunt.unwitnessed.retain(|name| !has(*name, Status::Witnessed));
        let lacks_copies = self.copies.is_some() && copies::is_too_low(&findings);
        if lacks_copies && !self.has_endless_copies {
            match copies::raise(&space, &findings, &self.turn()) {
                // The rung stays open, so it is searched again.
                Ok(higher) => {
                    self.copies = Some(higher);
                    return;
                }
                Err(_) => self.has_endless_copies = true,
            }
        }
        // Small budgets may allow no step at all. The walks report any other flaw of the declaration.
        let is_idle = has(DECLARATION, Status::Violated)
            && rung != self.ladder.top
            && declaration::idle(&space).is_err();
        if is_idle || findings.is_complete() && !findings.is_violated() {
            self.note(common_caveats(&space, &findings.progress, None, &self.watcher));
            self.ladder.complete(rung, time);
        } else if !findings.is_violated() || lacks_copies {
            self.ladder.postpone(rung, time);
        } else if findings.properties.iter().all(|it| it.status != Status::Violated || it.name == DIGEST) {
            self.note([Caveat::new(
                CaveatKind::Digest,
                "the digest omits something, so the hunt went on without it; verify() shows what",
            )]);
            self.space = self.space.without_digests();
            self.shared = self.space.behaviour.anew();
            self.ladder = Ladder::new(&self.space.settings);
        } else {
            self.hunt.counterexample = Some(findings);
        }
    }

    fn walk(&mut self) {
        // The pasts of foreign nodes never repeat, so only a digest can show that a goal is missed for ever.
        let seeks_cycle =
            self.space.settings.digests.is_some() && self.has_long_fair_runs && self.rounds.is_multiple_of(2);
        let space = &if seeks_cycle { self.space.anew() } else { self.space.without_digests() };
        self.rounds += 1;
        if let Err(flaw) = misnamed(space).and_then(|()| declaration::misdeclared(space)) {
            self.hunt.counterexample = Some(flawed(space, &flaw, self.watcher.elapsed()));
            return;
        }
        let watcher = Watcher::new(space, &self.turn());
        let (mut sample, mut round) = (Sample::new(space, &watcher), Round::default());
        let is_open = |index: &usize| self.hunt.unwitnessed.contains(&space.claims()[*index].name);
        sample.unwitnessed &=
            (0..space.claims().len()).filter(is_open).fold(0, |bits, index| bits | 1 << index);
        let mut violation = None;
        for seed in self.hunt.walks..self.hunt.walks + WALKS_PER_ROUND {
            self.hunt.walks += 1;
            violation = self.take_walk(space, seed, &mut sample, &mut round).err();
            if violation.is_some() || sample.is_cut() {
                break;
            }
        }
        // Other rounds report everything else, without relying on the digest.
        if let Some(violation) = violation.filter(|it| !seeks_cycle || space.is_goal(it.property)) {
            // Shrinking tries other runs, in which the declaration may panic.
            let findings = catch(|| sample.conclude(Some(violation.clone())));
            let unshrunk = |_| blamed(space, violation.property, violation.trace(space), watcher.elapsed());
            self.hunt.counterexample = Some(findings.unwrap_or_else(unshrunk));
            return;
        }
        let met = space.claims().iter().zip(&sample.found).filter(|(_, way)| way.is_some());
        met.for_each(|(claim, _)| self.hunt.unwitnessed.retain(|name| *name != claim.name));
        self.occurred.add_round(space, &round);
        self.sightings.add_goals(space);
        if !seeks_cycle {
            self.note(super::caveats(space));
        }
        self.count(&sample.progress);
    }

    fn take_walk<'a>(
        &mut self,
        space: &'a Space,
        seed: u64,
        sample: &mut Sample<'a>,
        round: &mut Round,
    ) -> Result<(), Violation> {
        let start = self.watcher.elapsed();
        let (mut walk, steps) = draw_walk(space, &self.ladder, seed);
        let see = &mut |run: &LiveRun<'_>| {
            round.see(run);
            0
        };
        sample.take(&mut walk, seed, steps, see)?;
        let end = self.watcher.elapsed();
        self.walk_time += end - start;
        // A fair run that never settles takes as long as many walks, which must not starve the invariants.
        let has_time = !self.has_long_fair_runs
            || space.is_only_for_goal()
            || self.fair_time <= FAIR_SHARE * self.walk_time;
        if self.hunt.goals.is_empty() || sample.is_cut() || !has_time {
            return Ok(());
        }
        let Limits { time, interrupt, .. } = &self.watcher.limits;
        let is_stopped = || {
            time.is_some_and(|time| self.watcher.elapsed().saturating_sub(time) >= OVERTIME)
                || interrupt.as_ref().is_some_and(|interrupt| interrupt.load(Ordering::Relaxed))
        };
        walk.check_goals(seed, &is_stopped)?;
        self.fair_time += self.watcher.elapsed() - end;
        self.has_long_fair_runs |= walk.verdict() != Some(Verdict::Passed);
        // A round with digests only looks for cycles. The other rounds try the random schedules.
        let is_new = |goal| self.hunt.unreached.iter().all(|trace| trace.property != goal);
        if space.settings.digests.is_none() && walk.unreached().is_some_and(is_new) {
            self.hunt.unreached.extend(walk.unreached_trace());
        }
        Ok(())
    }

    fn count(&mut self, more: &Progress) {
        let progress = &mut self.hunt.progress;
        progress.states += more.states;
        progress.unique_states += more.unique_states;
        progress.depth = progress.depth.max(more.depth);
    }

    fn note(&mut self, caveats: impl IntoIterator<Item = Caveat>) {
        for caveat in caveats {
            if !self.hunt.caveats.iter().any(|known| known.is_like(&caveat)) {
                self.hunt.caveats.push(caveat);
            }
        }
    }

    fn finish(mut self) -> Hunt {
        self.note(endless_pasts(&self.space).filter(|_| self.ladder.has_postponed));
        if !self.hunt.has_searched_goals {
            self.note(self.sightings.notes().into_iter().chain(watched_briefly(&self.space)));
        }
        let size = |rung: &Rung| {
            (rung.iter().filter(|it| **it > 0).count(), rung.iter().map(|it| u32::from(*it)).sum::<u32>())
        };
        self.ladder.completed.sort_by_key(|rung| Reverse(size(rung)));
        if !self.has_endless_copies {
            // No completed search has met its limit.
            self.copies = None;
        }
        self.hunt.completed = self.ladder.completed.iter().map(|rung| self.at(rung).scope()).collect();
        self.hunt.progress.elapsed = self.watcher.elapsed();
        if self.hunt.counterexample.is_none()
            && let Err(gap) = gaps::refuse(&self.space, &mut self.hunt.caveats)
        {
            self.hunt.counterexample = Some(flawed(&self.space, &gap, self.watcher.elapsed()));
        }
        if self.hunt.counterexample.is_none() {
            self.hunt.unused_events = self.occurred.missing();
        }
        self.hunt
    }
}

/// A walk with some of the budgets and faults, and its greatest length.
fn draw_walk<'a>(space: &'a Space, ladder: &Ladder, seed: u64) -> (Walk<'a>, usize) {
    let mut draw = Draw::new(seed, Purpose::Bounds);
    // A cluster gets stuck only after much has happened, and few walks draw enough of every budget for that.
    let takes_all = asked_goals(space).next().is_some() && seed % 2 == 1;
    let size = |(&least, &most): (&u8, &u8)| {
        let some = draw.within(0..=most.into());
        if takes_all { most } else { draw.one_of([0, some, some, most]).max(least) }
    };
    let sizes = ladder.bottom.iter().zip(&ladder.top).map(size);
    let mut walk = Walk::new(space);
    let rest = walk.run.rest();
    (rest.budgets, rest.left) = split(&sizes.collect::<Rung>());
    (walk, draw.one_of([30, 60, 120, 500]))
}
