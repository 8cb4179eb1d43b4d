//! Tasks and results are JSON, so that the attributes of serde work, and types can gain fields.

use std::sync::Arc;

use serde_json::Value;

use super::integer_keys::IntegerKeys;
use crate::round_trip::Portable;

const MAX_PAYLOAD_BYTES: usize = 1 << 20;

/// What a contractor delivers: the work's result, or why there can be none.
pub(super) type Outcome<R> = Result<R, String>;

pub(super) fn encode<T: Portable + PartialEq>(what: &str, value: &T) -> Result<Arc<str>, String> {
    let json = serde_json::to_string(value)
        .map_err(|error| format!("the {what} cannot be written as JSON: {error}"))?;
    if json.len() > MAX_PAYLOAD_BYTES {
        return Err(format!(
            "the {what} has {} bytes as JSON, but {MAX_PAYLOAD_BYTES} are allowed",
            json.len()
        ));
    }
    match decode::<T>(&json) {
        Ok(read) if read == *value => Ok(json.into()),
        Ok(_) => Err(format!(
            "the {what} would not be the same when it is read back from JSON. Look for `serde(skip)`, `Some(None)`, `untagged` \
             variants that look alike, or a number that is not finite"
        )),
        Err(error) => Err(format!("the {what} cannot be read back from its JSON: {error}{}", hint(&error))),
    }
}

fn hint(error: &serde_json::Error) -> &'static str {
    match error.to_string() {
        text if text.starts_with("invalid type: null") => ". A number that is not finite is written as null",
        text if text.starts_with("invalid type: string") || text.starts_with("invalid type: integer") => {
            ". Under `flatten`, `tag` or `untagged`, maps need string or integer keys. If one has integers, the others cannot \
             have strings such as \"7\""
        }
        _ => "",
    }
}

pub(super) fn decode<T: Portable>(json: &str) -> serde_json::Result<T> {
    serde_json::from_str(json).or_else(|error| {
        // If this fails, too, its error is the better one: the first may only be about a valid integer key.
        let stored: Value = serde_json::from_str(json)?;
        let read = T::deserialize(IntegerKeys(&stored))?;
        // Parsing keys as integers is a guess, so the value must serialise to the same JSON.
        let again: Value = serde_json::from_str(&serde_json::to_string(&read)?)?;
        if again == stored { Ok(read) } else { Err(error) }
    })
}

/// Decodes what a contractor has delivered.
pub(super) fn decode_outcome<R: Portable>(json: &str) -> Outcome<R> {
    decode(json).unwrap_or_else(|error| Err(format!("its result has another type: {error}")))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Serialize};

    use super::*;

    #[derive(PartialEq, Debug, Serialize, Deserialize)]
    struct Flat<T> {
        name: Option<f32>,
        #[serde(flatten)]
        rest: T,
    }

    #[derive(PartialEq, Debug, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Tagged {
        Counts { counts: BTreeMap<i64, Tree> },
    }

    #[derive(PartialEq, Debug, Serialize, Deserialize)]
    enum Tree {
        Leaf,
        Pair(Option<Box<Tree>>, Vec<Tree>),
        Flat(Flat<BTreeMap<u64, Tree>>),
        Nested { flat: Flat<Tagged> },
        Named(BTreeMap<String, Tree>),
    }

    fn flat<T>(rest: T) -> Flat<T> {
        Flat { name: Some(0.1), rest }
    }

    fn tree(random: &mut fastrand::Rng) -> Tree {
        match random.u8(..7) {
            0 => Tree::Pair(random.bool().then(|| tree(random).into()), vec![tree(random)]),
            1 => Tree::Flat(flat([(random.u64(..), tree(random))].into())),
            2 => Tree::Nested {
                flat: flat(Tagged::Counts { counts: [(random.i64(..), tree(random))].into() }),
            },
            3 => Tree::Named([(["007", "+1", "-0", "a"][random.usize(..4)].into(), tree(random))].into()),
            _ => Tree::Leaf,
        }
    }

    #[test]
    fn integer_keys_come_back_under_any_attribute() {
        for seed in 0..500 {
            let value = (tree(&mut fastrand::Rng::with_seed(seed)), BTreeMap::from([("1".to_string(), ())]));
            let json = encode("result", &value).unwrap();
            assert_eq!(decode::<Outcome<_>>(&format!("{{\"Ok\":{json}}}")).unwrap(), Ok(value));
        }
    }

    #[test]
    fn a_key_is_never_taken_for_the_position_of_a_field() {
        #[derive(Serialize, Deserialize)]
        #[serde(untagged)]
        enum Untagged {
            One { field: u8 },
        }
        assert!(decode::<Untagged>(r#"{"0":7}"#).is_err());
    }

    #[test]
    fn each_error_names_its_own_cause() {
        for (error, cause) in [
            (encode("result", &flat(BTreeMap::from([(true, 1)]))), "Under `flatten`"),
            (encode("result", &flat(BTreeMap::from([(-3, f64::NAN)]))), "not finite"),
            (
                encode(
                    "result",
                    &(flat(BTreeMap::from([(-3, 1)])), flat(BTreeMap::from([("8".to_string(), 1)]))),
                ),
                "`8`",
            ),
            (encode("result", &f64::NAN), "not finite"),
            (encode("result", &BTreeMap::from([((1, 2), 3)])), "key must be a string"),
        ] {
            let error = error.unwrap_err();
            assert!(error.contains(cause) && !error.contains("skip"), "{error}");
        }
        assert!(encode("result", &Some(None::<u8>)).unwrap_err().contains("Some(None)"));
    }
}
