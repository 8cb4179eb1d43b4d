//! The checking kit: adapters for other crates, hunts, budgets and bounds.

use std::fmt::{Debug, Display};
use std::ops::Deref;

use althing::machine::Value;
use althing::{Durable, Event, Machine, Outbox};
use althing_check::foreign::{Adapter, Opaque, Replayed, Storage, Stored};
use althing_check::walk::Hunt;
#[expect(unused_imports, reason = "these names are new at the root")]
use althing_check::{
    Cell, Cut, Missing, ModelError, Mutant, Mutation, Profile, Progress, PropertyReport, Scene, Stimulus,
    Symmetric, Tamper, Traceable, View, Written, memory_available, memory_held,
};
use althing_check::{Cluster, Findings, Limits, Scope, Space};

/// Another crate's storage trait.
trait Store {
    type Item;

    fn put(&mut self, item: Self::Item);
    fn count(&self) -> usize;
}

impl Store for Vec<u8> {
    type Item = u8;

    fn put(&mut self, item: u8) {
        self.push(item);
    }

    fn count(&self) -> usize {
        self.len()
    }
}

althing_check::storage! {
    struct Log(Vec<u8>): Store {
        type Item = u8;
        fn put(&mut self, item: u8);
        fn count(&self) -> usize;
    }
}

/// A user's adapter, without a digest.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Appender;

impl Adapter for Appender {
    // A node need not be `Send`.
    type Node = std::rc::Rc<Log>;
    type View = usize;
    type Disk = Stored<Vec<u8>>;
    type Input = u8;
    type Message = Opaque<f64>;
    type Timer = ();
    type Output = ();

    fn start(&self, disk: &Stored<Vec<u8>>, _: &mut Outbox<Replayed<Self>>) -> Self::Node {
        Log::open(disk).into()
    }

    fn step(&self, node: &mut Self::Node, event: Event<Replayed<Self>>, out: &mut Outbox<Replayed<Self>>) {
        if let Event::Input(item) = event {
            Log::clone(node).put(item);
            node.0.flush(out);
        }
    }

    fn view(&self, node: &Self::Node) -> usize {
        node.count()
    }
}

#[test]
fn clones_share_a_storage() {
    let log = Log::open(&Stored::default());
    log.clone().put(7);
    assert_eq!(log.count(), 1);
    assert_eq!(*log.0.read(), [7]);
}

#[expect(dead_code)]
fn adapters<A: Adapter, S: Clone, T>(storage: &Storage<S>, change: impl FnOnce(&mut S) -> T, value: T) {
    types! {
        A::DIGEST => Option<fn(&A::Node) -> String>;
        Cluster::foreign([Appender]) => Cluster<Replayed<Appender>>;
        Replayed::view => fn(&Replayed<A>) -> &A::View;
        [Opaque::new, Opaque::serialized] => [fn(f64) -> Opaque<f64>; 2];
        [Opaque::get, Opaque::decoded] => [fn(&Opaque<f64>) -> f64; 2];
        Opaque::with_text(value, "text") => Opaque<T>;
        Storage::open => fn(&Stored<S>) -> Storage<S>;
        Storage::read => fn(&Storage<S>) -> Stored<S>;
        storage.write(String::new(), change) => T;
    }
    implements! {
        Opaque<f64>, Stored<f64> => [Value + Deref<Target = f64>];
        Stored<f64> => [Durable<Write = Stored<f64>>];
        Storage<f64> => [Clone + Send + Sync];
    }
}

#[expect(dead_code)]
fn clusters<M: Machine>(cluster: Cluster<M>, is_so: bool) -> Cluster<M> {
    // These closures capture a value, so a function pointer would not do.
    let bounded = cluster
        .budget("timeouts", 1_u8, move |_: &Event<M>| is_so)
        .bound_states("terms", move |_: &M| is_so)
        .bound_messages("entries", move |_: &M::Message| is_so);
    bounded
        .unknown_outcome(|_: &M::Output| false)
        .failed_outcome(|_: &M::Output| false)
        .resumes_call(|_: &M::Durable| false)
}

#[expect(dead_code)]
fn hunts() {
    types! {
        Cluster::hunt => fn(Cluster<Replayed<Appender>>, &Limits) -> Hunt;
        Space::hunt => fn(&Space, &Limits) -> Hunt;
        Space::without_digests => fn(&Space) -> Space;
        Hunt::counterexample => fn(&Hunt) -> Option<&Findings>;
        Hunt::completed => fn(&Hunt) -> &[Scope];
        Hunt::unwitnessed => fn(&Hunt) -> &[&'static str];
    }
    fields! {
        Scope { budget_names: Vec<&'static str>, bounds: Vec<&'static str>, deferral: bool }
    }
    implements! {
        Hunt => [Clone + Debug + Display + Send + Sync];
    }
}
