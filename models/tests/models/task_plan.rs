//! Bounds of `task-plan` that no profile combines.

use crate::common::quiet;

#[test]
fn a_list_that_its_agents_have_filled_may_refuse_a_post() {
    let space = althing_models::task_plan::model().space("agents=3,full=1,posts=1").expect("valid bounds");
    let findings = space.verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
}
