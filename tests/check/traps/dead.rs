//! Generated receivers, with generated and mostly wrong declarations of dead messages.

use althing_check::Network;
use althing_check::walk::Walk;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

/// An input moves the receiver to its next phase. The low bits of `x` are the phase, and the others say in which
/// phases the receiver accepts the message.
const PHASES: u32 = 4;

const RECEIVE: Rule = |toy, event, out| match event {
    Some(Event::Input(())) if toy.id == n(0) => out.send(n(1), 7),
    Some(Event::Input(())) if toy.x % PHASES < PHASES - 1 => toy.x += 1,
    Some(Event::Message { .. }) if is_in(toy.x / PHASES, toy) => toy.disk.record(1, out),
    _ => {}
};

fn is_in(phases: u32, toy: &Toy) -> bool {
    phases >> (toy.x % PHASES) & 1 == 1
}

/// Both arguments are sets of phases. The message is sent once, in the first phase.
fn receiver(accepts: u32, dead: u32) -> Cluster<Toy> {
    Cluster::<Toy>::new(configs(2, RECEIVE).map(|toy| Toy { x: accepts * PHASES, ..toy }))
        .crashes(0)
        .first([(n(0), ())])
        .inputs([()])
        .environment(|toy, _| toy.id == n(1))
        .always("NeverAccepted", |view| view.machines().all(|toy| toy.disk.0 == 0))
        .dead(move |_, _, toy| is_in(dead, toy))
}

#[test]
fn a_wrong_declaration_never_hides_a_bug() {
    let mut hidden = 0;
    for accepts in 0..1 << PHASES {
        for dead in 0..1 << PHASES {
            let findings = verify(receiver(accepts, dead));
            assert_eq!(findings.is_ok(), accepts == 0, "{accepts:b}, {dead:b}: {findings}");
            hidden += usize::from(hides_runs(&findings));
        }
    }
    assert!(hidden > 0);
}

#[test]
fn a_walk_keeps_the_same_messages_as_the_search() {
    let mut random = ChaCha8Rng::seed_from_u64(0);
    for _ in 0..sized(90, 2_000) {
        // Nothing happens to the message in the first phase, so it dies in flight.
        let accepts = random.random_range(0..1 << PHASES) & !1;
        let dead = random.random_range(0..1 << PHASES) & !1;
        let network = random.random_range(0..3);
        let cluster = || match network {
            0 => receiver(accepts, dead),
            1 => receiver(accepts, dead).network(Network::InFlight),
            _ => receiver(accepts, dead).ordered_links(2),
        };
        let space = cluster().into_space();

        let walks = (0..100).filter_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
        let violated: Vec<_> = walks.map(|violation| violation.property).collect();
        assert!(!violated.contains(&"Contract"), "{accepts:b}, {dead:b}: the machine is deterministic");

        // A new space has not seen what the walks have noticed.
        let findings = cluster().verify(&quiet());
        let has_counterexample = findings.is_violated() && !hides_runs(&findings);
        let is_invariant = |property: &&str| *property != "Declaration";
        assert_eq!(violated.iter().any(is_invariant), has_counterexample, "{accepts:b}, {dead:b}");
        assert_eq!(violated.is_empty(), findings.is_ok(), "{accepts:b}, {dead:b}");
    }
}

fn hides_runs(findings: &Findings) -> bool {
    findings.to_string().contains("cause: dead() may hide runs")
}
