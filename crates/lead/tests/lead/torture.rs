//! Kills, pauses and cuts off leaders whose programs do their best to go on.

use std::time::Duration;

use althing_test_support::sized;
use althing_torture::example::longest_overlap;
use tokio::time::sleep;

use crate::group::{Group, until};

const LEASE: Duration = Duration::from_millis(800);
/// It ignores SIGTERM, and so does a grandchild in a session of its own. Both end with the test's folder.
const STUBBORN: &str = r#"
trap '' TERM
setsid -f sh -c 'while [ -e actions ]; do echo "agent $ID with token $ALTHING_TOKEN: daemon"; sleep 0.05; done'
while [ -e actions ]; do act works; sleep 0.05; done"#;
const FLAGS: &[&str] = &["--stop-timeout", "1s"];

#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Pause,
    Terminate,
    Isolate,
    Deafen,
    KillGuard,
    PauseGuardAndIsolate,
}

#[tokio::test]
async fn no_process_of_a_program_outlives_the_start_of_its_successor() {
    use Fault::*;
    let mut random = fastrand::Rng::with_seed(1);
    let mut group = Group::new(3, LEASE).await;
    (0..3).for_each(|id| group.start(id, FLAGS, STUBBORN));
    let mut leader = group.leader_after(0).await;
    let faults = [Kill, Pause, Terminate, Isolate, Deafen, KillGuard, PauseGuardAndIsolate];
    for fault in faults.into_iter().cycle().take(sized(7, 210)) {
        sleep(LEASE.mul_f64(random.f64() / 2.0)).await;
        leader = group.leader_after(leader.token - 1).await;
        let id = leader.process;
        match fault {
            Kill => group.signal(id, "-KILL"),
            Pause => group.signal(id, "-STOP"),
            Terminate => group.signal(id, "-TERM"),
            Isolate => group.links.isolate(id),
            Deafen => (0..3).filter(|peer| *peer != id).for_each(|peer| group.links.cut(peer, id)),
            KillGuard => group.signal_guard(id, "-KILL"),
            PauseGuardAndIsolate => {
                group.signal_guard(id, "-STOP");
                group.links.isolate(id);
            }
        }
        leader = group.leader_after(leader.token).await;
        group.links.mend();
        match fault {
            Kill | Terminate => group.start(id, FLAGS, STUBBORN),
            Pause => group.signal(id, "-CONT"),
            Isolate | Deafen | KillGuard | PauseGuardAndIsolate => {}
        }
    }
    sleep(LEASE / 4).await;
    let actions = group.actions();
    assert!(actions.iter().any(|action| action.text == "daemon"));
    assert_eq!(longest_overlap(actions.into_iter()), 0);
}

/// The manual names this limit. It also shows that the judge above can fail.
#[tokio::test]
async fn a_daemon_of_the_program_overlaps_if_the_voter_and_its_guard_die_together() {
    let mut group = Group::new(3, LEASE).await;
    (0..3).for_each(|id| group.start(id, FLAGS, STUBBORN));
    let leader = until(|| group.actions().into_iter().rfind(|action| action.text == "daemon")).await;
    group.signal(leader.process, "-STOP");
    group.signal_guard(leader.process, "-KILL");
    group.signal(leader.process, "-KILL");
    until(|| (longest_overlap(group.actions().into_iter()) > 0).then_some(())).await;
}
