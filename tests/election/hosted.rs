//! Runs `examples/election.rs`, in which a call of `on_leader_change` without a leader stops an agent's work.

#[expect(dead_code, reason = "the tests stage their own faults instead of calling `main`")]
#[path = "../../examples/election.rs"]
mod example;

use std::fs;
use std::path::Path;

use anyhow::Result;
use example::{AGENTS, Disk, Group, Outgoing};

#[test]
fn a_killed_leader_has_stopped_its_work() -> Result<()> {
    let folder = tempfile::tempdir()?;
    for id in AGENTS {
        Disk::create(folder.path(), id)?;
    }
    let mut group = start(folder.path())?;

    let (_, leader) = group.wait_for_leader()?;
    group.kill(leader)?;

    let changes = group.traffic.try_iter().filter_map(|outgoing| match outgoing {
        Outgoing::LeaderChanged { id, change } if id == leader => Some(change.leader),
        _ => None,
    });
    assert_eq!(changes.last(), Some(None));
    Ok(())
}

#[test]
fn an_agent_whose_disk_fails_has_stopped_its_work() -> Result<()> {
    let folder = tempfile::tempdir()?;
    for id in AGENTS {
        Disk::create(folder.path(), id)?;
        // A folder in the place of the temporary file makes each later sync fail.
        fs::create_dir(folder.path().join(format!("{id}.tmp")))?;
    }
    let mut group = start(folder.path())?;

    let error = group.wait_for_leader().expect_err("no vote can be stored").to_string();
    let failed = AGENTS.iter().find(|id| error.ends_with(&format!("{id}.json"))).expect(&error);

    let agent = group.running.get(failed).expect("nobody has killed it");
    assert_eq!(agent.last_change.map(|change| change.leader), Some(None));
    Ok(())
}

fn start(folder: &Path) -> Result<Group<'_>> {
    let mut group = Group::new(folder);
    for id in AGENTS {
        group.start(id)?;
    }
    Ok(group)
}
