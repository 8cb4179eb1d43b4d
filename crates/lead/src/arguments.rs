//! The command line.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use althing::{NodeId, NodeSet};
use althing_host::certificates::{AUTHORITY_DAYS, Certificates};
use althing_host::network::Tls;
use althing_host::{Setup, Timing};
use anyhow::{Result, ensure};
use clap::{Args, Parser, Subcommand, value_parser};
use humantime::parse_duration;

use crate::program::Program;
use crate::{signals, status, voter};

/// The newest release that this program includes.
const RELEASE: &str = "0.11.0";
const MAX_ID: i64 = NodeId::LIMIT as i64 - 1;

const GUIDE: &str = "\
Try it in three terminals, with ID 0, 1 and 2. The first election waits for all three:
  althing-lead --id ID --peers 127.0.0.1:7300,127.0.0.1:7301,127.0.0.1:7302 -- \\
      sh -c 'while echo \"token $ALTHING_TOKEN\"; do sleep 1; done'

The program gets ALTHING_TOKEN, a 64-bit fencing token that is higher for each new leader. Send it
with each write, and let the receiver refuse tokens below the highest that it has seen. It replaces
any value of that variable, so put a secret for althing-market into ALTHING_MARKET_TOKEN.

  the program exits    its remaining descendants are stopped as in the next case. Then another voter
                       takes over, and althing-lead exits with the program's code
  SIGTERM or Ctrl-C    the program and its descendants get SIGTERM, and keep the lease for up to
                       --stop-timeout. Then another voter takes over. A second Ctrl-C kills them.
                       If you stop all voters at once, the program has only about one lease
  SIGHUP               on Linux, the same as SIGTERM, unless it is ignored, as under nohup
  the lease is lost    the program and its descendants get SIGTERM, and SIGKILL a fifth of the
                       lease later. This voter then stands for election again

Its own errors have the exit code 2. The manual's page is docs/library/lead.md.";

/// Runs a program on one computer at a time. Start it on each computer, and they elect a leader among themselves.
#[derive(Parser)]
#[command(version = RELEASE, after_help = GUIDE, arg_required_else_help = true)]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    disable_help_subcommand = true
)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    voter: Voter,
}

#[derive(Subcommand)]
enum Command {
    /// Ask a voter on this computer whether it takes part, and who leads
    ///
    /// The exit code is 0 if it takes part and knows a leader, and otherwise 1. In a rolling update of your program, wait for 0 before you
    /// restart the next voter.
    #[command(group = clap::ArgGroup::new("which").required(true))]
    Status {
        /// The voter's id, if it has the default folder
        #[arg(long, group = "which", value_parser = value_parser!(u8).range(..=MAX_ID))]
        id: Option<u8>,
        /// The voter's folder
        #[arg(long, group = "which", value_name = "DIR")]
        data: Option<PathBuf>,
        /// Print one JSON object
        #[arg(long)]
        json: bool,
    },
    /// Create the certificates that voters on several computers need
    Certificates {
        /// Where to put them. If the folder has an authority already, it signs them
        #[arg(default_value = "certificates", value_name = "DIR")]
        folder: PathBuf,
        /// The ids of the voters
        #[arg(long, default_value = "0,1,2", value_delimiter = ',', value_parser = value_parser!(u8).range(..=MAX_ID))]
        ids: Vec<u8>,
        /// How long they are valid
        #[arg(long, default_value = "365", value_parser = value_parser!(u32).range(1..=i64::from(AUTHORITY_DAYS)))]
        days: u32,
    },
    #[command(hide = true)]
    Guard {
        #[arg(value_parser = parse_duration)]
        stop_timeout: Duration,
        #[arg(last = true, required = true)]
        program: Vec<OsString>,
    },
}

