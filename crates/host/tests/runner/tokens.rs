//! The tokens of an election keep growing, whichever folders are lost.

use std::time::Duration;

use althing_host::election::Election;
use althing_host::network::simulated::Wires;
use althing_host::{Error, Setup, Timing};
use althing_test_support::sized;
use fastrand::Rng;
use tokio::time::{sleep, timeout};

use super::computers::{Computer, NAMES, elected};
use crate::support::{LONG, Port, copy_of};

/// The token of the leader that wrote the folder `election-2`.
const STORED_TOKEN: u64 = 1_799_516_855_088_169;

/// Each group has new folders. Its voters start at different times, so each proposes another beginning.
#[tokio::test(start_paused = true)]
async fn each_leader_has_a_higher_token_although_all_folders_are_lost() -> Result<(), Error> {
    for seed in 0..sized(6, 300) {
        let mut random = Rng::with_seed(seed);
        let wires = Wires::new(seed);
        // Computers that boot together have the same clock.
        let mut computers = (0..12).map(|number| Computer::new(&wires, number)).collect::<Vec<_>>();
        let mut tokens = Vec::new();

        for _ in 0..2 {
            let peers = &NAMES[..1 + seed as usize % 3];
            let mut group = computers.split_off(computers.len() - peers.len());
            let mut voters = Vec::new();
            for (id, computer) in (0..).zip(&group) {
                sleep(Duration::from_millis(random.u64(1..500))).await;
                voters.push(join(computer, id, 0, peers).await?);
            }
            lead_in_turn(&mut voters, &mut tokens).await?;

            // One voter restarts, or is replaced if the group is large enough.
            let id = random.usize(..peers.len());
            voters.remove(id).shutdown().await?;
            let generation = u32::from(peers.len() == 3);
            if generation > 0 {
                group[id] = computers.pop().expect("there are enough");
            }
            voters.insert(id, join(&group[id], id as u8, generation, peers).await?);
            lead_in_turn(&mut voters, &mut tokens).await?;

            for voter in voters {
                voter.shutdown().await?;
            }
        }
        assert!(tokens.is_sorted_by(|earlier, later| earlier < later), "seed {seed}: {tokens:?}");
    }
    Ok(())
}

async fn join(computer: &Computer, id: u8, generation: u32, peers: &[&str]) -> Result<Election, Error> {
    computer.take_name(id);
    Election::join(computer.setup(id, generation), peers, Timing::default()).await
}

/// The last voter has started last, so it would have the highest tokens if the voters disagreed. Therefore it leads first.
async fn lead_in_turn(voters: &mut [Election], tokens: &mut Vec<u64>) -> Result<(), Error> {
    for voter in voters.iter_mut().rev() {
        tokens.push(elected(voter).await?.token());
        voter.confirm_stopped().await?;
    }
    Ok(())
}

/// `althing-lead` wrote the folder.
#[tokio::test]
async fn a_stored_group_goes_on_with_its_next_token() -> Result<(), Error> {
    let folder = copy_of("election-2");
    let port = Port::reserve();
    let timing = Timing::new(Duration::from_millis(200)).expect("it is in range");
    let mut election = Election::join(Setup::new("fixture", 0, &folder), [port.address], timing).await?;

    // A busy computer can cost the voter a few leases.
    let token = timeout(LONG, election.elected()).await.expect("it is alone")?.token();
    assert!((STORED_TOKEN + 1..STORED_TOKEN + 1_000).contains(&token), "{token}");
    Ok(())
}
