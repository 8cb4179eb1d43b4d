//! Measures how long a burst of 1,000 jobs keeps a `JobManager` with idle contractors busy. No bid arrives during the
//! burst. A host whose inbox holds such a burst renews no lease for that long.

mod clock;

use std::collections::VecDeque;
use std::hint::black_box;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::contractor;
use althing::contract_net::jobs::session::SessionContractor;
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerInput, Message};
use althing::{Event, Machine, NodeId, Op, Outbox};

use clock::thread_time;

const JOBS: usize = 1_000;
const RUNS: usize = 3;
const MANAGER: NodeId = NodeId::outside(0);

fn main() {
    althing_test_support::exit_unless_benchmarking();

    println!("processor time for {JOBS} jobs, in the best and the worst of {RUNS} runs");

    for contractors in [100, 1_000, 10_000] {
        let config = ManagerConfig::new(MANAGER, Timing::default());
        let mut manager = JobManager::restart(config, Default::default(), &mut Outbox::new());
        for number in 1..=contractors {
            join(&mut manager, NodeId::outside(number));
        }

        let mut times = [(); RUNS].map(|()| time_burst(manager.clone()));
        times.sort();
        let [best, .., worst] = times;
        println!("{contractors:6} contractors: {best:.2?} to {worst:.2?}");
    }
}

fn time_burst(mut manager: JobManager) -> Duration {
    let mut out = Outbox::new();
    let mut offers = 0;

    let began = thread_time();
    for key in 0..JOBS {
        manager.step(Event::Input(ManagerInput::Submit(key.to_string().into(), "task".into())), &mut out);
        offers += black_box(messages(&mut out)).len();
    }
    let elapsed = thread_time() - began;

    assert!(offers >= JOBS, "the contractors have not joined");
    elapsed
}

/// Starts a contractor, and delivers messages until it has joined.
fn join(manager: &mut JobManager, id: NodeId) {
    let config = contractor::Config::new(id, MANAGER, NonZeroU32::MIN).expect("it is not the manager");
    let mut contractor_out = Outbox::new();
    let mut manager_out = Outbox::new();
    let mut contractor = SessionContractor::restart(config, (), &mut contractor_out);

    let mut requests = messages(&mut contractor_out);
    while let Some(message) = requests.pop_front() {
        manager.step(Event::Message { from: id, message }, &mut manager_out);
        for message in messages(&mut manager_out) {
            contractor.step(Event::Message { from: MANAGER, message }, &mut contractor_out);
        }
        requests.extend(messages(&mut contractor_out));
    }
}

fn messages<M: Machine<Message = Message>>(out: &mut Outbox<M>) -> VecDeque<Message> {
    out.drain()
        .filter_map(|op| if let Op::Send { message, .. } = op { Some(message) } else { None })
        .collect()
}
