//! Elected managers and preferred leaders, on simulated computers.

use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use althing_host::election::Election;
use althing_host::jobs::{Contractor, Manager};
use althing_host::network::simulated::Wires;
use althing_host::{Error, Timing};
use althing_test_support::sized;
use futures::future::try_join_all;
use tokio::time::{Instant, sleep, timeout};

use super::address;
use super::computers::{A_WHILE, Computer, NAMES};
use crate::support::Log;

const LEASE: Duration = Duration::from_secs(1);
const ENDLESS: &str = "endless";

type Jobs = Manager<String, String>;

/// Three managers, and a fourth computer for a contractor.
struct Cluster {
    computers: [Computer; 4],
    managers: Vec<Jobs>,
    /// How often work on the job [`ENDLESS`] has begun.
    starts: Arc<AtomicU32>,
}

impl Cluster {
    async fn start(seed: u64, priorities: [u8; 3]) -> Result<Self, Error> {
        let wires = Wires::new(seed);
        let computers = [0, 1, 2, 3].map(|number| {
            let mut computer = Computer::new(&wires, number);
            computer.seed = 4 * seed + u64::from(number);
            computer
        });

        let mut managers = Vec::new();
        for (id, priority) in (0..).zip(priorities) {
            let computer = &computers[usize::from(id)];
            computer.take_name(id);
            let mut setup = computer.setup(id, 0);
            setup.priority = priority;
            managers.push(Jobs::join(setup, NAMES, Timing::default()).await?);
        }
        Ok(Self { computers, managers, starts: Arc::default() })
    }

    /// A job's result is its task.
    fn add_contractor(&self, managers: &[&str]) {
        let starts = self.starts.clone();
        let work = move |task: String, _| {
            starts.fetch_add((task == ENDLESS).into(), Ordering::Relaxed);
            async move { if task == ENDLESS { std::future::pending().await } else { task } }
        };
        let contractor = Contractor::join_any("orchestrator", managers).simulated(self.computers[3].clone());
        tokio::spawn(contractor.capacity(8).run(|_| Some(1), work));
    }

    fn shape(&self, delay: Duration, bytes_per_second: u64) {
        let rate = NonZeroU64::new(bytes_per_second).expect("it is positive");
        let addresses = self.computers.each_ref().map(|computer| address(computer.number).ip());
        for from in addresses {
            for to in addresses {
                self.computers[0].wires.shape(from, to, delay, rate);
            }
        }
    }

    fn cut(&self, one: usize, other: usize) {
        let [one, other] = [one, other].map(|number| address(self.computers[number].number).ip());
        self.computers[0].wires.cut(one, other);
        self.computers[0].wires.cut(other, one);
    }

    async fn leader(&self) -> Result<usize, Error> {
        self.managers[0].counts().await?;
        Ok(self.managers[0].leader().await?.expect("a leader has just answered").into())
    }

