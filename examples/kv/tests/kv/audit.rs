//! Three servers are recorded under simulated time, and audited afterwards.

use std::fs;
use std::path::{Path, PathBuf};

use althing::NodeSet;
use althing_check::audit::{AuditError, Violation};
use althing_test_support::sized;
use kv::audit::audit;

use crate::simulated::Cluster;

/// A cluster whose servers will record into this folder.
fn recorded(folder: &Path) -> Cluster {
    let mut cluster = Cluster::new(sized(1, fastrand::u64(..)));
    cluster.recordings = Some(folder.into());
    cluster
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(folder).expect("the servers have made it");
    let mut files: Vec<_> = files.map(|file| file.expect("it can be read").path()).collect();
    files.retain(|file| !file.ends_with(".gitignore"));
    files.sort();
    files
}

async fn write_and_read(cluster: &Cluster, id: usize, value: usize) {
    assert_eq!(cluster.ask(id, &format!("SET key value{value}")).await, "+OK");
    assert!(cluster.ask(id, "GET key").await.ends_with(&format!("value{value}")));
}

fn violation(files: &[PathBuf]) -> Violation {
    match audit(files) {
        Err(AuditError::Violated(violation)) => violation,
        other => panic!("there is no violation: {other:?}"),
    }
}

fn replace(file: &Path, old: &str, new: &str) -> u64 {
    let text = fs::read_to_string(file).expect("it is text");
    let line = text.lines().position(|line| line.contains(old)).expect("the text is there");
    fs::write(file, text.replacen(old, new, 1)).expect("it can be changed");
    line as u64 + 1
}

#[tokio::test(start_paused = true)]
async fn a_run_with_restarts_conforms_until_somebody_changes_its_recording() {
    let folder = tempfile::tempdir().expect("there is room");
    let recordings = folder.path().join("recordings");
    let mut cluster = recorded(&recordings);
    for id in 0..3 {
        cluster.start(id).await;
    }
    for round in 0..6 {
        let (restarted, asked) = (round % 3, (round + 1) % 3);
        for value in sized(6..9, 0..20) {
            write_and_read(&cluster, asked, value).await;
        }
        cluster.shutdown(restarted).await;
        write_and_read(&cluster, asked, 20).await;
        cluster.start(restarted).await;
    }
    for id in 0..3 {
        cluster.shutdown(id).await;
    }
    let files = files(&recordings);
    let audited = audit(&files).expect("the servers have done nothing wrong");
    assert_eq!((audited.servers, audited.starts, audited.skipped), (NodeSet::first(3), 9, 0));
    assert!(audited.steps > sized(200, 500), "{audited:?}");

    let is_changed = |file: &&PathBuf| fs::read_to_string(file).is_ok_and(|text| text.contains("value7"));
    let file = files.iter().find(is_changed).expect("it was written");
    let line = replace(file, "value7", "value8");
    let violation = violation(&files);
    assert_eq!((&violation.file, violation.line), (file, line), "{violation}");
}

#[tokio::test(start_paused = true)]
async fn a_server_with_a_bug_is_named() {
    let folder = tempfile::tempdir().expect("there is room");
    let mut cluster = recorded(folder.path());
    for id in 0..3 {
        // The leader does not ask the others whether it still leads.
        cluster.rules.confirms_reads = id != 0;
        cluster.start(id).await;
    }
    write_and_read(&cluster, 1, 1).await;
    for id in [1, 2, 0] {
        cluster.shutdown(id).await;
    }
    let violation = violation(&files(folder.path()));
    assert_eq!(violation.node.get(), 0, "{violation}");
    assert!(violation.rule.starts_with("AnswersWait"), "{violation}");
    let text = fs::read_to_string(&violation.file).expect("it is text");
    let line = text.lines().nth(violation.line as usize - 1).expect("there is such a line");
    assert!(line.contains(r#"[{"Get":"key"}]"#), "{line}");
}

#[tokio::test(start_paused = true)]
async fn a_server_that_cannot_be_recorded_goes_on() {
    let no_folder = tempfile::NamedTempFile::new().expect("there is room");
    let mut cluster = recorded(no_folder.path());
    for id in 0..3 {
        cluster.start(id).await;
    }
    write_and_read(&cluster, 1, 1).await;
}
