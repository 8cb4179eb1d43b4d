//! A node that combines two machines: Raft's election, and a cron that runs only while the node leads.
//!
//! `cargo run -p althing-check --example cron` checks three such nodes. With the argument `never-stop`, a deposed leader
//! forgets to stop its cron, and the checker prints a counterexample.

use std::collections::BTreeSet;
use std::env;
use std::process::ExitCode;

use althing::part::{self, OnDemand, OneOf2, Part, Switch, TimerOfRun, Wiring};
use althing::raft::election::{self, Ballot, Election, LeaderChanged, Term};
use althing::{Durable, Event, Machine, NodeSet, Outbox, Persistent};
use althing_check::{Cluster, Limits};

/// Starts a job at each tick. It knows nothing of elections.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Cron {
    started: Persistent<JobCount>,
}

/// The number of jobs that this node has started.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct JobCount(u64);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Tick;

/// Tells the application to start a job. A node never uses a number twice.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct StartJob {
    number: u64,
}

impl Durable for JobCount {
    type Write = u64;

    fn apply(&mut self, count: &u64) {
        self.0 = *count;
    }
}

impl Machine for Cron {
    type Config = ();
    type Durable = JobCount;
    type Input = ();
    type Message = !;
    type Timer = Tick;
    type Output = StartJob;

    fn restart((): (), started: JobCount, out: &mut Outbox<Self>) -> Self {
        out.arm(Tick);
        Self { started: Persistent::restored(started) }
    }

    fn durable(&self) -> JobCount {
        *self.started
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if event == Event::Timer(Tick) {
            let number = self.started.0 + 1;
            self.started.record(number, out);
            out.output(StartJob { number });
            out.arm(Tick);
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Node {
    election: Part<Election>,
    cron: Part<OnDemand<Cron>>,
    /// Turns on the mistake that the check must catch. A real node has no such field.
    never_stops: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Timer {
    Election(election::Timer),
    Cron(TimerOfRun<Tick>),
}

const ELECTION: Wiring<Node, Election> = Wiring {
    part: |node| &mut node.election,
    write: OneOf2::First,
    timer: Timer::Election,
    send: |_, to, message, out| out.send(to, message),
    output: Node::follow_leadership,
};

const CRON: Wiring<Node, OnDemand<Cron>> = Wiring {
    part: |node| &mut node.cron,
    write: OneOf2::Second,
    timer: Timer::Cron,
    send: |_, _, message, _| match message {},
    output: |_, job, out| out.output(job),
};

impl Node {
    fn follow_leadership(&mut self, change: LeaderChanged, out: &mut Outbox<Self>) {
        if change.leader == Some(self.election.id()) {
            CRON.step(self, Event::Input(Switch::Start(())), out);
        } else if !self.never_stops {
            CRON.step(self, Event::Input(Switch::Stop), out);
        }
    }

    /// The node's term, if its cron runs.
    fn term_of_cron(&self) -> Option<Term> {
        self.cron.running().map(|_| self.election.term())
    }
}

impl Machine for Node {
    type Config = (election::Config, bool);
    type Durable = (Ballot, JobCount);
    type Input = ();
    type Message = election::Message<()>;
    type Timer = Timer;
    type Output = StartJob;

    fn restart(
        (voter, never_stops): Self::Config,
        (ballot, started): Self::Durable,
        out: &mut Outbox<Self>,
    ) -> Self {
        part::begin(out, |parts| Self {
            election: parts.restart(&ELECTION, voter, ballot),
            cron: parts.restart(&CRON, (), started),
            never_stops,
        })
    }

    fn durable(&self) -> Self::Durable {
        (self.election.durable(), self.cron.durable())
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { from, message } => ELECTION.step(self, Event::Message { from, message }, out),
            Event::Timer(Timer::Election(timer)) => ELECTION.step(self, Event::Timer(timer), out),
            Event::Timer(Timer::Cron(timer)) => CRON.step(self, Event::Timer(timer), out),
            Event::Input(()) => {}
        }
    }
}

/// Three nodes, two terms, one crash, and one job for each node.
pub(crate) fn cluster(never_stops: bool) -> Cluster<Node> {
    let voters = NodeSet::first(3);
    let configs = voters.iter().map(|id| {
        let voter = election::Config::new(id, voters).expect("each node is a voter");
        (voter.with_pre_vote(false).with_check_quorum(false), never_stops)
    });

    Cluster::<Node>::new(configs)
        .environment(|node, event| match event {
            Event::Timer(Timer::Election(election::Timer::Election)) => node.election.term().get() < 2,
            Event::Timer(Timer::Cron(_)) => node.cron.durable() == JobCount(0),
            _ => true,
        })
        .crashes(1)
        .always("OneCronPerTerm", |view| {
            let terms: Vec<_> = view.machines().filter_map(Node::term_of_cron).collect();
            terms.iter().collect::<BTreeSet<_>>().len() == terms.len()
        })
        .sometimes("two nodes have started a job", |view| {
            view.machines().filter(|node| node.cron.durable() == JobCount(1)).count() == 2
        })
}

fn main() -> ExitCode {
    let never_stops = match env::args().nth(1).as_deref() {
        None => false,
        Some("never-stop") => true,
        Some(other) => {
            eprintln!("unknown argument {other:?}: the only one is never-stop");
            return ExitCode::from(2);
        }
    };

    let findings = cluster(never_stops).verify(&Limits::default());
    println!("{findings}");

    if findings.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
