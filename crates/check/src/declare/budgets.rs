//! Declares how often timers and inputs may happen.

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::History;

use crate::declare::cluster::Cluster;

/// Budgets keep a search finite.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Limits how often certain timers and inputs may happen in a run, counted over all nodes. Each call adds a budget, and an
    /// event spends the first one that accepts it. An event whose budget is empty cannot happen. [`Budgets::ENDLESS`](crate::Budgets::ENDLESS) never
    /// runs out.
    ///
    /// An event uses up its budget even if it changes nothing. Forbid such events in the
    /// [environment](Self::environment), or they lead to states that differ only in their budgets.
    /// Messages and the host's acknowledgements are always free. Once faults have ended (see
    /// [`live`](Self::live)), timers expire whatever the budgets and the environment say.
    ///
    /// # Panics
    /// If there are more than eight budgets.
    #[must_use]
    pub fn budget(
        mut self,
        name: &'static str,
        size: u8,
        is_spent_by: impl Fn(&Event<M>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.options.named_budgets.push((name, size));
        self.options.all_budgets();
        self.typed.spends_named.push(Box::new(is_spent_by));
        self
    }

    /// Several [budgets](Self::budget) without names. `spends` returns the index of the one that an event uses up, or `None` if it
    /// is free. A check fails if that budget does not exist. The budgets of a second call follow those of the first, but its
    /// `spends` still counts from 0. Named budgets get the indices after all of these.
    ///
    /// # Panics
    /// If there are more than eight budgets.
    #[must_use]
    pub fn budgets(
        mut self,
        budgets: impl IntoIterator<Item = u8>,
        spends: impl Fn(&Event<M>) -> Option<usize> + Send + Sync + 'static,
    ) -> Self {
        let first_index = self.options.numbered_budgets.len();
        self.options.add_budgets(&mut budgets.into_iter());
        let indices = first_index..self.options.numbered_budgets.len();

        self.typed.spends.push((indices, Box::new(spends)));
        self.options.calls.add_up("budgets");
        self
    }

    /// Which of the [budgets](Self::budgets) a crash of this node uses up, if any. It counts towards
    /// the limit on all [crashes](Self::crashes) too. Use this if nodes have different roles.
    #[must_use]
    pub fn crashes_spend(mut self, crash_spends: fn(NodeId) -> Option<usize>) -> Self {
        self.options.crash_spends = Some(crash_spends);
        self.called("crashes_spend")
    }
}
