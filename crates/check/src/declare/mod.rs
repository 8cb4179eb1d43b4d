//! [`Cluster`](crate::Cluster), and all that a user says with it.

mod budgets;
pub(crate) mod calls;
pub(crate) mod cluster;
mod constraint;
pub(crate) mod erased;
pub(crate) mod goal;
pub(crate) mod linearizable;
mod links;
pub(crate) mod options;
pub(crate) mod property;
pub(crate) mod recover;
pub(crate) mod typed;
pub(crate) mod values;
