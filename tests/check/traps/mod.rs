//! Mistakes that a user can make, none of which may pass in silence.

mod assumptions;
mod bounds;
mod calls;
mod contract;
mod crashes;
mod dead;
mod declaration;
mod declared;
mod deferral;
mod fair_runs;
mod liveness;
mod network;
mod outages;
mod protocols;
mod random_reports;
mod reduced;
mod resumed;
mod searches;
mod skipped_runs;
mod stops;
mod stories;
mod symmetry;
mod timers;
mod vacuity;
mod walks;

use std::fmt;
use std::hash::{Hash, Hasher};

use althing::relabel::Relabel;
use althing::{Durable, Event, Machine, NodeId, Outbox, Persistent};
use althing_check::trace::Trace;
use althing_check::{Cluster, Findings, Limits, Report, Status};

use crate::{assumes, quiet};

/// What a toy does. It gets `None` at a start.
type Rule = fn(&mut Toy, Option<Event<Toy>>, &mut Outbox<Toy>);

/// A rule that is no part of the state.
#[derive(Clone)]
struct Code(Rule);

impl PartialEq for Code {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Code {}

impl Hash for Code {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
struct Toy {
    id: NodeId,
    x: u32,
    disk: Persistent<Disk>,
    #[relabel(keep)]
    code: Code,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Relabel)]
struct Disk(u32);

impl Durable for Disk {
    type Write = u32;

    fn apply(&mut self, new: &u32) {
        self.0 = *new;
    }
}

impl Machine for Toy {
    type Config = Toy;
    type Durable = Disk;
    type Input = ();
    type Message = u32;
    type Timer = ();
    type Output = ();

    fn restart(config: Toy, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut toy = Self { disk: Persistent::restored(disk), ..config };
        (toy.code.0)(&mut toy, None, out);
        toy
    }

    fn durable(&self) -> Disk {
        (*self.disk).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        (self.code.0)(self, Some(event), out);
    }
}

fn n(number: u8) -> NodeId {
    NodeId::new(number).expect("a node")
}

fn configs(nodes: u8, rule: Rule) -> impl Iterator<Item = Toy> {
    (0..nodes).map(move |id| Toy { id: n(id), x: 0, disk: Persistent::restored(Disk(0)), code: Code(rule) })
}

fn toys(nodes: u8, rule: Rule) -> Cluster<Toy> {
    Cluster::new(configs(nodes, rule)).crashes(0)
}

fn below(limit: u32, cluster: Cluster<Toy>) -> Cluster<Toy> {
    cluster.always("Small", move |view| view.machines().all(|toy| toy.x < limit))
}

/// Counts every event.
const COUNT: Rule = |toy, event, _| toy.x += u32::from(event.is_some());

/// Two toys that count to 5, although `Small` allows only 2.
fn counters() -> Cluster<Toy> {
    below(3, toys(2, COUNT)).inputs([()]).environment(|toy, _| toy.x < 5)
}

/// The lock of the guide, whose owner is written into the code. `x` is 1 if it was given, and 2 if it is held.
fn lock<const OWNER: u8, const IS_BROKEN: bool>() -> Cluster<Toy> {
    toys(3, |toy, event, out| match event {
        Some(Event::Input(())) if toy.id != n(OWNER) => out.send(n(OWNER), 0),
        Some(Event::Message { from, message: 0 }) if toy.x == 0 || IS_BROKEN => {
            toy.x = 1;
            out.send(from, 1);
        }
        Some(Event::Message { message: 1, .. }) => toy.x = 2,
        _ => {}
    })
    .inputs([()])
    .always("OneHolder", |view| view.machines().filter(|toy| toy.x == 2).count() <= 1)
}

fn verify(cluster: Cluster<Toy>) -> Findings {
    cluster.verify(&quiet())
}

/// The trace of a property that must be violated.
#[track_caller]
fn violation<'a>(report: &'a Report, name: &str) -> &'a Trace {
    let property = report.properties.iter().find(|property| property.name == name);
    let property = property.filter(|property| property.status == Status::Violated && !report.is_ok());
    property
        .and_then(|property| property.trace.as_ref())
        .unwrap_or_else(|| panic!("{name} is not violated: {report}"))
}

/// Checks that a property is violated, that no other is said to hold, and that the report prints a cause with these
/// words. Returns the number of steps.
#[track_caller]
fn fails(report: &Report, name: &str, words: &[&str]) -> usize {
    let trace = violation(report, name);
    assert!(report.properties.iter().all(|property| property.status != Status::Holds), "{report}");
    for word in words {
        assert!(trace.cause().is_some_and(|cause| cause.contains(word)), "`{word}` is missing: {report}");
        assert!(report.to_string().contains(word), "{report}");
    }
    trace.lines.len()
}

/// Whether a caveat with these words is printed.
fn notes<R: fmt::Display>(findings: &Findings<R>, words: &str) -> bool {
    findings.caveats().iter().any(|caveat| caveat.contains(words)) && findings.to_string().contains(words)
}
