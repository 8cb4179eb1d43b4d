//! What was answered is on the disk, whatever happens to it.

use std::io::ErrorKind;

use althing_host::journal::simulated::{Disk, Fault};
use althing_host::journal::{self};
use althing_host::network;
use althing_host::node::{AskError, Config, Error, Node};
use tokio::time::timeout;

use super::{Counter, node};
use crate::support::LONG;

async fn start(disk: &Disk) -> Result<Node<Counter>, Error> {
    let network = network::Config::new("test", node(0), "127.0.0.1:0".parse().expect("it is an address"));
    let config = Config { patience: LONG, ..Config::new("", network, |never| match never {}) };
    let disk = disk.clone();
    Node::start_in(move || Ok(disk), config, ()).await
}

/// Asks until the node stops. Returns the latest answer, and how many requests there were.
async fn count(node: &Node<Counter>, most: u64) -> (u64, u64) {
    let mut latest = 0;
    for asked in (3..=most).step_by(3) {
        // These may share a group.
        let (a, b, c) = tokio::join!(node.ask(1), node.ask(1), node.ask(1));
        let answers = [a, b, c];
        latest = answers.iter().flatten().copied().fold(latest, u64::max);
        if answers.contains(&Err(AskError::Unknown)) || answers.contains(&Err(AskError::Stopped)) {
            return (latest, asked);
        }
    }
    (latest, most)
}

#[tokio::test]
async fn a_restart_keeps_everything_that_was_answered() {
    let disk = Disk::default();
    for round in 1..=3 {
        let node = start(&disk).await.expect("the disk is fine");
        assert_eq!(count(&node, 30).await, (30 * round, 30));
        node.shutdown().await.expect("the disk is fine");
        disk.cut_power(|| false);
    }
}

#[tokio::test]
async fn whatever_operation_fails_an_answer_was_durable() {
    let (mut starts, mut answers) = (0, 0);
    for fault in [Fault::Crash, Fault::Failure(ErrorKind::StorageFull)] {
        for operations in 0..50 {
            let disk = Disk::default();
            disk.plan(operations, fault);
            let Ok(node) = start(&disk).await else { continue };
            let (answered, asked) = count(&node, 120).await;
            let ended = timeout(LONG, node.ended()).await.expect("the node ends");
            let ended = ended.expect_err("the disk has failed");
            assert!(matches!(*ended, Error::Journal(journal::Error::Io { .. })), "{ended}");

            disk.cut_power(|| false);
            let restarted = start(&disk).await.expect("only the last group can be incomplete");
            let sum = restarted.ask(0).await.expect("the disk is fine");
            assert!((answered..=asked).contains(&sum), "{answered} <= {sum} <= {asked}");
            (starts, answers) = (starts + 1, answers + answered);
        }
    }
    assert!(starts > 40 && answers > 400, "{starts} starts, {answers} answers");
}

#[tokio::test]
async fn a_folder_belongs_to_one_node() {
    let disk = Disk::default();
    let first = start(&disk).await.expect("the disk is free");
    let second = start(&disk).await.err().expect("the disk is in use");
    assert!(matches!(second, Error::Journal(journal::Error::InUse { .. })), "{second}");
    first.shutdown().await.expect("the disk is fine");
    assert_eq!(first.ask(1).await, Err(AskError::Stopped));
    start(&disk).await.expect("the disk is free again");
}
