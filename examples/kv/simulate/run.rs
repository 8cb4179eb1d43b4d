//! A simulated cluster from its beginning to its end.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use fastrand::Rng;
use kv::history::{Calls, History};
use kv::workload::{Bug, ServerRules};
use tokio::time::{Instant, sleep, timeout};

use crate::clients::Client;
use crate::cluster::Cluster;
use crate::faults::{Fault, INSIDE, MEMBERS, OUTSIDE};
use crate::wipe::{Forgetful, wipe_disks};

const CLIENTS: i64 = 6;
/// How many faults there are inside of servers. There are as many outside, and as many changes of the members.
const FAULTS: usize = 6;
/// How long servers may take to answer again once all faults have ended.
const RECOVERY: Duration = Duration::from_secs(30);

/// What has happened. The same seed always leads to the same.
#[derive(Clone, PartialEq, Debug)]
pub struct Outcome {
    pub servers: usize,
    /// The servers that lost their disks before the other faults.
    pub wiped: Vec<usize>,
    /// When each fault began, and to which server it happened.
    pub faults: Vec<Occurrence>,
    /// What clients asked, by key.
    pub calls: BTreeMap<u32, Calls>,
    /// How much simulated time has passed.
    pub elapsed: Duration,
    pub problem: Option<String>,
}

type Occurrence = (Duration, Fault, usize);

/// What tests can change about a run.
#[derive(Clone, Copy)]
struct Script {
    forgetful: Forgetful,
    /// The faults that can happen inside of servers, outside of them, and to the members.
    faults: [&'static [Fault]; 3],
}

const EVERYTHING: Script = Script { forgetful: Forgetful::Nobody, faults: [&INSIDE, &OUTSIDE, &MEMBERS] };

/// Simulates a cluster.
pub fn run(seed: u64, bug: Option<Bug>) -> Result<Outcome> {
    run_with(seed, bug, EVERYTHING)
}

fn run_with(seed: u64, bug: Option<Bug>, script: Script) -> Result<Outcome> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    Ok(runtime.block_on(simulate(seed, bug, script)))
}

async fn simulate(seed: u64, bug: Option<Bug>, script: Script) -> Outcome {
    let mut random = Rng::with_seed(seed);
    let begin = Instant::now();
    let servers = [3, 5][random.usize(..2)];
    let rules = ServerRules { confirms_reads: bug != Some(Bug::UnconfirmedReads) };
    let cluster = Arc::new(Cluster::new(servers, rules, bug == Some(Bug::EarlyAnswers), random.fork()));
    let history = Arc::new(Mutex::new(History::default()));
    let has_to_end = Arc::new(AtomicBool::new(false));
    let pause = [5, 20, 100][random.usize(..3)];
    let mut client = |number| Client {
        cluster: cluster.clone(),
        history: history.clone(),
        random: random.fork(),
        number,
        pause,
        has_to_end: has_to_end.clone(),
        repeats: bug == Some(Bug::RepeatedRequests),
    };
    let last = client(CLIENTS);
    let clients: Vec<_> = (0..CLIENTS).map(|number| tokio::spawn(client(number).run())).collect();
    let (wiped, (mut faults, ended)) = match start(&cluster, script.forgetful, &mut random).await {
        Ok(wiped) => (wiped, disturb(&cluster, script.faults, begin, &mut random).await),
        Err(error) => (Vec::new(), (Vec::new(), Err(error))),
    };
    faults.sort_unstable();
    has_to_end.store(true, Ordering::Relaxed);
    let recovered = timeout(RECOVERY, async {
        for client in clients {
            client.await?;
        }
        last.read_everything().await;
        Ok::<_, anyhow::Error>(())
    });
    let recovered = recovered.await;
    let history = std::mem::take(&mut *history.lock().unwrap_or_else(PoisonError::into_inner));
    let problem = match (ended, recovered) {
        (Err(error), _) => Some(format!("a server cannot start or be replaced: {error}")),
        // Servers that have diverged, or that refuse each other, may never answer again. What matters then is what clients saw before.
        (Ok(()), Err(_)) if script.forgetful != Forgetful::Nobody => {
            history.judge().map(|wrong| wrong.to_string())
        }
        (Ok(()), Err(_)) => {
            Some(format!("{RECOVERY:?} after the last fault, the servers still don't answer"))
        }
        (Ok(()), Ok(Err(error))) => Some(error.to_string()),
        (Ok(()), Ok(Ok(()))) => history.judge().map(|wrong| wrong.to_string()),
    };
    Outcome { servers, wiped, faults, calls: history.into_calls(), elapsed: begin.elapsed(), problem }
}

