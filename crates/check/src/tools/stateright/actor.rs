//! Runs a stateright [`Actor`] as it is.
//!
//! Replace `ActorModel::new` by [`Cluster::actors`], and restate the properties:
//!
//! ```
//! use std::borrow::Cow;
//!
//! use althing_check::stateright::actor::{Delivery, Running};
//! use althing_check::{Cluster, Limits};
//! use stateright::actor::{Actor, Id, Out};
//!
//! /// Two actors count to 5 together.
//! struct Counter;
//!
//! impl Actor for Counter {
//!     type Msg = u8;
//!     type State = u8;
//!     type Timer = ();
//!     type Storage = ();
//!     type Random = ();
//!
//!     fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
//!         if id == Id::from(0) {
//!             out.send(Id::from(1), 1);
//!         }
//!         0
//!     }
//!
//!     fn on_msg(&self, _: Id, state: &mut Cow<u8>, from: Id, count: u8, out: &mut Out<Self>) {
//!         if **state < count && count <= 5 {
//!             *state.to_mut() = count;
//!             out.send(from, count + 1);
//!         }
//!     }
//! }
//!
//! let findings = Cluster::<Running<Counter>>::actors([Counter, Counter], Delivery::Duplicating)
//!     .always("InStep", |view| {
//!         let counts: Vec<u8> = view.machines().map(|actor| *actor.state()).collect();
//!         counts[0].abs_diff(counts[1]) <= 1
//!     })
//!     .sometimes("done", |view| view.machines().any(|actor| *actor.state() == 5))
//!     .verify(&Limits::default());
//! assert!(findings.is_ok(), "{findings}");
//! ```
//!
//! # From an `ActorModel` to a cluster
//!
//! | stateright | here |
//! |---|---|
//! | `state.actor_states`, `state.actor_storages` | [`Running::state`] and [`Running::storage`] of each of [`view.machines()`](crate::View::machines) |
//! | `Expectation::Always`, `Expectation::Sometimes` | [`always`](Cluster::always), [`sometimes`](Cluster::sometimes). Only the second can look at the network |
//! | `Expectation::Eventually` | [`eventually`](Cluster::eventually), which also judges runs that never end |
//! | the kind of `init_network` | [`Delivery`] |
//! | messages in `init_network` | no equivalent: let an actor send them in `on_start` |
//! | `LossyNetwork::Yes` | part of [`Delivery::Duplicating`]; otherwise [`Faults::losses`](crate::Faults::losses) |
//! | `max_crashes(n)` with `n` above 0 | [`crashes`](Cluster::crashes) with [`Faults::ENDLESS`](crate::Faults::ENDLESS), or with a number of crashes in all |
//! | no `max_crashes` | `crashes(0)`. Otherwise, actors with a `Storage` get one crash |
//! | `record_msg_in`, `record_msg_out` | a [`History`] |
//! | `within_boundary` | [`bound_states`](Cluster::bound_states) and [`bound_messages`](Cluster::bound_messages). The first state beyond them is still judged |
//!
//! Timers, `save`, `choose_random` and messages to the actor itself all work. Like stateright's checker, this one ignores the
//! durations of timers, unless you declare them with [`timed`](Cluster::timed).
//!
//! # Differences
//!
//! - **A crash can interrupt a handler's commands.** An actor that sends before it saves may crash in between, which
//!   stateright does not explore. Messages after that point are never sent, even if the network loses none.
//! - A crashed actor can restart at any time. While it is down, its messages wait. As in
//!   stateright, its crash loses no message in flight, not even with ordered links.
//! - With [`Delivery::NonDuplicating`], a message is used up even if the actor ignores it; stateright leaves it in the network.
//!   The actors reach the same states, but [the full search](crate::Space::verify_in_full) can be many times larger.
//! - A message to an actor that does not exist violates `Contract`. Stateright ignores it.
//! - A message to the actor itself is delayed, reordered and repeated as the [`Delivery`] says, and survives a crash. It is
//!   not in the cluster's network, so [`Faults`](crate::Faults) do not apply. It arrives as a [`Choice`], so
//!   liveness assumes that it arrives at once, and in a random order with other choices.
//! - There is no [symmetry](Cluster::symmetric).

