//! The first start of the nodes, which is judged like any step.

use althing::node::NodeId;

use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::declare::erased::{AnyCell, AnyStep, AnyStimulus, Ops};
use crate::interpreter::observe::Shown;
use crate::interpreter::{Interpreter, debug};
use crate::space::behaviour::{Causes, Life, Started};
use crate::trace::describe_effects;

impl Interpreter {
    /// # Errors
    /// The cause, if a node panics. Then there is no initial state.
    pub(super) fn start_all(&self) -> Result<Started, String> {
        let (mut starts, mut started) = (Vec::new(), Started::default());
        for node in self.nodes() {
            let start = || self.machines.first_start(node, self.ignores_digests);
            let (cell, ops) = catch(start).map_err(|panic| format!("the first start of {node} {panic}"))?;
            let mut causes = Causes::default();
            let unsteady = self.repeated(&start).err().map(|cause| format!("the start {cause}"));
            causes.has_no_outcome = unsteady.is_some();
            if let Some(cause) = unsteady.or_else(|| self.machines.broken_contract(&cell, ops.all())) {
                causes.add(CONTRACT, Some(cause));
            }
            self.judge_node(&cell, &mut causes);
            started.sends.extend(self.sent_by(node, ops.all()));
            starts.push((cell, ops, causes));
        }
        // Symmetry relies on history 0 being the one that names no node.
        self.values.histories.intern(self.empty_observers());
        let mut timer = None;
        for (cell, ..) in &starts {
            self.machines.armed(cell, &mut |armed| _ = timer.get_or_insert(armed));
        }
        if let Some(event) = self.find_any_event(timer, &started.sends) {
            self.any_event.get_or_init(|| event);
        }
        self.first_cells.get_or_init(|| starts.iter().map(|(cell, ..)| cell.clone()).collect());
        let mut observers = self.empty_observers();
        for (cell, ops, mut causes) in starts {
            let node = cell.node;
            let unstarted = self.machines.stopped(&cell, None);
            let step = AnyStep::restart(&unstarted, ops.all(), &unstarted);
            self.judge_step(Shown::FirstStart, &step, &mut causes);
            self.observe_step(Shown::FirstStart, &step, &mut observers);
            started.causes.add_all(&causes, || self.at_first_start(&cell, ops.all()));
            started.nodes.cells[node.index()] = self.intern_running(cell, ops.all());
        }
        started.nodes.history = self.values.histories.intern(observers);
        Ok(started)
    }

    /// See [`Behaviour::unstarted`](crate::space::behaviour::Behaviour::unstarted).
    pub(super) fn intern_unstarted(&self, started: u32) -> u32 {
        let cells = &self.values.cells;
        cells.intern(self.machines.stopped(cells.get(started), None), Life::Unstarted)
    }

    /// See [`Behaviour::resets`](crate::space::behaviour::Behaviour::resets).
    pub(super) fn intern_resets(&self) -> Vec<(u32, NodeId)> {
        let nodes = self.nodes();
        let mut resets = Vec::new();
        for (node, peer) in
            nodes.iter().flat_map(|node| nodes.without(node).iter().map(move |peer| (node, peer)))
        {
            let Some(reset) = self.machines.reset(node, peer) else { break };
            let input = debug(self.machines.contents(&reset));
            let is_declared =
                (0..self.settings.inputs).any(|index| self.machines.input(index, node) == reset);
            assert!(!is_declared, "{input} comes from both breaks() and inputs()");
            let stimulus = self.values.stimuli.intern(reset);
            let is_new = resets.iter().all(|(other, _)| *other != stimulus);
            assert!(is_new, "breaks() gives the input {input} for several peers");
            resets.push((stimulus, peer));
        }
        resets
    }

    fn at_first_start(&self, cell: &AnyCell, ops: Ops<'_>) -> String {
        let effects = describe_effects(&self.machines.write_effects(ops), true);
        let machine = self.describe_machine(cell);
        format!("at the first start of {}, which leads to {machine}\n  does: {effects}", cell.node)
    }

    /// Something that can happen in this cluster.
    fn find_any_event(&self, timer: Option<AnyStimulus>, sends: &[u32]) -> Option<AnyStimulus> {
        let input = (self.settings.inputs > 0).then(|| self.machines.input(0, NodeId::default()));
        let message = sends.first().map(|message| self.values.stimuli.get(*message));
        let other = message.or(self.options.prologue.first());
        input.or(self.options.first.first().cloned()).or(timer).or(other.cloned())
    }
}
