//! Turns the calls of a crate's storage trait into writes that a crash can interrupt.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use althing::machine::Durable;
use althing::outbox::Writes;
use parking_lot::Mutex;

use super::Opaque;
use crate::base::unflushed;

/// A disk that holds a crate's in-memory storage. It is identified by the calls that have changed it, so the storage needs
/// no `Eq` or `Debug`. It dereferences to the storage, and prints as its last call.
#[derive(Clone, Default)]
pub struct Stored<S> {
    storage: Arc<S>,
    calls: Arc<[Opaque<()>]>,
}

/// The storage of a running node. Clones share it. [`storage!`](crate::storage!) implements a crate's trait with it.
#[derive(Clone)]
pub struct Storage<S> {
    /// The latest version, and those that have not been flushed.
    versions: Arc<Mutex<(Stored<S>, Vec<Stored<S>>)>>,
}

/// Declares a type that implements a crate's storage trait, by passing each call to the crate's in-memory storage. Paste the
/// trait's signatures. Each call with `&mut self` is one durable write, and a crash can come between any two.
///
/// ```
/// # use althing_check::foreign::Stored;
/// # trait Store { type Error; fn put(&mut self, byte: u8); fn last(&self) -> Option<u8>; }
/// # impl Store for Vec<u8> { type Error = (); fn put(&mut self, byte: u8) { self.push(byte) } fn last(&self) -> Option<u8> { self[..].last().copied() } }
/// althing_check::storage! {
///     struct Disk(Vec<u8>): Store {
///         type Error = ();
///         fn put(&mut self, byte: u8);
///         fn last(&self) -> Option<u8>;
///     }
/// }
///
/// let disk = Disk::open(&Stored::default()); // In `start`, from its argument.
/// disk.clone().put(7); // The node gets a clone.
/// assert_eq!(disk.last(), Some(7));
/// ```
///
/// The adapter's `Disk` is then [`Stored`](crate::foreign::Stored). Call `disk.0.flush(out)` in `start` and in `step`, before
/// you send the node's messages. A check notes a step that doesn't.
/// The in-memory storage must be `Default`, `Send` and `Sync`, and its clones must be independent.
/// The arguments of writes must be `Debug`. For methods that are generic or return references, implement the trait yourself
/// with [`Storage`](crate::foreign::Storage).
#[macro_export]
macro_rules! storage {
    ($visibility:vis struct $name:ident($inner:ty): $interface:path { $($items:tt)* }) => {
        #[derive(Clone)]
        $visibility struct $name($crate::foreign::Storage<$inner>);

        impl $name {
            $visibility fn open(disk: &$crate::foreign::Stored<$inner>) -> Self {
                Self($crate::foreign::Storage::open(disk))
            }
        }

        impl $interface for $name {
            $crate::storage!(@$interface; $($items)*);
        }
    };
    (@$interface:path;) => {};
    (@$interface:path; type $name:ident = $value:ty; $($rest:tt)*) => {
        type $name = $value;
        $crate::storage!(@$interface; $($rest)*);
    };
    (@$interface:path; fn $name:ident(&self $(, $argument:ident: $kind:ty)* $(,)?) $(-> $result:ty)?; $($rest:tt)*) => {
        fn $name(&self $(, $argument: $kind)*) $(-> $result)? {
            <_ as $interface>::$name(&*self.0.read() $(, $argument)*)
        }
        $crate::storage!(@$interface; $($rest)*);
    };
    (@$interface:path; fn $name:ident(&mut self $(, $argument:ident: $kind:ty)* $(,)?) $(-> $result:ty)?; $($rest:tt)*) => {
        fn $name(&mut self $(, $argument: $kind)*) $(-> $result)? {
            let arguments: &[String] = &[$(format!("{:?}", $argument)),*];
            let call = format!("{}({})", stringify!($name), arguments.join(", "));
            self.0.write(call, |storage| <_ as $interface>::$name(storage $(, $argument)*))
        }
        $crate::storage!(@$interface; $($rest)*);
    };
}

impl<S: Clone> Storage<S> {
    /// The storage with which a node starts.
    pub fn open(disk: &Stored<S>) -> Self {
        Self { versions: Arc::new(Mutex::new((disk.clone(), Vec::new()))) }
    }

    /// The storage after all writes so far.
    pub fn read(&self) -> Stored<S> {
        self.versions.lock().0.clone()
    }

    /// Makes one atomic write. `call` describes it, like the text of an [`Opaque`].
    pub fn write<T>(&self, call: String, change: impl FnOnce(&mut S) -> T) -> T {
        let (latest, unflushed) = &mut *self.versions.lock();
        let result = change(Arc::make_mut(&mut latest.storage));
        latest.calls = latest.calls.iter().cloned().chain([Opaque::with_text((), call)]).collect();
        unflushed.push(latest.clone());
        unflushed::count_write();
        result
    }

    /// Emits the writes since the last flush. Later effects wait for them, and a crash loses those that were not flushed.
    pub fn flush(&self, out: &mut impl Writes<Stored<S>>) {
        let (_, pending) = &mut *self.versions.lock();
        unflushed::count_flush(pending.len());
        pending.drain(..).for_each(|version| out.write(version));
    }
}

impl<S: Clone + Default + Send + Sync + 'static> Durable for Stored<S> {
    type Write = Self;

    fn apply(&mut self, write: &Self) {
        self.clone_from(write);
    }
}

impl<S> Deref for Stored<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.storage
    }
}

impl<S> PartialEq for Stored<S> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.calls, &other.calls) || self.calls == other.calls
    }
}

impl<S> Eq for Stored<S> {}

impl<S> Hash for Stored<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.calls.hash(hasher);
    }
}

impl<S> fmt::Debug for Stored<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.calls.last() {
            Some(call) => call.fmt(f),
            None => f.write_str("empty"),
        }
    }
}
