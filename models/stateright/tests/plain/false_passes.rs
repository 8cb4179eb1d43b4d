//! Small broken protocols and scenarios, as a new user might write them. None may pass.

use std::collections::{BTreeMap, HashSet};
use std::hash::{Hash, Hasher};

use althing::{Event, Machine, NodeId, Op, Outbox};
use althing_stateright::check::{Failure, Mistake, fuzz, search, walk};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

const SENDER: NodeId = NodeId::outside(0);
const RECEIVER: NodeId = NodeId::outside(1);

/// The sender sends this many messages, each after the acknowledgement of the one before.
const MESSAGES: u8 = 4;
const DELIVERED: &str = "an acknowledged message has been delivered";

#[test]
fn the_protocol_passes_without_a_flaw() -> Result<(), Failure> {
    search(system(Flaw::None))?;
    (0..20).try_for_each(|seed| fuzz(&system(Flaw::None), &[seed]))
}

#[test]
fn a_crash_comes_between_an_acknowledgement_and_its_output() {
    let system = system(Flaw::AcknowledgesFirst);
    assert!(search(System { max_crashes: 0, ..system.clone() }).is_ok());

    let Err(Failure::Violated { property, steps }) = search(system) else { panic!("no violation") };
    assert_eq!(property, DELIVERED);
    assert!(steps.iter().any(|step| step == "n1 crashes and restarts"), "{steps:?}");
}

#[test]
fn a_hash_that_skips_a_field_is_named() {
    let failure = search(system(Flaw::HashSkipsCount)).expect_err("the hash is incomplete");

    assert!(matches!(failure, Failure::Mistaken(Mistake::IncompleteHash { .. })), "{failure}");
    assert!(failure.to_string().contains("count: 1"), "{failure}");
}

#[test]
fn a_step_that_depends_on_the_order_of_a_hash_set_is_named() {
    // One repetition would notice the order of two elements only half of the time.
    for _ in 0..20 {
        let step = format!("n1 receives from n0: Data({MESSAGES})");
        assert_eq!(search(system(Flaw::IteratesHashSet)), Err(Mistake::Nondeterminism { step }.into()));
    }
}

#[test]
fn a_scenario_without_inputs_is_refused() {
    for flaw in [Flaw::NoInputs, Flaw::NoInputsButIdleTimer] {
        let system = system(flaw);
        let refusal = Failure::Mistaken(Mistake::NothingHappens);

        assert_eq!(fuzz(&system, &[1]), Err(refusal.clone()), "{flaw:?}");
        assert_eq!(walk(&system, &[1; 20]), Err(refusal.clone()), "{flaw:?}");
        assert_eq!(search(system), Err(refusal), "{flaw:?}");
    }
}

#[test]
fn an_eventually_property_is_refused() {
    let scenario = Transfer::<true>(Flaw::None);
    let system = System { scenario, max_crashes: 1, max_timeouts: None, duplicates: false };
    let refusal = Failure::Mistaken(Mistake::Liveness { property: "impossible" });

    assert_eq!(fuzz(&system, &[1]), Err(refusal.clone()));
    assert_eq!(walk(&system, &[1; 20]), Err(refusal.clone()));
    assert_eq!(search(system), Err(refusal));
}

#[test]
fn a_random_run_returns_a_panic_with_its_shrunk_steps() {
    let system = system(Flaw::Overflows);
    let failure = (0..20).find_map(|seed| fuzz(&system, &[seed]).err()).expect("some run panics");

    let Failure::Panicked { panic, steps } = &failure else { panic!("{failure}") };
    assert!(panic.contains("false_passes.rs"), "{panic}");
    assert!(panic.contains("overflow"), "{panic}");
    assert_eq!(steps.len(), 4, "{failure}");
    assert_eq!(steps[3], "n1 receives from n0: Data(2)\n      panics");
}

fn system(flaw: Flaw) -> System<Transfer<false>> {
    System { scenario: Transfer(flaw), max_crashes: 1, max_timeouts: None, duplicates: false }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Flaw {
    None,
    AcknowledgesFirst,
    HashSkipsCount,
    IteratesHashSet,
    NoInputs,
    NoInputsButIdleTimer,
    Overflows,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct Node {
    id: NodeId,
    flaw: Flaw,
    /// The number of the latest message that this node has sent or received.
    count: u8,
}

impl Hash for Node {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if self.flaw != Flaw::HashSkipsCount {
            self.count.hash(hasher);
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Message {
    Data(u8),
    Acknowledged(u8),
}

impl Machine for Node {
    type Config = (NodeId, Flaw);
    type Durable = ();
    type Input = ();
    type Message = Message;
    type Timer = ();
    type Output = u8;

    fn restart((id, flaw): Self::Config, (): (), out: &mut Outbox<Self>) -> Self {
        if flaw == Flaw::NoInputsButIdleTimer {
            out.arm(());
        }
        Self { id, flaw, count: 0 }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { message: Message::Data(number), .. } => self.receive(number, out),
            Event::Timer(()) => {
                out.disarm(());
                out.arm(());
            }
            _ if self.count < MESSAGES => {
                self.count += 1;
                out.send(RECEIVER, Message::Data(self.count));
            }
            _ => {}
        }
    }
}

impl Node {
    fn receive(&mut self, number: u8, out: &mut Outbox<Self>) {
        self.count = match self.flaw {
            Flaw::IteratesHashSet if number == MESSAGES => {
                HashSet::from([1, 2]).into_iter().next().expect("the set has elements")
            }
            Flaw::Overflows => number * 200,
            _ => number,
        };

        if self.flaw == Flaw::AcknowledgesFirst {
            out.send(SENDER, Message::Acknowledged(number));
            out.output(number);
        } else {
            out.output(number);
            out.send(SENDER, Message::Acknowledged(number));
        }
    }
}

#[derive(Clone)]
struct Transfer<const HAS_GOAL: bool>(Flaw);

/// The highest numbers that the receiver's application has got, and that the sender has seen acknowledged.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Progress {
    delivered: u8,
    acknowledged: u8,
}

impl<const HAS_GOAL: bool> Scenario for Transfer<HAS_GOAL> {
    type Node = Node;
    type History = Progress;

    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = vec![Property::<System<Self>>::always(DELIVERED, |_, state| {
            state.history.acknowledged <= state.history.delivered
        })];
        if HAS_GOAL {
            properties.push(Property::eventually("impossible", |_, _| false));
        }
        properties
    }

    fn observe_op(progress: &mut Progress, _id: NodeId, op: &Op<Node>, (): &()) {
        if let Op::Output(number) = op {
            progress.delivered = progress.delivered.max(*number);
        }
    }

    fn observe_event(progress: &mut Progress, _id: NodeId, event: &Event<Node>) {
        if let Event::Message { message: Message::Acknowledged(number), .. } = event {
            progress.acknowledged = progress.acknowledged.max(*number);
        }
    }

    fn configs(&self) -> BTreeMap<NodeId, (NodeId, Flaw)> {
        BTreeMap::from([SENDER, RECEIVER].map(|id| (id, (id, self.0))))
    }

    fn inputs(&self, node: &Node) -> Vec<()> {
        let is_forgotten = matches!(self.0, Flaw::NoInputs | Flaw::NoInputsButIdleTimer);
        if node.id == SENDER && node.count == 0 && !is_forgotten { vec![()] } else { Vec::new() }
    }
}
