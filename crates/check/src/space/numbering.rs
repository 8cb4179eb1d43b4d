//! Lets another process give the same numbers to the same values.
//!
//! A state consists of numbers, and values get their numbers in the order in which they turn up. Machines need not be
//! serialisable, so the values cannot be saved. Instead, the space records every question that made its
//! [`Behaviour`](super::behaviour::Behaviour) number something. The same questions in the same order lead to the same
//! numbers.

use std::mem::take;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::state::Nodes;

/// The most entries in a record.
const RECORD: usize = 4096;

/// A call of a method of the behaviour that may number new values. `Room` numbers nothing, but the verdict needs it.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Question {
    Step { cell: u32, stimulus: u32 },
    Unprompted { cell: u32 },
    Crashes { cell: u32, stimulus: Option<u32> },
    Crash { cell: u32, stimulus: Option<u32>, number: u8 },
    Room { deed: u32, had_room: bool },
    Offers { cell: u32 },
    Tick { cell: u32 },
    Observe { history: u32, deed: u32 },
    Copy { message: u32, nth: u16 },
    RenameCell { cell: u32, renaming: u16 },
    RenameStimulus { stimulus: u32, renaming: u16 },
    RenameHistory { history: u32, renaming: u16 },
}

/// A piece of the numbering, to be saved.
#[derive(Serialize, Deserialize)]
pub(crate) enum Record {
    /// Each comes with the census of the behaviour after it.
    Questions(Vec<(Question, u64)>),
    /// The next combinations of nodes, in the order of their numbers.
    Nodes(Vec<Nodes>),
    Caveats(Caveats),
}

/// What the search has left out so far. It learns that while it expands states, so the questions do not restore it.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Caveats {
    /// The values of [`Space::caveat_flags`].
    flags: [bool; 3],
    of_behaviour: Vec<(CaveatKind, String)>,
}

/// What has not been saved yet.
#[derive(Default)]
pub(crate) struct Unsaved {
    questions: Vec<(Question, u64)>,
    /// The first number of a combination of nodes that has not been saved.
    nodes: usize,
    /// The caveats are saved again when they differ from these.
    last_caveats: Caveats,
}

impl Space {
    /// A fresh space that records its numbering. The initial state needs no record, because it always gets the same numbers.
    pub(crate) fn recording(&self) -> Self {
        let space = self.anew();
        space.behaviour.be_thorough();
        space.initial();
        Self { unsaved: Some(Mutex::default()), ..space }
    }

    /// Asks the behaviour a question. A space that records asks one at a time.
    pub(crate) fn ask<T>(&self, question: Question, answer: impl FnOnce() -> T) -> T {
        let before = self.unsaved.as_ref().map(|unsaved| (unsaved.lock(), self.behaviour.census()));
        let answer = answer();
        if let Some((mut unsaved, before)) = before {
            let after = self.behaviour.census();
            unsaved.questions.extend((after != before).then_some((question, after)));
        }
        answer
    }

    /// Records a question although it numbers nothing.
    pub(crate) fn remember(&self, question: Question) {
        if let Some(mut unsaved) = self.unsaved.as_ref().map(Mutex::lock) {
            unsaved.questions.push((question, self.behaviour.census()));
        }
    }

    /// Passes everything that has not been saved yet to `save`. No other thread may use the space meanwhile.
    pub(crate) fn take_records<E>(&self, mut save: impl FnMut(&Record) -> Result<(), E>) -> Result<(), E> {
        let Some(mut unsaved) = self.unsaved.as_ref().map(Mutex::lock) else { return Ok(()) };
        for questions in take(&mut unsaved.questions).chunks(RECORD) {
            save(&Record::Questions(questions.to_vec()))?;
        }
        let all = &self.tables.nodes;
        while unsaved.nodes < all.len() {
            let numbers = unsaved.nodes..all.len().min(unsaved.nodes + RECORD);
            unsaved.nodes = numbers.end;
            save(&Record::Nodes(numbers.map(|number| *all.get(number as u32)).collect()))?;
        }
        let flags = self.caveat_flags().map(|flag| flag.load(Ordering::Relaxed));
        let of_behaviour =
            self.behaviour.caveats().iter().map(|caveat| (caveat.kind(), caveat.to_string())).collect();
        let caveats = Caveats { flags, of_behaviour };
        if caveats != unsaved.last_caveats {
            save(&Record::Caveats(caveats.clone()))?;
            unsaved.last_caveats = caveats;
        }
        Ok(())
    }

    fn caveat_flags(&self) -> [&AtomicBool; 3] {
        [&self.tables.has_skipped_outage, &self.tables.has_unnamed_crash, &self.tables.has_merged]
    }

    /// Repeats the next record of another space. Returns whether as many values turned up as there.
    pub(crate) fn repeat(&self, record: &Record) -> bool {
        let Some(unsaved) = &self.unsaved else { return false };
        match record {
            Record::Questions(questions) => questions.iter().all(|(question, census)| {
                self.repeat_question(*question);
                unsaved.lock().questions.clear();
                self.behaviour.census() == *census
            }),
            Record::Nodes(nodes) => nodes.iter().all(|nodes| {
                let mut unsaved = unsaved.lock();
                unsaved.nodes += 1;
                self.tables.nodes.intern(*nodes) as usize + 1 == unsaved.nodes
            }),
            Record::Caveats(caveats) => {
                for (flag, was_set) in self.caveat_flags().into_iter().zip(caveats.flags) {
                    flag.fetch_or(was_set, Ordering::Relaxed);
                }
                for (kind, text) in &caveats.of_behaviour {
                    self.behaviour.add_caveat(Caveat::new(*kind, text));
                }
                true
            }
        }
    }

    /// The answer is kept, so a step is not computed again later, and its transition counts as taken.
    fn repeat_question(&self, question: Question) {
        match question {
            Question::Step { cell, stimulus } => _ = self.step_of(cell, stimulus),
            Question::Unprompted { cell } => _ = self.uninterrupted(cell, None),
            Question::Crashes { cell, stimulus } => _ = self.crashes(self.uninterrupted(cell, stimulus)),
            Question::Crash { cell, stimulus, number } => {
                _ = self.crash(self.uninterrupted(cell, stimulus), number)
            }
            Question::Room { deed, had_room } => self.note_room(deed, had_room),
            Question::Offers { cell } => _ = self.offers(cell),
            Question::Tick { cell } => _ = self.ticked(cell),
            Question::Observe { history, deed } => _ = self.observed(history, deed),
            Question::Copy { message, nth } => _ = self.copy(message, nth),
            Question::RenameCell { cell, renaming } => _ = self.renamed_cell(cell, renaming),
            Question::RenameStimulus { stimulus, renaming } => _ = self.renamed_stimulus(stimulus, renaming),
            Question::RenameHistory { history, renaming } => _ = self.renamed_history(history, renaming),
        }
    }
}
