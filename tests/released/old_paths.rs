//! Every old path in `docs/project/upgrading.md` still names its replacement.
#![allow(deprecated)]

use std::any::TypeId;

use althing::contract_net::ledger;
use althing::coordination::{advisor, dag};
use althing::{auction, clock, contract_net, node, raft, relabel};

macro_rules! assert_same {
    ($($($old:ty)|+ => $new:ty;)*) => {
        $($(assert_eq!(TypeId::of::<$old>(), TypeId::of::<$new>(), stringify!($old));)+)*
    };
}

#[test]
fn old_types_of_the_library_are_the_new_ones() {
    assert_same! {
        node::Renaming => relabel::Renaming;
        node::DuplicateNode => node::NodeSetError;
        contract_net::Capabilities | contract_net::capabilities::Capabilities => althing::Capabilities;
        raft::lease::Drift | contract_net::lease::Drift => clock::Drift;
        raft::lease::Unmeasurable => raft::lease::TimeoutTooShort;
        raft::Refused | raft::refusal::Refused => raft::Request;
        ledger::Refused | ledger::refused::Refused => ledger::CommandError;
        ledger::Why | ledger::command::Why => ledger::NoAward;
        ledger::Cause | ledger::command::Cause => ledger::ReleaseReason;
        ledger::Reason | ledger::command::Reason => ledger::UnallocatedReason;
        contract_net::window::Unclear => contract_net::window::ClearError;
        contract_net::rules::Stake => contract_net::rules::BidTerms;
        auction::Problem | auction::problem::Problem => auction::AssignmentProblem;
        advisor::Problem => advisor::Workload;
        dag::json::Written => dag::project::WrittenProject;
        dag::json::Problem => dag::project::Project;
        dag::json::ProblemError => dag::project::ProjectError;
        dag::json::WrittenAgent => dag::project::WrittenAgent;
        dag::json::WrittenTask => dag::project::WrittenTask;
        dag::json::After => dag::project::After;
    }
}

#[test]
fn old_types_of_the_checking_kit_are_the_new_ones() {
    use {althing_check as new, althing_models as old};
    assert_same! {
        old::Cluster<raft::Election> | old::cluster::Cluster<raft::Election> => new::Cluster<raft::Election>;
        old::Limits | old::limits::Limits => new::Limits;
        old::Recovery<raft::Election> | old::recover::Recovery<raft::Election> => new::Recovery<raft::Election>;
        old::Liveness<raft::Election> | old::goal::Liveness<raft::Election> => new::Liveness<raft::Election>;
        old::Goal<raft::Election> => new::Goal<raft::Election>;
        old::How => new::How;
        old::Budgets | old::budget::Budgets => new::Budgets;
        old::Report | old::check::Report => new::Report;
        old::Faults | old::cluster::Faults => new::Faults;
        old::Network | old::cluster::Network => new::Network;
        old::bounds::BoundsError => new::bounds::BoundsError;
        old::cell::Tamper<raft::Election> => new::cell::Tamper<raft::Election>;
        old::liveness::LivenessReport => new::liveness::LivenessReport;
        old::time::Window => new::time::Window;
        old::trace::Header => new::trace::Header;
        old::walk::Weights => new::walk::Weights;
        old::engine::Unsupported => new::stateright::Unsupported;
    }
    #[expect(unused_imports, reason = "these are generic, so the import is the check")]
    use old::{engine::Engine, property::View};
}

#[test]
fn old_traits_and_variants_can_be_imported() {
    use althing::raft::Refused::Proposal;
    use althing::raft::election::Effects;

    let swap = node::Renaming::new([1, 0].map(|id| node::NodeId::new(id).expect("a server")).into())
        .expect("a permutation");
    assert_eq!(node::Relabel::relabel(&node::NodeId::default(), &swap).index(), 1);
    assert_eq!(Proposal, raft::Request::Proposal);
    let mut out = althing::Outbox::<raft::Election>::new();
    Effects::<raft::Election>::arm(&mut out, raft::Timer::Election);
    assert_eq!(out.drain().collect::<Vec<_>>(), [althing::Op::Arm(raft::Timer::Election)]);
}

#[test]
fn lease_error_takes_both_errors_that_replace_it() {
    use althing::contract_net::lease::{Drift, LeaseError, manager_minimum};

    let minimum = |lease, of| Ok::<_, LeaseError>(manager_minimum(lease, 50, Drift::new(1, of)?)?);
    assert_eq!(minimum(10_000, 100), Ok(10_254));
    assert_eq!(minimum(10_000, 1), Err(LeaseError::DriftTooGreat { numerator: 1, denominator: 1 }));
    assert_eq!(minimum(u64::MAX, 100), Err(LeaseError::TooLong { contractor: u64::MAX, slack: 50 }));
}
