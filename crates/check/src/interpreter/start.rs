//! The first start of the nodes, which is judged like any step.

use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;

use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::declare::linearizable::Monitor;
use crate::faults::cell::{Cell, Stimulus};
use crate::interpreter::Interpreter;
use crate::interpreter::observe::Shown;
use crate::space::behaviour::{Causes, Life, Started};
use crate::trace::describe_effects;

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    /// # Errors
    /// The cause, if a node panics. Then there is no initial state.
    pub(super) fn start_all(&self) -> Result<Started, String> {
        let (mut starts, mut started) = (Vec::new(), Started::default());
        for (node, config) in self.cluster.nodes().iter().zip(&self.cluster.configs) {
            let convert =
                self.cluster.without_digest.filter(|_| self.ignores_digests).unwrap_or(Clone::clone);
            let start = || self.cluster.host.start(node, convert(config), M::Durable::default());
            let (cell, ops) = catch(start).map_err(|panic| format!("the first start of {node} {panic}"))?;
            let mut causes = Causes::default();
            let unsteady = self.repeated(&start).err().map(|cause| format!("the start {cause}"));
            causes.has_no_outcome = unsteady.is_some();
            if let Some(cause) = unsteady.or_else(|| self.broken_contract(&cell, &ops)) {
                causes.add(CONTRACT, Some(cause));
            }
            self.judge_node(&cell, &mut causes);
            started.sends.extend(self.sent_by(node, &ops));
            starts.push((cell, ops, causes));
        }
        // Symmetry relies on history 0 being the one that names no node.
        self.values.histories.intern((H::default(), Monitor::default()));
        let timer = starts.iter().find_map(|(cell, ..)| cell.timers.first().copied());
        if let Some(event) = self.find_any_event(timer, &started.sends) {
            self.any_event.get_or_init(|| event);
        }
        self.first_machines.get_or_init(|| starts.iter().map(|(cell, ..)| cell.machine.clone()).collect());
        let mut observers = (H::default(), Monitor::default());
        for (cell, ops, mut causes) in starts {
            let Cell { node, ref machine, .. } = cell;
            let step = Step {
                node,
                cause: Cause::Restart,
                before: machine,
                disk: &M::Durable::default(),
                performed: &ops,
                after: machine,
                crashed: false,
            };
            self.judge_step(Shown::FirstStart, &step, &mut causes);
            self.observe_step(Shown::FirstStart, &step, &mut observers);
            started.causes.add_all(&causes, || self.at_first_start(node, machine, &ops));
            started.nodes.cells[node.index()] = self.intern_running(cell, &ops);
        }
        started.nodes.history = self.values.histories.intern(observers);
        Ok(started)
    }

    /// See [`Behaviour::unstarted`](crate::space::behaviour::Behaviour::unstarted).
    pub(super) fn intern_unstarted(&self, started: u32) -> u32 {
        let Cell { node, config, machine, .. } = self.values.cells.get(started).clone();
        self.values.cells.intern(Cell::new(node, config, machine, M::Durable::default()), Life::Unstarted)
    }

    /// See [`Behaviour::resets`](crate::space::behaviour::Behaviour::resets).
    pub(super) fn intern_resets(&self) -> Vec<(u32, NodeId)> {
        let Some((_, reset)) = self.cluster.breaks else { return Vec::new() };
        let (nodes, mut resets) = (self.cluster.nodes(), Vec::new());
        for (node, peer) in
            nodes.iter().flat_map(|node| nodes.without(node).iter().map(move |peer| (node, peer)))
        {
            let input = reset(&self.cluster.configs[node.index()], peer);
            assert!(!self.cluster.inputs.contains(&input), "{input:?} comes from both breaks() and inputs()");
            let stimulus = self.values.stimuli.intern(Stimulus { node, event: Event::Input(input.clone()) });
            let is_new = resets.iter().all(|(other, _)| *other != stimulus);
            assert!(is_new, "breaks() gives the input {input:?} for several peers");
            resets.push((stimulus, peer));
        }
        resets
    }

    fn at_first_start(&self, node: NodeId, machine: &M, ops: &[Op<M>]) -> String {
        let effects: Vec<_> = ops.iter().map(|op| self.cluster.codecs.effect(op)).collect();
        let effects = describe_effects(&effects, true);
        format!(
            "at the first start of {node}, which leads to {}\n  does: {effects}",
            self.describe_machine(machine)
        )
    }

    /// Something that can happen in this cluster.
    fn find_any_event(&self, timer: Option<M::Timer>, sends: &[u32]) -> Option<Event<M>> {
        let cluster = &self.cluster;
        let input = cluster.inputs.first().or(cluster.first.first().map(|(_, input)| input));
        let message = sends.first().map(|message| &self.values.stimuli.get(*message).event);
        let other = message.or(cluster.prologue.first().map(|(_, event)| event));
        input.cloned().map(Event::Input).or(timer.map(Event::Timer)).or(other.cloned())
    }
}
