//! What an operator does to a cluster, each with one command.

use std::path::PathBuf;

use althing::hosted::Change;
use althing_host::operator::{self, Progress, print_audit, print_status, repeat_change};
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};

use crate::certificates::Certify;
use crate::client::Connection;
use crate::command::Reply;
use crate::security::Security;
use crate::{audit, backup};

#[derive(Subcommand)]
pub enum Operation {
    /// Show the state of all servers
    Status {
        /// Print a line of JSON for each server
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        access: Access,
    },
    /// Add, remove or replace a server while the cluster serves
    ///
    /// Each command can be interrupted and repeated, and then goes on where it was. It refuses what would stop the cluster. Each
    /// new server needs a new number, also if it replaces one that has lost its disk.
    #[command(subcommand)]
    Members(Members),
    /// Write all keys to a new file, while the cluster serves
    Backup {
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Save what this server has, because the majority is gone for good
        #[arg(long)]
        rescue: bool,
        #[command(flatten)]
        access: Access,
    },
    /// Write all keys of a backup to a cluster, except those that exist there
    Restore {
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[command(flatten)]
        access: Access,
    },
    /// Create the certificates with which servers encrypt connections and recognise each other
    Certificates(Certify),
    /// Check what servers have recorded with --record
    Audit {
        /// The files of all servers. Early ones may be missing
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
}

pub type Members = operator::Members<Access>;

/// How to reach the cluster.
#[derive(Args)]
pub struct Access {
    /// The server to ask, at the address where its clients connect
    #[arg(long, default_value = "127.0.0.1:6400", value_name = "ADDRESS")]
    server: String,
    #[command(flatten)]
    security: Security,
}

impl Access {
    async fn connect(&self) -> Result<Connection> {
        let connection = self.security.connect(&self.server).await;
        connection.with_context(|| format!("cannot use the server at {}", self.server))
    }
}

impl Operation {
    pub async fn run(&self) -> Result<()> {
        match self {
            Self::Status { json, access } => status(access, *json).await,
            Self::Members(members) => change(members.change()).await,
            Self::Backup { file, rescue, access } => {
                let bytes = backup::save(&mut access.connect().await?, file, *rescue).await?;
                println!("Wrote {bytes} bytes to {}.", file.display());
                Ok(())
            }
            Self::Restore { file, access } => {
                let (written, existed) = backup::restore(&mut access.connect().await?, file).await?;
                println!("Restored {written} keys. {existed} existed, and were left as they are.");
                Ok(())
            }
            Self::Certificates(certify) => certify.run(),
            Self::Audit { files } => Ok(print_audit(audit::audit(files)?)?),
        }
    }
}

/// Prints what `MEMBERS` replies. Fails if nothing is served.
async fn status(access: &Access, json: bool) -> Result<()> {
    let lines = match access.connect().await?.ask("MEMBERS").await? {
        Reply::Text(lines) => String::from_utf8_lossy(&lines).into_owned(),
        other => bail!("the server replied {other:?}"),
    };
    Ok(print_status(&lines.lines().map(serde_json::from_str).collect::<Result<Vec<_>, _>>()?, json)?)
}

/// Repeats `MEMBERS ADD`, `REMOVE` or `REPLACE` until the change is complete.
async fn change((change, access): (Change, &Access)) -> Result<()> {
    let command = match (change.remove, change.add) {
        (old, new) if old == new => bail!("a new server needs a new number"),
        (Some(old), Some(new)) => format!("MEMBERS REPLACE {} {}", old.get(), new.get()),
        (Some(old), None) => format!("MEMBERS REMOVE {}", old.get()),
        (None, new) => format!("MEMBERS ADD {}", new.context("name a server")?.get()),
    };
    let mut connection = access.connect().await?;
    repeat_change(async || {
        let lost = "the connection was lost. Run this again to go on, and perhaps ask another server";
        match connection.ask(&command).await.context(lost)? {
            Reply::Status(result) => Ok(Progress::complete(result)),
            Reply::Error(error) => match error.strip_prefix("TRYAGAIN ") {
                Some(reason) => Ok(Progress::waiting(reason)),
                None => bail!("{}", error.trim_start_matches("ERR ")),
            },
            other => bail!("the server replied {other:?}"),
        }
    })
    .await
}
