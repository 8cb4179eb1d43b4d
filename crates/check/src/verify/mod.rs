//! Runs a search, and makes sure that its result can be trusted before it is reported.

mod assumptions;
pub(crate) mod caveats;
mod commutes;
pub(crate) mod copies;
pub(crate) mod coverage;
pub(crate) mod declaration;
pub(crate) mod digests;
pub(crate) mod findings;
pub(crate) mod goals;
pub mod liveness;
mod replay;
pub(crate) mod report;
mod revival;
pub(crate) mod scope;
mod searches;
mod standstill;
pub(crate) mod vacuity;

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::{Duration, Instant};

use crate::base::claim::{About, COMES_TO_REST, CONTRACT, NO_DEADLOCK};
use crate::base::limits::{Cut, Limits, Progress};
use crate::base::panics::describe;
use crate::faults::network::Network;
use crate::record;
use crate::search::Exploration;
use crate::search::spill::{Spill, SpillError, Spilled, search_on_disk};
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::flaw::Flaw;
use crate::space::gaps;
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::verify::caveats::common_caveats;
use crate::verify::commutes::Tester;
use crate::verify::digests::Audited;
use crate::verify::findings::Findings;
use crate::verify::goals::add_goals;
use crate::verify::report::{PropertyReport, Report, Status};
use crate::verify::revival::{dead_for_history, revival};
use crate::verify::standstill::standstill;

/// What kind of search an exploration comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Searched {
    /// Its ways lead from one representative to the next, and are as short as possible.
    Shortest,
    /// The same, but its ways can be shortened.
    #[cfg(feature = "stateright")]
    Unordered,
    /// Random walks, without symmetry. Their ways can be shortened.
    AtRandom,
    /// The reduced search. It uses symmetry, but its ways have the nodes' own names. They can be shortened.
    Reduced,
}

impl Space {
    /// Reports which properties hold in every reachable state. If all is well, it then checks the
    /// [liveness goals](Self::verify_liveness), and lists them after the properties. Counterexamples are the same in every run,
    /// unless a limit ends the search early. Each is replayed with the nodes' own names before it is reported.
    ///
    /// It uses a *reduced search*. With [`Network::Monotone`], that skips a state if another has the same nodes and more
    /// messages (*subsumption*). With other networks, it puts off the delivery of messages that would be ignored (*deferral*).
    /// That reaches the same combinations of nodes and the same steps, in far fewer states. The
    /// [full search](Self::verify_in_full) takes over where that is not enough, and the [scope](Findings::scope) says so:
    ///
    /// - After a violation, it finds the shortest counterexample, unless that takes [too many](Self::shortest_within) states.
    /// - It looks for a missing witness that reads the network.
    /// - It explores ordered links with [`dead`](crate::Cluster::dead), and unordered ones with limited losses and
    ///   [`deadlock_free`](crate::Cluster::deadlock_free). It also replaces deferral if the history reacts to ignored messages.
    ///
    /// Three more properties appear in the report only if they are violated. Then no other property counts as true.
    ///
    /// | property | is violated if |
    /// |---|---|
    /// | `Declaration` | no step is possible; equal messages pile up without end, and [`copies`](crate::Cluster::copies) states no limit; time stops, or a step never fits into its link; [`only`](Self::only), a budget or a node does not exist; a function such as the environment panics; or the search has [left out declared runs](Findings) |
    /// | `Symmetry` | a [symmetric](crate::Cluster::symmetric) cluster does not treat all nodes alike |
    /// | `Digest` | the digest of a [foreign](crate::foreign) node omits something that matters |
    ///
    /// A property that panics is violated. [`Trace::cause`] says what has happened.
    pub fn verify(&self, limits: &Limits) -> Findings {
        add_goals(self, verify_safety(self, limits), limits)
    }

    /// Like [`verify`](Self::verify), but it visits every reachable state. So it counts as many as other model checkers do,
    /// and its counterexamples are always as short as possible.
    pub fn verify_in_full(&self, limits: &Limits) -> Findings {
        add_goals(self, verify_with(self, limits, |verifier| verifier.explore_in_full()), limits)
    }

