//! A voter, a manager or a contractor whose log panics goes on working.

use std::future::{pending, ready};
use std::time::Duration;

use althing::NodeId;
use althing_host::jobs::{Contractor, Manager, Retry};
use althing_host::network::simulated::Wires;
use althing_host::{Error, Setup, Timing};
use tokio::time::sleep;

use super::address;
use super::computers::Computer;
use crate::support::broken_log::{break_at_each_line, call_as_stranger};

/// Longer than a lease.
const OUTAGE: Duration = Duration::from_secs(2);

/// Voter 0 leads, loses both peers, and must lead again when one of them is back.
async fn voter() {
    let wires = Wires::new(1);
    let computers = [0, 1, 2].map(|number| Computer::new(&wires, number));
    let scenario = async {
        let mut voter = computers[0].join(0, 0).await?;
        let peers = [computers[1].join(1, 0).await?, computers[2].join(2, 0).await?];
        voter.elected().await?;

        call_as_stranger(&wires, address(NodeId::default())).await;
        for peer in peers {
            peer.shutdown().await?;
        }
        sleep(OUTAGE).await;

        let _peer = computers[1].join(1, 0).await?;
        voter.elected().await?;
        voter.shutdown().await
    };
    scenario.await.expect("it works");
}

async fn manage(computer: &Computer) -> Result<Manager<u8, u8>, Error> {
    let setup = Setup::new("test", 0, "").simulated(computer.clone());
    Manager::start(setup, address(NodeId::default()), Timing::default()).await
}

fn contractor_on(wires: &Wires, computer: u32) -> Contractor {
    Contractor::join("test", address(NodeId::default())).simulated(Computer::new(wires, computer))
}

/// The manager must admit one contractor after another. The first one dies with its job.
async fn manager() {
    let wires = Wires::new(1);
    let scenario = async {
        let manager = manage(&Computer::new(&wires, 0)).await?;
        manager.submit("job", &7).await?;

        let first = tokio::spawn(contractor_on(&wires, 1).run(|_: &u8| Some(1), |_, _| pending::<u8>()));
        sleep(OUTAGE).await;
        first.abort();
        call_as_stranger(&wires, address(NodeId::default())).await;

        tokio::spawn(contractor_on(&wires, 2).run(|_| Some(1), |task: u8, _| ready(task)));
        assert_eq!(manager.result("job").await?, 7);
        manager.shutdown().await
    };
    scenario.await.expect("it works");
}

/// The contractor loses its manager during the first attempt, asks for a retry in the second, succeeds in the third, and leaves.
async fn contractor() {
    let wires = Wires::new(1);
    let result = async {
        let computer = Computer::new(&wires, 0);
        let manager = manage(&computer).await?;
        manager.submit("job", &7).await?;
        sleep(OUTAGE).await;
        manager.shutdown().await?;
        sleep(OUTAGE).await;

        let manager = manage(&computer).await?;
        assert_eq!(manager.result("job").await?, 7);
        Ok::<_, Error>(manager)
    };
    // The manager must stay up while the contractor leaves.
    let mut manager = None;
    let leave = async { manager = Some(result.await.expect("the manager is healthy")) };

    let mut attempts = 0;
    let work = |task: u8, _| {
        attempts += 1;
        async move {
            match attempts {
                1 => pending().await,
                2 => Err(Retry::after(Duration::ZERO, "not yet")),
                _ => Ok(task),
            }
        }
    };
    contractor_on(&wires, 1).run_with_retries(|_| Some(1), work, leave).await.expect("it works");
}

fn is_contractors(line: &str) -> bool {
    ["guests::visit ", "jobs::attempt ", "jobs::application ", "jobs::contractor "]
        .iter()
        .any(|module| line.contains(module))
}

#[test]
fn a_voter_works_wherever_its_log_breaks() {
    let lines = break_at_each_line(|line| line.contains("node=n0"), voter);
    assert!(lines >= 5, "{lines}");
}

#[test]
fn a_manager_works_wherever_its_log_breaks() {
    let lines = break_at_each_line(|line| !is_contractors(line), manager);
    assert!(lines >= 5, "{lines}");
}

#[test]
fn a_contractor_works_wherever_its_log_breaks() {
    let lines = break_at_each_line(is_contractors, contractor);
    assert!(lines >= 5, "{lines}");
}
