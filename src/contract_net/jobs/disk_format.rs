//! The encoding of [`Jobs`], which also reads the earlier versions. It works with any serde format, even when nested in
//! another type.
//!
//! Formats such as postcard store neither names nor the number of fields. So the highest bit of `submitted` says whether the
//! extension follows, and the second bit whether delays follow. Both are always written, but stored disks can lack either.
//! A later field can use the next bit.

use alloc::collections::BTreeMap;
use core::fmt;
use core::time::Duration;

use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::ser::SerializeStruct;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Text;
use super::disk::{Attempt, Extension, Job, Jobs};
use crate::contract_net::TaskId;

const HAS_EXTENSION: u64 = 1 << 63;
const HAS_DELAYS: u64 = 1 << 62;
const FIELDS: &[&str] =
    &["by_key", "attempts", "latest_attempt", "submitted", "extension", "delays", "bytes"];

#[derive(Deserialize)]
struct Image {
    by_key: BTreeMap<Text, Job>,
    attempts: BTreeMap<TaskId, Attempt>,
    latest_attempt: TaskId,
    submitted: u64,
    #[serde(default)]
    extension: Extension,
    #[serde(default)]
    delays: BTreeMap<Text, Duration>,
    bytes: u64,
}

impl Serialize for Jobs {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Jobs", FIELDS.len())?;
        fields.serialize_field("by_key", &self.by_key)?;
        fields.serialize_field("attempts", &self.attempts)?;
        fields.serialize_field("latest_attempt", &self.latest_attempt)?;
        fields.serialize_field("submitted", &(self.submitted | HAS_EXTENSION | HAS_DELAYS))?;
        fields.serialize_field("extension", &self.extension)?;
        fields.serialize_field("delays", &self.delays)?;
        fields.serialize_field("bytes", &self.bytes)?;
        fields.end()
    }
}

impl<'de> Deserialize<'de> for Jobs {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Image { by_key, attempts, latest_attempt, submitted, extension, delays, bytes } =
            deserializer.deserialize_struct("Jobs", FIELDS, Reader)?;
        let index = attempts.iter().map(|(id, attempt)| (attempt.key.clone(), *id)).collect();
        let submitted = submitted & !(HAS_EXTENSION | HAS_DELAYS);
        Ok(Self { by_key, attempts, latest_attempt, submitted, extension, delays, bytes, index })
    }
}

struct Reader;

impl<'de> Visitor<'de> for Reader {
    type Value = Image;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the jobs of a manager")
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Image, A::Error> {
        Image::deserialize(MapAccessDeserializer::new(fields))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<Image, A::Error> {
        let by_key = next(&mut fields, "by_key")?;
        let attempts = next(&mut fields, "attempts")?;
        let latest_attempt = next(&mut fields, "latest_attempt")?;
        let submitted: u64 = next(&mut fields, "submitted")?;
        let has_extension = submitted & HAS_EXTENSION != 0;
        let extension = if has_extension { next(&mut fields, "extension")? } else { Extension::default() };
        let has_delays = submitted & HAS_DELAYS != 0;
        let delays = if has_delays { next(&mut fields, "delays")? } else { BTreeMap::new() };
        let bytes = next(&mut fields, "bytes")?;
        Ok(Image { by_key, attempts, latest_attempt, submitted, extension, delays, bytes })
    }
}

fn next<'de, A: SeqAccess<'de>, T: Deserialize<'de>>(
    fields: &mut A,
    name: &'static str,
) -> Result<T, A::Error> {
    fields.next_element()?.ok_or_else(|| de::Error::missing_field(name))
}
