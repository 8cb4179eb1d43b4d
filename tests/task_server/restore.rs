//! Restoring a backup, while the agents of the lost list still report.

use std::num::NonZeroU32;

use althing::Durable;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{Ledger, Phase};
use althing::contract_net::{Money, TaskId};
use althing::task_market::server::{Options, Purpose, State, Timer};
use althing::task_market::{Answer, Ask, Holding, Posting, Refusal, Request, TaskRef, View};

use super::encoding::assert_reversible;
use super::server::{Server, options};

/// A time in microseconds since 1970.
const NOW: u64 = 1_800_000_000_000_000;

fn flags() -> Options {
    options(2, Pricing::AsBid, 9)
}

/// A restored server whose tasks have waited for their earlier agents.
fn restore(backup: &State, first_token: u64) -> Server {
    let mut server = start_restored(backup, first_token);
    delays(&server).into_iter().for_each(|timer| server.expire(timer));
    server
}

pub(super) fn delays(server: &Server) -> Vec<Timer> {
    server.timers.iter().copied().filter(|timer| matches!(timer.purpose(), Purpose::Delay(..))).collect()
}

/// The restored state reaches the server in parts, as it does a follower.
pub(super) fn start_restored(backup: &State, first_token: u64) -> Server {
    let (state, mut received) = (backup.clone().restored(flags().policy(), first_token), State::default());
    assert_eq!(state.version(), 2);
    assert_reversible(&state);
    let ledger = postcard::to_vec(state.list().ledger()).expect("it can be encoded");
    postcard::from_bytes::<Ledger>(&ledger).expect("the ledger is consistent");
    std::iter::successors(state.part_after(None), |part| state.part_after(Some(part)))
        .for_each(|part| received.add_part(part));
    Server::start(flags(), received)
}

fn post(server: &mut Server, posting: Posting) -> u64 {
    match server.request(Request::Post(vec![posting])) {
        Answer::Posted { tasks, .. } => tasks[0].get(),
        other => panic!("{other:?}"),
    }
}

fn take(server: &mut Server, agent: &str) -> Holding {
    match server.request(Request::Ask(Ask { cost: Money::new(3), ..Ask::new(agent, 1) })) {
        Answer::Work(work) => Holding { agent: agent.into(), task: work.task, epoch: work.epoch },
        other => panic!("{other:?}"),
    }
}

fn read(server: &mut Server, task: u64) -> View {
    match server.request(Request::Read(TaskId::new(task))) {
        Answer::Task { view, .. } => *view,
        other => panic!("{other:?}"),
    }
}

fn give_back(holding: &Holding) -> Request {
    Request::fail(holding.clone(), "no")
}

fn assert_refused(server: &mut Server, holding: &Holding) {
    let before = server.machine.state().clone();
    let deliver = Request::deliver(holding.clone(), "late");
    for request in [Request::Renew(holding.clone()), deliver, give_back(holding)] {
        let answer = server.request(request);
        assert!(
            matches!(answer, Answer::Refused(Refusal::Over { .. } | Refusal::UnknownTask(_))),
            "{answer:?}"
        );
    }
    assert_eq!(*server.machine.state(), before);
}

#[test]
fn no_token_of_the_lost_list_counts() {
    for mut lost in [Server::start(flags(), State::default()), Server::new(flags())] {
        (0..2).for_each(|_| _ = post(&mut lost, Posting::new("", "")));
        let before = take(&mut lost, "ada");
        let backup = lost.machine.state().clone();
        post(&mut lost, Posting::new("", ""));
        let tokens = [before, take(&mut lost, "bob"), take(&mut lost, "eve")];

        let mut server = restore(&backup, NOW);
        tokens.iter().for_each(|token| assert_refused(&mut server, token));
        assert_eq!(post(&mut server, Posting::new("", "")), 2_000_000);
        let new = ["bob", "ada", "eve"].map(|agent| take(&mut server, agent));
        assert_eq!(new.each_ref().map(|holding| holding.epoch.get()), [NOW; 3]);
        tokens.iter().for_each(|token| assert_refused(&mut server, token));
        let answer = server.request(Request::deliver(new[0].clone(), "done"));
        assert_eq!(answer, Answer::Accepted { paid: Money::new(3) });
        assert_eq!(server.request(give_back(&new[1])), Answer::GivenBack);
        assert_eq!(take(&mut server, "ada").epoch.get(), NOW + 1);
    }
}

