//! Runs the machines of a cluster for a [`Space`](crate::Space), which knows them only by number.
//!
//! Only this module, [`values`](crate::values) and what they call are compiled separately for each type
//! of machine. A space asks each question only once, so only what a [live run](live) calls needs to be fast.

mod contract;
mod crashes;
pub mod foreign;
mod live;
mod observe;
mod offers;
mod start;
mod states;
mod step;
mod timers;
pub(crate) mod world;

use std::collections::BTreeSet;
use std::mem::discriminant;
use std::sync::atomic::{self, AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::History;
use althing::outbox::Op;
use althing::relabel::{Relabel, Renaming};
use parking_lot::Mutex;

use crate::base::intern::{Memo, Places};
use crate::base::panics::catch;
use crate::base::signature::Signature;
use crate::declare::cluster::Cluster;
use crate::declare::linearizable::Monitor;
use crate::declare::values::Values;
use crate::faults::cell::{Cell, Renamer, Stimulus};
use crate::faults::crash_point::CrashPoints;
use crate::faults::network::MAX_NODES;
use crate::faults::time::Window;
use crate::space::behaviour::{Behaviour, CalmCell, Life, Offers, Outcome, Restart, Sends, Started};
use crate::space::live::LiveNodes;
use crate::space::messages::Messages;
use crate::space::settings::Settings;
use crate::space::state::Nodes;
use crate::trace;
use crate::trace::{Effect, Line};

pub(crate) struct Interpreter<M: Machine, H: History<M>> {
    pub(crate) cluster: Arc<Cluster<M, H>>,
    settings: Settings,
    pub(crate) values: Values<M, H>,
    /// The inputs that the application may give, as the environment sees them.
    inputs: Vec<Event<M>>,
    /// Results of recovery checks, by property and cells. They are slow, and don't depend on the history.
    recovers: Memo<(usize, [u32; MAX_NODES]), bool>,
    /// For each history, the invariants that are true of it without a look at the nodes, as bits.
    true_of_history: Places<AtomicU64, 32>,
    /// For each witness, whether it has looked at the network. For each invariant, whether it has looked at the nodes.
    has_looked: Vec<AtomicBool>,
    /// See [`Behaviour::be_thorough`].
    is_thorough: AtomicBool,
    /// See [`Behaviour::without_digests`].
    ignores_digests: bool,
    caveats: Mutex<BTreeSet<String>>,
    /// Something that can happen in this cluster, to find out how properties treat a first start.
    any_event: OnceLock<Event<M>>,
    /// The machines after their first starts, to find out whether the history looks at them.
    first_machines: OnceLock<Vec<M>>,
}

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    pub(crate) fn new(cluster: Arc<Cluster<M, H>>) -> Self {
        let settings = cluster.settings();
        let (values, is_thorough) = (Values::new(settings.nodes), AtomicBool::new(false));
        let has_looked = settings.claims.iter().map(|_| AtomicBool::new(false)).collect();
        Self {
            values,
            inputs: cluster.inputs.iter().cloned().map(Event::Input).collect(),
            cluster,
            settings,
            recovers: Memo::new(),
            true_of_history: Places::default(),
            has_looked,
            is_thorough,
            ignores_digests: false,
            caveats: Mutex::default(),
            any_event: OnceLock::new(),
            first_machines: OnceLock::new(),
        }
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The numbers of these values. Places of nodes that do not exist are 0.
    pub(crate) fn intern(&self, cells: Vec<Cell<M>>, history: (H, Monitor)) -> Nodes {
        let mut numbers = [0; MAX_NODES];
        for (number, cell) in numbers.iter_mut().zip(cells) {
            *number = self.intern_running(cell, &[]);
        }
        Nodes { cells: numbers, history: self.values.histories.intern(history), opening: 0 }
    }

    fn running(&self, cells: &[u32], up: NodeSet) -> Vec<&M> {
        up.iter().map(|node| &self.values.cells.get(cells[node.index()]).machine).collect()
    }

    fn timers(&self, node: NodeId, timers: impl Iterator<Item = M::Timer>) -> Vec<u32> {
        let stimulus = |timer| Stimulus { node, event: Event::Timer(timer) };
        timers.map(|timer| self.values.stimuli.intern(stimulus(timer))).collect()
    }

    fn choices(&self, cell: &Cell<M>) -> Vec<M::Input> {
        self.cluster.choices.as_ref().map_or_else(Vec::new, |choices| choices(&cell.machine))
    }

    fn is_declared_dead(&self, event: &Event<M>, receiver: &M) -> bool {
        match (event, &self.cluster.dead) {
            // A message of a foreign node is dead only for the digest.
            (Event::Message { from, message }, Some(dead)) if !self.ignores_digests => {
                dead(message, *from, receiver)
            }
            (Event::Message { .. } | Event::Timer(_) | Event::Input(_), _) => false,
        }
    }

    fn renamer(&self) -> &Renamer<M, H> {
        self.cluster.renamer.as_ref().expect("only symmetric clusters are renamed")
    }

    fn note(&self, caveat: &str) {
        self.caveats.lock().insert(caveat.to_owned());
    }

    fn describe_machine(&self, machine: &M) -> String {
        catch(|| (self.cluster.describe)(machine)).unwrap_or_else(|panic| format!("(describe {panic})"))
    }
}

impl<M: Machine, H: History<M>> Behaviour for Interpreter<M, H> {
    fn anew(&self) -> Arc<dyn Behaviour> {
        Arc::new(Self { ignores_digests: self.ignores_digests, ..Self::new(self.cluster.clone()) })
    }

    fn without_digests(&self) -> Arc<dyn Behaviour> {
        Arc::new(Self { ignores_digests: true, ..Self::new(self.cluster.clone()) })
    }

    fn live(self: Arc<Self>, nodes: &Nodes) -> Box<dyn LiveNodes> {
        Box::new(live::Live::new(self, nodes))
    }

    fn census(&self) -> u64 {
        self.values.census()
    }

    fn be_thorough(&self) {
        self.is_thorough.store(true, atomic::Ordering::Relaxed);
    }

    fn caveats(&self) -> Vec<String> {
        self.caveats.lock().iter().cloned().collect()
    }

    fn restore_caveats(&self, caveats: &[String]) {
        caveats.iter().for_each(|caveat| self.note(caveat));
    }

    fn start(&self) -> Result<Started, String> {
        self.start_all()
    }

    fn prologue(&self) -> Vec<u32> {
        let prologue = self.cluster.prologue.iter();
        let stimulus = |(node, event): &(NodeId, Event<M>)| Stimulus { node: *node, event: event.clone() };
        prologue.map(|event| self.values.stimuli.intern(stimulus(event))).collect()
    }

    fn first(&self) -> Vec<u32> {
        let first = self.cluster.first.iter();
        let stimulus =
            |(node, input): &(NodeId, M::Input)| Stimulus { node: *node, event: Event::Input(input.clone()) };
        first.map(|first| self.values.stimuli.intern(stimulus(first))).collect()
    }

    fn unstarted(&self, cell: u32) -> u32 {
        self.intern_unstarted(cell)
    }

    fn inputs(&self) -> Vec<trace::Event> {
        self.inputs.iter().map(|input| self.cluster.codecs.event(input)).collect()
    }

    fn step(&self, cell: u32, stimulus: Option<u32>) -> Outcome {
        self.compute_step(cell, stimulus)
    }

    fn crash_points(&self, deed: u32) -> &CrashPoints {
        self.points(self.values.deed(deed))
    }

    fn observable_points(&self, history: u32, deed: u32, after: u32) -> Vec<usize> {
        self.find_observable_points(history, self.values.deed(deed), after)
    }

    fn crash(&self, deed: u32, point: usize, restart: Restart) -> Outcome {
        self.compute_crash(self.values.deed(deed), point, restart)
    }

    fn life(&self, cell: u32) -> Life {
        self.values.cells.life(cell)
    }

    fn timers_of(&self, cell: u32) -> Vec<u32> {
        let cell = self.values.cells.get(cell);
        self.timers(cell.node, cell.timers.iter().copied())
    }

    fn has_writes_behind(&self, cell: u32) -> bool {
        self.values.cells.get(cell).unsynced() > 0
    }

    fn has_instant_timer(&self, cell: u32) -> bool {
        let (cell, host) = (self.values.cells.get(cell), &self.cluster.host);
        host.overdue(cell).any(|timer| host.clock(cell.node, &timer) == Some(0))
    }

    fn offers(&self, cell: u32) -> Offers {
        if self.life(cell) == Life::Offline {
            return Offers::default();
        }
        self.all_offers(self.values.cells.get(cell))
    }

    fn tick(&self, cell: u32) -> u32 {
        let mut ticked = self.values.cells.get(cell).clone();
        ticked.tick();
        self.values.cells.intern(ticked, self.life(cell))
    }

    fn observe(&self, history: u32, deed: u32) -> u32 {
        self.observe_deed(history, self.values.deed(deed))
    }

    fn counts(&self) -> (usize, usize) {
        (self.values.cells.len(), self.values.histories.len())
    }

    fn size(&self) -> usize {
        self.values.size()
    }

    fn owner(&self, cell: u32) -> Option<NodeId> {
        self.values.cells.try_get(cell).map(|cell| cell.node)
    }

    fn copy(&self, message: u32, nth: u16) -> u32 {
        self.values.stimuli.intern_copy(self.values.stimuli.get(message).clone(), nth)
    }

    fn nth(&self, copy: u32) -> u16 {
        self.values.stimuli.get_copy(copy).1
    }

    fn resets(&self) -> Vec<(u32, NodeId)> {
        self.intern_resets()
    }

    fn sends(&self, deed: u32) -> Sends {
        let deed = self.values.deed(deed);
        let sent = |ops| self.sent_by(self.values.cells.get(deed.before).node, ops);
        Sends {
            before_crash: sent(&deed.performed),
            at_restart: deed.crashed.as_deref().map(|(_, ops)| sent(ops)),
        }
    }

    fn sender(&self, stimulus: u32) -> Option<NodeId> {
        match &self.values.stimuli.get(stimulus).event {
            Event::Message { from, .. } => Some(*from),
            Event::Timer(_) | Event::Input(_) => None,
        }
    }

    fn is_timer(&self, stimulus: u32) -> bool {
        matches!(self.values.stimuli.get(stimulus).event, Event::Timer(_))
    }

    fn has_deadline(&self, stimulus: u32) -> bool {
        let Stimulus { node, event: Event::Timer(timer) } = self.values.stimuli.get(stimulus) else {
            return false;
        };
        self.cluster.host.window(*node, timer).is_some_and(Window::has_deadline)
    }

    fn signature(&self, stimulus: u32) -> Signature {
        Signature::of(&self.values.stimuli.get(stimulus).event)
    }

    fn spends(&self, stimulus: u32) -> Option<usize> {
        match &self.values.stimuli.get(stimulus).event {
            Event::Message { .. } => None,
            event @ (Event::Timer(_) | Event::Input(_)) => self.cluster.spent_by(event),
        }
    }

    fn is_dead(&self, message: u32, cell: u32) -> bool {
        let event = &self.values.stimuli.get(message).event;
        self.life(cell) == Life::Up && self.is_declared_dead(event, &self.values.cells.get(cell).machine)
    }

    fn is_true(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool {
        self.evaluate(property, nodes, network)
    }

    fn why_false(&self, property: usize, nodes: &Nodes) -> Option<String> {
        self.explain(property, nodes).map(str::to_owned)
    }

    fn triviality(&self, property: usize, nodes: &Nodes) -> Option<&'static str> {
        self.find_triviality(property, nodes)
    }

    fn has_read_network(&self, property: usize) -> bool {
        self.has_looked[property].load(atomic::Ordering::Relaxed)
    }

    fn rename_cell(&self, cell: u32, renaming: &Renaming) -> u32 {
        let cells = &self.values.cells;
        cells.intern((self.renamer().cell)(cells.get(cell), renaming), cells.life(cell))
    }

    fn rename_stimulus(&self, stimulus: u32, renaming: &Renaming) -> u32 {
        let stimuli = &self.values.stimuli;
        stimuli.intern((self.renamer().stimulus)(stimuli.get(stimulus), renaming))
    }

    fn rename_history(&self, history: u32, renaming: &Renaming) -> u32 {
        let histories = &self.values.histories;
        let (history, monitor) = histories.get(history);
        histories.intern(((self.renamer().history)(history, renaming), monitor.relabel(renaming)))
    }

    fn calm(&self, cell: u32) -> CalmCell {
        self.compute_calm(cell)
    }

    fn armed(&self, deed: u32) -> Vec<u32> {
        let deed = self.values.deed(deed);
        let armed = deed.performed.iter().filter_map(|op| match op {
            Op::Arm(timer) => Some(*timer),
            Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Disarm(_) | Op::Output(_) => None,
        });
        self.timers(self.values.cells.get(deed.before).node, armed)
    }

    fn may_be_down(&self, node: NodeId) -> bool {
        self.cluster.liveness.as_ref().is_some_and(|liveness| (liveness.may_be_down)(node))
    }

    fn may_be_first(&self, cells: &[u32], up: NodeSet, node: NodeId) -> bool {
        let liveness = self.cluster.liveness.as_ref();
        liveness.is_some_and(|liveness| (liveness.may_be_first)(&self.running(cells, up), node))
    }

    fn has_reached(&self, goal: usize, cells: &[u32], up: NodeSet) -> bool {
        let liveness = self.cluster.liveness.as_ref();
        liveness.is_some_and(|liveness| (liveness.goals[goal].reached)(&self.running(cells, up)))
    }

    fn recurs(&self, earlier: u32, later: u32) -> bool {
        let mut cell = self.values.cells.get(later).clone();
        let before = self.values.cells.get(earlier);
        cell.stopped.retain(|timer| before.stopped.contains(timer));
        cell == *before && self.life(earlier) == self.life(later)
    }

    fn is_alike(&self, a: u32, b: u32, if_input: bool) -> bool {
        let (a, b) = (self.values.stimuli.get(a), self.values.stimuli.get(b));
        let events = match (&a.event, &b.event) {
            (Event::Message { from: a, message: m }, Event::Message { from: b, message: n }) => {
                a == b && discriminant(m) == discriminant(n)
            }
            (Event::Input(m), Event::Input(n)) => if_input && discriminant(m) == discriminant(n),
            (Event::Message { .. } | Event::Timer(_) | Event::Input(_), _) => false,
        };
        a.node == b.node && events
    }

    fn describe(&self, cell: u32) -> String {
        match self.life(cell) {
            Life::Unstarted => trace::NOT_STARTED.into(),
            Life::Down | Life::Offline => trace::DOWN.into(),
            Life::Up | Life::Beyond(_) => self.describe_machine(&self.values.cells.get(cell).machine),
        }
    }

    fn describe_fully(&self, cell: u32) -> String {
        let cell = self.values.cells.get(cell);
        let mut words = format!("{}: {}", cell.node, self.describe_machine(&cell.machine));
        let armed: Vec<_> = cell.timers.iter().map(|timer| format!("{timer:?}")).collect();
        let armed = if armed.is_empty() { "none".into() } else { armed.join(", ") };
        words += &format!(" [disk {:?}; timers {armed}]", cell.disk);
        if !cell.clocks.is_empty() {
            words += &format!("\n  clocks, in ticks: {:?}", cell.clocks);
        }
        if !cell.behind.is_empty() {
            words +=
                &format!("\n  writes behind: {:?}, the first {} are on the disk", cell.behind, cell.synced);
        }
        words
    }

    fn debug(&self, cell: u32) -> String {
        format!("{:?}", self.values.cells.get(cell))
    }

    fn describe_history(&self, history: u32) -> String {
        match (self.values.histories.get(history), &self.cluster.specification) {
            ((history, _), None) => format!("{history:?}"),
            ((history, monitor), Some(_)) => format!("{history:?} and, for linearizable(), {monitor:?}"),
        }
    }

    fn event(&self, stimulus: u32) -> trace::Event {
        self.cluster.codecs.event(&self.values.stimuli.get(stimulus).event)
    }

    fn effects(&self, deed: u32) -> Vec<Effect> {
        self.values.deed(deed).performed.iter().map(|op| self.cluster.codecs.effect(op)).collect()
    }

    fn restart_effects(&self, deed: u32) -> Vec<Effect> {
        let ops = self.values.deed(deed).crashed.as_ref().map_or(&[][..], |crashed| &crashed.1);
        ops.iter().map(|op| self.cluster.codecs.effect(op)).collect()
    }

    fn windows(&self, deed: u32) -> Vec<(String, Window)> {
        self.windows_in(self.values.deed(deed))
    }

    fn stimulus(&self, node: NodeId, event: &trace::Event) -> Option<u32> {
        let event = self.cluster.codecs.read_event(event).ok()?;
        let exists = node.index() < self.settings.nodes;
        exists.then(|| self.values.stimuli.intern(Stimulus { node, event }))
    }

    fn read(&self, line: Line) -> Result<Line, String> {
        let codecs = &self.cluster.codecs;
        let event = |event: trace::Event| Ok(codecs.event(&codecs.read_event(&event)?));
        line.try_map(&event, &|effect| Ok(codecs.effect(&codecs.read_effect(effect)?)))
    }
}