    async fn run_job(&self, manager: usize, key: &str) -> Result<(), Error> {
        let job = async {
            self.managers[manager].submit(key, &key.into()).await?;
            self.managers[manager].result(key).await
        };
        assert_eq!(timeout(A_WHILE, job).await.expect("the cluster works")?, key);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn each_manager_takes_each_request() -> Result<(), Error> {
    let cluster = Cluster::start(0, [0; 3]).await?;
    for first in 0..3 {
        let [submitter, reader, remover] = [0, 1, 2].map(|offset| &cluster.managers[(first + offset) % 3]);
        submitter.submit("key", &"task".into()).await?;
        reader.submit("key", &"task".into()).await?;
        let conflict = remover.submit("key", &"other".into()).await;
        assert!(conflict.is_err_and(|error| error.to_string().contains("another task")));
        assert_eq!(reader.keys().await?, ["key"]);
        assert_eq!(reader.counts().await?.waiting, 1);

        let removal = async {
            sleep(LEASE).await;
            remover.remove("key").await
        };
        let (result, removed) = tokio::join!(timeout(A_WHILE, reader.result("key")), removal);
        removed?;
        assert!(matches!(result, Ok(Err(Error::UnknownJob(_)))));
    }
    Ok(())
}

/// The leader falls silent, so no connection tells anybody that it is gone.
#[tokio::test(start_paused = true)]
async fn a_failover_restarts_no_running_job() -> Result<(), Error> {
    for seed in 0..sized(6, 300) {
        let cluster = Cluster::start(seed, [0; 3]).await?;
        cluster.shape(LEASE / 100, u64::MAX);
        cluster.add_contractor(&NAMES);
        cluster.managers[0].submit(ENDLESS, &ENDLESS.into()).await?;
        cluster.run_job(1, "before").await?;
        sleep(LEASE + LEASE * (seed % 25) as u32 / 100).await;

        let leader = cluster.leader().await?;
        (0..4).for_each(|other| cluster.cut(leader, other));
        let failed = Instant::now();
        cluster.run_job((leader + 1) % 3, "after").await?;
        assert!(failed.elapsed() < 2 * LEASE, "seed {seed}: {:?}", failed.elapsed());

        sleep(4 * LEASE).await;
        assert_eq!(cluster.starts.load(Ordering::Relaxed), 1, "seed {seed}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn large_results_cost_neither_the_leader_its_place_nor_a_job_its_lease() -> Result<(), Error> {
    let (log, _guard) = Log::start();
    let cluster = Cluster::start(0, [0; 3]).await?;
    cluster.shape(Duration::from_millis(1), 4_000_000);
    cluster.add_contractor(&NAMES);
    cluster.managers[0].submit(ENDLESS, &ENDLESS.into()).await?;

    // A follower asks for all results at once, which take much longer than an election timeout to arrive.
    let follower = &cluster.managers[(cluster.leader().await? + 1) % 3];
    let task = "x".repeat(100_000);
    let keys: Vec<_> = (0..30).map(|number| number.to_string()).collect();
    try_join_all(keys.iter().map(|key| follower.submit(key, &task))).await?;
    follower.result("29").await?;
    let results = try_join_all(keys.iter().map(|key| follower.result(key))).await?;

    assert!(results.iter().all(|result| *result == task));
    assert_eq!(log.text().matches("this manager leads").count(), 1, "{}", log.text());
    assert_eq!(cluster.starts.load(Ordering::Relaxed), 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_contractor_learns_of_the_other_managers() -> Result<(), Error> {
    let cluster = Cluster::start(0, [0; 3]).await?;
    let follower = (cluster.leader().await? + 1) % 3;
    cluster.add_contractor(&[&format!("{follower}={}", NAMES[follower])]);
    cluster.run_job(0, "key").await
}

#[tokio::test(start_paused = true)]
async fn a_contractor_that_reaches_only_followers_says_why_it_is_idle() -> Result<(), Error> {
    let (log, _guard) = Log::start();
    let cluster = Cluster::start(0, [0; 3]).await?;
    cluster.add_contractor(&NAMES);
    sleep(A_WHILE).await;
    assert!(!log.text().contains("is idle"), "{}", log.text());

    cluster.cut(3, cluster.leader().await?);
    sleep(A_WHILE).await;
    assert!(log.text().contains("reaches only managers that do not lead"), "{}", log.text());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn mistakes_in_the_list_or_the_name_are_named() -> Result<(), Error> {
    let cluster = Cluster::start(0, [0; 3]).await?;
    let mistakes: [(&str, &[&str], &str); 4] = [
        ("other", &NAMES, "other"),
        ("orchestrator", &[], "is empty"),
        ("orchestrator", &["0=voter-0:7400", NAMES[1]], "ID=ADDRESS"),
        ("orchestrator", &["1=voter-0:7400", "1=voter-1:7400"], "two managers have the id 1"),
    ];
    for (name, managers, cause) in mistakes {
        let contractor = Contractor::join_any(name, managers).simulated(cluster.computers[3].clone());
        let Err(error) =
            timeout(A_WHILE, contractor.run(|(): &()| None, async |(), _| ())).await.expect("it ends");
        assert!(error.to_string().contains(cause), "{error}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_highest_manager_leads_and_hands_over_to_the_next_without_restarting_a_job() -> Result<(), Error>
{
    for seed in 0..sized(3, 100) {
        let cluster = Cluster::start(seed, [1, 9, 2]).await?;
        cluster.add_contractor(&NAMES);
        cluster.managers[0].submit(ENDLESS, &ENDLESS.into()).await?;
        sleep(3 * LEASE).await;
        assert_eq!(cluster.leader().await?, 1, "seed {seed}");

        cluster.managers[1].shutdown().await?;
        assert_eq!(cluster.leader().await?, 2, "seed {seed}");
        sleep(3 * LEASE).await;
        assert_eq!(cluster.starts.load(Ordering::Relaxed), 1, "seed {seed}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_highest_voter_of_an_election_takes_over_and_stays() -> Result<(), Error> {
    let wires = Wires::new(1);
    let mut voters = Vec::new();
    for id in 0..3 {
        let computer = Computer::new(&wires, id.into());
        computer.take_name(id);
        let mut setup = computer.setup(id, 0);
        setup.priority = id;
        voters.push(Election::join(setup, NAMES, Timing::default()).await?);
    }
    let first = voters[0].elected().await?;

    let campaigning = Instant::now();
    tokio::spawn(voters[1].elected());
    let preferred = voters[2].elected().await?;
    assert!(!first.is_valid());
    assert!((9 * LEASE..14 * LEASE).contains(&campaigning.elapsed()), "{:?}", campaigning.elapsed());

    sleep(30 * LEASE).await;
    assert!(preferred.is_valid());
    Ok(())
}
