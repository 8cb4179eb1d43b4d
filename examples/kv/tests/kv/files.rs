//! A server that may open few files, or cannot write its log.

use std::fs;
use std::io::{self, Read};
use std::net::TcpStream;

use crate::process::{LIMIT, eventually};
use crate::servers::{Client, Cluster};

/// More than the 256 open files that macOS allows by default.
const CLIENTS: usize = 260;

/// Starts only server 0 of a cluster.
fn start_after(prelude: &str) -> Cluster {
    // The tests of this process hold the other end of each connection.
    rlimit::increase_nofile_limit(4_096).expect("the limit can be raised");
    let mut cluster = Cluster::stopped(3);
    cluster.spawn_after(0, prelude);
    cluster
}

/// Connects many clients, and returns those that are served.
fn crowd(cluster: &Cluster) -> Vec<Client> {
    let mut served = Vec::new();
    for _ in 0..CLIENTS {
        let mut client = Client::connect_when_up(cluster.address(0));
        match client.ask("PING").expect("it answers").as_str() {
            "+PONG" => served.push(client),
            refusal => assert_eq!(refusal, "-ERR max number of clients reached"),
        }
    }
    served
}

/// To meet a new peer, server 0 needs two connections and a new file in its folder. Without it, the cluster does not begin.
fn assert_meets_a_peer(cluster: &mut Cluster, client: &mut Client) {
    cluster.start_all(1..3);
    eventually(|| match client.ask("SET key value").expect("it answers") {
        reply if reply == "+OK" => Ok(()),
        reply => Err(reply),
    });
}

#[test]
fn a_server_raises_its_limit_on_open_files() {
    let mut cluster = start_after("ulimit -Sn 256");
    let mut clients = crowd(&cluster);
    assert_eq!(clients.len(), CLIENTS);
    assert_meets_a_peer(&mut cluster, &mut clients[0]);
}

#[test]
fn under_a_hard_limit_clients_leave_files_for_the_journal_and_the_peers() {
    let mut cluster = start_after("ulimit -n 256");
    let mut clients = crowd(&cluster);
    assert_eq!(clients.len(), 132);
    assert_meets_a_peer(&mut cluster, &mut clients[0]);

    let log = fs::read_to_string(cluster.folder.log(0)).expect("it is text");
    assert!(log.contains("only 256 files, so it serves at most 132 clients"), "{log}");
}

#[test]
fn each_of_many_surplus_clients_gets_the_error() -> io::Result<()> {
    let mut cluster = start_after("ulimit -n 256");
    let mut clients = crowd(&cluster);
    assert_meets_a_peer(&mut cluster, &mut clients[0]);

    // None hangs up before all have connected, so the server refuses as many at once as it can.
    let surplus = (0..100).map(|_| TcpStream::connect(cluster.address(0)));
    for mut connection in surplus.collect::<io::Result<Vec<_>>>()? {
        connection.set_read_timeout(Some(LIMIT))?;
        assert_eq!(io::read_to_string(&mut connection)?, "-ERR max number of clients reached\r\n");
    }
    Ok(())
}

#[test]
fn monitoring_leaves_files_for_the_journal() -> io::Result<()> {
    let cluster = start_after("ulimit -n 128");
    assert_eq!(cluster.ask(0, "PING"), "+PONG");

    // These would fit if the server kept no files in reserve.
    let connections = (0..100).map(|_| TcpStream::connect(cluster.ports[0].http.address));
    let mut connections = connections.collect::<io::Result<Vec<_>>>()?;

    let last = connections.last_mut().expect("there are connections");
    last.set_read_timeout(Some(LIMIT))?;
    assert_eq!(last.read(&mut [0])?, 0);
    Ok(())
}

/// Each write to `/dev/full` fails, as on a full disk.
#[test]
#[cfg(target_os = "linux")]
fn a_server_goes_on_without_its_log() {
    let mut cluster = start_after("exec >/dev/full 2>&1");
    let mut client = Client::connect_when_up(cluster.address(0));
    assert_meets_a_peer(&mut cluster, &mut client);
    cluster.terminate(0);
}
