//! The targets that walk a model.
//!
//! The functions that name models are inline, as the models are under `cfg(fuzzing)`. So a target compiles only its own.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use althing_check::{Model, ModelError, Mutant, Space};
use althing_models as models;

/// The variable that names a rule to take away.
const MUTANT: &str = "ALTHING_MUTANT";

/// The variable that names the only invariant or goal to check.
const PROPERTY: &str = "ALTHING_PROPERTY";

/// A space keeps the messages of its runs, so it serves only this many inputs.
const INPUTS_PER_SPACE: usize = 4;

/// Raft's election.
#[inline]
pub fn election() -> Vec<Model> {
    vec![models::election::model()]
}

/// The election with leases.
#[inline]
pub fn leadership() -> Vec<Model> {
    vec![models::leadership::model()]
}

/// The replicated log, with fixed members and with changing ones.
#[inline]
pub fn raft() -> Vec<Model> {
    // Random memberships often leave one voter, which shows few bugs of the log.
    let fixed = models::raft::model();
    vec![fixed.clone(), fixed.clone(), fixed, models::raft::membership_model()]
}

/// The contract net, without clocks and with them.
#[inline]
pub fn contract_net() -> Vec<Model> {
    vec![models::contract_net::model(), models::contract_net_timed::model()]
}

/// The manager and the contractors of `althing_host::jobs`.
#[inline]
pub fn jobs() -> Vec<Model> {
    vec![models::jobs::model()]
}

/// Paxos, for a single value and as a register.
#[inline]
pub fn paxos() -> Vec<Model> {
    vec![models::paxos::model(), models::paxos::register_model()]
}

/// A replicated counter.
#[inline]
pub fn replicated() -> Vec<Model> {
    vec![models::replicated::model()]
}

/// The task server with its agents.
#[inline]
pub fn task_server() -> Vec<Model> {
    vec![models::task_server::model()]
}

/// A plan whose tasks fail, change, split and merge.
#[inline]
pub fn task_plan() -> Vec<Model> {
    vec![models::task_plan::model()]
}

/// Runs inputs as walks. Their first two bytes draw a model and its bounds, and the others are [moves](Space::fuzz).
pub struct Walks {
    models: Vec<Model>,
    mutant: Option<Mutant>,
    only: Option<String>,
    /// The fuzzer changes an input several times in a row, and rarely in its first bytes.
    latest: Mutex<Option<Drawn>>,
}

struct Drawn {
    seed: u16,
    title: String,
    space: Space,
    inputs: usize,
}

impl Walks {
    /// Walks of these models, or of a mutant of one of them.
    ///
    /// # Errors
    /// If none of them has a mutant with this name.
    pub fn new(mut models: Vec<Model>, mutant: Option<&str>) -> Result<Self, ModelError> {
        let Some(name) = mutant else {
            return Ok(Self { models, mutant: None, only: None, latest: Mutex::default() });
        };
        let found = models.iter().find_map(|model| Some((model.keys, model.mutant(name).ok()?.clone())));
        let (keys, mutant) = found.ok_or_else(|| {
            let all = models.iter().flat_map(|model| model.mutants.iter().chain(&model.liveness_mutants));
            let known: BTreeSet<_> = all.map(|mutant| mutant.name).collect();
            ModelError::Mutant { name: name.to_owned(), known: known.into_iter().collect() }
        })?;
        // The mutant's own bounds are not used. Any model with bounds of that type draws them.
        models.retain(|model| model.keys.iter().map(|key| key.name).eq(keys.iter().map(|key| key.name)));
        Ok(Self { models, mutant: Some(mutant), only: None, latest: Mutex::default() })
    }

    /// The same with the mutant that `ALTHING_MUTANT` names, and only the property that `ALTHING_PROPERTY` names. If there is no
    /// such mutant, it ends the process.
    pub fn from_env(models: Vec<Model>) -> Self {
        let read = |variable| Some(std::env::var_os(variable)?.to_string_lossy().into_owned());
        let [mutant, only] = [MUTANT, PROPERTY].map(|variable| read(variable).filter(|it| !it.is_empty()));
        let walks = Self::new(models, mutant.as_deref()).unwrap_or_else(|error| {
            let known = if let ModelError::Mutant { known, .. } = error { known } else { Vec::new() };
            let name = mutant.unwrap_or_default();
            eprintln!("error: {MUTANT} is {name:?}, but the mutants of this target are {}", known.join(", "));
            std::process::exit(2)
        });
        Self { only, ..walks }
    }

    /// # Panics
    /// With the story, if the walk violates an invariant or misses a goal.
    pub fn run(&self, bytes: &[u8]) {
        let Some((seed, moves)) = bytes.split_first_chunk() else { return };
        let seed = u16::from_le_bytes(*seed);
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        latest.take_if(|drawn| drawn.seed != seed || drawn.inputs == INPUTS_PER_SPACE);
        let Drawn { title, space, inputs, .. } = latest.get_or_insert_with(|| self.draw(seed));
        *inputs += 1;
        space.try_fuzz(moves).unwrap_or_else(|failure| panic!("{title}: {failure}"));
    }

    /// The model, the bounds and the states for the inputs that begin with this seed.
    pub fn cluster(&self, seed: u16) -> (&Model, String, Space) {
        let model = &self.models[usize::from(seed) % self.models.len()];
        let drawn = model.drawn(seed.into(), self.mutant.as_ref(), "");
        let (bounds, space) = drawn.unwrap_or_else(|error| panic!("{}: {error}", model.name));
        (model, bounds, space)
    }

    fn draw(&self, seed: u16) -> Drawn {
        let (model, bounds, space) = self.cluster(seed);
        let space = self.only.iter().fold(space, |space, name| space.only(name));
        let mutant =
            self.mutant.iter().map(|mutant| format!("the mutant {}: {}\n", mutant.name, mutant.rule));
        let title = mutant.chain([format!("{} {bounds}", model.name)]).collect();
        Drawn { seed, title, space, inputs: 0 }
    }
}
