//! The small values around the machines: configurations, digests, sizes and texts.

use std::sync::Arc;

use althing::Capabilities;
use althing::clock::Drift;
use althing::contract_net::award::digest;
use althing::contract_net::bidder::{self, CostModel};
use althing::contract_net::lease::{LeaseTooLong, manager_minimum};
use althing::contract_net::ledger::{Command, ReleaseReason, UnallocatedReason};
use althing::contract_net::participant::Write;
use althing::contract_net::{
    AgentId, Bid, BidId, Digest, Money, Offer, Phase, Published, Rules, TaskId, contractor, manager,
};
use althing::raft::Command as _;
use althing::relabel::{Relabel, Renaming};
use althing_test_support::sized;
use proptest::collection::{btree_set, vec};
use proptest::prelude::*;

use crate::subject::*;

/// An agent's number, and the id, the cost, the match and the time of its bid.
type Fields = [u64; 5];
const FIELD_BITS: [u32; 5] = [32, 64, 64, 32, 64];

fn digest_of(bids: &[Fields]) -> Digest {
    let bids: Vec<_> = bids.iter().copied().map(bid_with).collect();
    digest(bids.iter().map(|(agent, bid)| (*agent, bid)))
}

fn bid_with([agent, id, cost, capability_match, time_estimate]: Fields) -> (AgentId, Bid) {
    let capability_match = capability_match as u32;
    let bid = Bid { id: BidId::new(id), cost: Money::new(cost), capability_match, time_estimate };
    (AgentId::new(agent as u32), bid)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: sized(30, 2_000), ..ProptestConfig::default() })]

    #[test]
    fn each_bit_of_each_bid_changes_the_digest(bids in vec(any::<Fields>(), 1..4)) {
        let original = digest_of(&bids);

        for position in 0..bids.len() {
            for (field, bits) in FIELD_BITS.into_iter().enumerate() {
                for bit in 0..bits {
                    let mut changed = bids.clone();
                    changed[position][field] ^= 1 << bit;
                    prop_assert_ne!(digest_of(&changed), original, "{:?}", changed);
                }
            }
        }
    }

    /// Raft's limits rely on this size, which must include the heap.
    #[test]
    fn the_size_of_a_write_includes_its_dependencies_and_names(
        after in btree_set(any::<u64>().prop_map(TaskId::new), 0..20),
        touches in btree_set(vec(0x20..0x7f_u8, 0..40), 0..5),
    ) {
        let names: Vec<Arc<str>> = touches.iter().map(|name| String::from_utf8_lossy(name).into()).collect();
        let text: usize = names.iter().map(|name| name.len()).sum();
        let heap = size_of::<TaskId>() * after.len() + size_of_val(names.as_slice()) + text;

        let create = Command::Create { task: TASK, terms: terms().after(after).touching(names) };
        prop_assert_eq!(create.bytes(), (size_of::<Command>() + heap) as u64);
        prop_assert_eq!(Write::from(create.clone()).bytes(), create.bytes());
    }
}

#[test]
fn other_writes_have_a_fixed_size() {
    let task = TASK;
    let agent = AgentId::new(1);
    for command in [
        Command::Leave { agent },
        Command::Cancel { task },
        Command::Forget { task },
        Command::Detach { task },
        Command::ForgetAgent { agent },
    ] {
        assert_eq!(command.bytes(), size_of::<Command>() as u64);
    }
}

#[test]
fn a_configuration_names_its_nodes() {
    assert_eq!(manager::Config::new(node(4)).id(), node(4));

    let config = contractor::Config::new(node(2), node(4), count(3)).expect("two different nodes");
    assert_eq!((config.id(), config.manager(), config.capacity()), (node(2), node(4), count(3)));

    let own_manager = contractor::Config::new(node(2), node(2), count(3));
    assert_eq!(own_manager, Err(contractor::ConfigError::OwnManager(node(2))));
}

#[test]
fn a_match_is_the_share_of_the_capabilities_that_a_task_needs() {
    for (has, needs, thousandths) in [(0b1111, 0b0001, 250), (0b11, 0b11, 1_000), (0b1, 0, 0), (0, 0, 1_000)]
    {
        let capabilities = Capabilities::from_bits(has);
        let model =
            CostModel { capabilities, fixed: Money::new(1), per_unit: Money::new(1), speed: count(1) };
        let offer = Offer { needs: Capabilities::from_bits(needs), ..offer(RESERVE) };

        let bid = bidder::bid(&model, &offer, 1, BidId::new(1)).expect("the agent can do the task");
        assert_eq!(bid.capability_match, thousandths);
    }
}

#[test]
fn a_lease_that_is_too_long_names_its_parts() {
    let refused = LeaseTooLong { contractor: u64::MAX, slack: 1 };
    assert_eq!(manager_minimum(u64::MAX, 1, Drift::NONE), Err(refused));
}

/// A user's own rules may build on these.
#[test]
fn the_published_rules_give_the_shortest_safe_lease_and_detach_tasks() {
    assert_eq!(Published.manager_lease(100, 5, Drift::NONE), manager_minimum(100, 5, Drift::NONE));
    assert!(Published.detaches());
}

/// A checker's symmetry reduction would otherwise merge states that differ.
#[test]
fn an_agent_is_renamed_with_its_node() {
    let renaming = Renaming::new([1, 2, 0].map(node).to_vec()).expect("a permutation");

    for number in 0..4 {
        let renamed = AgentId::from(node(number)).relabel(&renaming);
        assert_eq!(renamed.node(), renaming.apply(node(number)));
    }
}

#[test]
fn a_renamed_auction_lists_its_contractors_in_ascending_order() {
    let renaming = Renaming::new([0, 2, 1].map(node).to_vec()).expect("a permutation");
    let mut boss = Boss::bidding();
    boss.hear(1, bids(1, bid(1, 40)));

    let renamed = boss.machine.auction(TASK).expect("the task is open").relabel(&renaming);
    assert_eq!(Vec::from_iter(renamed.invited()), [node(1), node(2)]);
    assert_eq!(Vec::from_iter(renamed.answered()), [node(2)]);
}

#[test]
fn a_task_that_was_given_up_names_the_reason() {
    for (reason, text) in [
        (UnallocatedReason::NobodyCapable, "no agent can do it"),
        (UnallocatedReason::NoBid, "nobody bid"),
        (UnallocatedReason::NoRoom, "every willing agent was busy"),
        (
            UnallocatedReason::ReserveTooLow { lowest: Money::new(9) },
            "the lowest bid, 9, was above the reserve",
        ),
        (UnallocatedReason::Released(ReleaseReason::Declined), "its last award was declined"),
        (UnallocatedReason::Released(ReleaseReason::Failed), "its last award failed"),
        (UnallocatedReason::Released(ReleaseReason::Expired), "the lease of its last award expired"),
        (UnallocatedReason::Dependency(TASK), "it depends on task 7, which ended without a result"),
    ] {
        assert_eq!(Phase::Unallocated(reason).to_string(), format!("unallocated ({text})"));
    }
}
