//! Finds a capability that is spelled in two ways. It would count as two, so able agents would get no task.

use std::collections::BTreeMap;

use althing_table::text::normalised;

use crate::text::quoted;

#[derive(Debug, thiserror::Error)]
#[error("the capabilities {} and {} look alike; spell them the same, or give them distinct names", quoted(.0), quoted(.1))]
pub struct TwoSpellings(String, String);

/// Refuses names that differ only in letter case, spaces, hyphens or underscores.
pub fn check<'a>(capabilities: impl IntoIterator<Item = &'a String>) -> Result<(), TwoSpellings> {
    let mut spellings = BTreeMap::new();
    for name in capabilities {
        // Other punctuation stays, because `C`, `C#` and `C++` are different capabilities.
        let key = normalised(name).to_lowercase().replace([' ', '-', '_'], "");
        let first = *spellings.entry(key).or_insert(name);
        if first != name {
            return Err(TwoSpellings(first.clone(), name.clone()));
        }
    }
    Ok(())
}
