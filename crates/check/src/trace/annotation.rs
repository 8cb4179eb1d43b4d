//! What a trace says beyond its fields. It follows the description of a node, also in stored traces.
//!
//! | after | comes |
//! |---|---|
//! | `-- step: ` | the caption of a step that no [`Happening`](crate::trace::Happening) names. A replay compares it |
//! | `-- note: ` | a remark for the reader |
//! | `-- history: ` | how the step has changed the history |
//! | `-- window: ` | how long a timer runs, where it first appears |
//! | `-- role: ` | in a node's initial description, its role if the descriptions don't name it. Only the page shows it |
//! | `-- preface: ` | in the first node's initial description, a labelled line that introduces the story. Files omit it |
//! | `-- cause: ` | in the last description, the cause of the violation |

use crate::trace::{Line, Trace};

pub(crate) const CAPTION: &str = "\n-- step: ";
pub(crate) const NOTE: &str = "\n-- note: ";
pub(crate) const HISTORY: &str = "\n-- history: ";
pub(crate) const WINDOW: &str = "\n-- window: ";
pub(super) const ROLE: &str = "\n-- role: ";
const PREFACE: &str = "\n-- preface: ";
const SEPARATOR: &str = "\n-- cause: ";

/// The caption of the step that leads into the [opening](crate::space::opening). It concerns no single node.
pub(crate) const REWOUND: &str = "the run begins before the initial state";

/// How the cause of a missed liveness goal begins, and how it goes on if it is only evidence.
pub(crate) const OF_GOAL: &str = "the goal ";
pub(crate) const EVIDENCE: &str = "was not reached by any schedule";

/// In that cause, what follows the name of each node that stays down.
pub(crate) const IS_DOWN: &str = " is down from then on";

/// The descriptions of nodes that don't run.
pub(crate) const DOWN: &str = "down";
pub(crate) const NOT_STARTED: &str = "not started";

impl Trace {
    /// Why the property is violated, if the steps don't show it: the text and place of a panic, two outcomes of one step,
    /// or what is wrong with the declaration. For a missed liveness goal, when faults end and which messages are lost.
    pub fn cause(&self) -> Option<&str> {
        let last = self.lines.last().map(|line| &line.state).or(self.initial.first())?;
        last.split_once(SEPARATOR).map(|(_, cause)| cause)
    }

    /// Whether the property is a liveness goal.
    pub(crate) fn is_of_goal(&self) -> bool {
        self.cause().is_some_and(|cause| cause.starts_with(OF_GOAL))
    }

    /// Whether random schedules have missed the goal, which proves nothing.
    pub(crate) fn is_evidence(&self) -> bool {
        self.cause()
            .and_then(|cause| cause.strip_prefix(OF_GOAL))
            .is_some_and(|rest| rest.starts_with(EVIDENCE))
    }

    /// The names of the nodes that stay down once faults have ended.
    pub(super) fn down(&self) -> Vec<&str> {
        self.cause().into_iter().flat_map(str::lines).filter_map(|line| line.strip_suffix(IS_DOWN)).collect()
    }

    pub(crate) fn because(mut self, cause: &str) -> Self {
        self.initial.resize(self.initial.len().max(1), String::new());
        let last = self.lines.last_mut().map_or(&mut self.initial[0], |line| &mut line.state);
        *last += SEPARATOR;
        *last += cause;
        self
    }

    /// Adds a note at the end of the cause, which the trace must have.
    pub(crate) fn noting(mut self, note: &str) -> Self {
        if let Some(last) = self.lines.last_mut().map(|line| &mut line.state).or(self.initial.first_mut()) {
            *last += &format!("\nnote: {note}");
        }
        self
    }

    /// The lines that a reader needs before the first step, such as the name of the model. Each has a label and a text.
    pub(super) fn preface(&self) -> impl Iterator<Item = (&str, String)> {
        let down = self.down();
        let down = if down.is_empty() { "no node".to_owned() } else { down.join(", ") };
        let lines = self.initial.first().into_iter().flat_map(|first| first.split(PREFACE).skip(1));
        let lines = lines.filter_map(|line| unannotated(line).split_once(": "));
        let down = self.is_of_goal().then_some(("down once faults have ended", down));
        down.into_iter().chain(lines.map(|(label, text)| (label, text.to_owned())))
    }

    /// Adds a line at the end of the preface.
    pub(crate) fn prefaced(mut self, label: &str, text: &str) -> Self {
        self.initial.resize(self.initial.len().max(1), String::new());
        let first = &mut self.initial[0];
        // A cause runs to the end of the description, so it must stay last.
        let end = first.find(SEPARATOR).unwrap_or(first.len());
        first.insert_str(end, &format!("{PREFACE}{label}: {text}"));
        self
    }
}

impl Line {
    /// The texts that follow this marker.
    pub(crate) fn annotations(&self, marker: &'static str) -> impl Iterator<Item = &str> {
        self.state.split(marker).skip(1).map(unannotated)
    }

    pub(crate) fn caption(&self) -> Option<&str> {
        self.annotations(CAPTION).next()
    }
}

/// A text up to its first annotation.
pub(crate) fn unannotated(text: &str) -> &str {
    let end = [CAPTION, NOTE, HISTORY, WINDOW, ROLE, PREFACE, SEPARATOR]
        .into_iter()
        .filter_map(|marker| text.find(marker))
        .min();
    &text[..end.unwrap_or(text.len())]
}
