//! The parts of the help that depend on the program and its models.

use clap::Command;

use super::output::{file_name, word};
use super::{Program, check};
use crate::tools::model::{Model, Mutant};

const EXIT_CODES: &str = "\
Exit codes, and how the last line begins:
  0  PASSED      everything was explored and every property holds
  1  FAILED      a property is violated, a mutant is not caught, or a trace does not conform
  2              wrong usage or input, or no model has anything for the command to check
  3  INCOMPLETE  a limit or Ctrl-C ended the search early";

/// The arguments of an example, and what they do.
type Example = (String, &'static str);

/// Adds examples, and hides the flags that are of no use without bounds.
pub(super) fn add(program: &Program, root: Command) -> Command {
    let name = &program.name;
    let models: Vec<_> = program.models.iter().map(|model| model.name).collect();
    let has_bounds = program.models.iter().any(|model| !model.keys.is_empty());
    let first = ["check", "mutants", "liveness", "walk"].map(|it| examples(program, it).into_iter().next());
    let first = listed(name, first.into_iter().flatten().collect());
    let more = format!("`{name} COMMAND --help` explains each command with examples.");
    let root = root
        .about(format!(
            "Check {} in every reachable state. Without a command, it runs `check`",
            models.join(", ")
        ))
        .after_help(format!("{first}\n\n{EXIT_CODES}\n\n{more}"));
    root.mut_subcommands(|command| {
        let own = (program.examples)(command.get_name()).map(str::to_owned);
        let parts = [
            (has_bounds && command.get_name() == "check").then(|| check::BOUNDS_HELP.to_owned()),
            command.get_after_long_help().map(ToString::to_string),
            Some(own.unwrap_or_else(|| listed(name, examples(program, command.get_name())))),
        ];
        let parts: Vec<_> = parts.into_iter().flatten().filter(|part| !part.is_empty()).collect();
        command.after_long_help(parts.join("\n\n")).mut_args(|arg| {
            match (arg.get_id().as_str(), &models[..]) {
                ("bounds" | "force", _) => arg.hide(!has_bounds),
                ("model", [only]) => arg.required(false).default_value(*only),
                _ => arg,
            }
        })
    })
}

/// Examples that work with the program's models.
fn examples(program: &Program, command: &str) -> Vec<Example> {
    let Some(model) = program.models.first() else { return Vec::new() };
    let first = |of: fn(&Model) -> &[Mutant]| {
        program.models.iter().find_map(|model| Some((model.name, of(model).first()?.name)))
    };
    let (safety, liveness) = (first(|model| &model.mutants), first(|model| &model.liveness_mutants));
    let one = |command: &str, (model, mutant)| format!("{command} {} --mutant {}", word(model), word(mutant));
    let bound = program.models.iter().find_map(|model| Some((model.name, model.keys.first()?)));
    let has_goals = program.models.iter().any(|model| !model.liveness.is_empty());
    let name = word(model.name);
    let examples = match command {
        "check" => vec![
            Some((format!("check {name}"), "explore every state")),
            Some(("check --trace-out traces".into(), "save each counterexample, also as a web page")),
            bound.map(|(model, key)| {
                (format!("check {} --bounds {}={}", word(model), key.name, key.default), "set a bound")
            }),
            Some((format!("check {name} --list"), "list its bounds and mutants")),
        ],
        "mutants" => vec![
            safety.map(|_| ("mutants".into(), "check that each mutant is caught")),
            safety.map(|it| (one("mutants", it), "one mutant, with the run that catches it")),
        ],
        "liveness" => vec![
            has_goals.then(|| ("liveness".into(), "check the goals")),
            liveness.map(|it| (one("liveness", it), "one mutant, with a run that never reaches its goal")),
        ],
        "walk" => vec![
            Some((format!("walk {name} --seeds 0..1000"), "take a thousand random walks")),
            Some((format!("walk {name} --seeds 17 --steps 5000"), "a longer walk from one seed")),
            Some((format!("walk {name} --seeds 1 --steps 20 --show"), "see the steps of a short walk")),
            safety.map(|it| (one("walk", it), "walks that look for a mutant's bug")),
        ],
        "explore" => vec![Some((format!("explore {name}"), "then open http://127.0.0.1:3000/"))],
        "replay" => vec![
            safety.map(|it| (one("mutants", it) + " --trace-out traces", "save a counterexample")),
            safety.map(|(model, mutant)| {
                let path = format!("traces/{}.jsonl", file_name(&format!("{model}-{mutant}")));
                (format!("replay {}", word(&path)), "run it again")
            }),
        ],
        _ => Vec::new(),
    };
    examples.into_iter().flatten().collect()
}

/// The examples under a heading, in two columns. Empty if there are none.
fn listed(program: &str, examples: Vec<Example>) -> String {
    let Some(width) = examples.iter().map(|(arguments, _)| arguments.chars().count()).max() else {
        return String::new();
    };
    let line = |(arguments, about): Example| format!("\n  {program} {arguments:<width$}   {about}");
    format!("Examples:{}", examples.into_iter().map(line).collect::<String>())
}
