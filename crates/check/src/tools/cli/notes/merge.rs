//! Merges the caveats of a model's profiles into notes, and finds those that the model has acknowledged.

use std::collections::{BTreeMap, BTreeSet};

use crate::search::watch::GROWTH_ADVICE;
use crate::space::caveat::{Caveat, CaveatKind, List, naming};
use crate::tools::model::Model;
use crate::tools::model::omission::Omission;
use crate::trace::shortened;
use crate::verify::coverage::{Coverage, MISSED_INPUTS, MISSED_TIMERS};
use crate::verify::findings::Findings;

/// For timers and for inputs: how a note begins if nothing like the event has happened, and how if it has happened for another
/// node, task or term. The second is common, and acknowledging it must not hide the first.
const STATEMENTS: [(Statement<'_>, Statement<'_>); 2] = [
    (
        (CaveatKind::MissedTimers, MISSED_TIMERS),
        (CaveatKind::TimersWithOtherNumbers, "these timers expired only with other numbers"),
    ),
    (
        (CaveatKind::MissedInputs, MISSED_INPUTS),
        (CaveatKind::InputsWithOtherNumbers, "these inputs had an effect only with other numbers"),
    ),
];

/// The kind of a note, and the words before its list.
type Statement<'a> = (CaveatKind, &'a str);

/// What the check of one profile has left out.
#[derive(Clone, Copy)]
pub(crate) struct Noted<'a> {
    pub(super) model: &'a Model,
    pub(super) profile: &'a str,
    pub(super) caveats: &'a [Caveat],
    pub(super) coverage: &'a [Coverage],
}

impl<'a> Noted<'a> {
    pub(crate) fn new<R>(model: &'a Model, profile: &'a str, findings: &'a Findings<R>) -> Self {
        Self { model, profile, caveats: &findings.caveats, coverage: &findings.coverage }
    }

    /// What all walks of a model have left out.
    pub(crate) fn of_walks(model: &'a Model, caveats: &'a [Caveat]) -> Self {
        Self { model, profile: "walks", caveats, coverage: &[] }
    }
}

#[derive(PartialEq, Debug)]
pub(super) struct Note {
    pub(super) statement: String,
    /// The list that follows the statement, if there is one.
    pub(super) names: Vec<String>,
    /// Which profiles it is about, in brackets. Empty if it is about all.
    source: String,
    pub(super) omission: Option<Omission>,
}

impl Note {
    /// One line, with the first few names.
    pub(super) fn brief(&self) -> String {
        naming(&self.statement, &self.examples()).unwrap_or_else(|| self.statement.clone()) + &self.source
    }

    /// The statement, and a line for each kind of name.
    pub(super) fn full(&self) -> String {
        let lines = self.examples().into_iter().map(|name| format!("\n      {}", shortened(name)));
        format!("{}{}{}", self.statement, self.source, String::from_iter(lines))
    }

    /// The names. If many differ only in their numbers, the first stands for all.
    fn examples(&self) -> BTreeSet<String> {
        let mut kinds = BTreeMap::<_, Vec<_>>::new();
        for name in &self.names {
            kinds.entry(without_numbers(name)).or_default().push(name.clone());
        }
        let examples = |names: Vec<String>| match names.len() {
            ..=3 => names,
            count => vec![format!("{} (and {} like it)", names[0], count - 1)],
        };
        kinds.into_values().flat_map(examples).collect()
    }

    /// Whether two notes differ only in their figures and examples.
    fn is_like(&self, other: &Self) -> bool {
        self.omission == other.omission && topic(&self.statement).eq(topic(&other.statement))
    }
}

/// The notes about these checks, which must be of one model.
pub(super) fn merge(checks: &[Noted]) -> Vec<Note> {
    let mut notes = merge_caveats(checks);
    notes.extend(STATEMENTS.into_iter().flat_map(|statements| merge_coverage(checks, statements)));
    notes
}

