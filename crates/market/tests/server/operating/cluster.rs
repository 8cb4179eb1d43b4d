//! A cluster as `docs/task-server/operating.md` deploys it: real processes, each on an address of its own, with certificates and tokens.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use althing_host::operator::tls;
use althing_test_support::process::{Folder, Process};
use althing_test_support::sized;
use serde_json::Value;
use tokio_rustls::rustls::{ClientConnection, StreamOwned};

use crate::common::{Port, program, until};

/// How many servers a test may start.
const ROOM: u8 = 5;

pub(super) struct Cluster {
    servers: BTreeMap<u8, Process>,
    folder: Folder,
    /// The first three bytes of each server's loopback address. No other test uses them.
    network: String,
    /// Its number names the network, and no other process has it.
    _port: Port,
    /// The flags that all servers share.
    pub(super) flags: Vec<String>,
    manager: String,
}

/// The exit code of a command, and all that it has printed.
pub(super) struct Printed {
    pub(super) code: Option<i32>,
    pub(super) text: String,
}

impl Printed {
    pub(super) fn of(command: &mut Command) -> Self {
        let output = command.output().expect("it runs");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        Self { code: output.status.code(), text }
    }

    #[track_caller]
    pub(super) fn eventually(command: &mut Command, code: i32, words: &str) -> String {
        let mut text = String::new();
        until(&format!("exit code {code} with `{words}`"), || {
            let printed = Self::of(command);
            eprintln!("{:?}: {}", printed.code, printed.text);
            text = printed.text;
            printed.code == Some(code) && text.contains(words)
        });
        text
    }

    #[track_caller]
    pub(super) fn expect(self, code: i32, words: &str) -> String {
        assert!(self.code == Some(code) && self.text.contains(words), "{:?}: {}", self.code, self.text);
        self.text
    }
}

impl Cluster {
    /// Starts the founders 0, 1 and 2, and waits until they have all met.
    pub(super) fn deploy(flags: &[&str]) -> Self {
        let port = Port::reserve();
        let [high, low] = port.address.port().to_be_bytes();
        let shared = ["--certificates", "certificates", "--tokens", "althing-tokens", "--lease", "5s"];
        // Heartbeats are most of the work of an idle cluster, and several clusters run at once.
        let elections = ["--election-timeout", sized("600ms", "300ms")];
        let mut cluster = Self {
            folder: Folder::create(),
            network: format!("127.{high}.{low}"),
            _port: port,
            servers: BTreeMap::new(),
            flags: shared.iter().chain(&elections).chain(flags).map(ToString::to_string).collect(),
            manager: String::new(),
        };
        (0..3).for_each(|id| cluster.certify(id));
        cluster.manager = cluster.token(&["operator", "--manager"]);
        (0..3).for_each(|id| cluster.start(id, &[0, 1, 2], &[0, 1, 2]));
        (0..3).for_each(|id| cluster.wait_until_healthy(id));
        until("all have met", || {
            let is_connected =
                |member: &&Value| member["connected"].as_array().is_some_and(|peers| peers.len() == 2);
            cluster.read("/v1/members")["members"]
                .as_array()
                .into_iter()
                .flatten()
                .filter(is_connected)
                .count()
                == 3
        });
        cluster
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path(name).into()
    }

    fn address(&self, id: u8) -> String {
        format!("{}.{}", self.network, 10 + id)
    }

    pub(super) fn url(&self, id: u8) -> String {
        format!("https://{}:17171", self.address(id))
    }

    pub(super) fn certify(&self, id: u8) {
        self.run(&["certificates", "--servers", &id.to_string(), "--hosts", &self.address(id)])
            .expect(0, "valid for");
    }

    pub(super) fn token(&self, arguments: &[&str]) -> String {
        let text = self.run(&[&["token", "add"], arguments].concat()).expect(0, "althing_");
        text.lines().next().expect("it prints the token").to_string()
    }

    /// A command of the operator, who knows all servers.
    pub(super) fn command(&self, arguments: &[&str]) -> Command {
        let urls: Vec<_> = (0..ROOM).map(|id| self.url(id)).collect();
        let mut command = program();
        command.args(arguments).current_dir(self.path("")).env("ALTHING_URL", urls.join(","));
        command.env("ALTHING_MARKET_TOKEN", &self.manager).env("ALTHING_CA", "certificates/ca.pem");
        // A killed worker cannot remove its temporary files.
        command.env("TMPDIR", self.path(""));
        command
    }

    pub(super) fn run(&self, arguments: &[&str]) -> Printed {
        Printed::of(&mut self.command(arguments))
    }

