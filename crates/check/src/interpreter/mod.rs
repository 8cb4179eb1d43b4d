//! Runs the machines of a cluster for a [`Space`](crate::Space), which knows them only by number.
//!
//! The interpreter has no type parameters, so it is compiled once. It holds the machines as [erased](crate::declare::erased)
//! values, and calls them through the trait [`Machines`]. [`typed`] implements that trait for each type of machine.

mod contract;
mod crashes;
pub mod foreign;
mod machines;
mod observe;
mod start;
mod states;
mod step;
mod timers;
mod typed;
pub(crate) mod world;

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::atomic::{self, AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};

use althing::node::{NodeId, NodeSet};
use althing::relabel::{Relabel, Renaming};
use parking_lot::Mutex;

use crate::base::erased::Erased;
use crate::base::intern::{Memo, Places};
use crate::base::panics::catch;
use crate::base::signature::Signature;
use crate::declare::erased::{AnyCell, AnyStimulus, EventKind, Ops, Renamer};
use crate::declare::linearizable::Monitor;
use crate::declare::options::Options;
use crate::declare::property::{PropertyKind, Stopped};
use crate::declare::values::{Observers, Values};
use crate::faults::crash_point::CrashPoints;
use crate::faults::network::MAX_NODES;
use crate::faults::time::Window;
use crate::interpreter::machines::{CellParts, Machines, Question, Sink};
use crate::space::Space;
use crate::space::behaviour::{Behaviour, CalmCell, Life, Offers, Outcome, Restart, Sends, Source, Started};
use crate::space::caveat::Caveat;
use crate::space::live::LiveNodes;
use crate::space::messages::Messages;
use crate::space::settings::Settings;
use crate::space::state::Nodes;
use crate::trace;
use crate::trace::{Effect, Line};

pub(crate) struct Interpreter {
    machines: Arc<dyn Machines>,
    options: Arc<Options>,
    settings: Settings,
    values: Values,
    /// The properties of steps, and those of single nodes, as bits.
    of_steps: u64,
    of_nodes: u64,
    /// Whether the cluster has called `live` or declared a goal.
    has_liveness: bool,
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
    caveats: Mutex<BTreeSet<Caveat>>,
    /// Something that can happen in this cluster, to find out how properties treat a first start.
    any_event: OnceLock<AnyStimulus>,
    /// The cells after their first starts, to find out whether the history looks at their machines.
    first_cells: OnceLock<Vec<AnyCell>>,
}

impl Interpreter {
    fn of(options: Box<Options>, machines: Arc<dyn Machines>) -> Arc<Self> {
        Self::new(options.into(), machines, false)
    }

    fn new(options: Arc<Options>, machines: Arc<dyn Machines>, ignores_digests: bool) -> Arc<Self> {
        let settings = options.settings();
        Arc::new(Self {
            machines,
            values: Values::new(settings.nodes),
            of_steps: options.bits_of(PropertyKind::Step),
            of_nodes: options.bits_of(PropertyKind::Node),
            has_liveness: options.has_liveness(),
            recovers: Memo::new(),
            true_of_history: Places::default(),
            has_looked: settings.claims.iter().map(|_| AtomicBool::new(false)).collect(),
            is_thorough: AtomicBool::new(false),
            ignores_digests,
            caveats: Mutex::default(),
            any_event: OnceLock::new(),
            first_cells: OnceLock::new(),
            options,
            settings,
        })
    }

    fn space(self: Arc<Self>) -> Space {
        Space::new(self.settings.clone(), self)
    }

    /// The numbers of these values. Places of nodes that do not exist are 0.
    fn intern(&self, cells: Vec<AnyCell>, history: Erased) -> Nodes {
        let mut numbers = [0; MAX_NODES];
        for (number, cell) in numbers.iter_mut().zip(cells) {
            *number = self.intern_running(cell, Ops::default());
        }
        let observers = Observers { history, monitor: Monitor::default() };
        Nodes { cells: numbers, history: self.values.histories.intern(observers), opening: 0 }
    }

