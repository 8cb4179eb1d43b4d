//! Any call of the table that gives each job's key at most one worker. The judged key has any worker or none, and the call is
//! about that key or any other.
//!
//! The table is generic in its key, so it can only compare two keys. Numbers therefore stand for texts.

use althing::contract_net::jobs::workers::Workers;
use althing::contract_net::{Published, TaskId};

use crate::any::Any;

/// Asserts that a key gets a worker only while it has none, and loses it only when that very attempt ends. By induction, a key
/// never has two attempts that were admitted and have not ended.
pub(crate) fn call(any: &Any) {
    let key = any.number("key");
    let worker = any.flag("has-worker").then(|| TaskId::new(any.number("worker")));
    let mut workers = Workers::default();
    if let Some(worker) = worker {
        assert!(workers.admit(Published, key, worker));
    }
    let target = any.number("its-key");
    if target != key && any.flag("other-has-worker") {
        assert!(workers.admit(Published, target, TaskId::new(any.number("other-worker"))));
    }
    assert!(workers.of(&key) == worker);
    let attempt = TaskId::new(any.number("attempt"));
    let expected = if any.flag("admits") {
        let is_admitted = workers.admit(Published, target, attempt);
        assert!(target != key || is_admitted == worker.is_none());
        worker.or((target == key).then_some(attempt))
    } else {
        workers.release(&target, attempt);
        worker.filter(|worker| (target, attempt) != (key, *worker))
    };
    assert!(workers.of(&key) == expected);
}
