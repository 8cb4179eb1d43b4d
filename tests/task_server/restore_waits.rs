//! After a restore, no task of the backup changes hands while a lease of the lost list may still run.

use std::time::Duration;

use althing::contract_net::TaskId;
use althing::contract_net::award::Pricing;
use althing::task_market::server::{Options, Purpose, Until};
use althing::task_market::{Answer, Ask, Holding, Posting, Request, TaskRef};

use super::restore::{delays, start_restored};
use super::server::{Server, options};

/// A time in milliseconds since 1970.
const NOW: u64 = 1_800_000_000_000;

fn with_lease(seconds: u64) -> Options {
    options(seconds, Pricing::AsBid, 9).with_retry_delay(Duration::from_millis(10))
}

fn take(server: &mut Server, agent: &str, now: u64) -> Option<Holding> {
    let Answer::Work(work) = server.request(Request::ask(Ask::new(agent, 1)).at(now)) else { return None };
    Some(Holding { agent: agent.into(), task: work.task, epoch: work.epoch })
}

/// Posts, awards, ends or splits a task.
fn act(server: &mut Server, holdings: &mut Vec<Holding>, random: &mut fastrand::Rng) {
    let some_task = random.choice(server.tasks()).map(TaskId::new);
    let request = match (random.u8(..10), holdings.last().cloned(), some_task) {
        (0..3, ..) => return holdings.extend(take(server, &random.u64(..).to_string(), NOW)),
        (3, Some(holding), _) => Request::deliver(holding, "done"),
        (4, Some(holding), _) => Request::fail(holding, "no"),
        (5, Some(holding), _) => Request::split(holding, [Posting::new("", "")], ""),
        (6, _, Some(task)) => Request::Cancel(task),
        (7, _, Some(task)) => {
            Request::post([Posting { after: vec![TaskRef::Number(task)], ..Posting::new("", "") }])
        }
        _ => Request::post([Posting::new("", "")]),
    };
    server.request(request.at(NOW));
}

/// The lost list's own timers say how long its agents may go on.
fn longest_lease(server: &Server) -> Duration {
    let leases = server.timers.iter().filter(|timer| matches!(timer.purpose(), Purpose::Lease(..)));
    leases.map(|timer| timer.duration()).max().unwrap_or_default()
}

#[test]
fn no_task_is_awarded_before_every_lease_of_the_lost_list_has_run_out() {
    let mut awarded_again = 0;
    for seed in 0..100 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut holdings = Vec::new();
        let mut lost = Server::new(with_lease(random.u64(1..100)));
        (0..8).for_each(|_| act(&mut lost, &mut holdings, &mut random));
        let mut lost = lost.restart(with_lease(random.u64(1..100)));
        (0..8).for_each(|_| act(&mut lost, &mut holdings, &mut random));

        let backup = lost.machine.state().clone();
        (0..8).for_each(|_| act(&mut lost, &mut holdings, &mut random));

        // Neither a late clock nor a restart with a short lease ends the wait.
        let later = 2 * NOW;
        let mut server = start_restored(&backup, NOW);
        for _ in 0..2 {
            server = server.restart(with_lease(0));
            assert_eq!(take(&mut server, "new", later), None, "seed {seed}");
            for timer in delays(&server) {
                assert!(timer.duration() >= longest_lease(&lost), "seed {seed}: {timer:?}");
            }
        }

        let waiting = delays(&server);
        waiting.iter().for_each(|timer| server.expire(*timer));
        for agent in 0..waiting.len() {
            assert!(take(&mut server, &format!("new {agent}"), later).is_some(), "seed {seed}");
            awarded_again += 1;
        }
    }
    assert!(awarded_again > 100, "{awarded_again}");
}

#[test]
fn a_new_task_does_not_wait_and_a_worker_stays_for_those_that_do() {
    let mut lost = Server::new(with_lease(38));
    lost.request(Request::post([Posting::new("old", "")]));

    let mut server = start_restored(lost.machine.state(), NOW);
    let durations: Vec<_> = delays(&server).iter().map(|timer| timer.duration()).collect();
    assert_eq!(durations, [Duration::from_secs(41)]);

    let until_idle = Ask { until: Some(Until::Idle), ..Ask::new("ada", 1) };
    assert_eq!(server.request(Request::ask(until_idle)), Answer::Pending);

    server.request(Request::post([Posting::new("new", "")]));
    assert_eq!(take(&mut server, "ada", NOW).map(|holding| holding.task.get()), Some(2_000_000));
}