    /// Interns each stimulus that `produce` emits, and returns their numbers in order.
    fn numbered(&self, produce: &dyn Fn(Sink<'_>)) -> Vec<u32> {
        let mut numbers = Vec::new();
        self.add_numbered(&mut numbers, produce);
        numbers
    }

    fn add_numbered(&self, numbers: &mut Vec<u32>, produce: &dyn Fn(Sink<'_>)) {
        produce(&mut |stimulus| numbers.push(self.values.stimuli.intern(stimulus)));
    }

    fn nodes(&self) -> NodeSet {
        NodeSet::first(self.settings.nodes as u8)
    }

    fn stopped(&self, nodes: &Nodes) -> Stopped {
        let mut stopped = Stopped::default();
        for node in self.settings.down.nodes().intersection(self.nodes()) {
            stopped.set(node, self.life(nodes.cells[node.index()]));
        }
        stopped
    }

    fn empty_observers(&self) -> Observers {
        Observers { history: self.machines.empty_history(), monitor: Monitor::default() }
    }

    fn renamer(&self) -> Renamer {
        self.options.renamer.expect("only symmetric clusters are renamed")
    }

    fn note(&self, caveat: Caveat) {
        self.caveats.lock().insert(caveat);
    }

    fn describe_machine(&self, cell: &AnyCell) -> String {
        catch(|| self.machines.describe(cell)).unwrap_or_else(|panic| format!("(describe {panic})"))
    }
}

fn debug(value: &dyn Debug) -> String {
    format!("{value:?}")
}

impl Behaviour for Interpreter {
    fn anew(&self) -> Arc<dyn Behaviour> {
        Self::new(self.options.clone(), self.machines.clone(), self.ignores_digests)
    }

    fn without_digests(&self) -> Arc<dyn Behaviour> {
        Self::new(self.options.clone(), self.machines.clone(), true)
    }

    fn live(self: Arc<Self>, nodes: &Nodes) -> Box<dyn LiveNodes> {
        self.machines.clone().live(self, nodes)
    }

    fn census(&self) -> u64 {
        self.values.census()
    }

    fn be_thorough(&self) {
        self.is_thorough.store(true, atomic::Ordering::Relaxed);
    }

    fn caveats(&self) -> Vec<Caveat> {
        self.caveats.lock().iter().cloned().collect()
    }

    fn add_caveat(&self, caveat: Caveat) {
        self.note(caveat);
    }

    fn start(&self) -> Result<Started, String> {
        self.start_all()
    }

    fn prologue(&self) -> Vec<u32> {
        self.numbered(&|add| self.options.prologue.iter().cloned().for_each(add))
    }

    fn first(&self) -> Vec<u32> {
        self.numbered(&|add| self.options.first.iter().cloned().for_each(add))
    }

    fn unstarted(&self, cell: u32) -> u32 {
        self.intern_unstarted(cell)
    }

    fn inputs(&self) -> Vec<trace::Event> {
        let inputs = (0..self.settings.inputs).map(|index| self.machines.input(index, NodeId::default()));
        inputs.map(|input| self.machines.write_event(&input)).collect()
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
        self.numbered(&|add| self.machines.armed(self.values.cells.get(cell), add))
    }

    fn has_writes_behind(&self, cell: u32) -> bool {
        self.machines.parts(self.values.cells.get(cell)).unsynced() > 0
    }

    fn has_instant_timer(&self, cell: u32) -> bool {
        let mut is_found = false;
        self.machines.offer(self.values.cells.get(cell), Source::Overdue, &mut |timer| {
            is_found |= self.machines.window(&timer).map(Window::clock) == Some(0);
        });
        is_found
    }

    fn offers(&self, cell: u32) -> Offers {
        if matches!(self.life(cell), Life::Offline | Life::Stopped { .. }) {
            return Offers::default();
        }
        let from =
            |source| self.numbered(&|add| self.machines.offer(self.values.cells.get(cell), source, add));
        // Searches on disk rely on the order in which stimuli get their numbers.
        Offers {
            events: [from(Source::Timer), from(Source::Input)].concat(),
            late: from(Source::Late),
            choices: from(Source::Choice),
            due: from(Source::Due).pop(),
            overdue: from(Source::Overdue),
        }
    }

    fn tick(&self, cell: u32) -> u32 {
        let mut ticked = self.values.cells.get(cell).clone();
        self.machines.tick(&mut ticked);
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
            before_crash: sent(deed.performed.all()),
            at_restart: deed.crashed.as_deref().map(|crash| sent(crash.restart.all())),
        }
    }

    fn sender(&self, stimulus: u32) -> Option<NodeId> {
        match self.values.stimuli.get(stimulus).kind {
            EventKind::Message { from } => Some(from),
            EventKind::Timer | EventKind::Input => None,
        }
    }

    fn is_timer(&self, stimulus: u32) -> bool {
        self.values.stimuli.get(stimulus).kind == EventKind::Timer
    }

    fn has_deadline(&self, stimulus: u32) -> bool {
        self.is_with_deadline(self.values.stimuli.get(stimulus))
    }

    fn signature(&self, stimulus: u32) -> Signature {
        self.machines.signature(self.values.stimuli.get(stimulus))
    }

    fn spends(&self, stimulus: u32) -> Option<usize> {
        let stimulus = self.values.stimuli.get(stimulus);
        match stimulus.kind {
            EventKind::Message { .. } => None,
            EventKind::Timer | EventKind::Input => {
                self.machines.spends(stimulus, self.options.numbered_budgets.len())
            }
        }
    }

    fn is_dead(&self, message: u32, cell: u32) -> bool {
        if self.life(cell).is_stopped() {
            return true;
        }
        // A message of a foreign node is dead only for the digest.
        !self.ignores_digests
            && self.life(cell) == Life::Up
            && self.machines.is_dead(self.values.stimuli.get(message), self.values.cells.get(cell))
    }

    fn is_true(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool {
        self.evaluate(property, nodes, network)
    }

    fn why_false(&self, property: usize, nodes: &Nodes) -> Option<String> {
        self.explain(property, nodes).map(str::to_owned).or_else(|| self.blame_stopped(property, nodes))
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
        let Observers { history, monitor } = histories.get(history);
        let history = (self.renamer().history)(history, renaming);
        histories.intern(Observers { history, monitor: monitor.relabel(renaming) })
    }

    fn calm(&self, cell: u32) -> CalmCell {
        self.compute_calm(cell)
    }

    fn armed(&self, deed: u32) -> Vec<u32> {
        let deed = self.values.deed(deed);
        let node = self.values.cells.get(deed.before).node;
        self.numbered(&|add| self.machines.timers_in(node, deed.performed.all(), false, add))
    }

    fn window(&self, timer: u32) -> Option<Window> {
        self.machines.window(self.values.stimuli.get(timer))
    }

    fn expires(&self, timer: u32) -> [u8; 2] {
        [true, false].map(|is_first| self.machines.expires(self.values.stimuli.get(timer), is_first))
    }

    fn may_be_first(&self, cells: &[u32], up: NodeSet, node: NodeId) -> bool {
        self.has_liveness && self.machines.ask(self, cells, up, Question::MayBeFirst(node))
    }

    fn has_reached(&self, goal: usize, cells: &[u32], up: NodeSet) -> bool {
        self.has_liveness && self.machines.ask(self, cells, up, Question::HasReached(goal))
    }

    fn recurs(&self, earlier: u32, later: u32) -> bool {
        let cells = &self.values.cells;
        self.machines.recurs(cells.get(earlier), cells.get(later).clone())
            && self.life(earlier) == self.life(later)
    }

    fn is_alike(&self, a: u32, b: u32, if_input: bool) -> bool {
        let [a, b] = [a, b].map(|stimulus| self.values.stimuli.get(stimulus));
        a.node == b.node
            && a.kind == b.kind
            && (if_input || a.kind != EventKind::Input)
            && self.machines.have_same_variant(a, b)
    }

    fn describe(&self, cell: u32) -> String {
        match self.life(cell) {
            Life::Unstarted => trace::NOT_STARTED.into(),
            Life::Down | Life::Offline | Life::Stopped { .. } => trace::DOWN.into(),
            Life::Up | Life::Beyond(_) => self.describe_machine(self.values.cells.get(cell)),
        }
    }

    fn type_name(&self, cell: u32) -> Option<String> {
        let text = catch(|| debug(self.machines.parts(self.values.cells.get(cell)).machine)).ok()?;
        trace::type_name(&text).map(str::to_owned)
    }

    fn describe_fully(&self, cell: u32) -> String {
        let cell = self.values.cells.get(cell);
        let CellParts { disk, behind, behind_count, synced, clocks, .. } = self.machines.parts(cell);
        let mut armed = Vec::new();
        self.machines.armed(cell, &mut |timer| armed.push(debug(self.machines.contents(&timer))));
        let armed = if armed.is_empty() { "none".into() } else { armed.join(", ") };
        let mut words =
            format!("{}: {} [disk {disk:?}; timers {armed}]", cell.node, self.describe_machine(cell));
        if !clocks.is_empty() {
            words += &format!("\n  clocks, in ticks: {clocks:?}");
        }
        if behind_count > 0 {
            words += &format!("\n  writes behind: {behind:?}, the first {synced} are on the disk");
        }
        words
    }

    fn debug(&self, cell: u32) -> String {
        format!("{:?}", self.values.cells.get(cell))
    }

    fn describe_history(&self, history: u32) -> String {
        let history = &self.values.histories.get(history).history;
        catch(|| debug(history)).unwrap_or_else(|panic| format!("(Debug {panic})"))
    }

    fn describe_observers(&self, history: u32) -> String {
        let Observers { history, monitor } = self.values.histories.get(history);
        match self.options.has_specification() {
            true => format!("{history:?} and, for linearizable(), {monitor:?}"),
            false => debug(history),
        }
    }

    fn event(&self, stimulus: u32) -> trace::Event {
        self.machines.write_event(self.values.stimuli.get(stimulus))
    }

    fn effects(&self, deed: u32) -> Vec<Effect> {
        self.machines.write_effects(self.values.deed(deed).performed.all())
    }

    fn restart_effects(&self, deed: u32) -> Vec<Effect> {
        let crash = self.values.deed(deed).crashed.as_deref();
        crash.map(|crash| self.machines.write_effects(crash.restart.all())).unwrap_or_default()
    }

    fn windows(&self, deed: u32) -> Vec<(String, Window)> {
        self.windows_in(self.values.deed(deed))
    }

    fn stimulus(&self, node: NodeId, event: &trace::Event) -> Option<u32> {
        let stimulus = self.machines.read_event(node, event).ok()?;
        (node.index() < self.settings.nodes).then(|| self.values.stimuli.intern(stimulus))
    }

    fn read(&self, line: Line) -> Result<Line, String> {
        let machines = &*self.machines;
        let event = |event| Ok(machines.write_event(&machines.read_event(NodeId::default(), &event)?));
        line.try_map(&event, &|effect| machines.rewrite_effect(effect))
    }
}
