//! The law: wherever a type occurs in a message, its harmful changes are found, and its harmless ones are not.

#![expect(dead_code, reason = "the types are only described")]

use std::collections::BTreeMap;
use std::num::NonZeroU8;
use std::time::Duration;

use serde::Deserialize;

use super::*;

macro_rules! described {
    ($($item:item)*) => {$(
        #[derive(Deserialize)]
        $item
    )*};
}

described! {
    enum Entry { Deposit(u64), Withdraw(u64) }
    enum Inserted { Deposit(u64), Refund(u64), Withdraw(u64) }
    enum Signed { Deposit(u64), Withdraw(i64) }
    enum Appended { Deposit(u64), Withdraw(u64), Refund(u64) }
    enum Renamed { Credit(u64), Debit { cents: u32 } }
    enum Aliased { #[serde(alias = "Credit")] Deposit(u64), Withdraw(u64) }
    enum AliasedAndInserted { #[serde(alias = "Credit")] Deposit(u64), Refund(u64), Withdraw(u64) }

    struct Newtype<T>(T);
    struct Single<T> { only: T }
    struct Named<A, B> { first: A, second: B }
    struct WithAlias<T> { #[serde(alias = "n")] number: u8, value: T }
    enum Last<T> { Unit, Pair(u8, u8), Fields { flag: bool, value: T } }
    enum Tree<T> { Branches(Box<Tree<T>>, Box<Tree<T>>), Leaf(T) }

    #[serde(try_from = "String")]
    struct Link;
    /// It rejects every sample.
    #[serde(try_from = "u32")]
    struct Picky;
}

impl TryFrom<String> for Link {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if text.starts_with("http") { Ok(Self) } else { Err("no link") }
    }
}

impl TryFrom<u32> for Picky {
    type Error = &'static str;

    fn try_from(number: u32) -> Result<Self, Self::Error> {
        if number == 1_234 { Ok(Self) } else { Err("another number") }
    }
}

fn complete<T: DeserializeOwned>() -> Schema {
    let explored = explore::<T>();
    assert_eq!(explored.incomplete, BTreeSet::new());
    explored.schema
}

/// The schemas of messages that have a `T` in one place each.
fn in_every_place<T: DeserializeOwned>() -> [Schema; 13] {
    [
        complete::<T>(),
        complete::<Option<Vec<Newtype<T>>>>(),
        complete::<(Single<u8>, Single<T>)>(),
        complete::<BTreeMap<NonZeroU8, T>>(),
        complete::<[(Duration, T); 2]>(),
        complete::<Last<T>>(),
        complete::<WithAlias<T>>(),
        complete::<Tree<T>>(),
        complete::<(Tree<u8>, T)>(),
        complete::<(Link, T)>(),
        complete::<Named<Picky, T>>(),
        complete::<Named<Picky, (Link, Named<Picky, T>)>>(),
        complete::<Result<Picky, T>>(),
    ]
}

#[track_caller]
fn assert_difference<Theirs: DeserializeOwned, Ours: DeserializeOwned>(words: Option<&str>) {
    let pairs = in_every_place::<Theirs>().into_iter().zip(in_every_place::<Ours>());
    for (place, (theirs, ours)) in pairs.enumerate() {
        let difference = ours.difference_from(&theirs);
        assert_eq!(difference.is_some(), words.is_some(), "place {place}: {difference:?}");
        assert_eq!(
            theirs.difference_from(&ours).is_some(),
            words.is_some(),
            "both sides agree on place {place}"
        );

        if let Some((difference, words)) = difference.zip(words) {
            assert!(difference.contains(words), "place {place}: {difference}");
        }
    }
}

#[test]
fn harmful_changes_are_found_in_every_place() {
    assert_difference::<Entry, Inserted>(Some("`Refund` has taken the place of `Withdraw`"));
    assert_difference::<Entry, Signed>(Some("a value in `Withdraw` was u64, and is now i64"));
    assert_difference::<Aliased, AliasedAndInserted>(Some("`Refund` has taken the place of `Withdraw`"));
}

#[test]
fn harmless_changes_pass_in_every_place() {
    assert_difference::<Entry, Appended>(None);
    assert_difference::<Entry, Renamed>(None);
    assert_difference::<Aliased, Aliased>(None);
}

#[test]
fn a_tuple_that_hides_a_field_behind_a_picky_one_is_named() {
    let incomplete = explore::<Vec<(Picky, Entry)>>().incomplete;
    assert_eq!(incomplete, BTreeSet::from([std::any::type_name::<(Picky, Entry)>()]));
}

#[test]
fn only_a_recursive_type_has_no_limit_on_its_depth() {
    assert!(complete::<Last<Vec<Entry>>>().is_shallower_than(10));
    assert!(!complete::<Last<Vec<Tree<u8>>>>().is_shallower_than(100));
}
