//! Reads the folder that a contractor could have in releases 0.3.0 to 0.11.0.
//!
//! The types in this file are stored data, so their fields and variants keep their order.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use althing::contract_net::{Promises, TaskId, contractor};
use althing::{Durable, NodeId};
use serde::{Deserialize, Serialize};

use super::payload::decode_outcome;
use super::{KIND, MANAGER_ID};
use crate::journal::{self, Migrations, ReadOnly};
use crate::round_trip::Portable;
use crate::{Error, runner};

/// The only version that a contractor's data has had.
const VERSION: u32 = 1;

/// Reads the folder of a contractor from `Contractor::new`, which releases up to 0.11.0 had. Returns the results that its manager
/// had not acknowledged, by the [tokens](crate::Lease::token) of their attempts. Work that has panicked, or whose result is
/// not an `R`, has the [`Error::Failed`] that [`Manager::result`](super::Manager::result) would return.
///
/// You need this only if the work is too costly to repeat, because the manager never gets these results. Start the manager
/// without contractors. The folder has no keys, so call [`Manager::state`](super::Manager::state) for each job before the old
/// awards expire, one and a half leases after the start. It returns the token of each running job.
/// Keep the result of that token yourself, and [remove](super::Manager::remove) the job, so that it does not run again.
/// If a job is done, its result was stored, and only the acknowledgement was lost.
///
/// This function blocks, and changes no file.
///
/// ```no_run
/// for (token, result) in althing_host::jobs::unreported_results::<usize>("data/1")? {
///     println!("attempt {token}: {result:?}");
/// }
/// # Ok::<(), althing_host::Error>(())
/// ```
///
/// # Errors
/// If the folder is missing, is not a contractor's, is in use, or is damaged.
pub fn unreported_results<R: Portable>(
    folder: impl AsRef<Path>,
) -> Result<BTreeMap<u64, Result<R, Error>>, Error> {
    let path = folder.as_ref();
    let invalid = |problem: &str| Error::Invalid(format!("{} {problem}", path.display()));
    if !path.is_dir() {
        return Err(invalid("does not exist, or is not a folder"));
    }

    let folder = ReadOnly::open(path).map_err(host_error)?;
    let identity = folder
        .identity()
        .map_err(host_error)?
        .ok_or_else(|| invalid("has no journal: name the contractor's own folder"))?;

    // An identity looks like "jobs word-count, n1, version 1".
    let owner = identity.rsplit_once(", version ").map_or(&*identity, |(owner, _)| owner);
    if !owner.starts_with(&format!("{KIND} ")) {
        return Err(invalid(&format!("is not a contractor's folder: it belongs to {owner:?}")));
    }
    if owner.ends_with(&format!(", {}", NodeId::outside(MANAGER_ID.into()))) {
        return Err(invalid("is a manager's folder, not a contractor's: open it with `Manager::start`"));
    }

    let disk: ContractorDisk = folder.state(owner, VERSION, Migrations::new()).map_err(host_error)?;
    let results = disk.results.by_attempt.into_iter();
    Ok(results.map(|(attempt, json)| (attempt.get(), decode_outcome(&json).map_err(Error::Failed))).collect())
}

fn host_error(error: journal::Error) -> Error {
    Arc::new(runner::Error::from(error)).into()
}

/// Only `results.by_attempt` is kept up to date. The other fields are needed to decode a checkpoint.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct ContractorDisk {
    promises: Promises,
    results: Results,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Results {
    by_attempt: BTreeMap<TaskId, Arc<str>>,
    forgotten: TaskId,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ContractorWrite {
    Promises(contractor::Write),
    Result(TaskId, Arc<str>),
    /// The manager has answered the attempt's report.
    Forget(TaskId),
}

impl Durable for ContractorDisk {
    type Write = ContractorWrite;

    fn apply(&mut self, write: &ContractorWrite) {
        match write {
            ContractorWrite::Promises(_) => {}
            ContractorWrite::Result(attempt, result) => {
                self.results.by_attempt.insert(*attempt, result.clone());
            }
            ContractorWrite::Forget(attempt) => {
                self.results.by_attempt.remove(attempt);
            }
        }
    }
}
