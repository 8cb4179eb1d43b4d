//! Chooses the columns of a table of tasks.

use althing_table::text::{is_among, quoted, words};
use althing_table::{Error, Schema, Table};

use super::TableArgs;
use super::lags::has_amount;
use super::predecessors::{first_of_namesakes, namesakes, without_number};

pub const NAME: &str = "name";
pub const DURATION: &str = "duration";
pub const AFTER: &str = "predecessors";
pub const ID: &str = "ID";
pub const OUTLINE: &str = "outline";

/// For each role, the names of its column: the preferred ones first. They are compared without spaces,
/// punctuation and [`FILLERS`].
const NAMES: [(&str, &[&str]); 4] = [
    (
        NAME,
        &[
            "name title vorgangsname",
            "task tasks activity job step item aufgabe vorgang",
            "description summary",
            "deliverable feature story ticket component module",
            "phase stage milestone",
        ],
    ),
    (
        DURATION,
        &[
            "duration durations dur dauer",
            "time runtime estimate est length zeit",
            "effort work cost aufwand",
        ],
    ),
    (
        AFTER,
        &[
            "predecessors predecessor pred preds after dependson depends dependencies dependency deps \
             prerequisites prerequisite prereqs prereq blockedby precededby parents vorg\u{e4}nger",
            "requires needs follows waitsfor",
        ],
    ),
    (ID, &["id", "# no nr number key code"]),
];
/// Words that may come with a name, as in `Task name` or `Estimated duration`.
const FILLERS: &str = "task activity job estimated expected est planned immediate in working ids names";
pub const UNITS: &str =
    "ms s sec secs seconds min mins minutes h hr hrs hours d days weeks months tage stunden";
/// Words for the low end of a range of estimates. `min` is also a unit.
const LOW_ESTIMATES: &str = "min minimum low lowest lower best opt optimistic p10";
const OTHER_ESTIMATES: &str = "max maximum maximal high highest upper worst pess pessimistic p80 p90 p95 \
    mode likely ml probable expected typical typ realistic normal nominal mean average avg median mid p50";

pub struct Columns {
    pub name: usize,
    pub duration: usize,
    pub after: Option<usize>,
    /// The columns that have more predecessors. Empty if `after` is `None`.
    pub further: Vec<usize>,
    pub id: Option<usize>,
}

pub fn table(bytes: &[u8], args: &TableArgs) -> Result<Table, Error> {
    let chosen: Vec<_> = args.columns().into_iter().flatten().map(|it| words(it)).collect();
    let knows = |name: &str| {
        let is_chosen = || name.contains(char::is_alphabetic) && chosen.contains(&words(name));
        NAMES.iter().any(|(role, _)| rank(role, name).is_some()) || is_chosen()
    };
    let mut schema = Schema::new(&knows);
    schema.numbers_with_hash = true;
    Table::read(bytes, &schema)
}

/// How well a name fits a role. Higher is better.
pub fn rank(role: &str, name: &str) -> Option<usize> {
    let name = if role == AFTER { without_number(name) } else { name };
    let bare = name.split(['(', '[', '\u{ff08}']).next().filter(|it| !it.is_empty()).unwrap_or(name);
    let (all, (_, lists)) = (words(bare), NAMES.iter().find(|(it, _)| *it == role)?);
    let is_unit = |word: &str| role == DURATION && is_among(word, UNITS);
    let kept: String =
        all.iter().filter(|word| !is_among(word, FILLERS) && !is_unit(word)).cloned().collect();
    let place = lists.iter().position(|list| is_among(&kept, list) || is_among(&all.concat(), list));
    // A unit alone, such as `hours`, names a duration too.
    let is_bare_unit = kept.is_empty() && all.iter().any(|word| word.len() > 1 && is_unit(word));
    place.or(is_bare_unit.then_some(1)).map(|place| lists.len() - place)
}

fn is_cost(name: &str) -> bool {
    name.contains(['$', '\u{20ac}', '\u{a3}'])
        || words(name).iter().any(|word| is_among(word, "cost usd eur gbp"))
}

/// Whether a name such as `Actual duration` has the word, with or without others that [`rank`] does not know.
fn says_duration(name: &str) -> bool {
    !is_cost(name) && words(name).iter().any(|word| is_among(word, "duration durations dur dauer"))
}

/// Whether the column `low` is the low end of a range of estimates, and `other` is another estimate of that range.
/// Beside `Min days`, that holds for `Max days` and `Worst case`, but not for `Max workers`.
fn is_same_range(low: &str, other: &str) -> bool {
    let low_words = words(low);
    let is_low = low_words.iter().any(|word| is_among(word, LOW_ESTIMATES));

    let (of_kind, rest): (Vec<_>, Vec<_>) =
        words(other).into_iter().partition(|word| is_among(word, OTHER_ESTIMATES));
    let describes_duration = |word: &String| {
        low_words.contains(word)
            || ["most case bound", FILLERS, UNITS].iter().any(|list| is_among(word, list))
            || rank(DURATION, word).is_some()
    };
    is_low && !is_cost(other) && !of_kind.is_empty() && rest.iter().all(describes_duration)
}

