//! Measures what an empty job costs in a large team, with the default broadcast limit and with one that covers the team. The
//! time is that of the manager and all contractors together, without disks, timers or a network.

mod clock;

use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{Input, SessionContractor};
use althing::contract_net::jobs::{
    ContractorInput, ContractorOutput, JobManager, ManagerConfig, ManagerInput,
};
use althing::contract_net::{Money, contractor};
use althing::{Event, Machine, NodeId, Op, Outbox};
use althing_test_support::cluster::{InFlight, consume, route};

use clock::thread_time;

const JOBS: u32 = 1_000;
const RUNS: usize = 5;
const MANAGER: NodeId = NodeId::outside(0);

fn main() {
    althing_test_support::exit_unless_benchmarking();

    println!("processor time for each of {JOBS} jobs, in the best and the worst of {RUNS} runs");

    let default = ManagerConfig::new(MANAGER, Timing::default());
    for contractors in [50, 100] {
        for (pace, jobs_at_once) in [("one at a time", 1), ("all at once", JOBS)] {
            for (limit, config) in [("default", default), ("raised", default.with_broadcast_limit(200))] {
                let mut times = [(); RUNS].map(|()| {
                    let mut team = Team::new(config, contractors);
                    let began = thread_time();
                    team.do_jobs(jobs_at_once);
                    (thread_time() - began) / JOBS
                });

                times.sort();
                let [best, .., worst] = times;
                println!("{contractors:3} contractors, {pace}, {limit} limit: {best:.1?} to {worst:.1?}");
            }
        }
    }
}

struct Team {
    manager: JobManager,
    /// Their numbers begin at 1. Each bids its number.
    contractors: Vec<SessionContractor>,
    in_flight: InFlight<<JobManager as Machine>::Message>,
}

impl Team {
    fn new(config: ManagerConfig, size: u32) -> Self {
        let mut in_flight = InFlight::new();
        let start = |id| {
            let config =
                contractor::Config::new(id, MANAGER, NonZeroU32::MIN).expect("it is not the manager");
            let mut out = Outbox::new();
            let contractor = SessionContractor::restart(config, (), &mut out);
            route(id, out.drain(), &mut in_flight, consume);
            contractor
        };
        let contractors = (1..=size).map(NodeId::outside).map(start).collect();

        let manager = JobManager::restart(config, Default::default(), &mut Outbox::new());
        let mut team = Self { manager, contractors, in_flight };
        team.deliver_all();
        team
    }

    fn do_jobs(&mut self, jobs_at_once: u32) {
        for job in 1..=JOBS {
            self.step_manager(Event::Input(ManagerInput::Submit(job.to_string().into(), "".into())));
            if job.is_multiple_of(jobs_at_once) {
                self.deliver_all();
            }
        }

        assert_eq!(self.manager.counts(), Default::default(), "some jobs are not done");
    }

    fn deliver_all(&mut self) {
        while let Some((from, to, message)) = self.in_flight.pop_front() {
            if to == MANAGER {
                self.step_manager(Event::Message { from, message });
            } else {
                self.step_contractor(to, Event::Message { from, message });
            }
        }
    }

    fn step_manager(&mut self, event: Event<JobManager>) {
        let mut out = Outbox::new();
        self.manager.step(event, &mut out);
        route(MANAGER, out.drain(), &mut self.in_flight, consume);
    }

    fn step_contractor(&mut self, id: NodeId, event: Event<SessionContractor>) {
        let mut out = Outbox::new();
        self.contractors[id.index() - 1].step(event, &mut out);

        let mut answers = Vec::new();
        route(id, out.drain(), &mut self.in_flight, |op| match op {
            Op::Output(ContractorOutput::Asked(offer, _)) => {
                answers.push(ContractorInput::Bid(offer, Some(Money::new(id.get().into()))));
            }
            Op::Output(ContractorOutput::Start(attempt, task)) => {
                answers.push(ContractorInput::Ended(attempt, Some(task)));
            }
            _ => {}
        });

        for answer in answers {
            self.step_contractor(id, Event::Input(Input::Answer(answer)));
        }
    }
}
