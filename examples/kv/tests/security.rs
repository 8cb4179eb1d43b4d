//! Three servers with certificates and a password, and those who must not get in.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use kv::client::Connection;
use kv::command::Reply;
use kv::security::Security;
use tokio::time::timeout;

/// How long anything may take. It only ends tests that would hang.
const LIMIT: Duration = Duration::from_secs(30);

fn kv(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_kv")).args(arguments).output().expect("the command can be started")
}

fn stderr(output: &Output) -> String {
    assert!(!output.status.success(), "it must fail");
    String::from_utf8_lossy(&output.stderr).trim().to_string()
}

struct Cluster {
    folder: PathBuf,
    /// Where clients connect, and where servers do.
    addresses: [(String, String); 3],
    servers: Vec<Child>,
}

impl Cluster {
    fn new() -> Self {
        let free = [(); 6].map(|()| TcpListener::bind("127.0.0.1:0").expect("a port is free"));
        let [a, b, c, d, e, f] = free.map(|listener| listener.local_addr().expect("it is bound").to_string());
        let folder = std::env::temp_dir().join(format!("althing-kv-security-{}", std::process::id()));
        fs::create_dir_all(&folder).expect("the folder can be created");
        fs::write(folder.join("password"), "correct horse\n").expect("the file can be written");
        Self { folder, addresses: [(a, b), (c, d), (e, f)], servers: Vec::new() }
    }

    fn path(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }

    /// Creates certificates for these servers.
    fn certify(&self, servers: &str) -> Output {
        kv(&["certificates", &self.path("certificates"), "--servers", servers])
    }

    fn start(&mut self, id: usize) {
        let peers = self.addresses.iter().enumerate().map(|(id, (_, address))| format!("{id}={address}"));
        let server = Command::new(env!("CARGO_BIN_EXE_kv"))
            .args(["--id", &id.to_string(), "--data", &self.path(&format!("data-{id}"))])
            .args(["--listen", &self.addresses[id].0, "--peer-listen", &self.addresses[id].1])
            .args(["--peers", &peers.collect::<Vec<_>>().join(","), "--election-timeout", "100ms"])
            .args(["--certificates", &self.path("certificates"), "--password-file", &self.path("password")])
            .stderr(Stdio::null())
            .spawn();
        self.servers.insert(id, server.expect("the server can be started"));
    }

    fn kill(&mut self, id: usize) {
        let mut server = self.servers.remove(id);
        server.kill().expect("it can be killed");
        server.wait().expect("it has ended");
    }

    /// Asks a server as somebody who has the certificates and the password, as soon as it can answer.
    async fn ask(&self, id: usize, request: &str) -> Reply {
        let (certificates, password_file) = (self.folder.join("certificates"), self.folder.join("password"));
        let security = Security { certificates: Some(certificates), password_file: Some(password_file) };
        let answer = async {
            loop {
                if let Ok(mut connection) = security.connect(&self.addresses[id].0).await
                    && let Ok(reply) = connection.ask(request).await
                    && !matches!(reply, Reply::Error(_))
                {
                    return reply;
                }
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(LIMIT, answer).await.expect("it does not answer")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (0..self.servers.len()).for_each(|_| self.kill(0));
        let _ = fs::remove_dir_all(&self.folder);
    }
}

#[tokio::test]
async fn only_those_with_certificates_and_the_password_get_in() {
    let mut cluster = Cluster::new();
    assert!(cluster.certify("0,1,2").status.success());
    (0..3).for_each(|id| cluster.start(id));
    assert_eq!(cluster.ask(0, "SET a 1").await, Reply::ok());
    assert_eq!(cluster.ask(1, "GET a").await, Reply::Text("1".into()));

    let (address, certificates) = (cluster.addresses[0].0.clone(), cluster.path("certificates"));
    let status = ["status", "--server", &address, "--certificates", &certificates];
    let password = cluster.path("password");
    let with_password = kv(&[&status[..], &["--password-file", &password]].concat());
    assert!(String::from_utf8_lossy(&with_password.stdout).contains("connected to"), "{with_password:?}");
    assert!(stderr(&kv(&status)).contains("set --password-file"));
    fs::write(cluster.folder.join("guess"), "correct").expect("the file can be written");
    let guess = kv(&[&status[..], &["--password-file", &cluster.path("guess")]].concat());
    assert!(stderr(&guess).contains("WRONGPASS"));
    let mut plain = Connection::open(&address).await.expect("the port is open");
    assert!(plain.ask("GET a").await.is_err(), "it answers without encryption");
    assert!(stderr(&kv(&status[..3])).contains("--certificates"));

    // A certificate is renewed while the others serve.
    assert!(stderr(&cluster.certify("2")).contains("node-2.pem exists"));
    for file in ["node-2.pem", "node-2.key"] {
        fs::remove_file(cluster.folder.join("certificates").join(file)).expect("it exists");
    }
    assert!(cluster.certify("2").status.success());
    cluster.kill(2);
    cluster.start(2);
    assert_eq!(cluster.ask(2, "INCR a").await, Reply::Integer(2));
}

#[test]
fn other_machines_need_certificates_and_a_password() {
    let refused = |arguments: &[&str]| stderr(&kv(&[&["--data", "/nonexistent"], arguments].concat()));
    for missing in [&["--listen", "0.0.0.0:0"][..], &["--listen", "0.0.0.0:0", "--certificates", "c"]] {
        let error = refused(missing);
        assert!(error.contains("set --certificates and --password-file, or --insecure"), "{error}");
    }
    let error = refused(&["--listen", "127.0.0.1:0", "--certificates", "/nonexistent"]);
    assert!(error.contains(&format!("/nonexistent{}node-0.pem", std::path::MAIN_SEPARATOR)), "{error}");
}

/// Others need its place.
#[test]
fn a_client_that_never_gives_the_password_has_to_leave() {
    let folder = std::env::temp_dir().join(format!("althing-silent-{}", std::process::id()));
    fs::create_dir(&folder).expect("it is new");
    let password = folder.join("password");
    fs::write(&password, "secret").expect("there is room");
    let address =
        TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a port is free");
    let mut server = Command::new(env!("CARGO_BIN_EXE_kv"))
        .args(["--listen", &address.to_string()])
        .arg("--data")
        .arg(folder.join("data"))
        .arg("--password-file")
        .arg(&password)
        .stderr(Stdio::null())
        .spawn()
        .expect("it can be started");
    let connect = || {
        let started = Instant::now();
        loop {
            match TcpStream::connect(address) {
                Ok(stream) => return stream,
                Err(error) => assert!(started.elapsed() < LIMIT, "{error}"),
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    };
    let (mut silent, mut known) = (connect(), connect());
    silent.set_read_timeout(Some(LIMIT)).expect("it is not zero");
    let mut reply = [0; 5];
    known.write_all(b"AUTH secret\r\n").and_then(|()| known.read_exact(&mut reply)).expect("it answers");
    assert_eq!(silent.read(&mut reply).expect("the server closes the connection"), 0);
    known.write_all(b"GET a\r\n").and_then(|()| known.read_exact(&mut reply)).expect("it may stay");
    server.kill().and_then(|()| server.wait()).expect("it was up");
    fs::remove_dir_all(&folder).expect("it is there");
}