/// The column with the durations, if the user has chosen none. `named` has the best known name, and is among the `free` ones.
fn clear_duration(table: &Table, named: Option<usize>, free: &[usize]) -> Result<Option<usize>, Error> {
    // A cost may be money, so a column such as `Actual duration` comes first.
    let mut column = named;
    if named.is_none_or(|named| is_cost(table.name(named))) {
        let is_duration =
            |other| free.contains(&other) && says_duration(table.name(other)) && has_amounts(table, other);
        column = table.best(DURATION, |other| is_duration(other).then_some(()))?.or(named);
    }
    let Some(column) = column else { return Ok(None) };

    let name = table.name(column);
    let is_rival = |other: usize| {
        if is_cost(name) {
            says_duration(table.name(other)) || has_amounts(table, other)
        } else {
            is_same_range(name, table.name(other)) && has_amounts(table, other)
        }
    };
    let candidates: Vec<_> =
        free.iter().copied().filter(|other| *other == column || is_rival(*other)).collect();
    if candidates.len() > 1 {
        return Err(Error::AmbiguousColumn { role: DURATION, columns: table.labels(&candidates) });
    }
    Ok(Some(column))
}

/// Whether a cell begins with a number other than zero, and is not a date.
fn has_amounts(table: &Table, column: usize) -> bool {
    table.rows().iter().map(|row| row.cell(column)).any(|cell| {
        cell.trim_start_matches(['~', ' ', '.']).starts_with(char::is_numeric)
            && has_amount(cell)
            && cell.matches(['-', '/']).count() < 2
    })
}

impl Columns {
    pub fn choose(table: &Table, args: &TableArgs) -> Result<Self, Error> {
        let (all, mut chosen) = (table.columns(), [None; 4]);
        let is_independent = args.after_column.as_deref() == Some("none");
        let is_wanted = |role| role != AFTER || !is_independent;
        for (at, (choice, (role, _))) in args.columns().into_iter().zip(NAMES).enumerate() {
            let Some(choice) = choice.as_ref().filter(|_| is_wanted(role)) else { continue };
            let column = table.chosen(role, choice).or_else(|error| first_of_namesakes(table, error))?;
            // The names may serve as IDs.
            if let Some(other) =
                chosen.iter().position(|it| *it == Some(column)).filter(|it| (*it, role) != (0, ID))
            {
                return Err(Error::SameColumn { role, other: NAMES[other].0, name: table.label(column) });
            }
            chosen[at] = Some(column);
        }
        for (at, (role, _)) in NAMES.into_iter().enumerate().filter(|(_, (role, _))| is_wanted(role)) {
            let is_free = |column: &usize| !chosen.contains(&Some(*column));
            let found = match chosen[at] {
                Some(column) => Some(column),
                None if table.has_header() => {
                    // Of `Step` and `Task`, the one with words has the names.
                    let has_words = |column| {
                        role == NAME
                            && table.rows().iter().any(|row| !row.cell(column).contains(char::is_numeric))
                    };
                    let best = table.best(role, |it| {
                        rank(role, table.name(it)).filter(|_| is_free(&it)).map(|rank| (rank, has_words(it)))
                    });
                    best.or_else(|error| first_of_namesakes(table, error).map(Some))?
                }
                None if all.len() <= 3 && role != ID => all.iter().copied().find(is_free),
                None => None,
            };
            chosen[at] = found;
        }
        let [name, duration, after, id] = chosen;
        let required = |column: Option<usize>, role| {
            column.ok_or_else(|| Error::NoColumn { role, columns: table.labels(&all) })
        };
        let name = required(name.or(id), NAME)?;

        let mut further = after.map(|after| namesakes(table, after)).unwrap_or_default();
        further.retain(|column| !chosen.contains(&Some(*column)));

        let mut free = all.clone();
        free.retain(|column| ![Some(name), after, id].contains(&Some(*column)) && !further.contains(column));
        let duration =
            if args.time_column.is_some() { duration } else { clear_duration(table, duration, &free)? };
        let duration = required(duration, DURATION)?;

        Ok(Self { name, duration, after, further, id: id.filter(|id| *id != name) })
    }

    /// All columns that have predecessors.
    pub fn predecessors(&self) -> impl Iterator<Item = usize> + Clone {
        self.after.into_iter().chain(self.further.iter().copied())
    }

    pub fn used(&self) -> Vec<usize> {
        [self.name, self.duration].into_iter().chain(self.predecessors()).chain(self.id).collect()
    }

    /// Says which columns were read, and as what.
    pub fn reading(&self, table: &Table) -> String {
        let columns =
            [(self.id, ID), (Some(self.name), NAME), (Some(self.duration), DURATION), (self.after, AFTER)];
        let said = |(column, role): (Option<usize>, &str)| {
            Some(format!("{} as the {role}", quoted(&table.label(column?))))
        };
        let said: Vec<_> = columns.into_iter().filter_map(said).collect();
        let independent =
            if self.after.is_some() { "" } else { "; without predecessors, all tasks are independent" };
        format!("read column {}{independent}", said.join(", "))
    }
}
