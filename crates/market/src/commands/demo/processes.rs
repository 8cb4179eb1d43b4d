//! The demo's server and agents, and their temporary folder.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Stdio;
use std::{env, io};

use anyhow::{Context, Result, bail};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

use super::script::SERVER_OPTIONS;

/// The file in the folder that has the error output of all processes.
const LOG: &str = "log";
const SERVER: &str = "the server";

pub(super) struct Processes {
    folder: PathBuf,
    /// In the order in which they were started.
    running: Vec<(&'static str, Child)>,
}

impl Processes {
    pub(super) fn new() -> Result<Self> {
        // If a launcher has left SIGCHLD ignored, waiting for a child fails. A handler undoes that.
        #[cfg(unix)]
        drop(tokio::signal::unix::signal(tokio::signal::unix::SignalKind::child())?);

        let folder = env::temp_dir().join(format!("althing-demo-{:016x}", fastrand::u64(..)));
        fs::create_dir(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
        Ok(Self { folder, running: Vec::new() })
    }

    /// Starts a server on a free loopback port, and returns its URL.
    pub(super) async fn start_server(&mut self) -> Result<String> {
        let mut command = self.command()?;
        command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(self.folder.join("data"));
        let mut server = command.args(SERVER_OPTIONS).stdout(Stdio::piped()).spawn()?;
        let output = server.stdout.take().context("the server has no output")?;
        self.running.push((SERVER, server));
        let line = BufReader::new(output).lines().next_line().await?.unwrap_or_default();
        let url = line.strip_prefix("Listening on ").map(str::to_string);
        url.with_context(|| format!("the server did not start: {}", self.last_logged()))
    }

    pub(super) fn start_agent(&mut self, name: &'static str, url: &str) -> Result<()> {
        let agent = self.command()?.args(["demo", "--agent", name, "--server", url]).spawn()?;
        self.running.push((name, agent));
        Ok(())
    }

    /// Fails if a process has ended by itself.
    pub(super) fn check(&mut self) -> Result<()> {
        for (name, process) in &mut self.running {
            if let Some(status) = process.try_wait()? {
                let name = *name;
                bail!("{name} has stopped ({status}): {}", self.last_logged());
            }
        }
        Ok(())
    }

    /// Kills the agents with these names, and waits for their end.
    pub(super) async fn kill_agents(&mut self, is_chosen: impl Fn(&str) -> bool) -> io::Result<()> {
        while let Some(place) = self.running.iter().position(|(name, _)| *name != SERVER && is_chosen(name)) {
            self.running.remove(place).1.kill().await?;
        }
        Ok(())
    }

    /// Kills all processes, and removes the folder.
    pub(super) async fn clean_up(mut self) -> Result<()> {
        while let Some((_, mut process)) = self.running.pop() {
            let _ = process.kill().await; // It may have ended.
        }
        fs::remove_dir_all(&self.folder).with_context(|| format!("cannot remove {}", self.folder.display()))
    }

    fn command(&self) -> io::Result<Command> {
        let log = File::options().create(true).append(true).open(self.folder.join(LOG))?;
        let mut command = Command::new(env::current_exe()?);
        command.stdin(Stdio::null()).stderr(log).kill_on_drop(true);
        Ok(command)
    }

    fn last_logged(&self) -> String {
        let log = fs::read_to_string(self.folder.join(LOG)).unwrap_or_default();
        log.lines().last().unwrap_or("it gave no reason").to_string()
    }
}
