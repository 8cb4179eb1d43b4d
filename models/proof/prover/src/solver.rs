//! An SMT solver as a child process.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use easy_smt::{Context, ContextBuilder, Response};

/// Which solver to run, and how long it may take for one question.
#[derive(Clone)]
pub struct Backend {
    program: &'static str,
    timeout: Duration,
}

/// The kind of questions that a solver gets.
#[derive(Clone, Copy)]
pub(crate) enum Logic {
    Quantifiers,
    BitVectors,
    /// A single question. Solvers simplify far more if they need not take anything back.
    BitVectorsOnce,
    Integers,
    Reals,
}

pub(crate) struct Solver(Context);

impl Backend {
    /// `program` is `z3` or `cvc5`, and must be in the `PATH`.
    pub fn new(program: &str, timeout: Duration) -> Result<Self> {
        let known = ["z3", "cvc5"].into_iter().find(|it| *it == program);
        Ok(Self {
            program: known.with_context(|| format!("the solvers are z3 and cvc5, not {program}"))?,
            timeout,
        })
    }

    /// The solver's name and version.
    pub fn version(&self) -> Result<String> {
        let answer = self.start(Logic::Integers)?.ask("(get-info :version)")?;
        Ok(format!("{} {}", self.program, answer.trim_matches(|it: char| !it.is_ascii_digit())))
    }

    pub(crate) fn is_cvc5(&self) -> bool {
        self.program == "cvc5"
    }

    pub(crate) fn with_timeout(&self, timeout: Duration) -> Self {
        Self { timeout, ..*self }
    }

    pub(crate) fn start(&self, logic: Logic) -> Result<Solver> {
        let millis = self.timeout.as_millis();
        let arguments = match (self.program, logic) {
            ("z3", _) => format!("-in -t:{millis}"),
            (_, Logic::Quantifiers) => format!("--lang=smt2 -q -i --tlimit-per={millis} --finite-model-find"),
            (_, Logic::BitVectorsOnce) => {
                format!("--lang=smt2 -q --tlimit-per={millis} --no-incremental --bitblast=eager")
            }
            (_, Logic::BitVectors | Logic::Integers | Logic::Reals) => {
                format!("--lang=smt2 -q -i --tlimit-per={millis}")
            }
        };
        let context = ContextBuilder::new().solver(self.program).solver_args(arguments.split(' ')).build();
        let mut context =
            context.with_context(|| format!("cannot start {}; .ci/prove installs it", self.program))?;
        context.set_logic(match logic {
            Logic::Quantifiers => "UF",
            Logic::BitVectors | Logic::BitVectorsOnce => "QF_BV",
            Logic::Integers => "QF_LIA",
            Logic::Reals => "NRA",
        })?;
        Ok(Solver(context))
    }
}

impl Solver {
    /// Sends commands, one in each line. Solvers skip a command with an error, so each must be confirmed.
    pub(crate) fn run(&mut self, script: &str) -> Result<()> {
        let commands: Vec<_> = script.lines().collect();
        // The answers to one batch must fit into the pipe.
        for batch in commands.chunks(100) {
            self.0.raw_send(self.0.atom(batch.join("\n")))?;
            for command in batch {
                let answer = self.receive()?;
                ensure!(answer == "success", "the solver answers {answer} to {command:.300}");
            }
        }
        Ok(())
    }

    pub(crate) fn is_satisfiable(&mut self) -> Result<bool> {
        match self.0.check()? {
            Response::Sat => Ok(true),
            Response::Unsat => Ok(false),
            Response::Unknown => bail!("the solver has given up or run out of time"),
        }
    }

    /// The values of these terms in the solver's model.
    pub(crate) fn values(&mut self, terms: &[String]) -> Result<Vec<String>> {
        if terms.is_empty() {
            return Ok(Vec::new());
        }
        let pairs = self.0.get_value(terms.iter().map(|term| self.0.atom(term)).collect())?;
        Ok(pairs.into_iter().map(|(_, value)| self.0.display(value).to_string()).collect())
    }

    fn ask(&mut self, command: &str) -> Result<String> {
        self.0.raw_send(self.0.atom(command))?;
        self.receive()
    }

    fn receive(&mut self) -> Result<String> {
        let answer = self.0.raw_recv().context("the solver has ended")?;
        Ok(self.0.display(answer).to_string())
    }
}
