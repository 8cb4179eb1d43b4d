//! Hierarchical consensus with a perfect failure detector (Cachin, Guerraoui and Rodrigues, 2011,
//! *Introduction to Reliable and Secure Distributed Programming*).
//!
//! The nodes take turns in the order of their ranks. A node waits until each earlier one has announced its
//! decision or has crashed. It then decides the value of the latest leader that it has heard, or else its own
//! proposal. All nodes but one may crash and never restart. Agreement is not uniform: it binds only the
//! correct nodes.

use althing::observe::{Cause, History, Step};
use althing::{Event, Machine, NodeId, NodeSet, Outbox};
use althing_check::Cluster;

use super::violated;

const NODES: NodeSet = NodeSet::first(3);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Input {
    Propose(bool),
    /// The failure detector reports that this node has crashed.
    Crashed(NodeId),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Decided(bool);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    /// Without this, an early leader's slow message overwrites a later leader's value. That is the bug.
    compares_ranks: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Process {
    config: Config,
    proposal: Option<bool>,
    /// The leader from which `proposal` was adopted.
    proposer: Option<NodeId>,
    /// The earlier nodes that have neither announced a decision nor been reported as crashed.
    awaited: NodeSet,
    decision: Option<bool>,
}

impl Machine for Process {
    type Config = Config;
    type Durable = ();
    type Input = Input;
    type Message = Decided;
    type Timer = ();
    type Output = ();

    fn restart(config: Config, (): (), _: &mut Outbox<Self>) -> Self {
        let awaited = NODES.iter().filter(|peer| *peer < config.id).collect();
        Self { config, proposal: None, proposer: None, awaited, decision: None }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Input::Propose(value)) => self.proposal = self.proposal.or(Some(value)),
            Event::Input(Input::Crashed(peer)) => self.awaited = self.awaited.without(peer),
            Event::Message { from, message: Decided(value) } => {
                self.awaited = self.awaited.without(from);
                if Some(from) > self.proposer || !self.config.compares_ranks {
                    self.proposal = Some(value);
                    self.proposer = Some(from);
                }
            }
            Event::Timer(()) => {}
        }

        if self.decision.is_none()
            && self.awaited.is_empty()
            && let Some(value) = self.proposal
        {
            self.decision = Some(value);

            // Earlier nodes ignore this announcement in the book, so only the later ones get it.
            for peer in NODES.iter().filter(|peer| *peer > self.config.id) {
                out.send(peer, Decided(value));
            }
        }
    }
}

/// Whether `false` and `true` have been proposed. It includes the late proposals that a node ignores.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Proposals([bool; 2]);

impl Proposals {
    fn contains(&self, value: bool) -> bool {
        self.0[usize::from(value)]
    }
}

impl History<Process> for Proposals {
    fn observe(&mut self, step: &Step<'_, Process>) {
        if let Cause::Event(Event::Input(Input::Propose(value))) = step.cause {
            self.0[usize::from(*value)] = true;
        }
    }
}

fn decisions<'a>(processes: impl Iterator<Item = &'a Process>) -> Vec<bool> {
    processes.filter_map(|process| process.decision).collect()
}

fn agree(decisions: &[bool]) -> bool {
    decisions.iter().all(|value| *value == decisions[0])
}

fn cluster(compares_ranks: bool) -> Cluster<Process, Proposals> {
    Cluster::<Process, Proposals>::new(NODES.iter().map(|id| Config { id, compares_ranks }))
        .inputs([false, true].map(Input::Propose))
        .may_stay_down(NODES.len() - 1, NODES)
        // Only a crash breaks a connection, so its reports are those of a perfect failure detector.
        .ordered_links(1)
        .breaks(0, |_, peer| Input::Crashed(peer))
        .always("Validity", |view| {
            decisions(view.machines()).into_iter().all(|value| view.history().contains(value))
        })
        .always("Agreement", |view| agree(&decisions(view.running())))
        .eventually("Termination", |running| {
            let all_have_proposed = running.iter().all(|process| process.proposal.is_some());
            !all_have_proposed || running.iter().all(|process| process.decision.is_some())
        })
        .sometimes("a crashed node has decided differently", |view| !agree(&decisions(view.machines())))
}

#[test]
fn the_correct_nodes_agree_on_a_proposed_value() {
    let findings = cluster(true).verify(&crate::quiet());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn agreement_is_not_uniform() {
    let uniform = cluster(true).always("Uniform", |view| agree(&decisions(view.machines())));
    let findings = uniform.verify(&crate::quiet());
    assert_eq!(violated(&findings), ["Uniform"], "{findings}");
}

/// The first leader crashes after reaching only the last node, which hears the second leader first.
#[test]
fn adopting_the_value_of_an_earlier_leader_breaks_agreement() {
    let findings = cluster(false).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["Agreement"], "{findings}");
}
