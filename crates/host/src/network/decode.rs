//! Decodes bytes that anyone may have sent.
//!
//! `postcard` has no limit on how deeply values are nested, or on how many empty values a list has. A message of 16 MB
//! could overflow the stack, and one of six bytes could ask for 2^40 empty values. So [`Guarded`] wraps its decoder, and
//! limits both.

use std::cell::Cell;
use std::fmt;

use serde::Serialize;
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};

use super::MAX_MESSAGE;
use crate::EncodingError;

/// How deeply values may be nested. `serde_json` has the same limit.
const DEPTH: u8 = 128;
/// A limit on the memory of a message. Fields of structs and tuples count too, on top of the struct itself.
const MEMORY: usize = 16 * MAX_MESSAGE;
/// What each element costs at least. So lists of empty values are limited, too.
const ELEMENT: usize = 8;
/// Elements for which a list may reserve memory before they are decoded.
const RESERVED: usize = 1024;

/// Why bytes are not a value of the expected type.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Undecodable {
    #[error("it is nested more than {DEPTH} levels deep")]
    TooDeep,
    #[error("its lists would take more than {} MiB of memory", MEMORY >> 20)]
    TooLong,
    #[error("{0} bytes follow its end")]
    Trailing(usize),
    #[error("it has another type: {0}")]
    Type(EncodingError),
}

/// Decodes a value that takes up all the bytes.
pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Undecodable> {
    decode_within(bytes, MEMORY)
}

/// Like [`decode`], for a leader's state. Its sender holds it in memory, so the receiver needs no limit on that.
pub(super) fn decode_trusted<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Undecodable> {
    decode_within(bytes, usize::MAX)
}

/// Whether a value has more levels than this, counted as the decoder counts them.
pub(crate) fn is_deeper_than<T: Serialize + DeserializeOwned>(value: &T, depth: u8) -> bool {
    // Whoever sends or stores the value reports its other faults.
    let Ok(bytes) = postcard::to_vec(value) else { return false };
    decode_limited::<T>(&bytes, MEMORY, depth).is_err_and(|error| error == Undecodable::TooDeep)
}

/// Like [`decode`], with any limit on the memory.
fn decode_within<T: DeserializeOwned>(bytes: &[u8], memory: usize) -> Result<T, Undecodable> {
    decode_limited(bytes, memory, DEPTH)
}

fn decode_limited<T: DeserializeOwned>(bytes: &[u8], memory: usize, depth: u8) -> Result<T, Undecodable> {
    let budget = Budget { memory: Cell::new(memory), exceeded: Cell::new(None) };
    let undecodable =
        |error| budget.exceeded.take().unwrap_or_else(|| Undecodable::Type(EncodingError::of_decoder(error)));

    let mut decoder = postcard::Deserializer::from_bytes(bytes);
    let guarded = Guarded { inner: &mut decoder, budget: &budget, depth };
    let value = T::deserialize(guarded).map_err(undecodable)?;

    match decoder.finalize().map_err(undecodable)? {
        [] => Ok(value),
        rest => Err(Undecodable::Trailing(rest.len())),
    }
}

struct Budget {
    /// What is left of [`MEMORY`].
    memory: Cell<usize>,
    /// The limit that ended the decoding. `postcard`'s errors have no room for it.
    exceeded: Cell<Option<Undecodable>>,
}

/// A part of a decoder that passes everything on, and counts what it passes on.
struct Guarded<'b, T> {
    inner: T,
    budget: &'b Budget,
    /// How many more levels may follow.
    depth: u8,
}

impl<'b, T> Guarded<'b, T> {
    /// Guards another part on the same level.
    fn with<U>(&self, inner: U) -> Guarded<'b, U> {
        Guarded { inner, budget: self.budget, depth: self.depth }
    }

    /// Guards what is one level deeper.
    fn enter<U, E: de::Error>(&self, inner: U) -> Result<Guarded<'b, U>, E> {
        match self.depth.checked_sub(1) {
            Some(depth) => Ok(Guarded { inner, budget: self.budget, depth }),
            None => Err(self.exceed(Undecodable::TooDeep)),
        }
    }

    /// Pays for an element of this type.
    fn pay<U, E: de::Error>(&self) -> Result<(), E> {
        let left = self.budget.memory.get().checked_sub(size_of::<U>().max(ELEMENT));
        self.budget.memory.set(left.ok_or_else(|| self.exceed(Undecodable::TooLong))?);
        Ok(())
    }

    fn exceed<E: de::Error>(&self, limit: Undecodable) -> E {
        self.budget.exceeded.set(Some(limit));
        E::custom("a limit is exceeded")
    }
}

