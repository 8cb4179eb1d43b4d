//! Judges what applications and operators see. It knows nothing of the machines or the host.
//!
//! [`Law`] lists the properties. `TokensGrow` demands that each holder has a higher token than the one before. `JobsAreKept`
//! also compares the states of jobs with their results. `Progress` also demands that a replacement takes part, and that jobs
//! get done although one contractor is busy for good.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use tokio::time::Instant;

use crate::telemetry::Telemetry;

/// What all leaders hold. Each job is a resource, too.
pub(crate) const LEAD: &str = "the lead";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Law {
    /// What work returns or throws after its lease has ended is discarded.
    OnlyLeasedWorkCounts,
    /// A holder's last action, up to a quarter of a lease late, comes before its successor's first.
    OneHolder,
    TokensGrow,
    /// No lease outlasts a long suspend, a resignation, a call of `lead` or a shutdown.
    LeasesEnd,
    /// No member stops because of another process.
    StrangersAreHarmless,
    /// The manager's answers are those of a durable map in which each job gets one result.
    JobsAreKept,
    /// After the last fault, a leader stays and all jobs get done.
    Progress,
    /// The same, where nobody has ever held a lease on slow links.
    SlowLinksWork,
    /// A start or a call fails only with the fault of its own disk.
    StartsAgain,
    /// Each election and each cancellation has a log line and is counted, and a job fails only by a panic or its limit.
    NothingIsSilent,
    /// All watches name the same voter for a token, and no other voter gets its lease.
    WatchesAgree,
}

#[derive(PartialEq, Debug, Default)]
pub(crate) struct Verdict {
    /// The first violation of each law.
    pub(crate) broken: BTreeMap<Law, String>,
    /// How often each kind of event has happened. These are the witnesses of the laws.
    pub(crate) seen: BTreeMap<&'static str, u64>,
    pub(crate) story: Vec<String>,
}

/// An application under one lease.
#[derive(Clone, Debug)]
pub(crate) struct Holder {
    /// Holders are numbered from 1, in the order in which they began.
    number: u64,
    resource: String,
    token: u64,
}

#[derive(Default)]
pub(crate) struct Judge {
    verdict: Verdict,
    events: Vec<(Instant, String)>,
    holders: u64,
    /// The leases of the holders up to this number have surely ended.
    expired: u64,
    latest: BTreeMap<String, Holder>,
    elected: BTreeSet<u64>,
    cancelled: BTreeSet<u64>,
    /// The voter that has won each token.
    winners: BTreeMap<u64, usize>,
}

impl Judge {
    pub(crate) fn see(&mut self, event: &'static str, details: impl Display) {
        *self.verdict.seen.entry(event).or_default() += 1;
        self.events.push((Instant::now(), format!("{event}: {details}")));
    }

    pub(crate) fn require(&mut self, law: Law, holds: bool, problem: impl Display) {
        if !holds && !self.verdict.broken.contains_key(&law) {
            self.events.push((Instant::now(), format!("{law:?} IS BROKEN: {problem}")));
            self.verdict.broken.insert(law, problem.to_string());
        }
    }

    pub(crate) fn has_seen_a_holder(&self) -> bool {
        self.holders > 0
    }

    pub(crate) fn begin(&mut self, computer: usize, resource: &str, token: u64) -> Holder {
        self.holders += 1;
        let holder = Holder { number: self.holders, resource: resource.into(), token };
        let previous = self.latest.insert(resource.into(), holder.clone()).map(|previous| previous.token);
        let event = if previous.is_some() { "a successor begins" } else { "a first holder begins" };
        self.see(event, format_args!("{resource:.20}, token {token}, computer {computer}"));
        let previous = previous.unwrap_or_default();
        self.require(
            Law::TokensGrow,
            token > previous,
            format_args!("token {token} follows token {previous}"),
        );
        self.elected.extend((resource == LEAD).then_some(token));
        holder
    }

    /// The token of the latest holder.
    pub(crate) fn latest_token(&self, resource: &str) -> u64 {
        self.latest.get(resource).map_or(0, |holder| holder.token)
    }

    pub(crate) fn name_winner(&mut self, token: u64, voter: usize) {
        let first = *self.winners.entry(token).or_insert(voter);
        self.require(
            Law::WatchesAgree,
            first == voter,
            format_args!("voters {first} and {voter} have token {token}"),
        );
    }

    pub(crate) fn act(&mut self, Holder { number, resource, token }: &Holder) {
        self.require(
            Law::LeasesEnd,
            *number > self.expired,
            format_args!("token {token} outlasts a suspend"),
        );
        let is_latest = self.latest[resource].number == *number;
        self.require(
            Law::OneHolder,
            is_latest,
            format_args!("token {token} acts on {resource:.20} after its successor"),
        );
    }

    /// All computers were suspended for longer than any lease and its quarter.
    pub(crate) fn expire_all(&mut self) {
        if self.holders > self.expired {
            self.see("a long suspend follows a new lease", self.holders);
        }
        self.expired = self.holders;
    }

    pub(crate) fn cancel(&mut self, Holder { resource, token, .. }: &Holder) {
        self.see("work is dropped", format_args!("token {token}"));
        self.cancelled.extend((resource != LEAD).then_some(token));
    }

    pub(crate) fn conclude(mut self, begin: Instant, telemetry: Telemetry) -> Verdict {
        for (word, counter, tokens) in [
            ("elected", "althing_election_leases_total", self.elected.clone()),
            ("cancelled", "althing_jobs_cancelled_total", self.cancelled.clone()),
        ] {
            for token in &tokens {
                let field = format!("token={token} ");
                let is_logged =
                    telemetry.lines.iter().any(|(_, line)| line.contains(word) && line.contains(&field));
                self.require(
                    Law::NothingIsSilent,
                    is_logged,
                    format_args!("no log line says that token {token} was {word}"),
                );
            }
            let is_counted = telemetry.counter(counter) >= tokens.len() as u64;
            self.require(
                Law::NothingIsSilent,
                is_counted,
                format_args!("{counter} is below {}", tokens.len()),
            );
        }
        self.events
            .extend(telemetry.lines.into_iter().map(|(time, line)| (time, format!("    log: {line}"))));
        self.events.sort_by_key(|(time, _)| *time);
        let story = self
            .events
            .iter()
            .map(|(time, event)| format!("{:>10.3} s  {event}", (*time - begin).as_secs_f64()));
        Verdict { story: story.collect(), ..self.verdict }
    }
}
