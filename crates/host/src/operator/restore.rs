//! Makes the data folder of a new cluster from a backup.

use std::marker::PhantomData;
use std::path::{Path, PathBuf};

use althing::raft::{Ballot, Command, Term};
use althing::replicated::{Disk, Write};
use althing::{Durable, NodeId, NodeSet};
use clap::Args;

use super::backup_file::{Header, Reader, invalid};
use super::commands::print;
use super::default_folder::{self, default_folder};
use super::error::Error;
use super::flags::read_number;
use super::program::{Program, full_name, quoted};
use crate::clock::unix_time;
use crate::journal::restore::restore;
use crate::journal::storage::Folder;
use crate::node::Portable;

/// The command `restore`. The new cluster has a single founder, so its members cannot begin with different data.
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None)]
pub struct Restore<P: Program> {
    /// The backup
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[arg(long, help = default_folder::help::<P>("A new or empty folder for the data"), value_name = "DIR")]
    data: Option<PathBuf>,
    /// The number of the server that will use the folder
    #[arg(long, default_value = "0", value_parser = read_number, value_name = "NUMBER")]
    id: NodeId,
    /// The name of the new cluster
    #[arg(long, default_value = P::NAME, value_name = "NAME")]
    cluster: String,
    #[arg(skip)]
    program: PhantomData<fn() -> P>,
}

impl<P: Program> Restore<P> {
    /// Writes the folder, and prints how to go on. `prepare` may change the state, for example to invalidate fencing tokens.
    ///
    /// The new cluster's terms begin at the time in milliseconds, so they are above those of the old one, and of earlier
    /// restores.
    ///
    /// A backup of another [`Program::DATA_VERSION`] is refused. Restore it with the program that has made it, and let the
    /// new program [migrate](crate::journal::Migrations) that folder.
    ///
    /// # Errors
    /// If the backup is refused or damaged, the folder is not empty, or the disk is full. No server opens the folder of an
    /// interrupted restore, and you can run it again.
    pub fn run<D>(&self, prepare: impl FnOnce(D) -> D) -> Result<(), Error>
    where
        D: Durable<Write: Command + Portable> + Portable,
    {
        let (reader, cluster) = (Reader::open(&self.file)?, full_name(&self.cluster, NodeSet::only(self.id)));
        let header = reader.header.clone();
        self.check(&header, &cluster)?;
        let disk = Disk::restored(prepare(reader.state()?), self.id);
        let mut disk = disk.ok_or_else(|| Error::Usage(format!("{} is not a server", self.id)))?;

        // No cluster holds an election in each millisecond. The backup's own term counts if the clock is far behind.
        let term = Term::new(header.term.max(unix_time().as_millis() as u64).saturating_add(1));
        disk.apply(&Write::Raft(Ballot { term, vote: None }.into()));

        let data = self.data.clone().map_or_else(default_folder::<P>, Ok)?;
        let folder = Folder::open(&data).map_err(|error| {
            default_folder::unwritable(&data, &error).unwrap_or_else(|| Error::of_file(&data)(error))
        })?;
        if !restore(&folder, &format!("{cluster}, {}", self.id), P::DATA_VERSION, &disk)? {
            let folder = data.display();
            return Err(Error::Usage(format!(
                "{folder} is not empty: move it away, or choose another --data"
            )));
        }
        self.explain(&header, &data)
    }

    fn check(&self, header: &Header, cluster: &str) -> Result<(), Error> {
        let Header { program, data_version, .. } = header;
        if program != P::NAME {
            return Err(invalid(&self.file, format!("is a backup of {program:?}, not of {}", P::NAME)));
        }
        if *data_version != P::DATA_VERSION {
            let problem =
                format!("has data of version {data_version}, but this program restores {}", P::DATA_VERSION);
            return Err(invalid(&self.file, problem));
        }
        if header.cluster == cluster && header.members != [self.id.get()] {
            let problem = "the old cluster had the same name and founder, so its servers could join: set another --cluster";
            return Err(Error::Usage(problem.into()));
        }
        Ok(())
    }

    fn explain(&self, header: &Header, data: &Path) -> Result<(), Error> {
        let (id, cluster) = (self.id.get(), quoted(&self.cluster));
        let (data, kind) = (quoted(&data.to_string_lossy()), if header.rescue { "rescue" } else { "backup" });
        print(&format!(
            "Restored the {kind} of {} as a new cluster of one. Stop all old servers, and start it:

    {} --data {data} --id {id} --founders {id} --cluster {cluster}

For more servers, give it --peers and --peer-listen too, and run `{} members add NUMBER` for each.",
            header.taken,
            P::SERVE,
            P::NAME
        ))
    }
}
