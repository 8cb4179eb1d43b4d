//! Describes the types of stored data, so that a program with other types cannot misread it.
//!
//! `postcard` stores neither names nor types. But the host decodes all that it stores, to test the encoding, and `trace` notes
//! each type that this decoder is asked for. So a [`Schema`] covers all that was written, and needs no sample values. A later
//! program traces its own decoder while it reads the data, and `compare` finds the first difference.
//!
//! Peers must compare their types before any value exists. For them, `explore` leads the same decoder through every variant.

mod compare;
mod explore;
mod guide;
mod trace;

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::EncodingError;
pub(crate) use explore::explore;

/// The types that have occurred in some data, and which of them has occurred inside which.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Schema {
    /// The first one has a member for each [`Root`].
    types: Vec<Type>,
    /// How many types the members have in all. It grows whenever the schema does.
    #[serde(skip)]
    size: usize,
}

/// The two kinds of values that a machine stores.
#[derive(Clone, Copy)]
pub(crate) enum Root {
    State,
    Write,
}

/// The position of a type in [`Schema::types`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
struct TypeIndex(usize);

/// A type, or the fields of one variant. A type with a single field has no entry, because it is encoded like that field.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Type {
    key: Key,
    members: Vec<Member>,
}

/// What tells the types of one schema apart.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Key {
    shape: Shape,
    variant: Option<usize>,
    /// From `std::any::type_name`, so another compiler may choose another one.
    name: Cow<'static, str>,
}

/// How `postcard` encodes a type. This enum is stored, so keep its order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
enum Shape {
    Unit,
    Bool,
    U8,
    I8,
    /// `u16` and wider integers are all varints, so a field may change among them.
    Unsigned,
    Signed,
    F32,
    F64,
    Char,
    Text,
    Option,
    Sequence,
    Map,
    Enum,
    /// With this many fields.
    Tuple(usize),
    Struct(usize),
}

/// A field, a variant, or the elements of a collection.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Member {
    /// A field of a tuple is named after its type.
    name: Cow<'static, str>,
    /// The types that have occurred here. Only a handwritten `Deserialize` can have more than one.
    types: Vec<TypeIndex>,
    /// The latest of them, with the address of its name.
    #[serde(skip)]
    latest: Option<(&'static str, TypeIndex)>,
}

/// A member of a type.
#[derive(Clone, Copy)]
struct Place {
    owner: TypeIndex,
    member: usize,
}

/// Decodes stored values, unless their types have changed since they were written.
#[derive(Default)]
pub(crate) struct Decoder {
    stored: Schema,
    /// The current types of all that was decoded.
    pub(crate) found: Schema,
}

/// Why stored bytes are not read.
pub(crate) enum Unreadable {
    /// The text names the type, and how it has changed.
    Changed(String),
    Invalid(EncodingError),
}

impl Default for Schema {
    fn default() -> Self {
        let key = Key { shape: Shape::Struct(2), variant: None, name: "the stored data".into() };
        Self { types: vec![Type { key, members: Vec::new() }], size: 0 }
    }
}

impl Schema {
    const ROOTS: TypeIndex = TypeIndex(0);

    pub(crate) fn size(&self) -> usize {
        self.size
    }

    /// Whether these bytes decode to exactly this value. Adds the value's types to the schema.
    pub(crate) fn reads_back<T>(&mut self, root: Root, bytes: &[u8], value: &T) -> bool
    where
        T: DeserializeOwned + PartialEq,
    {
        trace::decode::<T>(self, root, bytes).is_ok_and(|(read, rest)| rest.is_empty() && read == *value)
    }

    /// Describes the first difference that would make this program and a peer misread each other.
    pub(crate) fn difference_from(&self, peer: &Self) -> Option<String> {
        compare::first_difference(peer, self)
    }

    /// Forgets what a variant contains, so that any type agrees with it.
    pub(crate) fn forget_variant(&mut self, enum_name: &str, variant: &str) {
        let enums = self.types.iter_mut().filter(|known| known.key.name == enum_name);
        for known in enums.filter(|known| known.key.shape == Shape::Enum) {
            for member in known.members.iter_mut().filter(|member| member.name == variant) {
                member.types.clear();
            }
        }
    }

