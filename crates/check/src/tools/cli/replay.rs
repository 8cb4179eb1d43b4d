//! `replay`: runs a recorded trace again and checks that the machines still do the same.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;

use clap::Args;
use serde_json::json;

use crate::space::Space;
use crate::tools::cli::Program;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{ignore_closed_pipe, stdout};
use crate::tools::cli::verdict::Conclusion;
use crate::trace::{Header, Replay, ReplayError, read_header};

pub(crate) const HELP: &str = "\
The machines get the recorded inputs again. Each of their effects must be the recorded one. The replay
checks every invariant, and stops at the first violation.

Exit codes, and how the last line begins:
  0  PASSED  the trace conforms and violates nothing
  1  FAILED  the trace conforms and violates a property, as counterexamples do, or it does not conform
  2          wrong usage, or the file is not a trace";

#[derive(Args)]
pub(crate) struct ReplayArgs {
    /// A .jsonl file that `--trace-out` has saved
    trace: PathBuf,
    /// Print one JSON object instead of text
    #[arg(long)]
    pub(super) json: bool,
}

pub(crate) fn run(program: &Program, args: &ReplayArgs) -> Result<Conclusion, CommandError> {
    let path = args.trace.display().to_string();
    let refused = |reason: String| CommandError::File { path: path.clone(), reason };
    let mut file = BufReader::new(File::open(&args.trace).map_err(|error| refused(error.to_string()))?);
    let header = read_header(&mut file).map_err(|error| refused(error.to_string()))?;
    let model = program.model(&header.model)?;
    let space = model.space_of_trace(&header).map_err(|error| refused(error.to_string()))?;
    let (done, wrong) = match space.replay_file(&header, &mut file) {
        Ok(replay) => {
            let wrong = violation(&space, &header, &replay);
            (Some(replay), wrong)
        }
        Err(ReplayError::Nonconformance(reason)) => (None, Some(format!("does not conform: {reason}"))),
        Err(error) => return Err(refused(error.to_string())),
    };
    let ok = wrong.is_none();
    if args.json {
        let line = json!({
            "trace": path, "model": header.model, "bounds": header.bounds, "mutant": header.mutant,
            "steps": done.as_ref().map(|replay| replay.steps),
            "cycle": done.as_ref().and_then(|replay| replay.cycle),
            "conforms": done.is_some(), "reason": wrong, "ok": ok,
        });
        ignore_closed_pipe(writeln!(stdout(), "{line}"))?;
    } else if let Some(explanation) = done.as_ref().and_then(|replay| why_another(&header, replay)) {
        ignore_closed_pipe(writeln!(stdout(), "{explanation}"))?;
    }

    let done = done.map_or_else(String::new, |replay| summary(&replay));
    Ok(match wrong {
        Some(wrong) => Conclusion::failed(&[format!("{path}: {done}{wrong}")]),
        None => Conclusion::passed(format!("{path}: {done}no invariant is violated")),
    })
}

/// Says why the replay has ended at another property than the one in the trace's story. `None` if it has not.
fn why_another(header: &Header, replay: &Replay) -> Option<String> {
    let property = header.property.as_deref()?;
    let (step, violated) = replay.violation.as_ref()?;
    let ends_early = header.steps.is_some_and(|steps| replay.steps < steps as u64);
    (ends_early && !violated.contains(&property)).then(|| {
        format!(
            "The story of this trace is about {property}, but {} breaks earlier, after step {step}.\n\
             A replay checks every invariant, and stops at the first violation.",
            violated.first().unwrap_or(&"another invariant"),
        )
    })
}

/// What the trace violates, or why its header is wrong.
fn violation(space: &Space, header: &Header, replay: &Replay) -> Option<String> {
    match (&replay.violation, &header.property) {
        (_, Some(property)) if replay.misses_goal => Some(format!("{property} is violated")),
        (Some((step, names)), _) => Some(format!("{} violated after step {step}", names.join(", "))),
        (None, Some(property)) if ["Declaration", "Symmetry"].contains(&property.as_str()) => Some(format!(
            "its header says that {property} is violated, which only the command `check` can confirm"
        )),
        (None, Some(goal)) if space.is_goal(goal) => Some(format!(
            "its header says that {goal} is missed, but the trace does not show the cycle that misses it"
        )),
        // A trace that claims a violation must have one.
        (None, Some(property)) => {
            Some(format!("its header says that {property} is violated, but no step violates it"))
        }
        (None, None) => None,
    }
}

fn summary(replay: &Replay) -> String {
    let steps = replay.steps;
    let mut text = format!("{steps} steps conform; ");
    if let Some(start) = replay.cycle {
        text += &match start {
            0 => format!("step {steps} leads back to the initial state, so all steps can repeat forever; "),
            _ => format!(
                "step {steps} leads back to the state after step {start}, so the last {} can repeat forever; ",
                steps - start as u64
            ),
        };
    } else if replay.misses_goal {
        text += "no further step is possible; ";
    }
    text
}
