//! Adapters without a digest, their helpers, and hunts.

use std::cell::Cell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use althing::{Event, NodeId, Outbox};
use althing_check::foreign::{Adapter, Opaque, Replayed, Stored};
use althing_check::walk::Walk;
use althing_check::{Cluster, Limits, Network};
use proptest::prelude::*;

const ABORT: u8 = 99;

thread_local!(static REAL_STEPS: Cell<usize> = const { Cell::new(0) });

trait Store {
    fn put(&mut self, byte: u8);
    fn bytes(&self) -> Vec<u8>;
}

#[derive(Clone, Default)]
struct Memory(Vec<u8>);

impl Store for Memory {
    fn put(&mut self, byte: u8) {
        self.0.push(byte);
    }

    fn bytes(&self) -> Vec<u8> {
        self.0.clone()
    }
}

althing_check::storage! {
    struct Disk(Memory): Store {
        fn put(&mut self, byte: u8);
        fn bytes(&self) -> Vec<u8>;
    }
}

/// A combination lock that shows nothing until its events are exactly the secret.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Lock {
    secret: Vec<u8>,
    /// It gets each input as a message.
    peer: Option<NodeId>,
    /// Whether it stores each input twice.
    stores: bool,
    forgets_to_flush: bool,
    /// Whether it also writes to a second storage, which it never flushes.
    has_second_storage: bool,
}

type Node = Replayed<Lock>;

impl Adapter for Lock {
    type Node = (Vec<u8>, Rc<Disk>);
    type View = bool;
    type Disk = Stored<Memory>;
    type Input = u8;
    type Message = Opaque<f32>;
    type Timer = ();
    type Output = ();

    fn start(&self, disk: &Self::Disk, _: &mut Outbox<Node>) -> Self::Node {
        (Vec::new(), Disk::open(disk).into())
    }

    fn step(&self, (digits, disk): &mut Self::Node, event: Event<Node>, out: &mut Outbox<Node>) {
        REAL_STEPS.set(REAL_STEPS.get() + 1);
        match event {
            Event::Input(ABORT) if digits[..] == [1, 0] => std::process::abort(),
            Event::Input(digit) => {
                digits.push(digit);
                (0..2).filter(|_| self.stores).for_each(|_| Disk::clone(disk).put(digit));
                if self.has_second_storage {
                    Disk::open(&Stored::default()).put(digit);
                }
                if !self.forgets_to_flush {
                    disk.0.flush(out);
                }
                self.peer
                    .into_iter()
                    .for_each(|peer| out.send(peer, Opaque::with_text(digit.into(), "a digit")));
            }
            Event::Message { message, .. } => digits.push(message.get() as u8),
            Event::Timer(()) => {}
        }
    }

    fn view(&self, (digits, disk): &Self::Node) -> bool {
        !digits.is_empty() && *digits == self.secret || disk.bytes().len() % 2 == 1
    }
}

fn cluster(locks: impl IntoIterator<Item = Lock>, sizes: &[u8]) -> Cluster<Node> {
    let budgets = (0..).zip(["a", "b", "c", "d", "e", "f", "g", "h"]).zip(sizes);
    budgets
        .fold(Cluster::foreign(locks).crashes(0), |it, ((digit, name), size)| {
            it.budget(name, *size, move |event| *event == Event::Input(digit))
        })
        .inputs(0..sizes.len() as u8)
        .always("Locked", |view| view.machines().all(|lock| !lock.view()))
}

fn lock(secret: &[u8], sizes: &[u8]) -> Cluster<Node> {
    cluster([Lock { secret: secret.into(), ..Lock::default() }], sizes).network(Network::InFlight)
}

