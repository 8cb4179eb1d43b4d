//! Large ledgers of the contract net.

use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::ledger::{Command, ReleaseReason};
use althing::contract_net::{AgentId, BidId, Digest, Ledger, Money, TaskId, Tenure, Terms};

/// A ledger with this many open tasks and 10,000 agents, with six different capabilities.
pub(crate) fn ledger(tasks: u64) -> Ledger {
    let mut ledger = Ledger::default();
    let of = |number: u64| Capabilities::from_bits(number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 58);
    for number in 0..10_000_u32 {
        let (agent, capabilities) = (AgentId::new(number), of(u64::from(number)));
        ledger
            .apply(Command::Join { agent, capabilities, capacity: NonZeroU32::MIN })
            .expect("the agent or task is new");
    }
    for number in 0..tasks {
        let needs = Capabilities::from_bits(of(number).bits() & of(number + 1).bits());
        let terms = Terms::new(Money::new(100)).needing(needs);
        ledger.apply(Command::Create { task: TaskId::new(number), terms }).expect("the agent or task is new");
    }
    ledger
}

pub(crate) fn award_and_release(ledger: &mut Ledger, task: TaskId) {
    let known = ledger.task(task).expect("the task exists");
    let (round, epoch) = (known.round, known.epoch.next().expect("this is not the last epoch"));
    let agent = ledger.able(known.terms.needs).next().expect("an agent is able to do it");
    let (bid, bids, price) = (BidId::new(0), Digest::new(0), Money::new(1));
    ledger
        .apply(Command::Award { task, round, epoch, agent, bid, price, bids })
        .expect("the ledger accepts the command");
    let tenure = Tenure { epoch, agent };
    ledger
        .apply(Command::Release { task, tenure, cause: ReleaseReason::Failed })
        .expect("the ledger accepts the command");
}
