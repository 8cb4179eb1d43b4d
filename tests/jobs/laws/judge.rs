//! Judges a run by what its users have seen. It knows what each contractor would bid, and nothing of the scheduler.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use althing::contract_net::jobs::JobState;

use super::run::{Event, Record};
use super::workload::{
    BYTES_PER_MILLI, Contractor, DEFAULT_BROADCAST_LIMIT, Departure, LARGE_BYTES, Pricing, Workload,
};
use crate::net::Seen;

/// The "few round trips" of the laws.
const ROUND_TRIPS: u64 = 8;
/// A prefetched job may wait this long for the short jobs before it and for being given back.
const PREFETCH_MILLIS: u64 = 30;
/// Auctions wait for a silent contractor for at most a fifth of a lease.
const SILENCE_MILLIS: u64 = 200;
/// The job of a dead contractor is due after one and a half leases, and a backoff that doubles from a quarter of a lease.
const EXPIRY_MILLIS: u64 = 1_500;
const BACKOFF_MILLIS: u64 = 250;
/// On average, the contractors may be asked again this often about one job.
const REBIDS_PER_JOB: usize = 18;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Law {
    /// No job waits while a connected contractor with room would bid for it, beyond a few round trips.
    NobodyIdles,
    /// In a team within the broadcast limit, no contractor with room would do a job for less than its winner.
    LowestBidWins,
    /// No contractor starts a job on which it would pass.
    BidsAreTrue,
    /// Each job gets its result, unless it is the one that kills its contractors.
    OnlyPoisonFails,
    /// The job of a dead contractor is not overtaken by the backlog, unless it was lost before.
    LostJobsKeepTheirPlace,
    /// The bids and transfers for a job have a bound that does not grow with the backlog or with a team beyond the broadcast limit.
    CostIsBounded,
    /// A failing job cannot keep other jobs from running.
    FailuresBlockNobody,
    /// In a team within the broadcast limit, if a contractor has failed a job twice, the manager prefers any other that has room and has not failed it.
    RetriesMoveOn,
    /// Unless a contractor has died, no retry waits beside a contractor that has room and has not failed at it.
    OnlyDeathsKeepJobsApart,
    /// No retry starts before its delay has passed, even if the manager restarts.
    DelaysAreKept,
    /// If an idle team takes turns, the mean winning bid is closer to the best of four bids than to a random one.
    BidsCount,
    /// If an idle team takes turns and half of it passes, a job has at most 12 offers on average, whatever the size of the team.
    OffersAreFew,
    /// If an idle team takes turns, all contractors are asked about equally often.
    AllTakeTurns,
}

/// The first breach of each law.
pub(super) type Breaches = BTreeMap<Law, String>;

struct Judge<'a> {
    workload: &'a Workload,
    now: u64,
    round_trip: u64,
    /// Those that have not departed.
    members: BTreeMap<usize, Member>,
    /// Each job that has been submitted and does not run, with the time from which it is due.
    waiting: BTreeMap<usize, u64>,
    deaths: BTreeMap<usize, u32>,
    /// How many later jobs have started since each lost job was due.
    overtaken: BTreeMap<usize, usize>,
    vanished_at: Option<u64>,
    /// The jobs that a contractor had bid for when it died. Each may have lost an attempt.
    in_doubt: BTreeSet<usize>,
    /// The time of each start by a contractor whose bids depend on its load.
    rebids: Vec<u64>,
    starts: Vec<u64>,
    /// The time, the contractor and the job of each end.
    ends: Vec<(u64, usize, usize)>,
    /// The time, the contractor and the job of the starts that `LowestBidWins` has yet to judge.
    recent_starts: VecDeque<(u64, usize, usize)>,
    breaches: Breaches,
}

struct Member {
    contractor: Contractor,
    jobs: BTreeSet<usize>,
    /// The jobs that it has bid for, and that nobody has started since.
    bids: BTreeSet<usize>,
    /// Each load that it has had, and from when.
    loads: Vec<(u64, usize)>,
    /// How often it has passed since its load last changed.
    passes: u64,
}

