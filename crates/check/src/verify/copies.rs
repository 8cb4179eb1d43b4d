//! Chooses the limit on equal messages in flight, if the user has stated none.
//!
//! A search needs such a limit to end, and drops the messages beyond it. So it begins with a low one, which finds most bugs in
//! few states. If it has dropped a message, and its verdict could depend on that, the limit is doubled and the search repeated.
//!
//! That cannot end if a node sends the same message for ever. The sign is a run that returns to the same nodes, faults and
//! budgets with more messages in flight (Karp and Miller, 1969). No step needs a message to be absent, so that part of the run
//! can be repeated without end. The check then fails, and shows it.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use crate::base::claim::NO_DEADLOCK;
use crate::base::limits::{Cut, Limits};
use crate::base::panics::catch;
use crate::faults::network::MAX_COPIES;
use crate::record;
use crate::search::towards::towards;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::flaw::{DECLARATION, Flaw};
use crate::space::opening::REWIND;
use crate::space::settings::Settings;
use crate::space::state::State;
use crate::trace::{Trace, describe_event};
use crate::verify::blame;
use crate::verify::findings::Findings;
use crate::verify::report::{Report, Status};

const FIRST_LIMIT: u8 = 2;
/// The runs of foreign nodes without a digest end anyway, and each search of them is slow.
const FIRST_LIMIT_WITH_PASTS: u8 = 8;

/// Nodes that answer each other for ever can also multiply their messages for ever, so they get no higher limit than this.
const LAST_LIMIT_WITH_ENDLESS_REPLIES: u8 = 4;

/// The search for an endless run is not reduced, so it gives up after this many states. The limit is then raised.
const MAX_STATES: usize = 1_000_000;

const ADVICE: &str = "state a limit, such as copies(2), beyond which equal messages never arrive; or bound the timers \
                      and inputs with budget() or environment()";

/// The report of a search that a limit on copies can mislead.
pub(crate) trait Verdict {
    /// Whether a dropped message could have changed it.
    fn needs_all_messages(&self) -> bool;
    fn cut(&self) -> Option<Cut>;
    fn elapsed(&mut self) -> &mut Duration;
}

impl Verdict for Report {
    /// To other invariants, a dropped message looks like one that is still on its way. So their violations are real.
    fn needs_all_messages(&self) -> bool {
        self.cut.is_none() && !self.is_violated() || self.violates_only(NO_DEADLOCK)
    }

    fn cut(&self) -> Option<Cut> {
        self.cut
    }

    fn elapsed(&mut self) -> &mut Duration {
        &mut self.progress.elapsed
    }
}

/// Runs a check of the invariants with as many copies as it needs.
///
/// # Errors
/// Those of `check`.
pub(crate) fn with_enough<E>(
    space: &Space,
    limits: &Limits,
    check: impl Fn(&Space, &Limits) -> Result<Findings, E>,
) -> Result<Findings, E> {
    if !space.settings.counts_copies() {
        return check(space, limits);
    }

    let (mut findings, endless) = raising(space, limits, check)?;
    if let Some(trace) = endless {
        // A deadlock may rest on a dropped message.
        for property in findings.report.properties.iter_mut().filter(|property| property.name == NO_DEADLOCK)
        {
            property.status = Status::Unknown;
            property.trace = None;
        }
        findings.drop_caveats(CaveatKind::Copies);
        blame(&mut findings.report, DECLARATION, trace);
    }
    Ok(findings)
}

