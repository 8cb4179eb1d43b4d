//! Finds the models, bounds and mutants that the arguments name.

use std::collections::BTreeSet;

use crate::base::bounds::BoundsError;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::stderr;
use crate::tools::cli::{Conclusion, Program};
use crate::tools::model::{Model, Mutant};

impl Program {
    /// The models with these names, or all models if there are no names.
    pub(super) fn models(&self, names: &[String]) -> Result<Vec<Model>, CommandError> {
        if names.is_empty() {
            return Ok(self.models.clone());
        }
        names.iter().map(|name| self.model(name).cloned()).collect()
    }

    pub(super) fn model(&self, name: &str) -> Result<&Model, CommandError> {
        let known = || self.models.iter().map(|model| model.name).collect();
        let found = self.models.iter().find(|model| model.name == name);
        found.ok_or_else(|| CommandError::Model { name: name.to_owned(), known: known() })
    }

    /// The mutants of these models, or only those with this name. `of` selects safety or liveness mutants.
    pub(super) fn mutants<'a>(
        &self,
        models: &'a [Model],
        name: Option<&str>,
        of: fn(&Model) -> &[Mutant],
    ) -> Result<Vec<(&'a Model, &'a Mutant)>, CommandError> {
        let all = || models.iter().flat_map(|model| of(model).iter().map(move |mutant| (model, mutant)));
        let Some(name) = name else { return Ok(all().collect()) };
        let named: Vec<_> = all().filter(|(_, mutant)| mutant.name == name).collect();
        if !named.is_empty() {
            return Ok(named);
        }
        let is_among = |mutants: &[Mutant]| mutants.iter().any(|mutant| mutant.name == name);
        let other = models.iter().find_map(|model| {
            is_among(&model.mutants)
                .then_some("mutants")
                .or(is_among(&model.liveness_mutants).then_some("liveness"))
        });
        let program = self.name.clone();
        let hint =
            other.map_or_else(String::new, |other| format!("; try `{program} {other} --mutant {name}`"));
        let known = all().map(|(_, mutant)| mutant.name).collect();
        Err(CommandError::Mutant { program, name: name.to_owned(), known, hint })
    }

    /// Ends a command because the chosen models lack `what` it checks. If every model lacks it, the command could never
    /// fail, so that is an error. `how` says how to add it.
    pub(super) fn nothing_to_check(
        &self,
        what: &str,
        has: impl Fn(&Model) -> bool,
        how: &str,
        as_json: bool,
    ) -> Result<Conclusion, CommandError> {
        let names: Vec<_> = self.models.iter().filter(|model| has(model)).map(|model| model.name).collect();
        if names.is_empty() {
            return Err(CommandError::Nothing(format!("no model has {what}; {how}")));
        }

        let reason = format!("nothing to check: only these models have {what}: {}", names.join(", "));
        if as_json {
            writeln!(stderr(), "{reason}")?;
        }
        Ok(Conclusion::passed(reason))
    }

    /// Refuses models that a name cannot select.
    pub(super) fn validate(&self) -> Result<(), CommandError> {
        if self.models.is_empty() {
            return Err(CommandError::Nothing("the program has no models".into()));
        }
        if let Some(name) = repeated(self.models.iter().map(|model| model.name)) {
            return Err(CommandError::Usage(format!("two models are named `{name}`")));
        }
        for Model { name: model, keys, mutants, liveness_mutants, mistake, guarantee, .. } in &self.models {
            let mut bounds = guarantee.iter().flat_map(|guarantee| guarantee.bounds);
            if let Some(name) = bounds.find(|name| keys.iter().all(|key| key.name != **name)) {
                return Err(CommandError::Usage(format!(
                    "{model}: its guarantee names an unknown bound `{name}`"
                )));
            }
            if let Some(mistake) = mistake {
                return Err(CommandError::Usage(format!("{model}: {mistake}")));
            }
            if let Some(name) = repeated(mutants.iter().chain(liveness_mutants).map(|mutant| mutant.name)) {
                return Err(CommandError::Usage(format!("{model}: two mutants are named `{name}`")));
            }
        }
        Ok(())
    }
}

fn repeated<'a>(mut names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let mut seen = BTreeSet::new();
    names.find(|name| !seen.insert(*name))
}

/// A model and the bounds to explore it in.
pub(crate) struct Selected<'a> {
    pub(crate) model: &'a Model,
    /// The name of the profile, or `custom`.
    pub(crate) profile: String,
    pub(crate) bounds: String,
}

/// Applies `--bounds` to several models.
///
/// If the user named the models, each of them must have the bound or profile. Otherwise, models without it are
/// skipped, as long as at least one has it.
pub(crate) fn select<'a>(
    models: &'a [Model],
    are_named: bool,
    text: &str,
) -> Result<Vec<Selected<'a>>, CommandError> {
    let (mut selected, mut skipped) = (Vec::new(), None);
    for model in models {
        match profiles(model, text) {
            Ok(profiles) => selected.extend(profiles),
            Err(unknown) if !are_named && is_unknown(&unknown) => {
                skipped.get_or_insert(unknown);
            }
            Err(error) => return Err(error),
        }
    }
    match skipped {
        Some(unknown) if selected.is_empty() => Err(unknown),
        Some(_) | None => Ok(selected),
    }
}

