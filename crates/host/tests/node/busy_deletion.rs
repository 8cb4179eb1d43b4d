//! A server that was busy when its folder was deleted can still be backed up.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use althing::Durable;
use althing_host::journal::storage::Folder;
use althing_host::network::simulated::Wires;
use althing_host::node::{AskError, Node};
use althing_host::operator::{ClusterFlags, Operator};
use futures::future::join_all;
use serde::{Deserialize, Serialize};

use super::Add;
use super::data_versions::{Bank, Release, parse};
use super::store::Readable;

thread_local! {
    static CLONES: Cell<u32> = const { Cell::new(0) };
}

/// A sum that counts how often it is cloned.
#[derive(PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Counted(u64);

impl Clone for Counted {
    fn clone(&self) -> Self {
        CLONES.set(CLONES.get() + 1);
        Self(self.0)
    }
}

impl Durable for Counted {
    type Write = Add;

    fn apply(&mut self, Add(more): &Add) {
        self.0 += more;
    }
}

impl Readable for Counted {
    fn read(&self) -> u64 {
        self.0
    }
}

async fn start(path: &Path) -> io::Result<Node<Bank<Counted>>> {
    let cluster: ClusterFlags<Release<1>> = parse([]);
    let config = cluster.config(|()| Duration::ZERO).expect("the flags agree");
    let replica = cluster.replica(()).expect("it is a founder");
    let sockets = Wires::new(1).machine(config.network.listen.ip());

    let (server, run) =
        Node::simulate(Folder::open(path)?, sockets, config, replica).await.expect("it starts");
    tokio::spawn(run);
    Ok(server)
}

async fn add_at_once(server: &Node<Bank<Counted>>, count: usize) {
    // Otherwise, tokio would interrupt this task, and the server would get the requests in several batches.
    let answers = tokio::task::unconstrained(join_all((0..count).map(|_| server.ask(Some(Add(1)))))).await;
    assert!(answers.iter().all(Result::is_ok));
}

#[tokio::test(start_paused = true)]
async fn refused_writes_share_one_copy_of_the_state() -> io::Result<()> {
    let parent = tempfile::tempdir()?;
    let path = parent.path().join("data");
    let server = start(&path).await?;
    add_at_once(&server, 1).await;

    fs::remove_dir_all(path)?;
    assert_eq!(server.ask(Some(Add(1))).await, Err(AskError::Deleted));
    let clones = CLONES.get();
    assert!(clones > 0, "the server runs on this thread");

    for _ in 0..100 {
        assert_eq!(server.ask(Some(Add(1))).await, Err(AskError::Deleted));
    }
    assert_eq!(CLONES.get(), clones);
    assert_eq!(server.ask(None).await, Ok(1));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_deletion_in_the_middle_of_a_compaction_leaves_reads_and_backups() -> io::Result<()> {
    let parent = tempfile::tempdir()?;
    let path = parent.path().join("data");
    let server = start(&path).await?;

    // The last batch takes the log beyond its limit of 10,000 entries. One step removes 5,000, and leaves some for the next.
    for count in [3_300, 3_300, 3_300, 200] {
        add_at_once(&server, count).await;
    }
    fs::remove_dir_all(path)?;
    let compacted = server.inspect(|replica| replica.raft().log().snapshot().last.index.get()).await;
    assert_eq!(compacted, Ok(5_000));

    assert_eq!(server.ask(None).await, Ok(10_100));
    let copy = Operator::new::<Release<1>>(server, None).copy(false).await;
    assert_eq!(copy.expect("it needs no rescue"), Counted(10_100));
    Ok(())
}
