//! A state whose parts replace each other reaches neither a replica nor a restored cluster.

use std::time::Duration;
use std::{fs, io};

use althing::Durable;
use althing::raft::Command;
use althing::replicated::Replicated;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::Node;
use althing_host::operator::{ClusterFlags, Operator};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::data_versions::{Bank, Release, parse, simulate};
use super::restore::restore;
use super::store::Readable;
use super::{fix_seeds, node};
use crate::support::Log;
use crate::support::process::is_alone;

/// How a state is cut into parts, and put together again.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
enum Cut {
    #[default]
    Whole,
    Pairs,
    /// The first part has no numbers, so adding the second looks like replacing it.
    HeaderAndPairs,
    /// Each part includes the earlier ones, and rightly replaces them.
    Prefixes,
    PairsWithDefaultAddPart,
}

/// The numbers from 1 on, or a part of them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct List {
    cut: Cut,
    numbers: Vec<usize>,
}

impl Durable for List {
    type Write = Self;

    fn apply(&mut self, new: &Self) {
        *self = new.clone();
    }

    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let sent = before.and_then(|part| part.numbers.last().copied()).unwrap_or(0);
        if before.is_some() && sent == self.numbers.len() {
            return None;
        }

        let end = self.numbers.len().min(sent + 2);
        let range = match self.cut {
            Cut::Whole => 0..self.numbers.len(),
            Cut::HeaderAndPairs if before.is_none() => 0..0,
            Cut::Prefixes => 0..end,
            Cut::Pairs | Cut::HeaderAndPairs | Cut::PairsWithDefaultAddPart => sent..end,
        };
        Some(Self { cut: self.cut, numbers: self.numbers[range].to_vec() })
    }

    fn add_part(&mut self, part: Self) {
        self.cut = part.cut;
        match part.cut {
            Cut::Pairs | Cut::HeaderAndPairs => self.numbers.extend(part.numbers),
            Cut::Whole | Cut::Prefixes | Cut::PairsWithDefaultAddPart => *self = part,
        }
    }
}

impl Command for List {
    fn bytes(&self) -> u64 {
        8 * self.read()
    }
}

impl Readable for List {
    fn read(&self) -> u64 {
        self.numbers.len() as u64
    }
}

/// Each list with whether its parts lose numbers.
fn lists() -> impl Iterator<Item = (List, bool)> {
    let cuts = [Cut::Whole, Cut::Pairs, Cut::HeaderAndPairs, Cut::Prefixes, Cut::PairsWithDefaultAddPart];
    cuts.into_iter().flat_map(|cut| {
        [0, 2, 3, 7].map(|length| {
            (List { cut, numbers: (1..=length).collect() }, cut == Cut::PairsWithDefaultAddPart && length > 2)
        })
    })
}

async fn start(wires: &Wires, flags: &str) -> Node<Bank<List>> {
    let cluster: ClusterFlags<Release<1>> = parse(flags.split_whitespace());
    let config = cluster.config(|()| Duration::ZERO).expect("the flags agree");
    simulate(wires, Disk::default(), config, cluster.replica(()).expect("it knows its peers")).await
}

#[tokio::test(start_paused = true)]
async fn a_restore_has_all_parts_or_names_add_part() -> io::Result<()> {
    if !is_alone() {
        return Ok(());
    }
    let server = start(&Wires::new(1), "").await;
    let operator = Operator::new::<Release<1>>(server.clone(), None);

    for (list, loses_parts) in lists() {
        let folder = tempfile::tempdir()?;
        let file = folder.path().join("backup");
        server.ask(Some(list.clone())).await.expect("it leads");
        let backup = operator.backup(false).await.expect("it leads");
        fs::write(&file, backup.collect::<io::Result<Vec<_>>>()?.concat())?;

        let restored = restore::<Release<1>>(&file, &folder.path().join("data")).run(|state: List| {
            assert_eq!(state, list);
            state
        });
        assert_eq!(
            restored.map_err(|error| error.to_string().contains("add_part")).err(),
            loses_parts.then_some(true)
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_replica_gets_all_parts_or_its_leader_names_add_part() {
    fix_seeds();
    for (list, loses_parts) in lists() {
        let (log, _guard) = Log::start();
        let wires = Wires::new(1);
        let first = start(&wires, "--peer-listen 127.0.0.1:7400 --peers 0=127.0.0.1:7400").await;
        for _ in 0..20 {
            first.ask(Some(list.clone())).await.expect("it leads");
        }

        let flags =
            "--id 1 --founders 0 --peer-listen 127.0.0.1:7401 --peers 0=127.0.0.1:7400,1=127.0.0.1:7401";
        let second = start(&wires, flags).await;
        sleep(Duration::from_secs(1)).await;
        let added = first.change_members(althing::hosted::Change { add: Some(node(1)), remove: None }).await;
        sleep(Duration::from_secs(1)).await;

        let received = second.inspect(Replicated::committed).await.expect("it is up");
        assert_eq!(received, Some(if loses_parts { List::default() } else { list }));
        assert_eq!(added.is_err(), loses_parts);
        let is_reported = log.text().lines().any(|line| line.contains("ERROR") && line.contains("add_part"));
        assert_eq!(is_reported, loses_parts, "{}", log.text());
    }
}
