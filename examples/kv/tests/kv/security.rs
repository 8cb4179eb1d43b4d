//! Three servers with certificates and a password, and those who must not get in.

use std::fs;
use std::io::ErrorKind;
use std::path::MAIN_SEPARATOR;
use std::process::Output;
use std::time::Duration;

use althing_test_support::is_large;
use kv::client::Connection;
use kv::command::Reply;
use kv::security::Security;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep, timeout};

use crate::process::{self, Folder, LIMIT, Port, Process};
use crate::servers::{Client, Cluster};
use crate::simulated;

fn kv(arguments: &[&str]) -> Output {
    process::kv().args(arguments).output().expect("the command can be started")
}

fn stderr(output: &Output) -> String {
    assert!(!output.status.success(), "it must fail");
    String::from_utf8_lossy(&output.stderr).trim().to_string()
}

/// Asks a server as somebody who has the certificates and the password. Repeats the request until it gets no error.
async fn ask(cluster: &Cluster, id: usize, request: &str) -> Reply {
    let file = |name| Some(cluster.folder.path(name).into());
    let security = Security { certificates: file("certificates"), password_file: file("password") };
    let answer = async {
        loop {
            if let Ok(mut connection) = security.connect(&cluster.address(id).to_string()).await
                && let Ok(reply) = connection.ask(request).await
                && !matches!(reply, Reply::Error(_))
            {
                return reply;
            }
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(LIMIT, answer).await.expect("it does not answer")
}

#[tokio::test]
async fn only_those_with_certificates_and_the_password_get_in() {
    let mut cluster = Cluster::stopped(3);
    let [certificates, password, guess] =
        ["certificates", "password", "guess"].map(|name| cluster.folder.path(name));
    let secure = ["--certificates", &certificates, "--password-file", &password];
    let certify = |servers| kv(&["certificates", &certificates, "--servers", servers]);
    fs::write(&password, "correct horse\n").expect("the file can be written");
    assert!(certify("0,1,2").status.success());
    (0..3).for_each(|id| cluster.spawn(id, &secure));
    assert_eq!(ask(&cluster, 0, "SET a 1").await, Reply::ok());
    assert_eq!(ask(&cluster, 1, "GET a").await, Reply::Text("1".into()));

    let address = cluster.address(0).to_string();
    let status = ["status", "--server", &address, "--certificates", &certificates];
    let with_password = kv(&[&status[..], &["--password-file", &password]].concat());
    assert!(String::from_utf8_lossy(&with_password.stdout).contains("connected to"), "{with_password:?}");
    assert!(stderr(&kv(&status)).contains("set --password-file"));
    fs::write(&guess, "correct").expect("the file can be written");
    assert!(stderr(&kv(&[&status[..], &["--password-file", &guess]].concat())).contains("WRONGPASS"));
    let mut plain = Connection::open(&address).await.expect("the port is open");
    assert!(plain.ask("GET a").await.is_err(), "it answers without encryption");
    assert!(stderr(&kv(&status[..3])).contains("--certificates"));

    // A certificate is renewed while the others serve.
    assert!(stderr(&certify("2")).contains("node-2.pem exists"));
    for file in ["node-2.pem", "node-2.key"] {
        fs::remove_file(format!("{certificates}/{file}")).expect("it exists");
    }
    assert!(certify("2").status.success());
    cluster.kill(2);
    cluster.spawn(2, &secure);
    assert_eq!(ask(&cluster, 2, "SET b 2").await, Reply::ok());
    assert_eq!(ask(&cluster, 2, "EXISTS a b").await, Reply::Integer(2));
}

#[test]
fn other_machines_need_certificates_and_a_password() {
    let folder = Folder::create();
    let [data, nowhere] = ["data", "nowhere"].map(|name| folder.path(name));
    let refused = |arguments: &[&str]| stderr(&kv(&[&["--data", &data], arguments].concat()));
    for missing in [&["--listen", "0.0.0.0:0"][..], &["--listen", "0.0.0.0:0", "--certificates", &nowhere]] {
        let error = refused(missing);
        assert!(error.contains("set --certificates and --password-file, or --insecure"), "{error}");
    }
    let error = refused(&["--listen", "127.0.0.1:0", "--certificates", &nowhere]);
    assert!(error.contains(&format!("{nowhere}{MAIN_SEPARATOR}node-0.pem")), "{error}");
}

/// Others need its place.
#[tokio::test(start_paused = true)]
async fn a_client_that_never_gives_the_password_has_to_leave() {
    let folder = Folder::create();
    let password = folder.path("password");
    fs::write(&password, "secret").expect("there is room");
    let security = Security { certificates: None, password_file: Some(password.into()) };
    let mut cluster = simulated::Cluster::new(1);
    cluster.start(0).await;
    let [mut silent, mut known] = [(); 2].map(|()| cluster.connect(0, &security));
    let connected = Instant::now();
    let mut reply = [0; 5];
    known.write_all(b"AUTH secret\r\n").await.expect("it listens");
    known.read_exact(&mut reply).await.expect("it answers");
    let closed = timeout(LIMIT, silent.read(&mut reply)).await.expect("the server closes the connection");
    assert_eq!((closed.ok(), connected.elapsed().as_secs()), (Some(0), 10));

    cluster.start(1).await;
    cluster.start(2).await;
    known.write_all(b"GET a\r\n").await.expect("it may stay");
    known.read_exact(&mut reply).await.expect("it may stay");
    assert_eq!(&reply, b"$-1\r\n");
    if is_large() {
        a_silent_client_has_to_leave_a_process(&folder);
    }
}

/// The same in ten real seconds.
fn a_silent_client_has_to_leave_a_process(folder: &Folder) {
    let port = Port::reserve();
    let mut command = process::kv();
    command.args(["--listen", &port.address.to_string(), "--data", &folder.path("data")]);
    let _server = Process::start(command.args(["--password-file", &folder.path("password")]), &folder.log(0));
    let [mut silent, mut known] = [(); 2].map(|()| Client::connect_when_up(port.address));
    assert_eq!(known.ask("AUTH secret").expect("it answers"), "+OK");
    assert_eq!(silent.receive().map_err(|error| error.kind()), Err(ErrorKind::UnexpectedEof));
    assert_eq!(known.ask("GET a").expect("it may stay"), "$-1");
}
