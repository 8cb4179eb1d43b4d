//! A command that consists of bytes, and is cheap to clone.

use alloc::sync::Arc;
use core::fmt;
use core::ops::Deref;

use crate::raft::entry::Command;

/// The bytes of a command. Up to 24 bytes are stored in place, and more in an `Arc<[u8]>`.
///
/// A command is cloned for each log and each message, and an `Arc` counts every clone and drop with an atomic
/// instruction. A short payload needs neither these nor an allocation. If all your commands are longer, use
/// `Arc<[u8]>`, which is smaller. Both have the same serialised form.
///
/// ```
/// let command = althing::raft::Payload::from("incr visits".as_bytes());
/// assert!(command.starts_with(b"incr"));
/// ```
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Payload(Stored);

/// With its length and its tag, a short payload takes 32 bytes.
const SHORT: usize = 24;

/// The same bytes are always stored in the same way, so `Eq` and `Hash` can be derived.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Stored {
    /// `len <= SHORT`, and `bytes[len..]` are zeros. With a `u8` for the length, the bytes would be copied in odd
    /// pieces, which takes more than twice as long.
    Short { len: u32, bytes: [u8; SHORT] },
    /// More than `SHORT` bytes.
    Long(Arc<[u8]>),
}

impl From<&[u8]> for Payload {
    #[inline]
    fn from(command: &[u8]) -> Self {
        if command.len() > SHORT {
            return Self(Stored::Long(command.into()));
        }
        let mut bytes = [0; SHORT];
        bytes[..command.len()].copy_from_slice(command);
        Self(Stored::Short { len: command.len() as u32, bytes })
    }
}

impl Deref for Payload {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Stored::Short { len, bytes } => &bytes[..*len as usize],
            Stored::Long(bytes) => bytes,
        }
    }
}

impl AsRef<[u8]> for Payload {
    #[inline]
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Command for Payload {
    #[inline]
    fn bytes(&self) -> u64 {
        self.len() as u64
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_ref().fmt(f)
    }
}

#[cfg(feature = "serde")]
impl serde::Serialize for Payload {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.as_ref().serialize(serializer)
    }
}

#[cfg(feature = "serde")]
impl<'de> serde::Deserialize<'de> for Payload {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        alloc::vec::Vec::<u8>::deserialize(deserializer).map(|bytes| bytes.as_slice().into())
    }
}
