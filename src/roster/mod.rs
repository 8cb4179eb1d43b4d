//! Decides which data folder speaks for each voter, so that a lost folder can be replaced while the other voters run.
//!
//! The host of a `raft::leadership::Leadership` keeps a [`Roster`]; `althing_host::election` does that for you. Two voters show
//! each other their rosters when they connect.
//!
//! 1. **A voter admits one folder for each peer.** Only a new folder of a higher generation takes its place.
//! 2. **A new folder admits nobody until all other voters show the same roster, which names it.** Then it adopts that roster.
//!
//! Without the second rule, a retired folder could help a new one to recover (Michael et al., DISC 2017):
//!
//! ```text
//! w1 replaces w0.   v0 is lost.   w0 returns, and v1 takes it for w.
//! {u, w1} and {v1, w0} both elect a leader.
//! ```
//!
//! Only a third voter can expose `w0`, so a replacement needs at least three. The model `voter-replacement` checks this type.

mod rules;

use alloc::collections::BTreeMap;

use crate::node::{NodeId, NodeSet};

#[doc(hidden)]
pub use rules::{Published, Rules};

/// The folders that one voter knows, including its own. See the [module](self).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Roster<R = Published> {
    node: NodeId,
    voters: NodeSet,
    known: BTreeMap<NodeId, Folder>,
    /// The latest roster that a new folder was shown, and who has shown it. A crash may lose this.
    proposal: Option<(BTreeMap<NodeId, Folder>, NodeSet)>,
    rules: R,
}

/// The identity of a data folder.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Folder {
    /// A random number, which no other folder has.
    pub id: u64,
    /// 0 for a voter's first folder. The operator gives each replacement a higher one.
    pub generation: u32,
}

/// What a host does with a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Verdict {
    /// Use it for as long as the roster [admits](Roster::admits) the peer's folder.
    Admitted,
    /// Don't use it yet. The peer must answer at its address, or this folder still [waits](Roster::awaited).
    Pending,
    /// Close it.
    Refused,
    /// Stop this voter, because the peer knows it with this other folder.
    Displaced(Folder),
}

impl Folder {
    /// The folder with this id and generation.
    pub const fn new(id: u64, generation: u32) -> Self {
        Self { id, generation }
    }
}

impl Roster {
    /// The roster of voter `node`. `known` is what it has [stored](Self::known), which at first is only its own folder.
    pub fn new(node: NodeId, voters: NodeSet, known: BTreeMap<NodeId, Folder>) -> Self {
        Self { node, voters, known, proposal: None, rules: Published }
    }

    /// Replaces the rules, for mutants.
    #[doc(hidden)]
    pub fn with_rules<R: Rules>(self, rules: R) -> Roster<R> {
        let Self { node, voters, known, proposal, rules: _ } = self;
        Roster { node, voters, known, proposal, rules }
    }
}

impl<R: Rules> Roster<R> {
    /// The state to store. Make each change durable before you use the roster again.
    pub fn known(&self) -> &BTreeMap<NodeId, Folder> {
        &self.known
    }

    /// What to send to this peer in a handshake.
    pub fn show(&self, peer: NodeId) -> BTreeMap<NodeId, Folder> {
        self.voters.with(peer).iter().filter_map(|node| Some((node, *self.known.get(&node)?))).collect()
    }

    /// Whether a message may go to this folder or come from it. Ask at the delivery of each message.
    pub fn admits(&self, peer: NodeId, folder: Folder) -> bool {
        self.known.get(&peer).is_some_and(|known| self.rules.is_current(folder, *known))
    }

    /// The voters that this one has neither admitted nor counted towards rule 2.
    pub fn awaited(&self) -> NodeSet {
        let agreed = self.proposal.as_ref().map_or(NodeSet::EMPTY, |(_, agreed)| *agreed);
        self.voters
            .iter()
            .filter(|voter| !self.known.contains_key(voter) && !agreed.contains(*voter))
            .collect()
    }

    /// Judges what a peer has [shown](Self::show). `has_dialled` says that this voter has called the peer's configured address.
    pub fn meet(&mut self, peer: NodeId, theirs: &BTreeMap<NodeId, Folder>, has_dialled: bool) -> Verdict {
        let (Some(&own), Some(&folder)) = (self.known.get(&self.node), theirs.get(&peer)) else {
            return Verdict::Refused;
        };
        let rules = self.rules;
        let known = self.known.get(&peer).copied();
        let rival = theirs.get(&self.node).copied().filter(|it| *it != own && !rules.supersedes(own, *it));
        if !self.voters.contains(peer) {
            // A stranger's messages count for nothing, but an answer tells it of its mistake.
            let is_plain = own.generation == 0 && folder.generation == 0 && rival.is_none();
            let is_first = is_plain && *self.known.entry(peer).or_insert(folder) == folder;
            return if is_first { Verdict::Admitted } else { Verdict::Refused };
        }
        // This comes first, or a leftover of an earlier group with the same name could stop this voter.
        if known.is_some_and(|it| it != folder && !(rules.supersedes(folder, it) && rules.is_new(theirs))) {
            return Verdict::Refused;
        }
        match rival {
            Some(rival) if rules.believes(has_dialled) => Verdict::Displaced(rival),
            Some(_) => Verdict::Refused,
            None if known == Some(folder) => Verdict::Admitted,
            None if !rules.believes(has_dialled) => Verdict::Pending,
            None if known.is_none() && own.generation > 0 => self.count(peer, theirs, own),
            None => {
                self.known.insert(peer, folder);
                Verdict::Admitted
            }
        }
    }

    /// Rule 2.
    fn count(&mut self, peer: NodeId, theirs: &BTreeMap<NodeId, Folder>, own: Folder) -> Verdict {
        let rules = self.rules;
        let is_complete = theirs.keys().copied().eq(self.voters);
        if !is_complete || !rules.is_welcome(theirs.get(&self.node).copied(), own) {
            return Verdict::Pending;
        }
        let earlier = self.proposal.take().filter(|(proposal, _)| rules.rosters_agree(proposal, theirs));
        let agreed = earlier.map_or(NodeSet::EMPTY, |(_, agreed)| agreed).with(peer);
        if !rules.is_unanimous(agreed, self.voters.without(self.node)) {
            self.proposal = Some((theirs.clone(), agreed));
            return Verdict::Pending;
        }
        for (voter, folder) in theirs {
            self.known.entry(*voter).or_insert(*folder);
        }
        Verdict::Admitted
    }
}
