//! Looks for a counterexample within a time limit: searches with growing bounds take turns with random walks.

mod ladder;

use std::cmp::Reverse;
use std::convert::Infallible;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::base::limits::{Cut, Limits, Progress, memory_held};
use crate::base::panics::catch;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::behaviour::Behaviour;
use crate::space::digests::DIGEST;
use crate::space::flaw::DECLARATION;
use crate::space::settings::Settings;
use crate::verify::caveats::{common_caveats, endless_pasts, unchecked};
use crate::verify::findings::Findings;
use crate::verify::report::Status;
use crate::verify::scope::Scope;
use crate::verify::{Searched, Verifier, declaration, guarded};
use self::ladder::{Ladder, Rung, split};
use crate::walk::search::sample;
use crate::walk::{Draw, Purpose, Walk};

const DEFAULT_TIME: Duration = Duration::from_secs(60);
/// A search may take this long, or a quarter of the time so far.
const SHORTEST_TURN: Duration = Duration::from_millis(250);
/// Each round begins with a new space, so that memory does not grow.
const WALKS_PER_ROUND: u64 = 32;
/// Searches share their numbered states of nodes, up to this many. New numbers would mean testing the first steps for
/// determinism again, which takes longer than a small search.
const MAX_SHARED_CELLS: usize = 100_000;
/// How many of the completed bounds are printed.
const SHOWN: usize = 5;

/// The result of a [hunt](Space::hunt). It prints as a report.
#[derive(Clone, Debug)]
#[must_use = "a hunt that finds a bug does not panic"]
pub struct Hunt {
    counterexample: Option<Findings>,
    completed: Vec<Scope>,
    declared: Scope,
    invariants: Vec<&'static str>,
    unwitnessed: Vec<&'static str>,
    caveats: Vec<String>,
    walks: u64,
    progress: Progress,
}

struct Hunter {
    space: Space,
    shared: Arc<dyn Behaviour>,
    watcher: Watcher,
    ladder: Ladder,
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
    /// `Contract` is always checked, so a panic ends any hunt.
    ///
    /// It never says that a property holds, and it checks no liveness goals. Which counterexample comes first can depend on the
    /// speed of the machine. To look past a known bug, hunt for [one property](Self::only).
    pub fn hunt(&self, limits: &Limits) -> Hunt {
        let mut hunter =
            Hunter::new(self, &Limits { time: limits.time.or(Some(DEFAULT_TIME)), ..limits.clone() });
        let mut searching = Duration::ZERO;
        hunter.walk();
        while let Some(rung) = hunter.ladder.next().filter(|_| !hunter.is_over()) {
            let start = hunter.watcher.elapsed();
            // Endless pasts allow a search only while no message is sent.
            let is_futile = hunter.ladder.has_postponed && endless_pasts(&hunter.space).is_some();
            if 2 * searching > start || is_futile {
                hunter.walk();
            } else {
                hunter.search(rung);
                searching += hunter.watcher.elapsed() - start;
            }
        }
        hunter.finish()
    }
}

/// Takes about as many random steps as a search has generated states, and a few hundred walks at least.
pub(crate) fn walk_briefly(space: &Space, steps: usize, limits: &Limits) -> Option<Findings> {
    let mut hunter = Hunter::new(space, limits);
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
            caveats: unchecked(&space, limits).collect(),
            walks: 0,
            progress: Progress::default(),
        };
        Self {
            shared: space.behaviour.anew(),
            watcher: Watcher::new(&space, limits),
            ladder: Ladder::new(&space.settings),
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

    fn at(&self, rung: &[u8]) -> Space {
        let (budgets, faults) = split(rung);
        self.space.variant(Settings { budgets, faults, ..self.space.settings.clone() }, self.shared.clone())
    }

    fn search(&mut self, rung: Rung) {
        if self.shared.counts().0 > MAX_SHARED_CELLS {
            self.shared = self.shared.anew();
        }
        let space = self.at(&rung);
        let mut limits = self.limits();
        limits.time = limits.time.map(|left| left.min(SHORTEST_TURN.max(self.watcher.elapsed() / 4)));
        let findings = space.verify(&limits);
        self.count(&findings.progress);
        let has = |name, status| findings.properties.iter().any(|it| it.name == name && it.status == status);
        self.hunt.unwitnessed.retain(|name| !has(*name, Status::Witnessed));
        // Small budgets may allow no step at all. The walks report any other flaw of the declaration.
        let is_idle = has(DECLARATION, Status::Violated)
            && rung != self.ladder.top
            && declaration::idle(&space).is_err();
        if is_idle || findings.is_complete() && !findings.is_violated() {
            self.note(common_caveats(&space, &findings.progress, None, &self.watcher));
            self.ladder.complete(rung, findings.progress.states);
        } else if !findings.is_violated() {
            self.ladder.postpone(rung, findings.progress.states);
        } else if findings.properties.iter().all(|it| it.status != Status::Violated || it.name == DIGEST) {
            self.note([
                "the digest omits something, so the hunt went on without it; verify() shows what".into()
            ]);
            self.space = self.space.without_digests();
            self.shared = self.space.behaviour.anew();
            self.ladder = Ladder::new(&self.space.settings);
        } else {
            self.hunt.counterexample = Some(findings);
        }
    }

    /// Only a round that has met something is judged like a check, which repeats its first steps many times.
    fn walk(&mut self) {
        let space = &self.space.without_digests();
        let limits = self.limits();
        let watcher = Watcher::new(space, &limits);
        let seeds = self.hunt.walks..self.hunt.walks + WALKS_PER_ROUND;
        self.hunt.walks = seeds.end;
        let ladder = &self.ladder;
        let round = || sample(space, seeds.clone().map(|seed| draw_walk(space, ladder, seed)), &watcher);
        match catch(round) {
            Ok(round) if round.cut != Some(Cut::Found) => {
                let met = space.claims().iter().zip(&round.found).filter(|(_, way)| way.is_some());
                met.for_each(|(claim, _)| self.hunt.unwitnessed.retain(|name| *name != claim.name));
                self.count(&round.progress);
            }
            met => {
                let conclude = || {
                    Verifier::new(space, &watcher)
                        .conclude(met.unwrap_or_else(|_| round()), Searched::AtRandom)
                };
                let Ok(findings) = guarded(space, &limits, || Ok::<_, Infallible>(conclude()));
                self.hunt.counterexample = Some(findings).filter(|it| it.is_violated());
            }
        }
    }

    fn count(&mut self, more: &Progress) {
        let progress = &mut self.hunt.progress;
        progress.states += more.states;
        progress.unique_states += more.unique_states;
        progress.depth = progress.depth.max(more.depth);
    }

    fn note(&mut self, caveats: impl IntoIterator<Item = String>) {
        for caveat in caveats {
            if !self.hunt.caveats.contains(&caveat) {
                self.hunt.caveats.push(caveat);
            }
        }
    }

    fn finish(mut self) -> Hunt {
        self.note(endless_pasts(&self.space).filter(|_| self.ladder.has_postponed));
        let size = |rung: &Rung| {
            (rung.iter().filter(|it| **it > 0).count(), rung.iter().map(|it| u32::from(*it)).sum::<u32>())
        };
        self.ladder.completed.sort_by_key(|rung| Reverse(size(rung)));
        self.hunt.completed = self.ladder.completed.iter().map(|rung| self.at(rung).scope()).collect();
        self.hunt.progress.elapsed = self.watcher.elapsed();
        self.hunt
    }
}

