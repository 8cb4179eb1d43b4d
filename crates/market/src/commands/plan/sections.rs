//! Tells from a heading or a label what the text below it is for.

use althing_table::text::{is_among, words};

use super::outline::{Block, Heading, Start};

/// A heading has a purpose if it has one of these phrases, and otherwise only [`FILLERS`] and numbers. So `Release notes`
/// and `File upload` have none. Hyphens stand for spaces.
const PHRASES: [(Purpose, &str); 4] = [
    (
        Purpose::Excluded,
        "out-of-scope not-in-scope non-goals nongoals not-doing won-t-do won-t-fix not-planned definition-of-done \
         done-when done completed finished deferred future acceptance exit-criteria entry-criteria \
         completion-criteria verification-criteria criteria legend how-to-read rollback manual-testing",
    ),
    (
        Purpose::Notes,
        "note notes context background overview summary motivation goal goals objective objectives requirements \
         assumptions constraints risks questions decisions references links resources see-also files file \
         structure conventions rules tech-stack current-state status prerequisites verification alternatives why",
    ),
    (Purpose::Tasks, "task tasks todo todos to-do steps next action-items work checklist backlog remaining"),
    (Purpose::Group, "plan implementation changes bugs fixes features tests testing docs documentation"),
];
const FILLERS: &str = "and or the this to be of for key important relevant critical affected related open other general \
    additional technical design project success already list new changed modified modify change create touch touched \
    considered mitigations ideas improvements implementation work tasks now some";
/// A heading that begins with one of these and a number is for a group of tasks.
const STAGES: &str = "phase stage milestone sprint step part week day wave";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Purpose {
    /// Not even its open boxes are tasks.
    Excluded,
    Notes,
    /// It says that the tasks are here, so lists elsewhere may be something else.
    Tasks,
    /// Some of the tasks.
    Group,
    Unknown,
}

/// The heading or label that a block is under.
#[derive(Clone, Copy)]
pub(super) struct Section<'a> {
    /// The text that has decided the purpose.
    pub(super) name: &'a str,
    pub(super) purpose: Purpose,
    /// Whether there is no heading above it, apart from the title.
    pub(super) is_top: bool,
}

/// The section of each block. A heading is in its own section.
pub(super) fn of<'a>(blocks: &'a [Block<'_>]) -> Vec<Section<'a>> {
    let top = Section { name: "", purpose: Purpose::Unknown, is_top: true };
    let title = title(blocks);
    let mut open: Vec<(usize, Section)> = Vec::new();
    let mut sections = Vec::new();
    for (index, block) in blocks.iter().enumerate() {
        if let Start::Heading(Heading { level, text }) = &block.start {
            open.retain(|(outer, _)| outer < level);
            let outer = open.last().map_or(top, |(_, outer)| *outer);
            let section = Section { is_top: text.is_empty() || Some(index) == title, ..outer.below(text) };
            // A title such as `Notes` or `To do` says nothing about the sections below it.
            open.push((*level, if section.is_top && *level == 1 { top } else { section }));
        }
        sections.push(open.last().map_or(top, |(_, section)| *section));
    }
    sections
}

/// The index of the first heading, if all others are below it.
pub(super) fn title(blocks: &[Block<'_>]) -> Option<usize> {
    let headings = blocks.iter().enumerate().filter_map(|(index, block)| Some((index, block.heading()?)));
    let mut headings = headings.filter(|(_, heading)| !heading.text.is_empty());
    let (index, first) = headings.next()?;
    headings.all(|(_, heading)| heading.level > first.level).then_some(index)
}

impl<'a> Section<'a> {
    /// The section of a heading or a label within this one.
    pub(super) fn below(self, name: &'a str) -> Self {
        match (self.purpose, purpose(name)) {
            (Purpose::Excluded, _) | (Purpose::Notes | Purpose::Tasks, Purpose::Group) => self,
            (Purpose::Notes | Purpose::Tasks | Purpose::Group, Purpose::Unknown) => self,
            (_, purpose) => Self { name, purpose, ..self },
        }
    }
}

/// Whether a heading is one of a sequence, as in `2. Add tests` or `Phase 2`.
pub(super) fn is_numbered(name: &str) -> bool {
    name.starts_with(char::is_numeric) || is_stage(&words(name))
}

fn is_stage(words: &[String]) -> bool {
    matches!(words, [stage, number, ..] if is_among(stage, STAGES) && number.len() <= 2)
}

fn purpose(name: &str) -> Purpose {
    let name = name.split('(').next().unwrap_or_default().replace('/', " ");
    let mut words = words(&name);
    let fallback = if is_stage(&words) { Purpose::Group } else { Purpose::Unknown };
    // `Phase 2: Exit criteria` is no group of tasks, but `Phase 2: Rollback` is.
    if words.iter().any(|word| word == "criteria") {
        words.retain(|word| !is_among(word, STAGES) && word.len() > 1);
    } else if fallback == Purpose::Group {
        return fallback;
    }
    words.retain(|word| !word.chars().all(char::is_numeric));
    let mut rest = format!("-{}-", words.join("-"));
    let mut found = None;
    for (purpose, phrases) in PHRASES {
        for phrase in phrases.split_whitespace().map(|phrase| format!("-{phrase}-")) {
            if rest.contains(&phrase) {
                rest = rest.replace(&phrase, "-");
                found = found.or(Some(purpose));
            }
        }
    }
    let has_no_more = rest.split('-').all(|word| word.is_empty() || is_among(word, FILLERS));
    found.filter(|_| has_no_more).unwrap_or(fallback)
}