    /// Like [`verify_in_full`](Self::verify_in_full), but keeps the states on disk. If a limit or a crash ends the search, call it again
    /// to resume. You may change the limits and the number of threads. The time limit applies to each call.
    ///
    /// While all fingerprints fit into the buffer of [`Spill`], the disk costs little time. After that, each round of the search
    /// reads all of them from the disk. The time for this grows with the square of the number of states, and halves with twice
    /// the memory.
    ///
    /// The distinct states of the nodes, their combinations, and the search for liveness goals stay in memory. If they outgrow [`Limits::memory`], the
    /// search stops. Counterexamples are as short as possible, but may differ from run to run.
    ///
    /// # Errors
    /// [`SpillError`] if the folder cannot be used.
    pub fn verify_on_disk(&self, limits: &Limits, spill: &Spill) -> Result<Findings, SpillError> {
        let findings = copies::with_enough(self, limits, |space, limits| {
            // Each higher limit on copies is a search of its own.
            let mut spill = spill.clone();
            if space.settings.copies > copies::first_limit(&self.settings) && self.settings.raises_copies {
                spill.folder.push(format!("copies-{}", space.settings.copies));
            }
            guarded(space, limits, || verify_spilled(&space.recording(), limits, &spill))
        })?;
        Ok(add_goals(self, findings, limits))
    }
}

fn verify_spilled(space: &Space, limits: &Limits, spill: &Spill) -> Result<Findings, SpillError> {
    let Spilled { exploration, watcher, is_resumed } = search_on_disk(space, limits, spill)?;
    let mut findings = Verifier::new(space, &watcher).conclude(exploration, Searched::Shortest);
    if is_resumed && space.settings.is_symmetric {
        findings.caveats.push(Caveat::new(
            CaveatKind::SymmetrySample,
            "symmetry was not tested for all that the history saw before the search was resumed",
        ));
    }
    Ok(findings)
}

/// Like [`Space::verify`], without the goals.
pub(crate) fn verify_safety(space: &Space, limits: &Limits) -> Findings {
    match space.settings.network {
        Network::InFlight if !space.can_defer() => {
            verify_with(space, limits, |verifier| verifier.explore_in_full())
        }
        Network::Monotone | Network::InFlight => {
            verify_with(space, limits, |verifier| verifier.explore_reduced())
        }
    }
}

/// One check of safety: its space, and its limits and clock.
pub(crate) struct Verifier<'a> {
    space: &'a Space,
    watcher: &'a Watcher,
}

impl<'a> Verifier<'a> {
    pub(crate) fn new(space: &'a Space, watcher: &'a Watcher) -> Self {
        Self { space, watcher }
    }

    /// Turns the result of a search into findings.
    pub(crate) fn conclude(&self, exploration: Exploration<Action>, searched: Searched) -> Findings {
        let Self { space, watcher } = *self;
        let (mut report, mut scope) = (report(space, &exploration), space.scope());
        scope.symmetry &= searched != Searched::AtRandom;
        scope.deferral = searched == Searched::Reduced && space.can_defer();
        scope.subsumption = searched == Searched::Reduced && !scope.deferral;
        report.symmetry = scope.symmetry;
        let mut caveats = common_caveats(space, &exploration.progress, exploration.cut, watcher);
        caveats.extend(caveats::unchecked(space, &watcher.limits));
        let (mut unconfirmed, mut properties) = (None, space.invariants());
        let asked = (0..space.claims().len()).filter(|index| space.asks(*index));
        for (index, property) in asked.zip(&mut report.properties) {
            match exploration.found[index].as_ref().map(|way| confirm(space, index, way, searched)) {
                Some(Ok(trace)) => property.trace = trace,
                Some(Err(flaw)) => {
                    (property.status, unconfirmed) = (Status::Unknown, unconfirmed.or(Some(flaw)));
                    properties |= space.witnesses() & 1 << index;
                }
                // It may be true only of states that a representative stands for.
                None if property.status == Status::Unwitnessed => properties |= 1 << index,
                None => {}
            }
        }
        let mut trusted =
            declaration::overspent(space).and_then(|()| self.audit_for(&mut report, &mut caveats));
        if trusted.is_ok() && (report.is_complete() || !report.is_violated()) {
            trusted = standstill(space, report.is_complete(), watcher);
        }
        if trusted.is_ok() && report.is_complete() {
            trusted = declaration::idle(space);
        }
        let mut coverage = Vec::new();
        // The tests of symmetry add to the tables, in an order that depends on the threads.
        if trusted.is_ok() && report.is_complete() {
            coverage = coverage::coverage(space);
            caveats.extend(vacuity::unused_events(space, &coverage));
            caveats.extend(vacuity::weak_properties(space));
            caveats.extend(dead_for_history(space));
        }
        if trusted.is_ok() && scope.symmetry {
            // If a run is not real, some test must fail.
            let limit = if unconfirmed.is_some() { u64::MAX } else { space.settings.symmetry_tests };
            let is_over = || watcher.is_over(&exploration.progress);
            let mut tester = Tester::new(space, limit, &is_over);
            trusted = tester.test_space(properties).map_err(Flaw::of_symmetry);
            caveats.extend(trusted.is_ok().then(|| tester.caveat()).flatten());
            report.progress.elapsed = report.progress.elapsed.max(watcher.elapsed());
        }
        if trusted.is_ok() && report.is_complete() {
            caveats.extend(revival(space).into_iter().chain(space.ignored_resets()));
        }
        let has_finished = report.is_complete() || exploration.cut == Some(Cut::Sampled);
        // A cluster that lacks its acknowledgements comes to rest too early, so its deadlock may not be real.
        let is_doubtful = report.violates_only(NO_DEADLOCK)
            && caveats.iter().any(|caveat| caveat.kind() == CaveatKind::UnacknowledgedWrites);
        if trusted.is_ok() && (has_finished && !report.is_violated() || is_doubtful) {
            trusted = gaps::refuse(space, &mut caveats);
        }
        if let Some(flaw) = trusted.err().or(unconfirmed) {
            blame(&mut report, flaw.property, record::flaw(space, &flaw));
        } else if exploration.found[CONTRACT].is_some() {
            doubt(&mut report);
        }
        settle_deadlock(&mut report);
        Findings { coverage, ..Findings::new(report, scope, caveats) }
    }

