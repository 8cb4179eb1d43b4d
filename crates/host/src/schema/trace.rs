//! Wraps `postcard`'s decoder, and notes in a [`Schema`] which type it is asked for in which place.

use std::any::type_name;
use std::fmt;
use std::marker::PhantomData;

use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error, IntoDeserializer, MapAccess,
    SeqAccess, VariantAccess, Visitor,
};

use super::{Place, Root, Schema, Shape, TypeIndex};
use crate::EncodingError;

/// Decodes the first value, and returns the bytes after it too.
pub(super) fn decode<'a, T: DeserializeOwned>(
    schema: &mut Schema,
    root: Root,
    bytes: &'a [u8],
) -> Result<(T, &'a [u8]), EncodingError> {
    let mut decoder = postcard::Deserializer::from_bytes(bytes);
    let value = decode_from(schema, root, &mut decoder).map_err(EncodingError::of_decoder)?;
    Ok((value, decoder.finalize().map_err(EncodingError::of_decoder)?))
}

/// Decodes a value with any decoder that calls visitors as `postcard`'s does.
#[inline]
pub(super) fn decode_from<'de, T: DeserializeOwned, D: Deserializer<'de>>(
    schema: &mut Schema,
    root: Root,
    decoder: D,
) -> Result<T, D::Error> {
    let place = Place { owner: Schema::ROOTS, member: root as usize };
    Traced { inner: PhantomData::<T>, schema, place, values: Values::TupleFields }.deserialize(decoder)
}

/// Any of the objects that serde passes around while it decodes a value. It wraps those that it hands on.
struct Traced<'a, T> {
    inner: T,
    schema: &'a mut Schema,
    /// Where the next value belongs.
    place: Place,
    values: Values,
}

/// How the values in a type map to its members.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Values {
    /// They share one member.
    Elements,
    /// They share one member, which is known to be `u8`. Tracing each would take longer than decoding it.
    Bytes,
    /// Each has its own member.
    StructFields,
    /// Each has its own member, which is named after its type.
    TupleFields,
}

impl<'a, T> Traced<'a, T> {
    /// Wraps another object for the same place, and returns the one that was wrapped so far.
    #[inline]
    fn replace<U>(self, inner: U) -> (T, Traced<'a, U>) {
        (self.inner, Traced { inner, schema: self.schema, place: self.place, values: self.values })
    }

    #[inline]
    fn note(
        &mut self,
        shape: Shape,
        variant: Option<usize>,
        name: &'static str,
        members: &[&'static str],
    ) -> TypeIndex {
        match self.schema.noted(self.place, name) {
            Some(index) => index,
            None => self.schema.note(self.place, shape, variant, name, members),
        }
    }

    #[inline]
    fn note_leaf(&mut self, shape: Shape, name: &'static str) {
        self.note(shape, None, name, &[]);
    }

    /// Notes the type that a visitor builds, and wraps that visitor so that it fills the type's members.
    #[inline]
    fn enter<'de, V: Visitor<'de>>(
        mut self,
        shape: Shape,
        variant: Option<usize>,
        members: &[&'static str],
        visitor: V,
    ) -> (T, Traced<'a, V>) {
        // A type with a single field is encoded like that field, so it stays in the place.
        if matches!(shape, Shape::Tuple(1) | Shape::Struct(1)) {
            self.values = Values::Elements;
            return self.replace(visitor);
        }

        self.place = Place { owner: self.note(shape, variant, type_name::<V::Value>(), members), member: 0 };
        self.values = match shape {
            Shape::Struct(_) => Values::StructFields,
            Shape::Tuple(_) => Values::TupleFields,
            _ => Values::Elements,
        };
        self.replace(visitor)
    }

    /// Bytes are encoded like a sequence of `u8`.
    fn note_bytes(&mut self) {
        self.place = Place { owner: self.note(Shape::Sequence, None, "bytes", &[]), member: 0 };
        self.note_leaf(Shape::U8, "u8");
    }
}

macro_rules! leaves {
    ($($method:ident: $shape:ident $name:literal),* $(,)?) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
            self.note_leaf(Shape::$shape, $name);
            self.inner.$method(visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Traced<'_, D> {
    type Error = D::Error;

    leaves! {
        deserialize_unit: Unit "()",
        deserialize_bool: Bool "bool",
        deserialize_u8: U8 "u8",
        deserialize_u16: Unsigned "u16",
        deserialize_u32: Unsigned "u32",
        deserialize_u64: Unsigned "u64",
        deserialize_u128: Unsigned "u128",
        deserialize_i8: I8 "i8",
        deserialize_i16: Signed "i16",
        deserialize_i32: Signed "i32",
        deserialize_i64: Signed "i64",
        deserialize_i128: Signed "i128",
        deserialize_f32: F32 "f32",
        deserialize_f64: F64 "f64",
        deserialize_char: Char "char",
        deserialize_str: Text "a string",
        deserialize_string: Text "a string",
    }

    // `postcard` supports none of these.
    serde::forward_to_deserialize_any! { identifier ignored_any }

    #[inline]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(visitor)
    }

    #[inline]
    fn deserialize_bytes<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
        self.note_bytes();
        self.inner.deserialize_bytes(visitor)
    }

    #[inline]
    fn deserialize_byte_buf<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
        self.note_bytes();
        self.inner.deserialize_byte_buf(visitor)
    }

