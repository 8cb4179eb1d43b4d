//! Bounds of `task-server` that no profile combines.

use crate::common::quiet;

#[test]
fn a_task_in_a_limited_list_may_wait_for_its_retry_delay() {
    let space =
        althing_models::task_server::model().space("room=2,agents=1,attempts=2").expect("valid bounds");
    let findings = space.verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
}
