//! Checks the lease of the guide, and that each of its bugs is caught.

#[allow(dead_code, reason = "its `main` is for the command line")]
#[path = "../../crates/check/examples/lease.rs"]
mod example;

use althing_check::Cluster;
use althing_check::time::Window;
use althing_check::trace::Trace;

use crate::quiet;
use example::{Bug, Node, Tokens, cluster};

fn violation(cluster: Cluster<Node, Tokens>) -> Trace {
    let findings = cluster.verify(&quiet());
    findings
        .properties
        .iter()
        .find_map(|property| property.trace.clone())
        .unwrap_or_else(|| panic!("{findings}"))
}

#[test]
fn the_lease_holds_within_its_bound() {
    let findings = cluster(None).verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
    let caveats: Vec<_> = findings.caveats().iter().map(ToString::to_string).collect();
    assert_eq!(caveats, ["runs were not followed beyond these bounds: three tokens"]);
}

#[test]
fn each_bug_of_the_lease_is_caught() {
    for (bug, property) in [
        (Bug::CountsFromGrant, "OneHolder"),
        (Bug::ForgetsLease, "OneHolder"),
        (Bug::GrantsFirst, "TokenIsDurable"),
        (Bug::ReusesToken, "TokensGrow"),
    ] {
        assert_eq!(violation(cluster(Some(bug))).property, property);
    }
    let less_margin =
        cluster(None).timed(|node, _| if node.get() == 0 { Window::from(3) } else { Window::between(2, 4) });
    assert_eq!(violation(less_margin).property, "OneHolder");
}
