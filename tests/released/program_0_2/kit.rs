//! The checking kit. Only the models' clusters run, because their code is compiled already.

use std::process::ExitCode;

use althing::outbox::Writes;
use althing::{Event, NodeId, Outbox};
use althing_check::cli::{self, Program};
use althing_check::foreign::{Foreign, Latest, Replayed};
use althing_check::history::{Call, Verdict, judge_by_key};
use althing_check::liveness::LivenessReport;
use althing_check::stateright::actor::Delivery;
use althing_check::testing::{self, Failure, Run};
use althing_check::trace::Trace;
use althing_check::{
    Cluster, Faults, Findings, Limits, Model, Network, Register, Report, Scope, Space, Spill, SpillError,
};

use crate::Tested;
use crate::library::Echo;

#[test]
fn both_searches_say_what_they_have_explored() -> Tested {
    let space = althing_models::election::model().space("nodes=2,terms=1")?;
    let limits = Limits { threads: 1, ..Limits::default() };
    let reduced = space.verify(&limits);
    assert!(reduced.is_ok(), "{reduced}");
    assert_eq!(reduced.scope().nodes, 2);
    assert_eq!(reduced.combinations(), space.verify_in_full(&limits).combinations());
    Ok(())
}

/// A user's adapter for a node that is not a machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adapter;

impl Foreign for Adapter {
    type Node = std::rc::Rc<u8>;
    type Digest = u8;
    type Disk = Latest<u8>;
    type Input = u8;
    type Message = ();
    type Timer = ();
    type Output = ();

    fn start(&self, Latest(value): &Latest<u8>, _: &mut Outbox<Replayed<Self>>) -> Self::Node {
        (*value).into()
    }

    fn step(&self, node: &mut Self::Node, event: Event<Replayed<Self>>, out: &mut Outbox<Replayed<Self>>) {
        if let Event::Input(value) = event {
            *node = value.into();
            out.write(value);
        }
    }

    fn digest(&self, node: &Self::Node) -> u8 {
        **node
    }
}

#[expect(dead_code)]
fn clusters() {
    let cluster = || -> Cluster<Echo> {
        Cluster::<Echo>::new([(), ()])
            .copies(2_u8)
            .repeat_prologue()
            .can_crash(|_: &Echo| true)
            .choices(|_: &Echo| vec![1])
            .ordered_links(2_u8)
            .breaks(1_u8, |(): &(), _: NodeId| 0)
            .linearizable(Register(0_u8), |input| Some(Some(input)), Some)
            .deadlock_free(|view| view.machines().count() == 2)
            .eventually("Starts", |nodes: &[&Echo]| !nodes.is_empty())
            .eventually_always("Stays", |nodes: &[&Echo]| !nodes.is_empty())
            .symmetry_tests(10_u64)
    };
    testing::fuzz(cluster, b"bytes");
    types! {
        Model::of("echo", cluster).with_mutant("silent", "Starts", cluster) => Model;
        Cluster::verify => fn(Cluster<Echo>, &Limits) -> Findings<Report>;
        Cluster::test => fn(Cluster<Echo>);
        Cluster::try_test => fn(Cluster<Echo>, &Limits) -> Result<(), Failure>;
        Cluster::fuzz => fn(Cluster<Echo>, &[u8]);
        Cluster::try_fuzz => fn(Cluster<Echo>, &[u8]) -> Result<(), Failure>;
        cluster().runs(10_usize) => _;
        Cluster::foreign([Adapter]) => Cluster<Replayed<Adapter>>;
        Replayed::config => fn(&Replayed<Adapter>) -> &Adapter;
        Replayed::digest => fn(&Replayed<Adapter>) -> &u8;
        Replayed::disk => fn(&Replayed<Adapter>) -> &Latest<u8>;
        [Delivery::Duplicating, Delivery::NonDuplicating(1_u8), Delivery::Ordered(1_u8)] => [Delivery; 3];
    }
}

#[expect(dead_code)]
fn searches_and_their_results() {
    types! {
        Space::verify_at_random => fn(&Space, u64, usize, &Limits) -> Findings;
        Space::verify_by_stateright => fn(&Space, &Limits) -> Findings;
        Space::verify_on_disk => fn(&Space, &Limits, &Spill) -> Result<Findings, SpillError>;
        Space::verify_liveness => fn(&Space, &Limits) -> Findings<LivenessReport>;
        Space::scope => fn(&Space) -> Scope;
        Space::symmetry_tests => fn(Space, u64) -> Space;
        Space::shortest_within => fn(Space, usize) -> Space;
        Space::test => fn(&Space);
        Space::try_test => fn(&Space, &Limits) -> Result<(), Failure>;
        Space::fuzz => fn(&Space, &[u8]);
        Space::try_fuzz => fn(&Space, &[u8]) -> Result<(), Failure>;
        Findings::combinations => fn(&Findings) -> Option<usize>;
        Findings::caveats => fn(&Findings) -> &[String];
        Findings::into_report => fn(Findings) -> Report;
        Report::from => fn(Findings) -> Report;
        Report::may_have_collided => fn(&Report) -> bool;
        LivenessReport::may_have_collided => fn(&LivenessReport) -> bool;
        Failure::trace => fn(&Failure) -> Option<&Trace>;
        Run::trace => fn(&Run) -> Trace;
        |run| run.check().is_ok() => fn(&Run) -> bool;
        Trace::cause => fn(&Trace) -> Option<&str>;
        Trace::html => fn(&Trace) -> String;
        Model::guarantees => fn(Model, &'static str, &'static str, &'static [&'static str]) -> Model;
        |calls| judge_by_key(Register(0), calls, Option::is_some, 9_usize)
            => fn(&[Call<Option<u8>, u8>]) -> Verdict<u8>;
    }
    fields! {
        Scope {
            nodes: usize, network: Network, copies: Option<u8>, link_capacity: Option<u8>, breaks: bool,
            spares_nodes: bool, choices: bool, faults: Faults, inputs: usize, scripted: usize,
            environment: bool,
            budgets: Vec<u8>, timed: bool, symmetry: bool, dead: bool, notes: bool, subsumption: bool,
            left_to_full_search: Vec<&'static str>, only: Option<String>,
        }
    }
}

#[expect(dead_code)]
fn command_line() {
    types! {
        cli::main => fn(Vec<Model>) -> ExitCode;
        Program::new => fn(Vec<Model>) -> Program;
        Program::named => fn(Program, &str) -> Program;
        Program::examples => fn(Program, fn(&str) -> Option<&'static str>) -> Program;
        Program::command => fn(&Program) -> clap::Command;
        Program::run => fn(&Program, &clap::ArgMatches) -> ExitCode;
    }
}
