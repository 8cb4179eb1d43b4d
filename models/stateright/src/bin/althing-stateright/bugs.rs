//! The program's mutants of the contract net. They share one type, because the compiler builds both machines again for each type of rules.

use althing::contract_net::{Phase, Published, Rules};
use althing_stateright::mutants::ContractNetMutant;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum ManagerBug {
    /// The manager takes bids for a task that it has awarded.
    AwardedTwice,
    /// The manager never asks a contractor again for a task that it has passed on.
    NoRecall,
}

impl Rules for ManagerBug {
    fn is_open(&self, phase: Phase) -> bool {
        match self {
            Self::AwardedTwice => ContractNetMutant::AwardedTwice.is_open(phase),
            Self::NoRecall => Published.is_open(phase),
        }
    }

    fn recalls(&self) -> bool {
        *self != Self::NoRecall && Published.recalls()
    }
}
