//! Tasks that are paused and killed together.

use std::future::poll_fn;
use std::mem::take;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};

use tokio::task::JoinHandle;

use crate::lock;

/// A simulated process. Its clones are the same one. The tasks that the host's network spawns end with it, but go on during
/// a pause.
#[derive(Clone, Default)]
pub struct Process(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    tasks: Vec<JoinHandle<()>>,
    is_paused: bool,
    is_killed: bool,
    /// The tasks that were woken during the pause, in that order.
    runnable: Vec<Waker>,
}

impl Process {
    /// Runs a task in this process.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let task = tokio::spawn(self.clone().schedule(task));
        lock(&self.0).tasks.push(task);
    }

    /// Polls a future only while this process runs.
    pub async fn schedule<T>(self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        poll_fn(|context| {
            let mut state = lock(&self.0);
            if state.is_paused || state.is_killed {
                state.runnable.push(context.waker().clone());
                return Poll::Pending;
            }
            drop(state);
            future.as_mut().poll(context)
        })
        .await
    }

    /// Stops the process as `SIGSTOP` does, or lets it go on.
    pub fn pause(&self, is_paused: bool) {
        let mut state = lock(&self.0);
        state.is_paused = is_paused;
        take(&mut state.runnable).into_iter().for_each(Waker::wake);
    }

    /// Drops all its tasks, as `kill -9` does.
    ///
    /// # Panics
    /// If one of them has panicked, so that no run passes in spite of that.
    pub async fn kill(&self) {
        lock(&self.0).is_killed = true;
        let tasks = take(&mut lock(&self.0).tasks);
        tasks.iter().for_each(JoinHandle::abort);
        for task in tasks {
            if let Err(error) = task.await {
                assert!(error.is_cancelled(), "{error}");
            }
        }
    }
}
