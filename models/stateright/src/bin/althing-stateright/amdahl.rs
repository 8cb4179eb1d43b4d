//! Simulates teams of several sizes on one project, for comparison with Amdahl's law and the analytic bounds.

use std::error::Error;

use althing::coordination::laws::{Load, amdahl};
use althing::coordination::regimes::Sandwich;
use althing::coordination::simulator::{self, Running, Syncs, Task};
use althing::coordination::sync_cost::{Shape, SyncCost};
use althing::coordination::{Count, Fraction, NonNegative, Positive};

/// The project begins with one task, for which all others wait.
const SERIAL_HOURS: f64 = 10.0;
/// The other tasks take these times, and the longest start first.
const TASK_HOURS: [f64; 5] = [5.0, 4.0, 3.0, 2.0, 1.0];
const TASKS_OF_EACH_LENGTH: usize = 6;
/// At the end, one agent syncs with each of the others for this long.
const SYNC_HOURS: f64 = 2.5;

const TEAM_SIZES: [u32; 4] = [1, 4, 16, 32];

/// How many hours one team needs for the project.
pub(crate) struct Team {
    pub(crate) agents: u32,
    /// The time by Amdahl's law, in which syncing is free.
    pub(crate) amdahl: f64,
    /// The simulated time, and its lower and upper bound.
    pub(crate) time: Sandwich,
}

impl Team {
    pub(crate) fn is_within_bounds(&self) -> bool {
        const ROUNDING_ERROR: f64 = 1e-12;
        self.time.is_ordered(ROUNDING_ERROR) && self.amdahl <= self.time.lower * (1.0 + ROUNDING_ERROR)
    }
}

/// Describes the project for the table's heading.
pub(crate) fn project() -> String {
    let hours = parallel_hours();
    let total: f64 = hours.iter().sum();
    let tasks = hours.len();
    format!("{SERIAL_HOURS} h serial, {total} h in {tasks} tasks, {SYNC_HOURS} h of syncing per extra agent")
}

pub(crate) fn teams() -> [Team; 4] {
    TEAM_SIZES.map(|agents| team(agents).expect("the project's numbers are valid"))
}

fn team(agents: u32) -> Result<Team, Box<dyn Error>> {
    let size = Count::new(agents)?;
    let parallel_work: f64 = parallel_hours().iter().sum();
    let total_work = SERIAL_HOURS + parallel_work;
    let speedup = amdahl(Fraction::new(parallel_work / total_work)?, size.into());

    // The work and span laws give the lower bound. The upper bound is Graham's, for greedy schedules.
    let load = Load::new(Positive::new(parallel_work)?, Positive::new(TASK_HOURS[0])?)?;
    let sync = SyncCost { price: NonNegative::new(SYNC_HOURS)?, shape: Shape::Linear }.at(size);
    let time = Sandwich {
        lower: SERIAL_HOURS + load.at_least(size.into()) + sync,
        simulated: simulate(size, sync)?,
        upper: SERIAL_HOURS + load.at_most(size.into()) + sync,
    };

    Ok(Team { agents, amdahl: total_work / speedup, time })
}

fn simulate(size: Count, sync_hours: f64) -> Result<f64, Box<dyn Error>> {
    let mut tasks = vec![Task { time: Positive::new(SERIAL_HOURS)?, after: Vec::new() }];
    for hours in parallel_hours() {
        tasks.push(Task { time: Positive::new(hours)?, after: vec![0] });
    }

    let once_at_the_end = Syncs {
        every: Count::new(tasks.len().try_into()?)?,
        pause: NonNegative::new(sync_hours)?,
        rework: NonNegative::ZERO,
        running: Running::Held,
    };
    Ok(simulator::run(&tasks, size, once_at_the_end)?.makespan)
}

fn parallel_hours() -> Vec<f64> {
    TASK_HOURS.into_iter().flat_map(|hours| [hours; TASKS_OF_EACH_LENGTH]).collect()
}
