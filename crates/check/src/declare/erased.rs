//! Cells, stimuli, operations and steps without the type of their machine.

use std::any::Any;
use std::fmt::{self, Debug};

use althing::machine::{Event, Machine, Value};
use althing::node::NodeId;
use althing::observe::{Cause, Step};
use althing::outbox::Op;
use althing::relabel::{Relabel, Renaming};

use crate::base::erased::{Erased, downcast};
use crate::faults::cell::{Cell, Stimulus, Symmetric};

/// A [`Cell`] of any machine.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct AnyCell {
    pub(crate) node: NodeId,
    cell: Erased,
}

impl AnyCell {
    pub(crate) fn new<M: Machine>(cell: Cell<M>) -> Self {
        Self { node: cell.node, cell: Erased::new(cell) }
    }

    pub(crate) fn typed<M: Machine>(&self) -> &Cell<M> {
        self.cell.get()
    }

    pub(crate) fn typed_mut<M: Machine>(&mut self) -> &mut Cell<M> {
        self.cell.get_mut()
    }
}

impl Debug for AnyCell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cell.fmt(f)
    }
}

/// A [`Stimulus`] of any machine.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct AnyStimulus {
    pub(crate) node: NodeId,
    pub(crate) kind: EventKind,
    stimulus: Erased,
}

/// An [`Event`] without its contents.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum EventKind {
    Message { from: NodeId },
    Timer,
    Input,
}

impl AnyStimulus {
    pub(crate) fn new<M: Machine>(node: NodeId, event: Event<M>) -> Self {
        let kind = match event {
            Event::Message { from, .. } => EventKind::Message { from },
            Event::Timer(_) => EventKind::Timer,
            Event::Input(_) => EventKind::Input,
        };
        Self { node, kind, stimulus: Erased::new(Stimulus { node, event }) }
    }

    pub(crate) fn typed<M: Machine>(&self) -> &Stimulus<M> {
        self.stimulus.get()
    }

    pub(crate) fn event<M: Machine>(&self) -> &Event<M> {
        &self.typed().event
    }
}

/// A `Vec<Op<M>>` of any machine.
#[derive(Default)]
pub(crate) struct OpList {
    /// `None` if the list is empty, as it is for most steps. That saves an allocation.
    ops: Option<Box<dyn Any + Send + Sync>>,
    len: usize,
}

/// A `&[Op<M>]` of any machine: the first `len` operations of an [`OpList`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Ops<'a> {
    list: Option<&'a (dyn Any + Send + Sync)>,
    len: usize,
}

impl OpList {
    pub(crate) fn new<M: Machine>(ops: Vec<Op<M>>) -> Self {
        if ops.is_empty() { Self::default() } else { Self { len: ops.len(), ops: Some(Box::new(ops)) } }
    }

    pub(crate) fn all(&self) -> Ops<'_> {
        self.first(self.len)
    }

    pub(crate) fn first(&self, len: usize) -> Ops<'_> {
        Ops { list: self.ops.as_deref(), len }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }
}

impl<'a> Ops<'a> {
    pub(crate) fn typed<M: Machine>(self) -> &'a [Op<M>] {
        match self.list {
            Some(list) => &downcast::<Vec<Op<M>>>(list)[..self.len],
            None => &[],
        }
    }
}

/// A `Durable` of any machine.
pub(crate) type AnyDisk = dyn Any;

/// A [`Step`] of any machine.
#[derive(Clone, Copy)]
pub(crate) struct AnyStep<'a> {
    pub(crate) node: NodeId,
    /// The event, or `None` for a restart. The stimulus's own `node` is ignored.
    pub(crate) cause: Option<&'a AnyStimulus>,
    /// The cell before the step.
    pub(crate) before: &'a AnyCell,
    /// The disk before the step. If this is `None`, the step uses the disk in `before`.
    pub(crate) disk: Option<&'a AnyDisk>,
    pub(crate) performed: Ops<'a>,
    /// The cell after the step. Only its machine is shown.
    pub(crate) after: &'a AnyCell,
    pub(crate) crashed: bool,
}

impl<'a> AnyStep<'a> {
    /// A restart that no crash interrupts.
    pub(crate) fn restart(before: &'a AnyCell, performed: Ops<'a>, after: &'a AnyCell) -> Self {
        Self { node: before.node, cause: None, before, disk: None, performed, after, crashed: false }
    }

    pub(crate) fn typed<M: Machine>(&self) -> Step<'a, M> {
        let before = self.before.typed::<M>();
        Step {
            node: self.node,
            cause: match self.cause {
                Some(stimulus) => Cause::Event(stimulus.event()),
                None => Cause::Restart,
            },
            before: &before.machine,
            disk: match self.disk {
                Some(disk) => downcast(disk),
                None => &before.disk,
            },
            performed: self.performed.typed(),
            after: &self.after.typed::<M>().machine,
            crashed: self.crashed,
        }
    }
}

/// How to rename nodes in everything that belongs to a cluster.
#[derive(Clone, Copy)]
pub(crate) struct Renamer {
    pub(crate) cell: fn(&AnyCell, &Renaming) -> AnyCell,
    pub(crate) stimulus: fn(&AnyStimulus, &Renaming) -> AnyStimulus,
    pub(crate) history: fn(&Erased, &Renaming) -> Erased,
}

impl Renamer {
    pub(crate) fn new<M: Symmetric, H: Relabel + Value>() -> Self {
        Self {
            cell: |cell, renaming| AnyCell::new(cell.typed::<M>().relabel(renaming)),
            stimulus: |stimulus, renaming| {
                let Stimulus { node, event } = stimulus.typed::<M>().relabel(renaming);
                AnyStimulus::new(node, event)
            },
            history: |history, renaming| Erased::new(history.get::<H>().relabel(renaming)),
        }
    }
}
