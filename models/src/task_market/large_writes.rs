//! A request that makes the manager write more than the replicas allow.

use althing::Op;
use althing::contract_net::ledger::Command;
use althing::contract_net::{Money, TaskId, Terms, manager, participant};
use althing::observe::Step;
use althing::raft::{self, Batch, Command as _, LogWrite};
use althing::replicated::{self, Input, Limits, Output as Reported, Refusal, Rules};

use super::member::{Config, Member, Output, Write};

/// The size of a command without dependencies and without things that it touches. All other requests lead only to those.
const LIMIT: u64 = size_of::<Command>() as u64;

/// Makes the limit on writes as low as the other requests allow.
pub(super) fn limit<R: Rules>(config: Config<R>) -> Config<R> {
    match config {
        Config::Replica(it) => {
            let limits = Limits { write_bytes: LIMIT, ..it.limits() };
            Config::Replica(it.with_limits(limits))
        }
        Config::Contractor(_) => config,
    }
}

/// Creates two tasks in one step. The write of the first one fits, and that of the second one doesn't.
pub(super) fn request() -> Input<participant::Input> {
    let small = Terms::new(Money::new(1));
    let large = small.clone().touching(["thing".into()]);
    let create = |(task, terms)| manager::Input::Create { task: TaskId::new(task), terms }.into();
    Input::Machine([(8, small), (9, large)].into_iter().map(create).collect())
}

/// No write above the limit gets into a log. Only such a write is refused, and that ends the incarnation.
pub(super) fn writes_fit<R: Rules>(step: &Step<'_, Member<R>>) -> bool {
    let Some(limit) = step.before.replica().map(|it| it.config().limits().write_bytes) else { return true };
    let ends = |op: &Op<Member<R>>| matches!(op, Op::Output(Output::Replica(Reported::Ended(_))));
    step.performed.iter().all(|op| match op {
        Op::Write(Write::Replica(replicated::Write::Raft(raft::Write::Log(LogWrite::Append {
            batch: Batch::Commands(writes),
            ..
        })))) => writes.iter().all(|write| write.bytes() <= limit),
        Op::Output(Output::Replica(Reported::Refused(_, Refusal::LargeWrite(bytes)))) => {
            *bytes > limit && (step.crashed || step.performed.iter().any(ends))
        }
        _ => true,
    })
}
