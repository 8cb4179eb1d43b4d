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
use super::member_flags::read_number;
use super::program::{Program, quoted};
use crate::clock::unix_time;
use crate::cluster_name::full_name;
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
    pub(crate) file: PathBuf,
    #[arg(long, help = default_folder::help::<P>("A new or empty folder for the data"), value_name = "DIR")]
    data: Option<PathBuf>,
    /// The number of the server that will use the folder
    #[arg(long, default_value = "0", value_parser = read_number, value_name = "NUMBER")]
    pub(crate) id: NodeId,
    /// The name of the new cluster
    #[arg(long, default_value = P::NAME, value_name = "NAME")]
    cluster: String,
    #[arg(skip)]
    program: PhantomData<fn() -> P>,
}

/// The state with which a new cluster begins.
pub(crate) struct Source<D> {
    pub(crate) state: D,
    pub(crate) data_version: u32,
    /// The old cluster's term.
    pub(crate) term: u64,
    /// Completes "Restored ...".
    pub(crate) description: String,
}

/// Whether the only server of a cluster needs `--peers`. A manager does, because its contractors connect to that address.
#[derive(Clone, Copy)]
pub(crate) enum Peers {
    Optional,
    #[cfg_attr(not(feature = "jobs"), expect(dead_code))]
    Required,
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
        let source = self.read(P::DATA_VERSION)?;
        self.write(Source { state: prepare(source.state), ..source }, Peers::Optional)
    }

    pub(crate) fn read<D: Durable + Portable>(&self, data_version: u32) -> Result<Source<D>, Error> {
        let reader = Reader::open(&self.file)?;
        let header = reader.header.clone();
        self.check(&header, data_version)?;

        let kind = if header.rescue { "rescue" } else { "backup" };
        let description = format!("the {kind} of {}", header.taken);
        Ok(Source { state: reader.state()?, data_version, term: header.term, description })
    }

    /// Writes the folder, and prints the command that starts its server.
    pub(crate) fn write<D>(&self, source: Source<D>, peers: Peers) -> Result<(), Error>
    where
        D: Durable<Write: Command + Portable> + Portable,
    {
        let disk = Disk::restored(source.state, self.id);
        let mut disk = disk.ok_or_else(|| Error::Usage(format!("{} is not a server", self.id)))?;

        // No cluster holds an election in each millisecond. The backup's own term counts if the clock is far behind.
        let term = Term::new(source.term.max(unix_time().as_millis() as u64).saturating_add(1));
        disk.apply(&Write::Raft(Ballot { term, vote: None }.into()));

        let data = self.data.clone().map_or_else(default_folder::<P>, Ok)?;
        let folder = Folder::open(&data).map_err(|error| {
            default_folder::unwritable(&data, &error).unwrap_or_else(|| Error::of_file(&data)(error))
        })?;
        if !restore(&folder, &format!("{}, {}", self.full_name(), self.id), source.data_version, &disk)? {
            let folder = data.display();
            return Err(Error::Usage(format!(
                "{folder} is not empty: move it away, or choose another --data"
            )));
        }
        self.explain(&source.description, &data, peers)
    }

    fn full_name(&self) -> String {
        full_name(&self.cluster, NodeSet::only(self.id))
    }

    fn check(&self, header: &Header, expected_version: u32) -> Result<(), Error> {
        let Header { program, data_version, .. } = header;
        if program != P::NAME {
            return Err(invalid(&self.file, format!("is a backup of {program:?}, not of {}", P::NAME)));
        }
        if *data_version != expected_version {
            let problem =
                format!("has data of version {data_version}, but this program restores {expected_version}");
            return Err(invalid(&self.file, problem));
        }
        if header.cluster == self.full_name() && header.members != [self.id.get()] {
            let problem = "the old cluster had the same name and founder, so its servers could join: set another --cluster";
            return Err(Error::Usage(problem.into()));
        }
        Ok(())
    }

    fn explain(&self, source: &str, data: &Path, peers: Peers) -> Result<(), Error> {
        let (id, cluster) = (self.id.get(), quoted(&self.cluster));
        let data = quoted(&data.to_string_lossy());
        let (more_flags, how_to_grow) = match peers {
            Peers::Optional => (String::new(), "give it --peers and --peer-listen too"),
            Peers::Required => (format!(" --peers {id}=HOST:PORT"), "add them to --peers"),
        };
        print(&format!(
            "Restored {source} as a new cluster of one. Stop all old servers, and start it:

    {} --data {data} --id {id} --founders {id} --cluster {cluster}{more_flags}

For more servers, {how_to_grow}, and run `{} members add NUMBER` for each.",
            P::SERVE,
            P::NAME
        ))
    }
}
