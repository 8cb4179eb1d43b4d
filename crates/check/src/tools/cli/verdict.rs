//! The result of a command, and its exit code.

use std::process::ExitCode;

/// How a command ended, from best to worst. It converts to the exit code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Verdict {
    /// Everything was explored and every property holds: exit 0.
    Good,
    /// A limit or Ctrl-C ended the exploration early: exit 3.
    Incomplete,
    /// A property is violated, a mutant is not caught, or a trace does not conform: exit 1.
    Bad,
}

impl From<Verdict> for ExitCode {
    fn from(verdict: Verdict) -> Self {
        Self::from(match verdict {
            Verdict::Good => 0,
            Verdict::Bad => 1,
            Verdict::Incomplete => 3,
        })
    }
}
