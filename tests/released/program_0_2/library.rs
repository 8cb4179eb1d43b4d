//! The planner, roles and the migration of a replica's disk.

use std::num::NonZeroU64;

use althing::coordination::Count;
use althing::coordination::advisor::{Advice, Infeasible, Workload};
use althing::coordination::dag::{Edge, Task, TaskGraph};
use althing::coordination::planner::{
    self, Bottleneck, NoSchedule, Plan, PlanError, Planner, Recommendation, Row, Times,
};
use althing::coordination::regimes::{Point, Regime};
use althing::coordination::schedule::{Agent, Schedule, ScheduleError};
use althing::coordination::usl::{FitError, RunTime, ThroughputLaw};
use althing::replicated::{Disk, Write};
use althing::task_market::TaskList;
use althing::task_market::server::{self, State};
use althing::{Event, Machine, NodeId, Op, Outbox};

use crate::Tested;

#[test]
fn the_planner_advises_an_agent_for_each_parallel_task() -> Tested {
    let edges = [1, 2, 3].map(|to| Edge { from: 0, to, delay: 0 });
    let graph = TaskGraph::new(vec![Task { time: 10, ..Task::default() }; 4], &edges)?;
    let best = Planner::new(graph, Agent::alike(5), NonZeroU64::MIN)?.plan().recommendation?;
    assert_eq!((best.advice.point.agents.get(), best.schedule.makespan), (3, 20));
    assert!(matches!(best.bottleneck, Bottleneck::CriticalPath));
    Ok(())
}

/// A user's machine without a disk. It outputs its input.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Echo;

impl Machine for Echo {
    type Config = ();
    type Durable = ();
    type Input = u8;
    type Message = ();
    type Timer = ();
    type Output = u8;

    fn restart((): (), (): (), _: &mut Outbox<Self>) -> Self {
        Self
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(input) = event {
            out.output(input);
        }
    }
}

#[althing::roles]
enum Node {
    Server(Echo),
    Client(Echo),
}

#[test]
fn a_role_takes_only_its_own_inputs() {
    let mut out = Outbox::new();
    let mut node = Node::restart(Node::Client(()), Default::default(), &mut out);
    node.step(Event::Input(Node::Server(1)), &mut out);
    node.step(Event::Input(Node::Client(2)), &mut out);
    assert!(matches!(out.drain().collect::<Vec<_>>()[..], [Op::Output(Node::Client(2))]));
    assert_eq!(node.as_server(), None);
    assert_eq!(node.into_client(), Some(Echo));
}

#[expect(dead_code)]
fn planning() {
    types! {
        planner::NEAR => f64;
        planner::enough_agents => fn(&TaskGraph) -> usize;
        |most| planner::team_sizes(most, 1_u32, 1_u32).collect() => fn(Count) -> Vec<Count>;
        Planner::new => fn(TaskGraph, Vec<Agent>, NonZeroU64) -> Result<Planner, PlanError>;
        Planner::graph => fn(&Planner) -> &TaskGraph;
        Planner::workload => fn(&Planner) -> &Workload;
        Planner::workload_mut => fn(&mut Planner) -> &mut Workload;
        Planner::time => fn(&Planner, u64) -> f64;
        Planner::plan => fn(&Planner) -> Plan;
        PlanError::Schedule => fn(ScheduleError) -> PlanError;
        NoSchedule::Scheduler => fn(ScheduleError) -> NoSchedule;
        |needed| NoSchedule::TooFewAgents { needed } => fn(Count) -> NoSchedule;
        FitError::in_rows => fn(FitError, &[usize]) -> FitError;
        ThroughputLaw::run_time => fn(&ThroughputLaw) -> RunTime;
    }
    fields! {
        Plan {
            recommendation: Result<Recommendation, Infeasible>, rows: Vec<Row>, by_formula: (Regime, Point),
        }
        Recommendation {
            advice: Advice, schedule: Schedule, lower_bound: f64, bottleneck: Bottleneck,
            smallest_near: Point,
            is_exhaustive: bool,
        }
        Row { regime: Regime, point: Point, times: Result<Times, NoSchedule>, violation: Option<String> }
        Times { lower: f64, scheduled: f64, is_optimal: bool, upper: f64, speedup: f64, efficiency: f64 }
        RunTime { work: f64, serial_fraction: f64, coordination_cost: f64 }
    }
}

#[expect(dead_code)]
fn disks_of_replicas() {
    types! {
        |disk| disk.convert(State::from, server::Write::from) => fn(Disk<TaskList>) -> Disk<State>;
        Disk::restored => fn(State, NodeId) -> Option<Disk<State>>;
        |write| write.contains(|_: &server::Write| true, |_: &State| true) => fn(&Write<State>) -> bool;
    }
}
