//! Runs a workload on the real machines, and records what their users see.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use althing::NodeId;
use althing::contract_net::jobs::session::Input;
use althing::contract_net::jobs::{JobState, ManagerInput};

use super::workload::{BYTES_PER_MILLI, Contractor, Departure, Workload};
use crate::net::{Net, Seen};

/// A run ends if nothing at all is seen for this long.
const SILENCE_MILLIS: u64 = 100_000;

/// Jobs are numbered from 0, and contractors from 1.
#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    Submitted { job: usize },
    Joined { node: usize, contractor: Contractor },
    Departed { node: usize, how: Departure },
    Seen { node: usize, job: usize, what: Seen },
    AskedForRetry { node: usize, job: usize },
    ManagerRestarted,
}

pub(super) struct Record {
    pub(super) events: Vec<(u64, Event)>,
    /// The final state of each job.
    pub(super) states: Vec<JobState>,
}

struct Run {
    workload: Rc<Workload>,
    net: Net,
    /// By node, without the manager.
    contractors: Rc<RefCell<Vec<Contractor>>>,
    /// By time, and then in order. A contractor gets its node when it joins.
    script: BTreeMap<(u64, usize), Event>,
    scripted: usize,
    events: Vec<(u64, Event)>,
}

pub(super) fn run(workload: &Workload) -> Record {
    let mut run = Run::new(workload);
    for contractor in &workload.contractors {
        run.plan(contractor.joins_at, Event::Joined { node: 0, contractor: *contractor });
    }
    for (job, plan) in workload.jobs.iter().enumerate() {
        run.plan(plan.submitted_at, Event::Submitted { job });
    }
    for time in &workload.failures.manager_restarts {
        run.plan(*time, Event::ManagerRestarted);
    }
    let state = |net: &Net, job: usize| net.manager().state(&job.to_string());
    let mut ended = 0;
    while ended < workload.jobs.len() && run.advance() {
        while matches!(state(&run.net, ended), Some(JobState::Done | JobState::Abandoned)) {
            ended += 1;
        }
    }
    let states =
        (0..workload.jobs.len()).map(|job| state(&run.net, job).unwrap_or(JobState::Waiting)).collect();
    Record { events: run.events, states }
}

impl Run {
    fn new(workload: &Workload) -> Self {
        let workload = Rc::new(workload.clone());
        let contractors = Rc::new(RefCell::new(Vec::<Contractor>::new()));
        // The network asks for the cost of a task, and then for the bid.
        let asked = Rc::new(Cell::new(0));
        let shared = (workload.clone(), contractors.clone(), asked.clone());
        let mut net = Net::with_sessions(0, 1, move |node, task| {
            let (workload, contractors, asked) = &shared;
            asked.set(job_of(task));
            let job = &workload.jobs[asked.get()];
            // A poison job never ends by itself.
            Some(
                if job.is_poison { SILENCE_MILLIS } else { job.millis }
                    * contractors.borrow()[node - 1].factor(job)?,
            )
        });
        let shared = (workload.clone(), contractors.clone());
        net.bid =
            Box::new(move |node, _, load| shared.1.borrow()[node - 1].bid(&shared.0.jobs[asked.get()], load));
        net.bid_millis = |_| 0;
        net.delay = workload.delay;
        net.bytes_per_milli = BYTES_PER_MILLI * if workload.has_large_tasks() { 1 } else { 1_000 };
        net.prefetches = workload.prefetches;
        if let Some(limit) = workload.broadcast_limit {
            net.reconfigure(|config| config.with_broadcast_limit(limit));
        }
        Self { workload, net, contractors, script: BTreeMap::new(), scripted: 0, events: Vec::new() }
    }

    fn plan(&mut self, time: u64, event: Event) {
        self.scripted += 1;
        self.script.insert((time, self.scripted), event);
    }

    /// Goes on to the next moment at which something happens. Returns whether the run should continue.
    fn advance(&mut self) -> bool {
        let planned = self.script.first_key_value().map(|((time, _), _)| *time);
        let Some(next) = planned.into_iter().chain(self.net.next_moment()).min() else { return false };
        self.net.run(next.saturating_sub(self.net.now));
        for (time, node, what, task) in std::mem::take(&mut self.net.seen) {
            let job = job_of(&task);
            self.events.push((time, Event::Seen { node, job, what }));
            let failures = &self.workload.failures;
            if what == Seen::Start && (job < failures.failing_jobs || node <= failures.broken_contractors) {
                self.plan(time + self.workload.jobs[job].millis / 2, Event::AskedForRetry { node, job });
            }
            if what == Seen::Start && self.workload.jobs[job].is_poison {
                let contractor = self.contractors.borrow()[node - 1];
                self.plan(time, Event::Departed { node, how: Departure::Dies });
                self.plan(
                    time + self.workload.failures.replacement_millis,
                    Event::Joined { node: 0, contractor },
                );
            }
        }
        while let Some(entry) = self.script.first_entry().filter(|entry| entry.key().0 <= self.net.now) {
            let event = entry.remove();
            let event = self.perform(event);
            self.events.push((self.net.now, event));
        }
        let is_work = |event: &Event| !matches!(event, Event::Seen { what: Seen::Bid | Seen::Pass, .. });
        let latest = self.events.iter().rfind(|(_, event)| is_work(event)).map_or(0, |(time, _)| *time);
        self.net.now < self.workload.failures.deadline.min(latest + SILENCE_MILLIS)
    }

    fn perform(&mut self, event: Event) -> Event {
        match event {
            Event::Submitted { job } => {
                let plan = self.workload.jobs[job];
                let key = job.to_string().into();
                let task = format!("{job} {}", "x".repeat(plan.bytes)).into();
                self.net.ask(match plan.limit {
                    Some(limit) => ManagerInput::SubmitWithLimit(key, task, limit),
                    None => ManagerInput::Submit(key, task),
                });
            }
            Event::Joined { contractor, .. } => {
                self.contractors.borrow_mut().push(contractor);
                let node = self.net.add(contractor.capacity);
                if let Some((time, how)) = contractor.departure {
                    self.plan(time, Event::Departed { node, how });
                }
                return Event::Joined { node, contractor };
            }
            Event::Departed { node, how: Departure::Leaves } => self.net.tell(node, Input::Leave),
            Event::Departed { node, how } => {
                self.net.dead.insert(node);
                if how == Departure::Dies {
                    self.net.ask(ManagerInput::Disconnected(NodeId::outside(node as u32)));
                }
            }
            Event::AskedForRetry { node, job } => {
                let mut running = self.net.running.extract_if(.., |_, (_, task)| job_of(task) == job);
                let ((_, attempt), _) = running.next().expect("the work still runs");
                let delay = Duration::from_millis(self.workload.failures.retry_millis);
                self.net.tell(node, Input::Retry(attempt, delay));
            }
            Event::ManagerRestarted => self.net.crash(0),
            Event::Seen { .. } => {}
        }
        event
    }
}

fn job_of(task: &str) -> usize {
    task.split(' ').next().and_then(|number| number.parse().ok()).expect("a task begins with its job")
}
