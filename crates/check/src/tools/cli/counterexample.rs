//! Prints and saves counterexamples.

use std::path::PathBuf;

use clap::Args;
use serde_json::Value;

use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{file_name, stdout};
use crate::tools::cli::selection::brief;
use crate::tools::model::{Model, Mutant};
use crate::trace::{Header, Trace};

#[derive(Args, Default)]
pub(crate) struct OutputArgs {
    /// Save each counterexample in this folder, in six formats
    ///
    /// The formats are a page to step through in a browser (.html), a trace for `replay` (.jsonl), a
    /// story (.txt), a Mermaid sequence diagram (.mmd), a log for ShiViz (.shiviz.log) and the
    /// Informal Trace Format (.itf.json).
    #[arg(long, value_name = "DIR", verbatim_doc_comment)]
    trace_out: Option<PathBuf>,
    /// Print one JSON object per line instead of a table
    #[arg(long)]
    pub(crate) json: bool,
}

impl OutputArgs {
    /// Creates the folder of `--trace-out`, so that a wrong path is reported before the exploration.
    pub(crate) fn prepare(&self) -> Result<(), CommandError> {
        let Some(folder) = &self.trace_out else { return Ok(()) };
        std::fs::create_dir_all(folder).map_err(|error| CommandError::file(folder, error))
    }

    /// Whether counterexamples are saved.
    pub(crate) fn saves(&self) -> bool {
        self.trace_out.is_some()
    }

    /// Saves a counterexample in every format if `--trace-out` is given. The header comes from the model.
    pub(crate) fn save(&self, name: &str, trace: &Trace, header: &Header) -> Result<(), CommandError> {
        let Some(folder) = &self.trace_out else { return Ok(()) };
        for (extension, text) in [
            ("jsonl", file(trace, header)),
            ("html", trace.html()),
            ("txt", trace.story()),
            ("mmd", trace.mermaid()),
            ("shiviz.log", trace.shiviz()),
            ("itf.json", trace.itf()),
        ] {
            let path = folder.join(format!("{}.{extension}", file_name(name)));
            std::fs::write(&path, text).map_err(|error| CommandError::file(&path, error))?;
        }
        Ok(())
    }

    /// Prints a run step by step. With `--trace-out`, it also prints the path of the page [saved](Self::save) as `name`.
    pub(crate) fn tell(&self, title: &str, name: &str, trace: &Trace) -> Result<(), CommandError> {
        let steps = trace.lines.len();
        let when = match trace.cycle {
            None if trace.is_evidence() => String::new(),
            None if steps == 0 => " before the first step".to_owned(),
            None if steps == 1 => " after 1 step".to_owned(),
            None => format!(" after {steps} steps"),
            Some(0) => format!(" because its {steps} steps can repeat forever"),
            Some(cycle) => format!(
                " because after step {cycle}, {} steps can repeat forever",
                steps.saturating_sub(cycle)
            ),
        };
        let out = stdout();
        writeln!(out, "\n{title}: {}{when}:\n\n{}", trace.verdict(), trace.story())?;
        if let Some(folder) = &self.trace_out {
            let page = folder.join(format!("{}.html", file_name(name)));
            writeln!(
                out,
                "Open {} in a browser. A trace to replay and diagrams are next to it.\n",
                page.display()
            )?;
        }
        Ok(())
    }
}

/// The trace with a preface that says where it comes from, so that its story and its page can be read on their own.
pub(crate) fn with_origin(trace: &Trace, model: &Model, bounds: &str, mutant: Option<&Mutant>) -> Trace {
    let mut trace = trace.clone().prefaced("model", model.name);
    if !bounds.is_empty() {
        trace = trace.prefaced("bounds", &brief(model, bounds));
    }
    match mutant {
        Some(Mutant { name, rule: "", .. }) => trace.prefaced("mutant", name),
        Some(Mutant { name, rule, .. }) => trace.prefaced("mutant", &format!("{name} ({rule})")),
        None => trace,
    }
}

/// The lines of the trace file as a JSON list.
pub(crate) fn to_json(trace: &Trace, header: &Header) -> Value {
    file(trace, header).lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()).collect()
}

fn file(trace: &Trace, header: &Header) -> String {
    // Without a property in the header, the file gets the trace's own.
    trace.to_file(&Header { property: None, ..header.clone() })
}
