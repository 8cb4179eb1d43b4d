//! Calls that a node behind an adapter ignores, and its stories.

use althing::outbox::Writes;
use althing::{Event, Outbox};
use althing_check::foreign::{Adapter, Latest, Replayed};
use althing_check::{Cluster, Findings, Network, Register};

use crate::quiet;

/// A register that answers at its next timeout. It ignores calls before its first timeout, and while it is busy.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Client {
    /// Whether its view shows a call. If not, taking one looks like ignoring it.
    shows_call: bool,
    starts_ready: bool,
    forgets: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct State {
    is_ready: bool,
    call: Option<Option<u8>>,
    value: u8,
}

impl Adapter for Client {
    type Node = State;
    type View = State;
    type Disk = Latest<u8>;
    type Input = Option<u8>;
    type Message = ();
    type Timer = ();
    type Output = u8;

    fn start(&self, _: &Self::Disk, out: &mut Outbox<Replayed<Self>>) -> State {
        out.arm(());
        State { is_ready: self.starts_ready, call: None, value: 0 }
    }

    fn step(&self, node: &mut State, event: Event<Replayed<Self>>, out: &mut Outbox<Replayed<Self>>) {
        if let Event::Input(call) = event {
            node.call = node.call.or(node.is_ready.then_some(call));
            return;
        }
        if let Some(call) = node.call.take() {
            let answer = call.unwrap_or(node.value);
            node.value = if self.forgets { 0 } else { answer };
            out.write(answer);
            out.output(answer);
        }
        node.is_ready = true;
        out.arm(());
    }

    fn view(&self, node: &State) -> State {
        State { call: node.call.filter(|_| self.shows_call), ..*node }
    }
}

fn verify(client: Client) -> Findings {
    Cluster::<Replayed<Client>>::foreign([client])
        .crashes(0)
        .network(Network::InFlight)
        .inputs([Some(7), None])
        .budgets([3, 3], |event| Some(usize::from(matches!(event, Event::Timer(())))))
        .linearizable(Register(0), Some, Some)
        .verify(&quiet())
}

#[test]
fn an_ignored_call_starts_nothing_and_hides_no_bug() {
    for (shows_call, starts_ready) in [(true, true), (true, false), (false, true)] {
        let findings = verify(Client { shows_call, starts_ready, forgets: false });
        assert!(findings.is_ok(), "{findings}");
        assert!(verify(Client { shows_call, starts_ready, forgets: true }).is_violated());
    }
}

#[test]
fn after_a_write_a_story_still_shows_only_what_has_changed() {
    let story = verify(Client { shows_call: true, starts_ready: true, forgets: true }).to_string();
    assert!(story.contains("disk: empty -> ") && story.contains("call: None -> Some(None)"), "{story}");
    assert!(!story.contains("is_ready"), "{story}");
}
