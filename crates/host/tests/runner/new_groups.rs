//! Voters with new folders: those that begin a group, and those that must not.

use std::future::pending;
use std::time::Duration;

use althing_host::election::Election;
use althing_host::journal::storage::{Storage, StoredFile};
use althing_host::network::simulated::Wires;
use althing_host::{Error, Timing};
use althing_test_support::sized;
use fastrand::Rng;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::computers::{A_WHILE, Computer, NAMES, elected, group};
use crate::support::Log;

const SECOND: Duration = Duration::from_secs(1);

/// Starts a candidate again after each error, as a supervisor does, and reports each of its tokens.
fn supervise(
    computer: Computer,
    id: u8,
    base_token: u64,
    tokens: mpsc::UnboundedSender<u64>,
) -> JoinHandle<()> {
    computer.take_name(id);
    tokio::spawn(async move {
        loop {
            if let Ok(mut election) =
                Election::join_above(base_token, computer.setup(id, 0), NAMES, Timing::default()).await
            {
                let _ = election.lead(|lease| (tokens.send(lease.token()), pending::<()>()).1).await;
            }
            sleep(SECOND / 2).await;
        }
    })
}

fn received(tokens: &mut mpsc::UnboundedReceiver<u64>) -> Vec<u64> {
    std::iter::from_fn(|| tokens.try_recv().ok()).collect()
}

#[tokio::test(start_paused = true)]
async fn folders_that_are_lost_in_turn_never_begin_the_tokens_again() {
    for seed in 0..sized(6, 200) {
        let mut random = Rng::with_seed(seed);
        let wires = Wires::new(seed);
        let (sender, mut tokens) = mpsc::unbounded_channel();
        let start = |id: u8, computer| supervise(Computer::new(&wires, computer), id, 0, sender.clone());
        let mut voters = [0, 1, 2].map(|id| start(id, id.into()));
        sleep(5 * SECOND).await;
        let mut order = [0, 1, 2];
        random.shuffle(&mut order);
        for id in order {
            voters[usize::from(id)].abort();
            voters[usize::from(id)] = start(id, 3 + u32::from(id));
            sleep(Duration::from_millis(random.u64(1_000..4_000))).await;
        }
        sleep(A_WHILE).await;
        voters.iter().for_each(JoinHandle::abort);
        let tokens = received(&mut tokens);
        assert!(
            !tokens.is_empty() && tokens.is_sorted_by(|earlier, later| earlier < later),
            "seed {seed}: {tokens:?}"
        );
    }
}

/// `althing-lead` wrote each folder, after voter 1 had refused it. The second is from the commit of release 0.5.0.
#[tokio::test(start_paused = true)]
async fn a_stored_refusal_opens() {
    for fixture in ["refused-1", "refused-1-released"] {
        let computer = Computer::new(&Wires::new(1), 0);
        for name in ["00000001.journal", "disk-ids", "refused"] {
            let bytes = std::fs::read(format!("{}/tests/data/{fixture}/{name}", env!("CARGO_MANIFEST_DIR")));
            let written = computer.disk.create(name).and_then(|mut file| file.write_at(0, &bytes?));
            written.expect("the fixture exists");
        }
        assert!(matches!(computer.join(0, 0).await.err(), Some(Error::OtherFolder(1))), "{fixture}");
    }
}

/// The operator follows the manual, but stops the old voters one by one, and forgets one of them for a while.
#[tokio::test(start_paused = true)]
async fn a_new_group_waits_for_a_voter_of_the_old_one_and_repeats_no_token() {
    let (log, _guard) = Log::start();
    let wires = Wires::new(1);
    let computers = [0, 1, 2, 3, 4, 5].map(|number| Computer::new(&wires, number));
    let (sender, mut tokens) = mpsc::unbounded_channel();
    let start = |id: u8, computer: usize, base_token| {
        supervise(computers[computer].clone(), id, base_token, sender.clone())
    };
    let old = [0, 1, 2].map(|id| start(id, id.into(), 0));
    for voter in old {
        sleep(5 * SECOND).await;
        voter.abort();
    }
    sleep(SECOND).await;
    let text = log.text();
    let logged = text.split("the highest token that it knows is ").skip(1);
    let highest =
        logged.filter_map(|rest| rest.split(' ').next()?.parse().ok()).max().expect("each voter logs one");
    let forgotten = start(2, 2, 0);
    let _new = [0, 1].map(|id| start(id, 3 + usize::from(id), highest));
    sleep(A_WHILE).await;
    let earlier = received(&mut tokens);
    assert!(
        log.text().contains("voter 2 belongs to an earlier group")
            && earlier.iter().all(|token| *token <= highest)
    );
    forgotten.abort();
    let _last = start(2, 5, highest);
    assert_eq!(timeout(A_WHILE, tokens.recv()).await.ok().flatten().map(|token| token > highest), Some(true));
}

#[tokio::test(start_paused = true)]
async fn the_voter_with_another_lease_always_gets_the_error() {
    for seed in 0..sized(30, 1_000) {
        let mut random = Rng::with_seed(seed);
        let wires = Wires::new(seed);
        let [usual, other] = [[1, 2], [10, 1], [60, 1], [1, 60]][random.usize(..4)];
        let voters = [(0, other), (1, usual), (2, usual)].map(|(id, seconds)| {
            let computer = Computer::new(&wires, id.into());
            computer.take_name(id);
            // Each process exits after its error.
            let delay = Duration::from_millis(random.u64(..2_000));
            tokio::spawn(async move {
                sleep(delay).await;
                let timing = Timing::new(SECOND * seconds).expect("it is in range");
                let mut election = Election::join(computer.setup(id, 0), NAMES, timing).await?;
                let refusal = election.elected().await;
                assert!(matches!(election.watch().status().await, Err(Error::Disagreement(_))));
                refusal
            })
        });
        let [mistaken, others @ ..] = voters;
        let outcome = timeout(A_WHILE, mistaken).await;
        assert!(matches!(outcome, Ok(Ok(Err(Error::Disagreement(_))))), "seed {seed}: {outcome:?}");
        others.iter().for_each(JoinHandle::abort);
    }
}

#[tokio::test(start_paused = true)]
async fn the_status_says_whether_a_voter_takes_part_and_who_leads() -> Result<(), Error> {
    let status = async |voter: &Election| {
        sleep(3 * SECOND).await;
        voter.watch().status().await.map(|status| (status.takes_part, status.leader.map(|leader| leader.id)))
    };
    let (computers, [mut leader, other, lost], _) = group().await?;
    other.shutdown().await?;
    let stopped = lost.watch();
    lost.shutdown().await?;
    let replacement = computers[3].join(2, 1).await?;
    assert_eq!((status(&replacement).await?, status(&leader).await?), ((false, None), (true, None)));
    let _other = computers[1].join(1, 0).await?;
    elected(&mut leader).await?;
    assert_eq!(status(&replacement).await?, (true, Some(0)));
    computers[0].is_paused.send_replace(true);
    assert_eq!(status(&leader).await?, (true, None), "a voter that hangs must not say that it leads");
    assert!(stopped.status().await.is_err());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_own_name_that_resolves_to_loopback_is_explained() -> Result<(), Error> {
    for (own, is_explained) in [(NAMES[0], true), ("127.0.0.1:7400", false)] {
        let (log, _guard) = Log::start();
        let computer = Computer::new(&Wires::new(1), 0);
        computer.take_name(0);
        Election::join(computer.setup(0, 0), [own, NAMES[1]], Timing::default()).await?;
        assert_eq!(log.text().contains("which other computers cannot reach"), is_explained);
    }
    Ok(())
}
