use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use althing::NodeId;

use crate::EncodingError;
use crate::round_trip::LIKELY_CAUSE;

/// Why a network cannot start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// Other machines could connect, and nothing is encrypted.
    #[error(
        "{0} can be reached from other machines, and without certificates connections are not encrypted: \
         use certificates, listen on 127.0.0.1, or allow it"
    )]
    NotLoopback(SocketAddr),
    /// Another program, or another node, listens there.
    #[error("{0} is in use by another program")]
    InUse(SocketAddr),
    /// The system refuses to listen there.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// Where.
        address: SocketAddr,
        /// The system's answer.
        source: io::Error,
    },
    /// The other nodes would refuse the certificate, or it cannot be used at all.
    #[error("{}: {problem}", file.display())]
    Certificate {
        /// The file that has to be replaced.
        file: PathBuf,
        /// What is wrong with it.
        problem: String,
    },
    /// Certificates need cryptography, and the program has not chosen any.
    #[error(
        "certificates need cryptography: turn on the feature `certificates` of `althing-host`, or call \
         `CryptoProvider::install_default` of `rustls` first"
    )]
    NoCryptography,
    /// The name of a cluster can have up to 200 bytes.
    #[error("the cluster's name has {0} bytes, but 200 are allowed")]
    LongName(usize),
}

/// Why a message cannot be sent at all. Trying again does not help, unless the receiver becomes a peer first.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SendError {
    /// The network has no address for this node.
    #[error("{0} is not a peer")]
    NotAPeer(NodeId),
    /// The message is longer than [`MAX_MESSAGE`](super::MAX_MESSAGE).
    #[error("the message has more than {} MiB", super::MAX_MESSAGE >> 20)]
    TooLarge,
    /// `postcard` cannot encode the message.
    #[error("the message cannot be encoded: {0}. {LIKELY_CAUSE}")]
    Encode(EncodingError),
    /// The receiver would refuse the message, or read another one. It may be nested too deeply, or its type may use an
    /// attribute of serde that `postcard` does not support, such as `skip_serializing_if`.
    #[error("the receiver could not read the message. {LIKELY_CAUSE}")]
    NotReversible,
}
