//! A machine that is started and stopped while its node runs.

use alloc::collections::BTreeSet;
use core::{fmt, mem};

use crate::machine::{Event, Machine};
use crate::outbox::{Op, Outbox};
use crate::relabel::{Relabel, Renaming};

/// Runs the machine `M` from each [`Switch::Start`] to the next [`Switch::Stop`]. Use it as a [`Part`](crate::part::Part).
/// `OnDemand` itself has no configuration, because each start brings one for `M`. After a restart of the node, `M` is stopped.
///
/// To `M`, a stop is a crash between two steps. It keeps its disk, loses its memory and its timers, and gets no messages or inputs
/// until the next start. `M` is not told of the stop, so the outer machine must end any work that `M` has ordered. If a reaction to
/// one of its outputs stops `M`, the remaining effects of that step are still passed on.
///
/// Writes of [`record_behind`](crate::Persistent::record_behind) are synced at the end of their step, because the next run assumes
/// that its disk is durable. A host need not acknowledge synced writes, so `M` must not wait for an acknowledgement.
///
/// Each start increments [a counter](Self::runs). To keep a model checker's search finite, limit the starts or bound that counter.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OnDemand<M: Machine> {
    state: State<M, M::Durable>,
    /// The number of starts since the node's restart.
    run: u64,
    /// The timers that a stop must disarm.
    armed: BTreeSet<M::Timer>,
    /// The effects of the machine's latest step. It is empty between steps, and keeps its memory.
    emitted: Outbox<M>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
enum State<M, D> {
    Running(M),
    Stopped(D),
}

/// An input of [`OnDemand`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Switch<C, I> {
    /// Starts the machine from its disk, with this configuration. A machine that already runs keeps its old configuration.
    Start(C),
    /// Stops the machine and its timers, if it runs.
    Stop,
    /// Gives the machine an input, if it runs.
    Input(I),
}

/// A timer of [`OnDemand`]. It names its run, so that a late expiry cannot reach the next run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct TimerOfRun<T> {
    /// The number of the run, which counts from 1 after each restart of the node.
    pub run: u64,
    /// The machine's own timer. The host runs it for as long as it would without `OnDemand`.
    pub timer: T,
}

impl<M: Machine> Machine for OnDemand<M> {
    type Config = ();
    type Durable = M::Durable;
    type Input = Switch<M::Config, M::Input>;
    type Message = M::Message;
    type Timer = TimerOfRun<M::Timer>;
    type Output = M::Output;

    fn restart((): (), disk: M::Durable, _: &mut Outbox<Self>) -> Self {
        Self { state: State::Stopped(disk), run: 0, armed: BTreeSet::new(), emitted: Outbox::new() }
    }

    fn durable(&self) -> M::Durable {
        match &self.state {
            State::Running(machine) => machine.durable(),
            State::Stopped(disk) => disk.clone(),
        }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Switch::Start(config)) => self.start(config),
            Event::Input(Switch::Stop) => self.stop(),
            Event::Input(Switch::Input(input)) => self.forward(Event::Input(input)),
            Event::Message { from, message } => self.forward(Event::Message { from, message }),
            Event::Timer(TimerOfRun { run, timer }) if run == self.run => {
                self.armed.remove(&timer);
                self.forward(Event::Timer(timer));
            }
            // This expiry was already under way when an earlier run stopped.
            Event::Timer(_) => {}
        }
        self.pass_on(out);
    }
}

impl<M: Machine> OnDemand<M> {
    /// The machine, if it runs.
    pub fn running(&self) -> Option<&M> {
        match &self.state {
            State::Running(machine) => Some(machine),
            State::Stopped(_) => None,
        }
    }

    /// How often the machine has been started since the node's restart.
    pub fn runs(&self) -> u64 {
        self.run
    }

    fn start(&mut self, config: M::Config) {
        if let State::Stopped(disk) = &mut self.state {
            self.run += 1;
            self.state = State::Running(M::restart(config, mem::take(disk), &mut self.emitted));
        }
    }

    fn stop(&mut self) {
        if let State::Running(machine) = &self.state {
            self.state = State::Stopped(machine.durable());
            for timer in &self.armed {
                self.emitted.disarm(*timer);
            }
        }
    }

    fn forward(&mut self, event: Event<M>) {
        if let State::Running(machine) = &mut self.state {
            machine.step(event, &mut self.emitted);
        }
    }

    fn pass_on(&mut self, out: &mut Outbox<Self>) {
        let run = self.run;
        for op in self.emitted.drain() {
            out.relay(match op {
                Op::Write(write) => Op::Write(write),
                Op::Sync => Op::Sync,
                Op::Send { to, message } => Op::Send { to, message },
                Op::Arm(timer) => {
                    self.armed.insert(timer);
                    Op::Arm(TimerOfRun { run, timer })
                }
                Op::Disarm(timer) => {
                    self.armed.remove(&timer);
                    Op::Disarm(TimerOfRun { run, timer })
                }
                Op::Output(output) => Op::Output(output),
            });
        }

        // A later step could not wait for a write of `record_behind`, because the host has drained it by then.
        out.barrier();
    }
}

impl<M: Machine> fmt::Debug for OnDemand<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OnDemand").field("run", &self.run).field("state", &self.state).finish_non_exhaustive()
    }
}

impl<M: Machine<Durable: Relabel, Timer: Relabel> + Relabel> Relabel for OnDemand<M> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        Self {
            state: self.state.relabel(renaming),
            run: self.run,
            armed: self.armed.relabel(renaming),
            emitted: Outbox::new(),
        }
    }
}
