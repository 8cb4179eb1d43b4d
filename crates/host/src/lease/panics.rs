//! Notices a panic in work under a lease before the work's destructors run.
//!
//! A destructor may wait for a thread that runs until the lease ends. Then the panic never reaches the caller, so only a panic
//! hook can tell that the lease should end. The hook does not end it at once, because the work may still catch its panic.

use std::cell::RefCell;
use std::panic::{set_hook, take_hook};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::thread;

thread_local! {
    /// The flags of the leases whose work this thread is polling.
    static POLLED: RefCell<Vec<Unwinding>> = const { RefCell::new(Vec::new()) };
}

/// A flag that is set from a panic in a lease's work until that work has recovered or is gone.
#[derive(Clone, Debug, Default)]
pub(super) struct Unwinding(Arc<AtomicBool>);

/// Clears the flag when it is dropped, so declare it before the work.
pub(super) struct Watch<'a>(&'a Unwinding);

/// Ends a poll when it is dropped.
struct Polling;

impl Unwinding {
    pub(super) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    pub(super) fn watch(&self) -> Watch<'_> {
        static HOOK: Once = Once::new();
        // A thread that is panicking must not change the hook.
        if !thread::panicking() {
            HOOK.call_once(extend_hook);
        }
        Watch(self)
    }

    fn set(&self, is_unwinding: bool) {
        self.0.store(is_unwinding, Ordering::Relaxed);
    }
}

impl Watch<'_> {
    /// Runs one poll of the work.
    pub(super) fn during<T>(&self, poll: impl FnOnce() -> T) -> T {
        POLLED.with_borrow_mut(|polled| polled.push(self.0.clone()));
        let _polling = Polling;
        let polled = poll();
        self.0.set(false); // Any panic was caught within the work.
        polled
    }
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        self.0.set(false);
    }
}

impl Drop for Polling {
    fn drop(&mut self) {
        POLLED.with_borrow_mut(Vec::pop);
    }
}

fn extend_hook() {
    let earlier = take_hook();
    set_hook(Box::new(move |panic| {
        earlier(panic);
        // This fails only while the thread ends, and then it polls nothing.
        let _ = POLLED.try_with(|polled| polled.borrow().iter().for_each(|flag| flag.set(true)));
    }));
}
