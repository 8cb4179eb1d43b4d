//! Bugs that no `Rules` can express. Each function replaces a machine's step, and returns that step's operations.

use althing::contract_net::participant::{Input, Output, Participant, Timer};
use althing::contract_net::{
    Ack, Digest, Epoch, Ledger, Manager, Message, Money, Outcome, contractor, ledger, manager,
};
use althing::raft::election::{self, Ballot, Election, Role};
use althing::{Event, Machine, Op, Outbox};

/// The step without a bug.
pub(crate) fn real_step<M: Machine>(machine: &mut M, event: Event<M>) -> Vec<Op<M>> {
    let mut out = Outbox::new();
    machine.step(event, &mut out);
    out.drain().collect()
}

pub(crate) fn missing_sync<M: Machine>(machine: &mut M, event: Event<M>) -> Vec<Op<M>> {
    let mut ops = real_step(machine, event);
    ops.retain(|op| *op != Op::Sync);
    ops
}

/// A step syncs only after it has sent its messages.
pub(crate) fn late_sync<M: Machine>(machine: &mut M, event: Event<M>) -> Vec<Op<M>> {
    let mut ops = missing_sync(machine, event);
    ops.push(Op::Sync);
    ops
}

pub(crate) fn leader_without_quorum_forgets_vote(
    server: &mut Election,
    event: Event<Election>,
) -> Vec<Op<Election>> {
    let checks_quorum = server.is_leader() && event == Event::Timer(election::Timer::Quorum);
    let ops = real_step(server, event);

    if checks_quorum && !server.is_leader() {
        forget_vote(server);
    }
    ops
}

pub(crate) fn pre_candidate_forgets_vote(server: &mut Election, event: Event<Election>) -> Vec<Op<Election>> {
    let times_out = event == Event::Timer(election::Timer::Election);
    let ops = real_step(server, event);

    if times_out && matches!(server.role(), Role::PreCandidate { .. }) {
        forget_vote(server);
    }
    ops
}

fn forget_vote(server: &mut Election) {
    let ballot = Ballot { term: server.term(), vote: None };
    *server = Election::from_parts(*server.config(), ballot, (), server.role());
}

/// A candidate takes the votes of one term into the next.
pub(crate) fn candidate_keeps_votes(server: &mut Election, event: Event<Election>) -> Vec<Op<Election>> {
    let before = *server;
    let ops = real_step(server, event);

    if let (Role::Candidate { .. }, Role::Candidate { .. }) = (before.role(), server.role())
        && server.term() > before.term()
    {
        *server = Election::from_parts(*server.config(), server.durable(), (), before.role());
    }
    ops
}

pub(crate) fn rejected_bidder_starts(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event.clone());

    if let Event::Message { message: Message::Reject { task, .. }, .. } = event {
        ops.push(Op::Output(contractor::Output::Start { task, epoch: Epoch::new(1) }.into()));
    }
    ops
}

/// A contractor starts on any `Go`, even after it has reported the outcome.
pub(crate) fn late_go_starts_again(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event.clone());

    if let Event::Message { message: Message::Go { task, epoch, .. }, .. } = event {
        ops.push(Op::Output(contractor::Output::Start { task, epoch }.into()));
    }
    ops
}

/// A contractor starts as soon as it claims an award.
pub(crate) fn starts_without_go(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event);

    if let Some(&Op::Send { message: Message::Claim { task, epoch, .. }, .. }) = ops.last() {
        ops.push(Op::Output(contractor::Output::Start { task, epoch }.into()));
    }
    ops
}

/// A contractor reports a failure when it tells its host to stop, and not when the host has stopped.
pub(crate) fn fails_before_stopping(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event);
    let Some(contractor) = node.contractor() else { return ops };

    for (task, work) in contractor.works().filter(|(_, work)| work.stopping) {
        let message = Message::Report { task, epoch: work.epoch, outcome: Outcome::Failed };
        ops.push(Op::Send { to: contractor.config().manager(), message });
    }
    ops
}

/// A contractor never tells its host to stop.
pub(crate) fn never_stops(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event);
    ops.retain(|op| !matches!(op, Op::Output(Output::Contractor(contractor::Output::Stop { .. }))));
    ops
}

