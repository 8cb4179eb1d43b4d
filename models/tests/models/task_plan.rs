//! Bounds of `task-plan` that no profile combines.

use crate::common::quiet;

fn verify(bounds: &str) {
    let space = althing_models::task_plan::model().space(bounds).expect("valid bounds");
    let findings = space.verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn a_list_that_its_agents_have_filled_may_refuse_a_post() {
    verify("agents=3,full=1,posts=1");
}

#[test]
fn in_a_full_list_a_task_that_is_cancelled_between_attempts_keeps_its_history() {
    verify("agents=2,full=1,dated=1,attempts=2,failures=1,setbacks=1,cancels=1,changes=1");
}