/// Values without parts need no guard.
macro_rules! plain {
    ($($method:ident)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
            self.inner.$method(visitor)
        })*
    };
}

/// Values with parts are one level deeper.
macro_rules! nested {
    ($($method:ident($($name:ident: $type:ty),*))*) => {
        $(fn $method<V: Visitor<'de>>(self, $($name: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            let visitor = self.enter(visitor)?;
            self.inner.$method($($name,)* visitor)
        })*
    };
}

impl<'de, D: de::Deserializer<'de>> de::Deserializer<'de> for Guarded<'_, D> {
    type Error = D::Error;

    plain! {
        deserialize_any deserialize_bool deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64
        deserialize_i128 deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128
        deserialize_f32 deserialize_f64 deserialize_char deserialize_str deserialize_string deserialize_bytes
        deserialize_byte_buf deserialize_unit deserialize_identifier deserialize_ignored_any
    }

    nested! {
        deserialize_option()
        deserialize_newtype_struct(name: &'static str)
        deserialize_seq()
        deserialize_tuple(length: usize)
        deserialize_tuple_struct(name: &'static str, length: usize)
        deserialize_map()
        deserialize_struct(name: &'static str, fields: &'static [&'static str])
        deserialize_enum(name: &'static str, variants: &'static [&'static str])
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.inner.deserialize_unit_struct(name, visitor)
    }

    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Guarded<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_none<E: de::Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }

    fn visit_some<D: de::Deserializer<'de>>(self, decoder: D) -> Result<V::Value, D::Error> {
        let decoder = self.with(decoder);
        self.inner.visit_some(decoder)
    }

    fn visit_newtype_struct<D: de::Deserializer<'de>>(self, decoder: D) -> Result<V::Value, D::Error> {
        let decoder = self.with(decoder);
        self.inner.visit_newtype_struct(decoder)
    }

    fn visit_seq<A: de::SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        let elements = self.with(elements);
        self.inner.visit_seq(elements)
    }

    fn visit_map<A: de::MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        let entries = self.with(entries);
        self.inner.visit_map(entries)
    }

    fn visit_enum<A: de::EnumAccess<'de>>(self, variant: A) -> Result<V::Value, A::Error> {
        let variant = self.with(variant);
        self.inner.visit_enum(variant)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Guarded<'_, S> {
    type Value = S::Value;

    fn deserialize<D: de::Deserializer<'de>>(self, decoder: D) -> Result<S::Value, D::Error> {
        let decoder = self.with(decoder);
        self.inner.deserialize(decoder)
    }
}

impl<'de, A: de::SeqAccess<'de>> de::SeqAccess<'de> for Guarded<'_, A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        self.pay::<S::Value, _>()?;
        let seed = self.with(seed);
        self.inner.next_element_seed(seed)
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint().map(|length| length.min(RESERVED))
    }
}

impl<'de, A: de::MapAccess<'de>> de::MapAccess<'de> for Guarded<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        self.pay::<S::Value, _>()?;
        let seed = self.with(seed);
        self.inner.next_key_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.pay::<S::Value, _>()?;
        let seed = self.with(seed);
        self.inner.next_value_seed(seed)
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint().map(|length| length.min(RESERVED))
    }
}

impl<'de, 'b, A: de::EnumAccess<'de>> de::EnumAccess<'de> for Guarded<'b, A> {
    type Error = A::Error;
    type Variant = Guarded<'b, A::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let (value, content) = self.inner.variant_seed(seed)?;
        Ok((value, Guarded { inner: content, budget: self.budget, depth: self.depth }))
    }
}

