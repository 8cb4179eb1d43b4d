//! The same actors under stateright's checker and ours: both must reach the same combinations of states.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use althing_check::stateright::actor::{Checkable, Delivery, Running};
use althing_check::{Cluster, Faults, Status};
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out, model_timeout};
use stateright::{Checker, Expectation, Model, StateRecorder};

use crate::{assumes, quiet};

const DELIVERIES: [Delivery; 3] = [Delivery::Duplicating, Delivery::NonDuplicating(9), Delivery::Ordered(9)];

/// Each actor's state and storage, in words.
type Combinations = BTreeSet<Vec<String>>;

#[derive(Clone, Copy, Debug)]
struct Conditions {
    delivery: Delivery,
    is_lossy: bool,
    crashes: bool,
}

impl Conditions {
    fn calm(delivery: Delivery) -> Self {
        Self { delivery, is_lossy: false, crashes: false }
    }

    fn model<A: Checkable>(self, actors: Vec<A>) -> ActorModel<A> {
        let network = match self.delivery {
            Delivery::Duplicating => Network::new_unordered_duplicating([]),
            Delivery::NonDuplicating(_) => Network::new_unordered_nonduplicating([]),
            _ => Network::new_ordered([]),
        };
        let lossy = if self.is_lossy { LossyNetwork::Yes } else { LossyNetwork::No };
        let model = ActorModel::new((), ()).actors(actors).init_network(network).lossy_network(lossy);
        model.max_crashes(self.crashes.into())
    }

    fn cluster<A: Checkable>(self, actors: Vec<A>) -> Cluster<Running<A>> {
        let count = |happens| if happens { Faults::ENDLESS } else { 0 };
        let faults =
            Faults { losses: count(self.is_lossy), crashes: count(self.crashes), ..Faults::default() };
        Cluster::actors(actors, self.delivery).crashes(0).faults(faults)
    }

    /// The combinations, which must be the same for both checkers.
    #[track_caller]
    fn reached<A: Checkable + Clone>(self, actors: &[A]) -> Combinations {
        let (recorder, recorded) = StateRecorder::new_with_accessor();
        // Stateright stops as soon as no property is open.
        let model = self.model(actors.to_vec()).property(Expectation::Always, "true", |_, _| true);
        model.checker().visitor(recorder).spawn_bfs().join();
        let told = |state: stateright::actor::ActorModelState<A>| {
            state.actor_states.iter().zip(&state.actor_storages).map(|both| format!("{both:?}")).collect()
        };
        let theirs: Combinations = recorded().into_iter().map(told).collect();

        let ours = Arc::new(Mutex::new(Combinations::new()));
        let shared = ours.clone();
        let cluster = self.cluster(actors.to_vec()).always("Recorded", move |view| {
            let told = view.machines().map(|it| format!("{:?}", (it.state(), it.storage())));
            shared.lock().expect("no thread has panicked").insert(told.collect());
            true
        });
        let findings = cluster.verify(&quiet());
        assert!(findings.is_ok() && findings.caveats().is_empty(), "{self:?}: {findings}");
        assert_eq!(*ours.lock().expect("no thread has panicked"), theirs, "{self:?}");
        theirs
    }
}

/// Actor 0 sends 1, 2 and 1 again. The receiver, which may be the same actor, logs the first three that arrive.
#[derive(Clone)]
struct Logger {
    receiver: usize,
}

impl Actor for Logger {
    type Msg = u8;
    type State = Vec<(Id, u8)>;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, stored: &Option<()>, out: &mut Out<Self>) -> Self::State {
        if id == Id::from(0) && stored.is_none() {
            out.save(());
            [1, 2, 1].into_iter().for_each(|number| out.send(self.receiver.into(), number));
        }
        Vec::new()
    }

    fn on_msg(&self, _: Id, log: &mut Cow<Self::State>, from: Id, number: u8, _: &mut Out<Self>) {
        if log.len() < 3 {
            log.to_mut().push((from, number));
        }
    }
}

#[test]
fn each_kind_of_network_delivers_as_in_stateright_also_to_the_sender() {
    for receiver in [0, 1] {
        let actors = vec![Logger { receiver }; 2];
        let counts = DELIVERIES.map(|delivery| Conditions::calm(delivery).reached(&actors).len());
        assert_eq!(counts, [15, 9, 4]);
        let counts =
            DELIVERIES.map(|it| Conditions { crashes: true, ..Conditions::calm(it) }.reached(&actors).len());
        assert_eq!(counts, [15, 9, 6]);
    }
    let lossy = |delivery| Conditions { is_lossy: true, ..Conditions::calm(delivery) };
    assert_eq!(DELIVERIES.map(|it| lossy(it).reached(&vec![Logger { receiver: 1 }; 2]).len()), [15, 9, 7]);
}

#[test]
fn the_crash_of_an_actor_loses_no_message() {
    for delivery in [Delivery::NonDuplicating(9), Delivery::Ordered(9)] {
        let check = |losses| {
            Conditions::calm(delivery)
                .cluster(vec![Logger { receiver: 1 }; 2])
                .faults(Faults { crashes: 1, losses, ..Faults::default() })
                .can_crash(|actor| actor.id() == Id::from(1) && actor.state().is_empty())
                .deadlock_free(|view| view.machines().any(|it| it.state().len() == 3))
                .verify(&quiet())
        };
        let findings = check(0);
        assert!(
            findings.is_ok() && assumes(&findings, "the crash of an actor loses no message"),
            "{findings}"
        );
        assert!(check(1).is_violated());
    }
}

