//! Random instances for the assignment benchmarks, always from the same seed.

use althing::auction::AssignmentProblem;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The distribution of the costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// Uniform below 1,000,000.
    Uni,
    /// The agent's rate times the task's size, each up to 1,000, plus noise below 1,000.
    Prod,
    /// The distance between two points in a square with a side of 1,000,000.
    Geometric,
}

impl Class {
    pub(crate) const ALL: [Self; 3] = [Self::Uni, Self::Prod, Self::Geometric];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Uni => "uni",
            Self::Prod => "prod",
            Self::Geometric => "geometric",
        }
    }
}

/// The cost of each pair. Some classes draw a cost when it is asked for, so the order of the calls
/// matters.
struct Costs {
    class: Class,
    rng: ChaCha8Rng,
    tasks: Vec<[u32; 2]>,
    agents: Vec<[u32; 2]>,
}

impl Costs {
    fn new(class: Class, tasks: usize, agents: usize) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let bound = if class == Class::Prod { 1_000 } else { 1_000_000 };
        let mut draw = |count| (0..count).map(|_| [(); 2].map(|()| rng.random_range(1..=bound))).collect();
        let (tasks, agents) = (draw(tasks), draw(agents));
        Self { class, rng, tasks, agents }
    }

    fn of(&mut self, task: usize, agent: usize) -> u32 {
        let ([x, y], [u, v]) = (self.tasks[task], self.agents[agent]);
        match self.class {
            Class::Uni => self.rng.random_range(0..1_000_000),
            Class::Prod => x * u + self.rng.random_range(0..1_000),
            Class::Geometric => f64::from(x.abs_diff(u)).hypot(f64::from(y.abs_diff(v))) as u32,
        }
    }
}

pub(crate) fn dense(class: Class, tasks: usize, agents: usize) -> Vec<u32> {
    let mut costs = Costs::new(class, tasks, agents);
    (0..tasks * agents).map(|place| costs.of(place / agents, place % agents)).collect()
}

/// A sparse problem with `degree` arcs per task. It needs at least as many agents as tasks, and always
/// has a complete assignment.
pub(crate) fn sparse(
    class: Class,
    tasks: usize,
    agents: usize,
    degree: usize,
) -> (Vec<usize>, Vec<(u32, u32)>) {
    let mut costs = Costs::new(class, tasks, agents);
    let mut order: Vec<_> = (0..agents as u32).collect();
    order.shuffle(&mut costs.rng);
    let (mut starts, mut arcs) = (vec![0], Vec::with_capacity(tasks * degree));
    for (task, &planted) in order.iter().take(tasks).enumerate() {
        let first = arcs.len();
        arcs.push((planted, costs.of(task, planted as usize)));
        while arcs.len() - first < degree {
            let agent = costs.rng.random_range(0..agents as u32);
            if arcs[first..].iter().all(|(other, _)| *other != agent) {
                arcs.push((agent, costs.of(task, agent as usize)));
            }
        }
        starts.push(arcs.len());
    }
    (starts, arcs)
}

pub(crate) fn dense_problem(class: Class, tasks: usize, agents: usize) -> AssignmentProblem {
    AssignmentProblem::dense(tasks, agents, dense(class, tasks, agents)).expect("the costs are in range")
}
