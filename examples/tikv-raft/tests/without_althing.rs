//! The stale read that the checker finds, with nothing but the crate `raft`.

use raft::prelude::{Config, Message, MessageType, RawNode, ReadState};
use raft::storage::MemStorage;

/// Three servers, and a network that delivers only what the test chooses.
struct Servers {
    nodes: Vec<RawNode<MemStorage>>,
    in_flight: Vec<Message>,
    served: Vec<ReadState>,
}

impl Servers {
    fn new() -> Self {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let start = |id| {
            let store = MemStorage::new_with_conf_state(([1, 2, 3], []));
            RawNode::new(&Config::new(id), store, &logger).expect("the configuration is valid")
        };
        Self { nodes: (1..=3).map(start).collect(), in_flight: Vec::new(), served: Vec::new() }
    }

    /// Calls a server, and handles its `Ready` in the documented order.
    fn call(&mut self, id: u64, call: impl FnOnce(&mut RawNode<MemStorage>) -> raft::Result<()>) {
        let node = &mut self.nodes[id as usize - 1];
        call(node).expect("the server accepts the call");
        while node.has_ready() {
            let mut ready = node.ready();
            self.in_flight.append(&mut ready.take_messages());
            node.store().wl().append(ready.entries()).expect("the log has no gaps");
            if let Some(state) = ready.hs() {
                node.store().wl().set_hardstate(state.clone());
            }
            self.in_flight.append(&mut ready.take_persisted_messages());
            self.served.append(&mut ready.take_read_states());
            self.in_flight.append(&mut node.advance(ready).take_messages());
            node.advance_apply();
        }
    }

    fn read(&mut self, id: u64, context: &str) {
        self.call(id, |node| {
            node.read_index(context.into());
            Ok(())
        });
    }

    /// Delivers such messages until none is left.
    fn deliver(&mut self, is_chosen: impl Fn(&Message) -> bool) {
        while let Some(place) = self.in_flight.iter().position(&is_chosen) {
            let message = self.in_flight.remove(place);
            self.call(message.to, |node| node.step(message));
        }
    }
}

/// Returns the index of a committed write, and the index at which a read that began later is served, if it is.
fn read_after_write(duplicates_request: bool) -> (u64, Option<u64>) {
    let mut servers = Servers::new();
    servers.call(1, RawNode::campaign);
    servers.deliver(|_| true);

    // Server 2 forwards a read to the leader, which confirms it with heartbeats. The response of server 3 is delayed.
    servers.read(2, "first");
    let request = servers.in_flight[0].clone();
    assert_eq!(request.msg_type, MessageType::MsgReadIndex);
    servers.deliver(|message| message.from != 3);
    assert_eq!(servers.served.len(), 1);

    // Server 1 is cut off. Server 2 takes over and commits a write.
    servers.call(2, RawNode::campaign);
    servers.deliver(|message| message.to != 1);
    servers.call(2, |node| node.propose(Vec::new(), b"x = 1".into()));
    servers.deliver(|message| message.to != 1);
    let written = servers.nodes[1].raft.raft_log.committed;

    // The old leader queues a new read, and behind it the copy of the first. The delayed response then releases both.
    servers.read(1, "second");
    if duplicates_request {
        servers.call(1, |node| node.step(request));
    }
    servers.deliver(|message| message.msg_type == MessageType::MsgHeartbeatResponse);
    let second = servers.served.iter().find(|read| read.request_ctx == b"second");
    (written, second.map(|read| read.index))
}

#[test]
fn a_duplicated_request_lets_a_deposed_leader_serve_a_stale_read() {
    assert_eq!(read_after_write(true), (3, Some(1)));
}

#[test]
fn without_the_duplicate_the_read_is_not_served() {
    assert_eq!(read_after_write(false), (3, None));
}
