//! When the host reads back the whole state to test its encoding: early enough for a first test, but not for each vote.

use std::cell::Cell;

use althing::Durable;
use althing::replicated::Replicated;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_host::node::Node;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Deserializer, Serialize};
use tokio::time::sleep;

use super::simulated::{ELECTION_TIMEOUT, start_among};
use super::store::{Readable, Store};

type Replica = Node<Replicated<Store<Texts>>>;

/// A write that gives a skipped field a value, so that the state no longer reads back.
const POISON: &str = "!";

thread_local! {
    /// How often the servers of this test have decoded a state that is not empty.
    static READ_BACKS: Cell<u32> = const { Cell::new(0) };
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Texts {
    #[serde(deserialize_with = "count_read_back")]
    writes: u64,
    #[serde(skip)]
    is_poisoned: bool,
}

fn count_read_back<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let writes = u64::deserialize(deserializer)?;
    READ_BACKS.set(READ_BACKS.get() + u32::from(writes > 0));
    Ok(writes)
}

impl Durable for Texts {
    type Write = String;

    fn apply(&mut self, text: &String) {
        self.writes += 1;
        self.is_poisoned |= text.starts_with(POISON);
    }
}

impl Readable for Texts {
    fn read(&self) -> u64 {
        self.writes
    }
}

#[tokio::test(start_paused = true)]
async fn a_restarted_cluster_reads_a_large_state_back_only_before_its_election() {
    for seed in 0..sized(10, 200) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let bytes = if seed == 0 { 255 << 10 } else { random.random_range(32 << 10..255 << 10) };
        let disks = [(); 3].map(|()| Disk::default());
        let servers = start(&disks, seed).await;
        servers[0].ask(Some("x".repeat(bytes))).await.expect("the state reads back");
        sleep(ELECTION_TIMEOUT).await;
        stop(servers).await;

        let servers = start(&disks, seed).await;
        READ_BACKS.set(0); // A start decodes made-up states, to describe their type.
        sleep(ELECTION_TIMEOUT / 2).await;
        let before_election = READ_BACKS.replace(0);

        // Small writes must not hold up the new leader's heartbeats, either.
        for _ in 0..10 {
            servers[0].ask(Some("x".into())).await.expect("the state reads back");
        }
        assert_eq!(READ_BACKS.get(), 0, "seed {seed}");
        assert_eq!(before_election, 3, "seed {seed}");
        stop(servers).await;
    }
}

/// The writes are small, or all of a similar size.
#[tokio::test(start_paused = true)]
async fn a_first_test_is_told_at_the_write_that_does_not_read_back() {
    for seed in 0..sized(40, 1_000) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let sizes = if random.random() { 0..500 } else { 8_000..16_000 };
        let server = start(&[Disk::default()], seed).await.remove(0);
        for _ in 0..random.random_range(0..=12) {
            let text = "x".repeat(random.random_range(sizes.clone()));
            server.ask(Some(text)).await.expect("the state reads back");
        }

        let text = POISON.repeat(1 + random.random_range(sizes));
        assert!(server.ask(Some(text)).await.is_err(), "seed {seed}");
        assert_names_the_cause(&server).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_small_write_to_a_large_journal_is_tested_after_more_writes_or_a_restart() {
    for restarts in [false, true] {
        let disks = [Disk::default()];
        let mut servers = start(&disks, 0).await;
        servers[0].ask(Some("x".repeat(100_000))).await.expect("the state reads back");
        servers[0].ask(Some(POISON.into())).await.expect("the journal has hardly grown");

        if restarts {
            stop(servers).await;
            servers = start(&disks, 0).await;
        }
        let request = if restarts { None } else { Some("x".repeat(4_000)) };
        assert!(servers[0].ask(request).await.is_err());
        assert_names_the_cause(&servers[0]).await;
    }
}

async fn start(disks: &[Disk], seed: u64) -> Vec<Replica> {
    let wires = Wires::new(seed);
    let mut servers = Vec::new();
    for (id, disk) in (0..).zip(disks) {
        servers.push(start_among(disks.len() as u8, id, disk.clone(), &wires).await.0);
    }
    servers
}

async fn stop(servers: Vec<Replica>) {
    for server in servers {
        server.shutdown().await.expect("nothing has failed");
    }
}

async fn assert_names_the_cause(server: &Replica) {
    let error = server.ended().await.expect_err("the state does not read back");
    assert!(error.to_string().contains("attribute of serde"), "{error}");
}
