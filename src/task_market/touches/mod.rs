//! When two tasks [touch](super::Posting::touches) the same thing.
//!
//! Names are paths and glob patterns, and the list never sees the file system. So two names overlap if they *could* mean
//! the same file.
//!
//! | name | overlaps |
//! |---|---|
//! | `tests`, `tests/`, `./Tests`, `src\..\tests` | each other, and everything below: `tests/p.rs` |
//! | `src/*.rs` | `src/a.rs` and `src/`, but not `src/a/b.rs`. `?` and `[…]` count as `*` |
//! | `*.rs`, `**/*.rs` | such files in every folder |
//! | `src/{a,b}.rs` | both files |
//! | `/home/ada/repo/src/a.rs`, `../repo/src/a.rs` | `src/a.rs`, because the root is unknown |
//! | `src/a.rs:12`, `src/a.rs#L3`, `@src/a.rs`, `"src/a.rs"`, `src/a.rs, b.rs` | `src/a.rs` |
//! | `.`, `*` | everything |
//!
//! A name with an extension counts as a file, so `*.rs` doesn't overlap `next.js`. Write such a folder as `next.js/`.
//! Symbolic links and different Unicode forms of one letter are not noticed.
//!
//! ```
//! use althing::task_market::touches::overlap;
//!
//! assert!(overlap("tests/", "./tests/parser.rs"));
//! assert!(!overlap("*.rs", "README.md"));
//! ```

mod effort;
mod index;
mod locks;
mod pattern;
mod readings;

use alloc::vec::Vec;

pub(super) use effort::Effort;
use index::Index;
pub(super) use locks::{Conflict, Locks};
pub(super) use pattern::Pattern;

use crate::contract_net::Published;

/// Whether tasks that touch these two names exclude each other.
pub fn overlap(one: &str, other: &str) -> bool {
    let others = Pattern::parse(other, Published);
    Pattern::parse(one, Published)
        .iter()
        .any(|one| others.iter().any(|other| one.overlaps(other, &mut Effort::default())))
}

/// Answers [`overlap`] for many names at once. It is public because the reports of `althing-market` need it.
#[doc(hidden)]
#[derive(Debug)]
pub struct NameIndex(Index<usize>);

impl NameIndex {
    /// Numbers the names from 0.
    pub fn new(names: &[&str]) -> Self {
        let mut index = Index::deep();
        for (place, name) in names.iter().enumerate() {
            Pattern::parse(name, Published).iter().for_each(|pattern| index.insert(pattern, place));
        }
        Self(index)
    }

    /// The numbers of the names that overlap this one, in ascending order.
    pub fn overlapping(&self, name: &str) -> Vec<usize> {
        let mut places = Vec::new();
        for ours in Pattern::parse(name, Published) {
            self.0.find(&ours, &mut Effort::default(), |theirs, place| {
                places.extend(ours.overlaps(theirs, &mut Effort::default()).then_some(place));
                false
            });
        }
        places.sort_unstable();
        places.dedup();
        places
    }
}
