//! Flaws: what makes a check meaningless, whatever its properties say.
//!
//! A report shows a flaw as a violated property, whose trace has the [cause](crate::trace::Trace::cause).

use crate::space::state::Action;

/// The name in a report if a symmetric cluster does not treat all nodes alike.
pub(crate) const SYMMETRY: &str = "Symmetry";

/// The name in a report if the cluster is declared wrongly.
pub(crate) const DECLARATION: &str = "Declaration";

#[derive(Clone)]
pub(crate) struct Flaw {
    /// The property to blame.
    pub(crate) property: &'static str,
    pub(crate) cause: String,
    /// A run that leads there, with the nodes' own names.
    pub(crate) actions: Vec<Action>,
}

impl Flaw {
    pub(crate) fn new(property: &'static str, cause: String) -> Self {
        Self { property, cause, actions: Vec::new() }
    }

    pub(crate) fn of_declaration(cause: String) -> Self {
        Self::new(DECLARATION, cause)
    }

    pub(crate) fn of_symmetry(difference: String) -> Self {
        let advice = "symmetric() needs a cluster that treats all nodes alike.\n\
                      Put special roles into the Config, and let the machine, the environment and the properties read them there.\n\
                      Let Relabel rename every node in every field. With timed(), give all nodes the same windows.";
        Self::new(SYMMETRY, format!("{difference}\n{advice}"))
    }

    /// Adds a line to the cause.
    pub(crate) fn with(self, more: &str) -> Self {
        Self { cause: format!("{}\n{more}", self.cause), ..self }
    }

    pub(crate) fn after(self, actions: Vec<Action>) -> Self {
        Self { actions, ..self }
    }
}
