//! Type erasure. Code that handles only erased values is compiled once, and not again for each type of machine.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

use althing::machine::Value;
use rustc_hash::FxHasher;

/// A value of any type. It is cloned, compared, hashed and printed as that type.
pub(crate) struct Erased(Box<dyn DynValue>);

/// [`Value`] in a form that allows trait objects.
trait DynValue: Any + Debug + Send + Sync {
    fn cloned(&self) -> Erased;
    fn equals(&self, other: &Erased) -> bool;
    fn hashed(&self) -> u64;
}

impl Erased {
    pub(crate) fn new<T: Value>(value: T) -> Self {
        Self(Box::new(value))
    }

    /// # Panics
    /// If the value has another type.
    pub(crate) fn get<T: Any>(&self) -> &T {
        downcast(&*self.0)
    }

    /// # Panics
    /// If the value has another type.
    pub(crate) fn get_mut<T: Any>(&mut self) -> &mut T {
        let value: &mut dyn Any = &mut *self.0;
        let Some(value) = value.downcast_mut() else { wrong_type() };
        value
    }
}

/// # Panics
/// If the value has another type.
#[inline]
pub(crate) fn downcast<T: Any>(value: &dyn Any) -> &T {
    let Some(value) = value.downcast_ref() else { wrong_type() };
    value
}

#[cold]
fn wrong_type() -> ! {
    panic!("the checker has mixed up the types of two erased values")
}

/// The hash of a value. All callers share one type of hasher, because each further type compiles a machine's `Hash` again.
pub(crate) fn hash_of<T: Hash>(value: &T) -> u64 {
    // With the seed 0, leading zeros would not change the hash.
    let mut hasher = FxHasher::with_seed(1);
    value.hash(&mut hasher);
    hasher.finish()
}

impl<T: Value> DynValue for T {
    fn cloned(&self) -> Erased {
        Erased::new(self.clone())
    }

    fn equals(&self, other: &Erased) -> bool {
        self == other.get::<T>()
    }

    fn hashed(&self) -> u64 {
        hash_of(self)
    }
}

impl Clone for Erased {
    fn clone(&self) -> Self {
        DynValue::cloned(&*self.0)
    }
}

impl PartialEq for Erased {
    fn eq(&self, other: &Self) -> bool {
        DynValue::equals(&*self.0, other)
    }
}

impl Eq for Erased {}

impl Hash for Erased {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(DynValue::hashed(&*self.0));
    }
}

impl Debug for Erased {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