pub(super) fn judge(workload: &Workload, record: &Record) -> Breaches {
    let transfer = if workload.has_large_tasks() { LARGE_BYTES as u64 / BYTES_PER_MILLI } else { 0 };
    let mut judge = Judge {
        workload,
        now: 0,
        round_trip: 2 * workload.delay + transfer,
        members: BTreeMap::new(),
        waiting: BTreeMap::new(),
        deaths: BTreeMap::new(),
        overtaken: BTreeMap::new(),
        vanished_at: None,
        in_doubt: BTreeSet::new(),
        rebids: Vec::new(),
        starts: Vec::new(),
        ends: Vec::new(),
        recent_starts: VecDeque::new(),
        breaches: Breaches::new(),
    };
    let few = judge.few_round_trips();
    for &(time, event) in &record.events {
        if std::mem::replace(&mut judge.now, time) < time {
            judge.nobody_idles();
            // Awards to the others may have been on their way.
            while let Some((start, node, job)) =
                judge.recent_starts.pop_front_if(|(start, ..)| *start + few < time)
            {
                judge.lowest_bid_wins(start, node, job);
            }
        }
        judge.follow(event);
    }
    for (job, state) in record.states.iter().enumerate() {
        // A job that has been on a dying contractor each time has used up its limit fairly.
        let has_bad_luck = workload.jobs.iter().all(|job| !job.is_poison) && *state == JobState::Abandoned;
        if (*state == JobState::Done) == workload.jobs[job].is_poison && !has_bad_luck {
            judge.breach(Law::OnlyPoisonFails, format!("job {job} ends as {state:?}"));
        }
    }
    judge.cost_is_bounded(record);
    judge.breaches
}

