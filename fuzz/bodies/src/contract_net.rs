//! The target that decodes disks, events and traces for the model `contract-net`.

use std::num::NonZeroU32;
use std::sync::LazyLock;

use althing::Capabilities;
use althing::contract_net::contractor::{self, Write as Promised};
use althing::contract_net::invariants::{
    Hosts, durable_before_award, durable_before_report, holds_on_standing_bid, sound, within_slots,
};
use althing::contract_net::ledger::Command;
use althing::contract_net::participant::{Config, Disk, Input, Timer, Write};
use althing::contract_net::{
    Ack, AgentId, Bid, BidId, Claim, Digest, Epoch, Ledger, LowestCost, Message, Money, Offer, Outcome,
    Participant, Round, TaskId, Terms, award, manager,
};
use althing::machine::{Durable, Event, Machine};
use althing::node::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};
use althing_check::Model;
use althing_check::trace::read_header;
use althing_models::contract_net::model;
use arbitrary::{Result, Unstructured};

static MODEL: LazyLock<Model> = LazyLock::new(model);

/// A manager or a contractor that follows the published rules.
type Node = Participant<LowestCost>;

/// Reads the bytes as a trace file and as a ledger with a journal, if they begin like one. Otherwise they
/// are a participant with some disk, and the events that it gets.
///
/// # Panics
/// If the participant breaks its contract.
pub fn contract_net_decode(bytes: &[u8]) {
    if bytes.starts_with(b"{") {
        decode_trace(bytes);
        decode_journal(bytes);
    } else {
        // The bytes may end too early; then there is nothing more to check.
        let _ = any_participant(&mut Unstructured::new(bytes));
    }
}

fn decode_trace(mut file: &[u8]) {
    let Ok(header) = read_header(&mut file) else { return };
    let _ = MODEL.replay(&header, file);
}

/// The file has a ledger on its first line and a command on each line after it. A command that is refused
/// changes nothing.
fn decode_journal(file: &[u8]) {
    let mut lines = file.split(|byte| *byte == b'\n');
    let Some(Ok(mut ledger)) = lines.next().map(serde_json::from_slice::<Ledger>) else { return };
    for line in lines {
        let Ok(command) = serde_json::from_slice::<Command>(line) else { return };
        apply(&mut ledger, &command);
    }
}

/// Checks what must hold for any command in any state of the ledger: it is applied completely or not at
/// all, and never twice.
fn apply(ledger: &mut Ledger, command: &Command) {
    let before = ledger.clone();
    match ledger.apply(command.clone()) {
        Err(refused) => assert_eq!(*ledger, before, "{refused}"),
        Ok(_) => {
            let mut folded = before;
            Durable::apply(&mut folded, command);
            assert_eq!(*ledger, folded, "{command:?}");
            // This also holds for a repeated reannouncement, because the round has moved on, and for a
            // repeated `Join`, because an agent can join again only after it has left.
            assert!(ledger.clone().apply(command.clone()).is_err(), "{command:?} was applied twice");
            read_again(ledger);
        }
    }
}

fn read_again(ledger: &Ledger) {
    let text = serde_json::to_string(ledger).expect("the value can be serialized");
    assert_eq!(serde_json::from_str::<Ledger>(&text).ok().as_ref(), Some(ledger), "{text}");
}

