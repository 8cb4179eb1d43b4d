//! Why a test has failed.

use std::fmt;

use crate::trace::Trace;

/// Why a test or a fuzzer's input has failed. It prints as the story, with `{:?}` too, so a test can return it or unwrap it.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Failure {
    text: String,
    trace: Option<Box<Trace>>,
}

impl Failure {
    pub(super) fn new(text: String, trace: Option<Trace>) -> Self {
        Self { text, trace: trace.map(Box::new) }
    }

    /// The counterexample, to save or draw it. `None` if nothing is violated: the search was incomplete, or a witness or a
    /// transition is missing. A failure of [`try_fuzz`](crate::Space::try_fuzz) always has one.
    pub fn trace(&self) -> Option<&Trace> {
        self.trace.as_deref()
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
