//! Shows generated runs to `Elections`, as the test of a user's host would.

use std::collections::VecDeque;

use althing::observe::{Cause, History, Step};
use althing::raft::election::invariants::{Elections, pre_vote_earned};
use althing::raft::election::{Ballot, Config, Election, Message, Term, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

const STEPS: usize = 400;

#[test]
fn a_correct_host_earns_each_term_despite_late_writes_and_repeated_answers() {
    let seeds = sized(60, 5_000);
    let mut terms = 0;
    for seed in 0..seeds {
        let (history, latest) = run(seed, |_| true);
        assert!(pre_vote_earned(&history), "seed {seed}");
        terms += latest.get();
    }
    assert!(terms > 2 * seeds, "only {terms} terms have begun");
}

#[test]
fn pre_votes_that_were_sent_but_never_seen_to_arrive_earn_nothing() {
    for seed in 0..sized(20, 500) {
        let (history, latest) = run(seed, |message| !matches!(message, Message::PreVoteReply { .. }));
        assert_eq!(pre_vote_earned(&history), latest == Term::default(), "seed {seed}");
    }
}

struct Host {
    server: Election,
    disk: Ballot,
    /// The operations that the server has asked for, and the host has not yet performed.
    queued: VecDeque<Op<Election>>,
}

impl Host {
    fn start(config: Config, disk: Ballot) -> Self {
        Self { server: Election::restart(config, disk, &mut Outbox::new()), disk, queued: VecDeque::new() }
    }
}

/// Runs two to five servers with crashes and slow disks. Returns the history, and the latest term of any server.
/// The history sees an unrelated timer in the place of each message that is not shown.
fn run(seed: u64, is_shown: fn(&Message<()>) -> bool) -> (Elections, Term) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let voters = NodeSet::first(random.random_range(2..=5));
    let start = |id| Host::start(Config::new(id, voters).expect("a voter"), Ballot::default());
    let mut hosts: Vec<_> = voters.iter().map(start).collect();
    let mut sent = Vec::new();
    let mut history = Elections::default();
    let mut latest = Term::default();

    for _ in 0..STEPS {
        let (node, event) = draw_event(&mut random, voters, &sent);
        let host = &mut hosts[node.index()];
        let before = host.server;

        let cause = if random.random_ratio(1, 40) {
            *host = Host::start(*before.config(), host.disk);
            Cause::Restart
        } else {
            let mut out = Outbox::new();
            host.server.step(event.clone(), &mut out);
            host.queued.extend(out.drain());
            let is_hidden = matches!(&event, Event::Message { message, .. } if !is_shown(message));
            Cause::Event(if is_hidden { &Event::Timer(Timer::Heartbeat) } else { &event })
        };

        let queued = host.queued.len();
        let count = if random.random_ratio(1, 3) { random.random_range(0..=queued) } else { queued };
        let performed = &host.queued.drain(..count).collect::<Vec<_>>();
        let step = Step {
            node,
            cause,
            before: &before,
            disk: &host.disk,
            performed,
            after: &host.server,
            crashed: false,
        };
        history.observe(&step);

        sent.extend(
            step.sends().map(|(_, to, message)| (to, Event::Message { from: node, message: *message })),
        );
        host.disk = step.disk_after();
        latest = latest.max(host.server.term());
    }
    (history, latest)
}

type Delivery = (NodeId, Event<Election>);

/// A timer, or any message that was ever sent. Recent messages are likelier, so that elections succeed.
fn draw_event(random: &mut ChaCha8Rng, voters: NodeSet, sent: &[Delivery]) -> Delivery {
    if sent.is_empty() || random.random_ratio(1, 6) {
        let node = NodeId::new(random.random_range(0..voters.len())).expect("a voter");
        let timer = [Timer::Election, Timer::Lease, Timer::Quorum][random.random_range(0..3)];
        return (node, Event::Timer(timer));
    }

    let oldest = if random.random_ratio(1, 5) { 0 } else { sent.len().saturating_sub(8) };
    sent[random.random_range(oldest..sent.len())].clone()
}