/// Swarm testing (Groce et al. 2012): many bugs need one kind of event, and the absence of another.
fn draw_walk<'a>(space: &'a Space, ladder: &Ladder, seed: u64) -> (Walk<'a>, u64, usize) {
    let mut draw = Draw::new(seed, Purpose::Bounds);
    let size = |(&least, &most): (&u8, &u8)| {
        let some = draw.within(0..=most.into());
        draw.one_of([0, some, some, most]).max(least)
    };
    let sizes = ladder.bottom.iter().zip(&ladder.top).map(size);
    let mut walk = Walk::new(space);
    (walk.state.budgets, walk.state.left) = split(&sizes.collect::<Rung>());
    let steps = draw.one_of([30, 60, 120, 500]);
    // A node that falls far behind is common in practice, and rare if each step is drawn by itself.
    let paused = space.nodes().iter().nth(draw.within::<u8>(0..=2 * u64::from(space.nodes().len())).into());
    let [later, length] = [steps / 2, steps].map(|most| draw.within::<u64>(0..=most) as usize);
    let start = draw.one_of([0, later]);
    walk.pause = paused.map(|node| (node, start..start + length));
    walk.max_repeats = draw.one_of([0, 0, 0, 1, 2, 5, 50]);
    // The same goes for many messages that arrive in reverse.
    walk.sent = draw.one_in(3).then(Vec::new);
    (walk, seed, steps as usize)
}

impl Hunt {
    /// The check that has found a violation, or a flaw of the declaration.
    pub fn counterexample(&self) -> Option<&Findings> {
        self.counterexample.as_ref()
    }

    /// The largest budgets and faults within which every run was searched. None of them includes another.
    pub fn completed(&self) -> &[Scope] {
        &self.completed
    }

    /// The `sometimes` properties that no run has made true. A hunt that misses one has examined too little.
    pub fn unwitnessed(&self) -> &[&'static str] {
        &self.unwitnessed
    }
}

impl fmt::Display for Hunt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Progress { elapsed, states, .. } = self.progress;
        if let Some(findings) = &self.counterexample {
            return write!(f, "The hunt has ended after {elapsed:.1?}.\n{findings}");
        }
        writeln!(
            f,
            "The hunt has found no counterexample in {elapsed:.1?}, with {states} steps in searches and {} walks.",
            self.walks
        )?;
        match &self.completed[..] {
            [] => writeln!(f, "No search was completed. Does every timer and input have a budget?")?,
            [all] if *all == self.declared => {
                writeln!(f, "Every run within the declared bounds was searched; verify() gives a verdict.")?
            }
            completed => {
                writeln!(f, "Every run was searched only within these bounds:")?;
                completed.iter().take(SHOWN).try_for_each(|scope| writeln!(f, "  {}", sizes(scope)))?;
                if completed.len() > SHOWN {
                    writeln!(f, "  and {} others", completed.len() - SHOWN)?;
                }
            }
        }
        write!(f, "\nDeclared:\n{}\n  invariants  {}", self.declared, self.invariants.join(", "))?;
        self.unwitnessed.iter().try_for_each(|name| write!(f, "\nnote: no run has reached `{name}`"))?;
        self.caveats.iter().try_for_each(|caveat| write!(f, "\nnote: {caveat}"))
    }
}

/// The budgets and faults that are not 0.
fn sizes(scope: &Scope) -> String {
    let name = |index| scope.budget_name(index).map_or_else(|| format!("budget {index}"), String::from);
    let budgets = scope.budgets.iter().enumerate().map(|(index, size)| (name(index), *size));
    let mut faults = scope.faults;
    let faults = faults
        .named()
        .map(|(name, count)| (if scope.breaks && name == "losses" { "breaks" } else { name }.into(), *count));
    let sizes: Vec<_> =
        budgets.chain(faults).filter(|it| it.1 > 0).map(|(name, size)| format!("{name}: {size}")).collect();
    if sizes.is_empty() { "no budget and no fault".into() } else { sizes.join(", ") }
}
