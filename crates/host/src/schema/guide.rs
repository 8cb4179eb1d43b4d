//! A decoder without bytes, which leads a type's `Deserialize` along one path: see [`explore`](super::explore).

use std::any::type_name;
use std::fmt::Display;

use serde::de::{
    self, DeserializeSeed, Deserializer, EnumAccess, IntoDeserializer, MapAccess, SeqAccess, VariantAccess,
    Visitor,
};

/// The made-up strings, one for each attempt. Many types are encoded as a string, and accept only their own format.
const TEXTS: [&str; 7] = [
    "a",
    "1",
    "2000-01-01T00:00:00Z",
    "2000-01-01",
    "http://a/",
    "1.0.0",
    "00000000-0000-4000-8000-000000000000",
];
/// A sample of a recursive type is abandoned at this depth.
const MAX_SAMPLE_DEPTH: u8 = 16;

/// One member of a type on a path.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) member: usize,
    pub(super) approach: Approach,
}

/// How to get past the values that come before a member.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Approach {
    /// Makes them up. Each attempt has other strings and variants.
    Samples { attempt: usize },
    /// Presents a struct as a map that has only the wanted field.
    Skip,
}

impl Approach {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        (0..TEXTS.len()).map(|attempt| Self::Samples { attempt }).chain([Self::Skip])
    }
}

/// How a run has ended. It is the decoder's error, because a run ends before the value is complete.
#[derive(Debug, thiserror::Error)]
#[error("{self:?}")]
pub(super) enum End {
    /// The path leads to a type without members.
    Leaf,
    /// The path leads to this type, or to the fields of this variant.
    Compound { name: &'static str, variant: Option<usize>, members: usize },
    /// The type has no such member. Serde counts aliases as members.
    Absent,
    /// A type has rejected a made-up value on the way.
    SampleRejected,
}

impl de::Error for End {
    fn custom<T: Display>(_: T) -> Self {
        Self::Absent
    }
}

#[derive(Clone, Copy)]
pub(super) enum Guide<'a> {
    /// The rest of the path.
    Path(&'a [Step]),
    /// Makes up a value beside the path.
    Sample { attempt: usize, depth: u8 },
}

/// Hands out the members of one compound value.
struct Members<'a> {
    /// The position of the next member.
    next: usize,
    /// Members before this position get samples.
    wanted: usize,
    /// `None` if no sample may be made.
    sample: Option<Guide<'a>>,
    /// For the wanted member. `None` within a sample, which has no such member.
    path: Option<Guide<'a>>,
}

/// One variant of an enum, and the guide for its content.
struct Variant<'a> {
    index: usize,
    content: Guide<'a>,
}

/// A struct of which only one field appears.
struct OnlyField<'a> {
    position: Option<usize>,
    value: Guide<'a>,
}

impl<'a> Guide<'a> {
    pub(super) fn along(path: &'a [Step]) -> Self {
        Self::Path(path)
    }

    /// The attempt, if a value is to be made up. A path ends at a type without members.
    fn leaf(self) -> Result<usize, End> {
        match self {
            Self::Path(_) => Err(End::Leaf),
            Self::Sample { attempt, .. } => Ok(attempt),
        }
    }

    /// Enters a type `T` that has this many members, or ends the run if the path ends here.
    fn enter<T>(self, variant: Option<usize>, members: usize) -> Result<Members<'a>, End> {
        match self {
            Self::Path([]) => Err(End::Compound { name: type_name::<T>(), variant, members }),
            Self::Path([step, rest @ ..]) => {
                let sample = match step.approach {
                    Approach::Samples { attempt } => Some(Self::Sample { attempt, depth: 0 }),
                    Approach::Skip => None,
                };
                Ok(Members { next: 0, wanted: step.member, sample, path: Some(Self::Path(rest)) })
            }
            Self::Sample { depth: MAX_SAMPLE_DEPTH.., .. } => Err(End::SampleRejected),
            Self::Sample { attempt, depth } => {
                let sample = Some(Self::Sample { attempt, depth: depth + 1 });
                Ok(Members { next: 0, wanted: members, sample, path: None })
            }
        }
    }

    fn fields<'de, V: Visitor<'de>>(
        self,
        variant: Option<usize>,
        fields: usize,
        visitor: V,
    ) -> Result<V::Value, End> {
        // A schema has no entry for a type with a single field, so it is no step of a path either.
        if fields == 1 && matches!(self, Self::Path(_)) {
            return visitor.visit_seq(Members { next: 0, wanted: 0, sample: None, path: Some(self) });
        }
        visitor.visit_seq(self.enter::<V::Value>(variant, fields)?)
    }

    fn named_fields<'de, V: Visitor<'de>>(
        self,
        variant: Option<usize>,
        fields: usize,
        visitor: V,
    ) -> Result<V::Value, End> {
        match self {
            Self::Path([Step { member, approach: Approach::Skip }, rest @ ..]) if fields > 1 => {
                visitor.visit_map(OnlyField { position: Some(*member), value: Self::Path(rest) })
            }
            Self::Path(_) | Self::Sample { .. } => self.fields(variant, fields, visitor),
        }
    }

    /// Enters an option, a list or a map. The sample of each is empty.
    fn collection<T>(self, members: usize) -> Result<Members<'a>, End> {
        let members = self.enter::<T>(None, members)?;
        Ok(if members.path.is_some() { members } else { Members { wanted: 0, ..members } })
    }
}

