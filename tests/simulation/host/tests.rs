//! The laws hold, each has a witness, and each can fail.

use std::collections::BTreeMap;
use std::time::Duration;

use althing_test_support::sized;

use crate::judge::Law;
use crate::run::run;
use crate::scenario::{Mutant, Protocol, Scenario};

const SECOND: Duration = Duration::from_secs(1);

/// Long leases and large payloads take long without optimisation. The program `simulate-host` leaves out nothing.
fn cheap(protocol: Protocol) -> impl Iterator<Item = Scenario> {
    (u64::from(protocol != Protocol::Election)..)
        .step_by(2)
        .map(move |seed| Scenario::of(protocol, seed))
        .filter(|it| it.lease <= 2 * SECOND && it.payload <= 2_000)
}

fn assert_holds(scenarios: impl Iterator<Item = Scenario>, witnesses: &[&str]) {
    let mut seen = BTreeMap::new();
    for scenario in scenarios {
        let verdict = run(scenario.clone()).unwrap();
        assert_eq!(verdict.broken, BTreeMap::new(), "{scenario:?}");
        seen.extend(verdict.seen);
    }
    for witness in witnesses {
        assert!(seen.contains_key(witness), "it never happens that {witness}");
    }
}

#[test]
fn elections_keep_the_laws() {
    let witnesses = [
        "a successor begins",
        "a thread stops late",
        "a stranger is refused",
        "a voter that one peer never met is wiped",
        "a disk fault is reported",
        "`lead` returns",
        "`lead` is dropped while it leads",
        "a stop is confirmed",
        "a watch names a leader",
        "a candidate asks who leads",
        "an election is dropped",
        "a replacement leads",
        "a retired folder returns",
        "progress is due",
    ];
    assert_holds(cheap(Protocol::Election).take(sized(8, 500)), &witnesses);
}

#[test]
fn jobs_keep_the_laws() {
    let witnesses = [
        "a successor begins",
        "a thread stops late",
        "work returns early",
        "work is dropped",
        "a long suspend follows a new lease",
        "a call is dropped",
        "a result is read",
        "a failure is read",
        "a state is read",
        "a job is abandoned",
        "a contractor finishes and leaves",
        "a contractor gives back and leaves",
        "a stranger is refused",
        "progress is due",
    ];
    assert_holds(cheap(Protocol::Jobs).take(sized(16, 500)), &witnesses);
}

#[test]
fn elected_managers_keep_the_laws() {
    let witnesses = [
        "a successor begins",
        "a call is dropped",
        "a result is read",
        "a job is removed",
        "progress is due",
    ];
    for managers in [3, 5] {
        let scenarios = cheap(Protocol::Orchestrator).filter(|scenario| scenario.members == managers);
        assert_holds(scenarios.take(sized(3, 250)), &witnesses);
    }
}

#[test]
fn elected_managers_can_break_the_laws() {
    for (mutant, law) in [(Mutant::ThreadsStopLate, Law::OneHolder), (Mutant::DisksGoBack, Law::JobsAreKept)]
    {
        let mut scenarios = cheap(Protocol::Orchestrator).filter(|scenario| scenario.members == 3).take(200);
        let is_noticed =
            |scenario| run(Scenario { mutant: Some(mutant), ..scenario }).unwrap().broken.contains_key(&law);
        assert!(scenarios.any(is_noticed), "{mutant:?} never breaks {law:?}");
    }
}

#[test]
fn slow_lookups_long_round_trips_and_silent_addresses_work() {
    let plain = Scenario { members: 2, lease: 4 * SECOND, faults: 0, ..Scenario::draw(1) };
    let scenarios = [
        Scenario { lookup: Duration::from_millis(1_100), ..plain.clone() },
        Scenario { has_tls: true, delay: Duration::from_millis(175), ..plain.clone() },
        Scenario { has_silent_address: true, ..plain.clone() },
        // Close to the manual's limits.
        Scenario { has_tls: true, lookup: 29 * SECOND, delay: 9 * SECOND / 2, lease: 90 * SECOND, ..plain },
    ];
    for scenario in scenarios {
        assert_holds([scenario].into_iter(), &["progress is due on slow links"]);
    }
}

#[test]
fn the_same_seed_leads_to_the_same_run() {
    for scenario in [Protocol::Election, Protocol::Jobs, Protocol::Orchestrator]
        .into_iter()
        .flat_map(|it| cheap(it).take(sized(2, 200)))
    {
        let seed = scenario.seed;
        let first = run(scenario.clone()).unwrap();
        let again = std::thread::spawn(|| run(scenario)).join().unwrap().unwrap();
        assert!(
            first == again,
            "seed {seed}: {:?}",
            first.story.iter().zip(&again.story).find(|(a, b)| a != b)
        );
    }
}

#[test]
fn each_law_can_be_broken() {
    for (mutant, law) in [
        (Mutant::WorkGivesUpEarly, Law::OnlyLeasedWorkCounts),
        (Mutant::ThreadsStopLate, Law::OneHolder),
        (Mutant::DisksGoBack, Law::TokensGrow),
        (Mutant::DisksGoBack, Law::JobsAreKept),
        (Mutant::ClocksMissSuspends, Law::LeasesEnd),
        (Mutant::NobodyBids, Law::Progress),
        (Mutant::NobodyBids, Law::SlowLinksWork),
        (Mutant::FoldersStayLocked, Law::StartsAgain),
        (Mutant::NobodyLogs, Law::NothingIsSilent),
    ] {
        let mut scenarios =
            cheap(Protocol::Jobs).filter(|it| it.has_slow_links() == (law == Law::SlowLinksWork)).take(200);
        let is_noticed =
            |scenario| run(Scenario { mutant: Some(mutant), ..scenario }).unwrap().broken.contains_key(&law);
        assert!(scenarios.any(is_noticed), "{mutant:?} never breaks {law:?}");
    }
}

#[test]
fn a_misused_election_breaks_the_laws() {
    for (mutant, law) in [
        (Mutant::StopsAreConfirmedEarly, Law::OneHolder),
        (Mutant::MembersLoseFolders, Law::StrangersAreHarmless),
        (Mutant::GenerationsRepeat, Law::StrangersAreHarmless),
        (Mutant::WatchesMisname, Law::WatchesAgree),
    ] {
        let mut scenarios = cheap(Protocol::Election)
            .filter(|it| it.members == 3 && it.faults > 4 && it.lease >= SECOND / 4)
            .take(200);
        let is_noticed =
            |scenario| run(Scenario { mutant: Some(mutant), ..scenario }).unwrap().broken.contains_key(&law);
        assert!(scenarios.any(is_noticed), "{mutant:?} never breaks {law:?}");
    }
}
