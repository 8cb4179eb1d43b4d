//! Names and kinds of properties.

/// The index of the property `Contract`.
pub(crate) const CONTRACT: usize = 0;

/// The invariant of [`Cluster::deadlock_free`](crate::Cluster::deadlock_free).
pub(crate) const NO_DEADLOCK: &str = "NoDeadlock";

/// Its witness. That is the last property. The user has not declared it, so reports show it only if it is missing.
pub(crate) const COMES_TO_REST: &str = "the cluster comes to rest, as NoDeadlock needs";

/// A property by name: an invariant, or something that must be possible.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Claim {
    /// The name of the property.
    pub name: &'static str,
    pub(crate) about: About,
}

/// What kind of property it is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum About {
    /// An invariant of single steps.
    Steps,
    /// An invariant of states.
    States,
    /// An invariant of what the nodes would do without faults. It takes long to check.
    Recovery,
    /// Something that must be true in some state.
    Witness,
}

impl Claim {
    /// An invariant: it must be true in every state.
    pub const fn always(name: &'static str) -> Self {
        Self { name, about: About::States }
    }

    /// A witness: it must be true in some state.
    pub const fn sometimes(name: &'static str) -> Self {
        Self { name, about: About::Witness }
    }

    /// Whether it must be true in some state, not in all.
    pub fn is_witness(self) -> bool {
        self.about == About::Witness
    }
}

/// How often a goal must be true.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum How {
    /// Again and again: in every endless run, it is true infinitely often.
    Eventually,
    /// For ever from some moment on: every endless run reaches a point after which it is always true.
    AtLast,
}