/// A contractor ignores the end of its lease while it waits for a renewal.
pub(crate) fn works_on_until_renewed(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    if let Event::Timer(Timer::Contractor(contractor::Timer::Lease(task, claim))) = event
        && let Some(work) = node.contractor().and_then(|contractor| contractor.work(task))
        && work.granted == Some(claim)
        && work.pending.is_some()
    {
        return Vec::new();
    }
    real_step(node, event)
}

/// A contractor that works on two tasks never tells its host to stop either.
pub(crate) fn two_tasks_never_stop(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let works = node.contractor().into_iter().flat_map(|contractor| contractor.works());
    let has_two_tasks = works.filter(|(_, work)| work.executing).count() == 2;

    if has_two_tasks { never_stops(node, event) } else { real_step(node, event) }
}

/// The manager tells its host of a result each time that it acknowledges the report.
pub(crate) fn pays_each_report(node: &mut Participant, event: Event<Participant>) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event);

    if let [Op::Send { message: Message::ReportAck { task, ack: Ack::Accepted, .. }, .. }] = ops[..]
        && let Some(tenure) = node.manager().and_then(|manager| manager.ledger().task(task)?.tenure())
    {
        let accepted = ledger::Event::Accepted { task, tenure, result: Digest::new(1), paid: Money::new(1) };
        ops.push(Op::Output(manager::Output::Happened(accepted).into()));
    }
    ops
}

/// If its host creates an ended task again, the manager starts over with an empty ledger, and so repeats its epochs.
pub(crate) fn creates_ended_task_again(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    if let (Some(manager), Event::Input(Input::Manager(manager::Input::Create { task, .. }))) =
        (node.manager(), &event)
        && manager.ledger().task(*task).is_some()
    {
        let mut blank =
            Participant::Manager(Manager::restart(*manager.config(), Ledger::default(), &mut Outbox::new()));
        for (agent, record) in manager.ledger().agents() {
            let join = manager::Input::Join {
                node: agent.node(),
                capabilities: record.capabilities,
                capacity: record.capacity,
            };
            real_step(&mut blank, Event::Input(join.into()));
        }
        *node = blank;
    }
    real_step(node, event)
}

/// The manager grants a renewal, but keeps the timer of the first claim.
pub(crate) fn renewal_keeps_old_lease(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let before = node.clone();
    let is_renewal =
        matches!(event, Event::Message { message: Message::Claim { claim, .. }, .. } if claim.number > 1);
    let mut ops = real_step(node, event);

    if is_renewal {
        *node = before;
        ops.retain(|op| matches!(op, Op::Send { .. }));
    }
    ops
}

/// When a contractor leaves, the manager releases all awards without waiting for their leases.
pub(crate) fn leaving_releases_awards(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let mut events = vec![event.clone()];

    if let (Some(manager), Event::Input(Input::Manager(manager::Input::Leave(_)))) = (node.manager(), event) {
        for (task, record) in manager.ledger().tasks() {
            if let Some(claim) = manager.lease(task) {
                events.push(Event::Timer(Timer::Manager(manager::Timer::Lease(task, record.epoch, claim))));
            }
        }
    }

    events.into_iter().flat_map(|event| real_step(node, event)).collect()
}

/// The manager still renews the lease of a cancelled task, so its worker can outlast the timer `Stopping`.
pub(crate) fn grants_claim_of_cancelled_task(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    if let Event::Message { from, message: Message::Claim { task, epoch, claim } } = event
        && let Some(manager) = node.manager().filter(|manager| manager.is_stopping(task))
        && manager.ledger().task(task).is_some_and(|record| record.epoch == epoch)
    {
        return vec![Op::Send { to: from, message: Message::Go { task, epoch, claim } }];
    }
    real_step(node, event)
}

/// The manager takes the decline of a cancelled task as proof that the work has stopped.
pub(crate) fn decline_frees_things(
    node: &mut Participant,
    event: Event<Participant>,
) -> Vec<Op<Participant>> {
    let mut ops = real_step(node, event.clone());

    if let Event::Message { message: Message::Decline { task, .. }, .. } = event {
        ops.extend(real_step(node, Event::Timer(manager::Timer::Stopping(task).into())));
    }
    ops
}
