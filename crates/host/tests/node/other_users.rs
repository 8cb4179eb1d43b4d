//! Another user of the computer may watch a service, but not operate it.

use althing_host::monitoring::Measured;
use althing_host::network::simulated::Wires;
use althing_host::operator::http;
use tokio::net::TcpListener;

use super::operator::start;
use crate::support::other_user::{exchange, is_root};
use crate::support::process::is_alone;

#[tokio::test]
async fn another_user_operates_a_service_only_if_it_serves_all_users() {
    // Only one test of a process can begin to measure.
    if !is_root() || !is_alone() {
        return;
    }
    let (replica, operator) = start(&Wires::new(1), (0, 1), 1).await;
    replica.ask(1).await.expect("it leads");
    let measured = Measured::begin().expect("the test is alone");

    let private = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let shared = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let addresses = [&private, &shared].map(|listener| listener.local_addr().expect("it is bound"));
    tokio::spawn(http::serve(private, operator.clone(), measured.clone()));
    tokio::spawn(http::serve_to_all_users(shared, operator, measured));

    for (route, body, statuses) in [
        ("GET /health", "", ["200", "200"]),
        ("GET /metrics", "", ["200", "200"]),
        ("GET /v1/members", "", ["403", "200"]),
        ("GET /v1/backup", "", ["403", "200"]),
        // The cluster itself refuses to remove its last voter.
        ("POST /v1/members", r#"{"remove":0}"#, ["403", "409"]),
    ] {
        let headers = format!(r"Host: localhost\r\nConnection: close\r\nContent-Length: {}", body.len());
        let request = format!(r"{route} HTTP/1.1\r\n{headers}\r\n\r\n{body}");

        for (address, status) in addresses.into_iter().zip(statuses) {
            let answer = exchange(address, &request).await;
            assert_eq!(answer.split(' ').nth(1), Some(status), "{route}: {answer}");
            assert_eq!(answer.contains("Run the command as that user"), status == "403", "{route}: {answer}");
        }
    }
}
