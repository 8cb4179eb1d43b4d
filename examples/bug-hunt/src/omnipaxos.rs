//! `omnipaxos` with its own `MemoryStorage`, over connections that keep their order and can break.
//! An input starts each election, so the heartbeats of its failure detector are left out.

use althing::{Event, NodeId, Outbox, observe::Cause::Restart};
use althing_check::foreign::{Adapter, Opaque, Replayed, Stored};
use omnipaxos::storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult as Result};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos::{ballot_leader_election::Ballot, messages::Message, util::LogEntry};
use omnipaxos_storage::memory_storage::MemoryStorage;

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Values(Vec<u64>); // An entry has one value, and a snapshot has all that it replaces.

impl Entry for Values {
    type Snapshot = Self;
}

impl Snapshot<Self> for Values {
    fn create(entries: &[Self]) -> Self {
        Self(entries.iter().flat_map(|it| it.0.clone()).collect())
    }
    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }
    fn use_snapshots() -> bool {
        true
    }
}

althing_check::storage! { pub struct Log(MemoryStorage<Values>): Storage<Values> {
    fn write_atomically(&mut self, it: Vec<StorageOp<Values>>) -> Result<()>;
    fn append_on_prefix(&mut self, from: usize, it: Vec<Values>) -> Result<()>;
    fn append_entries(&mut self, it: Vec<Values>) -> Result<()>; fn get_log_len(&self) -> Result<usize>;
    fn append_entry(&mut self, it: Values) -> Result<()>; fn get_suffix(&self, from: usize) -> Result<Vec<Values>>;
    fn trim(&mut self, it: usize) -> Result<()>; fn get_entries(&self, from: usize, to: usize) -> Result<Vec<Values>>;
    fn set_promise(&mut self, it: Ballot) -> Result<()>; fn get_promise(&self) -> Result<Option<Ballot>>;
    fn set_decided_idx(&mut self, it: usize) -> Result<()>; fn get_decided_idx(&self) -> Result<usize>;
    fn set_accepted_round(&mut self, it: Ballot) -> Result<()>; fn get_accepted_round(&self) -> Result<Option<Ballot>>;
    fn set_stopsign(&mut self, it: Option<StopSign>) -> Result<()>; fn get_stopsign(&self) -> Result<Option<StopSign>>;
    fn set_compacted_idx(&mut self, it: usize) -> Result<()>; fn get_compacted_idx(&self) -> Result<usize>;
    fn set_snapshot(&mut self, it: Option<Values>) -> Result<()>; fn get_snapshot(&self) -> Result<Option<Values>>;
}}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Input {
    Append(u64),
    Lead,
    Snapshot,
    Reconfigure,
    Reconnected(NodeId),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server(u64);
type Node = Replayed<Server>;

impl Adapter for Server {
    type Node = (OmniPaxos<Values, Log>, Log);
    type View = (Vec<u64>, bool); // The decided values, and whether a reconfiguration is decided.
    type Disk = Stored<MemoryStorage<Values>>;
    type Input = Input;
    type Message = Opaque<Message<Values>>;
    type Timer = ();
    type Output = ();

    fn start(&self, disk: &Self::Disk, _: &mut Outbox<Node>) -> Self::Node {
        let log = Log::open(disk);
        let config = ServerConfig { pid: self.0, buffer_size: 4, ..ServerConfig::default() };
        (members(1).build_for_server(config, log.clone()).expect("the configuration is valid"), log)
    }

    fn step(&self, (paxos, log): &mut Self::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        match event {
            Event::Message { message, .. } => paxos.handle_incoming(message.get()),
            Event::Timer(()) => paxos.tick(),
            Event::Input(Input::Append(value)) => _ = paxos.append(Values(vec![value])),
            Event::Input(Input::Lead) => paxos.try_become_leader(),
            Event::Input(Input::Snapshot) => _ = paxos.snapshot(None, true),
            Event::Input(Input::Reconfigure) => _ = paxos.reconfigure(members(2), None),
            Event::Input(Input::Reconnected(peer)) => paxos.reconnected(u64::from(peer.get()) + 1),
        }
        log.0.flush(out);
        let mut sent = Vec::new();
        paxos.take_outgoing_messages(&mut sent);
        for message in sent.into_iter().filter(|it| matches!(it, Message::SequencePaxos(_))) {
            out.send(NodeId::outside(message.get_receiver() as u32 - 1), Opaque::new(message));
        }
    }

    fn view(&self, (paxos, _): &Self::Node) -> Self::View {
        let values = paxos.read_decided_suffix(0).into_iter().flatten().flat_map(|entry| match entry {
            LogEntry::Decided(it) => it.0,
            LogEntry::Snapshotted(it) => it.snapshot.0,
            _ => Vec::new(),
        });
        (values.collect(), paxos.is_reconfigured().is_some())
    }
}

fn members(configuration_id: u32) -> ClusterConfig {
    ClusterConfig { configuration_id, nodes: vec![1, 2, 3], flexible_quorum: None }
}

pub fn cluster() -> althing_check::Cluster<Node> {
    let stays = |old: &Node, new: &Node| new.view().0.starts_with(&old.view().0);
    let agree = |a: &Node, b: &Node| a.view().0.iter().zip(&b.view().0).all(|(a, b)| a == b);
    althing_check::Cluster::foreign([1, 2, 3].map(Server))
        .ordered_links(20)
        .breaks(5, |_, peer| Input::Reconnected(peer))
        .inputs([Input::Append(1), Input::Append(2), Input::Lead, Input::Snapshot, Input::Reconfigure])
        .budget("appends", 5, |event| matches!(event, Event::Input(Input::Append(_))))
        .budget("elections", 5, |event| *event == Event::Input(Input::Lead))
        .budget("snapshots", 5, |event| *event == Event::Input(Input::Snapshot))
        .budget("reconfigurations", 5, |event| *event == Event::Input(Input::Reconfigure))
        .crashes(5)
        .always("Agreement", move |all| all.machines().all(|a| all.machines().all(|b| agree(a, b))))
        .each_step("DecidedStays", move |it| matches!(it.cause, Restart) || stays(it.before, it.after))
        .each_step("StopStays", |it| matches!(it.cause, Restart) || it.after.view().1 >= it.before.view().1)
        .sometimes("all decide", |all| all.machines().all(|it| !it.view().0.is_empty()))
}
