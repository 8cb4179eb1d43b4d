//! Properties judge only finished steps, although a crash can still interrupt a step.

use std::collections::BTreeMap;

use althing::{Event, Machine, NodeId, Op, Outbox};
use althing_stateright::check::{Failure, sample, search, walk};
use althing_stateright::system::{Scenario, System};
use stateright::{Checker, Model, Property};

const NODE: NodeId = NodeId::outside(0);
const PEER: NodeId = NodeId::outside(1);

const TOLD: &str = "a node that has delivered has told its application";
const HALFWAY: &str = "a node has delivered, but has not told its application";
const ACKNOWLEDGED: &str = "an acknowledged message has reached the application";

#[test]
fn no_check_judges_a_step_halfway() {
    for effects in all_steps() {
        let system = system(&effects, TOLD);
        let unreached = Err(Failure::Unreached { property: HALFWAY });

        assert_eq!(search(system.clone()).map(drop), unreached, "{effects:?}");
        assert_eq!(walk(&system, &[0; 4]), Ok(()), "{effects:?}");
        assert_eq!(sample(std::slice::from_ref(&system), 0..2), unreached, "{effects:?}");
        assert_eq!(discoveries_of_stateright(system), [""; 0], "{effects:?}");
    }
}

#[test]
fn an_acknowledgement_before_the_output_fails_only_through_a_crash() {
    for effects in all_steps() {
        let system = system(&effects, ACKNOWLEDGED);
        let first_visible = effects.iter().find(|effect| **effect != Effect::Store);
        let is_buggy = first_visible == Some(&Effect::Acknowledge);

        match search(system.clone()) {
            Err(Failure::Violated { steps, .. }) => {
                assert!(is_buggy, "{effects:?}");
                assert!(steps[1].starts_with("n0 crashes"), "{steps:?}");
            }
            other => assert!(!is_buggy, "{effects:?}: {other:?}"),
        }
        assert_eq!(discoveries_of_stateright(system).contains(&ACKNOWLEDGED), is_buggy, "{effects:?}");
    }
}

#[test]
fn a_random_run_that_ends_within_a_step_judges_that_step() {
    let system = system(&[Effect::Store, Effect::Acknowledge], ACKNOWLEDGED);

    // The two bytes choose only the input, whose step pauses at its sync.
    let result = walk(&system, &[0; 2]);
    assert!(matches!(result, Err(Failure::Violated { property: ACKNOWLEDGED, .. })), "{result:?}");
}

/// Every sequence of three effects that has an output.
fn all_steps() -> impl Iterator<Item = [Effect; 3]> {
    let effects = [Effect::Store, Effect::Acknowledge, Effect::Tell];
    let steps = (0..27).map(move |number| [1, 3, 9].map(|place| effects[number / place % 3]));
    steps.filter(|step| step.contains(&Effect::Tell))
}

fn system(effects: &[Effect], invariant: &'static str) -> System<Delivery> {
    let scenario = Delivery { effects: effects.to_vec(), invariant };
    System { scenario, max_crashes: 1, max_timeouts: None, duplicates: false }
}

/// The Explorer and `Model::checker` don't go through `search`.
fn discoveries_of_stateright(system: System<Delivery>) -> Vec<&'static str> {
    system.checker().spawn_bfs().join().discoveries().into_keys().collect()
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Effect {
    Store,
    Acknowledge,
    Tell,
}

/// Delivers its input in one step, which has these effects.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Node {
    effects: Vec<Effect>,
    has_delivered: bool,
}

impl Machine for Node {
    type Config = Vec<Effect>;
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = ();

    fn restart(effects: Vec<Effect>, (): (), _out: &mut Outbox<Self>) -> Self {
        Self { effects, has_delivered: false }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        self.has_delivered |= event == Event::Input(());

        for effect in &self.effects {
            match effect {
                Effect::Store => {
                    out.push(Op::Write(()));
                    out.push(Op::Sync);
                }
                Effect::Acknowledge => out.send(PEER, ()),
                Effect::Tell => out.output(()),
            }
        }
    }
}

#[derive(Clone)]
struct Delivery {
    effects: Vec<Effect>,
    /// The other invariant is not checked.
    invariant: &'static str,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Seen {
    has_told: bool,
    has_acknowledged: bool,
}

impl Scenario for Delivery {
    type Node = Node;
    type History = Seen;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always(TOLD, |system, state| {
                let has_delivered = state.machines().any(|node| node.has_delivered);
                system.scenario.invariant != TOLD || !has_delivered || state.history.has_told
            }),
            Property::<System<Self>>::always(ACKNOWLEDGED, |system, state| {
                let Seen { has_told, has_acknowledged } = state.history;
                system.scenario.invariant != ACKNOWLEDGED || !has_acknowledged || has_told
            }),
            Property::<System<Self>>::sometimes(HALFWAY, |_, state| {
                state.machines().any(|node| node.has_delivered) && !state.history.has_told
            }),
        ]
    }

    fn observe_op(seen: &mut Seen, _id: NodeId, op: &Op<Node>, (): &()) {
        seen.has_told |= matches!(op, Op::Output(()));
        seen.has_acknowledged |= matches!(op, Op::Send { .. });
    }

    fn configs(&self) -> BTreeMap<NodeId, Vec<Effect>> {
        BTreeMap::from([(NODE, self.effects.clone()), (PEER, Vec::new())])
    }

    fn inputs(&self, node: &Node) -> Vec<()> {
        if node.has_delivered || node.effects.is_empty() { Vec::new() } else { vec![()] }
    }
}