fn quiet() -> Limits {
    Limits { threads: 1, watch: Some(Arc::new(|_| {})), ..Limits::default() }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(althing_test_support::sized(10, 300)))]

    #[test]
    fn a_secret_is_found_exactly_if_the_budgets_allow_it(secret in prop::collection::vec(0..3_u8, 1..4), sizes in [1..3_u8, 0..3, 0..2]) {
        let fits = (0..).zip(sizes).all(|(digit, size)| secret.iter().filter(|it| **it == digit).count() <= size.into());
        let space = lock(&secret, &sizes).into_space();
        prop_assert_eq!(space.verify(&quiet()).is_ok(), !fits);
        let hunt = space.hunt(&quiet());
        prop_assert_eq!(hunt.counterexample().is_some(), fits, "{}", hunt);
        prop_assert!(fits || hunt.completed() == [space.scope()] && !hunt.to_string().contains("holds"), "{}", hunt);
    }
}

#[test]
fn messages_with_the_same_text_stay_apart() {
    for (secret, fits) in [([1, 0], true), ([0, 1], true), ([0, 0], false), ([1, 1], false)] {
        let sender = Lock { peer: Some(NodeId::outside(1)), ..Lock::default() };
        let pair = cluster([sender, Lock { secret: secret.into(), ..Lock::default() }], &[1, 1]);
        let findings = pair
            .network(Network::InFlight)
            .environment(|lock, _| lock.config().peer.is_some())
            .verify(&quiet());
        assert_eq!((findings.is_violated(), findings.is_ok()), (fits, !fits), "{findings}");
    }
}

#[test]
fn each_of_eight_budgets_counts_under_its_name() {
    let findings = lock(&[7, 7, 7], &[0, 0, 0, 0, 1, 0, 0, 2]).verify(&quiet());
    // The sequences of at most one 4 and two 7s.
    assert_eq!((findings.is_ok(), findings.progress.unique_states), (true, 9));
    assert!(findings.to_string().contains("e: 1, f: 0, g: 0, h: 2"), "{findings}");
}

#[test]
fn an_interrupted_hunt_claims_only_what_it_has_searched() {
    let interrupt = Arc::new(AtomicBool::new(false));
    let flag = interrupt.clone();
    let looks = std::sync::atomic::AtomicUsize::new(0);
    let watch = move |_: &_| flag.store(looks.fetch_add(1, Ordering::Relaxed) > 2, Ordering::Relaxed);
    let limits = Limits { interrupt: Some(interrupt), watch: Some(Arc::new(watch)), ..quiet() };
    let hunt = lock(&[], &[9, 9]).sometimes("never", |_| false).sometimes("at once", |_| true).hunt(&limits);
    assert!(
        hunt.counterexample().is_none() && hunt.completed().iter().all(|it| it.budgets < vec![9, 9]),
        "{hunt}"
    );
    assert_eq!(hunt.unwitnessed(), ["never"]);
}

#[test]
fn a_hunt_reports_a_wrong_declaration() {
    let panics = lock(&[], &[1]).environment(|_, _| panic!("a mistake"));
    let idle_for_ever = cluster([Lock::default()], &[0]);
    let spaces = [
        lock(&[], &[0]).into_space(),
        lock(&[], &[1]).into_space().only("Lokked"),
        panics.into_space(),
        idle_for_ever.into_space(),
    ];
    for space in spaces {
        let hunt = space.hunt(&quiet());
        assert!(hunt.to_string().contains("Declaration is violated"), "{hunt}");
    }
}

#[test]
fn a_crash_can_come_between_two_calls_of_the_storage() {
    let verify =
        |crashes| cluster([Lock { stores: true, ..Lock::default() }], &[1]).crashes(crashes).verify(&quiet());
    assert!(verify(0).is_ok());
    let findings = verify(1);
    assert!(findings.is_violated() && findings.to_string().contains("write put(0)"), "{findings}");
}

