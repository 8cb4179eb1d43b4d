//! A backup reports a state whose parts replace each other.

use std::io;

use althing::raft::{Command, Membership};
use althing::{Durable, NodeSet};
use althing_host::operator::Operator;
use serde::{Deserialize, Serialize};

use super::Counter;
use super::cluster::Cluster;
use super::store::{Readable, Store};
use crate::support::{LONG, Log};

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

#[tokio::test(start_paused = true)]
async fn a_backup_names_add_part_only_if_parts_would_be_lost() {
    let members = Membership::new(NodeSet::first(1), NodeSet::EMPTY).expect("there is a voter");
    let server = Cluster::new().start_version::<Store<List>>(1, 0, LONG, members).await;
    let operator = Operator::new::<Counter>(server.clone(), None);

    for cut in [Cut::Whole, Cut::Pairs, Cut::HeaderAndPairs, Cut::Prefixes, Cut::PairsWithDefaultAddPart] {
        for length in [0, 2, 3, 7] {
            server.ask(Some(List { cut, numbers: (1..=length).collect() })).await.expect("it leads");

            let (log, _guard) = Log::start();
            let backup = operator.backup(false).await.expect("it leads");
            backup.collect::<io::Result<Vec<_>>>().expect("no backup is refused");

            let loses_parts = cut == Cut::PairsWithDefaultAddPart && length > 2;
            let errors = log.text().matches("add_part").count();
            assert_eq!(errors, usize::from(loses_parts), "{cut:?} with {length} numbers");
        }
    }
}