    /// Audits the digests of foreign nodes. A confirmed counterexample needs no audit, unless something else is said to hold.
    fn audit_for(&self, report: &mut Report, caveats: &mut Vec<Caveat>) -> Result<(), Flaw> {
        if report.is_violated() && !report.is_complete() {
            return Ok(());
        }
        let audited = digests::audit_digests(self.space, self.watcher, &report.progress);
        if !matches!(audited, Ok(Audited::Needless)) {
            report.progress.elapsed = report.progress.elapsed.max(self.watcher.elapsed());
        }
        match audited? {
            Audited::Needless => {}
            Audited::Complete(summary) => caveats.push(Caveat::new(CaveatKind::Digest, summary)),
            Audited::Cut(cut) => {
                doubt(report);
                report.cut = report.cut.or(Some(cut));
                caveats.push(digests::incomplete_audit(cut));
            }
        }
        Ok(())
    }
}

/// Like [`Space::verify_in_full`], but gives up if there are more than `max_states` states.
#[cfg(feature = "cli")]
pub(crate) fn verify_up_to(space: &Space, max_states: usize, limits: &Limits) -> Option<Findings> {
    let findings =
        try_verify_with(space, limits, |verifier| verifier.explore_up_to(max_states).ok_or(())).ok()?;
    Some(add_goals(space, findings, limits))
}

