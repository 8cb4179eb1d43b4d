//! Kills, pauses and cuts off the example's processes.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::time::Duration;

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

#[test]
fn the_contract_net_takes_at_most_50_lines() {
    assert!(lines_of_code(include_str!("../src/main.rs")) <= 50);
}
