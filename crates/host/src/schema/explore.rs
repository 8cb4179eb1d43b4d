//! Describes a type completely, without any value of it.
//!
//! A `Deserialize` implementation reveals a field or a variant only when it decodes one. So each run decodes along one path,
//! such as "the second variant, then its first field", and ends when it sees the type there. Each new type adds a path for each of
//! its members.

use std::collections::{BTreeSet, VecDeque};

use serde::de::DeserializeOwned;

use super::guide::{Approach, End, Guide, Step};
use super::{Root, Schema, trace};

pub(crate) struct Explored {
    pub(crate) schema: Schema,
    /// The types with a member that the schema lacks, because a value before that member has rejected all made-up samples.
    pub(crate) incomplete: BTreeSet<&'static str>,
}

pub(crate) fn explore<T: DeserializeOwned>() -> Explored {
    let mut schema = Schema::default();
    let mut incomplete = BTreeSet::new();
    let mut run = |path: &[Step]| {
        let decoded = trace::decode_from::<T, _>(&mut schema, Root::Write, Guide::along(path));
        decoded.err().unwrap_or(End::Absent)
    };

    let mut seen = BTreeSet::new();
    let mut ended = VecDeque::from([(Vec::new(), run(&[]))]);
    while let Some((path, end)) = ended.pop_front() {
        let End::Compound { name, variant, members } = end else { continue };
        if !seen.insert((name, variant)) {
            continue;
        }

        for member in 0..members {
            match reach(&path, member, &mut run) {
                Some(reached) => ended.push_back(reached),
                None => _ = incomplete.insert(name),
            }
        }
    }
    Explored { schema, incomplete }
}

/// Extends a path by one member, with the first approach that gets past the values before that member.
fn reach(path: &[Step], member: usize, run: &mut impl FnMut(&[Step]) -> End) -> Option<(Vec<Step>, End)> {
    Approach::all().find_map(|approach| {
        let longer = [path, &[Step { member, approach }]].concat();
        match run(&longer) {
            End::SampleRejected => None,
            // The member may well exist: a handwritten visitor need not accept a map.
            End::Absent if approach == Approach::Skip => None,
            end => Some((longer, end)),
        }
    })
}

#[cfg(test)]
mod tests;
