//! Runs a search, and makes sure that its result can be trusted before it is reported.

use std::convert::Infallible;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering;
use std::time::Instant;

use crate::check::{PropertyReport, Report, Status, collision_caveat};
use crate::claim::{About, COMES_TO_REST, CONTRACT, NO_DEADLOCK};
use crate::findings::Findings;
use crate::flaw::Flaw;
use crate::foreign::Audited;
use crate::limits::{Cut, Limits, Progress};
use crate::panics::describe;
use crate::search::{Exploration, search};
use crate::settings::Network;
use crate::space::Space;
use crate::space::commutes::Tester;
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::watch::Watcher;

/// How the caveat of a safety check about unchecked goals begins.
pub(crate) const GOALS_UNCHECKED: &str = "the liveness goals were not checked";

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
    /// Reports which properties hold in every reachable state. Counterexamples are the same in every run, unless a limit
    /// ends the search early. Each is replayed with the nodes' own names before it is reported.
    ///
    /// With [`Network::Monotone`], it uses the *reduced search*, which skips a state if another has the same nodes and more
    /// messages. That reaches the same combinations of nodes and the same steps, in far fewer states. The
    /// [full search](Self::verify_in_full) takes over where that is not enough, and the [scope](Findings::scope) says so:
    ///
    /// - After a violation, it finds the shortest counterexample, unless that takes [too many](Self::shortest_within) states.
    /// - It looks for a missing witness that reads the network.
    /// - It explores clusters with [`Network::InFlight`].
    ///
    /// Three more properties appear in the report only if they are violated. Then no other property counts as true.
    ///
    /// | property | is violated if |
    /// |---|---|
    /// | `Declaration` | no step is possible; time stops, or a step never fits into its link; [`only`](Self::only), a budget or a node does not exist; or a function such as the environment panics |
    /// | `Symmetry` | a [symmetric](crate::Cluster::symmetric) cluster does not treat all nodes alike |
    /// | `Digest` | the digest of a [foreign](crate::foreign) node omits something that matters |
    ///
    /// A property that panics is violated. [`Trace::cause`] says what has happened.
    pub fn verify(&self, limits: &Limits) -> Findings {
        match self.settings.network {
            Network::Monotone => self.verify_with(limits, Self::explore_reduced),
            Network::InFlight => self.verify_in_full(limits),
        }
    }

    /// Like [`verify`](Self::verify), but it visits every reachable state. So it counts as many as other model checkers do,
    /// and its counterexamples are always as short as possible.
    pub fn verify_in_full(&self, limits: &Limits) -> Findings {
        self.verify_with(limits, Self::explore_in_full)
    }

    fn verify_with(&self, limits: &Limits, explore: fn(&Self, &Watcher) -> Findings) -> Findings {
        let explore = || Ok::<_, Infallible>(explore(self, &self.watcher(limits)));
        let Ok(findings) = self.guarded(limits, explore);
        let is_counted = findings.is_complete() && !findings.is_violated();
        Findings { combinations: is_counted.then(|| self.combinations().count()), ..findings }
    }

    fn explore_in_full(&self, watcher: &Watcher) -> Findings {
        let exploration = search(self, &watcher.limits);
        let mut findings = None;
        if exploration.cut == Some(Cut::Found)
            && watcher.limits.threads() > 1
            && self.has_violation(&exploration)
        {
            findings = self.search_alone(&exploration, watcher);
        }
        findings.unwrap_or_else(|| self.conclude(exploration, Searched::Shortest, watcher))
    }

    pub(crate) fn has_violation(&self, exploration: &Exploration<Action>) -> bool {
        self.claims().iter().zip(&exploration.found).any(|(claim, way)| !claim.is_witness() && way.is_some())
    }

    /// With several threads, chance decides which of the shortest counterexamples is found. To report the same one
    /// every time, a single thread searches again from the beginning.
    fn search_alone(&self, first: &Exploration<Action>, watcher: &Watcher) -> Option<Findings> {
        let (anew, limits) = self.alone(watcher);
        let again = search(&anew, &Limits { watch: None, ..limits });
        let progress = Progress { elapsed: watcher.elapsed(), ..first.progress };
        let again = Exploration { progress, table_bytes: first.table_bytes, ..again };
        (again.cut == Some(Cut::Found)).then(|| anew.conclude(again, Searched::Shortest, watcher))
    }

    /// Runs a check unless the cluster is declared wrongly. A panic of the user's code becomes a report.
    pub(crate) fn guarded<E>(
        &self,
        limits: &Limits,
        check: impl FnOnce() -> Result<Findings, E>,
    ) -> Result<Findings, E> {
        let start = Instant::now();
        self.misnamed().and_then(|()| self.unless_flawed(limits, check)).unwrap_or_else(|flaw| {
            let progress = Progress { elapsed: start.elapsed(), ..Progress::default() };
            let nothing = Exploration { progress, cut: Some(Cut::Found), found: Vec::new(), table_bytes: 0 };
            let mut report = self.report(&nothing);
            self.blame(&mut report, &flaw);
            settle_deadlock(&mut report);
            Ok(Findings::new(report, self.scope(), self.settings.replaced.clone()))
        })
    }

    /// # Errors
    /// The flaw that keeps the check from beginning, or the one that makes it panic.
    pub(crate) fn unless_flawed<T>(&self, limits: &Limits, check: impl FnOnce() -> T) -> Result<T, Flaw> {
        self.behaviour.be_thorough();
        self.misdeclared()?;
        self.prepare_audit(limits)?;
        let start = Instant::now();
        catch_unwind(AssertUnwindSafe(check)).map_err(|panic| {
            let watcher = self.watcher(&limits.after(start.elapsed()));
            self.locate_panic(&watcher.limits, &describe(&*panic)).unwrap_or_else(|| resume_unwind(panic))
        })
    }

    /// Turns the result of a search into findings.
    pub(crate) fn conclude(
        &self,
        exploration: Exploration<Action>,
        searched: Searched,
        watcher: &Watcher,
    ) -> Findings {
        let (mut report, mut scope) = (self.report(&exploration), self.scope());
        scope.symmetry &= searched != Searched::AtRandom;
        scope.subsumption = searched == Searched::Reduced;
        report.symmetry = scope.symmetry;
        let mut caveats = self.caveats(&exploration.progress, exploration.cut, watcher);
        caveats.extend(self.unchecked(&watcher.limits));
        let (mut unconfirmed, mut properties) = (None, self.invariants());
        let asked = (0..self.claims().len()).filter(|index| self.asks(*index));
        for (index, property) in asked.zip(&mut report.properties) {
            match exploration.found[index].as_ref().map(|way| self.confirm(index, way, searched)) {
                Some(Ok(trace)) => property.trace = trace,
                Some(Err(flaw)) => {
                    (property.status, unconfirmed) = (Status::Unknown, unconfirmed.or(Some(flaw)));
                    properties |= self.witnesses() & 1 << index;
                }
                // It may be true only of states that a representative stands for.
                None if property.status == Status::Unwitnessed => properties |= 1 << index,
                None => {}
            }
        }
        let mut trusted = self.overspent().and_then(|()| self.audit_for(&mut report, &mut caveats, watcher));
        if trusted.is_ok() && (report.is_complete() || !report.is_violated()) {
            trusted = self.standstill(report.is_complete(), watcher);
        }
        if trusted.is_ok() && report.is_complete() {
            trusted = self.idle();
        }
        // The tests of symmetry add to the tables, in an order that depends on the threads.
        if trusted.is_ok() && report.is_complete() {
            caveats.extend(self.unused_events().into_iter().chain(self.weak_properties()));
        }
        if trusted.is_ok() && scope.symmetry {
            // If a run is not real, some test must fail.
            let limit = if unconfirmed.is_some() { u64::MAX } else { self.settings.symmetry_tests };
            let is_over = || watcher.is_over(&exploration.progress);
            let mut tester = Tester::new(self, limit, &is_over);
            trusted = tester.test_space(properties).map_err(Flaw::of_symmetry);
            caveats.extend(trusted.is_ok().then(|| tester.caveat()).flatten());
            report.progress.elapsed = report.progress.elapsed.max(watcher.elapsed());
        }
        if trusted.is_ok() && report.is_complete() {
            caveats.extend(self.revival().into_iter().chain(self.ignored_resets()));
        }
        if let Some(flaw) = trusted.err().or(unconfirmed) {
            self.blame(&mut report, &flaw);
        } else if exploration.found[CONTRACT].is_some() {
            doubt(&mut report);
        }
        settle_deadlock(&mut report);
        Findings::new(report, scope, caveats)
    }

    /// Audits the digests of foreign nodes. A confirmed counterexample needs no audit, unless something else is said to hold.
    fn audit_for(
        &self,
        report: &mut Report,
        caveats: &mut Vec<String>,
        watcher: &Watcher,
    ) -> Result<(), Flaw> {
        if report.is_violated() && !report.is_complete() {
            return Ok(());
        }
        let audited = self.audit_digests(watcher, &report.progress);
        if !matches!(audited, Ok(Audited::Needless)) {
            report.progress.elapsed = report.progress.elapsed.max(watcher.elapsed());
        }
        match audited? {
            Audited::Needless => {}
            Audited::Complete(summary) => caveats.push(summary),
            Audited::Cut(cut) => {
                doubt(report);
                report.cut = report.cut.or(Some(cut));
                caveats.push(format!("the audit of the digests is incomplete ({cut})"));
            }
        }
        Ok(())
    }

    /// The report without traces.
    fn report(&self, exploration: &Exploration<Action>) -> Report {
        let Exploration { progress, cut, ref found, table_bytes } = *exploration;
        let claims = self.claims().iter().enumerate().filter(|(index, _)| self.asks(*index));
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
            symmetry: self.settings.is_symmetric,
            table_bytes,
            properties: properties.collect(),
            transitions_uncovered: self.uncovered(),
        }
    }

    /// Replays the way to a state that decides a property, without symmetry. Returns the trace of a counterexample.
    ///
    /// # Errors
    /// A flaw if the way is not possible, or decides nothing.
    pub(crate) fn confirm(
        &self,
        index: usize,
        way: &[Action],
        searched: Searched,
    ) -> Result<Option<Trace>, Flaw> {
        let (claim, is_reduced) =
            (self.claims()[index], self.settings.is_symmetric && searched != Searched::AtRandom);
        if claim.is_witness() && !is_reduced {
            return self.rehearse(way).map(|()| None);
        }
        let is_true = |state: &State| match claim.about {
            About::Steps => self.is_true(index, state),
            About::States | About::Recovery | About::Witness => {
                self.evaluate(index, self.tables.nodes.get(state.nodes), &state.network) == Ok(true)
            }
        };
        let run = match is_reduced && searched != Searched::Reduced {
            true => self.concrete(way),
            false => self.follow(way).map(|end| (way.to_vec(), end)),
        };
        let Some((mut actions, end)) = run.filter(|(_, end)| is_true(end) == claim.is_witness()) else {
            let cause = format!("the run that decides {} is not confirmed when it is replayed", claim.name);
            return Err(match is_reduced {
                true => Flaw::of_symmetry(format!("{cause} with the nodes' own names")),
                false => {
                    Flaw::of_declaration(format!("{cause}: does the property always give the same answer?"))
                }
            });
        };
        if claim.is_witness() {
            let commutes = self.witness_commutes(index, self.tables.nodes.get(end.nodes), &end.network);
            return commutes.map(|()| None).map_err(Flaw::of_symmetry);
        }
        if searched != Searched::Shortest {
            actions = self.shrink(actions, |state| !is_true(state));
        }
        self.rehearse(&actions)?;
        Ok(Some(self.counterexample(index, &actions)))
    }

    /// Reports a flaw as a violated property.
    fn blame(&self, report: &mut Report, flaw: &Flaw) {
        doubt(report);
        report.cut = Some(Cut::Found);
        let (name, status, trace) = (flaw.property, Status::Violated, Some(flaw.trace(self)));
        match report.properties.iter_mut().find(|property| property.name == name) {
            Some(property) => (property.status, property.trace) = (status, trace),
            None => report.properties.push(PropertyReport { name, is_witness: false, status, trace }),
        }
    }

    /// The caveats of every kind of check.
    pub(crate) fn caveats(&self, progress: &Progress, cut: Option<Cut>, watcher: &Watcher) -> Vec<String> {
        let mut caveats = self.settings.replaced.clone();
        caveats.extend(self.behaviour.caveats());
        caveats.extend(self.digest_caveat());
        if self.beginning().as_ref().is_ok_and(|beginning| beginning.has_used_messages) {
            caveats.push(
                "each message of the prologue arrived once, and never again; repeat_prologue() lifts this"
                    .into(),
            );
        }
        if self.tables.has_merged.load(Ordering::Relaxed) {
            let (copies, more) = (self.settings.copies, u16::from(self.settings.copies) + 1);
            caveats.push(format!(
                "more equal messages were sent than can be in flight ({copies}), and the others never arrived; \
                 copies({more}) allows one more"
            ));
        }
        caveats.extend(self.overflow().into_iter().chain(self.held_back_time()));
        caveats.extend(self.limits_met());
        if matches!(cut, Some(Cut::Time | Cut::Memory | Cut::Interrupt)) {
            caveats.extend(watcher.hint());
        }
        caveats.extend(collision_caveat(progress).filter(|_| cut.is_none()));
        caveats
    }

    /// What the user has declared, but a check of safety does not look at.
    fn unchecked(&self, limits: &Limits) -> impl Iterator<Item = String> {
        let goals: Vec<_> = self.settings.goals.iter().map(|(name, _)| *name).collect();
        let goals = (!goals.is_empty() && self.settings.only.is_none())
            .then(|| format!("{GOALS_UNCHECKED} ({}); verify_liveness() does that", goals.join(", ")));
        let until = limits.until.and_then(|name| self.unknown_property(name));
        goals.into_iter().chain(until.map(|cause| format!("Limits::until never ends the search: {cause}")))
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
