//! Prints and saves counterexamples.

use std::io::{Write, stdout};
use std::path::PathBuf;

use althing_check::Findings;
use althing_check::trace::{Header, Trace};
use clap::Args;
use serde_json::Value;

use crate::error::CommandError;
use crate::files::file_error;

#[derive(Args, Default)]
pub struct OutputArgs {
    /// Save each counterexample in this folder, in five formats
    ///
    /// The formats are a trace for `althing replay` (.jsonl), a story (.txt), a Mermaid sequence
    /// diagram (.mmd), a log for ShiViz (.shiviz.log) and the Informal Trace Format (.itf.json).
    #[arg(long, value_name = "DIR", verbatim_doc_comment)]
    trace_out: Option<PathBuf>,
    /// Print one JSON object per line instead of a table
    #[arg(long)]
    pub json: bool,
}

impl OutputArgs {
    /// Creates the folder of `--trace-out`, so that a wrong path is reported before the exploration.
    pub fn prepare(&self) -> Result<(), CommandError> {
        let Some(folder) = &self.trace_out else { return Ok(()) };
        std::fs::create_dir_all(folder).map_err(|error| file_error(folder, error))
    }

    /// Whether counterexamples are saved.
    pub fn saves(&self) -> bool {
        self.trace_out.is_some()
    }

    /// Saves a counterexample in every format if `--trace-out` is given. The header comes from the model.
    pub fn save(&self, name: &str, trace: &Trace, header: &Header) -> Result<(), CommandError> {
        let Some(folder) = &self.trace_out else { return Ok(()) };
        for (extension, text) in [
            ("jsonl", file(trace, header)),
            ("txt", trace.story()),
            ("mmd", trace.mermaid()),
            ("shiviz.log", trace.shiviz()),
            ("itf.json", trace.itf()),
        ] {
            let path = folder.join(format!("{name}.{extension}"));
            std::fs::write(&path, text).map_err(|error| file_error(&path, error))?;
        }
        Ok(())
    }

    /// Prints a counterexample as a story, and as a diagram unless that was saved.
    pub fn tell(&self, title: &str, trace: &Trace) -> Result<(), CommandError> {
        let (property, steps) = (&trace.property, trace.lines.len());
        let when = match trace.cycle {
            None => format!("after {steps} steps"),
            Some(0) => format!("because its {steps} steps can repeat forever"),
            Some(cycle) => format!("because after step {cycle}, {} steps can repeat forever", steps - cycle),
        };
        let mut out = stdout();
        writeln!(out, "\n{title}: {property} is violated {when}:\n\n{}", trace.story())?;
        match &self.trace_out {
            Some(folder) => {
                writeln!(out, "Saved in {} as a trace to replay and as diagrams\n", folder.display())?
            }
            None => writeln!(out, "{}", trace.mermaid())?,
        }
        Ok(())
    }
}

/// Prints what a check has explored, and its caveats.
pub fn tell_scope<R>(title: &str, findings: &Findings<R>) -> std::io::Result<()> {
    let mut out = stdout();
    writeln!(out, "{title} explored:\n{}", findings.scope())?;
    findings.caveats().iter().try_for_each(|caveat| writeln!(out, "  note: {caveat}"))
}

/// The lines of the trace file as a JSON list.
pub fn to_json(trace: &Trace, header: &Header) -> Value {
    file(trace, header).lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()).collect()
}

fn file(trace: &Trace, header: &Header) -> String {
    trace.to_file(&Header { property: Some(trace.property.clone()), ..header.clone() })
}