#[test]
fn a_message_to_nobody_is_reported() {
    for receiver in [2, usize::MAX] {
        let cluster = Conditions::calm(Delivery::Duplicating).cluster(vec![Logger { receiver }; 2]);
        let findings = cluster.always("Anything", |_| true).verify(&quiet());
        assert!(
            findings.is_violated() && findings.to_string().contains("which does not exist"),
            "{findings}"
        );
    }
}

/// Rolls two dice. The first roll of 2 withdraws the other die and a timer. Timers are not `Copy`.
#[derive(Clone)]
struct Gambler;

impl Actor for Gambler {
    type Msg = ();
    type State = Vec<String>;
    type Timer = String;
    type Storage = ();
    type Random = u8;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Vec<String> {
        out.choose_random("red", vec![1, 2]);
        out.choose_random("blue", vec![3, 4]);
        out.set_timer("early".into(), model_timeout());
        Vec::new()
    }

    fn on_timeout(&self, _: Id, seen: &mut Cow<Vec<String>>, timer: &String, out: &mut Out<Self>) {
        seen.to_mut().push(timer.clone());
        if timer == "early" {
            out.choose_random("blue", vec![5]);
            out.set_timer("late".into(), model_timeout());
        }
    }

    fn on_random(&self, _: Id, seen: &mut Cow<Vec<String>>, roll: &u8, out: &mut Out<Self>) {
        seen.to_mut().push(roll.to_string());
        if *roll == 2 {
            out.remove_random("blue");
            out.cancel_timer("late".into());
        }
    }
}

#[test]
fn timers_and_random_choices_interleave_as_in_stateright() {
    for delivery in DELIVERIES {
        for crashes in [false, true] {
            let reached = Conditions { crashes, ..Conditions::calm(delivery) }.reached(&[Gambler]);
            let has = |seen: &[&str]| reached.contains(&vec![format!("({seen:?}, None)")]);
            assert!(has(&["4", "early", "5", "late", "1"]) && has(&["early", "2"]), "{reached:?}");
            assert!(
                !has(&["early", "2", "late"]) && !has(&["2", "3"]) && !has(&["early", "3"]),
                "{reached:?}"
            );
        }
    }
}

/// Actor 0 has one vote. The others ask for it when their timer expires.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Voter {
    SavesFirst,
    SendsFirst,
    NeverSaves,
}

impl Actor for Voter {
    type Msg = ();
    /// Who has the vote, as far as this actor knows.
    type State = Option<Id>;
    type Timer = ();
    /// The vote of actor 0. The others note that they have asked.
    type Storage = Option<Id>;
    type Random = ();

    fn on_start(&self, id: Id, stored: &Option<Option<Id>>, out: &mut Out<Self>) -> Option<Id> {
        if id != Id::from(0) && stored.is_none() {
            out.set_timer((), model_timeout());
        }
        stored.flatten()
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<Option<Id>>, _: &(), out: &mut Out<Self>) {
        out.save(None);
        out.send(Id::from(0), ());
    }

    fn on_msg(&self, id: Id, vote: &mut Cow<Option<Id>>, from: Id, _: (), out: &mut Out<Self>) {
        if id != Id::from(0) {
            *vote.to_mut() = Some(id);
        } else if vote.is_none() {
            *vote.to_mut() = Some(from);
            if *self == Self::SavesFirst {
                out.save(Some(from));
            }
            out.send(from, ());
            if *self == Self::SendsFirst {
                out.save(Some(from));
            }
        }
    }
}

/// Whether at most one actor wins, according to stateright and to us.
fn has_one_winner(voter: Voter, conditions: Conditions) -> [bool; 2] {
    let model = conditions.model(vec![voter; 3]).property(Expectation::Always, "OneWinner", |_, state| {
        state.actor_states[1..].iter().any(|vote| vote.is_none())
    });
    let findings = conditions
        .cluster(vec![voter; 3])
        .always("OneWinner", |view| view.machines().skip(1).any(|actor| actor.state().is_none()))
        .sometimes("a winner", |view| view.machines().skip(1).any(|actor| *actor.state() == Some(actor.id())))
        .verify(&quiet());
    assert!(findings.is_ok() || findings.properties[1].status == Status::Violated, "{findings}");
    [model.checker().spawn_bfs().join().discovery("OneWinner").is_none(), findings.is_ok()]
}

#[test]
fn storage_survives_crashes_as_in_stateright() {
    for delivery in DELIVERIES {
        let stormy = Conditions { delivery, is_lossy: true, crashes: true };
        let [saved, forgotten] =
            [Voter::SavesFirst, Voter::NeverSaves].map(|voter| stormy.reached(&[voter; 3]));
        assert_ne!(saved, forgotten);
        assert_eq!(has_one_winner(Voter::SavesFirst, stormy), [true, true]);
        assert_eq!(has_one_winner(Voter::NeverSaves, stormy), [false, false]);
        assert_eq!(has_one_winner(Voter::NeverSaves, Conditions::calm(delivery)), [true, true]);
    }
}

#[test]
fn only_our_crashes_come_between_a_send_and_its_save() {
    for delivery in DELIVERIES {
        let conditions = Conditions { crashes: true, ..Conditions::calm(delivery) };
        assert_eq!(has_one_winner(Voter::SendsFirst, conditions), [true, false]);
    }
}