/// Whether another model may have the bound or profile that is unknown here.
fn is_unknown(error: &CommandError) -> bool {
    matches!(
        error,
        CommandError::Profile { .. } | CommandError::Bounds { reason: BoundsError::Unknown { .. }, .. }
    )
}

/// Applies `--bounds` to one model: `quick` and `full` stand for several profiles.
pub(crate) fn profiles<'a>(model: &'a Model, text: &str) -> Result<Vec<Selected<'a>>, CommandError> {
    let selected = |name: &str, bounds: &str| Selected { model, profile: name.into(), bounds: bounds.into() };
    let all = || model.quick.iter().chain(&model.full);
    let named: Vec<_> = match text {
        "quick" => model.quick.iter().collect(),
        "full" => model.full.iter().collect(),
        _ if text.is_empty() || text.contains('=') => {
            let bounds =
                model.bounds(text).map_err(|reason| CommandError::Bounds { model: model.name, reason });
            return Ok(vec![selected("custom", &bounds?)]);
        }
        _ => all().filter(|(name, _)| *name == text).take(1).collect(),
    };
    if named.is_empty() && !matches!(text, "quick" | "full") {
        let known = all().map(|(name, _)| *name).collect();
        return Err(CommandError::Profile { model: model.name, name: text.to_owned(), known });
    }
    Ok(named.into_iter().map(|(name, bounds)| selected(name, bounds)).collect())
}

/// The bounds that differ from the model's defaults, as a user would type them.
pub(crate) fn changed(model: &Model, bounds: &str) -> String {
    let is_default = |pair: &&str| {
        model.keys.iter().any(|key| pair.split_once('=') == Some((key.name, &key.default.to_string())))
    };
    let changed: Vec<_> = bounds.split(',').filter(|pair| !pair.is_empty() && !is_default(pair)).collect();
    changed.join(",")
}

/// The [changed] bounds, or the words "default bounds" if there are none.
pub(crate) fn brief(model: &Model, bounds: &str) -> String {
    let changed = changed(model, bounds);
    if changed.is_empty() { "default bounds".into() } else { changed }
}

/// The value of one bound, in bounds such as `nodes=3,terms=2`.
pub(crate) fn value_of(key: &str, bounds: &str) -> Option<u64> {
    bounds.split(',').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('=')?.parse().ok())
}

/// A name followed by its bounds, if the model has any.
pub(crate) fn titled(name: &str, model: &Model, bounds: &str) -> String {
    if model.keys.is_empty() { name.to_owned() } else { format!("{name} ({})", brief(model, bounds)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::bounds::Key;
    use crate::bounds;
    use crate::tools::cli::tests::unexplorable;

    bounds! {
        struct Terms {
            terms: u64 = Key::new("terms", 0, 9, 1),
        }
    }

    bounds! {
        struct Bounds {
            terms: u64 = Key::new("terms", 0, 9, 1),
            height: u8 = Key::new("nothing", 0, 9, 1),
        }
    }

    fn trio() -> Model {
        let model = Model::new("trio", "three servers", unexplorable::<Terms>);
        model.profiles(&[("one", Terms { terms: 1 }), ("two", Terms { terms: 2 })], &[])
    }

    fn pair() -> Model {
        let model = Model::new("pair", "two servers", unexplorable::<Bounds>);
        model.profiles(&[("low", Bounds { height: 1, ..Bounds::DEFAULT })], &[])
    }

    /// The selected models and profiles, or the error.
    fn selected(are_named: bool, text: &str) -> Result<Vec<String>, String> {
        let models = [trio(), pair()];
        let selected = select(&models, are_named, text).map_err(|error| error.to_string())?;
        Ok(selected.iter().map(|it| format!("{} {}", it.model.name, it.profile)).collect())
    }

    #[test]
    fn models_without_the_given_bounds_are_skipped() {
        let quick = selected(false, "quick").expect("all models have quick profiles");
        assert!(quick.len() > 2 && quick.last() == Some(&"pair low".to_owned()), "{quick:?}");
        assert_eq!(selected(false, "low"), Ok(vec!["pair low".into()]));
        assert_eq!(selected(false, "height=2"), Ok(vec!["pair custom".into()]));
        let both = ["trio custom", "pair custom"].map(str::to_owned);
        assert_eq!(selected(false, "terms=2"), Ok(both.to_vec()));
        assert_eq!(selected(true, "terms=2"), Ok(both.to_vec()));
    }

    #[test]
    fn unknown_bounds_are_refused() {
        for (are_named, text, names) in [
            (false, "slow", "trio: unknown profile `slow`"),
            (false, "hight=2", "trio: unknown bound `hight`"),
            (false, "terms=x", "needs a number"),
            (false, "height=10", "pair: bound `height=10` is out of range"),
            (true, "low", "trio: unknown profile `low`"),
            (true, "height=2", "trio: unknown bound `height`"),
        ] {
            let error = selected(are_named, text).expect_err(text);
            assert!(error.contains(names), "{error}");
        }
    }

    #[test]
    fn only_bounds_that_differ_from_the_defaults_are_shown() {
        let pair = pair();
        let shown = |text| brief(&pair, &pair.bounds(text).expect("valid bounds"));
        assert_eq!(shown("terms=1,height=1"), "default bounds");
        assert_eq!(shown("height=2"), "height=2");
    }
}
