//! Finds two parts that share a timer variant. The outer machine would give the expiries of both to one of them.

use alloc::vec::Vec;
use core::any::Any;
use core::fmt::Debug;
use core::hash::{Hash, Hasher};
use core::mem;

/// The wiring of another part of the same machine. Its types are erased, because a part does not know the machine around it.
pub(super) trait Sibling: Sync {
    /// The name of the machine in the sibling's part.
    fn machine(&self) -> &'static str;

    /// Another part has armed `timer`, which its wiring has turned into `wrapped`. Returns whether this wiring produces `wrapped` too.
    fn shares_variant(&self, outer: &mut dyn Any, timer: &dyn Any, wrapped: &dyn Any) -> bool;
}

/// The wirings of a part's siblings. They are constants, not state, so all values of this type are equal.
#[derive(Clone, Default)]
pub(super) struct Siblings(pub(super) Vec<&'static dyn Sibling>);

impl Siblings {
    /// Empties the list, and returns it unless it was empty.
    #[inline]
    pub(super) fn take(&mut self) -> Option<Self> {
        if self.0.is_empty() { None } else { Some(mem::take(self)) }
    }

    /// Panics if a sibling's wiring also produces `wrapped`. That is a mistake in the program, whatever its input.
    #[cold]
    pub(super) fn refuse_shared_variant(
        &self,
        outer: &mut dyn Any,
        machine: &str,
        timer: &dyn Any,
        wrapped: &(impl Any + Debug),
    ) {
        for sibling in &self.0 {
            assert!(
                !sibling.shares_variant(outer, timer, wrapped),
                "two parts share the timer variant of {wrapped:?}; give `Part<{machine}>` and `Part<{}>` different \
                 variants in the field `timer` of their wirings",
                sibling.machine(),
            );
        }
    }
}

impl PartialEq for Siblings {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Siblings {}

impl Hash for Siblings {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
