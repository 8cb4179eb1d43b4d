//! Kills, pauses and cuts off the example's processes.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{io, thread};

use althing_test_support::process::{Folder, Port, Process};
use althing_test_support::sized;
use althing_torture::example::{Example, actions, lines_of_code, longest_overlap};
use anyhow::Result;

/// Longer than the manager waits for a lease to end.
const OUTAGE: Duration = Duration::from_millis(600);

fn start(example: &mut Example, process: usize, texts: usize) -> Result<()> {
    let manager = example.address(process, 0);
    example.start(process, &["--lease", "250ms", "--texts", &texts.to_string(), "--manager", &manager])
}

/// Each round has one new text, so that an idle contractor takes over as early as the manager allows.
#[tokio::test]
async fn no_task_has_two_workers_or_two_results() -> Result<()> {
    let mut example = Example::new(env!("CARGO_BIN_EXE_word-count"), 4).await?;
    (1..4).try_for_each(|contractor| start(&mut example, contractor, 0))?;
    let rounds = sized(4, 100);
    for text in 0..rounds {
        start(&mut example, 0, text + 1)?;
        let title = format!("text-{text} ");
        let worker =
            example.wait(|printed| actions(printed).rfind(|it| it.text.starts_with(&title))).await?.process;
        match text % 5 {
            0 => example.links.isolate(worker),
            1 => example.pause(worker, OUTAGE).await?,
            2 => start(&mut example, worker, 0)?,
            3 => start(&mut example, 0, text + 1)?,
            _ => example.pause(0, OUTAGE).await?,
        }
        example.wait(|printed| printed.find(&format!("text-{text}: {} words", 20 + text % 5))).await?;
        example.links.mend();
    }
    let printed = example.printed()?;
    for text in 0..rounds {
        // Each start of the manager prints all results again.
        let results: BTreeSet<_> =
            printed.lines().filter(|line| line.starts_with(&format!("text-{text}:"))).collect();
        let work = actions(&printed).filter(|action| action.text.starts_with(&format!("text-{text} ")));
        let is_paused = text % 5 == 1;
        assert!(
            results.len() == 1 && longest_overlap(work) <= sized(1, is_paused.into()),
            "text {text}:\n{printed}"
        );
    }
    let attempts: BTreeSet<_> = actions(&printed).map(|action| action.token).collect();
    assert!(attempts.len() > rounds, "no work was interrupted");
    Ok(())
}

/// Nobody reads the pipe, as after the end of `tee` in `2>&1 | tee log`. The manager succeeds only if it gets the result.
#[test]
fn the_manager_and_a_contractor_go_on_without_their_logs() -> Result<()> {
    let folder = Folder::create();
    let port = Port::reserve();
    let start = |id: &str| -> Result<Process> {
        let (_, pipe) = io::pipe()?;
        let mut command = Command::new(env!("CARGO_BIN_EXE_word-count"));
        command.args([
            id,
            "--texts",
            "1",
            "--manager",
            &port.address.to_string(),
            "--data",
            &folder.path(""),
        ]);
        Ok(Process(command.stdout(pipe.try_clone()?).stderr(pipe).spawn()?))
    };
    let mut manager = start("0")?;
    let mut contractor = start("1")?;

    let began = Instant::now();
    while manager.0.try_wait()?.is_none() {
        assert_eq!(contractor.0.try_wait()?, None);
        assert!(began.elapsed() < Duration::from_secs(300), "the manager gets no result");
        thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(manager.0.wait()?.code(), Some(0));
    Ok(())
}

#[test]
fn the_contract_net_takes_at_most_50_lines() {
    assert!(lines_of_code(include_str!("../src/main.rs")) <= 50);
}
