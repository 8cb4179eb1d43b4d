//! Shows keys and values as text where people may read them, as in recordings. Elsewhere they stay bytes.

use bytes::Bytes;
use imbl::OrdMap;
use serde::de::{Deserialize, Deserializer, Error};
use serde::ser::{Serialize, Serializer};

/// What text begins with that stands for bytes, as in PostgreSQL: `\x00ff`.
const HEX: &str = "\\x";

/// Bytes, or a collection of them.
pub trait Readable: Sized {
    type Text;

    fn to_text(&self) -> Self::Text;

    /// # Errors
    /// If the text has a wrong digit.
    fn from_text(text: Self::Text) -> Result<Self, String>;
}

pub fn serialize<T, S>(value: &T, serializer: S) -> Result<S::Ok, S::Error>
where
    T: Readable<Text: Serialize> + Serialize,
    S: Serializer,
{
    match serializer.is_human_readable() {
        true => value.to_text().serialize(serializer),
        false => value.serialize(serializer),
    }
}

pub fn deserialize<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: Readable<Text: Deserialize<'de>> + Deserialize<'de>,
    D: Deserializer<'de>,
{
    match deserializer.is_human_readable() {
        true => T::from_text(T::Text::deserialize(deserializer)?).map_err(D::Error::custom),
        false => T::deserialize(deserializer),
    }
}

impl Readable for Bytes {
    type Text = String;

    fn to_text(&self) -> String {
        match str::from_utf8(self) {
            Ok(text) if !text.starts_with(HEX) => text.to_owned(),
            _ => format!("{HEX}{}", hex::encode(self)),
        }
    }

    fn from_text(text: String) -> Result<Self, String> {
        let Some(digits) = text.strip_prefix(HEX) else { return Ok(text.into()) };
        hex::decode(digits).map(Self::from).map_err(|_| format!("{text} is not hexadecimal"))
    }
}

impl Readable for Vec<Bytes> {
    type Text = Vec<String>;

    fn to_text(&self) -> Vec<String> {
        self.iter().map(Readable::to_text).collect()
    }

    fn from_text(text: Vec<String>) -> Result<Self, String> {
        text.into_iter().map(Bytes::from_text).collect()
    }
}

impl Readable for OrdMap<Bytes, Bytes> {
    type Text = Vec<(String, String)>;

    fn to_text(&self) -> Vec<(String, String)> {
        self.iter().map(|(key, value)| (key.to_text(), value.to_text())).collect()
    }

    fn from_text(text: Vec<(String, String)>) -> Result<Self, String> {
        text.into_iter().map(|(key, value)| Ok((Bytes::from_text(key)?, Bytes::from_text(value)?))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_bytes_survive_as_text() {
        for (bytes, text) in [
            (&b"K\xc3\xb6nig"[..], "König"),
            (b"\x00\xff", "\\x00ff"),
            (b"\\x41", "\\x5c783431"),
            (b"", ""),
            (b"\\", "\\"),
        ] {
            let bytes = Bytes::from_static(bytes);
            assert_eq!(bytes.to_text(), text);
            assert_eq!(Bytes::from_text(text.into()), Ok(bytes));
        }
        assert!(Bytes::from_text("\\xzz".into()).is_err());
    }
}
