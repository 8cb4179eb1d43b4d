//! The mutant of `is_affordable`. It has its own rules, because the released [`Broken`](super::Broken) cannot gain a variant.
//!
//! The mutant is too strict. A lax rule would overpay nobody here, because the award rule checks the reserve too.

use althing::contract_net::{Money, Published, Rules};

use althing_check::{Missing, Mutation};

use super::{Bounds, MUTANT, Node};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Reserve {
    Inclusive,
    Exclusive,
}

impl Missing for Reserve {
    const NOTHING: Self = Self::Inclusive;
}

impl Rules for Reserve {
    fn is_affordable(&self, price: Money, reserve: Money) -> bool {
        match self {
            Self::Inclusive => Published.is_affordable(price, reserve),
            Self::Exclusive => price < reserve,
        }
    }
}

pub(crate) const MUTANTS: &[Mutation<Bounds, Reserve, Node<Reserve>>] = &[Mutation::of_rules(
    "bid-at-reserve-refused",
    "a bid that equals the reserve counts as too high (is_affordable)",
    Reserve::Exclusive,
    "RaiseIsNeeded",
    Bounds { contractors: 1, ..MUTANT },
)];
