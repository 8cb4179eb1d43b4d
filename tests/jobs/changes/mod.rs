//! A queue whose world changes: contractors decline for a while or leave, work fails, and jobs or disks are forgotten.

mod absence;
mod failures;
mod forgetting;
mod new_disk;
mod passes;
mod recovery;

use althing::NodeId;
use althing::contract_net::jobs::{JobState, ManagerInput};

use crate::net::Net;
use crate::retries::submit_with_limit;

const BACKLOG: u64 = 1_000;
const MINUTE: u64 = 60_000;

fn submit_backlog(net: &mut Net, limit: u32) {
    (0..BACKLOG).for_each(|job| submit_with_limit(net, job, limit));
}

/// Ends the contractor's process, which closes its connection.
fn kill(net: &mut Net, node: usize) {
    net.dead.insert(node);
    net.ask(ManagerInput::Disconnected(NodeId::outside(node as u32)));
}

/// Runs until all jobs have ended, and returns how many milliseconds that took.
#[track_caller]
fn finish(net: &mut Net) -> u64 {
    let begin = net.now;
    while net.manager().counts() != Default::default() {
        assert!(net.now < begin + 5 * MINUTE, "some jobs never end: {:?}", net.manager().counts());
        net.run(10);
    }
    net.now - begin
}

fn count(net: &Net, state: JobState) -> u64 {
    let manager = net.manager();
    manager.keys().filter(|key| manager.state(key) == Some(state)).count() as u64
}

/// When this task was started.
fn starts_of(net: &Net, task: &str) -> Vec<u64> {
    net.starts.iter().filter(|(.., started)| started == task).map(|(time, ..)| *time).collect()
}