    /// Whether no value has more than this many levels. That is false for every recursive type.
    pub(crate) fn is_shallower_than(&self, levels: usize) -> bool {
        let mut level = BTreeSet::from([Self::ROOTS]);
        for _ in 0..levels {
            let members = level.iter().flat_map(|index| &self.types[index.0].members);
            level = members.flat_map(|member| member.types.iter().copied()).collect();
        }
        level.is_empty()
    }

    /// Adds another schema that this program has traced.
    pub(crate) fn extend(&mut self, other: &Self) {
        let indices: Vec<_> = other.types.iter().map(|theirs| self.index_of(&theirs.key, &[])).collect();

        for (theirs, &owner) in other.types.iter().zip(&indices) {
            for (member, Member { name, types, .. }) in theirs.members.iter().enumerate() {
                let place = Place { owner, member };
                self.name(place, name.clone());
                for inner in types {
                    self.link(place, indices[inner.0]);
                }
            }
        }
    }

    /// The type that was last noted in this place, if it has this name. This runs for each value of each write.
    #[inline]
    fn noted(&self, place: Place, name: &'static str) -> Option<TypeIndex> {
        let (latest, index) = self.types[place.owner.0].members.get(place.member)?.latest?;
        std::ptr::eq(latest, name).then_some(index)
    }

    #[inline]
    fn is_unused(&self, place: Place) -> bool {
        self.types[place.owner.0].members.get(place.member).is_none_or(|member| member.latest.is_none())
    }

    /// Notes that a type has occurred in this place. `members` are the names of its fields or variants.
    #[cold]
    fn note(
        &mut self,
        place: Place,
        shape: Shape,
        variant: Option<usize>,
        name: &'static str,
        members: &[&'static str],
    ) -> TypeIndex {
        let index = self.index_of(&Key { shape, variant, name: name.into() }, members);
        self.link(place, index);
        self.member(place).latest = Some((name, index));
        index
    }

    /// Finds a type, or adds it.
    fn index_of(&mut self, key: &Key, names: &[&'static str]) -> TypeIndex {
        if let Some(index) = self.types.iter().position(|known| known.key == *key) {
            return TypeIndex(index);
        }

        let members = names.iter().map(|name| Member { name: (*name).into(), ..Member::default() }).collect();
        self.types.push(Type { key: key.clone(), members });
        TypeIndex(self.types.len() - 1)
    }

    fn link(&mut self, place: Place, inner: TypeIndex) {
        let types = &mut self.member(place).types;
        if !types.contains(&inner) {
            types.push(inner);
            self.size += 1;
        }
    }

    /// Names a member, unless it has a name.
    fn name(&mut self, place: Place, name: Cow<'static, str>) {
        let member = self.member(place);
        if member.name.is_empty() {
            member.name = name;
        }
    }

    fn member(&mut self, place: Place) -> &mut Member {
        let members = &mut self.types[place.owner.0].members;
        if members.len() <= place.member {
            members.resize_with(place.member + 1, Member::default);
        }
        &mut members[place.member]
    }
}

impl Decoder {
    /// A decoder for data with this schema. The default one is for data without any, and accepts all types.
    pub(crate) fn new(stored: Schema) -> Self {
        Self { stored, found: Schema::default() }
    }

    /// Decodes the first value, and returns the bytes after it too.
    pub(crate) fn decode<'a, T: DeserializeOwned>(
        &mut self,
        root: Root,
        bytes: &'a [u8],
    ) -> Result<(T, &'a [u8]), Unreadable> {
        let size = self.found.size;
        let decoded = trace::decode(&mut self.found, root, bytes);

        // A changed type may also be why the decoder has failed, and it is the better explanation.
        if self.found.size > size
            && let Some(change) = compare::first_change(&self.stored, &self.found)
        {
            return Err(Unreadable::Changed(change));
        }
        decoded.map_err(Unreadable::Invalid)
    }
}
