//! The cause of a violation. A trace has no field for it, so it follows the last description of a node.

use crate::trace::Trace;

const SEPARATOR: &str = "\n-- cause: ";

impl Trace {
    /// Why the property is violated, if the steps don't show it: the text and place of a panic, two outcomes of one step,
    /// or what is wrong with the declaration. For a missed liveness goal, when faults end and which messages are lost.
    pub fn cause(&self) -> Option<&str> {
        let last = self.lines.last().map(|line| &line.state).or(self.initial.first())?;
        last.split_once(SEPARATOR).map(|(_, cause)| cause)
    }

    pub(crate) fn because(mut self, cause: &str) -> Self {
        self.initial.resize(self.initial.len().max(1), String::new());
        let last = self.lines.last_mut().map_or(&mut self.initial[0], |line| &mut line.state);
        *last += SEPARATOR;
        *last += cause;
        self
    }
}

pub(super) fn without_cause(description: &str) -> &str {
    description.split_once(SEPARATOR).map_or(description, |(description, _)| description)
}