#[test]
fn leases_end_without_using_up_an_attempt() {
    let mut lost = Server::new(flags());
    for thing in ["one", "two", "one"] {
        let touches = [thing.into()].into();
        post(&mut lost, Posting { attempts: NonZeroU32::MIN, touches, ..Posting::new("", "") });
    }
    let cancelled = take(&mut lost, "ada");
    take(&mut lost, "bob");
    lost.request(Request::Cancel(cancelled.task));

    let mut server = restore(lost.machine.state(), NOW);
    for (task, phase) in [(1, Phase::Cancelled), (2, Phase::Bidding)] {
        let view = read(&mut server, task);
        assert_eq!((view.phase, view.attempts), (phase, 1));
        assert_eq!(view.entry.note.as_deref(), Some("the list was restored from a backup"));
        assert_eq!(server.machine.state().lease_of(view.task), None);
    }
    assert_refused(&mut server, &cancelled);
    assert_eq!(["ada", "bob"].map(|agent| take(&mut server, agent).task.get()), [2, 3]);
}

#[test]
fn keys_results_payments_and_dependencies_are_kept() {
    let mut lost = Server::new(flags());
    let first = Posting { key: Some("first".into()), ..Posting::new("", "") };
    post(&mut lost, first.clone());
    post(&mut lost, Posting { after: vec![TaskRef::Key("first".into())], ..Posting::new("", "") });
    let deliver = Request::deliver(take(&mut lost, "ada"), "done");
    lost.request(deliver.clone());

    let mut server = restore(lost.machine.state(), NOW);
    assert_eq!(server.machine.state().list().ledger(), lost.machine.state().list().ledger());
    assert_eq!(post(&mut server, first), 1);
    assert_eq!(server.request(deliver), Answer::Accepted { paid: Money::new(3) });
    let Answer::Work(work) = server.request(Request::Ask(Ask::new("bob", 1))) else { panic!() };
    assert_eq!(work.results, [(TaskId::new(1), "done".into())]);
}

#[test]
fn restores_get_different_tokens_even_if_the_clock_is_behind() {
    let mut lost = Server::new(flags());
    post(&mut lost, Posting::new("", ""));
    let lost = restore(lost.machine.state(), NOW);
    let backup = lost.machine.state().clone();
    let mut tokens = std::collections::BTreeSet::new();
    let restores = [0, 1_000, NOW - 1_000, NOW, NOW + 5_000_000].map(|time| restore(&backup, time));
    for mut server in restores.into_iter().chain([lost]) {
        for _ in 0..3 {
            let holding = take(&mut server, "ada");
            assert!(holding.epoch.get() >= NOW && tokens.insert(holding.epoch), "{holding:?}");
            server.request(give_back(&holding));
        }
    }
    assert_eq!(take(&mut restore(&backup, u64::MAX), "ada").epoch.get(), u64::MAX);
}

#[test]
fn a_watcher_of_any_lost_list_hears_of_every_task() {
    let mut lost = Server::new(flags());
    (0..3).for_each(|_| _ = post(&mut lost, Posting::new("", "")));
    // The clock of the third restore is behind.
    for time in [NOW, NOW + 60_000_000, 0] {
        let backup = lost.machine.state().clone();
        (1..=3).for_each(|task| _ = lost.request(Request::Cancel(TaskId::new(task))));
        let versions = backup.list().version()..=lost.machine.state().list().version();
        lost = restore(&backup, time);
        for since in versions {
            let answer = lost.request(Request::Watch { since, seconds: 0 });
            let Answer::Tasks { tasks, .. } = answer else { panic!("{answer:?}") };
            assert_eq!(Vec::from_iter(tasks.iter().map(|view| view.phase)), [Phase::Bidding; 3]);
        }
    }
}

#[test]
fn a_new_list_with_a_later_first_token_refuses_the_results_of_an_earlier_one() {
    let mut earlier: Vec<Holding> = Vec::new();
    for first_token in [0, NOW, NOW + 2] {
        let mut server = Server::start(flags().with_first_token(first_token), State::default());
        post(&mut server, Posting::new("", ""));
        let holding = take(&mut server, "ada");
        assert_eq!(holding.epoch.get(), first_token.max(1));

        for old in &earlier {
            let answer = server.request(Request::deliver(old.clone(), "of other work"));
            assert!(matches!(answer, Answer::Refused(Refusal::Over { .. })), "{answer:?}");
        }
        earlier.push(holding);
    }
}