fn any_participant(u: &mut Unstructured<'_>) -> Result<()> {
    let capacity = NonZeroU32::new(1 + u.int_in_range(0..=2)?).unwrap_or(NonZeroU32::MIN);
    let config = match u.arbitrary()? {
        true => {
            let config = manager::Config::new(node(0));
            Config::Manager(if u.arbitrary()? { config.with_windows() } else { config })
        }
        false => {
            let config = contractor::Config::new(node(1), node(0), capacity);
            Config::Contractor(config.expect("the contractor is not its own manager"))
        }
    };
    let mut disk = Disk::default();
    for _ in 0..u.int_in_range(0..=8)? {
        match write(u, &disk)? {
            // The ledger may refuse the command; then nothing is written.
            Write::Manager(command) => apply(&mut disk.ledger, &command),
            Write::Contractor(write) => disk.promises.apply(&write),
        }
    }
    if disk.ledger.agent(AgentId::from(node(0))).is_some() {
        return Ok(()); // A manager never joins as its own agent.
    }
    let (mut it, mut hosts) = (Node::restart(config, disk, &mut Outbox::new()), Hosts::default());
    while !u.is_empty() {
        match u.int_in_range(0..=15)? {
            0 => {
                it = Node::restart(config, it.durable(), &mut Outbox::new());
                hosts = Hosts::default();
            }
            1 => handle(&mut it, &u.arbitrary()?, &mut hosts),
            _ => {
                let event = event(u, &it)?;
                handle(&mut it, &event, &mut hosts);
            }
        }
    }
    read_again(&it.durable().ledger);
    Ok(())
}

/// A write to the disk that some participant could have made, or one close to it.
fn write(u: &mut Unstructured<'_>, disk: &Disk) -> Result<Write> {
    let task = task(u)?;
    let fence = disk.promises.fence(task);
    Ok(match u.int_in_range(0..=9)? {
        0 => Promised::Hold { task, epoch: epoch(u, fence)?, idempotent: u.arbitrary()? }.into(),
        1 => Promised::Finish { task, outcome: outcome(u)? }.into(),
        2 => Promised::Settle(task).into(),
        3 => Promised::Resume(task).into(),
        4 => u.arbitrary::<Command>()?.into(),
        5 => Command::Join { agent: agent(u)?, capabilities: Capabilities::NONE, capacity: NonZeroU32::MIN }
            .into(),
        6 => Command::Create { task, terms: terms(u)? }.into(),
        7 => Promised::Floor(task).into(),
        9 => Promised::Gap { start: task, end: gap_end(u)? }.into(),
        _ => {
            let latest = disk.ledger.task(task).map_or(Epoch::default(), |task| task.epoch);
            let (round, epoch) = (Round::new(1), epoch(u, latest)?);
            let (bid, price, bids) = (BidId::new(1), money(u)?, Digest::new(0));
            Command::Award { task, round, epoch, agent: agent(u)?, bid, price, bids }.into()
        }
    })
}

/// An event that this participant could get, or one close to it: for existing tasks, with current or
/// neighbouring rounds and epochs.
fn event(u: &mut Unstructured<'_>, it: &Node) -> Result<Event<Node>> {
    let task = task(u)?;
    let (round, latest) = match it {
        Participant::Manager(manager) => {
            let known = manager.ledger().task(task);
            known.map_or((Round::default(), Epoch::default()), |known| (known.round, known.epoch))
        }
        Participant::Contractor(it) => {
            (it.call(task).map_or(Round::default(), |call| call.round), it.promises().fence(task))
        }
    };
    let round = Round::new(round.get().saturating_add(u.int_in_range(0..=2)?).saturating_sub(1));
    let epoch = epoch(u, latest)?;
    let claim = Claim { start: u.int_in_range(0..=1)?, number: u.int_in_range(0..=3)? };
    Ok(match (u.int_in_range(0..=2)?, it) {
        (0, Participant::Manager(_)) => Event::Input(Input::Manager(of_manager(u, task)?)),
        (0, Participant::Contractor(_)) => {
            Event::Input(Input::Contractor(of_contractor(u, task, round, epoch)?))
        }
        (1, Participant::Manager(_)) => Event::Timer(Timer::Manager(match u.int_in_range(0..=6)? {
            0 => manager::Timer::Bids(task),
            1 => manager::Timer::Resend(task),
            2 => manager::Timer::Backoff(task, u.int_in_range(0..=2)?),
            3 => manager::Timer::Pause(node(u.int_in_range(0..=4)?)),
            4 => manager::Timer::Stopping(task),
            5 => manager::Timer::Recall(node(u.int_in_range(0..=4)?), u.int_in_range(0..=2)?),
            _ => manager::Timer::Lease(task, epoch, claim),
        })),
        (1, Participant::Contractor(_)) => Event::Timer(Timer::Contractor(match u.int_in_range(0..=3)? {
            0 => contractor::Timer::Bid(task),
            1 => contractor::Timer::Claim(task),
            2 => contractor::Timer::Report(task),
            _ => contractor::Timer::Lease(task, claim),
        })),
        _ => Event::Message {
            from: node(u.int_in_range(0..=4)?),
            message: message(u, task, round, epoch, claim)?,
        },
    })
}

