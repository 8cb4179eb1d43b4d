//! The manager's application forgets tasks and agents now and then, as the manual tells it to.

use althing::Event;
use althing::contract_net::manager::Input;
use althing::contract_net::{Rules, TaskId};

use super::{Happening, Host, MANAGER};

impl<R: Rules> Host<'_, R> {
    pub(super) fn plan_sweeps(&mut self) {
        let Some(period) = self.workload.sweep_period else { return };
        self.schedule(period, MANAGER, Happening::Sweep);

        // The tasks are created in the order of their numbers, so the last dependent's time stays.
        for planned in &self.workload.tasks {
            if let Some(dependency) = planned.after {
                self.needed_until.insert(TaskId::new(dependency), planned.created_at);
            }
        }
    }

    pub(super) fn sweep(&mut self) {
        let ended = self.ledger().tasks().filter(|(_, task)| task.phase.is_terminal()).map(|(id, _)| id);
        let unneeded = ended.filter(|task| !self.awaits_dependent(*task));
        let mut inputs = if self.workload.sweeps_singly {
            unneeded.map(Input::Forget).collect()
        } else {
            vec![Input::ForgetAll(unneeded.collect())]
        };

        // The manager refuses to forget an agent that a task still names, so the next sweep tries again.
        let former = self.ledger().agents().filter(|(_, agent)| !agent.is_member);
        inputs.extend(former.map(|(id, _)| Input::ForgetAgent(id.node())));
        for input in inputs {
            self.step(MANAGER, Event::Input(input.into()));
        }

        if let Some(period) = self.workload.sweep_period {
            self.schedule(self.now + period, MANAGER, Happening::Sweep);
        }
    }

    /// Whether a task that depends on this one has yet to be created.
    pub(in crate::queue) fn awaits_dependent(&self, task: TaskId) -> bool {
        self.needed_until.get(&task).is_some_and(|time| *time > self.now)
    }
}
