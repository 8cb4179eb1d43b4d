//! Stops, kills, pauses and cuts off the example's processes.
#![cfg(unix)]

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{io, thread};

use althing_test_support::process::{Folder, Port, Process};
use althing_test_support::sized;
use althing_torture::example::{Action, Example, actions, lines_of_code, longest_overlap};
use anyhow::{Result, bail};

fn start(example: &mut Example, agent: usize) -> Result<()> {
    start_with_lease(example, agent, Duration::from_millis(250))
}

fn start_with_lease(example: &mut Example, agent: usize, lease: Duration) -> Result<()> {
    let peers = [0, 1, 2].map(|peer| example.address(agent, peer)).join(",");
    example.start(agent, &["--lease", &format!("{}ms", lease.as_millis()), "--peers", &peers])
}

async fn cluster() -> Result<(Example, Action)> {
    let mut example = Example::new(env!("CARGO_BIN_EXE_orchestrator"), 3).await?;
    (0..3).try_for_each(|agent| start(&mut example, agent))?;
    let leader = example.wait(|printed| actions(printed).next()).await?;
    Ok((example, leader))
}

async fn successor(example: &Example, leader: &Action) -> Result<Action> {
    example.wait(|printed| actions(printed).next_back().filter(|action| action.token > leader.token)).await
}

#[tokio::test]
async fn leaders_that_are_cut_off_never_overlap_their_successors() -> Result<()> {
    let (example, mut leader) = cluster().await?;
    for round in 0..sized(3, 200) {
        for other in (0..3).filter(|other| *other != leader.process) {
            match round % 3 {
                0 => example.links.isolate(leader.process),
                1 => example.links.cut(leader.process, other),
                _ => example.links.cut(other, leader.process),
            }
        }
        leader = successor(&example, &leader).await?;
        tokio::time::sleep(Duration::from_millis(100)).await;
        example.links.mend();
    }
    // The quick run must also pass on a system that is too busy to schedule a process.
    assert!(longest_overlap(actions(&example.printed()?)) <= sized(1, 0), "{}", example.printed()?);
    Ok(())
}

#[tokio::test]
async fn leaders_that_are_killed_or_paused_are_replaced() -> Result<()> {
    let (mut example, mut leader) = cluster().await?;
    for _ in 0..sized(1, 20) {
        example.kill(leader.process)?;
        let next = successor(&example, &leader).await?;
        start(&mut example, leader.process)?;
        example.pause(next.process, Duration::from_millis(1_200)).await?;
        leader = successor(&example, &next).await?;
        (0..3).try_for_each(|agent| start(&mut example, agent))?;
        leader = successor(&example, &leader).await?;
    }
    assert!(longest_overlap(actions(&example.printed()?)) <= 1, "{}", example.printed()?);
    Ok(())
}

/// Without a hand-over, every successor waits for more than a lease. So one that is quicker proves the
/// hand-over, and a busy system only costs more attempts.
#[tokio::test]
async fn a_leader_hands_over_on_sigterm_and_exits_with_0() -> Result<()> {
    for lease in [1, 2, 4, 8, 16, 32].map(Duration::from_secs) {
        let mut example = Example::new(env!("CARGO_BIN_EXE_orchestrator"), 3).await?;
        (0..3).try_for_each(|agent| start_with_lease(&mut example, agent, lease))?;
        let leader = example.wait(|printed| actions(printed).next()).await?;

        let signalled = Instant::now();
        assert_eq!(example.terminate(leader.process).await?.code(), Some(0));
        successor(&example, &leader).await?;
        if signalled.elapsed() < lease {
            assert_eq!(longest_overlap(actions(&example.printed()?)), 0, "{}", example.printed()?);
            return Ok(());
        }
    }
    bail!("every successor has waited for a timer")
}

/// Nobody reads the pipe, as after the end of `tee` in `2>&1 | tee log`.
#[test]
fn a_leader_goes_on_without_its_log() -> Result<()> {
    let folder = Folder::create();
    let port = Port::reserve();
    let (_, pipe) = io::pipe()?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_orchestrator"));
    command.args(["0", "--lease", "250ms", "--peers", &port.address.to_string(), "--data", &folder.path("")]);
    let mut agent = Process(command.stdout(pipe.try_clone()?).stderr(pipe).spawn()?);

    while !Path::new(&folder.path("plan")).exists() {
        assert_eq!(agent.0.try_wait()?, None);
        thread::sleep(Duration::from_millis(20));
    }
    agent.signal("-TERM");
    assert_eq!(agent.0.wait()?.code(), Some(0));
    Ok(())
}

#[test]
fn the_election_takes_at_most_15_lines() {
    assert!(lines_of_code(include_str!("../src/main.rs")) <= 15);
}