#[derive(Args)]
pub(crate) struct Voter {
    /// This voter's place in --peers, from 0
    #[arg(long, required = true, value_parser = value_parser!(u8).range(..=MAX_ID))]
    id: Option<u8>,
    /// The addresses of all voters, in the same order on each. Three voters survive the loss of one
    #[arg(long, required = true, value_delimiter = ',', value_name = "HOST:PORT,...")]
    pub(crate) peers: Vec<String>,
    /// Where this voter stores its votes. Never copy or restore it [default: althing-lead-data/ID]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The group's name. Voters with another name are refused
    #[arg(long, default_value = "althing-lead")]
    name: String,
    /// How long a leader may act without hearing from a majority. After a crash, the next one begins within twice this time
    #[arg(long, default_value = "5s", value_parser = parse_lease, value_name = "DURATION")]
    pub(crate) lease: Timing,
    /// How long the program may take to finish after SIGTERM, while the lease holds
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    stop_timeout: Duration,
    /// On a requested stop, send SIGTERM only to the program. Its descendants get it when the program exits or the lease ends
    #[arg(long)]
    single_child: bool,
    /// Prefer this voter as the leader, from 0 to 255. The candidate with the highest priority takes over after ten leases
    #[arg(long, default_value = "0", value_name = "NUMBER")]
    priority: u8,
    /// Where to listen, if that is not this voter's address in --peers
    #[arg(long, value_name = "IP:PORT", help_heading = "Several computers")]
    listen: Option<SocketAddr>,
    /// Use TLS, with ca.pem and this voter's two files from `althing-lead certificates`
    #[arg(long, value_name = "DIR", help_heading = "Several computers")]
    certificates: Option<PathBuf>,
    /// Let other computers and other users connect without TLS. Anybody who reaches the port can then forge votes
    #[arg(long, help_heading = "Several computers")]
    allow_remote: bool,
    /// Replace this voter's lost folder by an empty one: 1 the first time, and a higher number each time after
    #[arg(long, default_value = "0", value_name = "NUMBER", help_heading = "Lost folders and new settings")]
    generation: u32,
    /// Begin a new group, whose tokens are above this number. All voters need empty folders, and this flag at each start
    #[arg(long, default_value = "0", value_name = "TOKEN", help_heading = "Lost folders and new settings")]
    pub(crate) tokens_above: u64,
    /// The program and its arguments. Without one, this voter only votes
    #[arg(last = true)]
    program: Vec<OsString>,
}

impl Arguments {
    /// Returns the exit code.
    pub(crate) fn run(self) -> Result<u8> {
        match self.command {
            None => tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()?
                .block_on(voter::run(&self.voter)),
            Some(Command::Status { id, data, json }) => status::ask(&folder(data, id), json),
            Some(Command::Certificates { folder, ids, days }) => {
                let nodes: NodeSet = ids.into_iter().map(NodeId::new).collect::<Result<_, _>>()?;
                let certificates =
                    Certificates { folder, program: "althing-lead".into(), nodes, hosts: Vec::new(), days };
                certificates.create()?;
                eprintln!(
                    "The certificates are in {:?}. Give each voter ca.pem, node-ID.pem and node-ID.key, and keep ca.key to yourself.",
                    certificates.folder
                );
                Ok(0)
            }
            Some(Command::Guard { stop_timeout, program }) => {
                // After an error, no program runs. A voter that is still there stands for election again.
                Ok(althing_guard::run(&program, stop_timeout, signals::survive).is_err().into())
            }
        }
    }
}

impl Voter {
    pub(crate) fn setup(&self) -> Result<Setup> {
        let id = self.id.unwrap_or_default();
        let voters = self.peers.len();
        ensure!(usize::from(id) < voters, "--id {id} is not in --peers, whose ids are 0 to {}", voters - 1);
        let mut setup = Setup::new(&self.name, id, folder(self.data.clone(), self.id));
        setup.listen = self.listen;
        setup.tls =
            self.certificates.as_ref().map(|folder| Tls::in_folder(folder, NodeId::outside(id.into())));
        setup.allow_remote = self.allow_remote;
        setup.generation = self.generation;
        setup.priority = self.priority;
        Ok(setup)
    }

    pub(crate) fn program(&self) -> Result<Option<Program<'_>>> {
        let is_omitted =
            self.program.is_empty() && std::env::args_os().next_back().is_some_and(|last| last == "--");
        ensure!(!is_omitted, "there is no program after `--`. For a voter that only votes, leave `--` out");
        (!self.program.is_empty())
            .then(|| Program::new(&self.program, self.lease, self.stop_timeout, self.single_child))
            .transpose()
    }
}

fn folder(data: Option<PathBuf>, id: Option<u8>) -> PathBuf {
    data.unwrap_or_else(|| format!("althing-lead-data/{}", id.unwrap_or_default()).into())
}

fn parse_lease(text: &str) -> Result<Timing> {
    Ok(Timing::new(parse_duration(text)?)?)
}
