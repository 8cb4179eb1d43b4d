//! Checks the same actors, with the same properties, in stateright and in the kit.

use std::fmt::Debug;
use std::hash::Hash;

use althing::Event;
use althing::observe::{Cause, History, Step};
use althing_check::stateright::actor::{Checkable, Delivery, Running};
use althing_check::{CaveatKind, Cluster, Limits};
use stateright::actor::register::{RegisterActor, RegisterActorState, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Envelope, Id, Network};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;
use stateright::{Checker, Expectation, Model};

use super::{Case, Links, Peers, Search};

type Message<I> = RegisterMsg<u64, char, I>;
type Tester = LinearizabilityTester<Id, Register<char>>;

/// Returns the number of states.
pub(super) fn check<S, I>(server: fn(Peers) -> S, case: &Case, search: Search) -> usize
where
    S: Checkable<Msg = Message<I>>,
    I: Clone + Ord + Hash + Debug + Send + Sync + 'static,
{
    let peers = |id| Peers((0..case.servers).filter(|peer| *peer != id).map(Id::from).collect());
    let servers = (0..case.servers).map(|id| RegisterActor::Server(server(peers(id))));
    let clients =
        (0..case.clients).map(|_| RegisterActor::Client { put_count: 1, server_count: case.servers });
    let actors = servers.chain(clients);
    let (delivery, network) = match case.links {
        Links::Repeating => (Delivery::Duplicating, Network::new_unordered_duplicating([])),
        Links::ExactlyOnce => (Delivery::NonDuplicating(8), Network::new_unordered_nonduplicating([])),
        Links::Ordered => (Delivery::Ordered(16), Network::new_ordered([])),
    };
    match (search, case.has_history) {
        (Search::Althing, false) => {
            by_kit::<S, I, ()>(Cluster::actors(actors, delivery).always("true", |_| true), case)
        }
        (Search::Althing, true) => {
            let cluster = Cluster::<_, Calls>::actors(actors, delivery);
            by_kit(cluster.always("linearizable", |view| view.history().is_linearizable()), case)
        }
        (_, false) => {
            // Without an invariant, stateright would stop at the witness.
            let model = ActorModel::new((), ()).property(Expectation::Always, "true", |_, _| true);
            by_stateright(model.actors(actors).init_network(network), case, search)
        }
        (_, true) => {
            let model = ActorModel::new((), Calls::default())
                .record_msg_out(|(), calls, sent| calls.after_sending(sent))
                .record_msg_in(|(), calls, received| calls.after_receiving(received))
                .property(Expectation::Always, "linearizable", |_, it| it.history.is_linearizable());
            by_stateright(model.actors(actors).init_network(network), case, search)
        }
    }
}

fn has_read<S>(state: &RegisterActorState<S, u64>) -> bool {
    matches!(state, RegisterActorState::Client { awaiting: None, .. })
}

fn by_kit<S, I, H>(cluster: Cluster<Running<RegisterActor<S>>, H>, case: &Case) -> usize
where
    S: Checkable<Msg = Message<I>>,
    I: Clone + Ord + Hash + Debug + Send + Sync + 'static,
    H: History<Running<RegisterActor<S>>>,
{
    let findings = cluster
        .sometimes("a client has read", |view| view.machines().any(|actor| has_read(actor.state())))
        .verify(&Limits { threads: case.threads, ..Limits::default() });
    // Stateright's networks have no bounds, so ours must not be met.
    let is_bounded = findings
        .caveats()
        .iter()
        .any(|caveat| matches!(caveat.kind(), CaveatKind::LinkCapacity | CaveatKind::Copies));
    assert!(findings.is_ok() && !is_bounded, "{findings}");
    findings.progress.unique_states
}

fn by_stateright<S, I, H>(model: ActorModel<RegisterActor<S>, (), H>, case: &Case, search: Search) -> usize
where
    S: Checkable<Msg = Message<I>>,
    I: Clone + Ord + Hash + Debug + Send + Sync + 'static,
    H: Clone + PartialEq + Hash + Debug + Send + Sync + 'static,
{
    fn finish<M: Model<State: Clone + PartialEq + Debug, Action: Clone + PartialEq + Debug>>(
        checker: impl Checker<M>,
    ) -> usize {
        let checker = checker.join();
        checker.assert_properties();
        checker.unique_state_count()
    }
    let checker = model
        .property(Expectation::Sometimes, "a client has read", |_, it| {
            it.actor_states.iter().any(|it| has_read(it))
        })
        .checker()
        .threads(case.threads);
    if search == Search::DepthFirst { finish(checker.spawn_dfs()) } else { finish(checker.spawn_bfs()) }
}

/// The history of both checkers.
#[derive(Clone, PartialEq, Hash, Debug, Default)]
struct Calls {
    tester: Tester,
    /// The clients whose write has returned, as bits. Two proposers of Paxos may confirm the same write.
    written: u16,
}

impl Eq for Calls {}

impl Calls {
    fn is_linearizable(&self) -> bool {
        self.tester.serialized_history().is_some()
    }

    fn after_sending<I>(&self, sent: Envelope<&Message<I>>) -> Option<Self> {
        Some(Self { tester: RegisterMsg::record_invocations(&(), &self.tester, sent)?, ..*self })
    }

    fn after_receiving<I>(&self, received: Envelope<&Message<I>>) -> Option<Self> {
        let written = self.written | 1 << usize::from(received.dst);
        if matches!(received.msg, RegisterMsg::PutOk(_)) && written == self.written {
            return None;
        }
        Some(Self { tester: RegisterMsg::record_returns(&(), &self.tester, received)?, written })
    }
}

impl<A: Checkable + Actor<Msg = Message<I>>, I> History<Running<A>> for Calls {
    fn observe(&mut self, step: &Step<'_, Running<A>>) {
        // The recorders read only the client's end of an envelope.
        let envelope = |msg| Envelope { src: step.after.id(), dst: step.after.id(), msg };
        if let Cause::Event(Event::Message { message, .. }) = step.cause
            && let Some(calls) = self.after_receiving(envelope(message))
        {
            *self = calls;
        }
        for op in step.performed {
            if let althing::Op::Send { message, .. } = op
                && let Some(calls) = self.after_sending(envelope(message))
            {
                *self = calls;
            }
        }
    }
}
