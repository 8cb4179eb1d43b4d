//! A report together with what it covers.

use std::fmt;
use std::ops::Deref;

use crate::verify::coverage::Coverage;
use crate::verify::report::Report;
use crate::verify::scope::Scope;

/// The result of a check: its report, what it explored, and what it left out. It prints as all three, and dereferences
/// to the report.
#[derive(Clone, Debug)]
#[must_use = "a check that fails does not panic"]
pub struct Findings<R = Report> {
    pub(crate) report: R,
    pub(crate) scope: Scope,
    pub(crate) caveats: Vec<String>,
    /// Empty unless the search is complete.
    pub(crate) coverage: Vec<Coverage>,
    pub(crate) combinations: Option<usize>,
}

impl Findings {
    /// How many combinations of nodes and history are reachable. With symmetry, those that are alike count as one.
    /// [`verify`](crate::Space::verify) and [`verify_in_full`](crate::Space::verify_in_full) find the same number. `None`
    /// after other checks, after a violation, or if the search is incomplete.
    pub fn combinations(&self) -> Option<usize> {
        self.combinations
    }
}

impl<R> Findings<R> {
    pub(crate) fn new(report: R, scope: Scope, caveats: Vec<String>) -> Self {
        Self { report, scope, caveats, coverage: Vec::new(), combinations: None }
    }

    /// What was explored.
    pub fn scope(&self) -> &Scope {
        &self.scope
    }

    /// What the verdict does not cover although you might think so, and why a search may not have ended. These are
    /// sentences for people.
    pub fn caveats(&self) -> &[String] {
        &self.caveats
    }

    /// The report alone.
    pub fn into_report(self) -> R {
        self.report
    }

    /// The report alone. It has no room for the caveats, so they go to standard error.
    pub(crate) fn warn(self) -> R {
        self.caveats.iter().for_each(|caveat| eprintln!("althing-check: note: {caveat}"));
        self.report
    }
}

impl<R> Deref for Findings<R> {
    type Target = R;

    fn deref(&self) -> &R {
        &self.report
    }
}

impl From<Findings> for Report {
    fn from(findings: Findings) -> Self {
        findings.report
    }
}

impl<R: fmt::Display> fmt::Display for Findings<R> {
    /// There is no newline at the end.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n\nExplored:\n{}", self.report, self.scope)?;
        self.caveats.iter().try_for_each(|caveat| write!(f, "\nnote: {caveat}"))
    }
}
