//! Signals and the working directory belong to a whole process, so each of these tests runs in one of its own.

use std::env;
use std::future::pending;
use std::time::Duration;

use althing_host::jobs::{Contractor, Manager, State};
use althing_host::journal::storage::{Folder, Storage};
use althing_host::{Setup, Timing, told_to_stop};
use rustix::process::{Signal, getpid, kill_process};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::support::process::is_alone;
use crate::support::{LONG, Log};

const MOMENT: Duration = Duration::from_millis(30);

fn raise(signal: Signal) {
    kill_process(getpid(), signal).expect("it may signal itself");
}

#[tokio::test]
async fn each_signal_ends_the_waiting_calls_or_else_the_next_one() {
    if !is_alone() {
        return;
    }
    for signal in [Signal::TERM, Signal::INT] {
        assert!(timeout(MOMENT, told_to_stop()).await.is_err(), "no signal counts twice");
        raise(signal);
        sleep(MOMENT).await;
        assert!(matches!(timeout(LONG, told_to_stop()).await, Ok(Ok(()))));
        let both = async {
            tokio::join!(biased; told_to_stop(), told_to_stop(), async { (sleep(MOMENT).await, raise(signal)) })
        };
        assert!(matches!(timeout(LONG, both).await, Ok((Ok(()), Ok(()), _))));
    }
}

#[tokio::test]
async fn a_contractor_says_that_it_drains_and_gives_back_at_a_second_ctrl_c() {
    if !is_alone() {
        return;
    }
    let (log, _guard) = Log::start();
    let folder = tempfile::tempdir().expect("there is room");
    let timing = Timing::new(LONG).expect("it is in range");
    let manager = Manager::<u8, u8>::start(Setup::new("test", 0, &folder), "127.0.0.1:0", timing)
        .await
        .expect("it starts");
    manager.submit("endless", &0).await.expect("it is small");
    let work = |_: u8, _| (raise(Signal::INT), pending::<u8>()).1;
    let contractor = tokio::spawn(Contractor::join("test", manager.address()).run_until(
        |_| Some(1),
        work,
        told_to_stop(),
    ));
    while !log.text().contains("Press Ctrl-C to give them back now") {
        sleep(MOMENT).await;
    }
    assert!(!contractor.is_finished());
    raise(Signal::INT);
    assert!(matches!(timeout(LONG, contractor).await, Ok(Ok(Ok(())))));
    assert_eq!(manager.state("endless").await.ok(), Some(State::Waiting));
}

#[tokio::test]
async fn a_ctrl_c_that_a_launcher_repeats_lets_a_contractor_finish() {
    if !is_alone() {
        return;
    }
    let (log, _guard) = Log::start();
    let folder = tempfile::tempdir().expect("there is room");
    let timing = Timing::new(LONG).expect("it is in range");
    let manager = Manager::<u8, u8>::start(Setup::new("test", 0, &folder), "127.0.0.1:0", timing)
        .await
        .expect("it starts");

    // On an overloaded machine, the repeated signal can be late enough to count as a second Ctrl-C. Then the job is tried again.
    manager.submit("job", &0).await.expect("it is small");
    for trial in 1..=10 {
        let (finish, is_finished) = watch::channel(false);
        let work = move |_: u8, _| {
            raise(Signal::INT);
            let mut is_finished = is_finished.clone();
            async move { u8::from(is_finished.wait_for(|is_finished| *is_finished).await.is_ok()) }
        };
        let contractor = Contractor::join("test", manager.address());
        let contractor = tokio::spawn(contractor.run_until(|_| Some(1), work, told_to_stop()));
        while log.text().matches("finishes its jobs").count() < trial {
            sleep(MOMENT).await;
        }

        raise(Signal::INT);
        assert!(matches!(timeout(LONG, told_to_stop()).await, Ok(Ok(()))));
        sleep(MOMENT).await;
        finish.send_replace(true);

        assert!(matches!(timeout(LONG, contractor).await, Ok(Ok(Ok(())))));
        if manager.state("job").await.ok() != Some(State::Waiting) {
            return;
        }
    }
    panic!("the contractor always gives its job back");
}

#[test]
fn a_relative_folder_stays_where_it_was_opened() -> std::io::Result<()> {
    if !is_alone() {
        return Ok(());
    }
    let first = tempfile::tempdir()?;
    env::set_current_dir(&first)?;
    let folder = Folder::open("data")?;
    env::set_current_dir("/")?;
    folder.create("segment")?;
    assert!(first.path().join("data/segment").exists());
    Ok(())
}
