//! Reads a list of managers.

use crate::Error;

/// A manager's id is its place in the list, unless all entries have the form `ID=ADDRESS`.
pub(super) fn with_ids(managers: Vec<String>) -> Result<Vec<(u8, String)>, Error> {
    if managers.is_empty() {
        return Err(Error::Invalid("the list of managers is empty".into()));
    }
    if !managers.iter().any(|entry| entry.contains('=')) {
        return Ok((0..=u8::MAX).zip(managers).collect());
    }

    let mut numbered: Vec<(u8, String)> = Vec::new();
    for entry in &managers {
        let Some((Ok(id), address)) = entry.split_once('=').map(|(id, address)| (id.parse(), address)) else {
            return Err(Error::Invalid(format!(
                "{entry:?} does not have the form ID=ADDRESS: give all managers an id from 0 to 127, or none"
            )));
        };
        if numbered.iter().any(|(other, _)| *other == id) {
            return Err(Error::Invalid(format!("two managers have the id {id}")));
        }
        numbered.push((id, address.into()));
    }
    Ok(numbered)
}
