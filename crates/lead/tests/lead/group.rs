//! Voters whose programs append to one file, so that its lines are in the order of real time.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use althing_test_support::process::{Folder, Port, Process, children, kill_command};
use althing_torture::example::{Action, actions};
use althing_torture::links::Links;
use tokio::time::sleep;

/// Only ends tests that would hang.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Each script can call `act TEXT`.
const PRELUDE: &str = r#"act() { echo "agent $ID with token $ALTHING_TOKEN: $1"; }"#;
/// Acts until it gets SIGTERM.
pub(crate) const PLAIN: &str = "while act works; do sleep 0.02; done";

pub(crate) struct Group {
    processes: BTreeMap<usize, Process>,
    pub(crate) links: Links,
    pub(crate) folder: Folder,
    pub(crate) ports: Vec<Port>,
    lease: Duration,
}

impl Group {
    pub(crate) async fn new(voters: usize, lease: Duration) -> Self {
        let ports: Vec<_> = (0..voters).map(|_| Port::reserve()).collect();
        let numbers: Vec<_> = ports.iter().map(|port| port.address.port()).collect();
        let links = Links::start(&numbers).await.expect("ports are free");
        Self { processes: BTreeMap::new(), links, folder: Folder::create(), ports, lease }
    }

    /// Starts a voter, which only votes if the script is empty.
    pub(crate) fn start(&mut self, id: usize, flags: &[&str], script: &str) {
        self.start_with(Command::new(env!("CARGO_BIN_EXE_althing-lead")), id, flags, script);
    }

    pub(crate) fn start_with(&mut self, mut command: Command, id: usize, flags: &[&str], script: &str) {
        self.processes.remove(&id);
        let port =
            |peer: usize| if peer == id { self.ports[id].address.port() } else { self.links.port(id, peer) };
        let peers: Vec<_> = (0..self.ports.len()).map(|peer| format!("127.0.0.1:{}", port(peer))).collect();
        command.args(["--id", &id.to_string(), "--peers", &peers.join(",")]).args(flags);
        if !flags.contains(&"--lease") {
            command.args(["--lease", &format!("{}ms", self.lease.as_millis())]);
        }
        if !script.is_empty() {
            command.args(["--", "sh", "-c", &format!("{PRELUDE}\n{script}")]);
        }
        let output = File::options().create(true).append(true).open(self.folder.path("actions"));
        command
            .env("ID", id.to_string())
            .current_dir(self.folder.path(""))
            .stdout(output.expect("there is room"));
        self.processes.insert(id, Process::start(&mut command, &self.folder.log(id)));
    }

    /// Runs another command in the same folder. The links go on meanwhile.
    pub(crate) async fn run(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_althing-lead"));
        command.args(arguments).current_dir(self.folder.path(""));
        tokio::task::spawn_blocking(move || command.output())
            .await
            .expect("nothing panics")
            .expect("it starts")
    }

    pub(crate) fn signal(&self, id: usize, signal: &str) {
        self.processes[&id].signal(signal);
    }

    /// Signals the voter's only child.
    pub(crate) fn signal_guard(&self, id: usize, signal: &str) {
        // The search must end here: once the guard is dead, the voter adopts the program's processes.
        if let Some(guard) = children(self.processes[&id].0.id()).next() {
            kill_command().args([signal, &guard.to_string()]).output().expect("there is a shell");
        }
    }

    pub(crate) async fn exit_code(&mut self, id: usize) -> Option<i32> {
        let voter = self.processes.get_mut(&id).expect("it was started");
        until(|| voter.0.try_wait().expect("it is a child")).await.code()
    }

    pub(crate) fn actions(&self) -> Vec<Action> {
        let text = fs::read_to_string(self.folder.path("actions")).unwrap_or_default();
        actions(&text[..text.rfind('\n').unwrap_or_default()]).collect()
    }

    /// Waits for an action with a higher token, and returns the latest one.
    pub(crate) async fn leader_after(&self, token: u64) -> Action {
        until(|| self.actions().pop().filter(|action| action.token > token)).await
    }

    pub(crate) fn log(&self, id: usize) -> String {
        fs::read_to_string(self.folder.log(id)).unwrap_or_default()
    }
}

pub(crate) async fn until<T>(mut find: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(found) = find() {
            return found;
        }
        assert!(start.elapsed() < TIMEOUT, "there is no progress");
        sleep(Duration::from_millis(20)).await;
    }
}