    #[inline]
    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.deserialize_unit(visitor)
    }

    #[inline]
    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        visitor.visit_newtype_struct(self)
    }

    #[inline]
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Option, None, &[], visitor);
        decoder.deserialize_option(visitor)
    }

    #[inline]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Sequence, None, &[], visitor);
        decoder.deserialize_seq(visitor)
    }

    #[inline]
    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Map, None, &[], visitor);
        decoder.deserialize_map(visitor)
    }

    #[inline]
    fn deserialize_tuple<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Tuple(fields), None, &[], visitor);
        decoder.deserialize_tuple(fields, visitor)
    }

    #[inline]
    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: usize,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.deserialize_tuple(fields, visitor)
    }

    #[inline]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Struct(fields.len()), None, fields, visitor);
        decoder.deserialize_struct(name, fields, visitor)
    }

    #[inline]
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Enum, None, variants, visitor);
        decoder.deserialize_enum(name, variants, visitor)
    }

    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

/// Only the visitors of compound types are wrapped, and `postcard` calls no other method of those.
impl<'de, V: Visitor<'de>> Visitor<'de> for Traced<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    #[inline]
    fn visit_none<E: Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }

    #[inline]
    fn visit_some<D: Deserializer<'de>>(self, decoder: D) -> Result<V::Value, D::Error> {
        let (visitor, decoder) = self.replace(decoder);
        visitor.visit_some(decoder)
    }

    #[inline]
    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        let (visitor, elements) = self.replace(elements);
        visitor.visit_seq(elements)
    }

    #[inline]
    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        let (visitor, entries) = self.replace(entries);
        visitor.visit_map(entries)
    }

    #[inline]
    fn visit_enum<A: EnumAccess<'de>>(self, variant: A) -> Result<V::Value, A::Error> {
        let (visitor, variant) = self.replace(variant);
        visitor.visit_enum(variant)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Traced<'_, S> {
    type Value = S::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, decoder: D) -> Result<S::Value, D::Error> {
        if self.values == Values::TupleFields && self.schema.is_unused(self.place) {
            self.schema.name(self.place, type_name::<S::Value>().into());
        }
        let (seed, decoder) = self.replace(decoder);
        seed.deserialize(decoder)
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let has_fields = matches!(self.values, Values::StructFields | Values::TupleFields);
        if type_name::<S>() == type_name::<PhantomData<u8>>() && !has_fields {
            if self.values == Values::Elements {
                self.note_leaf(Shape::U8, "u8");
                self.values = Values::Bytes;
            }
            return self.inner.next_element_seed(seed);
        }

        let traced = Traced { inner: seed, schema: self.schema, place: self.place, values: self.values };
        let element = self.inner.next_element_seed(traced);
        self.place.member += usize::from(has_fields);
        element
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

/// The keys are member 0 of a map, and the values member 1. Only a [guide](super::guide) presents a struct as a map, whose keys
/// are the positions of the fields.
impl<'de, A: MapAccess<'de>> MapAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        if self.values == Values::StructFields {
            let Some(position) = self.inner.next_key::<u64>()? else { return Ok(None) };
            self.place.member = position as usize;
            return seed.deserialize(position.into_deserializer()).map(Some);
        }

        let place = Place { member: 0, ..self.place };
        self.inner.next_key_seed(Traced { inner: seed, schema: self.schema, place, values: Values::Elements })
    }

    #[inline]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        let member = if self.values == Values::StructFields { self.place.member } else { 1 };
        let place = Place { member, ..self.place };
        self.inner.next_value_seed(Traced {
            inner: seed,
            schema: self.schema,
            place,
            values: Values::Elements,
        })
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'a, 'de, A: EnumAccess<'de>> EnumAccess<'de> for Traced<'a, A> {
    type Error = A::Error;
    type Variant = Traced<'a, A::Variant>;

    #[inline]
    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let Self { inner, schema, place, values } = self;
        let (index, content) = inner.variant::<u32>()?;
        let variant = seed.deserialize(IntoDeserializer::<A::Error>::into_deserializer(index))?;

        // With `serde(other)`, any index is valid, and stands for the last variant.
        let last = schema.types[place.owner.0].members.len().saturating_sub(1);
        let place = Place { member: last.min(index as usize), ..place };
        Ok((variant, Traced { inner: content, schema, place, values }))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    fn unit_variant(mut self) -> Result<(), A::Error> {
        self.note_leaf(Shape::Unit, "()");
        self.inner.unit_variant()
    }

    #[inline]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        let (content, seed) = self.replace(seed);
        content.newtype_variant_seed(seed)
    }

    #[inline]
    fn tuple_variant<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, A::Error> {
        let variant = Some(self.place.member);
        let (content, visitor) = self.enter(Shape::Tuple(fields), variant, &[], visitor);
        content.tuple_variant(fields, visitor)
    }

    #[inline]
    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        let variant = Some(self.place.member);
        let (content, visitor) = self.enter(Shape::Struct(fields.len()), variant, fields, visitor);
        content.struct_variant(fields, visitor)
    }
}
