//! A caller whose user the server cannot tell is a stranger.

use std::io::{Read, Write};
use std::process::Command;

use crate::common::{LIMIT, Server};

/// In a private namespace, an empty folder hides `/proc/net` from the server.
const PRIVATE: [&str; 4] = ["--map-root-user", "--mount", "sh", "-c"];
const HIDE: &str = "mount -n -t tmpfs none /proc/$$/net";

/// The server's question over netlink names no interface, so it does not find a socket that is bound to one.
fn get_unseen(server: &Server, path: &str) -> String {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().expect("it starts");
    let socket = tokio::net::TcpSocket::new_v4().expect("there is a socket");
    socket.bind_device(Some(b"lo")).expect("there is a loopback interface");
    let connect = async { socket.connect(server.address).await?.into_std() };
    let mut stream = runtime.block_on(connect).expect("it listens");
    stream.set_nonblocking(false).expect("it is open");
    stream.set_read_timeout(Some(LIMIT)).expect("it is not zero");

    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("it reads");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("it answers");
    answer
}

#[test]
fn an_unknown_user_gets_the_health_and_advice() {
    let probe = Command::new("unshare").args(PRIVATE).arg(HIDE).output();
    if !probe.is_ok_and(|probe| probe.status.success()) {
        return eprintln!("skipped: this needs user namespaces");
    }
    let mut blind = Command::new("unshare");
    blind.args(PRIVATE).args([&format!(r#"{HIDE} && exec "$0" "$@""#), env!("CARGO_BIN_EXE_althing-market")]);
    let server = Server::start_with(blind);
    server.wait_until_healthy();

    for path in ["/health", "/metrics"] {
        let answer = get_unseen(&server, path);
        assert!(answer.starts_with("HTTP/1.1 200"), "{path}: {answer}");
    }
    for path in ["/v1/tasks", "/v1/backup", "/mcp"] {
        let answer = get_unseen(&server, path);
        assert!(answer.starts_with("HTTP/1.1 403"), "{path}: {answer}");
        assert!(answer.contains("cannot tell which user") && answer.contains("--tokens"), "{path}: {answer}");
    }

    // With `/proc/net`, the server finds the same caller.
    server.restart();
    assert!(get_unseen(&server, "/v1/tasks").starts_with("HTTP/1.1 200"));
}