    /// Repeats a command until it ends like this, because an election or a slow server can give it another outcome.
    #[track_caller]
    pub(super) fn eventually(&self, arguments: &[&str], code: i32, words: &str) -> String {
        Printed::eventually(&mut self.command(arguments), code, words)
    }

    /// Repeats a change of the members that an election or a slow start has interrupted.
    pub(super) fn change(&self, change: &[&str]) {
        self.eventually(&[&["members"], change].concat(), 0, "");
    }

    /// What `status --json` prints.
    pub(super) fn members(&self) -> Vec<Value> {
        self.run(&["status", "--json"])
            .text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .collect()
    }

    /// The body of an answer, and then its status, as monitoring gets them. It is empty if the server is down.
    pub(super) fn get(&self, id: u8, path: &str) -> String {
        self.get_as("", id, path)
    }

    pub(super) fn get_as(&self, token: &str, id: u8, path: &str) -> String {
        let host = self.address(id);
        let Ok(socket) = TcpStream::connect((&*host, 17171)) else { return String::new() };
        let connector = tls::connector(Some(&self.path("certificates/ca.pem"))).expect("it was created");
        let name = host.clone().try_into().expect("it is an address");
        let connection = ClientConnection::new(connector.config().clone(), name).expect("it is configured");
        let (mut stream, mut answer) = (StreamOwned::new(connection, socket), String::new());
        let request = format!("GET {path} HTTP/1.0\r\nHost: {host}\r\nAuthorization: Bearer {token}\r\n\r\n");
        let _ = stream.write_all(request.as_bytes()).and_then(|()| stream.read_to_string(&mut answer));
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_default();
        format!("{body}{}", head.split(' ').nth(1).unwrap_or_default())
    }

    /// What the first server that serves answers. This takes far less processor time than a command.
    pub(super) fn read(&self, path: &str) -> Value {
        let answer =
            |id: &u8| serde_json::from_str(self.get_as(&self.manager, *id, path).strip_suffix("200")?).ok();
        self.servers.keys().find_map(answer).unwrap_or_default()
    }

    pub(super) fn wait_until_healthy(&self, id: u8) {
        until("it is healthy", || self.get(id, "/health").ends_with("200"));
    }

    pub(super) fn start(&mut self, id: u8, founders: &[u8], peers: &[u8]) {
        let command = self.serve(id, founders, peers);
        self.spawn(id, command);
    }

    pub(super) fn serve(&self, id: u8, founders: &[u8], peers: &[u8]) -> Command {
        let peer_address = |id| format!("{}:17271", self.address(id));
        let peers: Vec<_> = peers.iter().map(|id| format!("{id}={}", peer_address(*id))).collect();
        let founders: Vec<_> = founders.iter().map(u8::to_string).collect();
        let mut command = self.command(&["serve", "--id", &id.to_string(), "--data", &format!("data-{id}")]);
        command.args([
            "--listen",
            &format!("{}:17171", self.address(id)),
            "--peer-listen",
            &peer_address(id),
        ]);
        command.args(["--peers", &peers.join(","), "--founders", &founders.join(",")]).args(&self.flags);
        command
    }

    pub(super) fn spawn(&mut self, id: u8, mut command: Command) {
        let log = File::create(self.folder.log(id.into())).expect("there is room");
        let server = Process(command.stdout(Stdio::null()).stderr(log).spawn().expect("it starts"));
        assert!(self.servers.insert(id, server).is_none(), "server {id} was running");
    }

    pub(super) fn kill(&mut self, id: u8) {
        self.servers.remove(&id).expect("it is running").kill().expect("it can be killed");
    }

    /// Sends `SIGTERM`, and waits for a clean end.
    pub(super) fn stop(&mut self, id: u8) {
        self.servers[&id].signal("-TERM");
        self.ended(id).expect(0, "");
    }

    /// Waits until a server ends by itself. Returns its exit code and its last line.
    pub(super) fn ended(&mut self, id: u8) -> Printed {
        let server = self.servers.get_mut(&id).expect("it was started");
        until("the server ends", || server.0.try_wait().expect("it is ours").is_some());
        let code = self.servers.remove(&id).and_then(|mut server| server.0.wait().ok()?.code());
        let log = fs::read_to_string(self.folder.log(id.into())).expect("it was created");
        Printed { code, text: log.lines().last().unwrap_or_default().to_string() }
    }

    pub(super) fn wipe(&self, id: u8) {
        fs::remove_dir_all(self.path(&format!("data-{id}"))).expect("it exists");
    }
}
