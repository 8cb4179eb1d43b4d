//! The commands `status`, `members` and `backup`.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use althing::NodeId;
use althing::hosted::Change;
use althing_table::text::{escaped, escaped_json, escaped_lines};
use axum::http::Method;
use bytesize::ByteSize;
use clap::{Args, Subcommand};
use serde_json::json;

use super::backup_file::Reader;
use super::error::Error;
use super::http::{BACKUP, MEMBERS, MemberList};
use super::member_flags::read_number;
use super::members::{Member, Progress, Role};
use super::new_file::NewFile;
use super::remote::{Remote, call, next_bytes};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// What an operator asks a running cluster. `A` are the flags that say how to reach it.
#[derive(Subcommand)]
#[command(about = None, long_about = None)]
#[non_exhaustive]
pub enum Command<A: Args> {
    /// Show the state of all servers, and how many more may fail
    Status {
        /// Print a line of JSON for each server
        #[arg(long)]
        json: bool,
        /// How to reach the cluster.
        #[command(flatten)]
        access: A,
    },
    /// Add, remove or replace a server while the cluster serves
    ///
    /// Each command can be interrupted and repeated, and then goes on where it was. It refuses what would stop the cluster. Each
    /// new server needs a new number, also if it replaces one that has lost its disk.
    #[command(subcommand)]
    Members(Members<A>),
    /// Write all data to a new file, while the cluster serves
    Backup {
        /// The file. It must not exist
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Save what this server has, because the majority is gone for good
        #[arg(long)]
        rescue: bool,
        /// How to reach the cluster.
        #[command(flatten)]
        access: A,
    },
}

/// The command `members`.
#[derive(Subcommand)]
#[command(about = None, long_about = None)]
pub enum Members<A: Args> {
    /// Add a server: it gets the data first, and then a vote. If it isn't running, this says how to start it
    Add {
        /// The number of the new server
        #[arg(value_parser = read_number)]
        new: NodeId,
        /// How to reach the cluster.
        #[command(flatten)]
        access: A,
    },
    /// Remove a server, which may be down
    Remove {
        /// The number of the server
        #[arg(value_parser = read_number)]
        old: NodeId,
        /// How to reach the cluster.
        #[command(flatten)]
        access: A,
    },
    /// Add a server and remove another one, which may be down
    Replace {
        /// The number of the server to remove
        #[arg(value_parser = read_number)]
        old: NodeId,
        /// The number of the new server
        #[arg(value_parser = read_number)]
        new: NodeId,
        /// How to reach the cluster.
        #[command(flatten)]
        access: A,
    },
}

impl<A: Args> Members<A> {
    /// The change, and how to reach the cluster.
    pub fn change(&self) -> (Change, &A) {
        match self {
            Self::Add { new, access } => (Change { add: Some(*new), remove: None }, access),
            Self::Remove { old, access } => (Change { add: None, remove: Some(*old) }, access),
            Self::Replace { old, new, access } => (Change { add: Some(*new), remove: Some(*old) }, access),
        }
    }
}

impl<A: Args + Remote> Command<A> {
    /// Runs the command, and prints its result.
    ///
    /// # Errors
    /// What the operator should know.
    pub async fn run(&self) -> Result<(), A::Error> {
        match self {
            Self::Status { json, access } => {
                let MemberList { members } = call(access, Method::GET, MEMBERS, String::new()).await?;
                Ok(print_status(&members, *json)?)
            }
            Self::Members(members) => {
                let (Change { add, remove }, access) = members.change();
                let change = json!({ "add": add.map(NodeId::get), "remove": remove.map(NodeId::get) });
                repeat_change(async || {
                    // A `POST` goes to a single server, so first find one that is up.
                    let _: MemberList = call(access, Method::GET, MEMBERS, String::new()).await?;
                    call(access, Method::POST, MEMBERS, change.to_string()).await
                })
                .await
            }
            Self::Backup { file, rescue, access } => {
                let bytes = download(access, file, *rescue).await?;
                Ok(print(&format!("Wrote {bytes} bytes to {}.", file.display()))?)
            }
        }
    }
}

async fn download<A: Remote>(access: &A, path: &Path, rescue: bool) -> Result<u64, A::Error> {
    let (mut file, mut reported) = (NewFile::create(path)?, Instant::now());
    let mut body = access.send(Method::GET, &format!("{BACKUP}?rescue={rescue}"), String::new()).await?;
    while let Some(bytes) = next_bytes(&mut body).await? {
        let length = file.append(&bytes)?;
        if reported.elapsed() >= PROGRESS_INTERVAL {
            eprintln!("received {}", ByteSize(length));
            reported = Instant::now();
        }
    }
    Reader::open(file.partial())?.verify()?;
    Ok(file.publish()?)
}

