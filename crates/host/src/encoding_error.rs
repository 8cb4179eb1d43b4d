//! The errors of `postcard`, in words and without its types, so that its next release breaks no user's program.

use postcard::{DecodeError, DeserializerError, SerializerError};

/// Why a value cannot be encoded, or why bytes cannot be decoded. Only its text tells the cause.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct EncodingError(&'static str);

impl EncodingError {
    pub(crate) const TRAILING_BYTES: Self = Self("more bytes follow the value");

    pub(crate) fn of_encoder<Push, Finalize>(error: SerializerError<Push, Finalize>) -> Self {
        Self(match error {
            SerializerError::SeqLengthUnknown => "the length of a list or a map is not known in advance",
            SerializerError::Custom(_) => "the type's `Serialize` has returned an error",
            _ => "the encoder has failed",
        })
    }

    pub(crate) fn of_decoder<Pop, Finalize>(error: DeserializerError<Pop, Finalize>) -> Self {
        Self(match error {
            DeserializerError::Decode(DecodeError::Pop(_)) => "the bytes end before the value does",
            DeserializerError::Decode(DecodeError::BadVarint) => "an integer is too large for its type",
            DeserializerError::Decode(DecodeError::BadBool) => "a `bool` is neither 0 nor 1",
            DeserializerError::Decode(DecodeError::BadOption) => "an `Option` is neither `None` nor `Some`",
            DeserializerError::Decode(DecodeError::BadUtf8 | DecodeError::BadChar) => {
                "a string or a `char` is invalid"
            }
            DeserializerError::UnsupportedDeserAny
            | DeserializerError::UnsupportedDeserIdent
            | DeserializerError::UnsupportedDeserIgnoredAny => "the type needs a self-describing format",
            DeserializerError::Custom(_) => "the type refuses the value, for example as an unknown variant",
            _ => "the decoder has failed",
        })
    }
}
