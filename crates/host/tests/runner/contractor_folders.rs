//! The folders that contractors had up to release 0.11.0.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::path::Path;

use althing_host::Error;
use althing_host::jobs::unreported_results;
use serde_json::Value;

use crate::support::copy_of;

/// A contractor of 0.11.0 had won three jobs. It had delivered the first result, and had finished the other two after its
/// manager had stopped. The work on the third job had panicked.
const UNREPORTED: &str = "jobs-unreported/1";
const TOKENS: [u64; 2] = [1_799_433_201_516_768, 1_799_433_201_516_769];

fn files(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let entries = fs::read_dir(folder).expect("it exists").flatten();
    entries.map(|file| (file.file_name(), fs::read(file.path()).expect("it can be read"))).collect()
}

/// Returns the error's message. The folder must stay as it is.
fn refusal(folder: &Path) -> String {
    let before = files(folder);
    let error = unreported_results::<Value>(folder).expect_err("the folder is refused");
    assert_eq!(files(folder), before);
    error.to_string()
}

#[test]
fn a_folder_has_the_results_that_its_manager_has_not_acknowledged() -> Result<(), Error> {
    let folder = copy_of(UNREPORTED);
    let before = files(folder.path());

    let results = unreported_results::<String>(&folder)?;
    assert!(results.keys().eq(&TOKENS), "{results:?}");
    assert_eq!(results[&TOKENS[0]].clone()?, "result of unreported");
    assert!(matches!(&results[&TOKENS[1]], Err(Error::Failed(why)) if why.contains("this work panics")));
    assert_eq!(files(folder.path()), before);
    Ok(())
}

#[test]
fn a_checkpoint_has_the_same_results_as_its_journal() -> Result<(), Error> {
    let read = |fixture| unreported_results::<String>(copy_of(fixture)).map(|results| format!("{results:?}"));
    assert_eq!(read("jobs-unreported/1-checkpoint")?, read(UNREPORTED)?);
    Ok(())
}

/// This contractor of 0.3.0 had delivered four results, and was killed during its fifth job.
#[test]
fn acknowledged_results_and_unfinished_work_are_left_out() -> Result<(), Error> {
    let results = unreported_results::<Value>(copy_of("jobs-1/1"))?;
    assert!(results.is_empty(), "{results:?}");
    Ok(())
}

#[test]
fn a_write_that_a_power_cut_has_torn_is_ignored_and_stays_in_the_folder() -> Result<(), Error> {
    let folder = copy_of("jobs-1/1");
    let segment = folder.path().join("00000001.journal");
    let mut bytes = fs::read(&segment).expect("it can be read");

    // The journal now ends within the group that acknowledges the fourth result.
    bytes[0x2a6..].fill(0);
    fs::write(&segment, &bytes).expect("there is room");

    let results = unreported_results::<Value>(&folder)?;
    assert!(results.keys().eq(&[4]), "{results:?}");
    assert_eq!(results[&4].clone()?["words"], 23);
    assert_eq!(fs::read(&segment).expect("it can be read"), bytes);
    Ok(())
}

#[test]
fn a_result_of_another_type_fails_only_its_own_job() -> Result<(), Error> {
    let results = unreported_results::<u64>(copy_of(UNREPORTED))?;
    assert!(matches!(&results[&TOKENS[0]], Err(Error::Failed(why)) if why.contains("another type")));
    Ok(())
}

#[test]
fn a_missing_or_empty_folder_is_an_error_and_nothing_is_created() {
    let parent = tempfile::tempdir().expect("there is room");
    let error = unreported_results::<Value>(parent.path().join("missing")).expect_err("it is missing");
    assert!(error.to_string().contains("missing does not exist"), "{error}");

    assert!(refusal(parent.path()).contains("has no journal"));
    assert!(files(parent.path()).is_empty());
}

#[test]
fn the_folder_of_a_manager_or_a_voter_is_refused_by_name() {
    for (fixture, cause) in [
        ("jobs-1/0", "is a manager's folder"),
        ("jobs-2/0", "is a manager's folder"),
        ("jobs-3/0", "is a manager's folder"),
        ("election-1/0", "belongs to \"election orchestrator"),
    ] {
        let message = refusal(copy_of(fixture).path());
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn a_damaged_folder_is_refused() {
    let folder = copy_of("jobs-1/1");
    let segment = folder.path().join("00000001.journal");
    let mut bytes = fs::read(&segment).expect("it can be read");
    bytes[0xb0] ^= 1;
    fs::write(&segment, bytes).expect("there is room");

    let message = refusal(folder.path());
    assert!(message.contains("00000001.journal is damaged"), "{message}");
}

#[test]
fn a_folder_is_refused_while_its_contractor_runs() -> Result<(), Error> {
    let folder = copy_of(UNREPORTED);
    let lock = File::create(folder.path().join("lock")).expect("there is room");
    lock.lock().expect("nobody else has it");
    let error = unreported_results::<String>(&folder).expect_err("it is locked");
    assert!(error.to_string().contains("is in use"), "{error}");

    lock.unlock().expect("it is locked");
    assert_eq!(unreported_results::<String>(&folder)?.len(), 2);
    Ok(())
}