impl Judge<'_> {
    fn follow(&mut self, event: Event) {
        match event {
            Event::Submitted { job } => drop(self.waiting.insert(job, self.now)),
            Event::Joined { node, contractor } => {
                let loads = vec![(self.now, 0)];
                self.members.insert(
                    node,
                    Member { contractor, jobs: BTreeSet::new(), bids: BTreeSet::new(), loads, passes: 0 },
                );
            }
            Event::Departed { node, how } => self.depart(node, how),
            Event::AskedForRetry { .. } | Event::ManagerRestarted => {
                unreachable!("`judge_failures` judges such runs")
            }
            Event::Seen { node, job, what } => {
                if what == Seen::Start {
                    self.judge_start(node, job);
                }
                self.ends.extend((what == Seen::End).then_some((self.now, node, job)));
                let Some(member) = self.members.get_mut(&node) else { return };
                match what {
                    Seen::Bid => _ = member.bids.insert(job),
                    Seen::Pass => member.passes += 1,
                    Seen::Start => _ = member.jobs.insert(job),
                    Seen::End => _ = member.jobs.remove(&job),
                }
                if let Seen::Start | Seen::End = what {
                    member.loads.push((self.now, member.jobs.len()));
                    member.passes = 0;
                }
            }
        }
    }

    fn depart(&mut self, node: usize, how: Departure) {
        let Some(member) = self.members.remove(&node).filter(|_| how != Departure::Leaves) else { return };
        self.vanished_at = (how == Departure::Vanishes).then_some(self.now).or(self.vanished_at);
        // Its latest results may not have reached the manager.
        let unreported = self.ends.iter().rev().take_while(|(end, ..)| end + self.round_trip >= self.now);
        self.in_doubt.extend(unreported.filter(|(_, holder, _)| *holder == node).map(|(.., job)| job));
        // It may have had awards that nobody has seen: in its queue, or on their way to it.
        for job in member.bids {
            self.in_doubt.insert(job);
            self.waiting
                .entry(job)
                .and_modify(|due| *due = (*due).max(self.now + EXPIRY_MILLIS + 16 * BACKOFF_MILLIS));
        }
        for job in member.jobs {
            let deaths = self.deaths.entry(job).or_default();
            let doublings = if self.in_doubt.contains(&job) { 4 } else { *deaths };
            *deaths += 1;
            if self.workload.jobs[job].limit.is_none_or(|limit| *deaths < limit.get()) {
                self.waiting.insert(job, self.now + EXPIRY_MILLIS + (BACKOFF_MILLIS << doublings));
                self.overtaken.extend((*deaths == 1).then_some((job, 0)));
            }
        }
    }

    fn judge_start(&mut self, node: usize, job: usize) {
        self.starts.push(self.now);
        self.waiting.remove(&job);
        self.overtaken.remove(&job);
        self.members.values_mut().for_each(|member| _ = member.bids.remove(&job));
        let Some(winner) = self.members.get(&node) else { return };
        if winner.contractor.pricing != Pricing::Fixed {
            self.rebids.push(self.now);
        }
        match winner.contractor.bid(&self.workload.jobs[job], winner.jobs.len()) {
            Some(_) => self.recent_starts.push_back((self.now, node, job)),
            None => self.breach(
                Law::BidsAreTrue,
                format!("contractor {node} starts job {job}, on which it would pass"),
            ),
        }
        self.lost_jobs_keep_their_place(job);
    }

    fn few_round_trips(&self) -> u64 {
        ROUND_TRIPS * self.round_trip + if self.workload.prefetches { PREFETCH_MILLIS } else { 0 }
    }

    /// Whether only a raised broadcast limit lets the whole team bid, and some bids depend on the load. Each award then
    /// outdates many bids, so the laws allow two round trips for each award, and three bids from each contractor.
    fn is_crowd_that_bids_by_load(&self) -> bool {
        let contractors = &self.workload.contractors;
        let raised_sizes = DEFAULT_BROADCAST_LIMIT + 1..=self.workload.largest_small_team();
        let bids_by_load = contractors.iter().any(|contractor| contractor.pricing != Pricing::Fixed);
        bids_by_load && raised_sizes.contains(&contractors.len())
    }

    /// Such a job may be kept away from another of its kind, to protect a last attempt.
    fn may_be_lost(&self, job: usize) -> bool {
        self.deaths.contains_key(&job) || self.in_doubt.contains(&job)
    }

    fn nobody_idles(&mut self) {
        let round_trips_per_rebid = if self.is_crowd_that_bids_by_load() { 2 } else { 1 };
        let idler = self.members.iter().find_map(|(node, member)| {
            let &(changed_at, load) = member.loads.last().filter(|(_, load)| *load < member.contractor.capacity as usize)?;
            // It can pass on a window of at least 16 small jobs in each round trip, or on one large job.
            let passing = member.passes * self.round_trip / if self.workload.has_large_tasks() { 1 } else { 16 };
            let is_overdue = |due: u64| {
                let since = due.max(changed_at);
                // A contractor that has vanished may be asked until its lease has expired.
                let is_awaited = self.vanished_at.is_some_and(|time| since < time + EXPIRY_MILLIS);
                let since = since + if is_awaited { SILENCE_MILLIS } else { 0 };
                // Cheaper contractors may win first: at least eight jobs in a round trip, or one if they bid by load.
                let count = |times: &[u64]| (times.len() - times.partition_point(|time| *time < since)) as u64;
                let rivals = (count(&self.starts) / 8 + round_trips_per_rebid * count(&self.rebids)) * self.round_trip;
                self.now > since + self.few_round_trips() + passing + rivals
            };
            let wants = |job: usize| {
                let is_kept_apart = self.may_be_lost(job) && member.jobs.iter().any(|other| self.may_be_lost(*other));
                member.contractor.bid(&self.workload.jobs[job], load).is_some() && !is_kept_apart
            };
            let (job, due) = (self.now > changed_at + self.few_round_trips()).then(|| self.waiting.iter().find(|(job, due)| wants(**job) && is_overdue(**due)))??;
            Some(format!("job {job} has waited since {due} ms, and contractor {node} has had room since {changed_at} ms"))
        });
        idler.into_iter().for_each(|text| self.breach(Law::NobodyIdles, text));
    }

    /// Nobody can know a load sooner than its message arrives. So this compares the winner's best bid around that time with what
    /// the others would bid if all their jobs around that time ran at once.
    fn lowest_bid_wins(&mut self, start: u64, node: usize, job: usize) {
        if self.workload.contractors.len() > self.workload.largest_small_team()
            || self.workload.has_large_tasks()
            || self.may_be_lost(job)
        {
            return;
        }
        let plan = &self.workload.jobs[job];
        // A bid is not renewed when the load falls. With a raised broadcast limit, it can stay stale while its job waits.
        let asked_at = if self.is_crowd_that_bids_by_load() { plan.submitted_at } else { start };
        let since = asked_at.saturating_sub(self.few_round_trips());
        let loads = |member: &'_ Member| {
            let first = member.loads.partition_point(|(time, _)| *time < since).checked_sub(1)?;
            let loads = &member.loads[first..];
            let starts = loads.windows(2).filter(|pair| pair[0].1 < pair[1].1).count();
            Some((loads.iter().map(|(_, load)| *load).min()?, loads[0].1 + starts))
        };
        let Some(winner) = self.members.get(&node) else { return };
        let price = winner.contractor.bid(plan, loads(winner).map_or(0, |(lowest, _)| lowest));
        let cheaper = self.members.iter().find(|(_, rival)| {
            let load = loads(rival)
                .map(|(_, highest)| highest)
                .filter(|load| *load < rival.contractor.capacity as usize);
            let bid = load.and_then(|load| rival.contractor.bid(plan, load));
            // In a backlog, one that has just won may miss some auctions while it prices its next job.
            let has_just_won = || {
                rival
                    .loads
                    .windows(2)
                    .any(|pair| pair[0].1 < pair[1].1 && pair[1].0.abs_diff(start) <= 3 * self.round_trip)
            };
            let is_excused =
                || has_just_won() && rival.contractor.pricing != Pricing::Fixed && self.is_backlog_at(start);
            bid.is_some() && bid < price && !is_excused()
        });
        if let Some((rival, _)) = cheaper {
            self.breach(
                Law::LowestBidWins,
                format!("contractor {node} wins job {job}, but {rival} would do it for less"),
            );
        }
    }

    /// Whether there were about as many unfinished jobs as the team can run at once.
    fn is_backlog_at(&self, time: u64) -> bool {
        let submitted = self.workload.jobs.partition_point(|job| job.submitted_at <= time);
        let ended = self.ends.partition_point(|(end, ..)| *end + 2 * self.round_trip < time);
        submitted - ended
            >= self.members.values().map(|member| member.contractor.capacity as usize).sum::<usize>() / 2
    }

    /// Each contractor may first start the jobs that it has bid for ahead, and it can leave a job to a cheaper one for 128 places.
    fn lost_jobs_keep_their_place(&mut self, started: usize) {
        let slots: usize = self.members.values().map(|member| member.contractor.capacity as usize + 8).sum();
        let is_uniform = self
            .members
            .values()
            .all(|member| member.contractor.factor(&self.workload.jobs[started]) == Some(1));
        for (job, count) in self.overtaken.range_mut(..started).filter(|_| is_uniform) {
            let is_last_attempt =
                self.workload.jobs[*job].limit.is_some_and(|limit| self.deaths[job] + 1 >= limit.get());
            *count += usize::from(self.waiting[job] < self.now && !is_last_attempt);
        }
        if let Some((job, count)) = self.overtaken.iter().find(|(_, count)| **count > slots + 128) {
            self.breach(
                Law::LostJobsKeepTheirPlace,
                format!("{count} later jobs have started before job {job}"),
            );
        }
    }

    /// Passes are not counted: only a question can show that a contractor does not want a job.
    fn cost_is_bounded(&mut self, record: &Record) {
        let count = |chosen| {
            record
                .events
                .iter()
                .filter(|(_, event)| matches!(event, Event::Seen { what, .. } if *what == chosen))
                .count()
        };
        let team = self.workload.contractors.len().min(self.workload.largest_small_team());
        let slots: usize =
            self.workload.contractors.iter().map(|contractor| contractor.capacity as usize).sum();
        let (bids, starts) = (count(Seen::Bid), count(Seen::Start));
        // Each contractor bids once, and some of them again. In each wave, the first window may be in vain.
        let rebids = if self.is_crowd_that_bids_by_load() { 2 * team } else { REBIDS_PER_JOB };
        if bids > starts * (team + rebids) + 3 * 32 * slots {
            self.breach(Law::CostIsBounded, format!("{starts} starts have taken {bids} bids"));
        }
    }

    fn breach(&mut self, law: Law, text: String) {
        self.breaches.entry(law).or_insert(format!("at {} ms, {text}", self.now));
    }
}
