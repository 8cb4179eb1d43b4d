//! Each version opens the data of earlier ones. `tests/data` has a folder for each version.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use althing::replicated::Disk;
use althing_host::journal::Journal;
use kv::store::Table;

struct Server {
    process: Child,
    port: u16,
}

impl Server {
    fn start(data: &Path) -> Self {
        let port = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr());
        let port = port.expect("a port is free").port();
        let mut command = Command::new(env!("CARGO_BIN_EXE_kv"));
        command.args(["--listen", &format!("127.0.0.1:{port}")]).arg("--data").arg(data);
        Self { process: command.stderr(Stdio::null()).spawn().expect("it can be started"), port }
    }

    /// Sends lines, and returns as many lines of replies.
    fn ask(&self, lines: &str) -> Vec<String> {
        let started = Instant::now();
        let mut stream = loop {
            match TcpStream::connect(("127.0.0.1", self.port)) {
                Ok(stream) => break stream,
                Err(error) => assert!(started.elapsed() < Duration::from_secs(20), "{error}"),
            }
            sleep(Duration::from_millis(5));
        };
        stream.write_all(lines.as_bytes()).expect("it is up");
        BufReader::new(stream).lines().take(lines.lines().count()).map(|line| line.expect("text")).collect()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The first five keys are in a checkpoint, and the others in the journal after it.
#[test]
fn data_of_version_1_opens() {
    let data = std::env::temp_dir().join(format!("althing-data-{}", std::process::id()));
    fs::create_dir(&data).expect("it is new");
    for file in fs::read_dir("tests/data/version-1").expect("it is there") {
        let file = file.expect("it can be read");
        fs::copy(file.path(), data.join(file.file_name())).expect("there is room");
    }
    let server = Server::start(&data);
    assert_eq!(server.ask("EXISTS a b c d e f g\nINCR a\nINCR g\n"), [":7", ":2", ":8"]);
    drop(server);
    fs::remove_dir_all(&data).expect("it is there");
}

#[test]
fn a_backup_of_version_1_is_restored() {
    let data = tempfile::tempdir().expect("there is room");
    let server = Server::start(data.path());
    assert_eq!(server.ask("EXISTS a b bytes\n"), [":0"]);
    let address = format!("127.0.0.1:{}", server.port);
    let restore = ["restore", "tests/data/backup-1", "--server", &address];
    let output = Command::new(env!("CARGO_BIN_EXE_kv")).args(restore).output().expect("it can be started");
    assert!(output.status.success(), "{output:?}");
    let mut stream = TcpStream::connect(("127.0.0.1", server.port)).expect("it is up");
    let mut reply = Vec::new();
    stream
        .write_all(b"MGET a b bytes\nQUIT\n")
        .and_then(|()| stream.read_to_end(&mut reply))
        .expect("it answers");
    assert_eq!(reply, b"*3\r\n$1\r\n2\r\n$3\r\ntwo\r\n$7\r\nline\r\n\xff\r\n+OK\r\n");
}

#[test]
fn a_recording_of_version_1_is_audited() {
    let audited = kv::audit::audit(["tests/data/recording-1.jsonl"]).expect("it conforms");
    assert_eq!((audited.starts, audited.steps), (1, 9));
}

/// Run this before a release that changes what is on disk, with a new folder, and add a test for it.
#[test]
#[ignore = "writes data for tests of later versions"]
fn write_data() {
    let data = Path::new("tests/data/version-1");
    assert!(!data.exists(), "released data never changes: choose a new folder");
    let server = Server::start(data);
    server.ask("SET a 1\nSET b 2\nSET c 3\nSET d 4\nSET e 5\nSET x 1\nDEL x\n");
    drop(server);
    let opened = Journal::<Disk<Table>>::open(data, "kv on servers 0, n0, version 1").expect("it is new");
    let (state, mut journal) = (opened.state, opened.journal);
    journal.checkpoint(state).and_then(|checkpoint| checkpoint.write()).expect("there is room");
    drop(journal);
    Server::start(data).ask("SET f 6\nSET g 7\n");
}
