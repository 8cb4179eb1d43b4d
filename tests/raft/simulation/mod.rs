//! Clusters of up to nine servers in virtual time. Most runs begin with a storm of all kinds of faults,
//! followed by a calm in which the cluster must recover. With `-- --nocapture`, the tests print how long that
//! took, in multiples of the minimum election timeout `T`. In other runs one kind of disaster strikes a
//! cluster of three again and again.
//!
//! Each seed always gives the same run. `SEEDS=1000..2000 cargo test --test raft simulation` runs these
//! seeds; the message of a failed run says how to repeat it.
//!
//! Every host has its own clock. In some runs the hosts read by lease and follow the rules in
//! [`althing::raft::lease`], with clocks as far apart as allowed. Other tests break one of these rules,
//! and must then find a lease that allows a stale read.

mod counts;
mod drill;
mod host;
mod lease;
mod profile;
mod random;
mod recovery;
mod run;
mod world;

use std::ops::Range;

use althing_test_support::sized;

use counts::{Counts, What};
use drill::Disaster;
use lease::{HONEST, Leases, Missing};

/// The storms of a quick run. They are short, and together they have everything that is counted.
const QUICK_STORMS: [u64; 11] = [1, 3, 8, 10, 11, 24, 25, 30, 42, 61, 101];

/// The seed of a storm with mixed options, after which a candidate with an old membership delays the election.
const STALE_CANDIDATE: u64 = 6248;

/// The seeds that `SEEDS` asks for, if it is set.
fn chosen_seeds() -> Option<Range<u64>> {
    let range = std::env::var("SEEDS").ok()?;
    let (from, to) = range.split_once("..").expect("SEEDS must look like 0..100");
    Some(
        from.parse().expect("SEEDS must begin with a number")
            ..to.parse().expect("SEEDS must end with a number"),
    )
}

/// In every other run the hosts read by lease.
fn leases(seed: u64) -> Option<Leases> {
    seed.is_multiple_of(2).then_some(HONEST)
}

fn explain(run: impl Fn(bool) -> run::Outcome, again: &str) -> String {
    let Err(failure) = run(true) else { return "the run failed, but not when it was repeated".into() };
    let told = failure.story.iter().rev().take(80).rev().cloned().collect::<Vec<_>>().join("\n");
    format!("{told}\n\n{}\n{again} cargo test --test raft simulation", failure.why)
}

#[test]
fn clusters_are_safe_and_recover_after_any_storm() {
    let (mut counts, mut recoveries) = (Counts::default(), Vec::new());
    let usual = || sized(QUICK_STORMS.to_vec(), (0..300).collect());
    for seed in chosen_seeds().map_or_else(usual, Vec::from_iter) {
        match run::run(seed, leases(seed), false) {
            Ok((of_run, recovery)) => {
                counts.merge(&of_run);
                recoveries.push((seed, recovery));
            }
            Err(_) => {
                let again = format!("SEEDS={seed}..{}", seed + 1);
                panic!("{}", explain(|told| run::run(seed, leases(seed), told), &again));
            }
        }
    }
    for what in What::ALL {
        println!("{:>10}  {what:?}", counts.of(what));
        let vacuous = chosen_seeds().is_none() && counts.of(what) == 0;
        assert!(!vacuous, "no run had any {what:?}");
    }
    recovery::print(&recoveries);
}

/// Every server has its own options, as while an operator turns pre-vote on for one server after another.
/// Members change and leaderships are transferred meanwhile.
#[test]
fn servers_with_mixed_options_soon_have_a_leader() {
    let usual = || (0..sized(4, 100)).chain([STALE_CANDIDATE]).collect();
    let seeds = chosen_seeds().map_or_else(usual, Vec::from_iter);
    let (mut recoveries, mut failed) = (Vec::new(), Vec::new());
    for seed in seeds {
        match run::run_mixed(seed, false) {
            Ok((_, recovery)) => recoveries.push((seed, recovery)),
            Err(_) => failed.push(seed),
        }
    }
    recovery::print(&recoveries);
    if let Some(seed) = failed.first() {
        let again = format!("SEEDS={seed}..{}", seed + 1);
        panic!("{}\nfailed seeds: {failed:?}", explain(|told| run::run_mixed(*seed, told), &again));
    }
}