fn of_manager(u: &mut Unstructured<'_>, task: TaskId) -> Result<manager::Input> {
    let node = node(u.int_in_range(1..=4)?);
    Ok(match u.int_in_range(0..=8)? {
        0 => manager::Input::Cancel(task),
        1 => manager::Input::Leave(node),
        2 => manager::Input::Create { task, terms: u.arbitrary()? },
        3 => manager::Input::Create { task, terms: terms(u)? },
        4 => manager::Input::Forget(task),
        5 => manager::Input::Clear((1..=u.int_in_range(0..=3)?).map(TaskId::new).collect()),
        7 => manager::Input::ForgetAll((1..=task.get()).map(TaskId::new).collect()),
        8 => manager::Input::ForgetAgent(node),
        _ => {
            let capabilities = Capabilities::from_bits(u.int_in_range(0..=3)?);
            manager::Input::Join { node, capabilities, capacity: NonZeroU32::MIN }
        }
    })
}

fn of_contractor(
    u: &mut Unstructured<'_>,
    task: TaskId,
    round: Round,
    epoch: Epoch,
) -> Result<contractor::Input> {
    Ok(match u.int_in_range(0..=4)? {
        0 => contractor::Input::Pass { task, round },
        1 => contractor::Input::Failed { task, epoch },
        2 => contractor::Input::Finished { task, epoch, result: Digest::new(1) },
        _ => contractor::Input::Bid { task, round, bid: bid(u)? },
    })
}

fn message(
    u: &mut Unstructured<'_>,
    task: TaskId,
    round: Round,
    epoch: Epoch,
    claim: Claim,
) -> Result<Message> {
    Ok(match u.int_in_range(0..=14)? {
        0 | 1 => {
            let (reserve, idempotent) = (money(u)?, u.arbitrary()?);
            let offer =
                Offer { needs: Capabilities::NONE, reserve, pricing: award::Pricing::AsBid, idempotent };
            Message::Announce { task, round, offer }
        }
        2 | 3 => Message::Bid { task, round, bid: bid(u)? },
        4 => Message::Refuse { task, round, busy: u.arbitrary()? },
        5 => Message::Award { task, epoch, round, bid: bid(u)?.id, price: money(u)? },
        6 => Message::Reject { task, round },
        7 => Message::Claim { task, epoch, claim },
        8 => Message::Go { task, epoch, claim },
        9 => Message::Decline { task, epoch },
        10 => Message::Report { task, epoch, outcome: outcome(u)? },
        11 => {
            let ack = *u.choose(&[Ack::Stale, Ack::Accepted, Ack::Forgotten])?;
            Message::ReportAck { task, epoch, ack }
        }
        12 => Message::Cancel { task, epoch },
        13 => Message::Floor { task },
        _ => Message::Gap { start: task, end: gap_end(u)? },
    })
}

fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap_or_default()
}

fn agent(u: &mut Unstructured<'_>) -> Result<AgentId> {
    Ok(AgentId::new(u.int_in_range(1..=4)?))
}

fn task(u: &mut Unstructured<'_>) -> Result<TaskId> {
    Ok(TaskId::new(u.int_in_range(1..=3)?))
}

/// It may be at or before the gap's start.
fn gap_end(u: &mut Unstructured<'_>) -> Result<TaskId> {
    Ok(TaskId::new(u.int_in_range(1..=4)?))
}

