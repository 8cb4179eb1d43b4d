//! Rule 6: a server whose disk replaces a lost one votes only above the terms of all others.
//!
//! A lost vote matters only if a peer has asked for it, or has voted for the lost server. Either peer has stored that term.

use super::{Config, Disagreement, Disk, Leadership, Message, Output, Phase, Rules, Settings};
use crate::machine::Machine;
use crate::node::{NodeId, NodeSet};
use crate::outbox::Outbox;
use crate::raft::{Election, Term};

impl<R: Rules> Leadership<R> {
    /// The voters whose terms a [new disk](super#replace-a-disk) still needs. It is empty unless this server is recovering.
    pub fn awaited(&self) -> NodeSet {
        let Phase::Recovering(replied, _) = self.phase else { return NodeSet::EMPTY };
        self.peers().iter().filter(|peer| !replied.contains(*peer)).collect()
    }

    /// A server that is recovering itself has forgotten its term, so it must not answer.
    pub(super) fn help_recover(&self, peer: NodeId, generation: u32, out: &mut Outbox<Self>) {
        if self.phase == Phase::Running {
            let settings = self.config.settings;
            out.send(peer, Message::RecoverReply { generation, settings, term: self.election.term() });
        }
    }

    /// Nothing is stored until all have replied, so a crash only starts the recovery again.
    pub(super) fn recover(
        &mut self,
        node: NodeId,
        asked_by: u32,
        theirs: Settings,
        term: Term,
        out: &mut Outbox<Self>,
    ) {
        let Phase::Recovering(replied, latest) = self.phase else { return };
        let Config { settings: ours, generation, rules, .. } = self.config;
        if !rules.reply_counts(asked_by, generation) {
            return;
        }
        if !rules.agrees(ours, theirs) {
            return out.output(Output::Refused(Disagreement { node, ours, theirs }));
        }
        let replied = replied.with(node);
        let latest = latest.max(term);
        self.phase = Phase::Recovering(replied, latest);
        if rules.is_recovered(replied, self.peers()) {
            let ballot = rules.recovered_ballot(latest, self.election.id());
            self.disk.record(Disk { ballot, settings: Some(ours), is_bootstrapped: true }, out);
            self.election = Election::restart(self.config.election, ballot, &mut Outbox::new());
            self.take_part(out);
        }
    }
}
