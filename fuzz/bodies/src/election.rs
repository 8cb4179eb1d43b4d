//! The target that decodes disks, events and traces for the model `raft-election`.

use std::sync::LazyLock;

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};
use althing::raft::election::invariants::{self, Elections};
use althing::raft::election::{Ballot, Config, Role};
use althing_check::Model;
use althing_check::trace::read_header;
use althing_models::election::{Server, model};
use arbitrary::{Arbitrary, Result, Unstructured};

use crate::told::{Told, read_trace};

static MODEL: LazyLock<Model> = LazyLock::new(model);

/// Reads the bytes as a trace file if they begin like one. Otherwise they are a server in any state,
/// reachable or not, and the events that it gets.
///
/// # Panics
/// If the server breaks its contract.
pub fn election_decode(bytes: &[u8]) {
    if bytes.starts_with(b"{") {
        decode_trace(bytes);
    } else {
        // The bytes may end too early; then there is nothing more to check.
        let _ = any_server(&mut Unstructured::new(bytes));
    }
}

/// A host reads traces from files and messages from its peers. Whatever they contain, nothing may panic.
fn decode_trace(mut file: &[u8]) {
    let Ok(header) = read_header(&mut file) else { return };
    let _ = MODEL.replay(&header, file);
    let config = Config::new(NodeId::default(), NodeSet::first(3)).expect("the server is a voter");
    let mut server = Server::restart(config.with_credential(1), Ballot::default(), &mut Outbox::new());
    for told in read_trace(&header, file) {
        match told {
            Told::Event(event) => handle(&mut server, &event),
            Told::Restart => restart(&mut server),
        }
    }
}

fn any_server(u: &mut Unstructured<'_>) -> Result<()> {
    let id = u.arbitrary()?;
    let voters = NodeSet::arbitrary(u)?.with(id);
    let config = Config::new(id, voters)
        .expect("the server is a voter")
        .with_credential(u.arbitrary()?)
        .with_pre_vote(u.arbitrary()?)
        .with_check_quorum(u.arbitrary()?);
    let mut server = Server::from_parts(config, u.arbitrary()?, config.credential(), u.arbitrary()?);
    while !u.is_empty() {
        match u.arbitrary::<Option<Event<Server>>>()? {
            Some(event) => handle(&mut server, &event),
            None => restart(&mut server),
        }
    }
    Ok(())
}

/// Performs one step and checks what must hold for steps from any state.
fn handle(server: &mut Server, event: &Event<Server>) {
    let text = serde_json::to_string(event).expect("the value can be serialized");
    assert_eq!(serde_json::from_str::<Event<Server>>(&text).ok().as_ref(), Some(event), "{text}");

    let before = *server;
    let performed = ops(server, event);
    let mut twin = before;
    assert_eq!(
        ops(&mut twin, event),
        performed,
        "two runs of the same step had different effects: {event:?} in {before:?}"
    );
    assert_eq!(twin, *server, "two runs of the same step led to different states: {event:?} in {before:?}");

    let cause = Cause::Event(event);
    let disk = before.durable();
    let step = Step {
        node: before.id(),
        cause,
        before: &before,
        disk: &disk,
        performed: &performed,
        after: server,
        crashed: false,
    };
    assert_eq!(step.disk_after(), server.durable(), "the disk is not the result of the writes: {step:?}");
    assert!(waits_for_the_disk(&performed), "an effect does not wait for the write before it: {step:?}");
    assert!(invariants::monotonic(&step), "Monotonic: {step:?}");
    assert!(invariants::vote_once(&step), "VoteOnce: {step:?}");
    assert!(invariants::no_surprise(&step), "NoSurprise: {step:?}");
    let mut elections = Elections::of_memory(&before);
    elections.observe(&step);
    assert!(invariants::leader_stickiness(&elections), "LeaderStickiness: {step:?}");
    assert!(invariants::check_quorum(&elections), "CheckQuorum: {step:?}");
    if voted_for_itself(&before) {
        assert!(invariants::persist_before_send(&step), "PersistBeforeSend: {step:?}");
        assert!(voted_for_itself(server), "a candidate or leader did not vote for itself: {step:?}");
    }
}

fn ops(server: &mut Server, event: &Event<Server>) -> Vec<Op<Server>> {
    let mut out = Outbox::new();
    server.step(event.clone(), &mut out);
    out.drain().collect()
}

fn restart(server: &mut Server) {
    let mut out = Outbox::new();
    let restarted = Server::restart(*server.config(), server.durable(), &mut out);
    assert_eq!(restarted.durable(), server.durable(), "a restart changed the disk");
    let acts = |op| matches!(op, Op::Write(_) | Op::Send { .. } | Op::Output(_));
    assert!(!out.drain().any(acts), "a restart must only arm timers: {restarted:?}");
    *server = restarted;
}

fn waits_for_the_disk(ops: &[Op<Server>]) -> bool {
    let mut unsynced = false;
    let kept = ops.iter().all(|op| match op {
        Op::Write(_) => {
            unsynced = true;
            true
        }
        Op::Sync => {
            unsynced = false;
            true
        }
        Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => !unsynced,
    });
    kept && !unsynced
}

/// Whether a candidate or leader has voted for itself. That holds in all reachable states, but not in all
/// states.
fn voted_for_itself(server: &Server) -> bool {
    match server.role() {
        Role::Candidate { .. } | Role::Leader { .. } => server.vote() == Some(server.id()),
        Role::Follower { .. } | Role::PreCandidate { .. } => true,
    }
}
