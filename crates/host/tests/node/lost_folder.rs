//! A node whose folder disappears logs one error, and goes on with the only copy of its state.

use std::convert::Infallible;
use std::fs;
use std::path::Path;
use std::time::Duration;

use althing::{Durable, Event, Machine, Outbox, Persistent};
use althing_host::Runner;
use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::{Folder, Storage};
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use tokio::time::sleep;

use super::simulated::address;
use super::{Counter, node};
use crate::support::Log;

const MINUTE: Duration = Duration::from_secs(60);

fn network() -> network::Config {
    network::Config::new("test", node(0), address(0))
}

fn errors(log: &Log) -> Vec<String> {
    log.text().lines().filter(|line| line.contains("ERROR")).map(String::from).collect()
}

/// Runs a node on a real folder in simulated time, and disturbs the folder.
async fn assert_one_error_after(disturb: fn(&Path) -> std::io::Result<()>) {
    let (log, _guard) = Log::start();
    let parent = tempfile::tempdir().expect("there is room");
    let path = parent.path().join("data");
    let folder = Folder::open(&path).expect("there is room");
    let config = Config::new("", network(), |never| match never {});
    let sockets = Wires::new(1).machine(address(0).ip());
    let (counter, run) = Node::<Counter>::simulate(folder, sockets, config, ()).await.expect("it starts");
    tokio::spawn(run);

    assert_eq!(counter.ask(1).await, Ok(1));
    sleep(MINUTE).await;
    assert_eq!(errors(&log), [""; 0]);

    // Nothing is written after this, because an idle node must notice it too.
    disturb(&path).expect("the folder is ours");
    sleep(MINUTE).await;
    let [error] = &errors(&log)[..] else { panic!("{}", log.text()) };
    assert!(error.contains(&path.display().to_string()), "{error}");

    assert_eq!(counter.ask(1).await, Ok(2));
    sleep(MINUTE).await;
    assert_eq!(errors(&log).len(), 1, "{}", log.text());
    counter.shutdown().await.expect("the node has gone on");
}

#[tokio::test(start_paused = true)]
#[cfg_attr(not(unix), ignore = "changes a folder that is in use")]
async fn a_folder_that_is_deleted_moved_or_emptied_is_logged_once() {
    assert_one_error_after(|path| fs::remove_dir_all(path)).await;
    assert_one_error_after(|path| fs::rename(path, path.with_extension("old"))).await;
    assert_one_error_after(|path| fs::remove_dir_all(path).and_then(|()| fs::create_dir(path))).await;
    assert_one_error_after(|path| fs::remove_dir_all(path).and_then(|()| fs::write(path, ""))).await;
}

/// `git stash --all` and `git stash pop` do this. The node still writes to the deleted file.
#[tokio::test(start_paused = true)]
#[cfg_attr(not(unix), ignore = "changes a folder that is in use")]
async fn a_journal_that_is_replaced_by_a_copy_is_logged_once() {
    assert_one_error_after(|path| {
        let segment = path.join("00000001.journal");
        fs::copy(&segment, path.join("copy"))?;
        fs::rename(path.join("copy"), segment)
    })
    .await;
}

/// How many bytes were written.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Written(u64);

impl Durable for Written {
    type Write = ByteBuf;

    fn apply(&mut self, bytes: &ByteBuf) {
        self.0 += bytes.len() as u64;
    }
}

/// Writes as many bytes as its input says.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Writer(Persistent<Written>);

impl Machine for Writer {
    type Config = ();
    type Durable = Written;
    type Input = usize;
    type Message = ();
    type Timer = Infallible;
    type Output = ();

    fn restart((): (), disk: Written, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Written {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(bytes) = event {
            self.0.record(ByteBuf::from(vec![0; bytes]), out);
        }
    }
}

/// A checkpoint or a new segment would fail without the folder, and stop the node.
#[tokio::test(start_paused = true)]
async fn a_journal_without_its_folder_creates_no_file_when_it_grows_long() {
    let disk = Disk::default();
    let config = Config::new("", network(), |never| match never {});
    let sockets = Wires::new(1).machine(address(0).ip());
    let (runner, run) =
        Runner::<Writer>::simulate(disk.clone(), sockets, config, (), drop).await.expect("it starts");
    tokio::spawn(run);

    for name in disk.list().expect("the disk is fine") {
        disk.remove(&name).expect("it exists");
    }

    // No time passes, so no periodic check has noticed the loss.
    for bytes in [64 << 20, 1] {
        runner.input(bytes).await.expect("the runner goes on");
        runner.inspect(|_| ()).await.expect("the runner goes on");
    }
    assert_eq!(disk.list().expect("the disk is fine"), [""; 0]);
}
