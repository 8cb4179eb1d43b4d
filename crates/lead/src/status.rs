//! Tells scripts whether a voter takes part, and who leads. The voter answers on a Unix socket in its folder.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use althing_host::election::LeaderWatch;
use anyhow::{Result, anyhow, bail};
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::task::JoinHandle;
use tokio::time::sleep;

const SOCKET: &str = "status.sock";
/// A voter that is paused accepts the connection, but says nothing.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The answer, and the output of `status --json`.
#[derive(Default, Serialize, Deserialize)]
struct Status {
    is_running: bool,
    id: Option<u8>,
    takes_part: bool,
    leader: Option<u8>,
    token: Option<u64>,
}

/// Answers until it is dropped.
pub(crate) struct Server {
    task: JoinHandle<()>,
    socket: PathBuf,
}

impl Server {
    /// The caller has locked the folder, so an existing socket is left from a voter that was killed.
    pub(crate) fn start(folder: &Path, id: u8, watch: LeaderWatch) -> Result<Self> {
        let socket = folder.join(SOCKET);
        let _ = fs::remove_file(&socket);
        let listener = at_socket(folder, UnixListener::bind)
            .map_err(|error| anyhow!("cannot create {socket:?}: {error}"))?;
        Ok(Self { task: tokio::spawn(answer(listener, id, watch)), socket })
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.task.abort();
        let _ = fs::remove_file(&self.socket); // Otherwise, the next start removes it.
    }
}

async fn answer(listener: UnixListener, id: u8, watch: LeaderWatch) {
    loop {
        let Ok((mut caller, _)) = listener.accept().await else {
            sleep(Duration::from_millis(100)).await; // Too many files are open, for example.
            continue;
        };
        let known = watch.status().await.ok();
        let leader = known.and_then(|known| known.leader);
        let status = Status {
            is_running: true,
            id: Some(id),
            takes_part: known.is_some_and(|known| known.takes_part),
            leader: leader.map(|leader| leader.id),
            token: leader.map(|leader| leader.token),
        };
        // This is far less than a socket's buffer, so it never waits for the caller.
        let _ = caller.write_all(&serde_json::to_vec(&status).unwrap_or_default()).await;
    }
}

/// Prints the status of the voter with this folder, and returns the exit code.
pub(crate) fn ask(folder: &Path, is_json: bool) -> Result<u8> {
    let answer = at_socket(folder, UnixStream::connect).and_then(|voter| {
        voter.set_read_timeout(Some(TIMEOUT))?;
        Ok(serde_json::from_reader(voter)?)
    });
    let status: Status = match answer {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            bail!("cannot ask the voter in {folder:?}: {error}")
        }
        answer => answer.unwrap_or_default(),
    };
    let id = status.id.unwrap_or_default();
    let line = match (status.leader, status.token) {
        _ if is_json => serde_json::to_string(&status)?,
        _ if !folder.exists() => format!("no voter answers, and there is no folder {folder:?}"),
        _ if !status.is_running => format!("no voter answers in {folder:?}"),
        _ if !status.takes_part => {
            format!("voter {id} does not take part yet: it waits for all other voters")
        }
        (Some(leader), Some(token)) => {
            format!("voter {id} takes part, and voter {leader} leads with token {token}")
        }
        _ => format!("voter {id} takes part, but knows no leader"),
    };
    writeln!(io::stdout(), "{line}")?;
    Ok(u8::from(!status.takes_part || status.leader.is_none()))
}

/// The address of a socket may have only about 100 bytes. Linux has a short name for any open folder.
fn at_socket<T>(folder: &Path, open: impl Fn(PathBuf) -> io::Result<T>) -> io::Result<T> {
    match open(folder.join(SOCKET)) {
        Err(error) if error.kind() == ErrorKind::InvalidInput && cfg!(target_os = "linux") => {
            let folder = File::open(folder)?;
            open(format!("/proc/self/fd/{}/{SOCKET}", folder.as_raw_fd()).into())
        }
        opened => opened,
    }
}
