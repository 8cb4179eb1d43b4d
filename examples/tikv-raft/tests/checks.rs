//! What the checker says about the crate `raft`.

use std::time::Duration;

use althing_check::trace::Trace;
use althing_check::{Findings, Limits, Space, Status};
use check_tikv_raft::{reads, safety};

/// The limits only end a search that has gone wrong.
fn verify(space: Space) -> Findings {
    space.verify(&Limits { time: Some(Duration::from_secs(900)), memory: Some(2 << 30), ..Limits::default() })
}

/// Asserts that only the property `name` is violated, and returns its counterexample.
fn counterexample(findings: &Findings, name: &str) -> Trace {
    let violated: Vec<_> = findings.properties.iter().filter(|it| it.status == Status::Violated).collect();
    assert!(matches!(violated[..], [only] if only.name == name), "{findings}");
    violated[0].trace.clone().expect("a violation has a trace")
}

#[test]
fn leaders_and_logs_agree_in_two_terms_with_a_crash() {
    let findings = verify(safety(false).into_space());
    assert!(findings.is_ok(), "{findings}");
    assert!(findings.to_string().contains("the audit of 447 digests"), "{findings}");
}

#[test]
fn a_host_that_sends_before_it_persists_breaks_both() {
    for (name, steps) in [("ElectionSafety", 6), ("LogAgreement", 10)] {
        let trace = counterexample(&verify(safety(true).into_space().only(name)), name);
        assert_eq!(trace.lines.len(), steps, "{trace}");
        assert!(trace.story().contains(", crash"), "{trace}");
    }
}

#[test]
fn a_forwarded_read_that_arrives_twice_makes_another_read_stale() {
    let trace = counterexample(&verify(reads(true).into_space()), "FreshReads");
    assert_eq!(trace.lines.len(), 12, "{trace}");
    assert_eq!(trace.story().matches(". n0: MsgReadIndex {").count(), 2, "{trace}");
}

#[test]
fn reads_are_fresh_if_none_is_forwarded() {
    let findings = verify(reads(false).into_space());
    assert!(findings.is_ok(), "{findings}");
}
