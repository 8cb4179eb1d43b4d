//! Runs recorded machines again, and judges them.

use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

use althing::machine::{Durable, Event, Machine, WriteOf};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};
use althing::recording::{Line, Start};

use crate::declare::cluster::Cluster;
use crate::declare::property::{Condition, Stopped, View};
use crate::faults::cell::Cell;
use crate::tools::audit::recording::{Item, LineOf, StartOf, What, malformed};
use crate::tools::audit::{AuditError, Recorded, Violation};
use crate::trace::shortened;

/// The disk is cloned after this many writes, which takes less time than applying each of them twice.
const MANY: usize = 1_000;

/// Appended to a violation if the disk that a server read at its restart does not match its recorded writes.
const UNEXPLAINED_DISK: &str = "the recorded writes do not lead to the disk that it has read: either it has lost synced writes, \
                                or a part of the recording is missing";

pub(super) struct Judge<'a, M: Machine, H: History<M>> {
    cluster: &'a Cluster<M, H>,
    /// The servers that have started, in the order of their numbers.
    cells: Vec<Cell<M>>,
    /// One for each of them.
    shadows: Vec<Shadow<M>>,
    history: H,
    /// Operations as JSON.
    text: Vec<u8>,
}

/// What a server was like before.
struct Shadow<M: Machine> {
    /// The machine, one step behind. To let it run twice takes less time than to clone it for each step.
    machine: M,
    /// The disk some time ago.
    disk: M::Durable,
    /// The writes since then.
    writes: Vec<WriteOf<M>>,
    /// How many of them were durable for certain.
    synced: usize,
}

impl<M: Machine> Shadow<M> {
    fn new(machine: &M, disk: &M::Durable) -> Self {
        Self { machine: machine.clone(), disk: disk.clone(), writes: Vec::new(), synced: 0 }
    }

    /// Everything that was written is durable, and `disk` has it.
    fn sync(&mut self, disk: &M::Durable) {
        if self.writes.len() > MANY {
            self.disk = disk.clone();
            self.writes.clear();
        }
        self.synced = self.writes.len();
    }

    /// The server has stopped, and its restart has read this disk. Returns whether a crash can leave that disk: it has the
    /// synced writes, and the first few of the others.
    ///
    /// If so, the shadow gets the same disk. If not, it keeps the synced writes, so that invariants can see what was lost.
    fn stop(&mut self, read: &M::Durable) -> bool {
        self.writes.drain(..self.synced).for_each(|write| self.disk.apply(&write));

        let mut possible = self.disk.clone();
        let mut unsynced = self.writes.iter();
        while possible != *read {
            let Some(write) = unsynced.next() else { return false };
            possible.apply(write);
        }
        self.disk = possible;
        true
    }
}

/// Why a line is wrong.
enum Wrong {
    /// A broken rule, and what has happened.
    Violates(&'static str, String),
    Malformed(serde_json::Error),
}

impl<'a, M: Recorded, H: History<M>> Judge<'a, M, H> {
    pub(super) fn new(cluster: &'a Cluster<M, H>) -> Self {
        Self { cluster, cells: Vec::new(), shadows: Vec::new(), history: H::default(), text: Vec::new() }
    }

    /// Judges a line, and returns the operations that the server has performed.
    pub(super) fn judge(&mut self, item: Item<M>) -> Result<Vec<Op<M>>, AuditError> {
        let Item { node, file, line, what } = item;
        let judged = match what {
            What::Skipped => Ok(Vec::new()),
            What::Start(start) => self.start(*start),
            What::Step(step) => self.step(node, step),
        };
        judged.map_err(|wrong| match wrong {
            Wrong::Violates(rule, what) => {
                Violation { node, file: file.to_path_buf(), line, rule, what }.into()
            }
            Wrong::Malformed(reason) => malformed(&file, line, &reason),
        })
    }

