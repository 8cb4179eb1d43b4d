use std::thread;

use tokio::sync::oneshot;

/// Who does slow work: writing checkpoints, and encoding and decoding long snapshots.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Background {
    /// A new thread.
    Thread,
    /// Whoever asks for it, at once. So a simulation has only one thread, and each run is the same.
    Caller,
}

impl Background {
    /// Does the work. The result never arrives if it panics.
    pub(crate) fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> oneshot::Receiver<T> {
        let (done, result) = oneshot::channel();
        let work = move || drop(done.send(work()));
        match self {
            Self::Thread => drop(thread::spawn(work)),
            Self::Caller => work(),
        }
        result
    }
}
