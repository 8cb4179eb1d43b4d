//! A list of version 1 migrates before it serves.

use std::num::NonZeroU32;
use std::time::Duration;

use althing::Durable;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::Phase;
use althing::contract_net::{Epoch, TaskId};
use althing::task_market::server::{Change, Options, State, VERSION, Write};
use althing::task_market::{Answer, Ask, Holding, Posting, Request, TaskList};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::encoding::{assert_reversible, bytes};
use super::server::{Server, holding, options};

fn with_lease(seconds: u64) -> Options {
    options(seconds, Pricing::AsBid, 9)
}

fn in_version_1(server: &Server) -> State {
    server.machine.state().list().clone().into()
}

/// Two tasks touch the same file, and `ada` has got the first one in version 1. Each has one attempt.
fn migrated_while_ada_works() -> Server {
    let mut old = Server::new(with_lease(2));
    let task = Posting { touches: ["file".into()].into(), attempts: NonZeroU32::MIN, ..Posting::new("", "") };
    old.request(Request::post([task.clone(), task]));
    assert_eq!(ask(&mut old, "ada"), Some(holding("ada", 1)));

    Server::start(with_lease(2), in_version_1(&old))
}

fn ask(server: &mut Server, agent: &str) -> Option<Holding> {
    let Answer::Work(work) = server.request(Request::ask(Ask::new(agent, 1))) else { return None };
    Some(Holding { agent: agent.into(), task: work.task, epoch: work.epoch })
}

/// A list whose tasks are open, in progress, done, failed or cancelled.
fn random_list(random: &mut ChaCha8Rng) -> State {
    let mut old = Server::new(with_lease(2));
    let tasks = random.random_range(0..6);
    let task = Posting { attempts: NonZeroU32::MIN.saturating_add(1), ..Posting::new("", "") };
    old.request(Request::post(vec![task; tasks]));

    for agent in 0..random.random_range(0..8) {
        let Some(award) = ask(&mut old, &agent.to_string()) else { break };
        let request = match random.random_range(0..5) {
            0 => Request::deliver(award, ""),
            1 => Request::fail(award, ""),
            2 => Request::cancel(award.task),
            _ => Request::renew(award),
        };
        old.request(request);
    }
    in_version_1(&old)
}

#[test]
fn a_migration_keeps_the_list_and_its_awards_wherever_a_crash_interrupts_it() {
    let mut held_tasks = 0;
    for seed in 0..100 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let old = random_list(&mut random);
        assert_eq!(bytes(&old), bytes(old.list()), "seed {seed}: version 1 is stored as a bare list");
        assert_reversible(&old);

        let [first_lease, next_lease] = [(); 2].map(|()| [1, 600, 900][random.random_range(0..3)]);
        let writes = Server::start(with_lease(first_lease), old.clone()).writes;
        assert!(matches!(writes[0], Write::Change(Change::Upgrade(_))), "seed {seed}: {writes:?}");

        for durable in 0..=writes.len() {
            let mut disk = old.clone();
            writes[..durable].iter().for_each(|write| disk.apply(write));
            let mut server = Server::start(with_lease(next_lease), disk);
            assert_eq!(server.machine.state().version(), VERSION, "seed {seed}");
            assert_eq!(server.machine.state().list(), old.list(), "seed {seed}");

            let lease = Duration::from_secs(if durable > 0 { first_lease } else { next_lease }.max(600));
            for (task, known) in
                old.list().ledger().tasks().filter(|(_, known)| known.phase == Phase::Awarded)
            {
                let tenure = known.tenure().expect("it is awarded");
                let agent = old.list().name_of(tenure.agent).expect("it has joined").clone();
                let answer = server.request(Request::renew(Holding { agent, task, epoch: tenure.epoch }));
                assert_eq!(answer, Answer::Renewed { lease }, "seed {seed}");
                held_tasks += 1;
            }
        }
    }
    assert!(held_tasks > 100, "only {held_tasks} tasks were in progress");
}

#[test]
fn a_task_of_version_1_keeps_its_touches_when_it_is_cancelled() {
    let mut server = migrated_while_ada_works();
    server.request(Request::cancel(TaskId::new(1)));
    assert_eq!(ask(&mut server, "bob"), None);

    server.request(Request::decline(holding("ada", 1), ""));
    assert_eq!(ask(&mut server, "bob"), Some(holding("bob", 2)));
}

#[test]
fn declining_a_task_of_version_1_uses_no_attempt() {
    let mut server = migrated_while_ada_works();
    server.request(Request::decline(holding("ada", 1), ""));
    assert_eq!(ask(&mut server, "bob"), Some(Holding { epoch: Epoch::new(2), ..holding("bob", 1) }));
}

#[test]
fn the_first_request_may_have_priorities() {
    for (mut server, urgent) in [(Server::new(with_lease(2)), 2), (migrated_while_ada_works(), 4)] {
        let post = Request::post([0, 1].map(|priority| Posting { priority, ..Posting::new("", "") }));
        assert!(matches!(server.request(post), Answer::Posted { .. }));
        assert_eq!(ask(&mut server, "bob"), Some(holding("bob", urgent)));
    }
}

#[test]
fn parts_with_the_empty_promises_of_release_0_10_0_stay_in_version_1() {
    let server = migrated_while_ada_works();
    let state = bytes(server.machine.state());
    let (marker, _) = postcard::take_from_bytes::<TaskList>(&state).expect("it begins with a marker");
    let sent = bytes(&(marker, VERSION, server.machine.state().list(), 0_u8));

    let mut received = State::default();
    received.add_part(postcard::from_bytes(&sent).expect("it can be decoded"));
    assert_eq!(received, in_version_1(&server));
}