#[test]
fn the_same_seed_gives_the_same_run() {
    for seed in 0..sized(1, 3) {
        let run = |told| run::run(seed, leases(seed), told).map_err(|failure| failure.why);
        assert_eq!(run(false), run(true));
    }
}

/// Runs each kind of disaster that leases must survive (thesis 6.4.1). A fifteenth of the seeds is
/// enough: the tests below, which break a rule, find a stale read within the first four seeds.
#[test]
fn no_lease_allows_a_stale_read() {
    let seeds = chosen_seeds().unwrap_or(0..sized(15, 300));
    let (from, count) = (seeds.start, (seeds.end - seeds.start).div_ceil(15));
    for disaster in Disaster::ALL {
        let mut counts = Counts::default();
        for seed in from..from + count {
            match run::drill(seed, disaster, HONEST, false) {
                Ok((of_run, _)) => counts.merge(&of_run),
                Err(_) => {
                    let again = format!("SEEDS={seed}..{}", seed + 1);
                    panic!("{}", explain(|told| run::drill(seed, disaster, HONEST, told), &again));
                }
            }
        }
        for what in
            [What::LeasesRead, What::LeasesEnded, What::LeasesHandedOver, What::StaleLeadersWithoutLease]
        {
            println!("{:>10}  {what:?} ({disaster:?})", counts.of(what));
            let comes = match what {
                What::LeasesHandedOver => disaster == Disaster::Transfer,
                What::LeasesEnded => disaster != Disaster::Transfer,
                _ => true,
            };
            let is_too_few = chosen_seeds().is_some() && count < 20;
            assert!(!comes || is_too_few || counts.of(what) > 0, "{disaster:?}: no run had any {what:?}");
        }
    }
}

/// The first seed of this disaster in which a lease allows a stale read.
fn find_stale_read(disaster: Disaster, leases: Leases) -> Option<u64> {
    let stale = |failure: run::Failure| failure.why.contains("its lease allows a stale read");
    let found = (0..60).find(|seed| run::drill(*seed, disaster, leases, false).is_err_and(stale));
    println!("{disaster:?}, {leases:?}: seed {found:?}");
    found
}

/// Thesis 6.4.1: leases are safe only while the clocks differ by no more than the given bound. Here they
/// differ by a little more, and by much more.
#[test]
fn clocks_beyond_the_bound_allow_a_stale_read() {
    for clocks in [&[700, 1_500], &[800, 4_000]] {
        assert!(find_stale_read(Disaster::Isolation, Leases { clocks, ..HONEST }).is_some());
    }
}

#[test]
fn a_restart_without_a_wait_allows_a_stale_read() {
    assert!(find_stale_read(Disaster::Restart, Leases { waits: false, ..HONEST }).is_some());
}

#[test]
fn an_outdated_expiry_allows_a_stale_read() {
    assert!(find_stale_read(Disaster::StaleExpiry, HONEST).is_some());
}

/// The published bug lease-survives-transfer.
#[test]
fn a_lease_that_survives_a_transfer_allows_a_stale_read() {
    assert!(find_stale_read(Disaster::Transfer, Leases { missing: Missing::MayLease, ..HONEST }).is_some());
}

/// Here the clocks are right, no server restarts, and there is no transfer.
#[test]
fn a_leader_forgotten_by_a_late_answer_allows_a_stale_read() {
    let leases = Leases { missing: Missing::HeedsAnswers, ..HONEST };
    assert!(find_stale_read(Disaster::LateAnswer, leases).is_some());
}
