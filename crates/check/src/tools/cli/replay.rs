//! `replay`: runs a recorded trace again and checks that the machines still do the same.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;

use clap::Args;
use serde_json::json;

use crate::tools::cli::Program;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::stdout;
use crate::tools::cli::verdict::Verdict;
use crate::tools::model::ModelError;
use crate::trace::{Header, Replay, ReplayError, read_header};

pub(crate) const HELP: &str = "\
The machines get the recorded inputs again. Each of their effects must be the recorded one.

Exit codes:
  0  the trace conforms and violates nothing
  1  the trace conforms and violates a property, as counterexamples do, or it does not conform
  2  wrong usage, or the file is not a trace";

#[derive(Args)]
pub(crate) struct ReplayArgs {
    /// A .jsonl file that `--trace-out` has saved
    trace: PathBuf,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(program: &Program, args: &ReplayArgs) -> Result<Verdict, CommandError> {
    let path = args.trace.display().to_string();
    let refused = |reason: String| CommandError::File { path: path.clone(), reason };
    let mut file = BufReader::new(File::open(&args.trace).map_err(|error| refused(error.to_string()))?);
    let header = read_header(&mut file).map_err(|error| refused(error.to_string()))?;
    let (done, wrong) = match program.model(&header.model)?.replay(&header, &mut file) {
        Ok(replay) => {
            let wrong = violation(&header, &replay);
            (Some(replay), wrong)
        }
        Err(ModelError::Replay(ReplayError::Nonconformance(reason))) => {
            (None, Some(format!("does not conform: {reason}")))
        }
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
        writeln!(stdout(), "{line}")?;
    } else {
        let done = done.map_or_else(String::new, |replay| summary(&replay));
        writeln!(stdout(), "{path}: {done}{}", wrong.as_deref().unwrap_or("no invariant is violated"))?;
    }
    Ok(if ok { Verdict::Good } else { Verdict::Bad })
}

/// What the trace violates, or why its header is wrong.
fn violation(header: &Header, replay: &Replay) -> Option<String> {
    match (&replay.violation, &header.property) {
        (_, Some(property)) if replay.misses_goal => Some(format!("{property} is violated")),
        (Some((step, names)), _) => Some(format!("{} violated after step {step}", names.join(", "))),
        (None, Some(property)) if ["Declaration", "Symmetry"].contains(&property.as_str()) => Some(format!(
            "its header says that {property} is violated, which only the command `check` can confirm"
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
