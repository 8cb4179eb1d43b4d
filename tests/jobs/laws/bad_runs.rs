//! Each law can fail: the judges get made-up runs of a bad scheduler, and must name the law that it breaks.

use althing::contract_net::jobs::JobState;

use super::backlog;
use super::failures::judge_failures;
use super::judge::{Breaches, Law, judge};
use super::large_teams::judge_idle_team;
use super::run::{Event, Record};
use super::workload::{Departure, Pricing, Workload};
use crate::net::Seen;

/// A run that begins with an idle team, in which a lower number bids less.
struct BadRun {
    workload: Workload,
    record: Record,
}

impl BadRun {
    fn new(contractors: u64, jobs: usize) -> Self {
        let mut workload = backlog(contractors, 1, Pricing::Fixed, 5);
        workload.jobs.truncate(jobs);

        let team = (1..).zip(&workload.contractors);
        let joins = team.map(|(node, &contractor)| (0, Event::Joined { node, contractor }));
        let record = Record { events: joins.collect(), states: vec![JobState::Done; jobs] };
        Self { workload, record }
    }

    fn add(&mut self, time: u64, event: Event) {
        self.record.events.push((time, event));
    }

    fn see(&mut self, time: u64, node: usize, job: usize, what: Seen) {
        self.add(time, Event::Seen { node, job, what });
    }

    /// The contractor starts the job, and at once asks for a retry.
    fn fail(&mut self, time: u64, node: usize, job: usize) {
        self.see(time, node, job, Seen::Start);
        self.add(time, Event::AskedForRetry { node, job });
    }

    /// The job is submitted, and the contractor does it at once.
    fn complete(&mut self, time: u64, node: usize, job: usize) {
        self.add(time, Event::Submitted { job });
        self.see(time, node, job, Seen::Start);
        self.see(time + 1, node, job, Seen::End);
    }

    #[track_caller]
    fn assert_breaks(&self, judge: fn(&Workload, &Record) -> Breaches, law: Law) {
        let breaches = judge(&self.workload, &self.record);
        assert!(breaches.contains_key(&law), "the judge finds only {breaches:?}");
    }
}

#[test]
fn a_job_waits_for_an_idle_contractor() {
    let mut run = BadRun::new(1, 1);
    run.add(100, Event::Submitted { job: 0 });
    run.see(1_000, 1, 0, Seen::Start);
    run.assert_breaks(judge, Law::NobodyIdles);
}

#[test]
fn the_higher_bid_wins() {
    let mut run = BadRun::new(2, 1);
    run.add(100, Event::Submitted { job: 0 });
    run.see(100, 2, 0, Seen::Start);
    run.see(200, 2, 0, Seen::End);
    run.assert_breaks(judge, Law::LowestBidWins);
}

#[test]
fn a_contractor_starts_a_job_on_which_it_would_pass() {
    let mut run = BadRun::new(1, 1);
    run.workload.jobs[0].kind = 1;
    run.complete(100, 1, 0);
    run.assert_breaks(judge, Law::BidsAreTrue);
}

#[test]
fn a_harmless_job_never_ends() {
    let mut run = BadRun::new(1, 1);
    run.record.states[0] = JobState::Waiting;
    run.assert_breaks(judge, Law::OnlyPoisonFails);
}

#[test]
fn the_backlog_overtakes_the_job_of_a_dead_contractor() {
    let mut run = BadRun::new(2, 200);
    run.add(100, Event::Submitted { job: 0 });
    run.see(100, 1, 0, Seen::Start);
    run.add(101, Event::Departed { node: 1, how: Departure::Dies });
    for job in 1..200 {
        run.complete(2_000 + 2 * job as u64, 2, job);
    }
    run.assert_breaks(judge, Law::LostJobsKeepTheirPlace);
}

#[test]
fn one_job_takes_hundreds_of_bids() {
    let mut run = BadRun::new(4, 1);
    for _ in 0..500 {
        run.see(100, 1, 0, Seen::Bid);
    }
    run.complete(100, 1, 0);
    run.assert_breaks(judge, Law::CostIsBounded);
    run.assert_breaks(judge_idle_team, Law::OffersAreFew);
}

#[test]
fn a_failing_job_keeps_starting_before_another() {
    let mut run = BadRun::new(1, 2);
    run.add(100, Event::Submitted { job: 1 });
    for time in 101..105 {
        run.fail(time, 1, 0);
    }
    run.see(105, 1, 1, Seen::Start);
    run.assert_breaks(judge_failures, Law::FailuresBlockNobody);
}

#[test]
fn a_job_keeps_returning_to_the_contractor_that_fails_it() {
    let mut run = BadRun::new(2, 1);
    for time in 1_000..1_003 {
        run.fail(time, 1, 0);
    }
    run.assert_breaks(judge_failures, Law::RetriesMoveOn);
}

#[test]
fn a_retry_waits_for_an_idle_contractor() {
    let mut run = BadRun::new(2, 1);
    run.fail(100, 1, 0);
    run.see(2_000, 2, 0, Seen::Start);
    run.assert_breaks(judge_failures, Law::OnlyDeathsKeepJobsApart);
}

#[test]
fn a_retry_starts_before_its_delay_has_passed() {
    let mut run = BadRun::new(2, 1);
    run.workload.failures.retry_millis = 500;
    run.fail(100, 1, 0);
    run.see(599, 2, 0, Seen::Start);
    run.assert_breaks(judge_failures, Law::DelaysAreKept);
}

#[test]
fn a_large_team_asks_only_its_most_expensive_contractor() {
    let mut run = BadRun::new(20, 2);
    for (job, time) in [(0, 100), (1, 150)] {
        run.see(time, 20, job, Seen::Bid);
        run.complete(time, 20, job);
    }
    run.assert_breaks(judge_idle_team, Law::BidsCount);
    run.assert_breaks(judge_idle_team, Law::AllTakeTurns);
}
