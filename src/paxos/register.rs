//! A register: one value that changes, and that all see in the same way (Rystsov, "CASPaxos", 2018).

use smallvec::SmallVec;

use crate::machine::Value;
use crate::paxos::{Ballot, Participant, Proposal, Published, Rules};

/// A participant that keeps a value together with others. Any of them can serve any client at any time, one request after
/// another. The answer says what the value was, or that it is changed.
///
/// A participant that crashes forgets its requests. The change may have been made all the same, or still be made by others that
/// have heard of it. Read the value before you ask again.
pub type Register<V, R = Published> = Participant<Change<V>, R>;

/// What a client wants.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Change<V> {
    /// Read the value.
    Read,
    /// Set it, whatever it is.
    Write(V),
    /// Set it if it is still the expected one. `None` means that there is no value yet.
    CompareAndSet {
        /// The expected value.
        expected: Option<V>,
        /// The new value.
        new: V,
    },
}

/// What has become of it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Outcome<V> {
    /// The value is set.
    Set,
    /// This is the value. It was read, or it was not the expected one, and then nothing was set.
    Is(Option<V>),
}

/// What the participants agree on, again and again. It doesn't grow with the number of changes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(deny_unknown_fields, bound(deserialize = "V: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct State<V> {
    /// The value.
    #[cfg_attr(feature = "serde", serde(deserialize_with = "serde::Deserialize::deserialize"))]
    pub value: Option<V>,
    /// The latest change that each node has made. If its proposer tries again, it finds the change here, even if others have
    /// changed the value since.
    pub changes: SmallVec<Ballot, 5>,
}

impl<V: Value> Proposal for Change<V> {
    type Value = State<V>;
    type Answer = Outcome<V>;

    /// CASPaxos, 2.2: applies the change to the latest accepted state.
    fn propose<R: Rules>(&self, rules: R, id: Ballot, accepted: Option<&State<V>>) -> State<V> {
        let empty = || State { value: None, changes: SmallVec::new() };
        let mut state = accepted.cloned().unwrap_or_else(empty);
        let new = match self {
            Self::Write(new) => new,
            Self::CompareAndSet { expected, new } if state.value == *expected => new,
            Self::Read | Self::CompareAndSet { .. } => return state,
        };
        if rules.is_new(state.changes.contains(&id)) {
            state.value = Some(new.clone());
            state.changes.retain(|change| change.node != id.node);
            state.changes.push(id);
        }
        state
    }

    fn answer(&self, id: Ballot, chosen: &State<V>) -> Outcome<V> {
        if chosen.changes.contains(&id) { Outcome::Set } else { Outcome::Is(chosen.value.clone()) }
    }

    fn is_read(&self) -> bool {
        matches!(self, Self::Read)
    }
}
