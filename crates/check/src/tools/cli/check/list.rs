//! `check --list`: names what the commands accept.

use serde_json::{Value, json};

use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::stdout;
use crate::tools::cli::selection::brief;
use crate::tools::model::{Model, Mutant, Profile};

/// Prints a line for each model.
pub(super) fn print_names(program: &str, models: &[Model]) -> Result<(), CommandError> {
    let out = stdout();
    let width = models.iter().map(|model| model.name.chars().count()).max().unwrap_or(0);
    for model in models {
        writeln!(out, "{}", format!("{:width$}  {}", model.name, model.about).trim_end())?;
    }
    Ok(writeln!(out, "\n`{program} check MODEL --list` shows a model's bounds, profiles and mutants.")?)
}

/// Prints the models with their bounds, profiles and mutants.
pub(crate) fn print(models: &[Model], as_json: bool) -> Result<(), CommandError> {
    let out = stdout();
    for model in models {
        if as_json {
            writeln!(out, "{}", to_json(model))?;
            continue;
        }
        writeln!(out, "{}{}{}", model.name, if model.about.is_empty() { "" } else { ": " }, model.about)?;
        if !model.keys.is_empty() {
            writeln!(out, "  bounds, with their defaults and ranges:")?;
        }
        for key in model.keys {
            let values = format!("{} ({} to {})", key.default, key.min, key.max);
            writeln!(out, "    {:<16} {values:<20} {}", key.name, key.about)?;
        }
        for (set, profiles) in [("quick", &model.quick), ("full", &model.full), ("liveness", &model.liveness)]
        {
            if profiles.is_empty() || model.keys.is_empty() {
                continue;
            }
            writeln!(out, "  {set} profiles, with the bounds that differ from the defaults:")?;
            for (name, bounds) in profiles {
                writeln!(out, "    {name:<30} {}", brief(model, bounds))?;
            }
        }
        for (set, mutants, must) in
            [("mutants", &model.mutants, "violate"), ("liveness mutants", &model.liveness_mutants, "miss")]
        {
            if !mutants.is_empty() {
                writeln!(out, "  {set}, with the property that must notice:")?;
            }
            for mutant in mutants {
                let rule = if mutant.rule.is_empty() { String::new() } else { format!("{}; ", mutant.rule) };
                writeln!(out, "    {:<30} {rule}must {must} {}", mutant.name, mutant.expected)?;
            }
        }
    }
    Ok(())
}

fn to_json(model: &Model) -> Value {
    let profiles = |profiles: &[Profile]| -> Value {
        profiles.iter().map(|(name, bounds)| json!({ "name": name, "bounds": bounds })).collect()
    };
    let keys = model.keys.iter();
    let mutants = |mutants: &[Mutant]| -> Value {
        let mutants = mutants.iter().map(|mutant| json!({
            "mutant": mutant.name, "rule": mutant.rule, "expected": mutant.expected, "bounds": mutant.bounds,
        }));
        mutants.collect()
    };
    json!({
        "model": model.name,
        "about": model.about,
        "bounds": keys.map(|key| json!({
            "key": key.name, "min": key.min, "max": key.max, "default": key.default, "about": key.about,
        })).collect::<Value>(),
        "quick": profiles(&model.quick),
        "full": profiles(&model.full),
        "mutants": mutants(&model.mutants),
        "liveness": profiles(&model.liveness),
        "liveness_mutants": mutants(&model.liveness_mutants),
    })
}
