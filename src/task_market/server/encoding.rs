//! How version 2 is stored and sent, in a format without field names such as `postcard`.
//!
//! | type | version 1 | version 2 |
//! |---|---|---|
//! | [`State`] | a [`TaskList`] | [`TaskList::marker`], the version, the list, a record |
//! | [`Write`](super::Write) | the variants 0 to 5 | these, and the variant 6 with a [`Change`](super::Change) |
//! | a record | | the number of its fields, then these |

use alloc::collections::BTreeMap;
use alloc::string::String;
use core::fmt;

use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::ser::{SerializeMap, SerializeSeq};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::details::DetailsMap;
use super::experience::Profiles;
use super::state::Promises;
use super::{
    Attempt, Basis, Briefing, Candidate, Counts, Delay, Details, Edit, Estimate, Experience, Known, Limits,
    Merge, Policy, Profile, Report, Split, State, Subtask, Usage, VERSION,
};
use crate::task_market::TaskList;

/// Encodes a struct so that it can gain fields at its end. Missing fields get their defaults, and last fields that have
/// their defaults are left out. A field that the reader doesn't know is an error, so nothing is dropped in silence.
macro_rules! record {
    ($name:ident { $($field:ident),+ }) => {
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let (Self { $($field),+ }, default) = (self, Self::default());
                if to.is_human_readable() {
                    let mut fields = to.serialize_map(None)?;
                    $(fields.serialize_entry(stringify!($field), $field)?;)+
                    return fields.end();
                }
                let is_set = [$(*$field != default.$field),+];
                let count = is_set.iter().rposition(|is_set| *is_set).map_or(0, |last| last + 1);
                let (mut fields, mut written) = (to.serialize_seq(Some(count))?, 0..count);
                $(if written.next().is_some() {
                    fields.serialize_element($field)?;
                })+
                fields.end()
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                let visitor = Reader(Self::default());
                if from.is_human_readable() { from.deserialize_map(visitor) } else { from.deserialize_seq(visitor) }
            }
        }

        impl<'de> Visitor<'de> for Reader<$name> {
            type Value = $name;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(stringify!($name))
            }

            fn visit_seq<A: SeqAccess<'de>>(mut self, mut fields: A) -> Result<$name, A::Error> {
                $(match fields.next_element()? {
                    Some(value) => self.0.$field = value,
                    None => return Ok(self.0),
                })+
                fields.next_element::<()>()?.map_or(Ok(self.0), |()| Err(newer_version()))
            }

            fn visit_map<A: MapAccess<'de>>(mut self, mut fields: A) -> Result<$name, A::Error> {
                while let Some(name) = fields.next_key::<String>()? {
                    match &*name {
                        $(stringify!($field) => self.0.$field = fields.next_value()?,)+
                        _ => return Err(de::Error::unknown_field(&name, &[$(stringify!($field)),+])),
                    }
                }
                Ok(self.0)
            }
        }
    };
}

// Never reorder fields, or change their defaults.
record!(Policy { lease, pricing, keep });
record!(Promises { policies, leases, first_token, clock, details, heads, profiles });
record!(Limits { bytes, agent_bytes });
record!(Usage { tasks, results, agents, limits, is_paused });
record!(Details {
    posted,
    started,
    attempts,
    priority,
    pause,
    dropped_attempts,
    used_before_retry,
    postponements,
    commit,
    parent,
    splits,
    kind,
    basis
});
record!(Attempt { epoch, agent, started, ended, outcome, note, stdout, stderr, cost, basis });
record!(Delay { length, until });
record!(Split { epoch, agent, tasks, digest });
record!(Report { stdout, stderr, later, retry_after, merge, cost });
record!(Merge { branch, base, commit });
record!(Edit { title, input, needs, after, touches, limit, attempts, seconds, priority, kind });
record!(Briefing { attempt, attempts, touches, omitted, previous, subtasks, kind });
record!(Subtask { task, title, status, note });
record!(Known { index, task, status, differs });
record!(Counts { waiting, open, in_progress, done, cancelled, failed });
record!(Basis { reason, bidders, winner, rival });
record!(Candidate { agent, bid, estimate });
record!(Estimate { samples, cost, success, time, score });
record!(Experience { attempts, done, failed, spent, bid, updated, success, time, costs });
record!(Profile { agent, name, kinds });

impl Serialize for Profiles {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.agents.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Profiles {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut profiles = Self::default();
        profiles.extend(BTreeMap::deserialize(from)?);
        Ok(profiles)
    }
}

impl Serialize for DetailsMap {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.tasks.serialize(to)
    }
}

impl<'de> Deserialize<'de> for DetailsMap {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut details = Self::default();
        details.extend(BTreeMap::deserialize(from)?);
        Ok(details)
    }
}

/// Reads a value, beginning with this default.
struct Reader<T>(T);

fn newer_version<E: de::Error>() -> E {
    E::custom("a newer version has written this")
}

impl Serialize for State {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match &self.promises {
            None => (&self.list,).serialize(to),
            Some(promises) => (TaskList::marker(), VERSION, &self.list, promises).serialize(to),
        }
    }
}

impl<'de> Deserialize<'de> for State {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_tuple(4, Reader(Self::default()))
    }
}

impl<'de> Visitor<'de> for Reader<State> {
    type Value = State;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a task list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<State, A::Error> {
        let missing = |count| de::Error::invalid_length(count, &self);
        let first: TaskList = parts.next_element()?.ok_or_else(|| missing(0))?;
        if first != TaskList::marker() {
            return Ok(first.into());
        }
        if parts.next_element()? != Some(VERSION) {
            return Err(newer_version());
        }
        let list = parts.next_element()?.ok_or_else(|| missing(2))?;
        Ok(State { list, promises: Some(parts.next_element()?.ok_or_else(|| missing(3))?) })
    }
}
