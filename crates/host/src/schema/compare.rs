//! Decides whether today's types read data as the types that wrote it did.
//!
//! Types are matched by where they occur, and fields and variants by their positions, so all may be renamed.
//! A name counts only if it has moved to another position, because then a variant was inserted or removed, or fields were swapped.

use std::collections::BTreeSet;

use super::{Schema, Shape, Type, TypeIndex};

struct Comparison<'a> {
    stored: &'a Schema,
    found: &'a Schema,
    /// The pairs of a stored and a found type that agree, or are being compared. Types can be recursive.
    agreed: BTreeSet<(TypeIndex, TypeIndex)>,
}

enum Change {
    /// Such as "was u64, and is now i64". The nearest field or variant around it has yet to be named.
    Unplaced(String),
    Placed(String),
}

/// Describes the first change that makes the `found` types misread data of the `stored` ones.
pub(super) fn first_change(stored: &Schema, found: &Schema) -> Option<String> {
    let mut comparison = Comparison { stored, found, agreed: BTreeSet::new() };

    // The comparison descends from each pair of types with the same name. The two roots are always such a pair. Further pairs are
    // needed because a large checkpoint is written as a series of writes, so the stored root does not lead to the log's entries.
    let change = found.types.iter().enumerate().find_map(|(index, new)| {
        let is_namesake = |old: &Type| old.key.name == new.key.name && old.key.variant == new.key.variant;
        let namesakes = stored.types.iter().enumerate().filter(|(_, old)| is_namesake(old));
        let namesakes: Vec<_> = namesakes.map(|(index, _)| TypeIndex(index)).collect();
        comparison.any_pair(&namesakes, &[TypeIndex(index)]).err()
    })?;

    let (Change::Unplaced(text) | Change::Placed(text)) = change;
    Some(text)
}

/// Describes the first difference that makes two programs misread each other's values. Both schemas must be explored ones.
pub(super) fn first_difference(theirs: &Schema, ours: &Schema) -> Option<String> {
    let mut comparison = Comparison { stored: theirs, found: ours, agreed: BTreeSet::new() };
    let change = comparison.any_pair(&[Schema::ROOTS], &[Schema::ROOTS]).err()?;

    let (Change::Unplaced(text) | Change::Placed(text)) = change;
    Some(text)
}

impl Comparison<'_> {
    /// Succeeds if a stored type agrees with a found one, or if nothing has occurred on one side.
    fn any_pair(&mut self, stored: &[TypeIndex], found: &[TypeIndex]) -> Result<(), Change> {
        let mut outcome = Ok(());
        for pair in stored.iter().flat_map(|old| found.iter().map(|new| (*old, *new))) {
            if !self.agreed.insert(pair) {
                return Ok(());
            }
            match self.pair(pair) {
                Ok(()) => return Ok(()),
                change => outcome = change,
            }
            self.agreed.remove(&pair);
        }
        outcome
    }

    fn pair(&mut self, (stored, found): (TypeIndex, TypeIndex)) -> Result<(), Change> {
        let Some(old) = self.stored.types.get(stored.0) else { return Ok(()) };
        let new = &self.found.types[found.0];
        if encoding(old.key.shape) != encoding(new.key.shape) {
            return Err(Change::Unplaced(format!("was {}, and is now {}", describe(old), describe(new))));
        }

        let has_names = matches!(new.key.shape, Shape::Struct(_) | Shape::Enum);
        for (position, (before, now)) in old.members.iter().zip(&new.members).enumerate() {
            // This includes variants that no stored value has: serde lists aliases among the names, so a name can stand after
            // the position of its values.
            if has_moved(old, new, position) || has_moved(new, old, position) {
                let text =
                    format!("in {}, `{}` has taken the place of `{}`", new.key.name, now.name, before.name);
                return Err(Change::Placed(text));
            }
            self.any_pair(&before.types, &now.types).map_err(|change| match change {
                Change::Unplaced(text) if has_names => {
                    Change::Placed(format!("in {}, a value in `{}` {text}", new.key.name, now.name))
                }
                change => change,
            })?;
        }
        Ok(())
    }
}

/// Whether the name that `one` has at this position is somewhere else in `other`.
fn has_moved(one: &Type, other: &Type, position: usize) -> bool {
    let name = &one.members[position].name;
    let has_name = |side: &Type, at: usize| side.members.get(at).is_some_and(|member| member.name == *name);

    // The fields of a tuple are named after their types, so a name can repeat.
    let is_new_at = |at| has_name(other, at) && !has_name(one, at);
    !name.is_empty() && !has_name(other, position) && (0..other.members.len()).any(is_new_at)
}

/// Giving names to a tuple's fields changes no byte.
fn encoding(shape: Shape) -> Shape {
    if let Shape::Struct(fields) = shape { Shape::Tuple(fields) } else { shape }
}

fn describe(described: &Type) -> String {
    match encoding(described.key.shape) {
        Shape::Tuple(fields) => format!("{} with {fields} fields", described.key.name),
        _ => described.key.name.to_string(),
    }
}