/// If several profiles have variants of a caveat, the first stands for all.
fn merge_caveats(checks: &[Noted]) -> Vec<Note> {
    let mut groups: Vec<Vec<(&str, Note)>> = Vec::new();
    for check in checks {
        let is_coverage = |caveat: &&Caveat| check.coverage.iter().any(|events| events.kind == caveat.kind());
        for note in
            check.caveats.iter().filter(|it| !is_coverage(it)).flat_map(|it| notes_of(check.model, it))
        {
            let fits = |group: &&mut Vec<(&str, Note)>| {
                group.iter().all(|(profile, other)| *profile != check.profile && other.is_like(&note))
            };
            match groups.iter_mut().find(fits) {
                Some(group) => group.push((check.profile, note)),
                None => groups.push(vec![(check.profile, note)]),
            }
        }
    }
    let first = |mut group: Vec<(&str, Note)>| {
        let (profile, note) = group.remove(0);
        let source = match group.len() {
            more if more + 1 == checks.len() && group.iter().all(|(_, other)| *other == note) => {
                String::new()
            }
            0 => format!(" (in {profile})"),
            more => format!(" (in {profile}, and likewise in {more} more)"),
        };
        Note { source, ..note }
    };
    groups.into_iter().map(first).collect()
}

/// Profiles divide the work, so an event is only missed if none of them covers it.
fn merge_coverage(checks: &[Noted], (never, renumbered): (Statement<'_>, Statement<'_>)) -> Vec<Note> {
    let all = || checks.iter().flat_map(|check| check.coverage).filter(|events| events.kind == never.0);
    let covered: BTreeSet<_> = all().flat_map(|it| &it.covered).collect();
    let kinds: BTreeSet<_> = covered.iter().map(|name| without_numbers(name)).collect();
    let missed = all().flat_map(|it| &it.missed).filter(|name| !covered.contains(name));
    let (variants, gaps): (BTreeSet<_>, _) =
        missed.map(String::as_str).partition(|name| kinds.contains(&without_numbers(name)));
    let mut notes = by_omission(checks[0].model, never, gaps);
    notes.extend(by_omission(checks[0].model, renumbered, variants));
    notes
}

/// One note, or several if the model acknowledges a part of the caveat's list.
fn notes_of(model: &Model, caveat: &Caveat) -> Vec<Note> {
    let kind = caveat.kind();
    let parts = caveat.list.as_ref().map_or_default(|List { statement, names }| {
        by_omission(model, (kind, &for_commands(statement)), names.iter().map(String::as_str))
    });
    let omission = match &parts[..] {
        [] => omission(model, kind, None),
        [whole] => whole.omission,
        _ => return parts,
    };

    // If a model has bounds, its user lowers those, and needs no advice about Rust methods.
    let text = caveat.strip_suffix(GROWTH_ADVICE).filter(|_| !model.keys.is_empty()).unwrap_or(caveat);
    vec![Note { statement: for_commands(text), names: Vec::new(), source: String::new(), omission }]
}

/// Caveats name the methods of the library. This names the commands instead.
fn for_commands(text: &str) -> String {
    text.replace("verify_liveness()", "the command `liveness`").replace("verify()", "the command `check`")
}

/// A note for the names that are not acknowledged, and one for those of each omission.
fn by_omission<'a>(
    model: &Model,
    (kind, statement): Statement<'_>,
    names: impl IntoIterator<Item = &'a str>,
) -> Vec<Note> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for name in names {
        groups.entry(omission(model, kind, Some(name))).or_default().push(name.to_owned());
    }
    let note =
        |(omission, names)| Note { statement: statement.to_owned(), names, source: String::new(), omission };
    groups.into_iter().map(note).collect()
}

/// The omission that acknowledges a caveat of this kind, or this entry of its list.
fn omission(model: &Model, kind: CaveatKind, entry: Option<&str>) -> Option<Omission> {
    let is_named = |name| entry.is_some_and(|entry| contains_words(entry, name));
    let mut omissions = model.omissions.iter().copied();
    omissions.find(|omission| omission.kind == kind && omission.name.is_none_or(is_named))
}

/// Whether `quote` occurs in `text` without beginning or ending inside a word.
fn contains_words(text: &str, quote: &str) -> bool {
    let is_word = |char: char| char.is_alphanumeric() || char == '_';
    let splits_word = |at: usize| text[..at].ends_with(is_word) && text[at..].starts_with(is_word);
    text.match_indices(quote).any(|(start, _)| !splits_word(start) && !splits_word(start + quote.len()))
}

fn without_numbers(name: &str) -> String {
    name.replace(|char: char| char.is_ascii_digit() || char == '.', "")
}

/// A caveat without its figures and examples.
fn topic(caveat: &str) -> impl Iterator<Item = &str> {
    let statement = caveat.split_once(": ").map_or(caveat, |(statement, _)| statement);
    statement.split(' ').filter(|word| word.parse::<u64>().is_err())
}