/// Starts the servers. In one run of four, some lose their disks, and are returned.
async fn start(cluster: &Cluster, forgetful: Forgetful, random: &mut Rng) -> Result<Vec<usize>> {
    for server in 0..cluster.len() {
        cluster.start(server).await?;
    }
    if random.u8(..4) == 0 { wipe_disks(cluster, forgetful, random).await } else { Ok(Vec::new()) }
}

/// Lets things go wrong. In the end, everything works again.
async fn disturb(
    cluster: &Cluster,
    kinds: [&[Fault]; 3],
    begin: Instant,
    random: &mut Rng,
) -> (Vec<Occurrence>, Result<()>) {
    let (mut inside, mut outside, mut members) = (Vec::new(), Vec::new(), Vec::new());
    let (mut other_random, mut third_random) = (random.fork(), random.fork());
    let ended = async {
        tokio::try_join!(
            let_happen(kinds[0], begin, cluster, &mut inside, random),
            let_happen(kinds[1], begin, cluster, &mut outside, &mut other_random),
            let_happen(kinds[2], begin, cluster, &mut members, &mut third_random),
        )
    };
    let ended = ended.await.map(|_| ());
    ([inside, outside, members].concat(), ended)
}

/// Lets some of these faults happen, one after another, and writes them down.
async fn let_happen(
    kinds: &[Fault],
    begin: Instant,
    cluster: &Cluster,
    faults: &mut Vec<Occurrence>,
    random: &mut Rng,
) -> Result<()> {
    if kinds.is_empty() {
        return Ok(());
    }
    for _ in 0..FAULTS {
        sleep(Duration::from_millis(random.u64(..1_000))).await;
        let fault = kinds[random.usize(..kinds.len())];
        // Most faults matter most to the leader.
        let leader = if random.u8(..4) > 0 { cluster.leader().await } else { None };
        let server = leader.unwrap_or_else(|| random.usize(..cluster.len()));
        faults.push((begin.elapsed(), fault, server));
        fault.happen(cluster, server, random).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    //! A quick run begins at a seed that is cheap and shows what the test looks for. If a change to the servers makes a test
    //! slow, it has to search further: put the seed that it prints in place of the old one.

    use althing_test_support::sized;

    use super::*;

    #[test]
    fn the_same_seed_leads_to_the_same_run() {
        for seed in sized(94..95, 0..3) {
            let first = run(seed, None).expect("there is a runtime");
            let again = std::thread::spawn(move || run(seed, None)).join().expect("it ends");
            assert_eq!(Some(&first), again.ok().as_ref());
            assert!(first.problem.is_none() && first.faults.len() == 3 * FAULTS, "{:?}", first.problem);
        }
    }

    #[test]
    fn a_wiped_disk_loses_writes_only_if_all_peers_forget_it() {
        let script = |forgetful| Script { forgetful, faults: sized([&[]; 3], EVERYTHING.faults) };
        let outcome = |seed, forgetful| run_with(seed, None, script(forgetful)).expect("there is a runtime");
        let is_lost = |problem: String| problem.contains("nothing explains");
        let mut seeds = (sized(31, 0)..).take(200);
        let seed = seeds
            .find(|seed| outcome(*seed, Forgetful::Everybody).problem.is_some_and(is_lost))
            .expect("a write is lost");
        println!("seed {seed} loses a write");
        for forgetful in [Forgetful::Nobody, Forgetful::Laggards] {
            let remembering = outcome(seed, forgetful);
            assert_eq!(remembering.problem, None);
            assert!(!remembering.wiped.is_empty());
        }
    }

    /// A check that never fails would show nothing.
    #[test]
    fn every_bug_is_noticed() {
        // Two of the bugs show when a leader stands still while it is replaced. Other faults only make runs longer.
        let pauses = Script { faults: [&[], &[Fault::Pause], &[]], ..EVERYTHING };
        for (bug, first, script) in [
            (Bug::UnconfirmedReads, 86, sized(pauses, EVERYTHING)),
            (Bug::EarlyAnswers, 15, EVERYTHING),
            (Bug::RepeatedRequests, 47, sized(pauses, EVERYTHING)),
        ] {
            let is_noticed = |seed: &u64| {
                run_with(*seed, Some(bug), script).expect("there is a runtime").problem.is_some()
            };
            let seed = (sized(first, 0)..).take(200).find(is_noticed);
            assert!(seed.is_some(), "{bug:?}");
            println!("{bug:?} is noticed with seed {seed:?}");
        }
    }
}
