//! The result of a command: its exit code, and the last line of its output.

use std::fmt;
use std::process::ExitCode;

/// The last line names at most this many failures.
const MAX_FAILURES: usize = 3;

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

/// A verdict with its reason. Both the last line and the exit code come from it, so they cannot disagree.
pub(crate) struct Conclusion {
    pub(super) verdict: Verdict,
    pub(super) reason: String,
}

impl Conclusion {
    pub(super) fn passed(reason: String) -> Self {
        Self { verdict: Verdict::Good, reason }
    }

    pub(super) fn incomplete(reason: String) -> Self {
        Self { verdict: Verdict::Incomplete, reason }
    }

    /// Each failure is a clause that names its property.
    pub(super) fn failed(failures: &[String]) -> Self {
        let (named, others) = failures.split_at(failures.len().min(MAX_FAILURES));
        let mut reason = named.join("; ");
        if !others.is_empty() {
            reason += &format!("; and {} more", others.len());
        }
        Self { verdict: Verdict::Bad, reason }
    }
}

impl fmt::Display for Conclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = match self.verdict {
            Verdict::Good => "PASSED",
            Verdict::Incomplete => "INCOMPLETE",
            Verdict::Bad => "FAILED",
        };
        // The name of a file or a property must not begin another line, which could pass for the verdict.
        write!(f, "{word}: {}", self.reason.replace('\n', "\\n"))
    }
}