impl<'de, A: de::VariantAccess<'de>> de::VariantAccess<'de> for Guarded<'_, A> {
    type Error = A::Error;

    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        let seed = self.with(seed);
        self.inner.newtype_variant_seed(seed)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, A::Error> {
        let visitor = self.with(visitor);
        self.inner.tuple_variant(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        let visitor = self.with(visitor);
        self.inner.struct_variant(fields, visitor)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use althing_test_support::sized;
    use serde::{Deserialize, Serialize};

    use super::*;

    #[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
    enum Tree {
        Leaf,
        Named { name: String, below: Box<Tree> },
        Wrapped(Wrapped),
        Pair(Box<(Tree, Tree)>),
        Many(Vec<Tree>),
        Map(BTreeMap<u8, Tree>),
        Maybe(Option<Box<Tree>>),
    }

    #[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
    struct Wrapped(Box<Tree>);

    /// Each variant once, around the same tree.
    fn around(tree: Tree) -> [Tree; 6] {
        let boxed = Box::new(tree.clone());
        [
            Tree::Named { name: "n".into(), below: boxed.clone() },
            Tree::Wrapped(Wrapped(boxed.clone())),
            Tree::Pair(Box::new((tree.clone(), Tree::Leaf))),
            Tree::Many(vec![Tree::Leaf, tree.clone()]),
            Tree::Map(BTreeMap::from([(1, tree)])),
            Tree::Maybe(Some(boxed)),
        ]
    }

    #[test]
    fn values_of_every_shape_come_back() {
        let tree = Tree::Many(around(Tree::Many(around(Tree::Maybe(None)).to_vec())).to_vec());
        assert_eq!(decode(&postcard::to_vec(&tree).unwrap()), Ok(tree));
        let numbers = (1_u8, -2_i64, u128::MAX, 0.5, 'ö', (), [true; 3], "text".to_string());
        assert_eq!(decode(&postcard::to_vec(&numbers).unwrap()), Ok(numbers));
    }

    /// Every way to nest leads to the limit, and none to an overflow of the stack.
    #[test]
    fn deep_nesting_is_refused_whatever_it_consists_of() {
        for kind in 0..6 {
            let bytes = postcard::to_vec(&around(Tree::Leaf)[kind]).unwrap();
            let (last, start) = bytes.split_last().unwrap();
            // A pair continues before its second half.
            let start = if kind == 2 { &start[..1] } else { start };
            let mut deep = start.repeat(1_000_000);
            deep.push(*last);
            assert_eq!(decode::<Tree>(&deep), Err(Undecodable::TooDeep), "kind {kind}");
        }
    }

    #[test]
    fn a_list_of_a_trillion_units_is_refused() {
        let length = postcard::to_vec(&(1_u64 << 40)).unwrap();
        let memory = sized(MEMORY >> 12, MEMORY);
        assert_eq!(decode_within::<Vec<()>>(&length, memory), Err(Undecodable::TooLong));
        assert_eq!(decode_within::<Vec<[u64; 0]>>(&length, memory), Err(Undecodable::TooLong));
        assert!(matches!(decode::<Vec<u64>>(&length), Err(Undecodable::Type(_))));
        assert_eq!(decode::<Vec<()>>(&[5]), Ok(vec![(); 5]));
    }

    /// Both limits shrink by the same factor. The large tests of the network send such a list at its full length.
    #[test]
    fn the_memory_is_enough_for_a_message_full_of_pairs() {
        let pairs = vec![(1_u64, 2_u64); (MAX_MESSAGE >> 12) / 2 - 10];
        let bytes = postcard::to_vec(&pairs).unwrap();
        assert_eq!(decode_within(&bytes, MEMORY >> 12), Ok(pairs));
    }

    /// A byte on the wire can be a kilobyte in memory.
    #[test]
    fn lists_that_swell_in_memory_are_refused() {
        let mut bytes = postcard::to_vec(&(1_u32 << 20)).unwrap();
        bytes.resize(bytes.len() + (1 << 20), 0);
        assert_eq!(decode::<Vec<Option<[u64; 32]>>>(&bytes), Err(Undecodable::TooLong));
    }

    #[test]
    fn a_missing_field_is_refused_even_if_it_has_a_default() {
        #[derive(PartialEq, Debug, Deserialize)]
        struct Count {
            by: u8,
            #[serde(default)]
            times: u8,
        }

        assert_eq!(decode(&[5, 2]), Ok(Count { by: 5, times: 2 }));
        assert!(matches!(decode::<Count>(&[5]), Err(Undecodable::Type(_))));
    }

    #[test]
    fn a_value_must_end_where_its_frame_ends() {
        assert_eq!(decode::<u8>(&[1, 2, 3]), Err(Undecodable::Trailing(2)));
        assert!(matches!(decode::<u32>(&[0x80]), Err(Undecodable::Type(_))));
    }
}
