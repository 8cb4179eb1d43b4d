//! A search on disk keeps its notes and its failures when it is resumed.

use althing::NodeSet;
use althing::observe::{Cause, History, Step};
use althing_check::time::Window;
use althing_check::{Network, Space, Spill};

use super::*;

#[track_caller]
fn remembers(space: &Space, is_ok: bool, words: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let spill = Spill { folder: folder.path().into(), name: "notes".into(), buffer: Some(1 << 20) };
    for run in ["first", "resumed"] {
        let findings = space.verify_on_disk(&quiet(), &spill).expect("the folder can be used");
        assert!(findings.to_string().contains(words), "the {run} search: {findings}");
        assert_eq!(findings.is_ok(), is_ok, "the {run} search: {findings}");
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
    remembers(&cluster.into_space(), false, "some nodes restarted at once");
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
    remembers(
        &broadcasters(3).network(Network::InFlight).copies(2).into_space(),
        true,
        "more equal messages were sent",
    );
}

#[test]
fn a_resumed_search_remembers_uninterrupted_broadcasts() {
    let cluster =
        broadcasters(1).crashes(1).symmetric().each_step("NotOne", |step| step.sends().count() != 1);
    remembers(&cluster.into_space(), false, "no crash interrupts a broadcast");
}
