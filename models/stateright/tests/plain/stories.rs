//! A counterexample has one entry for each step, with the writes and outputs that the node really performed.

use std::collections::BTreeMap;

use althing::{Durable, Event, Machine, NodeId, Op, Outbox, Persistent};
use althing_stateright::check::{Failure, search};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

#[test]
fn a_step_shows_its_write_and_the_output_after_its_sync() {
    assert_eq!(story(Report::Stored), ["n0 gets an input: ()\n      writes ()\n      outputs Stored"]);
}

#[test]
fn a_crash_hides_the_rest_of_its_step_and_shows_the_restart() {
    let steps = ["n0 gets an input: ()\n      writes ()", "n0 crashes and restarts\n      outputs Recovered"];
    assert_eq!(story(Report::Recovered), steps);
}

/// The steps of the shortest run in which this is the node's first report.
fn story(first_report: Report) -> Vec<String> {
    let scenario = Forbids(first_report);
    match search(System { scenario, max_crashes: 1, max_timeouts: None, duplicates: false }) {
        Err(Failure::Violated { steps, .. }) => steps,
        other => panic!("expected a violation, but got {other:?}"),
    }
}

/// Sets a flag on its disk, and reports when that is durable.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Setter(Persistent<Flag>);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Flag(bool);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Report {
    Stored,
    Recovered,
}

impl Durable for Flag {
    type Write = ();

    fn apply(&mut self, (): &()) {
        self.0 = true;
    }
}

impl Machine for Setter {
    type Config = ();
    type Durable = Flag;
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = Report;

    fn restart((): (), flag: Flag, out: &mut Outbox<Self>) -> Self {
        if flag.0 {
            out.output(Report::Recovered);
        }
        Self(Persistent::restored(flag))
    }

    fn durable(&self) -> Flag {
        *self.0
    }

    fn step(&mut self, _: Event<Self>, out: &mut Outbox<Self>) {
        self.0.record((), out);
        out.output(Report::Stored);
    }
}

struct Forbids(Report);

impl Scenario for Forbids {
    type Node = Setter;
    /// The first report.
    type History = Option<Report>;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![Property::<System<Self>>::always("not this report", |system, state| {
            state.history != Some(system.scenario.0)
        })]
    }

    fn observe_op(first_report: &mut Option<Report>, _id: NodeId, op: &Op<Setter>, _disk: &Flag) {
        if let Op::Output(report) = op {
            first_report.get_or_insert(*report);
        }
    }

    fn describe(_: &Option<Report>) -> String {
        String::new()
    }

    fn configs(&self) -> BTreeMap<NodeId, ()> {
        BTreeMap::from([(NodeId::outside(0), ())])
    }

    fn inputs(&self, _node: &Setter) -> Vec<()> {
        vec![()]
    }
}
