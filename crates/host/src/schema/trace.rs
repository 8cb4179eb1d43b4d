//! Wraps `postcard`'s decoder, and notes in a [`Schema`] which type it is asked for in which place.

use std::any::type_name;
use std::fmt;
use std::marker::PhantomData;

use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error, IntoDeserializer, MapAccess,
    SeqAccess, VariantAccess, Visitor,
};

use super::{Key, Place, Root, Schema, Shape};

/// Decodes the first value, and returns the bytes after it too.
pub(super) fn decode<'a, T: DeserializeOwned>(
    schema: &mut Schema,
    root: Root,
    bytes: &'a [u8],
) -> postcard::Result<(T, &'a [u8])> {
    let place = Place { owner: Schema::ROOTS, member: root as usize };
    let mut decoder = postcard::Deserializer::from_bytes(bytes);
    let value =
        Traced { inner: PhantomData::<T>, schema, place, has_fields: true }.deserialize(&mut decoder)?;
    Ok((value, decoder.finalize()?))
}

/// Any of the objects that serde passes around while it decodes a value. It wraps those that it hands on.
struct Traced<'a, T> {
    inner: T,
    schema: &'a mut Schema,
    /// Where the next value belongs.
    place: Place,
    /// Whether each value has its own member, as in a struct. The elements of a collection share one.
    has_fields: bool,
}

impl<'a, T> Traced<'a, T> {
    /// Wraps another object for the same place, and returns the one that was wrapped so far.
    fn replace<U>(self, inner: U) -> (T, Traced<'a, U>) {
        (self.inner, Traced { inner, schema: self.schema, place: self.place, has_fields: self.has_fields })
    }

    fn note_leaf(&mut self, shape: Shape, name: &'static str) {
        self.schema.note(self.place, &Key { shape, variant: None, name: name.into() }, &[]);
    }

    /// Notes the type that a visitor builds, and wraps that visitor so that it fills the type's members.
    fn enter<'de, V: Visitor<'de>>(
        mut self,
        shape: Shape,
        variant: Option<usize>,
        names: &[&'static str],
        visitor: V,
    ) -> (T, Traced<'a, V>) {
        // A type with a single field is encoded like that field, so it stays in the place.
        if matches!(shape, Shape::Tuple(1) | Shape::Struct(1)) {
            self.has_fields = false;
            return self.replace(visitor);
        }

        let key = Key { shape, variant, name: type_name::<V::Value>().into() };
        self.place = Place { owner: self.schema.note(self.place, &key, names), member: 0 };
        self.has_fields = matches!(shape, Shape::Tuple(_) | Shape::Struct(_));
        self.replace(visitor)
    }

    /// Bytes are encoded like a sequence of `u8`.
    fn note_bytes(&mut self) {
        let key = Key { shape: Shape::Sequence, variant: None, name: "bytes".into() };
        self.place = Place { owner: self.schema.note(self.place, &key, &[]), member: 0 };
        self.note_leaf(Shape::U8, "u8");
    }
}

macro_rules! leaves {
    ($($method:ident: $shape:ident $name:literal),* $(,)?) => {$(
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

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(visitor)
    }

    fn deserialize_bytes<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
        self.note_bytes();
        self.inner.deserialize_bytes(visitor)
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
        self.note_bytes();
        self.inner.deserialize_byte_buf(visitor)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Option, None, &[], visitor);
        decoder.deserialize_option(visitor)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Sequence, None, &[], visitor);
        decoder.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Map, None, &[], visitor);
        decoder.deserialize_map(visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Tuple(fields), None, &[], visitor);
        decoder.deserialize_tuple(fields, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: usize,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.deserialize_tuple(fields, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let (decoder, visitor) = self.enter(Shape::Struct(fields.len()), None, fields, visitor);
        decoder.deserialize_struct(name, fields, visitor)
    }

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

    fn visit_none<E: Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }

    fn visit_some<D: Deserializer<'de>>(self, decoder: D) -> Result<V::Value, D::Error> {
        let (visitor, decoder) = self.replace(decoder);
        visitor.visit_some(decoder)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        let (visitor, elements) = self.replace(elements);
        visitor.visit_seq(elements)
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        let (visitor, entries) = self.replace(entries);
        visitor.visit_map(entries)
    }

    fn visit_enum<A: EnumAccess<'de>>(self, variant: A) -> Result<V::Value, A::Error> {
        let (visitor, variant) = self.replace(variant);
        visitor.visit_enum(variant)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Traced<'_, S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, decoder: D) -> Result<S::Value, D::Error> {
        if self.has_fields {
            self.schema.name(self.place, type_name::<S::Value>().into());
        }
        let (seed, decoder) = self.replace(decoder);
        seed.deserialize(decoder)
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let Self { inner, schema, place, has_fields } = self;
        let element =
            inner.next_element_seed(Traced { inner: seed, schema, place: *place, has_fields: *has_fields });
        place.member += usize::from(*has_fields);
        element
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

/// The keys are member 0 of a map, and the values member 1.
impl<'de, A: MapAccess<'de>> MapAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let place = Place { member: 0, ..self.place };
        self.inner.next_key_seed(Traced { inner: seed, schema: self.schema, place, has_fields: false })
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        let place = Place { member: 1, ..self.place };
        self.inner.next_value_seed(Traced { inner: seed, schema: self.schema, place, has_fields: false })
    }

    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'a, 'de, A: EnumAccess<'de>> EnumAccess<'de> for Traced<'a, A> {
    type Error = A::Error;
    type Variant = Traced<'a, A::Variant>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let Self { inner, schema, place, has_fields } = self;
        let (index, content) = inner.variant::<u32>()?;
        let variant = seed.deserialize(IntoDeserializer::<A::Error>::into_deserializer(index))?;

        // With `serde(other)`, any index is valid, and stands for the last variant.
        let last = schema.types[place.owner.0].members.len().saturating_sub(1);
        let place = Place { member: last.min(index as usize), ..place };
        Ok((variant, Traced { inner: content, schema, place, has_fields }))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Traced<'_, A> {
    type Error = A::Error;

    fn unit_variant(mut self) -> Result<(), A::Error> {
        self.note_leaf(Shape::Unit, "()");
        self.inner.unit_variant()
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        let (content, seed) = self.replace(seed);
        content.newtype_variant_seed(seed)
    }

    fn tuple_variant<V: Visitor<'de>>(self, fields: usize, visitor: V) -> Result<V::Value, A::Error> {
        let variant = Some(self.place.member);
        let (content, visitor) = self.enter(Shape::Tuple(fields), variant, &[], visitor);
        content.tuple_variant(fields, visitor)
    }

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
