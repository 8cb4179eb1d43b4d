//! What `work --worktree` says about a merge. It travels and is stored as the last line of the attempt's standard error,
//! so the list needs to know nothing about it. Readers get it as fields of the attempt.

use althing::task_market::Text;
use serde::{Deserialize, Serialize};

const MARK: &str = "\nalthing-merge: ";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct MergeReport {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) note: String,
    /// The attempts that share this name merge one at a time.
    pub(crate) queue: String,
    pub(crate) queued_ms: u64,
    /// The length of its turn, with which the attempt ends.
    pub(crate) merging_ms: u64,
}

impl MergeReport {
    /// What to append to standard error.
    #[cfg(unix)]
    pub(crate) fn trailer(&self) -> String {
        format!("{MARK}{}", serde_json::json!(self))
    }

    /// Separates the program's standard error from the report.
    pub(crate) fn split(stored: Option<&Text>) -> (Option<Text>, Option<Self>) {
        let parts = stored.and_then(|text| text.rsplit_once(MARK));
        match parts.map(|(stderr, json)| (stderr, serde_json::from_str(json))) {
            Some((stderr, Ok(report))) => ((!stderr.is_empty()).then(|| stderr.into()), Some(report)),
            Some((_, Err(_))) | None => (stored.cloned(), None),
        }
    }
}
