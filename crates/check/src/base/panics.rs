//! Catches panics of the user's code, together with their message and location.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

thread_local! {
    /// Whether this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// Where the latest panic inside [`catch`] happened.
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs a function. If it panics, returns words such as "panics at src/lock.rs:7:5: no owner".
pub(crate) fn catch<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    prepare();
    let outer = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IS_CATCHING.set(outer);
    result.map_err(|payload| describe(&*payload))
}

/// Installs the hook that [`catch`] needs, unless that has been done.
pub(crate) fn prepare() {
    static HOOK: Once = Once::new();
    // A thread that is panicking may not change the hook.
    if !HOOK.is_completed() && !std::thread::panicking() {
        HOOK.call_once(install_hook);
    }
}

/// Only a panic hook learns the place. This one passes on every panic outside [`catch`], and all of them if the user
/// asks for backtraces. Under cargo-fuzz it never passes on a caught panic, because libFuzzer's hook would abort the process.
fn install_hook() {
    let earlier = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        let is_caught = IS_CATCHING.get();
        if is_caught {
            let _ = PLACE.try_with(|place| place.replace(info.location().map(ToString::to_string)));
        }
        let wants_backtrace = || std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
        if !is_caught || !cfg!(fuzzing) && wants_backtrace() {
            earlier(info);
        }
    }));
}

/// The place is missing if the program has replaced the hook.
pub(crate) fn describe(payload: &(dyn Any + Send)) -> String {
    let place = PLACE.try_with(RefCell::take).ok().flatten();
    let place = place.map_or_else(String::new, |place| format!(" at {place}"));
    let text = payload.downcast_ref::<String>().map(String::as_str);
    match text.or_else(|| payload.downcast_ref::<&str>().copied()) {
        Some(text) => format!("panics{place}: {text}"),
        None => format!("panics{place}"),
    }
}
