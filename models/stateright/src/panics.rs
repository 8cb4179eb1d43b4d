//! Catches the panics of a run, also under a fuzzer.

use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

thread_local! {
    /// Whether this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The location and message of the first panic inside [`catch`].
    static PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs a function. If it panics, this prints nothing, and returns the panic's location and message.
pub(crate) fn catch<T>(function: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(install_hook);

    let was_catching = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(function));
    IS_CATCHING.set(was_catching);

    let panic = PANIC.take();
    result.map_err(|_| {
        panic.unwrap_or_else(|| "panicked; the program's own panic hook has the message".to_owned())
    })
}

/// libFuzzer's hook aborts the process before `catch_unwind` can act. So the earlier hook gets only the panics outside [`catch`].
fn install_hook() {
    let earlier_hook = panic::take_hook();

    panic::set_hook(Box::new(move |info| {
        if IS_CATCHING.get() {
            PANIC.with_borrow_mut(|first| _ = first.get_or_insert_with(|| info.to_string()));
        } else {
            earlier_hook(info);
        }
    }));
}
