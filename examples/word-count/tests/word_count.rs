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

const AGENTS: usize = 3;
/// Longer than the leader waits for a lease to end.
const OUTAGE: Duration = Duration::from_millis(1_200);

fn start(example: &mut Example, agent: usize, texts: usize) -> Result<()> {
    let peers: Vec<_> = (0..AGENTS).map(|peer| example.address(agent, peer)).collect();
    example.start(agent, &["--lease", "500ms", "--texts", &texts.to_string(), "--peers", &peers.join(",")])
}

/// Each round has one new text, so that an idle agent takes over as early as the leader allows. Nobody submits that text again
/// before it has its result, so the round would never end if its job were lost.
#[tokio::test]
async fn no_job_is_lost_or_has_two_workers_or_two_results() -> Result<()> {
    let mut example = Example::new(env!("CARGO_BIN_EXE_word-count"), AGENTS).await?;
    (1..AGENTS).try_for_each(|agent| start(&mut example, agent, 0))?;

    let rounds = sized(4, 108);
    let mut paused = BTreeSet::new();
    for text in 0..rounds {
        start(&mut example, text % AGENTS, text + 1)?;
        let title = format!("text-{text} ");
        let action = |printed: &str| actions(printed).rfind(|action| action.text.starts_with(&title));
        let worker = example.wait(action).await?.process;

        // Over 36 rounds, each fault hits the worker and both other agents, whichever of the three has submitted the text.
        let victim = (worker + text / 12) % AGENTS;
        match text % 4 {
            0 => {
                example.links.isolate(victim);
                tokio::time::sleep(OUTAGE).await;
                example.links.mend();
            }
            1 => {
                paused.insert(text);
                example.pause(victim, OUTAGE).await?;
            }
            2 => start(&mut example, victim, 0)?,
            _ => (0..AGENTS).try_for_each(|agent| start(&mut example, agent, 0))?,
        }
        example.wait(|printed| printed.find(&format!("text-{text}: {} words", 20 + text % 5))).await?;
    }

    let printed = example.printed()?;
    for text in 0..rounds {
        // Each start of an agent prints all results again, with their tokens.
        let results: BTreeSet<_> =
            printed.lines().filter(|line| line.starts_with(&format!("text-{text}:"))).collect();
        assert_eq!(results.len(), 1, "text {text}:\n{printed}");

        let work = actions(&printed).filter(|action| action.text.starts_with(&format!("text-{text} ")));
        assert!(longest_overlap(work) <= sized(1, paused.contains(&text).into()), "text {text}:\n{printed}");
    }
    let attempts: BTreeSet<_> = actions(&printed).map(|action| action.token).collect();
    assert!(attempts.len() > rounds, "no work was interrupted");
    Ok(())
}

/// Nobody reads the pipe, as after the end of `tee` in `2>&1 | tee log`. Only the last agent's output is kept.
#[test]
fn agents_go_on_without_their_logs() -> Result<()> {
    let folder = Folder::create();
    let ports = [(); AGENTS].map(|()| Port::reserve());
    let peers = ports.each_ref().map(|port| port.address.to_string()).join(",");
    let output = folder.path("output");

    let mut agents = Vec::new();
    for id in 0..AGENTS {
        let (_, pipe) = io::pipe()?;
        let mut command = Command::new(env!("CARGO_BIN_EXE_word-count"));
        command.args([&id.to_string(), "--texts", "3", "--peers", &peers, "--data", &folder.path("")]);
        command.stdout(pipe.try_clone()?).stderr(pipe);
        if id == AGENTS - 1 {
            command.stdout(std::fs::File::create(&output)?);
        }
        agents.push(Process(command.spawn()?));
    }

    let began = Instant::now();
    while !std::fs::read_to_string(&output)?.contains("All texts are counted") {
        for agent in &mut agents {
            assert_eq!(agent.0.try_wait()?, None);
        }
        assert!(began.elapsed() < Duration::from_secs(300), "the texts get no results");
        thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}

#[test]
fn the_whole_system_takes_at_most_50_lines() {
    assert!(lines_of_code(include_str!("../src/main.rs")) <= 50);
}
