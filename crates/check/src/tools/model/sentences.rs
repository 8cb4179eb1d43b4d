//! Sentences that say what the properties of a model mean.

use std::sync::Arc;

use super::Model;
use crate::space::Space;
use crate::space::settings::Sentences;
use crate::verify::declaration;

impl Model {
    /// Gives invariants and liveness goals one sentence each, which says what they require. The story and the web page of a
    /// counterexample begin with that sentence, for the model and for its mutants. A later call adds sentences, and
    /// replaces those of the same names.
    ///
    /// If a model without bounds has no property with one of these names, the command line refuses the model. In a model
    /// with bounds, a name is not checked, because the property may exist only within some bounds.
    ///
    /// In the place of a name, a bound with a value, such as `pre_vote=0`, gets a warning. `check` prints it for a single
    /// profile with that value. Use it where the model's default differs from the settings that you ship.
    ///
    /// ```
    /// # use althing::{NodeSet, raft::election::{Config, Election}};
    /// use althing_check::{Cluster, Limits, Model};
    ///
    /// // Each of the two nodes believes that it is the only voter.
    /// let cluster = || {
    ///     Cluster::<Election>::new(NodeSet::first(2).iter().map(|id| Config::new(id, NodeSet::only(id)).unwrap()))
    ///         .environment(|node, _| node.term().get() < 1)
    ///         .always("OneLeader", |view| view.machines().filter(|node| node.is_leader()).count() <= 1)
    /// };
    /// let model = Model::of("election", cluster).explains(&[("OneLeader", "At most one node leads.")]);
    ///
    /// let report = model.space("")?.verify(&Limits::default());
    /// assert!(report.to_string().contains("OneLeader requires: At most one node leads."));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn explains(mut self, sentences: &[(&'static str, &'static str)]) -> Self {
        if self.is_plain
            && let Ok(space) = self.space("")
        {
            let mut names = sentences.iter().map(|(name, _)| *name).filter(|name| !space.is_goal(name));
            let unknown = names.find_map(|name| declaration::unknown_property(&space, name));
            self.mistake = self.mistake.or(unknown.map(|cause| format!("Model::explains: {cause}")));
        }
        Arc::make_mut(&mut self.sentences).extend(sentences.iter().copied());
        for mutant in self.mutants.iter_mut().chain(&mut self.liveness_mutants) {
            mutant.sentences = Arc::clone(&self.sentences);
        }
        self
    }

    /// The name and the sentence of each property that the model [explains](Self::explains), in the order of the names.
    pub fn explanations(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let is_setting = |name: &str| {
            name.split_once('=').is_some_and(|(bound, _)| self.keys.iter().any(|key| key.name == bound))
        };
        self.sentences
            .iter()
            .map(|(name, sentence)| (*name, *sentence))
            .filter(move |(name, _)| !is_setting(name))
    }

    /// Each setting in `bounds` that has a [warning](Self::explains), with that warning. `bounds` must include the defaults.
    #[cfg(feature = "cli")]
    pub(crate) fn warnings<'a>(&self, bounds: &'a str) -> impl Iterator<Item = (&'a str, &'static str)> {
        bounds.split(',').filter_map(|setting| Some((setting, *self.sentences.get(setting)?)))
    }
}

/// The same space, whose traces begin with the sentence of their property.
pub(super) fn attach(mut space: Space, sentences: &Sentences) -> Space {
    space.settings.sentences = Arc::clone(sentences);
    space
}
