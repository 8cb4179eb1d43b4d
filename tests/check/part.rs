//! Machines with parts in both checkers, and the example of `docs/library/combine-machines.md`.

#[expect(dead_code, reason = "the tests do not call `main`")]
#[path = "../../crates/check/examples/cron.rs"]
mod cron;

use std::collections::BTreeMap;

use althing::part::{self, OnDemand, Part, Switch, TimerOfRun, Wiring};
use althing::relabel::Relabel;
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_check::Cluster;
use althing_stateright::check::{search, walk};
use althing_stateright::system::{Scenario, System};
use serde::{Deserialize, Serialize};
use stateright::Property;

use crate::quiet;

#[test]
fn one_cron_runs_in_each_term() {
    cron::cluster(false).test();
}

#[test]
fn a_deposed_leader_that_keeps_its_cron_is_caught() {
    let findings = cron::cluster(true).verify(&quiet());
    assert!(findings.to_string().contains("OneCronPerTerm is violated"), "{findings}");
}

/// Rings once after each start.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
struct Bell {
    has_rung: bool,
}

impl Machine for Bell {
    type Config = ();
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = ();

    fn restart((): (), (): (), out: &mut Outbox<Self>) -> Self {
        out.arm(());
        Self { has_rung: false }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, _: &mut Outbox<Self>) {
        self.has_rung |= event == Event::Timer(());
    }
}

/// An input starts both bells, so no timer is armed at the node's start.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
struct Bells {
    front: Part<OnDemand<Bell>>,
    back: Part<OnDemand<Bell>>,
    shares_variant: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel, Serialize, Deserialize)]
enum Timer {
    Front(TimerOfRun<()>),
    Back(TimerOfRun<()>),
}

type BellWiring = Wiring<Bells, OnDemand<Bell>>;

const FRONT: BellWiring = Wiring {
    part: |bells| &mut bells.front,
    write: |()| (),
    timer: Timer::Front,
    send: |_, _, (), _| {},
    output: |_, (), _| {},
};

fn back(shares_variant: bool) -> &'static BellWiring {
    const WRONG: BellWiring = Wiring { part: |bells| &mut bells.back, ..FRONT };
    const RIGHT: BellWiring = Wiring { timer: Timer::Back, ..WRONG };
    if shares_variant { &WRONG } else { &RIGHT }
}

impl Machine for Bells {
    type Config = bool;
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = Timer;
    type Output = ();

    fn restart(shares_variant: bool, (): (), out: &mut Outbox<Self>) -> Self {
        part::begin(out, |parts| Self {
            front: parts.restart(&FRONT, (), ()),
            back: parts.restart(back(shares_variant), (), ()),
            shares_variant,
        })
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let back = back(self.shares_variant);
        match event {
            Event::Input(()) => {
                FRONT.step(self, Event::Input(Switch::Start(())), out);
                back.step(self, Event::Input(Switch::Start(())), out);
            }
            Event::Timer(Timer::Front(timer)) => FRONT.step(self, Event::Timer(timer), out),
            Event::Timer(Timer::Back(timer)) => back.step(self, Event::Timer(timer), out),
            Event::Message { .. } => {}
        }
    }
}

impl Bells {
    fn run_together(&self) -> bool {
        self.front.running().is_some() == self.back.running().is_some()
    }

    fn have_rung(&self) -> bool {
        [&self.front, &self.back].iter().all(|bell| bell.running().is_some_and(|bell| bell.has_rung))
    }
}

fn cluster(shares_variant: bool) -> Cluster<Bells> {
    Cluster::<Bells>::new([shares_variant; 2])
        .inputs([()])
        .crashes(1)
        .symmetric()
        .traceable()
        .each_node("RunTogether", |node| node.machine.run_together())
        .sometimes("all have rung", |view| view.machines().all(Bells::have_rung))
}

struct TwoNodes {
    shares_variant: bool,
}

impl Scenario for TwoNodes {
    type Node = Bells;
    type History = ();

    fn configs(&self) -> BTreeMap<NodeId, bool> {
        NodeSet::first(2).iter().map(|id| (id, self.shares_variant)).collect()
    }

    fn inputs(&self, _: &Bells) -> Vec<()> {
        vec![()]
    }

    fn observe_op((): &mut (), _: NodeId, _: &Op<Bells>, (): &()) {}

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always("RunTogether", |_, state| {
                state.machines().all(Bells::run_together)
            }),
            Property::<System<Self>>::sometimes("all have rung", |_, state| {
                state.machines().all(Bells::have_rung)
            }),
        ]
    }
}

fn system(shares_variant: bool) -> System<TwoNodes> {
    System { scenario: TwoNodes { shares_variant }, max_crashes: 1, max_timeouts: None, duplicates: true }
}

#[test]
fn both_checkers_accept_two_parts_of_one_type() {
    cluster(false).test();
    assert!(search(system(false)).is_ok());
}

#[test]
fn both_checkers_name_a_timer_variant_that_two_parts_share() {
    let reports = [
        cluster(true).verify(&quiet()).to_string(),
        search(system(true)).expect_err("the search must fail").to_string(),
        walk(&system(true), &[7; 40]).expect_err("the random run must fail").to_string(),
    ];

    for report in reports {
        assert!(report.contains("two parts share the timer variant of Front("), "{report}");
    }
}
