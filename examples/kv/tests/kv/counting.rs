//! Clients that count while something happens to their servers.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use althing_test_support::sized;

use crate::process::eventually;
use crate::servers::{Client, Cluster};

const CLIENTS: usize = 6;

/// Servers give each other 100 ms for their last answers. Where no client waits this long, nothing has stalled enough to
/// excuse an error or an election.
const STALL: Duration = Duration::from_millis(80);

/// What became of the requests of a client that counts.
#[derive(Clone, Debug)]
pub struct Count {
    key: String,
    pub server: SocketAddr,
    /// How many requests were acknowledged.
    acknowledged: u64,
    /// The latest number that was acknowledged.
    latest: u64,
    /// How many requests may have been carried out.
    asked: u64,
    /// The longest time between two replies.
    pub longest: Duration,
    /// Replies that were errors, and lost connections.
    pub errors: Vec<String>,
}

/// Lets six clients count while something happens. Each gets answers before, and also after unless its server is down.
pub fn count_while(servers: &[SocketAddr], happen: impl FnOnce()) -> Vec<Count> {
    let clients: Vec<_> = servers.iter().cycle().take(CLIENTS).map(|server| Counter::new(*server)).collect();
    let stop = AtomicBool::new(false);
    thread::scope(|scope| {
        let _stop = StopOnDrop(&stop);
        for client in &clients {
            scope.spawn(|| client.run(&stop));
        }
        wait_for_answers(&clients, sized(3, 10));
        // Only what happens from now on matters, and not the first election.
        for client in &clients {
            client.with(|count| (count.longest, count.errors) = (Duration::ZERO, Vec::new()));
        }
        happen();
        let_clients_count();
        let is_served = |client: &&Counter| Client::connect(client.with(|count| count.server)).is_ok();
        wait_for_answers(clients.iter().filter(is_served), 2);
    });
    clients.iter().map(|client| client.with(|count| count.clone())).collect()
}

/// Adds load. No verdict depends on how much the clients get done.
pub fn let_clients_count() {
    sleep(Duration::from_millis(sized(20, 200)));
}

fn wait_for_answers<'a>(clients: impl IntoIterator<Item = &'a Counter>, more: u64) {
    let goal = |client: &'a Counter| (client, client.with(|count| count.acknowledged) + more);
    for (client, goal) in clients.into_iter().map(goal).collect::<Vec<_>>() {
        eventually(|| {
            client.with(|count| if count.acknowledged >= goal { Ok(()) } else { Err(format!("{count:?}")) })
        });
    }
}

/// Like [`count_while`] with the clients of the two other servers, and they must get no error. If a stall explains an
/// error, this tries again. `choose` picks the server, and `restore` prepares the next attempt.
pub fn count_without_errors(
    cluster: &mut Cluster,
    choose: impl Fn(&Cluster) -> usize,
    happen: impl Fn(&mut Cluster, usize),
    restore: impl Fn(&mut Cluster, usize),
) -> Vec<Count> {
    eventually(|| {
        let id = choose(cluster);
        let others = [1, 2].map(|more| cluster.address((id + more) % 3));
        let counts = count_while(&others, || happen(cluster, id));
        restore(cluster, id);
        if counts.iter().all(|count| count.errors.is_empty()) {
            return Ok(counts);
        }
        assert!(has_stalled(&counts), "{counts:?}");
        Err(format!("every attempt has errors: {counts:?}"))
    })
}

pub fn has_stalled(counts: &[Count]) -> bool {
    counts.iter().any(|count| count.longest >= STALL)
}

pub fn assert_nothing_is_lost(cluster: &Cluster, server: usize, counts: &[Count]) {
    for count in counts {
        let sum: u64 = cluster.insist(server, &format!("GET {}", count.key)).parse().expect("it is a number");
        assert!(count.latest >= sized(3, 10), "{count:?}");
        assert!((count.latest..=count.asked).contains(&sum), "{sum}, {count:?}");
    }
}

/// Ends the clients, also if the test fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// A client with a key that was never used.
struct Counter(Mutex<Count>);

impl Counter {
    fn new(server: SocketAddr) -> Self {
        static KEYS: AtomicUsize = AtomicUsize::new(0);
        Self(Mutex::new(Count {
            key: format!("counter{}", KEYS.fetch_add(1, Ordering::Relaxed)),
            server,
            acknowledged: 0,
            latest: 0,
            asked: 0,
            longest: Duration::ZERO,
            errors: Vec::new(),
        }))
    }

    fn with<T>(&self, work: impl FnOnce(&mut Count) -> T) -> T {
        work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Counts with `INCR` until it is told to stop. Only a large run asks as fast as it can.
    fn run(&self, stop: &AtomicBool) {
        let (server, request) = self.with(|count| (count.server, format!("INCR {}", count.key)));
        let mut client = None;
        let mut replied = Instant::now();
        while !stop.load(Ordering::Relaxed) {
            let Some(connected) = &mut client else {
                client = Client::connect(server).ok();
                sleep(Duration::from_millis(sized(10, 1)));
                continue;
            };
            let reply = connected.ask(&request);
            if reply.is_err() {
                client = None;
            }
            let before = std::mem::replace(&mut replied, Instant::now());
            self.with(|count| count.hear(reply, replied - before));
            sleep(Duration::from_millis(sized(25, 0)));
        }
    }
}

impl Count {
    fn hear(&mut self, reply: std::io::Result<String>, wait: Duration) {
        self.asked += 1;
        self.longest = self.longest.max(wait);
        match reply {
            Ok(reply) if reply.starts_with(':') => {
                let sum = reply[1..].parse().expect("it is a number");
                assert!(self.latest < sum && sum <= self.asked, "{sum} after {self:?}");
                self.latest = sum;
                self.acknowledged += 1;
            }
            Ok(error) => {
                assert!(error.starts_with("-UNAVAILABLE"), "{error}");
                self.asked -= u64::from(error.contains("nothing was done"));
                self.errors.push(error);
            }
            Err(error) => self.errors.push(error.to_string()),
        }
    }
}
