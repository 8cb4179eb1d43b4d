//! The system has each fault that it claims to have, and refuses a scenario that would check nothing.

use std::collections::{BTreeMap, BTreeSet};

use althing::{Durable, Event, Machine, NodeId, Op, Outbox, Persistent};
use althing_stateright::system::{Envelope, Scenario, System};
use stateright::{Checker, Model, Property, StateRecorder};

// The ids have a gap, and the sender starts before the receiver exists.
const SENDER: NodeId = NodeId::outside(3);
const RECEIVER: NodeId = NodeId::outside(700);

#[test]
fn a_crash_keeps_any_prefix_of_the_unsynced_writes() {
    let disks: BTreeSet<_> = reachable(1, false).into_iter().map(|seen| seen.disk_at_restart).collect();
    assert_eq!(disks, BTreeSet::from([vec![], vec![1], vec![1, 2]]));
}

#[test]
fn a_restart_does_not_merge_a_resent_message_with_its_original() {
    let most_copies = |crashes| reachable(crashes, false).into_iter().map(|seen| seen.copies).max();
    assert_eq!([0, 1, 2].map(most_copies), [Some(1), Some(2), Some(3)]);
}

#[test]
fn a_message_arrives_again_if_the_network_has_duplicates() {
    assert_eq!(reachable(0, true).into_iter().map(|seen| seen.copies).max(), Some(MAX_COPIES));
}

#[test]
fn a_timer_expires_once_each_time_that_it_is_armed() {
    let most_timeouts = |crashes| reachable(crashes, false).into_iter().map(|seen| seen.timeouts).max();
    assert_eq!([0, 1].map(most_timeouts), [Some(1), Some(2)]);
}

#[test]
#[should_panic(expected = "n3 sends to n700, which is not among")]
fn a_message_to_an_unknown_node_is_refused() {
    start(Probes::<1> { nodes: &[SENDER], forged: Vec::new() });
}

#[test]
#[should_panic(expected = "a forged message goes to n3, which is not among")]
fn a_forged_message_to_an_unknown_node_is_refused() {
    start(Probes::<1> { nodes: &[RECEIVER], forged: vec![Envelope::new(RECEIVER, SENDER, ())] });
}

#[test]
#[should_panic(expected = "a forged message goes from n700 to itself")]
fn a_forged_message_to_its_own_sender_is_refused() {
    start(Probes::<1> { nodes: &[RECEIVER], forged: vec![Envelope::new(RECEIVER, RECEIVER, ())] });
}

#[test]
#[should_panic(expected = "no nodes")]
fn a_scenario_without_nodes_is_refused() {
    start(Probes::<1> { nodes: &[], forged: Vec::new() });
}

#[test]
#[should_panic(expected = "no `always` property")]
fn a_scenario_without_an_invariant_is_refused() {
    start(Probes::<0> { nodes: &[SENDER, RECEIVER], forged: Vec::new() });
}

#[test]
#[should_panic(expected = "two properties are named")]
fn two_properties_with_one_name_are_refused() {
    start(Probes::<2> { nodes: &[SENDER, RECEIVER], forged: Vec::new() });
}

fn start(scenario: impl Scenario) {
    System { scenario, max_crashes: 0, max_timeouts: None, duplicates: false }.init_states();
}

fn reachable(max_crashes: u8, duplicates: bool) -> Vec<Seen> {
    let (recorder, states) = StateRecorder::new_with_accessor();
    let scenario = Probes::<1> { nodes: &[SENDER, RECEIVER], forged: Vec::new() };
    let system = System { scenario, max_crashes, max_timeouts: None, duplicates };
    system.checker().visitor(recorder).spawn_bfs().join();
    states().into_iter().map(|state| state.history).collect()
}

/// At each start, the sender reports its disk, sends one message and arms one timer. When the timer expires, it writes
/// the numbers 1 and 2, unless it has done so before.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Probe(Persistent<Log>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Log(Vec<u8>);

impl Durable for Log {
    type Write = u8;

    fn apply(&mut self, number: &u8) {
        self.0.push(*number);
    }
}

impl Machine for Probe {
    type Config = NodeId;
    type Durable = Log;
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = Log;

    fn restart(id: NodeId, log: Log, out: &mut Outbox<Self>) -> Self {
        if id == SENDER {
            out.output(log.clone());
            out.send(RECEIVER, ());
            out.arm(());
        }
        Self(Persistent::restored(log))
    }

    fn durable(&self) -> Log {
        Log::clone(&self.0)
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if event == Event::Timer(()) && *self.0 == Log::default() {
            self.0.record(1, out);
            self.0.record(2, out);
        }
    }
}

/// Probes on these nodes, with this many copies of one invariant.
struct Probes<const INVARIANTS: usize> {
    nodes: &'static [NodeId],
    forged: Vec<Envelope<()>>,
}

/// Counting stops here, so that a search with duplicates ends.
const MAX_COPIES: u8 = 5;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Seen {
    disk_at_restart: Vec<u8>,
    copies: u8,
    timeouts: u8,
}

impl<const INVARIANTS: usize> Scenario for Probes<INVARIANTS> {
    type Node = Probe;
    type History = Seen;

    fn properties() -> Vec<Property<System<Self>>> {
        (0..INVARIANTS).map(|_| Property::always("anything goes", |_, _| true)).collect()
    }

    fn observe_op(seen: &mut Seen, _id: NodeId, op: &Op<Probe>, _disk: &Log) {
        if let Op::Output(Log(numbers)) = op {
            seen.disk_at_restart = numbers.clone();
        }
    }

    fn observe_event(seen: &mut Seen, _id: NodeId, event: &Event<Probe>) {
        match event {
            Event::Message { .. } => seen.copies = MAX_COPIES.min(seen.copies + 1),
            Event::Timer(()) => seen.timeouts += 1,
            Event::Input(()) => {}
        }
    }

    fn forged(&self) -> &[Envelope<()>] {
        &self.forged
    }

    fn configs(&self) -> BTreeMap<NodeId, NodeId> {
        self.nodes.iter().map(|&id| (id, id)).collect()
    }
}