    /// The servers that invariants see.
    pub(super) fn started(&self) -> NodeSet {
        self.cells.iter().map(|cell| cell.node).collect()
    }

    fn place(&self, node: NodeId) -> Result<usize, usize> {
        self.cells.binary_search_by_key(&node, |cell| cell.node)
    }

    fn start(&mut self, start: StartOf<M>) -> Result<Vec<Op<M>>, Wrong> {
        if self.cluster.options.has_specification() {
            let why =
                "an audit cannot judge linearizable(), because recordings share no clock; use history::judge";
            return Err(Wrong::Violates("Declaration", why.into()));
        }
        let Start { node, config, disk, effects, .. } = start;
        let mut out = Outbox::new();
        let run = || M::restart(config.clone(), disk.clone(), &mut out);
        let machine =
            catch_unwind(AssertUnwindSafe(run)).map_err(|_| panicked(&format_args!("its start")))?;
        let difference = differ(&format_args!("its start"), &out.drain().collect::<Vec<_>>(), &effects);
        let shadow = || Shadow::new(&machine, &disk);
        let (place, mut before, shadow) = match self.place(node) {
            Ok(place) => (place, std::mem::replace(&mut self.shadows[place], shadow()), None),
            Err(place) => (place, shadow(), Some(shadow())),
        };
        let cell = Cell::new(node, config, machine, disk);
        match shadow {
            Some(shadow) => {
                self.cells.insert(place, cell);
                self.shadows.insert(place, shadow);
            }
            None => self.cells[place] = cell,
        }
        let is_explained = before.stop(&self.cells[place].disk);
        let Shadow { machine: before, disk, .. } = &before;
        let (cause, after) = (Cause::Restart, &self.cells[place].machine);
        let step = Step { node, cause, before, disk, performed: &effects, after, crashed: false };
        let broken = see(self.cluster, &mut self.history, &step);
        match self.perform(place, broken, difference, &format_args!("its start"), effects) {
            Err(Wrong::Violates(rule, what)) if !is_explained => {
                Err(Wrong::Violates(rule, format!("{what}\n{UNEXPLAINED_DISK}")))
            }
            judged => judged,
        }
    }

    fn step(&mut self, node: NodeId, line: LineOf<M>) -> Result<Vec<Op<M>>, Wrong> {
        let Line { synced, event, effects, .. } = line;
        let place = self.place(node).unwrap_or_default(); // Nothing comes before the start.
        let (cell, shadow) = (&mut self.cells[place], &mut self.shadows[place]);
        if synced {
            shadow.sync(&cell.disk);
        }
        if let Event::Timer(timer) = &event {
            cell.disarm(timer);
        }
        let mut out = Outbox::new();
        let run = || cell.machine.step(event.clone(), &mut out);
        catch_unwind(AssertUnwindSafe(run)).map_err(|_| panicked(&event))?;
        let (mut performed, mut difference): (Vec<_>, _) = (out.drain().collect(), None);
        self.text.clear();
        serde_json::to_writer(&mut self.text, &performed).map_err(Wrong::Malformed)?;
        if self.text != effects.get().as_bytes() {
            let recorded = serde_json::from_str(effects.get()).map_err(Wrong::Malformed)?;
            difference = differ(&event, &performed, &recorded);
            performed = recorded;
        }
        let (before, disk, after) = (&shadow.machine, &cell.disk, &cell.machine);
        let cause = Cause::Event(&event);
        let step = Step { node, cause, before, disk, performed: &performed, after, crashed: false };
        let broken = see(self.cluster, &mut self.history, &step);
        let performed = self.perform(place, broken, difference, &event, performed)?;
        self.shadows[place].machine.step(event, &mut out);
        Ok(performed)
    }

