//! A voter returns on a new computer, without its folder and before its name resolves.

use std::time::Duration;

use althing::Durable;
use althing::raft::leadership;
use althing_host::election::Election;
use althing_host::journal::Journal;
use althing_host::journal::storage::{Storage, StoredFile};
use althing_host::network::simulated::Wires;
use althing_host::{Error, Simulation, Timing};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use super::address;
use super::computers::{A_WHILE, Computer, NAMES, elected, group};

/// What a voter stores. Its tokens are the sum of the offset and a term.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Disk {
    offset: u64,
    leadership: leadership::Disk,
}

impl Durable for Disk {
    type Write = Self;

    fn apply(&mut self, write: &Self) {
        *self = *write;
    }
}

async fn leader_after_a_while(voter: &Election) -> Result<Option<u8>, Error> {
    sleep(A_WHILE).await;
    voter.leader().await
}

#[tokio::test(start_paused = true)]
async fn the_leader_stays_and_the_replacement_can_succeed_it() -> Result<(), Error> {
    let (computers, [leader, _other, lost], lease) = group().await?;
    lost.shutdown().await?;
    let wiped = elected(&mut computers[3].join(2, 0).await?).await;
    assert!(matches!(wiped, Err(Error::OtherFolder(_))), "{wiped:?}");
    let mut new = computers[4].join(2, 1).await?;
    sleep(Duration::from_millis(500)).await;
    assert!(new.leader().await? == Some(0) && lease.is_valid());
    leader.shutdown().await?;
    assert!(elected(&mut new).await?.token() > lease.token());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_is_replaced_while_it_runs_stops() -> Result<(), Error> {
    let (computers, voters, lease) = group().await?;
    let next = elected(&mut computers[3].join(0, 1).await?).await?;
    assert!(!lease.is_valid() && next.token() > lease.token());
    assert!(matches!(voters[0].leader().await, Err(Error::Replaced { generation: 1, .. })));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_replacement_at_another_address_disturbs_nobody() -> Result<(), Error> {
    let (computers, _voters, lease) = group().await?;
    let mut setup = computers[3].setup(0, 1);
    setup.listen = Some(address(computers[3].number));
    let rival = Election::join(setup, NAMES, Timing::default()).await?;
    assert!(leader_after_a_while(&rival).await?.is_none() && lease.is_valid());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_second_loss_needs_the_next_generation() -> Result<(), Error> {
    let (computers, _voters, _) = group().await?;
    assert_eq!(leader_after_a_while(&computers[3].join(2, 7).await?).await?, Some(0));
    let refusal = elected(&mut computers[4].join(2, 7).await?).await.expect_err("7 is taken");
    assert!(refusal.to_string().ends_with("an empty one and generation 8"), "{refusal}");
    let refusal = computers[4].join(2, 8).await.err().expect("the folder is not empty");
    assert!(refusal.to_string().contains("generation 7, not 8"), "{refusal}");
    assert_eq!(leader_after_a_while(&computers[5].join(2, 8).await?).await?, Some(0));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_replacement_goes_on_with_its_stored_generation() -> Result<(), Error> {
    let (computers, [leader, other, _lost], lease) = group().await?;
    other.shutdown().await?;
    assert_eq!(leader_after_a_while(&computers[3].join(2, 1).await?).await?, None);
    leader.resign().await?;
    let new = computers[3].join(2, 0).await?;
    let _other = computers[1].join(1, 0).await?;
    sleep(A_WHILE).await;
    new.shutdown().await?;
    // No leader has told it the term, so only a recovery can have.
    let disk = computers[3].disk.clone();
    let journal = Journal::<Disk, _>::open_in(disk, "election orchestrator, n2, version 2");
    let Disk { offset, leadership } = journal.expect("the voter has stopped").state;
    let ballot = serde_json::json!({ "term": lease.token() - offset, "vote": 2 });
    assert_eq!(serde_json::json!(leadership)["ballot"], ballot);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_retired_folder_cannot_help_a_replacement() -> Result<(), Error> {
    let (computers, [_leader, second, third], lease) = group().await?;
    third.shutdown().await?;
    let third = computers[3].join(2, 1).await?;
    assert_eq!(leader_after_a_while(&third).await?, Some(0));
    second.shutdown().await?;
    // The leader would tell the retired folder to stop.
    computers[2].wires.cut(address(computers[2].number).ip(), address(computers[0].number).ip());
    let mut retired = computers[2].join(2, 0).await?;
    let second = computers[4].join(1, 1).await?;
    assert!(timeout(A_WHILE, retired.elected()).await.is_err() && second.leader().await?.is_none());
    computers[3].take_name(2);
    assert!(leader_after_a_while(&second).await? == Some(0) && lease.is_valid());
    Ok(())
}

/// The example `orchestrator` wrote these folders. Voter 2 has generation 1.
#[tokio::test(start_paused = true)]
async fn stored_generations_open() -> Result<(), Error> {
    let wires = Wires::new(1);
    let computers = [0, 1, 2, 3].map(|number| Computer::new(&wires, number));
    for id in [0, 2] {
        for name in ["00000001.journal", "disk-ids"] {
            let path = format!("{}/tests/data/disk-ids-2/{id}/{name}", env!("CARGO_MANIFEST_DIR"));
            let bytes = std::fs::read(path).expect("it exists");
            computers[id].disk.create(name).and_then(|mut it| it.write_at(0, &bytes)).expect("there is room");
        }
    }
    let _witness = computers[0].join(0, 0).await?;
    assert!(elected(&mut computers[2].join(2, 1).await?).await?.token() > 1);
    let wiped = elected(&mut computers[3].join(2, 0).await?).await;
    assert!(matches!(wiped, Err(Error::Replaced { generation: 1, .. })), "{wiped:?}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_three_or_more_voters_take_a_generation() {
    let computer = Computer::new(&Wires::new(1), 0);
    computer.take_name(0);
    let setup = || computer.setup(0, 1);
    let refusals = [
        Election::join(setup(), &NAMES[..1], Timing::default()).await.err(),
        Election::join(setup(), &NAMES[..2], Timing::default()).await.err(),
        #[cfg(feature = "jobs")]
        althing_host::jobs::Manager::<u8, u8>::start(setup(), NAMES[0], Timing::default()).await.err(),
    ];
    for refusal in refusals {
        assert!(
            matches!(&refusal, Some(Error::Invalid(why)) if why.contains("three or more")),
            "{refusal:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_voter_waits_for_its_own_name() -> Result<(), Error> {
    let computer = Computer::new(&Wires::new(1), 0);
    let (joined, ()) = tokio::join!(Election::join(computer.setup(0, 0), NAMES, Timing::default()), async {
        sleep(A_WHILE).await;
        computer.take_name(0);
    });
    assert_eq!(computer.now().as_secs(), A_WHILE.as_secs());
    joined.map(drop)
}

#[tokio::test(start_paused = true)]
async fn an_unknown_name_fails_after_a_minute_and_a_malformed_address_at_once() {
    for (peers, seconds, expected) in [
        ([NAMES[0], NAMES[1]], 60, "has not resolved in 60s"),
        ([NAMES[0], "voter-1"], 0, "is not an address"),
        (["voter-0", NAMES[1]], 0, "is not an address"),
        (["127.0.0.256:7400", NAMES[1]], 0, "cannot listen on"),
        (["[fe80::1:7400", NAMES[1]], 0, "cannot listen on"),
    ] {
        let computer = Computer::new(&Wires::new(1), 0);
        let error = Election::join(computer.setup(0, 0), peers, Timing::default()).await.err();
        assert!(error.as_ref().is_some_and(|error| error.to_string().contains(expected)), "{error:?}");
        assert_eq!(computer.now().as_secs(), seconds, "{peers:?}");
    }
}
