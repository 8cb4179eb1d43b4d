//! The strong tie: every path of the compiled harness keeps to a specification.

mod native;
mod oracle;
mod smt;
mod tree;

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use fastrand::Rng;

use crate::judge::{Record, demands, violation};
use crate::llvm::{Machine, Module};
use crate::solver::Backend;
use crate::spec::Spec;
use crate::term::{Model, Term, mask};
use native::Native;
use oracle::Answer;
pub(crate) use oracle::Oracle;
pub(crate) use smt::lemmas;
pub(crate) use tree::Tree;

/// How many random inputs test that the paths cover everything.
const SAMPLES: usize = 2_000;

/// Two results of one compilation.
pub struct Harness {
    /// The text of the LLVM IR.
    pub ir: String,
    /// The executable.
    pub program: PathBuf,
}

/// What the execution has established. Anything in between is an error.
pub enum Verdict {
    /// The specification allows every path.
    Proved {
        /// How many there are.
        paths: usize,
        /// The actions that they take.
        actions: BTreeSet<String>,
    },
    /// A step that it forbids, which the machine code has confirmed.
    Rejected(String),
}

impl Harness {
    /// Judges every path. All inputs are symbolic, except the fixed ones.
    pub fn check(&self, spec: &Spec, fixed: &[(&str, u128)], backend: &Backend) -> Result<Verdict> {
        let module = Module::new(&self.ir)?;
        let mut tree = Tree::new(Machine::new(&module, fixed)?);
        let mut oracle = Oracle::new(backend)?;
        let mut native = Native::start(&self.program, fixed)?;
        let mut paths = Vec::new();
        let mut hard = Vec::new();
        while let Some(path) = tree.next(&mut oracle)? {
            let Machine { records, witness, .. } = path.machine;
            native.compare(&records, &witness)?;
            // Without records, a constructor has refused the inputs.
            if let Some(last) = records.last() {
                ensure!(last.verb == "state", "a step must end with its node's state");
                let conditions: BTreeSet<_> =
                    demands(spec, &records)?.iter().map(|it| it.condition).collect();
                for condition in conditions {
                    match oracle
                        .try_find(&path.conditions, &witness, !condition, false)
                        .with_context(|| on_path(&witness))?
                    {
                        Answer::Possible(inputs) => return reject(spec, &mut native, &records, &inputs),
                        Answer::Impossible => {}
                        Answer::Hard => hard.push((paths.len(), path.conditions.clone(), !condition)),
                    }
                }
            }
            paths.push((witness, records));
        }
        for (path, conditions, goal) in hard {
            let (witness, records) = &paths[path];
            if let Some(inputs) = oracle.find(&conditions, witness, goal).with_context(|| on_path(witness))? {
                return reject(spec, &mut native, records, &inputs);
            }
        }
        let mut random = Rng::with_seed(0);
        for _ in 0..SAMPLES {
            let inputs = scrambled(&paths[random.usize(..paths.len())].0, &mut random);
            native.compare(&paths[tree.path_of(&inputs)?].1, &inputs)?;
        }
        let actions =
            paths.iter().flat_map(|it| &it.1).filter(|it| it.verb == "act").map(|it| it.name.clone());
        Ok(Verdict::Proved { paths: paths.len(), actions: actions.collect() })
    }
}

fn reject(
    spec: &Spec,
    native: &mut Native,
    records: &[Record<String, Term>],
    inputs: &Model,
) -> Result<Verdict> {
    let why =
        violation(spec, &native.compare(records, inputs)?)?.context("the counterexample is not confirmed")?;
    Ok(Verdict::Rejected(format!("{why}\nwith {}", tree::describe(inputs))))
}

fn on_path(witness: &Model) -> String {
    format!("on the path of {}", tree::describe(witness))
}

/// Changes some inputs to random values, or to those of other inputs.
fn scrambled(inputs: &Model, random: &mut Rng) -> Model {
    let mut change = |value| match random.u8(..8) {
        0 => random.u128(..) >> random.u32(..u128::BITS),
        1 => random.choice(inputs.values()).copied().unwrap_or(value),
        _ => value,
    };
    inputs.iter().map(|(variable, value)| (*variable, change(*value) & mask(variable.width()))).collect()
}
