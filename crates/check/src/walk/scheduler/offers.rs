//! The timers and inputs that the nodes of a run offer. A node is asked only when a draw needs it, and again after it has changed.

use althing::node::{NodeId, NodeSet};
use rustc_hash::FxHashMap;

use crate::base::dice::{Dice, mix};
use crate::base::signature::Signature;
use crate::faults::network::MAX_NODES;
use crate::space::behaviour::Source;
use crate::space::live::{Alarm, LiveRun};

const SOURCES: usize = Source::Overdue as usize + 1;

#[derive(Clone, Copy)]
pub(super) struct Offer {
    pub(super) stimulus: u32,
    pub(super) source: Source,
    pub(super) node: NodeId,
    pub(super) signature: Signature,
    pub(super) has_deadline: bool,
    /// It takes part in one of 2^`backoff` draws.
    backoff: u8,
}

#[derive(Default)]
pub(super) struct Offers {
    /// By node and source, with the version of the node. No node has version 0.
    lists: [[(u32, Vec<Offer>); SOURCES]; MAX_NODES],
    stimuli: Vec<u32>,
    /// [`Offer::backoff`], by stimulus.
    backoffs: FxHashMap<u32, u8>,
}

impl Offers {
    /// Draws a shape first, and then an offer of that shape: a timer that runs on every node must not drown one that runs
    /// only on the leader. Each offer has a rank of its own, so the draw hardly depends on what else is on offer.
    pub(super) fn draw(
        &mut self,
        run: &LiveRun<'_>,
        (nodes, sources): (NodeSet, &[Source]),
        admits: impl Fn(&Offer, u64) -> bool,
        dice: &mut Dice,
    ) -> Result<Option<Offer>, Alarm> {
        let [of_shapes, of_admission] = [dice.bits(), dice.bits()];
        let mut best: Option<(_, Offer)> = None;
        for node in nodes {
            for source in sources {
                for offer in self.list(run, node, *source)? {
                    let Signature { shape, contents } = offer.signature;
                    if !admits(offer, of_admission) || !run.can_pay(offer.stimulus, *source) {
                        continue;
                    }
                    let place = u64::from(contents) << 8 | u64::from(node.get());
                    let rank = (mix(of_shapes, shape.into()), mix(of_admission, place));
                    if rank.1.trailing_zeros() >= offer.backoff.into()
                        && best.is_none_or(|(least, _)| rank < least)
                    {
                        best = Some((rank, *offer));
                    }
                }
            }
        }
        Ok(best.map(|(_, offer)| offer))
    }

    /// Leaves out an offer until its node changes, because it does nothing.
    pub(super) fn withdraw(&mut self, offer: Offer) {
        let (_, list) = &mut self.lists[offer.node.index()][offer.source as usize];
        list.retain(|other| other.stimulus != offer.stimulus);
    }

    /// Halves the chances of an offer that has left its node as it was, at most `limit` times in a row. 0 restores them.
    pub(super) fn back_off(&mut self, offer: Offer, limit: u8) {
        let backoff = limit.min(offer.backoff + 1);
        if backoff != offer.backoff {
            self.backoffs.insert(offer.stimulus, backoff);
            let (_, list) = &mut self.lists[offer.node.index()][offer.source as usize];
            list.iter_mut().filter(|it| it.stimulus == offer.stimulus).for_each(|it| it.backoff = backoff);
        }
    }

    /// Asks every node again, and gives all offers the same chance.
    pub(super) fn forget(&mut self) {
        self.lists.iter_mut().flatten().for_each(|(version, _)| *version = 0);
        self.backoffs.clear();
    }

    fn list(&mut self, run: &LiveRun<'_>, node: NodeId, source: Source) -> Result<&[Offer], Alarm> {
        let (version, list) = &mut self.lists[node.index()][source as usize];
        if *version != run.version(node) {
            *version = run.version(node);
            self.stimuli.clear();
            run.offer(node, source, &mut self.stimuli)?;
            let space = run.space();
            list.clear();
            list.extend(self.stimuli.iter().map(|&stimulus| Offer {
                stimulus,
                source,
                node,
                signature: space.behaviour.signature(stimulus),
                has_deadline: space.settings.is_timed && space.behaviour.has_deadline(stimulus),
                backoff: self.backoffs.get(&stimulus).copied().unwrap_or(0),
            }));
        }
        Ok(list)
    }
}