use std::any::{Any, TypeId};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use althing::machine::{Durable, Event, Machine, Value};
use althing::node::NodeId;
use althing::observe::History;
use althing::outbox::{Outbox, Persistent};
use parking_lot::Mutex;
use stateright::actor::{Actor, Command, Id, Out};

use crate::declare::cluster::Cluster;
use crate::faults::network::Network;

/// An actor that can be checked. Like stateright's checker, this one needs to order messages and timers, and to share
/// everything between threads. Every such actor implements this trait.
pub trait Checkable:
    Actor<Msg: Value + Ord, Timer: Value + Ord, Random: Value, State: Send + Sync, Storage: Send + Sync>
    + Send
    + Sync
    + 'static
{
}

impl<A> Checkable for A where
    A: Actor<Msg: Value + Ord, Timer: Value + Ord, Random: Value, State: Send + Sync, Storage: Send + Sync>
        + Send
        + Sync
        + 'static
{
}

/// The kinds of stateright's networks. Choose one here instead of calling [`Cluster::network`], because it also applies to
/// the messages that an actor sends to itself.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Delivery {
    /// `Network::new_unordered_duplicating`, stateright's default. This is [`Network::Monotone`].
    Duplicating,
    /// `Network::new_unordered_nonduplicating`. This is [`Network::InFlight`] with so many [copies](Cluster::copies) of equal
    /// messages.
    NonDuplicating(u8),
    /// `Network::new_ordered`. These are [ordered links](Cluster::ordered_links) with this capacity.
    Ordered(u8),
}

/// An actor with its state, as a [`Machine`]. [`Cluster::actors`] creates them.
pub struct Running<A: Checkable> {
    setup: Setup<A>,
    state: A::State,
    /// The options of each random choice that is still open, by its key.
    open: BTreeMap<String, Vec<A::Random>>,
    disk: Persistent<Disk<A::Storage, A::Msg>>,
}

/// The configuration of a [`Running`] actor.
pub struct Setup<A> {
    id: Id,
    delivery: Delivery,
    actor: Arc<A>,
}

/// What survives the crash of an actor: its storage, and the messages that are on their way from it to itself.
#[derive(Clone, PartialEq, Hash, Debug)]
pub struct Disk<S, M> {
    storage: Option<S>,
    /// Sorted, unless messages arrive in order.
    to_self: Vec<M>,
}

/// A change of a [`Disk`].
#[derive(Clone, PartialEq, Hash, Debug)]
#[non_exhaustive]
pub enum Write<S, M> {
    /// The actor has called `save`.
    Save(S),
    /// These messages are now on their way from the actor to itself.
    ToSelf(Vec<M>),
}

/// The input of a [`Running`] actor. The cluster gives every one that is possible.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Choice<R, M> {
    /// The random choice with this key has this result.
    Random(String, R),
    /// A message from the actor to itself arrives.
    FromSelf(M),
    /// The same, and a copy stays on its way.
    CopyFromSelf(M),
}

impl<A: Checkable, H: History<Running<A>>> Cluster<Running<A>, H> {
    /// A cluster of [stateright's actors](self). As there, the first has `Id` 0. Otherwise like [`new`](Self::new).
    ///
    /// # Panics
    /// If there is no actor, or more than [`MAX_NODES`](crate::MAX_NODES).
    pub fn actors(actors: impl IntoIterator<Item = A>, delivery: Delivery) -> Self {
        let setup = |(id, actor)| Setup { id: Id::from(id), delivery, actor: Arc::new(actor) };
        let mut cluster = Self::new(actors.into_iter().enumerate().map(setup)).choices(Running::choices);
        cluster.options.has_actors = true;
        match delivery {
            Delivery::Duplicating => cluster.network(Network::Monotone),
            Delivery::NonDuplicating(copies) => cluster.network(Network::InFlight).copies(copies),
            Delivery::Ordered(capacity) => cluster.ordered_links(capacity),
        }
    }
}

