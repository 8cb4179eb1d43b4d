//! A manager that has lost its disk, while results for the old one are still on their way.

use althing::contract_net::jobs::{JobState, ManagerDisk};

use super::{count, finish};
use crate::net::Net;

/// The new manager has three jobs with the old keys. They still run when the old results arrive.
fn after_old_results(first_token: u64) -> Net {
    let mut net = Net::with_sessions(3, 1, |_, task| Some(if task == "new" { 5_000 } else { 100 }));
    net.bid_millis = |_| 0;
    net.submit(3);
    net.run(50);

    net.delay = 2_000;
    net.run(100);
    net.delay = 1;

    net.replace_disk(ManagerDisk::default());
    net.reconfigure(|config| config.with_first_token(first_token));
    // The contractors join again at their next renewal.
    net.run(500);
    (0..3).for_each(|job| net.submit_one(&job.to_string(), "new"));
    net.run(2_000);
    net
}

#[test]
fn a_new_disk_accepts_no_old_result_if_it_has_a_later_first_token() {
    assert_eq!(count(&after_old_results(1_000), JobState::Done), 0);
    assert_eq!(count(&after_old_results(0), JobState::Done), 3, "without one, the old results count");
}

/// The old batch has the position that the new report will have on its link.
#[test]
fn an_old_result_does_not_displace_the_new_one() {
    for first_token in [4, 1_800_000_000_000_000] {
        let mut net = after_old_results(first_token);
        finish(&mut net);

        assert!((0..3).all(|job| net.result(job).is_some_and(|result| result.starts_with("new"))));
        assert_eq!(net.starts.len(), 3 + 3, "each old and each new job starts once");
    }
}
