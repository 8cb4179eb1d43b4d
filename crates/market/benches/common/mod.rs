//! The real server as a process, and a client that speaks only as much HTTP as it has to.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use althing_test_support::process::Process;
use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_althing-market");
pub(crate) const SKILLS: usize = 8;

pub(crate) fn task(number: usize) -> Value {
    let (skill, file) = (format!("skill-{}", number % SKILLS), format!("src/{number}.rs"));
    json!({ "title": "Review a file", "input": "x".repeat(100), "needs": [skill], "touches": [file] })
}

pub(crate) struct Server {
    process: Process,
    address: String,
}

impl Server {
    /// Starts a server, and waits until it answers.
    pub(crate) async fn start(folder: &Path) -> Result<Self> {
        Self::start_with(Command::new(PROGRAM), folder, &["--keep", "0s", "--max-bytes", "4GiB"]).await
    }

    /// The same with other flags, and a command that runs [`PROGRAM`].
    pub(crate) async fn start_with(mut command: Command, folder: &Path, flags: &[&str]) -> Result<Self> {
        command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(folder).args(flags);
        let mut process = Process(command.stdout(Stdio::piped()).spawn()?);
        let line = process.first_line().context("the server has not started")?;
        let server = Self { process, address: line.rsplit('/').next().unwrap_or_default().into() };
        server.connect().await?.call("GET /v1/tasks?limit=1", "").await?;
        Ok(server)
    }

    /// A figure from the status of the process, in KiB.
    pub(crate) fn memory(&self, name: &str) -> Result<u64> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.process.0.id()))?;
        let memory = status.split_whitespace().skip_while(|word| *word != name).nth(1);
        Ok(memory.context("the system doesn't tell the memory")?.parse()?)
    }

    pub(crate) async fn connect(&self) -> Result<Client> {
        let stream = TcpStream::connect(&self.address).await?;
        stream.set_nodelay(true)?;
        Ok(Client { stream: BufReader::new(stream), times: Vec::new() })
    }

    pub(crate) async fn post(&self, tasks: impl Iterator<Item = Value>) -> Result<()> {
        let (mut client, mut tasks) = (self.connect().await?, tasks.peekable());
        while tasks.peek().is_some() {
            client.call("POST /v1/tasks", &Value::from_iter(tasks.by_ref().take(1_000)).to_string()).await?;
        }
        Ok(())
    }
}

pub(crate) struct Client {
    stream: BufReader<TcpStream>,
    /// How long each call took.
    pub(crate) times: Vec<Duration>,
}

impl Client {
    /// Makes a request that must succeed, and returns the body of the answer.
    pub(crate) async fn call(&mut self, request: &str, body: &str) -> Result<Vec<u8>> {
        let (start, length) = (Instant::now(), body.len());
        let text = format!("{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n{body}");
        self.stream.write_all(text.as_bytes()).await?;
        let mut head = String::with_capacity(256);
        while self.stream.read_line(&mut head).await? > 2 {}
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(Ok(0), str::parse)?];
        self.stream.read_exact(&mut body).await?;
        ensure!(head.starts_with("HTTP/1.1 2"), "{request}: {head}{}", String::from_utf8_lossy(&body));
        self.times.push(start.elapsed());
        Ok(body)
    }
}
