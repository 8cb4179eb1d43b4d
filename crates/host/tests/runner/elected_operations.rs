//! An operator's commands for elected managers, on real sockets and folders. `restore` prints to stdout, so its tests run in a
//! subprocess.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use althing::NodeId;
use althing::hosted::Change;
use althing_host::jobs::{self, Contractor, Manager};
use althing_host::operator::{MemberFlags, Program, Restore};
use althing_host::{Error, Lease, Setup, Timing};
use clap::{Args, Command, FromArgMatches};
use tokio::time::{sleep, timeout};

use crate::support::process::is_alone;
use crate::support::{LONG, Port, copy_of};

type Jobs = Manager<String, String>;
type Outcome = Result<(), Box<dyn std::error::Error>>;

struct Queue;

impl Program for Queue {
    const NAME: &str = "queue";
    const VERSION: &str = "1";
    const DATA: &str = "queue-data";
}

fn parse<A: Args + FromArgMatches>(arguments: &[&str]) -> A {
    let matches = A::augment_args(Command::new("queue").no_binary_name(true)).get_matches_from(arguments);
    A::from_arg_matches(&matches).expect("the flags are valid")
}

fn text(path: &Path) -> &str {
    path.to_str().expect("temporary folders have Unicode names")
}

/// A list for `--peers`.
fn peers(managers: &[(u8, &Port)]) -> String {
    managers.iter().map(|(id, port)| format!("{id}={}", port.address)).collect::<Vec<_>>().join(",")
}

async fn start(id: u8, data: &Path, founders: &str, peers: &str) -> Result<Jobs, Error> {
    let id = id.to_string();
    let flags: MemberFlags<Queue> =
        parse(&["--id", &id, "--data", text(data), "--founders", founders, "--peers", peers]);
    Jobs::join(flags.setup().expect("the flags agree"), flags.managers(), Timing::default()).await
}

/// A job's result is its task and its token.
fn add_contractor(peers: &str) {
    let work = async |task: String, lease: Lease| format!("{task} {}", lease.token());
    tokio::spawn(Contractor::join_any("queue", peers.split(',')).run(|_| Some(1), work));
}

/// Runs a job, and returns its token.
async fn run_job(manager: &Jobs, key: &str) -> Result<u64, Error> {
    manager.submit(key, &"task".into()).await?;
    let result = timeout(LONG, manager.result(key)).await.expect("the contractor works")?;
    Ok(result.trim_start_matches("task ").parse().expect("it is a token"))
}

