//! A search on disk keeps its notes when it is resumed.

use althing::NodeSet;
use althing::observe::{Cause, History, Step};
use althing_check::time::Window;
use althing_check::{Network, Space, Spill};

use super::*;

#[track_caller]
fn keeps_note(space: &Space, words: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let spill = Spill { folder: folder.path().into(), name: "notes".into(), buffer: Some(1 << 20) };
    for run in ["first", "resumed"] {
        let findings = space.verify_on_disk(&quiet(), &spill).expect("the folder can be used");
        assert!(findings.is_ok() && notes(&findings, words), "the {run} search: {findings}");
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Restarts(u8);

impl History<Toy> for Restarts {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        self.0 += u8::from(matches!(step.cause, Cause::Restart));
    }
}

#[test]
fn a_resumed_search_remembers_skipped_outages() {
    let cluster = Cluster::<Toy, Restarts>::new(configs(1, |_, _, out| out.arm(())));
    let cluster = cluster.timed(|_, ()| Window::between(1, 1)).crashes(1);
    keeps_note(&cluster.into_space(), "some nodes restarted at once");
}

/// At an input, a node sends the same message to each of the others.
fn broadcasters(inputs: u8) -> Cluster<Toy> {
    let cluster = toys(3, |toy, event, out| {
        if event == Some(Event::Input(())) {
            NodeSet::first(3).without(toy.id).iter().for_each(|to| out.send(to, 0));
        }
    });
    cluster.inputs([()]).budgets([inputs], |_| Some(0))
}

#[test]
fn a_resumed_search_remembers_merged_messages() {
    keeps_note(&broadcasters(2).network(Network::InFlight).into_space(), "more equal messages were sent");
}

#[test]
fn a_resumed_search_remembers_uninterrupted_broadcasts() {
    let cluster =
        broadcasters(1).crashes(1).symmetric().each_step("NotOne", |step| step.sends().count() != 1);
    keeps_note(&cluster.into_space(), "no crash interrupts a broadcast");
}
