//! A program written against the released commit 39e2e1b. **Never adapt it:** if it fails, a user's program fails too.
//!
//! Struct literals list every field and matches have no `_` arm, so a new field or variant is a compile error.
#![allow(deprecated)]

use std::collections::{BTreeSet, VecDeque};
use std::error::Error;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::auction::{AssignmentProblem, second_price, vcg};
use althing::contract_net::Money;
use althing::contract_net::message::Pricing;
use althing::coordination::advisor::{Workload, advise};
use althing::coordination::laws::Load;
use althing::coordination::regimes::Job;
use althing::coordination::sync_cost::{Shape, SyncCost};
use althing::coordination::{Count, NonNegative, Positive};
use althing::paxos::{self, Change, Outcome, Register};
use althing::raft::{self, Membership, Raft};
use althing::task_market::{self, Answer, Ask, Holding, Posting, Request};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox, Persistent};
use althing_check::{Cluster, Faults, Limits, Network, Report, Status};
use althing_host::journal::storage::Folder;
use althing_host::network;
use althing_market::market::{Market, Setup};

type Result = std::result::Result<(), Box<dyn Error>>;

/// Gives an event to node 0, and delivers messages until there are none. Returns the outputs of all nodes.
fn deliver<M: Machine>(nodes: &mut [M], event: Event<M>) -> Vec<M::Output> {
    let (mut out, mut outputs) = (Outbox::new(), Vec::new());
    let mut events = VecDeque::from([(NodeId::default(), event)]);
    while let Some((from, event)) = events.pop_front() {
        nodes[from.index()].step(event, &mut out);
        for op in out.drain() {
            match op {
                Op::Send { to, message } => events.push_back((to, Event::Message { from, message })),
                Op::Output(output) => outputs.push(output),
                Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
    }
    outputs
}

#[test]
fn raft_commits_a_command() -> Result {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY)?;
    let config = |id| raft::Config::new(id, members);
    let start = |id| Raft::<String>::restart(config(id), raft::Disk::default(), &mut Outbox::new());
    let mut servers: Vec<_> = NodeSet::first(3).iter().map(start).collect();
    deliver(&mut servers, Event::Timer(raft::Timer::Election));
    let outputs = deliver(&mut servers, Event::Input(raft::Input::Propose(["hello".to_string()].into())));
    assert!(outputs.contains(&raft::Output::Committed(raft::Index::new(2))), "{outputs:?}");
    Ok(())
}

#[test]
fn a_paxos_register_is_set_once() {
    let config = |id| paxos::Config::new(id, NodeSet::first(3)).expect("a member");
    let start = |id| Register::<u8>::restart(config(id), Default::default(), &mut Outbox::new());
    let mut nodes: Vec<_> = NodeSet::first(3).iter().map(start).collect();
    let set = |new| Event::Input((0, Change::CompareAndSet { expected: None, new }));
    assert_eq!(deliver(&mut nodes, set(7)), [(0, Outcome::Set)]);
    assert_eq!(deliver(&mut nodes, set(8)), [(0, Outcome::Is(Some(7)))]);
}

#[test]
fn auctions_and_the_advisor_give_their_results() -> Result {
    let sale = second_price([("ann", 7), ("bob", 5)], 20).ok_or("no sale")?;
    assert_eq!((sale.seller, sale.price), ("bob", 7));
    let outcome = vcg::solve(&AssignmentProblem::dense(2, 3, vec![4, 2, 8, 3, 7, 6])?)?;
    assert_eq!(outcome.payments, [Some(6), Some(7), Some(0)]);

    let job = Job::new(Load::new(Positive::new(12.0)?, Positive::new(1.0)?)?, Count::new(12)?)?;
    let sync = SyncCost { price: NonNegative::new(0.15)?, shape: Shape::Linear };
    let workload = Workload { rework: NonNegative::new(0.02)?, ..Workload::new(job, Count::new(5)?, sync) };
    assert_eq!(advise(&workload)?.point.agents.get(), 4);
    Ok(())
}

/// A user's machine. It counts its input in memory and on disk, but `restart` forgets the count.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Forgetful {
    memory: u8,
    disk: Persistent<Stored>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Stored(u8);

impl Durable for Stored {
    type Write = u8;

    fn apply(&mut self, count: &u8) {
        self.0 = *count;
    }
}

impl Machine for Forgetful {
    type Config = NodeId;
    type Durable = Stored;
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = ();

    fn restart(_: NodeId, disk: Stored, _: &mut Outbox<Self>) -> Self {
        Self { memory: 0, disk: Persistent::restored(disk) }
    }

    fn durable(&self) -> Stored {
        (*self.disk).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(()) => {
                self.memory = 1;
                self.disk.record(1, out);
            }
            Event::Timer(()) | Event::Message { from: _, message: () } => {}
        }
    }
}