impl<A: Checkable> Running<A> {
    /// The actor itself.
    pub fn actor(&self) -> &A {
        &self.setup.actor
    }

    /// Its name.
    pub fn id(&self) -> Id {
        self.setup.id
    }

    /// Its state.
    pub fn state(&self) -> &A::State {
        &self.state
    }

    /// What it has saved last, if anything.
    pub fn storage(&self) -> Option<&A::Storage> {
        self.disk.storage.as_ref()
    }

    fn choices(&self) -> Vec<Choice<A::Random, A::Msg>> {
        let options = self.open.iter().flat_map(|(key, options)| options.iter().map(move |it| (key, it)));
        let mut choices: Vec<_> = options.map(|(key, it)| Choice::Random(key.clone(), it.clone())).collect();
        let (delivery, to_self) = (self.setup.delivery, &self.disk.to_self);
        let arriving = if matches!(delivery, Delivery::Ordered(_)) { 1 } else { to_self.len() };
        choices.extend(to_self.iter().take(arriving).cloned().map(Choice::FromSelf));
        if delivery == Delivery::Duplicating {
            choices.extend(to_self.iter().cloned().map(Choice::CopyFromSelf));
        }
        choices.dedup();
        choices
    }

    /// Takes a choice off the list.
    fn close(&mut self, choice: &Choice<A::Random, A::Msg>, out: &mut Outbox<Self>) {
        match choice {
            Choice::Random(key, _) => _ = self.open.remove(key),
            Choice::FromSelf(message) => {
                let mut to_self = self.disk.to_self.clone();
                to_self.iter().position(|it| it == message).map(|place| to_self.remove(place));
                self.disk.record(Write::ToSelf(to_self), out);
            }
            Choice::CopyFromSelf(_) => {}
        }
    }

    fn perform(&mut self, commands: Out<A>, out: &mut Outbox<Self>) {
        for command in commands {
            match command {
                Command::Send(to, message) if to == self.setup.id => self.send_to_self(message, out),
                Command::Send(to, message) => {
                    out.send(NodeId::outside(u32::try_from(usize::from(to)).unwrap_or(u32::MAX)), message);
                }
                Command::SetTimer(timer, _) => out.arm(named(timer)),
                Command::CancelTimer(timer) => out.disarm(named(timer)),
                Command::ChooseRandom(key, options) if options.is_empty() => _ = self.open.remove(&key),
                Command::ChooseRandom(key, options) => _ = self.open.insert(key, options),
                Command::Save(storage) => self.disk.record(Write::Save(storage), out),
            }
        }
    }

    fn send_to_self(&mut self, message: A::Msg, out: &mut Outbox<Self>) {
        let mut to_self = self.disk.to_self.clone();
        let place = match (self.setup.delivery, to_self.binary_search(&message)) {
            (Delivery::Ordered(_), _) => to_self.len(),
            (Delivery::Duplicating, Ok(_)) => return,
            (Delivery::Duplicating | Delivery::NonDuplicating(_), Ok(place) | Err(place)) => place,
        };
        to_self.insert(place, message);
        self.disk.record(Write::ToSelf(to_self), out);
    }

    fn compared(&self) -> impl PartialEq + Hash {
        (&self.setup, &self.state, &self.open, &self.disk)
    }
}

impl<A: Checkable> Machine for Running<A> {
    type Config = Setup<A>;
    type Durable = Disk<A::Storage, A::Msg>;
    type Input = Choice<A::Random, A::Msg>;
    type Message = A::Msg;
    type Timer = &'static A::Timer;
    type Output = ();

    fn restart(setup: Setup<A>, disk: Self::Durable, out: &mut Outbox<Self>) -> Self {
        let mut commands = Out::new();
        let state = setup.actor.on_start(setup.id, &disk.storage, &mut commands);
        let mut running = Self { setup, state, open: BTreeMap::new(), disk: Persistent::restored(disk) };
        running.perform(commands, out);
        running
    }

