//! The layer of a [`Runner`](super::Runner): inputs go straight in, and outputs straight out.

use althing::{Event, Machine};
use tokio::time::Instant;

use super::layer::{Core, Layer, Serializable};
use super::timers::Timers;
use crate::network::Incoming;

/// Watches a machine, on the machine's thread.
pub(crate) trait Observer<M: Machine>: Send + 'static {
    fn output(&mut self, output: M::Output);

    /// All effects so far were performed, so the state is durable and its timers run.
    fn settled(&mut self, _: &M, _: &mut Timers<M::Timer>) {}

    /// Ends the batch with the inputs of callers that cannot wait for room in the queue of orders.
    fn close_batch(&mut self, _: &mut Core<M, M::Message>, _is_last: bool) {}

    /// See [`Layer::configure`].
    fn configure(&self, machine: M::Config, _generation: u32) -> M::Config {
        machine
    }

    /// See [`Layer::min_version`].
    fn min_version(&self, _: &M::Message) -> Option<u16> {
        None
    }
}

impl<M: Machine, F: FnMut(M::Output) + Send + 'static> Observer<M> for F {
    fn output(&mut self, output: M::Output) {
        self(output);
    }
}

type Inspection<M> = Box<dyn FnOnce(&M) + Send>;

pub(super) enum Order<M: Machine> {
    Input(M::Input),
    Inspect(Inspection<M>),
    Stop,
}

pub(super) struct Direct<M> {
    observer: Box<dyn Observer<M>>,
    /// These wait until the batch is durable.
    inspections: Vec<Inspection<M>>,
    stop_by: Option<Instant>,
}

impl<M: Machine> Direct<M> {
    pub(super) fn new(observer: impl Observer<M>) -> Self {
        Self { observer: Box::new(observer), inspections: Vec::new(), stop_by: None }
    }
}

impl<M: Serializable> Layer<M> for Direct<M> {
    type Packet = M::Message;
    type Order = Order<M>;

    const IS_STRICT: bool = true;
    const COUNTS_SUSPEND: bool = true;

    fn packet(message: M::Message) -> M::Message {
        message
    }

    fn configure(&self, machine: M::Config, generation: u32) -> M::Config {
        self.observer.configure(machine, generation)
    }

    fn min_version(&self, message: &M::Message) -> Option<u16> {
        self.observer.min_version(message)
    }

    fn receive(&mut self, incoming: Incoming<M::Message>, core: &mut Core<M, M::Message>) {
        match incoming {
            Incoming::Message { from, message } => core.step(Event::Message { from, message }),
            Incoming::Unreachable(_) => {} // Every machine must expect losses.
        }
    }

    fn obey(&mut self, order: Option<Order<M>>, core: &mut Core<M, M::Message>) {
        match order {
            Some(Order::Input(input)) => core.step(Event::Input(input)),
            Some(Order::Inspect(inspection)) => self.inspections.push(inspection),
            Some(Order::Stop) | None => self.stop_by = Some(Instant::now()),
        }
    }

    fn close_batch(&mut self, core: &mut Core<M, M::Message>) {
        self.observer.close_batch(core, self.stop_by.is_some());
    }

    fn output(&mut self, output: M::Output, _: &Core<M, M::Message>) {
        self.observer.output(output);
    }

    fn settled(&mut self, core: &mut Core<M, M::Message>) {
        self.observer.settled(&core.machine, &mut core.timers);
        self.inspections.drain(..).for_each(|inspect| inspect(&core.machine));
    }

    fn stop_by(&self) -> Option<Instant> {
        self.stop_by
    }

    fn stop(self, _: Vec<Order<M>>, _: &Core<M, M::Message>) {}
}
