//! Runs the machine code of the harness.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context, Result, ensure};

use super::tree::describe;
use crate::judge::Record;
use crate::term::{Evaluator, Model, Term};

/// The harness as a process. It answers a line of inputs with a line of records.
pub(super) struct Native {
    child: Child,
    output: BufReader<ChildStdout>,
    fixed: String,
}

impl Native {
    pub(super) fn start(program: &Path, fixed: &[(&str, u128)]) -> Result<Self> {
        let child = Command::new(program).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.with_context(|| format!("cannot start {}", program.display()))?;
        let output = BufReader::new(child.stdout.take().context("it has no output")?);
        Ok(Self {
            child,
            output,
            fixed: fixed.iter().map(|(name, value)| format!("{name}={value:#x} ")).collect(),
        })
    }

    /// Fails unless the machine code gives the same records as a path. Returns them.
    pub(super) fn compare<'a>(
        &mut self,
        records: &'a [Record<String, Term>],
        inputs: &Model,
    ) -> Result<Vec<Record<&'a str, u128>>> {
        let mut evaluator = Evaluator::new(inputs);
        let concrete = records.iter().map(|Record { verb, name, values }| Record {
            verb: verb.as_str(),
            name: name.as_str(),
            values: values.iter().map(|it| evaluator.value(*it)).collect(),
        });
        let concrete: Vec<_> = concrete.collect();
        let expected: String = concrete.iter().map(|record| format!("{record};")).collect();
        let inputs = format!("{}{}\n", self.fixed, describe(inputs));
        self.child.stdin.as_ref().context("it has no input")?.write_all(inputs.as_bytes())?;
        let mut found = String::new();
        self.output.read_line(&mut found)?;
        ensure!(
            found.strip_suffix('\n') == Some(&expected),
            "the executor and the machine code differ for {inputs}executor: {expected}\nmachine code: {found}"
        );
        Ok(concrete)
    }
}

impl Drop for Native {
    fn drop(&mut self) {
        // This closes its input, which ends it.
        let _ = self.child.wait();
    }
}