    fn has_disk(_setup: &Setup<A>) -> bool {
        size_of::<A::Storage>() > 0
    }

    fn durable(&self) -> Self::Durable {
        (*self.disk).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(choice) = &event {
            self.close(choice, out);
        }
        let (Setup { id, ref actor, .. }, mut commands) = (self.setup.clone(), Out::new());
        let mut state = Cow::Borrowed(&self.state);
        match event {
            Event::Message { from, message } => {
                actor.on_msg(id, &mut state, from.index().into(), message, &mut commands);
            }
            Event::Timer(timer) => actor.on_timeout(id, &mut state, timer, &mut commands),
            Event::Input(Choice::Random(_, random)) => {
                actor.on_random(id, &mut state, &random, &mut commands)
            }
            Event::Input(Choice::FromSelf(message) | Choice::CopyFromSelf(message)) => {
                actor.on_msg(id, &mut state, id, message, &mut commands);
            }
        }
        if let Cow::Owned(state) = state {
            self.state = state;
        }
        self.perform(commands, out);
    }
}

/// The timers of a machine are `Copy`, and those of an actor need not be. So each distinct timer is kept until the process
/// ends, and a reference stands for it.
fn named<T: Value + Ord>(timer: T) -> &'static T {
    static NAMES: Mutex<BTreeMap<TypeId, Box<dyn Any + Send>>> = Mutex::new(BTreeMap::new());
    let mut names = NAMES.lock();
    let names = names.entry(TypeId::of::<T>()).or_insert_with(|| Box::new(BTreeSet::<&T>::new()));
    let names = names.downcast_mut::<BTreeSet<&T>>().expect("each type has its own set");
    names.get(&timer).copied().unwrap_or_else(|| {
        let name = &*Box::leak(Box::new(timer));
        names.insert(name);
        name
    })
}

impl<S, M> Durable for Disk<S, M>
where
    S: Clone + PartialEq + Hash + fmt::Debug + Send + Sync + 'static,
    M: Value,
{
    type Write = Write<S, M>;

    fn apply(&mut self, write: &Write<S, M>) {
        match write {
            Write::Save(storage) => self.storage = Some(storage.clone()),
            Write::ToSelf(messages) => self.to_self.clone_from(messages),
        }
    }
}

impl<S, M> Default for Disk<S, M> {
    fn default() -> Self {
        Self { storage: None, to_self: Vec::new() }
    }
}

// Stateright asks only for `PartialEq`. A value that differs from itself violates `Contract`.
impl<S: PartialEq, M: Eq> Eq for Disk<S, M> {}
impl<S: PartialEq, M: Eq> Eq for Write<S, M> {}
impl<A: Checkable> Eq for Running<A> {}

impl<A: Checkable> Clone for Running<A> {
    fn clone(&self) -> Self {
        let Self { setup, state, open, disk } = self;
        Self { setup: setup.clone(), state: state.clone(), open: open.clone(), disk: disk.clone() }
    }
}

impl<A: Checkable> PartialEq for Running<A> {
    fn eq(&self, other: &Self) -> bool {
        self.compared() == other.compared()
    }
}

impl<A: Checkable> Hash for Running<A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.compared().hash(hasher);
    }
}

impl<A: Checkable> fmt::Debug for Running<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.state.fmt(f)?;
        self.open.iter().try_for_each(|(key, options)| write!(f, ", {key:?} is one of {options:?}"))
    }
}

impl<A> Clone for Setup<A> {
    fn clone(&self) -> Self {
        Self { actor: self.actor.clone(), ..*self }
    }
}

impl<A> PartialEq for Setup<A> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.actor, &other.actor)
    }
}

impl<A> Eq for Setup<A> {}

impl<A> Hash for Setup<A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.id.hash(hasher);
    }
}

impl<A> fmt::Debug for Setup<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}
