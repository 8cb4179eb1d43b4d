//! A simulated host: it runs a machine, and performs what the machine asks for on a disk in memory.
//!
//! A cluster uses one [`Host`] for all its nodes. You can also use one to drive a single machine
//! yourself.
//!
//! If a sync follows a write in the same step, the write is durable before any later effect. Otherwise
//! it is a *write behind*: the host makes it durable later, in order. If the node crashes first, the disk
//! has the first few writes behind: none, all, or any number in between. A host can acknowledge writes
//! behind with an input.

use althing::machine::{Durable, Event, Machine, WriteOf};
use althing::node::NodeId;
use althing::outbox::{Op, Outbox};

use crate::faults::cell::{Cell, Tamper};
use crate::faults::time::{Window, Windows};

/// Returns the input which tells a node that this write, and every one before it, is durable. `None` if the
/// host does not acknowledge it.
pub type Acknowledges<M> = dyn Fn(&WriteOf<M>) -> Option<<M as Machine>::Input> + Send + Sync;

/// Runs the machines of a cluster.
pub struct Host<M: Machine> {
    /// How it misbehaves, if it does.
    pub(crate) tamper: Tamper<M>,
    pub(crate) acknowledges: Box<Acknowledges<M>>,
    /// Whether timers that were stopped may expire late.
    pub(crate) is_late: bool,
    /// When timers expire. `None`: at any moment.
    pub(crate) windows: Option<Box<Windows<M>>>,
}

impl<M: Machine> Default for Host<M> {
    fn default() -> Self {
        Self { tamper: Tamper::default(), acknowledges: Box::new(|_| None), is_late: false, windows: None }
    }
}

impl<M: Machine> Host<M> {
    /// An honest host that makes writes behind durable later, and acknowledges them with these inputs.
    pub fn behind(acknowledges: impl Fn(&WriteOf<M>) -> Option<M::Input> + Send + Sync + 'static) -> Self {
        Self { acknowledges: Box::new(acknowledges), ..Self::default() }
    }

    /// Starts a node with this disk. Returns it with the operations of the start, as an observer sees
    /// them.
    pub fn start(&self, node: NodeId, config: M::Config, disk: M::Durable) -> (Cell<M>, Vec<Op<M>>) {
        let (mut cell, ops) = self.boot(node, config, disk);
        let seen = self.perform(&mut cell, &ops);
        (cell, seen.unwrap_or(ops))
    }

    /// Like [`Self::start`], but returns the operations that the machine asks for, without performing them.
    pub(crate) fn boot(&self, node: NodeId, config: M::Config, disk: M::Durable) -> (Cell<M>, Vec<Op<M>>) {
        let mut out = Outbox::new();
        let machine = M::restart(config.clone(), (self.tamper.reads)(disk.clone()), &mut out);
        let ops = (self.tamper.performs)(out.drain().collect());
        (Cell::new(node, config, machine, disk), ops)
    }

    /// Lets the machine handle an event. Returns the operations that it asks for, without performing
    /// them.
    pub fn step(&self, cell: &mut Cell<M>, event: Event<M>) -> Vec<Op<M>> {
        self.step_in(cell, event, &mut Outbox::new(), Vec::new())
    }

    /// The same, but it reuses the memory of an empty outbox and of a list.
    pub(crate) fn step_in(
        &self,
        cell: &mut Cell<M>,
        event: Event<M>,
        out: &mut Outbox<M>,
        mut ops: Vec<Op<M>>,
    ) -> Vec<Op<M>> {
        ops.clear();
        if let Event::Timer(timer) = &event {
            if self.is_late_expiry(cell, timer) {
                cell.stopped.retain(|stopped| stopped != timer);
            } else {
                cell.disarm(timer);
            }
        }
        if (self.tamper.ignores)(&cell.machine, &event) {
            return ops;
        }
        cell.machine.step(event, out);
        ops.extend(out.drain());
        (self.tamper.performs)(ops)
    }

    /// Performs operations on the disk and the timers. Messages and outputs are up to the caller.
    ///
    /// Returns the operations as an observer sees them, if that differs from `ops`. An observer sees a
    /// write when it reaches the disk. So writes behind are missing, and those from earlier steps
    /// appear right before the next sync.
    pub fn perform(&self, cell: &mut Cell<M>, ops: &[Op<M>]) -> Option<Vec<Op<M>>> {
        if cell.behind.is_empty() && syncs_every_write(ops) {
            ops.iter().for_each(|op| self.perform_one(cell, op));
            return None;
        }
        let untold = cell.behind.len();
        let mut seen = Vec::new();
        for op in ops {
            match op {
                Op::Write(write) => cell.behind.push(write.clone()),
                Op::Sync => {
                    seen.extend(cell.keep(cell.unsynced()).into_iter().map(Op::Write));
                    seen.push(Op::Sync);
                    // The step's own writes before the sync are not acknowledged: it knows that they
                    // are durable.
                    cell.behind.truncate(untold);
                    cell.synced = untold;
                }
                Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {
                    self.perform_one(cell, op);
                    seen.push(op.clone());
                }
            }
        }
        self.forget_untellable(cell);
        (seen != ops).then_some(seen)
    }

