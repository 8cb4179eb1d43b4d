//! Servers as processes, and a client that can also do what it should not.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Output, Stdio};
use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tempfile::TempDir;

/// How long anything may take. It only ends tests that would hang.
pub(crate) const LIMIT: Duration = Duration::from_secs(30);

/// A server, and the folder of its data.
pub(crate) struct Server {
    pub(crate) folder: TempDir,
    arguments: Vec<String>,
    process: Mutex<Child>,
    pub(crate) address: SocketAddr,
}

pub(crate) fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_althing-market"))
}

impl Server {
    /// Starts a server with these arguments, and its data in a new folder.
    pub(crate) fn start(arguments: &[&str]) -> Self {
        Self::start_in(TempDir::new().expect("there is room"), arguments)
    }

    pub(crate) fn start_in(folder: TempDir, arguments: &[&str]) -> Self {
        let arguments: Vec<_> = arguments.iter().map(ToString::to_string).collect();
        let (process, address) = spawn(program(), &folder, "127.0.0.1:0", &arguments);
        Self { folder, arguments, process: process.into(), address }
    }

    /// Starts a server through a command that ends by running the program.
    #[cfg(target_os = "linux")]
    pub(crate) fn start_with(command: Command) -> Self {
        let folder = TempDir::new().expect("there is room");
        let (process, address) = spawn(command, &folder, "127.0.0.1:0", &[]);
        Self { folder, arguments: Vec::new(), process: process.into(), address }
    }

    /// Kills the server, and starts it again at the same address.
    pub(crate) fn restart(&self) {
        let mut process = self.process.lock().expect("nobody has panicked");
        process.kill().expect("it is running");
        process.wait().expect("it has ended");
        *process = spawn(program(), &self.folder, &self.address.to_string(), &self.arguments).0;
    }

    /// Kills the server, and starts it on the same data with other arguments.
    pub(crate) fn restart_with(mut self, arguments: &[&str]) -> Self {
        let folder = std::mem::replace(&mut self.folder, TempDir::new().expect("there is room"));
        drop(self);
        Self::start_in(folder, arguments)
    }

    /// Sends a signal, such as `-STOP`.
    pub(crate) fn signal(&self, signal: &str) {
        let id = self.process.lock().expect("nobody has panicked").id().to_string();
        assert!(
            Command::new("kill").args([signal, &id]).status().expect("there is such a program").success()
        );
    }

    /// Waits until the server has read the requests that were sent so far. Its threads take turns with connections.
    pub(crate) fn let_requests_arrive(&self) {
        (0..8).for_each(|_| drop(self.get("/v1/tasks")));
    }

    /// Sends SIGTERM. Returns whether the server has ended well, and how long that took.
    pub(crate) fn stop(&mut self) -> (bool, Duration) {
        let start = Instant::now();
        self.signal("-TERM");
        let status = self.process.get_mut().expect("nobody has panicked").wait();
        (status.expect("it has ended").success(), start.elapsed())
    }

    /// A command that is a client of this server.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = program();
        command.args(arguments).env("ALTHING_URL", format!("http://{}", self.address));
        command
    }

    /// Runs a command as a client of this server.
    pub(crate) fn run(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().expect("it runs")
    }

    pub(crate) fn get(&self, path: &str) -> (u16, Value) {
        self.send(&["GET", path], "")
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> (u16, Value) {
        self.send(&["POST", path], &body.to_string())
    }

    /// Posts what must be right.
    pub(crate) fn must(&self, path: &str, body: &Value) -> Value {
        let (status, answer) = self.post(path, body);
        assert!(status < 300, "{path} {body}: {status} {answer}");
        answer
    }

    /// Asks for work, and waits for it.
    pub(crate) fn work(&self, agent: &str) -> Value {
        self.must("/v1/work", &json!({ "agent": agent, "wait": 20 }))
    }

    /// Sends a request: the method, the path, and headers.
    pub(crate) fn send(&self, request: &[&str], body: &str) -> (u16, Value) {
        let mut connection = self.open(request, body);
        let mut answer = String::new();
        connection.read_to_string(&mut answer).expect("there is an answer");
        read(&answer)
    }

    /// Sends a request, and doesn't wait for the answer.
    pub(crate) fn open(&self, request: &[&str], body: &str) -> TcpStream {
        let mut head = format!("{} {} HTTP/1.1\r\nConnection: close\r\n", request[0], request[1]);
        let headers = &request[2..];
        if !headers.iter().any(|header| header.to_lowercase().starts_with("host:")) {
            head += &format!("Host: {}\r\n", self.address);
        }
        headers.iter().for_each(|header| head += &format!("{header}\r\n"));
        let mut connection = TcpStream::connect(self.address).expect("the server listens");
        connection.set_read_timeout(Some(LIMIT)).expect("it is not zero");
        let length = body.len();
        // If the body is too long, the server closes the connection before it has everything.
        let _ = connection.write_all(format!("{head}Content-Length: {length}\r\n\r\n{body}").as_bytes());
        connection
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if let Ok(process) = self.process.get_mut() {
            let _ = process.kill(); // It may have ended.
            let _ = process.wait();
        }
    }
}

fn spawn(mut command: Command, folder: &TempDir, listen: &str, arguments: &[String]) -> (Child, SocketAddr) {
    let mut process = command
        .args(["serve", "--data"])
        .arg(folder.path().join("data"))
        .args(["--listen", listen])
        .args(arguments)
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let output = BufReader::new(process.stdout.take().expect("it is piped"));
    let line = output.lines().next().expect("it says where it listens").expect("it is text");
    let place = line.rsplit('/').next().expect("it ends with an address");
    (process, place.parse().expect("it ends with an address"))
}

/// Waits until something is so.
pub(crate) fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let start = Instant::now();
    while !is_so() {
        assert!(start.elapsed() < LIMIT, "never: {what}");
        sleep(Duration::from_millis(10));
    }
}

/// The status and the body of an answer.
fn read(answer: &str) -> (u16, Value) {
    let (head, body) =
        answer.split_once("\r\n\r\n").unwrap_or_else(|| panic!("this is no answer: {answer:?}"));
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("it has a status");
    let body = serde_json::from_str(body).unwrap_or_else(|_| body.into());
    (status, body)
}

/// Whether the answer is an error with this status, whose text contains these words.
pub(crate) fn assert_refused((status, answer): (u16, Value), expected: u16, words: &str) {
    assert_eq!(status, expected, "{answer}");
    let text = answer["error"].as_str().unwrap_or_else(|| panic!("no error in {answer}"));
    assert!(text.contains(words), "{text}");
    assert!(!text.contains('\n'), "{text}");
}