#[test]
fn a_walk_takes_each_step_about_twice_on_any_network() {
    let pair = || {
        cluster(
            [1, 0].map(|peer| Lock { peer: Some(NodeId::outside(peer)), ..Lock::default() }),
            &[u8::MAX; 4],
        )
    };
    for cluster in [pair(), pair().network(Network::InFlight), pair().ordered_links(100)] {
        REAL_STEPS.set(0);
        Walk::new(&cluster.into_space()).wander(1, 400, || false).expect("nothing is wrong");
        assert!((800..1200).contains(&REAL_STEPS.get()), "{}", REAL_STEPS.get());
    }
}

#[test]
fn serialised_values_are_equal_whatever_the_order_of_their_maps() {
    let map = |size| Opaque::serialized((0..size).map(|key| (key, 0.5)).collect::<HashMap<u8, f32>>());
    assert!(map(20) == map(20) && map(20) != map(21) && map(20).decoded() == *map(20));
    let beyond_json = |value| Opaque::serialized(HashMap::from([((1, 2), value)]));
    assert!(beyond_json(3) != beyond_json(4) && beyond_json(3).decoded() == *beyond_json(3));
}

proptest! {
    #[test]
    fn serialising_keeps_each_value_and_keeps_different_ones_apart(
        values in any::<[(Option<Option<()>>, Option<Option<bool>>); 2]>(),
        float in prop::option::of(prop_oneof![Just(f64::NAN), Just(f64::INFINITY), any::<f64>()]),
        wide in any::<Option<u128>>(),
    ) {
        let [one, other] = values;
        prop_assert_eq!(Opaque::serialized(one) == Opaque::serialized(other), one == other);
        let value = (one, float, wide);
        prop_assert_eq!(format!("{:?}", Opaque::serialized(value).decoded()), format!("{value:?}"));
    }
}

#[test]
fn the_flush_of_one_storage_does_not_count_for_another() {
    let lock = Lock { stores: true, has_second_storage: true, ..Lock::default() };
    let findings = cluster([lock], &[1]).network(Network::InFlight).verify(&quiet());
    assert!(findings.to_string().contains("without flush()"), "{findings}");
}

#[test]
fn a_storage_without_flush_fails() {
    for forgets_to_flush in [false, true] {
        let lock = Lock { stores: true, forgets_to_flush, ..Lock::default() };
        let findings = cluster([lock], &[1]).network(Network::InFlight).crashes(1).verify(&quiet());
        assert!(findings.is_violated(), "{findings}");
        assert_eq!(findings.to_string().contains("without flush()"), forgets_to_flush, "{findings}");
    }
}

#[test]
fn a_storage_without_flush_fails_a_random_run() {
    let lock = Lock { stores: true, has_second_storage: true, ..Lock::default() };
    let failure = cluster([lock], &[1]).try_fuzz(&[1]).expect_err("a storage is never flushed");
    assert!(failure.to_string().contains("without flush()"), "{failure}");
}

#[test]
#[cfg(unix)]
fn an_abort_prints_the_past_of_its_node() {
    if let Ok(input) = std::env::var("LAST_INPUT") {
        let inputs = [0, 1, input.parse().expect("a number")];
        return drop(lock(&[], &[1, 1]).inputs(inputs).budget("last", 1, |_| true).verify(&quiet()));
    }
    let folder = tempfile::tempdir().expect("there is a folder for temporary files");
    let [aborted, finished] = [ABORT, 2].map(|input| {
        let mut test = std::process::Command::new(std::env::current_exe().expect("this test has a file"));
        test.arg("an_abort_prints").current_dir(folder.path()).env("TMPDIR", folder.path());
        String::from_utf8(test.env("LAST_INPUT", input.to_string()).output().expect("it runs").stderr)
            .expect("it is text")
    });
    assert!(aborted.ends_with("with the disk empty\n  input 1\n  input 0\n  input 99\n"), "{aborted}");
    assert_eq!(finished, "");
    assert!(
        !folder.path().read_dir().expect("it exists").flatten().any(|it| it.path().is_dir()),
        "the notes are left"
    );
}
