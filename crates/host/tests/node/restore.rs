//! Terms and data versions after a restore. `Restore::run` prints to stdout, so each test runs in a subprocess.

use std::path::Path;
use std::{fs, io};

use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::Folder;
use althing_host::network::simulated::Wires;
use althing_host::node::Node;
use althing_host::operator::{Operator, Program, Restore};

use super::data_versions::{Bank, Cents, Euros, Release, deposit, parse, start_new, start_old};
use super::{Add, fix_seeds};
use crate::support::process::is_alone;

#[tokio::test(start_paused = true)]
async fn terms_keep_growing_however_often_a_backup_is_restored() -> io::Result<()> {
    if !is_alone() {
        return Ok(());
    }
    fix_seeds();
    let wires = Wires::new(1);
    let folder = tempfile::tempdir()?;
    let backup = folder.path().join("backup");

    let disk = Disk::default();
    let mut tokens = Vec::new();
    for _ in 0..7 {
        let server = start_old(&wires, disk.clone(), "").await;
        tokens.push(term_as_leader(&server).await);
        back_up_and_stop(server, &backup).await?;
    }

    for number in [1, 2] {
        // This test's elections take no real time, unlike those of a real cluster.
        std::thread::sleep(std::time::Duration::from_millis(5));
        let data = folder.path().join(number.to_string());
        restore::<Release<1>>(&backup, &data).run(|state: Euros| state).expect("the backup is intact");

        let server = start_old(&wires, Folder::open(data)?, "").await;
        tokens.push(term_as_leader(&server).await);
        server.shutdown().await.expect("the disk works");
    }

    assert!(tokens.iter().all(|token| *token < 1 << 53), "JavaScript cannot hold {tokens:?}");
    assert!(tokens.is_sorted_by(|earlier, later| earlier < later), "{tokens:?}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_earlier_program_restores_its_backup_and_the_new_one_migrates_it() -> io::Result<()> {
    if !is_alone() {
        return Ok(());
    }
    fix_seeds();
    let wires = Wires::new(1);
    let folder = tempfile::tempdir()?;
    let backup = folder.path().join("backup");
    let data = folder.path().join("data");

    let old = start_old(&wires, Disk::default(), "").await;
    deposit(&old, 3).await;
    back_up_and_stop(old, &backup).await?;

    let refusal = restore::<Release<2>>(&backup, &data).run(|state: Cents| state).expect_err("it is old");
    assert!(refusal.to_string().contains("has data of version 1"), "{refusal}");

    restore::<Release<1>>(&backup, &data).run(|state: Euros| state).expect("the versions agree");
    let new = start_new(&wires, Folder::open(data)?, "").await;
    assert_eq!(new.ask(None).await, Ok(30_000));
    Ok(())
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
struct Signed(i64);

impl althing::Durable for Signed {
    type Write = Add;

    fn apply(&mut self, _: &Add) {}
}

#[tokio::test(start_paused = true)]
async fn a_backup_with_other_types_is_refused() -> io::Result<()> {
    let folder = tempfile::tempdir()?;
    let [backup, data] = ["backup", "data"].map(|name| folder.path().join(name));
    let old = start_old(&Wires::new(1), Disk::default(), "").await;
    deposit(&old, 3).await;
    back_up_and_stop(old, &backup).await?;

    let refusal =
        restore::<Release<1>>(&backup, &data).run(|state: Signed| state).expect_err("it would misread it");
    assert!(refusal.to_string().contains("Signed` was u64, and is now i64"), "{refusal}");
    assert!(!data.exists());
    Ok(())
}

async fn term_as_leader(server: &Node<Bank<Euros>>) -> u64 {
    let mut changes = server.leadership();
    loop {
        let status = changes.next().await.expect("it is up");
        if status.leader == Some(server.id()) {
            return status.term;
        }
    }
}

async fn back_up_and_stop(server: Node<Bank<Euros>>, file: &Path) -> io::Result<()> {
    let backup = Operator::new::<Release<1>>(server.clone(), None).backup(false).await.expect("it leads");
    server.shutdown().await.expect("the disk works");
    fs::write(file, backup.collect::<io::Result<Vec<_>>>()?.concat())
}

pub(super) fn restore<P: Program>(backup: &Path, data: &Path) -> Restore<P> {
    parse([&*backup.to_string_lossy(), "--data", &*data.to_string_lossy()])
}
