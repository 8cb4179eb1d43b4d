//! The option that says how thoroughly symmetry is tested.

use clap::Args;

use crate::space::Space;

#[derive(Args, Default)]
pub(crate) struct SymmetryArgs {
    /// In a symmetric cluster, how many symmetry tests of each kind to run: a number, or `all` [default: 4000]
    ///
    /// A test repeats one step or verdict with renamed nodes. If there are more, an even sample runs.
    #[arg(long, value_name = "N", value_parser = parse_tests, verbatim_doc_comment)]
    symmetry_tests: Option<u64>,
}

fn parse_tests(text: &str) -> Result<u64, &'static str> {
    let number = if text == "all" { Some(u64::MAX) } else { text.parse().ok() };
    number.filter(|tests| *tests > 0).ok_or("expected a number from 1, or `all`")
}

impl SymmetryArgs {
    pub(crate) fn apply(&self, space: Space) -> Space {
        match self.symmetry_tests {
            Some(limit) => space.symmetry_tests(limit),
            None => space,
        }
    }
}