async fn change(manager: &Jobs, add: u32, remove: Option<u32>) {
    let operator = manager.operator::<Queue>().expect("it is elected");
    let change = Change { add: Some(NodeId::outside(add)), remove: remove.map(NodeId::outside) };
    let until_complete = async {
        while !operator.change(change).await.is_ok_and(|progress| progress.complete) {
            sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(LONG, until_complete).await.expect("the new manager runs");
}

#[tokio::test]
async fn a_manager_that_has_lost_its_disk_is_replaced() -> Outcome {
    let folder = tempfile::tempdir()?;
    let data = |name: &str| folder.path().join(name);
    let ports = [(); 3].map(|()| Port::reserve());
    let old = peers(&[(0, &ports[0]), (1, &ports[1]), (2, &ports[2])]);
    let mut managers = Vec::new();
    for id in 0..3 {
        managers.push(start(id, &data(&id.to_string()), "0,1,2", &old).await?);
    }
    add_contractor(&old);
    let token = run_job(&managers[2], "first").await?;
    run_job(&managers[1], "second").await?;

    managers[2].shutdown().await?;
    let emptied = start(2, &data("empty"), "0,1,2", &old).await?;
    let refusal = timeout(LONG, emptied.counts()).await?.expect_err("the others knew its disk");
    assert!(refusal.to_string().contains("members replace"), "{refusal}");

    // The new manager has the old one's address, and the contractor keeps its old list.
    let new = peers(&[(0, &ports[0]), (1, &ports[1]), (3, &ports[2])]);
    let replacement = start(3, &data("3"), "0,1,2", &new).await?;
    change(&managers[0], 3, Some(2)).await;
    managers[0].shutdown().await?;

    assert_eq!(run_job(&replacement, "first").await?, token);
    assert!(run_job(&replacement, "third").await? > token);
    let members = replacement.operator::<Queue>().expect("it is elected").members().await?;
    assert!(members.iter().map(|member| member.server).eq([0, 1, 3]), "{members:?}");
    Ok(())
}

#[tokio::test]
async fn a_restored_backup_has_its_jobs_and_higher_tokens() -> Outcome {
    if !is_alone() {
        return Ok(());
    }
    let folder = tempfile::tempdir()?;
    let [old, backup, new] = ["old", "backup", "new"].map(|name| folder.path().join(name));
    let port = Port::reserve();
    let list = peers(&[(0, &port)]);
    let manager = start(0, &old, "0", &list).await?;
    add_contractor(&list);

    let kept = run_job(&manager, "kept").await?;
    let pieces = manager.operator::<Queue>().expect("it is elected").backup(false).await?;
    fs::write(&backup, pieces.collect::<io::Result<Vec<_>>>()?.concat())?;
    let lost = run_job(&manager, "lost").await?;
    manager.shutdown().await?;

    jobs::restore(&parse::<Restore<Queue>>(&[text(&backup), "--data", text(&new)]))?;
    let restored = start(0, &new, "0", &list).await?;
    assert_eq!(restored.keys().await?, ["kept"]);
    assert_eq!(run_job(&restored, "kept").await?, kept);
    assert!(run_job(&restored, "lost").await? > lost);
    Ok(())
}

#[tokio::test]
async fn the_folder_of_a_single_manager_begins_a_cluster() -> Outcome {
    if !is_alone() {
        return Ok(());
    }
    let single = copy_of("jobs-2/0");
    let folder = tempfile::tempdir()?;
    let [first, second] = ["0", "1"].map(|name| folder.path().join(name));
    let ports = [(); 2].map(|()| Port::reserve());
    let list = peers(&[(0, &ports[0]), (1, &ports[1])]);

    let refusal = start(0, single.path(), "0,1", &list).await.err().expect("it is a single manager's");
    assert!(refusal.to_string().contains("jobs::restore"), "{refusal}");

    jobs::restore(&parse::<Restore<Queue>>(&[text(single.path()), "--data", text(&first)]))?;
    let managers = [start(0, &first, "0", &list).await?, start(1, &second, "0", &list).await?];
    change(&managers[0], 1, None).await;
    add_contractor(&list);
    assert_eq!(managers[1].result("done").await?, "result");
    timeout(LONG, managers[1].result("waiting")).await??;

    // The old folder is unchanged, and a cluster's folder is no source.
    let old = Jobs::start(Setup::new("fixture", 0, &single), "127.0.0.1:0", Timing::default()).await?;
    assert_eq!(managers[1].keys().await?, old.keys().await?);
    managers[0].shutdown().await?;
    let again =
        jobs::restore(&parse::<Restore<Queue>>(&[text(&first), "--data", text(&folder.path().join("2"))]));
    assert!(again.is_err_and(|error| error.to_string().contains("is not the folder of a single manager")));
    Ok(())
}

/// The example `queue` had counted the words of two lines and taken the backup, and was then killed.
#[tokio::test]
async fn the_folder_and_the_backup_of_version_1_have_their_results() -> Outcome {
    if !is_alone() {
        return Ok(());
    }
    let stored = copy_of("elected-jobs-1/0");
    let restored = tempfile::tempdir()?;
    let backup = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/elected-jobs-1/backup");
    jobs::restore(&parse::<Restore<Queue>>(&[backup, "--data", text(restored.path())]))?;

    for folder in [stored, restored] {
        let port = Port::reserve();
        let setup = Setup::new("queue", 0, &folder);
        let manager = Manager::<String, usize>::join(setup, [port.address], Timing::default()).await?;
        assert_eq!(manager.keys().await?.len(), 2);
        assert_eq!(manager.result("with law shall the land be built").await?, 7);
        assert_eq!(manager.result("two words").await?, 2);
        manager.shutdown().await?;
    }
    Ok(())
}
