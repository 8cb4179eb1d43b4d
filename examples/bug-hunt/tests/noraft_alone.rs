//! Repeats the bug in `noraft` without althing. The test passes while the bug is there.

use noraft::{Action, Node, NodeId};

/// Delivers the messages of two nodes to each other, until there are none or `is_done` is true.
fn deliver(nodes: &mut [Node; 2], is_done: impl Fn(&[Node; 2]) -> bool) {
    while let Some((from, action)) = (0..2).find_map(|id| Some((id, nodes[id].actions_mut().next()?))) {
        if let Action::BroadcastMessage(message) | Action::SendMessage(_, message) = action {
            nodes[1 - from].handle_message(&message).unwrap();
            if is_done(nodes) {
                return;
            }
        }
    }
}

#[test]
fn a_leader_that_removes_itself_can_leave_a_group_that_never_elects_another() {
    let ids = [0, 1].map(NodeId::new);
    let mut nodes = ids.map(Node::start);
    nodes[0].create_cluster(&ids);
    deliver(&mut nodes, |_| false);
    assert!(nodes[0].role().is_leader());

    // The leader appends the configuration without itself, and crashes before it sends that entry.
    let joint = nodes[0].config().to_joint_consensus(&[], &[ids[0]]);
    nodes[0].propose_config(joint);
    deliver(&mut nodes, |nodes| !nodes[0].config().is_joint_consensus());
    nodes[0] = Node::restart(ids[0], nodes[0].current_term(), nodes[0].voted_for(), nodes[0].log().clone());
    assert!(nodes[1].config().is_joint_consensus());

    for timeout in 0..1000 {
        nodes[timeout % 2].handle_election_timeout();
        deliver(&mut nodes, |_| false);
        assert!(!nodes.iter().any(|node| node.role().is_leader()));
    }
}
