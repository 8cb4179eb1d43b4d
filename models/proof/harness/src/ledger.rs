//! Any command for a ledger of a fixed size: it has one task, in any phase but `Waiting`, and two agents. The epoch, the
//! amounts, the result and the number of rounds have any value.

use std::num::NonZeroU32;

use althing::Durable;
use althing::capabilities::Capabilities;
use althing::contract_net::ledger::{Command, NoAward, ReleaseReason};
use althing::contract_net::{
    AgentId, BidId, Digest, Epoch, Ledger, Money, Round, Rules, TaskId, Tenure, Terms,
};

use crate::any::{Any, one_of};
use crate::ties::award::Tie;

const TASK: TaskId = TaskId::new(1);
const HOLDER: AgentId = AgentId::new(1);
const OTHER: AgentId = AgentId::new(2);

pub(crate) fn apply(rules: impl Rules, any: &mut Any) {
    let mut ledger = ledger(any);
    let command = command(any);
    let mut tie = Tie::begin(TASK, ledger.clone(), any);
    if let Ok(event) = ledger.apply_by(rules, &command) {
        tie.write(&command);
        tie.tell(&event);
    }
    tie.end(&ledger);
}

/// A disk takes writes without deciding on them, so one award can reach any epoch.
fn ledger(any: &Any) -> Ledger {
    let mut ledger = Ledger::default();
    let mut write = |command| Durable::apply(&mut ledger, &command);
    for (agent, capacity) in [(HOLDER, "holders-capacity"), (OTHER, "others-capacity")] {
        write(Command::Join {
            agent,
            capabilities: Capabilities::default(),
            capacity: positive(any, capacity),
        });
    }
    if !any.flag("exists") {
        return ledger;
    }
    let task = TASK;
    write(Command::Create {
        task,
        terms: Terms { rounds: positive(any, "rounds"), ..Terms::new(Money::new(any.number("reserve"))) },
    });
    let tenure @ Tenure { epoch, agent } = Tenure { epoch: Epoch::new(any.number("epoch")), agent: HOLDER };
    if any.flag("was-awarded") {
        let price = Money::new(any.number("price"));
        write(Command::Award {
            task,
            round: Round::new(1),
            epoch,
            agent,
            bid: BidId::default(),
            price,
            bids: Digest::default(),
        });
    }
    match any.choice("fate") {
        0 => write(Command::Release { task, tenure, cause: ReleaseReason::Expired }),
        1 => write(Command::Accept { task, tenure, result: Digest::new(any.number("result")) }),
        2 => write(Command::Cancel { task }),
        3 => [Command::Cancel { task }, Command::Forget { task }].into_iter().for_each(write),
        _ => {}
    }
    ledger
}

fn command(any: &Any) -> Command {
    let task = TaskId::new(any.number("task"));
    let agent = AgentId::new(any.small_number("agent"));
    let epoch = Epoch::new(any.number("its-epoch"));
    let tenure = Tenure { epoch, agent };
    let round = Round::new(any.small_number("round"));
    let price = Money::new(any.number("its-price"));
    let lowest = any.flag("has-bid").then_some(price);
    let terms = Terms::new(price);
    let bid = BidId::new(any.number("bid"));
    let bids @ result = Digest::new(any.number("digest"));
    let capabilities = Capabilities::from_bits(any.number("capabilities"));
    let capacity = positive(any, "capacity");
    let reason = any.choice("reason");
    let why = one_of!(reason, [(NoAward::NoBid), (NoAward::NoRoom), (NoAward::Restart)]);
    let cause =
        one_of!(reason, [(ReleaseReason::Declined), (ReleaseReason::Failed), (ReleaseReason::Expired)]);
    one_of!(
        any.choice("command"),
        [
            (Command::Create { task, terms }),
            (Command::Join { agent, capabilities, capacity }),
            (Command::Leave { agent }),
            (Command::Reannounce { task, round, why }),
            (Command::Award { task, round, epoch, agent, bid, price, bids }),
            (Command::Release { task, tenure, cause }),
            (Command::Accept { task, tenure, result }),
            (Command::Cancel { task }),
            (Command::Forget { task }),
            (Command::GiveUp { task, round, why, lowest }),
        ]
    )
}

fn positive(any: &Any, name: &str) -> NonZeroU32 {
    NonZeroU32::new(any.small_number(name)).unwrap_or(NonZeroU32::MIN)
}