macro_rules! leaves {
    ($($method:ident: $visit:ident($($value:expr)?)),* $(,)?) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
            self.leaf()?;
            visitor.$visit($($value)?)
        }
    )*};
}

impl<'de> Deserializer<'de> for Guide<'_> {
    type Error = End;

    leaves! {
        deserialize_unit: visit_unit(),
        deserialize_bool: visit_bool(false),
        deserialize_u8: visit_u8(1),
        deserialize_u16: visit_u16(1),
        deserialize_u32: visit_u32(1),
        deserialize_u64: visit_u64(1),
        deserialize_u128: visit_u128(1),
        deserialize_i8: visit_i8(1),
        deserialize_i16: visit_i16(1),
        deserialize_i32: visit_i32(1),
        deserialize_i64: visit_i64(1),
        deserialize_i128: visit_i128(1),
        deserialize_f32: visit_f32(1.0),
        deserialize_f64: visit_f64(1.0),
        deserialize_char: visit_char('a'),
        deserialize_bytes: visit_bytes(&[1; 16]),
        deserialize_byte_buf: visit_bytes(&[1; 16]),
    }

    // `postcard` supports neither of the first two, and the tracer unwraps the others.
    serde::forward_to_deserialize_any! { identifier ignored_any unit_struct newtype_struct tuple_struct }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, End> {
        Err(End::Absent)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
        visitor.visit_str(TEXTS[self.leaf()?])
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
        match self.collection::<V::Value>(1)?.path {
            Some(content) => visitor.visit_some(content),
            None => visitor.visit_none(),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
        visitor.visit_seq(self.collection::<V::Value>(1)?)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, End> {
        visitor.visit_map(self.collection::<V::Value>(2)?)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, End> {
        self.fields(None, fields, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, End> {
        self.named_fields(None, fields.len(), visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, End> {
        let members = self.enter::<V::Value>(None, variants.len())?;
        let (index, content) = match (members.path, members.sample) {
            (Some(content), _) => (members.wanted, content),
            (None, Some(content)) if !variants.is_empty() => (self.leaf()? % variants.len(), content),
            (None, _) => return Err(End::SampleRejected),
        };
        visitor.visit_enum(Variant { index, content })
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

impl<'de> SeqAccess<'de> for Members<'_> {
    type Error = End;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, End> {
        let is_sample = self.next < self.wanted;
        self.next += 1;

        if is_sample {
            let sample = self.sample.ok_or(End::SampleRejected)?;
            return seed.deserialize(sample).map(Some).map_err(|_| End::SampleRejected);
        }
        self.path.take().map(|path| seed.deserialize(path)).transpose()
    }
}

/// The key is member 0, and the value member 1.
impl<'de> MapAccess<'de> for Members<'_> {
    type Error = End;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, End> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, End> {
        self.next_element_seed(seed)?.ok_or(End::Absent)
    }
}

impl<'de> MapAccess<'de> for OnlyField<'_> {
    type Error = End;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, End> {
        self.position.take().map(|position| seed.deserialize(position.into_deserializer())).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, End> {
        seed.deserialize(self.value)
    }
}

impl<'de> EnumAccess<'de> for Variant<'_> {
    type Error = End;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), End> {
        let variant = seed.deserialize(IntoDeserializer::<End>::into_deserializer(self.index))?;
        Ok((variant, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_> {
    type Error = End;

    fn unit_variant(self) -> Result<(), End> {
        self.content.leaf().map(drop)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, End> {
        seed.deserialize(self.content)
    }

    fn tuple_variant<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, End> {
        self.content.fields(Some(self.index), fields, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, End> {
        self.content.named_fields(Some(self.index), fields.len(), visitor)
    }
}
