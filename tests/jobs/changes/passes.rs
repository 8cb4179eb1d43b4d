//! Contractors that pass on every job for a while, as under a rate limit.

use althing::contract_net::jobs::JobState;
use althing::contract_net::jobs::session::Input;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{BACKLOG, MINUTE, count, finish, kill, submit_backlog};
use crate::net::Net;

const JOB_MILLIS: u64 = 100;

/// Runs for a while, in which these contractors pass on every job.
pub(super) fn run_with_passes(net: &mut Net, passing: &'static [usize], millis: u64) {
    net.bid = Box::new(|node, cost, _| (!passing.contains(&node)).then_some(cost));
    net.run(millis);
    net.bid = Box::new(|_, cost, _| Some(cost));
}

#[test]
fn four_of_five_contractors_that_pass_for_a_second_get_jobs_again() {
    for seed in 0..sized(2, 50) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut net = Net::with_sessions(5, 1, |_, _| Some(JOB_MILLIS));
        // With instant bids, they pass on the whole backlog, and otherwise only on its front.
        net.bid_millis = if seed % 2 == 0 { |_| 0 } else { |_| 2 };
        net.submit(BACKLOG);

        // They pass from the start. Later, the bids that they have made ahead would keep them busy.
        let outage = random.random_range(950..1_050);
        run_with_passes(&mut net, &[2, 3, 4, 5], outage);
        assert!(net.starts.iter().all(|(_, node, _)| *node == 1));
        let millis = outage + finish(&mut net);

        let ideal = (BACKLOG * JOB_MILLIS + 4 * outage) / 5;
        assert!(millis <= ideal * 11 / 10, "seed {seed}: {millis} ms instead of {ideal}");
    }
}

#[derive(Clone, Copy, Debug)]
enum Outage {
    Passes,
    /// Its messages do not arrive.
    CutOff,
    /// Another process takes its place.
    Dies,
}

#[test]
fn beside_a_contractor_that_always_passes_a_minutes_outage_of_the_other_costs_no_job() {
    // Jobs that all have declined back off for up to eight leases. A contractor that joins ends that at once.
    for (outage, longest_wait) in [(Outage::Passes, 8_000), (Outage::CutOff, 20), (Outage::Dies, 20)] {
        let mut net = Net::with_sessions(2, 1, |node, _| (node != 1).then_some(JOB_MILLIS));
        net.bid_millis = |_| 0;
        submit_backlog(&mut net, 3);
        net.run(1_000);

        match outage {
            Outage::Passes => run_with_passes(&mut net, &[2], MINUTE),
            Outage::CutOff => {
                net.dead.insert(2);
                net.run(MINUTE);
                net.dead.remove(&2);
                net.tell(2, Input::Reconnected);
            }
            Outage::Dies => {
                kill(&mut net, 2);
                net.run(MINUTE);
                net.add(1);
            }
        }
        let (back_at, earlier_starts) = (net.now, net.starts.len());
        finish(&mut net);

        assert_eq!(count(&net, JobState::Done), BACKLOG, "{outage:?}");
        let wait = net.starts[earlier_starts].0 - back_at;
        assert!(wait <= longest_wait, "{outage:?}: the next job starts after {wait} ms");
    }
}