    /// Performs an operation. A write is durable at once.
    fn perform_one(&self, cell: &mut Cell<M>, op: &Op<M>) {
        match op {
            Op::Write(write) => cell.disk.apply(write),
            Op::Arm(timer) => {
                if self.is_late && cell.timers.contains(timer) {
                    cell.stop(*timer);
                }
                cell.arm(*timer, self.clock(cell.node, timer));
            }
            Op::Disarm(timer) => {
                if cell.disarm(timer) && self.is_late {
                    cell.stop(*timer);
                }
            }
            Op::Sync | Op::Send { .. } | Op::Output(_) => {}
        }
    }

    /// The next acknowledgement: that of the oldest write behind that has one.
    pub fn due(&self, cell: &Cell<M>) -> Option<M::Input> {
        self.first_due(cell).map(|(_, input)| input)
    }

    /// If the event is the next acknowledgement, makes the writes that it covers durable. Returns those
    /// that were not durable before.
    pub fn acknowledge(&self, cell: &mut Cell<M>, event: &Event<M>) -> Vec<WriteOf<M>> {
        let Event::Input(input) = event else { return Vec::new() };
        match self.first_due(cell) {
            Some((last, due)) if due == *input => {
                let durable = cell.keep((last + 1).saturating_sub(cell.synced));
                cell.behind.drain(..=last);
                cell.synced = cell.synced.saturating_sub(last + 1);
                durable
            }
            Some(_) | None => Vec::new(),
        }
    }

    fn first_due(&self, cell: &Cell<M>) -> Option<(usize, M::Input)> {
        cell.behind.iter().enumerate().find_map(|(i, write)| Some((i, (self.acknowledges)(write)?)))
    }

    /// Removes the writes that are durable and have no acknowledgement to wait for.
    fn forget_untellable(&self, cell: &mut Cell<M>) {
        for i in (0..cell.synced).rev() {
            if (self.acknowledges)(&cell.behind[i]).is_none() {
                cell.behind.remove(i);
                cell.synced -= 1;
            }
        }
    }
}

/// Whether a sync follows each write before any other effect does.
fn syncs_every_write<M: Machine>(ops: &[Op<M>]) -> bool {
    let mut is_synced = true;
    for op in ops {
        match op {
            Op::Write(_) => is_synced = false,
            Op::Sync => is_synced = true,
            Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) if is_synced => {}
            Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => return false,
        }
    }
    is_synced
}

impl<M: Machine> Host<M> {
    pub(crate) fn window(&self, node: NodeId, timer: &M::Timer) -> Option<Window> {
        let window = self.windows.as_ref()?(node, timer);
        Some(window.later((self.tamper.tardy)(timer)))
    }

    /// The clock of a timer that is armed now. `None` in a cluster without time.
    pub(crate) fn clock(&self, node: NodeId, timer: &M::Timer) -> Option<u16> {
        self.window(node, timer).map(Window::clock)
    }

    /// Whether the next expiry of this timer would be an old one. If the running timer may expire too, the machine cannot tell the
    /// two apart. Then the running one goes first, which loses no run, because the old expiry can follow at any time.
    pub(crate) fn is_late_expiry(&self, cell: &Cell<M>, timer: &M::Timer) -> bool {
        if cell.stopped.binary_search(timer).is_err() {
            return false;
        }
        let Ok(place) = cell.timers.binary_search(timer) else { return true };
        matches!(self.window(cell.node, timer), Some(window) if !window.is_open(cell.clocks[place]))
    }
}

impl<M: Machine> Cell<M> {
    /// How many of the writes behind are not on the disk yet.
    pub fn unsynced(&self) -> usize {
        self.behind.len() - self.synced
    }

    /// Moves the next `count` writes behind to the disk, and returns them.
    ///
    /// # Panics
    /// If there are fewer.
    pub fn keep(&mut self, count: usize) -> Vec<WriteOf<M>> {
        let kept = self.behind[self.synced..][..count].to_vec();
        kept.iter().for_each(|write| self.disk.apply(write));
        self.synced += count;
        kept
    }

    /// The disk as it will be once every write behind has reached it.
    pub fn disk_at_last(&self) -> M::Durable {
        let mut disk = self.disk.clone();
        self.behind[self.synced..].iter().for_each(|write| disk.apply(write));
        disk
    }
}
