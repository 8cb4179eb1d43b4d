//! A check that cannot be finished returns a failure, which says why.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, thread};

use althing::{Event, Machine, NodeId, Op, Outbox};
use althing_stateright::check::{Failure, fuzz, search, search_on_all_cores};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

/// Each node counts this far, unless it is unbounded.
const LAST: u64 = 3;
/// The states of two nodes that count from 0 to `LAST`.
const STATES: usize = 16;

#[test]
fn a_message_to_oneself_fails_with_its_run() {
    for (flaw, step_count) in [(Flaw::SendsToItself, 3), (Flaw::SendsToItselfAtStart, 0)] {
        let system = system(flaw, 1, STATES);

        for result in [fuzz(&system, &[1]), search(system).map(drop)] {
            let Err(Failure::Panicked { panic, steps }) = result else { panic!("{flaw:?}: {result:?}") };
            assert!(panic.contains("n0 sends to itself, which no host delivers. Handle it"), "{panic}");
            assert_eq!(steps.len(), step_count, "{steps:?}");
        }
    }
}

#[test]
fn a_search_returns_the_shortest_run_to_any_panic() {
    for flaw in [Flaw::StepPanics, Flaw::InputsPanic, Flaw::InvariantPanics, Flaw::WitnessPanics] {
        let system = system(flaw, 2, STATES);
        let result = search(system.clone());
        assert_eq!(search_on_all_cores(system, |_| {}), result);

        let Err(Failure::Panicked { panic, steps }) = result else { panic!("{flaw:?}: {result:?}") };
        assert!(panic.contains("unfinished.rs"), "{panic}");
        assert!(panic.ends_with(&format!("{flaw:?}")), "{panic}");
        assert_eq!(steps.len(), 3, "{steps:?}");
        assert!(steps.iter().all(|step| step.starts_with("n0 gets an input")), "{steps:?}");
    }
}

#[test]
#[should_panic(expected = "This run ends in a panic:\n   1. n0 gets an input: ()\n   2. n0 gets an input")]
fn unwrap_prints_the_readable_run() {
    search(system(Flaw::StepPanics, 1, STATES)).unwrap();
}

#[test]
fn an_unbounded_counter_ends_the_search_with_advice() {
    for nodes in 1..=4 {
        let system = system(Flaw::Unbounded, nodes, 2_000);
        let failure = Failure::TooLarge { max_states: 2_000 };
        assert!(failure.to_string().contains("Bound the scenario"), "{failure}");

        assert_eq!(search_on_all_cores(system.clone(), |_| {}), Err(failure.clone()));
        assert_eq!(search(system), Err(failure));
    }
}

#[test]
fn a_search_passes_only_within_its_limit() {
    assert_eq!(search(system(Flaw::None, 2, STATES)), Ok(STATES));
    assert_eq!(search(system(Flaw::None, 2, STATES - 1)), Err(Failure::TooLarge { max_states: STATES - 1 }));
}

#[test]
fn long_runs_reach_the_limit_with_fewer_states() {
    let long_run = Flaw::CountsTo(2_000);
    assert_eq!(search(system(long_run, 1, 3_000)), Err(Failure::TooLarge { max_states: 3_000 }));
    assert_eq!(search(system(long_run, 1, 5_000)), Ok(2_001));
}

/// The test starts itself again as a process, to read its standard error. That search sleeps most of the time.
#[test]
fn a_long_search_shows_its_progress_under_cargo_test() {
    const IS_CHILD: &str = "ALTHING_TEST_SLOW_SEARCH";
    if env::var_os(IS_CHILD).is_some() {
        assert_eq!(search(system(Flaw::Slow, 1, 1_000)), Err(Failure::TooLarge { max_states: 1_000 }));
        return;
    }

    let mut child = Command::new(env::current_exe().unwrap())
        .args(["--exact", "unfinished::a_long_search_shows_its_progress_under_cargo_test"])
        .env(IS_CHILD, "1")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    let mut line = String::new();
    BufReader::new(child.stderr.as_mut().unwrap()).read_line(&mut line).unwrap();
    child.kill().unwrap();
    child.wait().unwrap();

    assert!(line.starts_with("searching: "), "{line:?}");
    assert!(line.ends_with(" states after 10 s\n"), "{line:?}");
}

fn system(flaw: Flaw, nodes: u32, max_states: usize) -> System<Counters> {
    let scenario = Counters { flaw, nodes, max_states };
    System { scenario, max_crashes: 0, max_timeouts: None, duplicates: false }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Flaw {
    None,
    SendsToItself,
    SendsToItselfAtStart,
    StepPanics,
    InputsPanic,
    InvariantPanics,
    WitnessPanics,
    CountsTo(u64),
    Unbounded,
    /// The counter is unbounded, and a search sleeps in each state.
    Slow,
}

/// Counts its inputs.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Counter {
    id: NodeId,
    flaw: Flaw,
    count: u64,
}

impl Counter {
    /// Panics if the first node has this flaw, and has counted to the end.
    fn survives(&self, flaw: Flaw) -> bool {
        assert!(self.flaw != flaw || self.id.get() != 0 || self.count != LAST, "{flaw:?}");
        true
    }
}

impl Machine for Counter {
    type Config = (NodeId, Flaw);
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = ();

    fn restart((id, flaw): Self::Config, (): (), out: &mut Outbox<Self>) -> Self {
        if flaw == Flaw::SendsToItselfAtStart {
            out.send(id, ());
        }
        Self { id, flaw, count: 0 }
    }

    fn durable(&self) {}

    fn step(&mut self, _: Event<Self>, out: &mut Outbox<Self>) {
        self.count += 1;
        self.survives(Flaw::StepPanics);

        if self.flaw == Flaw::SendsToItself && self.count == LAST {
            out.send(self.id, ());
        }
    }
}

#[derive(Clone)]
struct Counters {
    flaw: Flaw,
    nodes: u32,
    max_states: usize,
}

impl Scenario for Counters {
    type Node = Counter;
    type History = ();

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always("the invariant", |_, state| {
                state.machines().all(|node| node.survives(Flaw::InvariantPanics))
            }),
            Property::<System<Self>>::sometimes("the witness", |system, state| {
                if system.scenario.flaw == Flaw::Slow {
                    thread::sleep(Duration::from_millis(200));
                }
                state.machines().all(|node| node.survives(Flaw::WitnessPanics))
            }),
        ]
    }

    fn observe_op((): &mut (), _id: NodeId, _op: &Op<Counter>, (): &()) {}

    fn configs(&self) -> BTreeMap<NodeId, (NodeId, Flaw)> {
        (0..self.nodes).map(NodeId::outside).map(|id| (id, (id, self.flaw))).collect()
    }

    fn inputs(&self, node: &Counter) -> Vec<()> {
        node.survives(Flaw::InputsPanic);

        let last = match self.flaw {
            Flaw::Unbounded | Flaw::Slow => u64::MAX,
            Flaw::CountsTo(last) => last,
            _ => LAST,
        };
        if node.count < last { vec![()] } else { Vec::new() }
    }

    fn max_states(&self) -> usize {
        self.max_states
    }
}