    /// Performs operations on the disk and the timers, and judges all servers afterwards. `broken` is a rule that the
    /// step itself has broken.
    fn perform(
        &mut self,
        place: usize,
        broken: Option<&'static str>,
        difference: Option<String>,
        event: &dyn Debug,
        performed: Vec<Op<M>>,
    ) -> Result<Vec<Op<M>>, Wrong> {
        let (cell, shadow) = (&mut self.cells[place], &mut self.shadows[place]);
        for op in &performed {
            match op {
                Op::Write(write) => {
                    cell.disk.apply(write);
                    shadow.writes.push(write.clone());
                }
                Op::Arm(timer) => cell.arm(*timer, None),
                Op::Disarm(timer) => drop(cell.disarm(timer)),
                Op::Sync | Op::Send { .. } | Op::Output(_) => {}
            }
        }
        match (broken.or_else(|| self.look(place)), difference) {
            (None, None) => Ok(performed),
            (rule, Some(difference)) => Err(Wrong::Violates(rule.unwrap_or("Contract"), difference)),
            (Some(rule), None) => {
                let what = format!("after {}, it performed {}", shown(event), shown(&performed));
                Err(Wrong::Violates(rule, what))
            }
        }
    }

    /// Judges all servers after this one has changed. Returns the first invariant that is violated.
    fn look(&self, place: usize) -> Option<&'static str> {
        let holds = |condition: &Condition<M, H>| match condition {
            Condition::Node(holds) => holds(&self.cells[place]),
            Condition::Always(holds) => {
                holds(&View::of_running(&self.cells, &self.history, Stopped::default()))
            }
            Condition::Contract | Condition::DeadIsDead | Condition::Step(_) => true,
            Condition::Recoverable(_) | Condition::Sometimes(_) | Condition::DoneAtRest(_) => true,
            Condition::Linearizable | Condition::Answered | Condition::AtRest => true,
        };
        let broken = |condition: &Condition<M, H>| {
            !catch_unwind(AssertUnwindSafe(|| holds(condition))).unwrap_or(false)
        };
        first_broken(self.cluster, broken)
    }
}

/// Shows a step to the history, and judges it. Returns the first invariant that is violated.
fn see<M: Machine, H: History<M>>(
    cluster: &Cluster<M, H>,
    history: &mut H,
    step: &Step<'_, M>,
) -> Option<&'static str> {
    history.observe(step);
    let broken = |condition: &Condition<M, H>| match condition {
        Condition::Step(holds) => !catch_unwind(AssertUnwindSafe(|| holds(step))).unwrap_or(false),
        Condition::Contract | Condition::DeadIsDead | Condition::Node(_) | Condition::Always(_) => false,
        Condition::Recoverable(_) | Condition::Sometimes(_) | Condition::DoneAtRest(_) => false,
        Condition::Linearizable | Condition::Answered | Condition::AtRest => false,
    };
    first_broken(cluster, broken)
}

/// The name of the first property whose condition is broken.
fn first_broken<M: Machine, H: History<M>>(
    cluster: &Cluster<M, H>,
    is_broken: impl Fn(&Condition<M, H>) -> bool,
) -> Option<&'static str> {
    cluster.typed.conditions.iter().position(is_broken).map(|index| cluster.options.properties[index].0)
}

fn panicked(event: &dyn Debug) -> Wrong {
    Wrong::Violates("Contract", format!("its machine panics after {}", shown(event)))
}

/// Describes the first difference between what a machine asks for and what its server performed.
fn differ<M: Machine>(event: &dyn Debug, asked: &[Op<M>], performed: &Vec<Op<M>>) -> Option<String> {
    let same = asked.iter().zip(performed).take_while(|(asked, performed)| asked == performed).count();
    let show = |ops: &[Op<M>]| ops.get(same).map_or("nothing more".into(), |op| shown(op));
    (asked != performed).then(|| {
        let (event, asked, performed) = (shown(event), show(asked), show(performed));
        format!("after {event}, it performed {performed}, but its machine asks for {asked}")
    })
}

fn shown(value: &dyn Debug) -> String {
    shortened(format!("{value:?}"))
}