/// Usually the latest epoch or a neighbouring one; now and then the last possible one.
fn epoch(u: &mut Unstructured<'_>, latest: Epoch) -> Result<Epoch> {
    Ok(match u.int_in_range(0..=31_u8)? {
        0 => Epoch::new(u64::MAX),
        1..=3 => Epoch::new(latest.get().saturating_sub(1)),
        4..=15 => latest,
        _ => Epoch::new(latest.get().saturating_add(1)),
    })
}

/// Half of these tasks touch the same thing. Arbitrary terms would hardly ever share one.
fn terms(u: &mut Unstructured<'_>) -> Result<Terms> {
    let terms = Terms::new(money(u)?);
    Ok(if u.arbitrary()? { terms.touching(["file".into()]) } else { terms })
}

fn money(u: &mut Unstructured<'_>) -> Result<Money> {
    Ok(Money::new(if u.ratio(1, 16)? { u64::MAX } else { u.int_in_range(0..=4)? }))
}

fn bid(u: &mut Unstructured<'_>) -> Result<Bid> {
    let id = BidId::new(u.int_in_range(0..=2)?);
    Ok(Bid { id, cost: money(u)?, capability_match: u.int_in_range(0..=1)?, time_estimate: 0 })
}

fn outcome(u: &mut Unstructured<'_>) -> Result<Outcome> {
    Ok(if u.arbitrary()? { Outcome::Done(Digest::new(1)) } else { Outcome::Failed })
}

/// Performs one step and checks what must hold whatever the others say.
fn handle(it: &mut Node, event: &Event<Node>, hosts: &mut Hosts) {
    let text = serde_json::to_string(event).expect("the value can be serialized");
    assert_eq!(serde_json::from_str::<Event<Node>>(&text).ok().as_ref(), Some(event), "{text}");
    let before = it.clone();
    let performed = ops(it, event);
    let mut twin = before.clone();
    assert_eq!(
        ops(&mut twin, event),
        performed,
        "two runs of the same step had different effects: {event:?} in {before:?}"
    );
    assert_eq!(twin, *it, "two runs of the same step led to different states: {event:?} in {before:?}");

    let (cause, disk) = (Cause::Event(event), before.durable());
    let step = Step {
        node: before.id(),
        cause,
        before: &before,
        disk: &disk,
        performed: &performed,
        after: it,
        crashed: false,
    };
    assert_eq!(step.disk_after(), it.durable(), "the disk is not the result of the writes: {step:?}");
    assert!(step.sends().all(|(_, to, _)| to != before.id()), "it sends a message to itself: {step:?}");
    assert!(durable_before_award(&step), "DurableBeforeAward: {step:?}");
    assert!(durable_before_report(&step), "DurableBeforeReport: {step:?}");
    hosts.observe(&step);
    assert!(holds_on_standing_bid(hosts), "HoldsOnStandingBid: {step:?}");
    // The initial disk may hold more tasks than the contractor has room for.
    assert!(!within_slots(&before) || within_slots(it), "WithinCapacity: {step:?}");
    assert!(!sound(&before) || sound(it), "Sound: {step:?}");
    if let (Some(old), Some(new)) = (before.manager(), it.manager()) {
        assert!(keeps_earnings(old.ledger(), new.ledger(), event), "a payment was taken back: {step:?}");
    }
}

/// An account goes only if the host asks to forget its agent.
fn keeps_earnings(before: &Ledger, after: &Ledger, event: &Event<Node>) -> bool {
    before.agents().all(|(agent, old)| match after.agent(agent) {
        Some(new) => old.earned <= new.earned,
        None => *event == Event::Input(manager::Input::ForgetAgent(agent.node()).into()),
    })
}

fn ops(it: &mut Node, event: &Event<Node>) -> Vec<Op<Node>> {
    let mut out = Outbox::new();
    it.step(event.clone(), &mut out);
    out.drain().collect()
}
