//! No write is confirmed unless its file still has a name.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use althing_host::journal::storage::Folder;
use althing_host::network::simulated::Wires;
use althing_host::node::{AskError, Config, Node};
use althing_host::{Runner, network};
use tokio::time::sleep;

use super::data_versions::{Bank, Euros, deposit, start_old};
use super::servers::problem;
use super::simulated::address;
use super::{Add, Counter, node};
use crate::support::Log;

const MINUTE: Duration = Duration::from_secs(60);

const DELETIONS: [fn(&Path) -> io::Result<()>; 4] = [
    |path| fs::remove_dir_all(path),
    |path| fs::remove_dir_all(path).and_then(|()| fs::create_dir(path)),
    |path| fs::remove_dir_all(path).and_then(|()| fs::write(path, "")),
    // `git stash --all` and `git stash pop` do this.
    |path| {
        let segment = path.join("00000001.journal");
        fs::copy(&segment, path.join("copy"))?;
        fs::rename(path.join("copy"), segment)
    },
];

fn errors(log: &Log) -> Vec<String> {
    log.text().lines().filter(|line| line.contains("ERROR")).map(String::from).collect()
}

async fn start(path: &Path) -> Node<Bank<Euros>> {
    start_old(&Wires::new(1), Folder::open(path).expect("there is room"), "").await
}

#[tokio::test(start_paused = true)]
async fn after_a_deletion_a_single_server_refuses_writes_and_serves_reads() -> io::Result<()> {
    for (delete, pause) in
        DELETIONS.into_iter().flat_map(|delete| [(delete, Duration::ZERO), (delete, MINUTE)])
    {
        let (log, _guard) = Log::start();
        let parent = tempfile::tempdir()?;
        let path = parent.path().join("data");
        let bank = start(&path).await;
        deposit(&bank, 1).await;

        delete(&path)?;
        if !pause.is_zero() {
            sleep(pause).await;
            assert_eq!(errors(&log).len(), 1, "an idle server notices it too");
        }
        for _ in 0..2 {
            assert_eq!(bank.ask(Some(Add(5))).await, Err(AskError::Deleted));
            assert_eq!(bank.ask(None).await, Ok(10_000), "a refused write has changed nothing");
            sleep(MINUTE).await;
        }

        assert!(problem(&bank, 0).await.is_some_and(|problem| problem.contains("was deleted")));
        let [error] = &errors(&log)[..] else { panic!("{}", log.text()) };
        assert!(error.contains(&path.display().to_string()), "{error}");
        bank.shutdown().await.expect("the node has gone on");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_folder_that_is_moved_keeps_every_write() -> io::Result<()> {
    let (log, _guard) = Log::start();
    let parent = tempfile::tempdir()?;
    let [before, after] = ["before", "after"].map(|name| parent.path().join(name));
    let bank = start(&before).await;
    assert_eq!(bank.ask(None).await, Ok(0));

    // The first deposit has types that the folder's schema lacks so far.
    fs::rename(before, &after)?;
    for _ in 0..2 {
        deposit(&bank, 1).await;
        sleep(MINUTE).await;
    }
    bank.shutdown().await.expect("the node has gone on");

    assert_eq!(errors(&log).len(), 1, "{}", log.text());
    assert_eq!(start(&after).await.ask(None).await, Ok(20_000));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_runner_ends_before_it_confirms_a_write_to_a_deleted_file() -> io::Result<()> {
    for delete in DELETIONS {
        let parent = tempfile::tempdir()?;
        let path = parent.path().join("data");
        let config =
            Config::new("", network::Config::new("test", node(0), address(0)), |never| match never {});
        let sockets = Wires::new(1).machine(address(0).ip());
        let (outputs, confirmed) = std::sync::mpsc::channel();
        let output = move |(_, sum)| outputs.send(sum).expect("the test listens");
        let started = Runner::<Counter>::simulate(Folder::open(&path)?, sockets, config, (), output).await;
        let (runner, run) = started.expect("it starts");
        tokio::spawn(run);

        runner.input((1, 1)).await.expect("it runs");
        runner.inspect(|_| ()).await.expect("it runs");
        delete(&path)?;
        runner.input((2, 1)).await.expect("it runs");
        sleep(MINUTE).await;

        let error = runner.shutdown().await.expect_err("it has ended");
        assert!(error.to_string().contains("was deleted or replaced"), "{error}");
        assert_eq!(confirmed.try_iter().collect::<Vec<_>>(), [1]);
    }
    Ok(())
}
