//! Limits on how often certain events may happen in a run.

pub(crate) const MOST_BUDGETS: usize = 8;

/// What is left of up to eight budgets. They share one number, to keep states small.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize,
)]
pub struct Budgets(u64);

impl Budgets {
    /// A budget that never runs out. It does not count down.
    pub const ENDLESS: u8 = u8::MAX;

    /// # Panics
    /// If there are more than eight.
    pub(crate) fn new(budgets: impl IntoIterator<Item = u8>) -> Self {
        let mut left = [0; MOST_BUDGETS];
        for (i, budget) in budgets.into_iter().enumerate() {
            assert!(i < MOST_BUDGETS, "a cluster has at most {MOST_BUDGETS} budgets");
            left[i] = budget;
        }
        Self(u64::from_le_bytes(left))
    }

    /// What is left of the budget with this index. 0 if there is no such budget.
    pub fn left(self, budget: usize) -> u8 {
        self.0.to_le_bytes().get(budget).copied().unwrap_or(0)
    }

    /// The budgets after one event that spends this one. An empty budget stays empty.
    #[must_use]
    pub(crate) fn less(self, budget: usize) -> Self {
        let mut left = self.0.to_le_bytes();
        if let Some(left) = left.get_mut(budget).filter(|left| **left != Self::ENDLESS) {
            *left = left.saturating_sub(1);
        }
        Self(u64::from_le_bytes(left))
    }

    /// Whether at least as much is left of each budget as in `other`.
    #[inline]
    pub(crate) fn includes(self, other: Self) -> bool {
        self == other || (0..MOST_BUDGETS).all(|budget| self.left(budget) >= other.left(budget))
    }

    /// How many events are left in all budgets that are not endless.
    pub(crate) fn finite(self) -> usize {
        let finite = self.0.to_le_bytes().into_iter().filter(|left| *left != Self::ENDLESS);
        finite.map(usize::from).sum()
    }

    /// A number to sort by. Different budgets rarely share it.
    pub(crate) fn mixed(self) -> u32 {
        (self.0 as u32 ^ (self.0 >> 28) as u32 & !0xf).wrapping_mul(0x85eb_ca6b)
    }
}

impl std::fmt::Debug for Budgets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.to_le_bytes()[..if self.0 >> u32::BITS == 0 { 4 } else { MOST_BUDGETS }].fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_counts_down_to_nothing_unless_it_is_endless() {
        let all = Budgets::new([2, 255, 1]);
        let left = |budgets: Budgets| [0, 1, 2, 3, 4].map(|i| budgets.left(i));
        assert_eq!(left(all), [2, 255, 1, 0, 0]);
        let spent = [0, 1, 2, 2, 3, 4].into_iter().fold(all, Budgets::less);
        assert_eq!((left(spent), spent.finite()), ([1, 255, 0, 0, 0], 1));
        assert!(std::panic::catch_unwind(|| Budgets::new([0; 9])).is_err());
    }
}
