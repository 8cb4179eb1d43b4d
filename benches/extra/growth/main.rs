//! Measures how processor time grows with size, and draws it with two logarithmic axes.
//!
//! `cargo bench -p althing-benches --bench growth -- [assignment] [ledger] [schedule] [log] [checker]`
//!
//! Without a name, it draws all charts. Each point is the fastest of three runs.

mod chart;
mod checker;
#[path = "../assignment/instances.rs"]
mod instances;
#[path = "../../core/ledgers.rs"]
mod ledgers;
mod logs;

use std::error::Error;
use std::hint::black_box;
use std::path::Path;

use althing::Capabilities;
use althing::auction::{AssignmentProblem, solve};
use althing::contract_net::TaskId;
use althing::coordination::dag::planted::{Shape, planted};
use althing::coordination::schedule::{Agent, Priority, list};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use rustix::time::{ClockId, clock_gettime};

use chart::{Chart, Line};
use instances::Class;

type Measure = fn() -> Chart;

const CHARTS: [(&str, &str, Measure); 5] = [
    // The documentation of the module includes this one, so it has to be in the package.
    ("assignment", "src/auction/growth.svg", assignment),
    ("ledger", "docs/images/growth-ledger.svg", ledger),
    ("schedule", "docs/images/growth-schedule.svg", schedule),
    ("log", "docs/images/growth-log.svg", log),
    ("checker", "docs/images/growth-checker.svg", checker::chart),
];
const TASKS: [usize; 4] = [1_000, 10_000, 100_000, 1_000_000];

fn main() -> Result<(), Box<dyn Error>> {
    althing_test_support::exit_unless_benchmarking();

    let filters: Vec<_> = std::env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    for (name, file, measure) in CHARTS {
        if filters.is_empty() || filters.iter().any(|filter| filter == name) {
            let chart = measure();
            chart.print();
            chart.draw(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file))?;
        }
    }
    Ok(())
}

fn assignment() -> Chart {
    let solved = |problem: AssignmentProblem| {
        let (seconds, found) = fastest(|| solve::solve(&problem).expect("the problem is feasible"));
        assert_eq!(found.verify(&problem), Ok(()));
        (problem.tasks(), seconds)
    };
    let dense = Class::ALL.map(|class| {
        let point = |side| solved(instances::dense_problem(class, side, side));
        Line::new(format!("dense {}", class.name()), [250, 500, 1_000, 2_000, 4_000, 8_000].map(point))
    });
    let sparse = [Class::Uni, Class::Prod].map(|class| {
        let point = |side| {
            let (starts, arcs) = instances::sparse(class, side, side, 10);
            solved(AssignmentProblem::sparse(side, starts, arcs).expect("the costs are in range"))
        };
        Line::new(format!("sparse {}", class.name()), TASKS.map(point))
    });
    Chart { x: "tasks (= agents)", y: "seconds", lines: dense.into_iter().chain(sparse).collect() }
}

fn ledger() -> Chart {
    let (able_to, needed) = (Capabilities::from_bits(0b011_011), Capabilities::from_bits(0b000_100));
    let points = TASKS.map(|tasks| {
        let (mut ledger, mut turn) = (ledgers::ledger(tasks as u64), 0_u64);
        let open = nanoseconds(|| assert_eq!(ledger.open_to(able_to).take(100).map(black_box).count(), 100));
        let able = nanoseconds(|| assert_eq!(ledger.able(needed).take(100).map(black_box).count(), 100));
        let award = nanoseconds(|| {
            turn = turn.wrapping_add(0x9e37_79b9_7f4a_7c15);
            ledgers::award_and_release(&mut ledger, TaskId::new(turn % tasks as u64));
        });
        [open, able, award].map(|time| (tasks, time))
    });
    let names = ["find 100 tasks for an agent", "find 100 agents for a task", "award and release a task"];
    let lines = names.into_iter().enumerate().map(|(at, name)| Line::new(name, points.map(|all| all[at])));
    Chart { x: "open tasks", y: "nanoseconds", lines: lines.collect() }
}

fn schedule() -> Chart {
    let lines = [10, 1_000].map(|agents| {
        let point = |tasks: usize| {
            let shape = Shape { agents, tasks, edges: 5, length: 100 * tasks.div_ceil(agents) as u64 };
            let graph = planted(shape, &mut ChaCha8Rng::seed_from_u64(0)).expect("a valid graph").graph;
            let team = Agent::alike(agents);
            (tasks, fastest(|| list(&graph, &team, Priority::BottomLevel).expect("there is a schedule")).0)
        };
        Line::new(format!("{agents} agents"), TASKS.map(point))
    });
    Chart { x: "tasks", y: "seconds", lines: lines.into() }
}

fn log() -> Chart {
    let lines = [1, 64].map(|batch| {
        let point = |length: usize| {
            let mut servers = logs::Servers::new(length as u64);
            (length, nanoseconds(|| servers.commit(batch)) / batch as f64)
        };
        Line::new(format!("batches of {batch}"), [1_000, 10_000, 100_000, 1_000_000, 10_000_000].map(point))
    });
    Chart { x: "entries in the log", y: "nanoseconds for each command", lines: lines.into() }
}

/// The mean time of a short step.
fn nanoseconds(mut step: impl FnMut()) -> f64 {
    const STEPS: u32 = 50_000;
    fastest(|| (0..STEPS).for_each(|_| step())).0 * 1e9 / f64::from(STEPS)
}

/// The seconds and the result of the fastest run. All threads count, because the checker may start some.
fn fastest<T>(mut run: impl FnMut() -> T) -> (f64, T) {
    let now = || {
        let time = clock_gettime(ClockId::ProcessCPUTime);
        time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
    };
    let timed = |_| {
        let start = now();
        let result = black_box(run());
        (now() - start, result)
    };
    (0..3).map(timed).min_by(|a, b| a.0.total_cmp(&b.0)).expect("there are three runs")
}
