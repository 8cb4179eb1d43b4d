//! Gives elected managers the cluster flags and the operator's commands.

use std::path::Path;

use althing::NodeId;
use althing::contract_net::jobs::service::{Disk, JobService, Request};
use althing::replicated::Replicated;

use super::backend::Backend;
use super::elected::DATA_VERSION;
use super::{MANAGER_ID, Manager, is_of_single_manager, reception};
use crate::Setup;
use crate::journal::ReadOnly;
use crate::operator::{Error, MemberFlags, Operator, Peers, Program, Restore, Source};

impl<P: Program> MemberFlags<P> {
    /// The setup for [`Manager::join`]. The cluster's name is the name of the group. Without `--peer-listen`, the manager listens
    /// at its own address in `--peers`.
    ///
    /// # Errors
    /// If `--peers` lacks this manager, or it is unclear which folder has its data.
    pub fn setup(&self) -> Result<Setup, Error> {
        if !self.peers.iter().any(|(id, _)| *id == self.id) {
            let id = self.id.get();
            return Err(Error::Usage(format!(
                "--peers must list all managers, including this one: {id}=ADDRESS"
            )));
        }

        let mut setup = Setup::new(&self.cluster, self.id.get() as u8, self.find_folder()?);
        setup.listen = Some(self.peer_listen).filter(|address| address.port() != 0);
        setup.priority = self.priority;
        setup.founders = Some(self.founders());
        Ok(setup)
    }

    /// The list of managers in `--peers`, for [`Manager::join`] and [`Contractor::join_any`](super::Contractor::join_any).
    pub fn managers(&self) -> Vec<String> {
        self.peers.iter().map(|(id, address)| format!("{}={address}", id.get())).collect()
    }
}

impl<T, R> Manager<T, R> {
    /// Serves the commands `status`, `members` and `backup` for the managers from [`join`](Self::join). Pass it to
    /// [`operator::http::serve`](crate::operator::http::serve). `None` for a single manager from [`start`](Self::start).
    pub fn operator<P: Program>(&self) -> Option<Operator<Replicated<JobService>>> {
        let Backend::Elected(elected) = &self.backend else { return None };
        Some(Operator::of_version::<P>(elected.node.clone(), Request::Counts, DATA_VERSION))
    }
}

/// Runs the command `restore` for elected managers. Its argument is a backup, or the folder of a single manager that is stopped.
/// Neither is changed. The new folder is that of a cluster of one, to which you add further managers.
///
/// The restored queue has a new id, so old contractors cancel their work and join anew. It awards no job for its first one and a
/// half leases, so that all such work has stopped. Stop the old managers before you start the new one, and keep the lease as long.
///
/// # Errors
/// The same as for [`Restore::run`], and if the folder is not that of a single manager, or is in use.
pub fn restore<P: Program>(command: &Restore<P>) -> Result<(), Error> {
    let source = if command.file.is_dir() {
        read_single_manager(&command.file)?
    } else {
        let backup = command.read::<Disk>(DATA_VERSION)?;
        Source { state: backup.state.restored(), ..backup }
    };
    command.write(source, Peers::Required)
}

fn read_single_manager(path: &Path) -> Result<Source<Disk>, Error> {
    let folder = ReadOnly::open(path)?;
    let identity = folder.identity()?.unwrap_or_default();
    let owner = identity.rsplit_once(", version ").map_or(&*identity, |(owner, _)| owner);
    if !is_of_single_manager(owner) || !owner.ends_with(&format!(", {}", NodeId::outside(MANAGER_ID.into())))
    {
        return Err(Error::Usage(format!(
            "{} is not the folder of a single manager: name that folder, or a file from the command `backup`",
            path.display()
        )));
    }

    let (version, migrations) = reception::storage();
    let state = Disk::from(folder.state(owner, version, migrations)?);
    Ok(Source {
        state,
        data_version: DATA_VERSION,
        term: 0,
        description: format!("the jobs in {}", path.display()),
    })
}
