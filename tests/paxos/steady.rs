//! A running register allocates nothing, if its values don't.

use allocation_counter::measure;
use althing::paxos::{Change, Outcome, Timer};
use althing::{Event, NodeId};

use crate::group::Group;

type Register = Group<Change<u64>>;

/// Every participant changes the value and reads it, and two of them interrupt each other.
fn run(group: &mut Register) {
    for id in 0..group.nodes.size() {
        group.ask(id, 1, Change::Write(3));
        group.ask(id, 2, Change::CompareAndSet { expected: Some(3), new: 4 });
        group.ask(id, 3, Change::Read);
        group.deliver();
        assert_eq!(group.answers.last(), Some(&(id, 3, Outcome::Is(Some(4)))));
    }
    let duellists = [0, 1];
    duellists.into_iter().for_each(|id| group.ask(id, 4, Change::Write(id as u64)));
    group.deliver();
    for id in duellists {
        if group.armed.contains(NodeId::new(id as u8).expect("below 128")) {
            group.step(id, Event::Timer(Timer));
            group.deliver();
        }
    }
    assert!(group.armed.is_empty(), "both come to an end");
    group.answers.clear();
}

#[test]
fn a_running_register_allocates_nothing() {
    for size in [3, 5] {
        let mut group = Register::new(size);
        assert!(measure(|| run(&mut group)).count_total > 0, "the buffers have to grow first");
        let cost = measure(|| (0..10).for_each(|_| run(&mut group)));
        assert_eq!(cost.count_total, 0, "{size} participants: {cost:?}");
    }
}