#[test]
fn the_checker_finds_a_bug_that_needs_a_crash() {
    let limits = Limits { threads: 1, time: None, memory: None, interrupt: None, until: None, watch: None };
    let check = |crashes| {
        Cluster::<Forgetful>::new(NodeSet::first(1))
            .network(Network::Monotone)
            .faults(Faults { crashes, losses: 0, duplicates: 0, cuts: 0, late_timers: 0 })
            .inputs([()])
            .always("Remembers", |view| view.machines().all(|node| node.memory == node.disk.0))
            .check(&limits)
    };
    assert!(check(0).is_ok());
    let Report { progress: _, cut: _, symmetry: _, table_bytes: _, properties, transitions_uncovered: _ } =
        check(1);
    let violated = properties.iter().filter(|property| match property.status {
        Status::Violated => true,
        Status::Holds | Status::Witnessed | Status::Unwitnessed | Status::Unknown => false,
    });
    assert_eq!(violated.map(|property| property.name).collect::<Vec<_>>(), ["Remembers"]);
}

#[test]
fn a_model_is_checked_within_named_bounds() -> Result {
    let report = althing_models::election::model().space("nodes=2,terms=1")?.check(&Limits::default());
    assert!(report.is_ok(), "{report}");
    Ok(())
}

fn is_refusal(answer: &Answer) -> bool {
    match answer {
        Answer::Refused(_) => true,
        Answer::Posted(_) | Answer::Work(_) | Answer::NoWork | Answer::Busy(_) | Answer::Task(_) => false,
        Answer::Renewed | Answer::GivenBack | Answer::HungUp | Answer::Cancelled => false,
        Answer::Accepted { paid: _ } | Answer::Tasks { tasks: _, version: _, unfinished: _, last: _ } => {
            false
        }
    }
}

#[tokio::test]
async fn a_hosted_task_list_pays_the_holder_only() -> Result {
    let (id, folder) = (NodeId::new(0)?, tempfile::tempdir()?);
    let (pricing, rules) = (Pricing::AsBid, althing::contract_net::Published);
    let setup = Setup {
        folder: folder.path().into(),
        network: network::Config::new("released", id, "127.0.0.1:0".parse()?),
        raft: raft::Config::new(id, Membership::new(NodeSet::only(id), NodeSet::EMPTY)?),
        election_timeout: Duration::from_millis(50),
        lease: Duration::from_secs(600),
        list: task_market::Config { pricing, windows: false, keep: 60, tasks: 10, bytes: 1000, rules },
    };
    let market = Market::start(setup, Folder::open).await?;
    let posting = Posting {
        title: "Write the tests".into(),
        input: "for src/lib.rs".into(),
        needs: BTreeSet::new(),
        after: Vec::new(),
        touches: BTreeSet::new(),
        limit: Some(Money::new(9)),
        attempts: NonZeroU32::MIN,
        seconds: None,
        key: None,
    };
    assert!(!is_refusal(&market.request(Request::Post(vec![posting])).await?));
    let ask = Ask { cost: Money::new(7), ..Ask::new("ada", 1) };
    let Answer::Work(work) = market.request(Request::Ask(ask)).await? else { panic!("there is work") };
    let deliver = |agent: &str| {
        Request::Deliver(Holding { agent: agent.into(), task: work.task, epoch: work.epoch }, "done".into())
    };
    assert!(is_refusal(&market.request(deliver("bob")).await?));
    assert_eq!(market.request(deliver("ada")).await?, Answer::Accepted { paid: Money::new(7) });
    Ok(market.node().shutdown().await?)
}
