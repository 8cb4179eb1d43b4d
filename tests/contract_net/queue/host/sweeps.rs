//! The manager's application forgets tasks and agents, as the manual tells it to.

use althing::Event;
use althing::contract_net::manager::Input;
use althing::contract_net::{Rules, TaskId};

use super::{Host, MANAGER};

impl<R: Rules> Host<'_, R> {
    /// Runs until the given time, and then forgets all ended tasks and all agents that have left.
    pub(in crate::queue) fn sweep_at(&mut self, time: u64) {
        self.run_until(time);
        self.now = time;

        let ended = self.ledger().tasks().filter(|(_, task)| task.phase.is_terminal()).map(|(id, _)| id);
        let unneeded = ended.filter(|task| !self.awaits_dependent(*task)).collect();
        self.ask_manager(Input::ForgetAll(unneeded));

        // The manager refuses to forget an agent that a task still names, so the next sweep tries again.
        let former = self.ledger().agents().filter(|(_, agent)| !agent.is_member);
        for node in Vec::from_iter(former.map(|(id, _)| id.node())) {
            self.ask_manager(Input::ForgetAgent(node));
        }
    }

    pub(in crate::queue) fn ask_manager(&mut self, input: Input) {
        self.step(MANAGER, Event::Input(input.into()));
    }

    /// Whether a task that depends on this one has yet to be created.
    pub(in crate::queue) fn awaits_dependent(&self, task: TaskId) -> bool {
        self.needed_until.get(&task).is_some_and(|time| *time > self.now)
    }
}
