//! Hosts that perform other operations than the machines ask for.

use althing::contract_net::jobs::{JobContractor, JobManager, Message};
use althing::contract_net::{self as net, Digest, Outcome};
use althing::machine::WriteOf;
use althing::{NodeId, Op};

use crate::effects::without;
use crate::jobs::environment::result;
use crate::jobs::{Node, TASKS};

type Ops = Vec<Op<Node>>;
type ManagerWrite = WriteOf<JobManager>;
type ContractorWrite = WriteOf<JobContractor>;

pub(super) fn reports_first(mut ops: Ops) -> Ops {
    ops.sort_by_key(|op| !matches!(op, Op::Output(Node::Manager(_))));
    ops
}

pub(super) fn stores_no_finish(ops: Ops) -> Ops {
    without(ops, |op| matches!(op, Op::Write(Node::Manager(ManagerWrite::Finish { .. }))))
}

pub(super) fn stores_no_attempt(ops: Ops) -> Ops {
    without(ops, |op| {
        matches!(op, Op::Write(Node::Manager(ManagerWrite::Begin { .. } | ManagerWrite::Ledger(_))))
    })
}

pub(super) fn stores_no_result(ops: Ops) -> Ops {
    without(ops, |op| matches!(op, Op::Write(Node::Contractor(ContractorWrite::Result(..)))))
}

pub(super) fn forgets_nothing(ops: Ops) -> Ops {
    let is_end = |op: &Op<Node>| matches!(op, Op::Write(Node::Contractor(ContractorWrite::Forget(_))));
    if ops.iter().any(is_end) { without(ops, |op| matches!(op, Op::Write(_))) } else { ops }
}

pub(super) fn submits_twice(mut ops: Ops) -> Ops {
    if let Some(write @ Op::Write(Node::Manager(ManagerWrite::Submit { .. }))) = ops.first() {
        ops.insert(0, write.clone());
    }
    ops
}

/// With each grant, it records the end of an attempt that does not exist.
pub(super) fn writes_at_each_grant(mut ops: Ops) -> Ops {
    if matches!(ops.last(), Some(Op::Send { message: Message::Net(net::Message::Go { .. }), .. })) {
        ops.extend([Op::Write(Node::Manager(ManagerWrite::End(net::TaskId::default()))), Op::Sync]);
    }
    ops
}

pub(super) fn announces_first_task(ops: Ops) -> Ops {
    rewrite(ops, |message| match message {
        Message::Announce(call, timing, _) => Message::Announce(call, timing, TASKS[0].into()),
        other => other,
    })
}

pub(super) fn asks_one_contractor(ops: Ops) -> Ops {
    without(
        ops,
        |op| matches!(op, Op::Send { to, message: Message::Announce(..) } if *to != NodeId::outside(1)),
    )
}

pub(super) fn reports_success(ops: Ops) -> Ops {
    rewrite(ops, |message| match message {
        Message::Net(net::Message::Report { task, epoch, .. }) => Message::Result(
            net::Message::Report { task, epoch, outcome: Outcome::Done(Digest::default()) },
            result(task),
        ),
        other => other,
    })
}

fn rewrite(ops: Ops, change: fn(Message) -> Message) -> Ops {
    let changed = |op| match op {
        Op::Send { to, message } => Op::Send { to, message: change(message) },
        other => other,
    };
    ops.into_iter().map(changed).collect()
}
