//! How long the lead stays vacant, in simulated time. The lease lasts a second.

use std::future::pending;
use std::ops::Range;
use std::time::Duration;

use althing::NodeId;
use althing_host::election::Election;
use althing_host::network::simulated::Wires;
use althing_host::{Error, Lease};
use tokio::time::{Instant, sleep, timeout};

use super::address;
use super::computers::{A_WHILE, elected, group};

const AT_ONCE: Range<u128> = 0..20;
const AFTER_THE_GRACE: Range<u128> = 300..320;

/// The milliseconds from the leader's `act` until one of the candidates leads.
async fn vacancy([one, other]: [&mut Election; 2], act: impl Future) -> Result<u128, Error> {
    let mut successor = std::pin::pin!(async {
        tokio::select! { biased; lease = one.elected() => lease, lease = other.elected() => lease }
    });
    assert!(timeout(A_WHILE, &mut successor).await.is_err(), "the leader is healthy");
    let begin = Instant::now();
    act.await;
    timeout(A_WHILE, successor).await.expect("a majority is up")?;
    Ok(begin.elapsed().as_millis())
}

fn on_links_of_leader(wires: &Wires, change: fn(&Wires, std::net::IpAddr, std::net::IpAddr)) {
    let [leader, others @ ..] = [0, 1, 2].map(|id| address(NodeId::outside(id)).ip());
    for other in others {
        change(wires, leader, other);
        change(wires, other, leader);
    }
}

#[tokio::test(start_paused = true)]
async fn each_way_to_leave_hands_over_in_time() -> Result<(), Error> {
    for way in [
        "resigns",
        "shuts down",
        "is dropped",
        "work returns",
        "call is dropped",
        "confirms",
        "confirms and leaves",
    ] {
        let (_, [leader, mut one, mut other], lease) = group().await?;
        let mut kept = Some(leader);
        let leave = async {
            let leader = kept.as_mut().expect("it has not left yet");
            match way {
                "resigns" => assert!(leader.resign().await.is_ok()),
                "shuts down" => assert!(kept.take().expect("it is there").shutdown().await.is_ok()),
                "work returns" => assert_eq!(leader.lead(|_| async { 7 }).await.ok(), Some(7)),
                "call is dropped" => assert!(
                    timeout(Duration::from_millis(1), leader.lead(|_| pending::<()>())).await.is_err()
                ),
                "confirms" | "confirms and leaves" => assert!(leader.confirm_stopped().await.is_ok()),
                _ => {}
            }
            kept.take_if(|_| matches!(way, "is dropped" | "confirms and leaves"));
        };
        let millis = vacancy([&mut one, &mut other], leave).await?;
        let expected = if way.starts_with("confirms") { AT_ONCE } else { AFTER_THE_GRACE };
        assert!(expected.contains(&millis) && !lease.is_valid(), "{way}: {millis} ms");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_silence_of_a_lost_leader_counts_towards_the_wait() -> Result<(), Error> {
    let (computers, [_leader, mut one, mut other], _) = group().await?;
    let millis =
        vacancy([&mut one, &mut other], async { on_links_of_leader(&computers[0].wires, Wires::cut) })
            .await?;
    assert!((1_400..2_020).contains(&millis), "{millis} ms");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_late_candidate_or_the_same_one_takes_over_soon() -> Result<(), Error> {
    for next in [0, 2] {
        let (_, mut voters, lease) = group().await?;
        let begin = Instant::now();
        voters[0].resign().await?;
        sleep(Duration::from_millis(50)).await;
        assert!(elected(&mut voters[next]).await?.token() > lease.token());
        assert!((300..420).contains(&begin.elapsed().as_millis()), "{:?}", begin.elapsed());
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn work_that_loses_its_lease_starts_again_with_a_higher_token() -> Result<(), Error> {
    let (computers, mut voters, first) = group().await?;
    let first = first.token();
    let work =
        |lease: Lease| async move { if lease.token() == first { pending().await } else { lease.token() } };
    let partition = async {
        on_links_of_leader(&computers[0].wires, Wires::cut);
        sleep(Duration::from_secs(2)).await;
        on_links_of_leader(&computers[0].wires, Wires::mend);
    };
    let (token, ()) = tokio::join!(timeout(A_WHILE, voters[0].lead(work)), partition);
    assert!(token.expect("it is the only candidate")? > first);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_follower_sees_who_leads_while_it_waits() -> Result<(), Error> {
    let (_, [leader, mut follower, _third], lease) = group().await?;
    let mut watch = follower.watch();
    assert_eq!(watch.changed().await?.map(|it| (it.id, it.token)), Some((0, lease.token())));
    tokio::select! {
        _ = follower.elected() => panic!("the leader is healthy"),
        known = follower.leader() => assert_eq!(known?, Some(0)),
    }
    leader.resign().await?;
    let own = watch.clone();
    let seen = tokio::spawn(async move { follower.lead(|_| async { own.current() }).await });
    assert_eq!(seen.await.expect("nothing panics")?.map(|it| it.id), Some(1));
    while watch.changed().await.is_ok() {}
    assert_eq!(watch.current(), None);
    Ok(())
}