/// Repeats a change of the members until it is complete, and shows what it waits for.
///
/// # Errors
/// The first error of `attempt`.
pub async fn repeat_change<E: From<Error>>(
    mut attempt: impl AsyncFnMut() -> Result<Progress, E>,
) -> Result<(), E> {
    let mut last = String::new();
    loop {
        let Progress { complete, message } = attempt().await?;
        if complete {
            return Ok(print(&message)?);
        }
        if message != last {
            eprintln!("waiting: {}", escaped(&message));
            last = message;
        }
    }
}

/// Prints the members as a table or as JSON lines.
///
/// # Errors
/// [`Error::NotServing`] if the cluster has no leader or no majority.
pub fn print_status(members: &[Member], json: bool) -> Result<(), Error> {
    if json {
        for member in members {
            print(&escaped_json(
                &serde_json::to_string(member).map_err(|error| Error::Output(error.into()))?,
            ))?;
        }
        return verdict(members).map(drop);
    }
    let programs = members.iter().filter_map(|member| Some(member.state.as_ref()?.program.len()));
    let width = programs.fold(10, usize::max).min(80);
    print(&format!("server  role      term    commit  behind      up  {:width$}  connected to", "program"))?;
    for Member { server, role, state, .. } in members {
        let role = format!("{role:?}").to_lowercase();
        let Some(state) = state else {
            print(&format!("{server:>6}  {role:8}  does not answer"))?;
            continue;
        };
        let connected: Vec<_> = state.connected.iter().map(u32::to_string).collect();
        let (term, commit, behind, program) =
            (state.term, state.commit, state.behind, escaped(&state.program));
        let (up, connected) = (duration(state.up_seconds), connected.join(","));
        print(&format!(
            "{server:>6}  {role:8} {term:>5} {commit:>9} {behind:>7} {up:>7}  {program:width$}  {connected}"
        ))?;
    }
    for problem in members.iter().filter_map(|member| member.problem.as_deref()) {
        print(&format!("Problem: {}.", escaped(problem)))?;
    }
    print(&verdict(members)?)
}

/// Whether the cluster serves, and how many servers it could lose.
fn verdict(members: &[Member]) -> Result<String, Error> {
    let voters = members.iter().filter(|member| matches!(member.role, Role::Leader | Role::Follower));
    let (up, down): (Vec<_>, Vec<_>) = voters.partition(|member| member.state.is_some());
    let (count, all) = (up.len(), up.len() + down.len());
    let needed = all / 2 + 1;
    if count < needed {
        return Err(Error::NotServing(format!("{count} of {all} voters answer, and {needed} are needed")));
    }
    let leader =
        up.iter().find(|member| member.role == Role::Leader).and_then(|member| member.state.as_ref());
    let leader = leader.ok_or_else(|| Error::NotServing("there is no leader at the moment".into()))?;
    let led = duration(leader.led_seconds);
    let keeping_up = up.iter().filter(|member| member.problem.is_none()).count();
    Ok(match keeping_up.saturating_sub(needed) {
        0 => format!("It serves, with the same leader for {led}, but cannot lose another server."),
        spare => format!("It serves, with the same leader for {led}, and can lose {spare} more."),
    })
}

fn duration(seconds: u64) -> String {
    match seconds {
        0..100 => format!("{seconds}s"),
        100..6_000 => format!("{}min", seconds / 60),
        6_000..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}

/// Prints lines with control characters escaped, because they may quote a server or a file.
pub(super) fn print(lines: &str) -> Result<(), Error> {
    writeln!(io::stdout(), "{}", escaped_lines(lines)).map_err(Error::Output)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A leader and two followers that all answer.
    fn members(lagging: u32) -> Vec<Member> {
        let member = |server: u32| {
            json!({
                "server": server, "role": if server == 0 { "leader" } else { "follower" },
                "problem": (1..=lagging).contains(&server).then_some("it does not keep up"),
                "leader": 0, "term": 1, "commit": 1, "behind": 0, "up_seconds": 1, "led_seconds": 1, "connected": [], "program": "",
            })
        };
        serde_json::from_value((0..3).map(member).collect()).unwrap()
    }

    #[test]
    fn only_servers_that_keep_up_count_as_spare() {
        assert!(verdict(&members(0)).unwrap().ends_with("can lose 1 more."));
        assert!(verdict(&members(1)).unwrap().ends_with("cannot lose another server."));
    }
}
