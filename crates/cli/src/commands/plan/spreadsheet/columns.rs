//! Chooses the columns of a table of tasks.

use althing_table::text::{is_among, quoted, words};
use althing_table::{Error, Schema, Table};

use super::TableArgs;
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
             prerequisites prerequisite blockedby precededby parents vorg\u{e4}nger",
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
const HIGH_ESTIMATES: &str = "max maximum maximal high highest upper worst pess pessimistic p80 p90 p95";
const MIDDLE_ESTIMATES: &str =
    "mode likely ml probable expected typical typ realistic normal nominal mean average avg median mid p50";
/// Each try reads all rows again.
const MAX_TRIED_DURATIONS: usize = 8;

#[derive(Clone)]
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

/// Whether the column `low` is the low end of a range of estimates, and `other` is an estimate of that range with one of
/// these words. Beside `Min days`, that holds for `Max days` and `Worst case`, but not for `Max workers`.
fn is_same_range(low: &str, other: &str, kinds: &str) -> bool {
    let low_words = words(low);
    let is_low = low_words.iter().any(|word| is_among(word, LOW_ESTIMATES));

    let (of_kind, rest): (Vec<_>, Vec<_>) = words(other).into_iter().partition(|word| is_among(word, kinds));
    let describes_duration = |word: &String| {
        low_words.contains(word)
            || ["most case bound", FILLERS, UNITS].iter().any(|list| is_among(word, list))
            || rank(DURATION, word).is_some()
    };
    is_low && !is_cost(other) && !of_kind.is_empty() && rest.iter().all(describes_duration)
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
        let is_duration =
            |column: &usize| says_duration(table.name(*column)) && !chosen.contains(&Some(*column));
        let duration = duration.or_else(|| all.iter().copied().find(is_duration));
        let name = required(name.or(id), NAME)?;
        let duration = required(duration, DURATION)?;

        let mut further = after.map(|after| namesakes(table, after)).unwrap_or_default();
        further.retain(|column| !chosen.contains(&Some(*column)));
        Ok(Self { name, duration, after, further, id: id.filter(|id| *id != name) })
    }

    /// The columns to try as the duration before a cost, which may be money, from left to right.
    pub fn better_durations(&self, table: &Table, args: &TableArgs) -> Vec<usize> {
        if args.time_column.is_some() || !is_cost(table.name(self.duration)) {
            return Vec::new();
        }

        let is_better = |column: &usize| says_duration(table.name(*column)) && !self.used().contains(column);
        table.columns().into_iter().filter(is_better).take(MAX_TRIED_DURATIONS).collect()
    }

    /// Warns if the duration is a guess, and a column that is not `used` could serve as well. `tasks` has no summary rows.
    pub fn caveat(&self, tasks: &Table, used: &[usize], args: &TableArgs) -> Option<String> {
        if args.time_column.is_some() {
            return None;
        }

        let has_numbers = |column: usize| {
            tasks.rows().iter().any(|row| row.cell(column).parse().is_ok_and(f64::is_finite))
                || tasks.estimates((column, DURATION), args.decimal.map(Into::into)).is_ok()
        };
        let unused = || tasks.columns().into_iter().filter(|column| !used.contains(column));

        let name = tasks.name(self.duration);
        let rival = if is_cost(name) || (says_duration(name) && rank(DURATION, name).is_none()) {
            let named = unused().find(|column| says_duration(tasks.name(*column)));
            named.or_else(|| unused().find(|column| is_cost(name) && has_numbers(*column)))
        } else {
            None
        };
        let estimate = |kinds| {
            unused().find(|column| is_same_range(name, tasks.name(*column), kinds) && has_numbers(*column))
        };
        let rival = estimate(MIDDLE_ESTIMATES).or_else(|| estimate(HIGH_ESTIMATES)).or(rival)?;

        Some(format!(
            "This reads column {} as the duration, not {}; choose with --time-column COLUMN.",
            quoted(name),
            quoted(&tasks.label(rival))
        ))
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
