//! Each version opens the data of earlier ones. `tests/data` has a folder for each version.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;

use althing::replicated::Disk;
use althing_host::journal::Journal;
use kv::store::Table;

use crate::process::{Folder, Port, Process, ask_until, kv};
use crate::servers::Client;

struct Server {
    _process: Process,
    port: Port,
    _logs: Folder,
}

impl Server {
    /// Starts a cluster of one, and waits until it serves. It never loses its place as the leader.
    fn start(data: &Path) -> Self {
        let port = Port::reserve();
        let logs = Folder::create();
        let mut command = kv();
        command.args(["--listen", &port.address.to_string()]).arg("--data").arg(data);
        let server = Self { _process: Process::start(&mut command, &logs.log(0)), port, _logs: logs };
        ask_until(|| server.ask("EXISTS a\n").remove(0), |reply| reply.starts_with(':'));
        server
    }

    /// Sends lines, and returns as many replies.
    fn ask(&self, lines: &str) -> Vec<String> {
        Client::connect_when_up(self.port.address).ask_all(lines).expect("it answers")
    }
}

fn copy_of(fixture: &str) -> tempfile::TempDir {
    let data = tempfile::tempdir().expect("there is room");
    for file in fs::read_dir(fixture).expect("it is there") {
        let file = file.expect("it can be read");
        fs::copy(file.path(), data.path().join(file.file_name())).expect("there is room");
    }
    data
}

/// The transaction has set `a` to 1, incremented `b`, and deleted `c`.
#[test]
fn data_of_version_1_opens_with_a_transaction() {
    let data = copy_of("tests/data/version-1-transaction");
    let server = Server::start(data.path());
    assert_eq!(server.ask("INCR a\nINCR b\nEXISTS c\n"), [":2", ":2", ":0"]);
}

/// The first five keys are in a checkpoint, and the others in the journal after it.
#[test]
fn data_of_version_1_opens() {
    let data = copy_of("tests/data/version-1");
    let server = Server::start(data.path());
    assert_eq!(server.ask("EXISTS a b c d e f g\nINCR a\nINCR g\n"), [":7", ":2", ":8"]);
}

#[test]
fn a_backup_of_version_1_is_restored() {
    let data = tempfile::tempdir().expect("there is room");
    let server = Server::start(data.path());
    assert_eq!(server.ask("EXISTS a b bytes\n"), [":0"]);
    let address = server.port.address.to_string();
    let restore = ["restore", "tests/data/backup-1", "--server", &address];
    let output = kv().args(restore).output().expect("it can be started");
    assert!(output.status.success(), "{output:?}");
    let mut stream = TcpStream::connect(server.port.address).expect("it is up");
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