/// Repeats a check with higher limits until its verdict needs no more. If that cannot end, it also returns a trace that says why.
///
/// # Errors
/// Those of `check`.
pub(crate) fn raising<R: Verdict, E>(
    declared: &Space,
    limits: &Limits,
    check: impl Fn(&Space, &Limits) -> Result<Findings<R>, E>,
) -> Result<(Findings<R>, Option<Trace>), E> {
    if !declared.settings.raises_copies {
        return Ok((check(declared, limits)?, None));
    }

    let start = Instant::now();
    let first = first_limit(&declared.settings);
    let mut limit = first;
    loop {
        let space = declared.variant(declared.settings.with_copies(limit), declared.behaviour.anew());
        let mut findings = check(&space, &limits.after(start.elapsed()))?;
        let elapsed = findings.report.elapsed();
        *elapsed = start.elapsed().max(*elapsed);
        findings.scope.limits_copies = findings.has_caveat(CaveatKind::Copies);

        if limit > first && matches!(findings.cut(), Some(Cut::Time | Cut::Memory | Cut::Interrupt)) {
            let text =
                format!("the search had raised its limit on equal messages in flight to {limit}; {ADVICE}");
            findings.caveats.push(Caveat::new(CaveatKind::Incomplete, text));
        }
        if !is_too_low(&findings) {
            return Ok((findings, None));
        }
        match raise(&space, &findings, &limits.after(start.elapsed())) {
            Ok(higher) => limit = higher,
            Err(trace) => return Ok((findings, Some(*trace))),
        }
    }
}

pub(crate) fn first_limit(settings: &Settings) -> u8 {
    if settings.is_by_past { FIRST_LIMIT_WITH_PASTS } else { FIRST_LIMIT }
}

/// Whether a search has dropped a message that its verdict may depend on.
pub(crate) fn is_too_low<R: Verdict>(findings: &Findings<R>) -> bool {
    findings.has_caveat(CaveatKind::Copies) && findings.needs_all_messages()
}

/// The next limit, after that of this space was [too low](is_too_low).
///
/// # Errors
/// A trace that says why no limit is enough.
pub(crate) fn raise<R>(space: &Space, findings: &Findings<R>, limits: &Limits) -> Result<u8, Box<Trace>> {
    let limit = space.settings.fair_copies;
    let refusal = |space, flaw: Flaw| Box::new(record::flaw(space, &flaw.with(ADVICE)));

    let has_endless_replies = findings.has_caveat(CaveatKind::EndlessReplies);
    if limit == MAX_COPIES || has_endless_replies && limit >= LAST_LIMIT_WITH_ENDLESS_REPLIES {
        let why = if has_endless_replies { ", while the nodes answer each other for ever" } else { "" };
        let cause =
            format!("more than {limit} equal messages can be in flight{why}, so the search cannot end");
        return Err(refusal(space, Flaw::of_declaration(cause)));
    }

    let higher = limit.saturating_mul(2);
    if !space.settings.counts_copies() {
        return Ok(higher);
    }
    let larger = space.variant(space.settings.with_copies(higher), space.behaviour.anew());
    // The next search reports a panic of the user's code.
    match catch(|| endless_run(&larger, limit, limits)) {
        Ok(Some(flaw)) => Err(refusal(&larger, flaw)),
        Ok(None) | Err(_) => Ok(higher),
    }
}

/// Takes the shortest run to more than `limit` equal messages, and looks for a part of it that can be repeated for ever.
fn endless_run(space: &Space, limit: u8, limits: &Limits) -> Option<Flaw> {
    let seen = AtomicUsize::new(0);
    let is_wanted = |state: &State| {
        state.network.iter().any(|copy| space.behaviour.nth(copy) >= u16::from(limit))
            || seen.fetch_add(1, Ordering::Relaxed) > MAX_STATES
    };
    let actions = towards(space, &is_wanted, limits).found.pop()??;

    let mut states = vec![space.initial()];
    for action in &actions {
        states.push(space.apply(states.last()?, *action)?);
    }

    // Only the first action of a run can lead back to before the initial state.
    let first = usize::from(actions.first() == Some(&REWIND));
    let mut parts = (first..states.len()).flat_map(|end| (first..end).map(move |start| (start, end)));
    parts.find_map(|(start, end)| {
        let [before, after] = [&states[start], &states[end]];
        if !after.is_like(before) || !after.network.includes(&before.network) {
            return None;
        }
        let message = after.network.iter().find(|copy| !before.network.contains(*copy))?;

        let steps = if start + 1 == end { format!("step {end}") } else { format!("steps {} to {end}", start + 1) };
        let event = describe_event(&space.behaviour.event(message));
        let cause = format!(
            "equal messages pile up without end, so the search cannot end: {steps} can be repeated for ever, and each \
             time one more {event} to {} is in flight",
            space.node_of(message)
        );
        Some(Flaw::of_declaration(cause).after(actions[..end].to_vec()))
    })
}
