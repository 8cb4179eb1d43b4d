//! What a task needs, what it is worth, and how it is offered to agents.

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use core::num::NonZeroU32;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{Money, TaskId};
use crate::relabel::Relabel;

/// The terms of a task, as the host sets them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Terms {
    /// The capabilities that an agent needs to do the task.
    pub needs: Capabilities,
    /// What the result is worth to the host. The protocol stores this but does not use it.
    pub value: Money,
    /// The highest price that the manager pays in the first round.
    pub reserve: Money,
    /// How much the reserve grows after each round without an acceptable bid.
    pub escalation: Ratio,
    /// The maximum number of rounds. A round ends with an award that brings no result, or when nobody wants the task. Waiting for a
    /// busy or absent contractor uses none, so 1 means "try once".
    pub rounds: NonZeroU32,
    /// The tasks that must be done first.
    pub after: BTreeSet<TaskId>,
    /// The names of what the task changes, for example files. Two tasks that touch the same thing are never awarded at
    /// the same time. A task that is [cancelled](crate::contract_net::manager::Input::Cancel) keeps its things until its worker's lease has
    /// ended.
    #[relabel(keep)]
    #[cfg_attr(feature = "serde", serde(default))]
    pub touches: BTreeSet<Arc<str>>,
    /// Whether it is safe to begin the task twice. If so, a contractor that crashed while working on it
    /// resumes, once for each award; otherwise it reports a failure.
    pub idempotent: bool,
}

impl Terms {
    /// A task that any agent can do, with a reserve of `value` and no limit on the number of rounds.
    pub const fn new(value: Money) -> Self {
        Self {
            needs: Capabilities::NONE,
            value,
            reserve: value,
            escalation: Ratio::ONE,
            rounds: NonZeroU32::MAX,
            after: BTreeSet::new(),
            touches: BTreeSet::new(),
            idempotent: false,
        }
    }

    /// Requires these capabilities.
    #[must_use]
    pub fn needing(self, needs: Capabilities) -> Self {
        Self { needs, ..self }
    }

    /// Sets the first reserve, its growth per round, and the maximum number of rounds.
    #[must_use]
    pub fn offered(self, reserve: Money, escalation: Ratio, rounds: NonZeroU32) -> Self {
        Self { reserve, escalation, rounds, ..self }
    }

    /// Announces the task only after these tasks are done.
    #[must_use]
    pub fn after(self, tasks: impl IntoIterator<Item = TaskId>) -> Self {
        Self { after: tasks.into_iter().collect(), ..self }
    }

    /// Awards the task only while no other task is awarded that touches one of these things.
    #[must_use]
    pub fn touching(self, things: impl IntoIterator<Item = Arc<str>>) -> Self {
        Self { touches: things.into_iter().collect(), ..self }
    }

    /// Declares that it is safe to begin the task twice.
    #[must_use]
    pub fn idempotent(self) -> Self {
        Self { idempotent: true, ..self }
    }
}

/// A ratio of at least one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(try_from = "(u32, u32)", into = "(u32, u32)")
)]
pub struct Ratio {
    /// `numerator >= denominator > 0`.
    numerator: u32,
    denominator: u32,
}

/// The ratio is below one, or its denominator is 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a reserve cannot grow by {numerator}/{denominator}: the ratio must be at least one")]
pub struct RatioTooSmall {
    /// The numerator.
    pub numerator: u32,
    /// The denominator.
    pub denominator: u32,
}

impl Ratio {
    /// Leaves the reserve as it is.
    pub const ONE: Self = Self { numerator: 1, denominator: 1 };

    /// The ratio `numerator / denominator`.
    ///
    /// # Errors
    /// [`RatioTooSmall`] if the ratio is less than one or the denominator is 0.
    pub const fn new(numerator: u32, denominator: u32) -> Result<Self, RatioTooSmall> {
        if denominator == 0 || numerator < denominator {
            return Err(RatioTooSmall { numerator, denominator });
        }
        Ok(Self { numerator, denominator })
    }

    /// Multiplies the amount by the ratio and rounds up; the result is at most `u64::MAX`. With a ratio above
    /// one, every amount except 0 grows, so a reserve eventually covers any cost.
    #[must_use]
    pub fn raise(self, amount: Money) -> Money {
        let product = u128::from(amount.get()) * u128::from(self.numerator);
        let raised = product.div_ceil(u128::from(self.denominator));
        Money::new(u64::try_from(raised).unwrap_or(u64::MAX))
    }
}

impl TryFrom<(u32, u32)> for Ratio {
    type Error = RatioTooSmall;

    fn try_from((numerator, denominator): (u32, u32)) -> Result<Self, RatioTooSmall> {
        Self::new(numerator, denominator)
    }
}

impl From<Ratio> for (u32, u32) {
    fn from(ratio: Ratio) -> Self {
        (ratio.numerator, ratio.denominator)
    }
}

#[cfg(feature = "arbitrary")]
impl<'a> arbitrary::Arbitrary<'a> for Ratio {
    fn arbitrary(u: &mut arbitrary::Unstructured<'a>) -> arbitrary::Result<Self> {
        let denominator = u.int_in_range(1..=u32::MAX)?;
        Ok(Self { numerator: u.int_in_range(denominator..=u32::MAX)?, denominator })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reserve_grows_rounded_up_and_never_beyond_the_greatest_amount() {
        let by_half = Ratio::new(3, 2).expect("more than one");
        assert_eq!([0, 1, 2, 5].map(|amount| by_half.raise(Money::new(amount)).get()), [0, 2, 3, 8]);
        assert_eq!(by_half.raise(Money::new(u64::MAX)), Money::new(u64::MAX));
        assert_eq!(Ratio::ONE.raise(Money::new(7)), Money::new(7));
    }

    #[test]
    fn a_ratio_below_one_is_refused_with_its_numbers() {
        let refused = Ratio::new(2, 3).expect_err("less than one");
        let text = "a reserve cannot grow by 2/3: the ratio must be at least one";
        assert_eq!(alloc::format!("{refused}"), text);
        assert!(Ratio::new(1, 0).is_err());
    }
}
