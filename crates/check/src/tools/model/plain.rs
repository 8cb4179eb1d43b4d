//! Models and mutants that consist of one cluster, and have no bounds.

use std::sync::Arc;

use althing::machine::Machine;
use althing::observe::History;

use super::{Build, Model, Mutant, parse};
use crate::base::bounds::{Key, NamedBounds};
use crate::declare::cluster::Cluster;
use crate::verify::declaration;

/// The name of the only profile.
const PROFILE: &str = "default";

impl Model {
    /// A model of the cluster that this function declares. It has no bounds, and one profile named `default`. If the
    /// cluster has [liveness goals](Cluster::live), that is also the profile for liveness.
    ///
    /// It calls the function once at the start, and again for each search, walk and replay.
    ///
    /// ```
    /// # use althing::{NodeSet, raft::election::{Config, Election}};
    /// use althing_check::{Cluster, Limits, Model};
    ///
    /// /// Two nodes. Each believes that `voters` of them have a vote.
    /// fn cluster(voters: fn(althing::NodeId) -> NodeSet) -> Cluster<Election> {
    ///     Cluster::<Election>::new(NodeSet::first(2).iter().map(|id| Config::new(id, voters(id)).unwrap()))
    ///         .environment(|node, _| node.term().get() < 1)
    ///         .always("OneLeader", |view| view.machines().filter(|node| node.is_leader()).count() <= 1)
    /// }
    ///
    /// let model = Model::of("election", || cluster(|_| NodeSet::first(2)))
    ///     .with_mutant("only-own-vote", "OneLeader", || cluster(NodeSet::only));
    /// assert!(model.space("")?.verify(&Limits::default()).is_ok());
    /// assert!(model.mutant("only-own-vote")?.check(&Limits::default())?.is_violated());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn of<M: Machine, H: History<M>>(
        name: &'static str,
        cluster: impl Fn() -> Cluster<M, H> + Send + Sync + 'static,
    ) -> Self {
        let profiles = vec![(PROFILE, String::new())];
        let has_goals = !cluster().into_space().settings.goals.is_empty();
        let liveness = if has_goals { profiles.clone() } else { Vec::new() };
        Self {
            quick: profiles,
            liveness,
            is_plain: true,
            ..Self::bare::<NoBounds>(name, "", builder(cluster))
        }
    }

    /// Adds a mutant: a cluster with a deliberate bug, which the property named `expected` must catch. If that is a
    /// liveness goal of this cluster, the mutant joins [`liveness_mutants`](Self::liveness_mutants). The cluster may
    /// run another machine than the model does. See [`of`](Self::of) for an example.
    #[must_use]
    pub fn with_mutant<M: Machine, H: History<M>>(
        mut self,
        name: &'static str,
        expected: &'static str,
        cluster: impl Fn() -> Cluster<M, H> + Send + Sync + 'static,
    ) -> Self {
        let space = cluster().into_space();
        let is_goal = space.is_goal(expected);
        if let Some(cause) = declaration::unknown_property(&space, expected).filter(|_| !is_goal) {
            let goals = space.settings.goals.iter().map(|(goal, _)| format!(", and the goal `{goal}`"));
            self.mistake.get_or_insert(format!("the mutant `{name}`: {cause}{}", String::from_iter(goals)));
        }
        let sentences = Arc::clone(&self.sentences);
        let mutants = if is_goal { &mut self.liveness_mutants } else { &mut self.mutants };
        mutants.push(Mutant {
            name,
            rule: "",
            expected,
            bounds: String::new(),
            at_random: false,
            space: builder(cluster),
            is_plain: true,
            sentences,
            omissions: self.omissions.clone(),
        });
        self
    }
}

fn builder<M: Machine, H: History<M>>(cluster: impl Fn() -> Cluster<M, H> + Send + Sync + 'static) -> Build {
    Arc::new(move |bounds| parse::<NoBounds>(bounds).map(|NoBounds| cluster().into_space()))
}

#[derive(Clone, Copy, Default)]
pub(crate) struct NoBounds;

impl NamedBounds for NoBounds {
    fn keys() -> &'static [Key] {
        &[]
    }

    fn numbers(&self) -> Vec<u64> {
        Vec::new()
    }

    fn set(&mut self, _: &str, _: u64) {}
}
