//! The old expiry of a restarted timer, in our own models.

use crate::common::quiet;

#[test]
fn a_replicated_counter_that_is_asked_twice_gets_only_its_own_timer() {
    let space = althing_models::replicated::model()
        .space("nodes=1,add_later=2,late_timers=1")
        .expect("the bounds agree");
    let findings = space.verify(&quiet());
    assert!(findings.is_complete() && !findings.is_violated(), "{findings}");
}