fn verify_with(space: &Space, limits: &Limits, explore: fn(Verifier<'_>) -> Findings) -> Findings {
    let Ok(findings) = try_verify_with(space, limits, |verifier| Ok::<_, !>(explore(verifier)));
    findings
}

fn try_verify_with<E>(
    space: &Space,
    limits: &Limits,
    explore: impl Fn(Verifier<'_>) -> Result<Findings, E>,
) -> Result<Findings, E> {
    copies::with_enough(space, limits, |space, limits| {
        let mut findings =
            guarded(space, limits, || explore(Verifier::new(space, &Watcher::new(space, limits))))?;
        digests::add_hidden_violations(space, &mut findings, limits);
        let is_counted = findings.is_complete() && !findings.is_violated();
        let count = || findings.combinations.unwrap_or_else(|| space.combinations().count());
        Ok(Findings { combinations: is_counted.then(count), ..findings })
    })
}

/// Runs a check unless the cluster is declared wrongly. A panic of the user's code becomes a report.
pub(crate) fn guarded<E>(
    space: &Space,
    limits: &Limits,
    check: impl FnOnce() -> Result<Findings, E>,
) -> Result<Findings, E> {
    let start = Instant::now();
    let checked = declaration::misnamed(space).and_then(|()| unless_flawed(space, limits, check));
    checked.unwrap_or_else(|flaw| Ok(flawed(space, &flaw, start.elapsed())))
}

/// The findings of a check that has met nothing but a flaw.
pub(crate) fn flawed(space: &Space, flaw: &Flaw, elapsed: Duration) -> Findings {
    blamed(space, flaw.property, record::flaw(space, flaw), elapsed)
}

/// The same for anything else that is no invariant.
pub(crate) fn blamed(space: &Space, name: &'static str, trace: Trace, elapsed: Duration) -> Findings {
    let progress = Progress { elapsed, ..Progress::default() };
    let nothing = Exploration { progress, cut: Some(Cut::Found), found: Vec::new(), table_bytes: 0 };
    let mut report = report(space, &nothing);
    blame(&mut report, name, trace);
    settle_deadlock(&mut report);
    Findings::new(report, space.scope(), space.settings.replaced.clone())
}

/// # Errors
/// The flaw that keeps the check from beginning, or the one that makes it panic.
pub(crate) fn unless_flawed<T>(space: &Space, limits: &Limits, check: impl FnOnce() -> T) -> Result<T, Flaw> {
    space.behaviour.be_thorough();
    declaration::misdeclared(space)?;
    digests::prepare_audit(space, limits)?;
    let start = Instant::now();
    catch_unwind(AssertUnwindSafe(check)).map_err(|panic| {
        let watcher = Watcher::new(space, &limits.after(start.elapsed()));
        declaration::locate_panic(space, &watcher.limits, &describe(&*panic))
            .unwrap_or_else(|| resume_unwind(panic))
    })
}

/// The report without traces.
fn report(space: &Space, exploration: &Exploration<Action>) -> Report {
    let Exploration { progress, cut, ref found, table_bytes } = *exploration;
    let claims = space.claims().iter().enumerate().filter(|(index, _)| space.asks(*index));
    let properties = claims.map(|(index, claim)| {
        let is_witness = claim.is_witness();
        let status = match (found.get(index).is_some_and(Option::is_some), is_witness) {
            (true, true) => Status::Witnessed,
            (true, false) => Status::Violated,
            (false, _) if cut.is_some() => Status::Unknown,
            (false, true) => Status::Unwitnessed,
            (false, false) => Status::Holds,
        };
        PropertyReport { name: claim.name, is_witness, status, trace: None }
    });
    Report {
        progress,
        cut,
        symmetry: space.settings.is_symmetric,
        table_bytes,
        properties: properties.collect(),
        transitions_uncovered: space.uncovered(),
    }
}

/// Replays the way to a state that decides a property, without symmetry. Returns the trace of a counterexample.
///
/// # Errors
/// A flaw if the way is not possible, or decides nothing.
pub(crate) fn confirm(
    space: &Space,
    index: usize,
    way: &[Action],
    searched: Searched,
) -> Result<Option<Trace>, Flaw> {
    let (claim, is_reduced) =
        (space.claims()[index], space.settings.is_symmetric && searched != Searched::AtRandom);
    if claim.is_witness() && !is_reduced {
        return space.rehearse(way).map(|()| None);
    }
    let is_true = |state: &State| match claim.about {
        About::Steps => space.is_true(index, state),
        About::States | About::Recovery | About::Witness => {
            space.evaluate(index, space.tables.nodes.get(state.nodes), &state.network) == Ok(true)
        }
    };
    let run = match is_reduced && searched != Searched::Reduced {
        true => space.concrete(way),
        false => space.follow(way).map(|end| (way.to_vec(), end)),
    };
    let Some((mut actions, end)) = run.filter(|(_, end)| is_true(end) == claim.is_witness()) else {
        let cause = format!("the run that decides {} is not confirmed when it is replayed", claim.name);
        return Err(match is_reduced {
            true => Flaw::of_symmetry(format!("{cause} with the nodes' own names")),
            false => Flaw::of_declaration(format!("{cause}: does the property always give the same answer?")),
        });
    };
    if claim.is_witness() {
        let commutes =
            commutes::witness_commutes(space, index, space.tables.nodes.get(end.nodes), &end.network);
        return commutes.map(|()| None).map_err(Flaw::of_symmetry);
    }
    if searched != Searched::Shortest {
        actions = space.shrink(actions, |state| !is_true(state));
    }
    space.rehearse(&actions)?;
    Ok(Some(record::counterexample(space, index, &actions)))
}

/// Reports a flaw or a missed goal as a violated property.
pub(crate) fn blame(report: &mut Report, name: &'static str, trace: Trace) {
    doubt(report);
    report.cut = Some(Cut::Found);
    let (status, trace) = (Status::Violated, Some(trace));
    match report.properties.iter_mut().find(|property| property.name == name) {
        Some(property) => (property.status, property.trace) = (status, trace),
        None => report.properties.push(PropertyReport { name, is_witness: false, status, trace }),
    }
}

/// Hides the witness of `NoDeadlock`, unless it is missing. Then the invariant has examined nothing, and does not hold.
fn settle_deadlock(report: &mut Report) {
    report.properties.retain(|it| it.name != COMES_TO_REST || it.status == Status::Unwitnessed);
    if report.properties.iter().any(|it| it.name == COMES_TO_REST) {
        let vacuous =
            report.properties.iter_mut().filter(|it| (it.name, it.status) == (NO_DEADLOCK, Status::Holds));
        vacuous.for_each(|property| property.status = Status::Unknown);
    }
}

/// Takes back every verdict that rests on having seen all states.
fn doubt(report: &mut Report) {
    for property in &mut report.properties {
        if matches!(property.status, Status::Holds | Status::Unwitnessed) {
            property.status = Status::Unknown;
        }
    }
}
