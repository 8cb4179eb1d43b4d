//! Refuses a peer that could misread this node's writes, requests or answers.
//!
//! After the greeting, the listener and then the dialler send a [`Summary`]. If their hashes differ, each then sends the
//! description of its types, after its length in 4 bytes. Both sides reach the same verdict, so the verdict is not sent.

use std::collections::BTreeMap;
use std::io;
use std::sync::Mutex;
use std::time::Duration;

use althing::NodeId;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;
use twox_hash::XxHash3_64;

use super::MAX_MESSAGE;
use super::decode::decode;
use super::dial::REFUSED_PAUSE;
use super::handshake::{self, Failure, printable};
use super::sockets::Stream;
use crate::schema::Schema;

const SUMMARY: [u8; 8] = *b"althing=";
/// A refusal is forgotten after this time. A peer that still runs renews it with each attempt to connect.
const REFUSAL_LIFETIME: Duration = REFUSED_PAUSE.saturating_mul(2);

/// The versions of a node's data.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Versions {
    pub(crate) current: u32,
    /// The oldest version whose writes, requests and answers mean the same: `oldest_peer <= current`.
    pub(crate) oldest_peer: u32,
    /// The label of its snapshots. A replica takes no snapshot with another label.
    pub(crate) snapshots: u32,
}

#[derive(Serialize, Deserialize)]
struct Summary {
    versions: Versions,
    /// The hash of the description of the types.
    hash: u64,
}

#[derive(Clone, Copy)]
pub(super) enum Side {
    Listener,
    Dialler,
}

/// What a node demands of its peers' programs, and whom it has refused lately.
pub(crate) struct Compatibility {
    node: NodeId,
    summary: Summary,
    types: Schema,
    /// For peers that exchange no snapshots with this node, and so may have another type of state.
    types_without_state: Schema,
    description: Vec<u8>,
    refusals: Mutex<BTreeMap<NodeId, (Instant, String)>>,
}

impl Compatibility {
    pub(crate) fn new(node: NodeId, versions: Versions, types: Schema, types_without_state: Schema) -> Self {
        // A schema has only numbers, strings and lists, which `postcard` can always encode.
        let description = postcard::to_vec(&types).unwrap_or_default();
        let summary = Summary { versions, hash: XxHash3_64::oneshot(&description) };
        Self { node, summary, types, types_without_state, description, refusals: Mutex::default() }
    }

    /// The running peers that this node refuses, each with the reason.
    pub(crate) fn refusals(&self) -> BTreeMap<NodeId, String> {
        let refusals = crate::lock(&self.refusals);
        let recent = refusals.iter().filter(|(_, (time, _))| time.elapsed() < REFUSAL_LIFETIME);
        recent.map(|(peer, (_, reason))| (*peer, reason.clone())).collect()
    }

    pub(super) async fn check(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        side: Side,
    ) -> Result<(), Failure> {
        let theirs = self.swap_summaries(stream, side).await?;
        let reason = match self.judge_versions(peer, theirs.versions) {
            None if theirs.hash != self.summary.hash => {
                let types = self.swap_types(stream, side).await?;
                self.judge_types(peer, theirs.versions, &types)
            }
            reason => reason,
        };

        let mut refusals = crate::lock(&self.refusals);
        let Some(reason) = reason else {
            refusals.remove(&peer);
            return Ok(());
        };
        refusals.insert(peer, (Instant::now(), reason.clone()));
        Err(Failure::Incompatible(reason))
    }

    fn judge_versions(&self, peer: NodeId, theirs: Versions) -> Option<String> {
        let ours = self.summary.versions;
        if ours.oldest_peer <= theirs.current && theirs.oldest_peer <= ours.current {
            return None;
        }
        Some(format!(
            "server {} has version {} of the data, and server {} has version {}. No migration declares their writes, requests \
             and answers unchanged, so they refuse each other. Upgrade the older server",
            self.node.get(),
            ours.current,
            peer.get(),
            theirs.current
        ))
    }

    fn judge_types(&self, peer: NodeId, theirs: Versions, types: &Schema) -> Option<String> {
        let exchange_snapshots = theirs.snapshots == self.summary.versions.snapshots;
        let ours = if exchange_snapshots { &self.types } else { &self.types_without_state };
        let difference = printable(&ours.difference_from(types)?);
        Some(format!(
            "server {} has other types than server {}, so they refuse each other: {difference}. Undo this change, or give it a \
             new version of the data, whose migration converts it",
            self.node.get(),
            peer.get()
        ))
    }

    async fn swap_summaries(&self, stream: &mut impl Stream, side: Side) -> Result<Summary, Failure> {
        match side {
            Side::Listener => {
                handshake::write(stream, SUMMARY, &self.summary).await?;
                handshake::read(stream, SUMMARY).await
            }
            Side::Dialler => {
                let theirs = handshake::read(stream, SUMMARY).await?;
                handshake::write(stream, SUMMARY, &self.summary).await?;
                Ok(theirs)
            }
        }
    }

    /// The sides take turns, because two long descriptions could fill the connection in both directions.
    async fn swap_types(&self, stream: &mut impl Stream, side: Side) -> Result<Schema, Failure> {
        match side {
            Side::Listener => {
                self.write_types(stream).await?;
                read_types(stream).await
            }
            Side::Dialler => {
                let theirs = read_types(stream).await?;
                self.write_types(stream).await?;
                Ok(theirs)
            }
        }
    }

    async fn write_types(&self, stream: &mut impl Stream) -> io::Result<()> {
        let length = u32::try_from(self.description.len()).map_err(io::Error::other)?;
        stream.write_all(&[&length.to_le_bytes(), &self.description[..]].concat()).await?;
        stream.flush().await
    }
}

async fn read_types(stream: &mut impl Stream) -> Result<Schema, Failure> {
    let length = stream.read_u32_le().await?;
    if length as usize > MAX_MESSAGE {
        return Err(Failure::NotANode);
    }

    let mut description = Vec::new();
    stream.take(length.into()).read_to_end(&mut description).await?;
    decode(&description).map_err(|_| Failure::NotANode)
}
