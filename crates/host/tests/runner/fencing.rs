//! Jobs protect their output as `docs/library/jobs-on-tokio.md` tells them to.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use althing_host::{Error, Lease};
use tokio::time::sleep;

use super::sessions::Group;

/// The highest token for each key.
#[derive(Clone, Default)]
struct Receiver(Arc<Mutex<BTreeMap<String, u64>>>);

impl Receiver {
    fn admits(&self, key: &str, token: u64) -> bool {
        let mut tokens = self.0.lock().expect("no thread has panicked");
        let highest = tokens.entry(key.into()).or_default();
        *highest = token.max(*highest);
        token == *highest
    }
}

#[tokio::test(start_paused = true)]
async fn tokens_for_each_key_admit_all_healthy_jobs_and_refuse_earlier_attempts() -> Result<(), Error> {
    let group = Group::new().await?;
    let receiver = Receiver::default();
    let shared = receiver.clone();
    let work = move |key: String, lease: Lease| {
        let receiver = shared.clone();
        async move {
            sleep(Duration::from_secs(key.parse().expect("it is a number"))).await;
            for _change in 0..2 {
                assert!(receiver.admits(&key, lease.token()), "job {key} is refused");
            }
            lease.token().to_string()
        }
    };
    tokio::spawn(group.contractor(1).capacity(4).run(|_| Some(1), work));

    // A key is also the job's duration, so the jobs end in reverse order.
    let keys = ["4", "3", "2", "1"];
    for key in keys {
        group.submit(key, key).await?;
    }
    let mut tokens = Vec::<u64>::new();
    for key in keys {
        tokens.push(group.manager.result(key).await?.parse().expect("it is a token"));
    }
    assert!(tokens.is_sorted(), "{tokens:?}");

    group.manager.remove("1").await?;
    group.submit("1", "1").await?;
    group.manager.result("1").await?;
    assert!(!receiver.admits("1", tokens[3]));
    Ok(())
}

/// The children are real. The test blocks while it waits for one, so that takes no simulated time.
#[cfg(unix)]
#[tokio::test(start_paused = true)]
async fn a_child_whose_supervisor_keeps_the_lease_ends_before_its_successor_begins() -> Result<(), Error> {
    use std::fs;
    use std::future::{pending, ready};
    use std::process::{Command, Stdio};

    /// Less than a quarter of the lease.
    const TIME_TO_STOP: Duration = Duration::from_millis(200);

    let group = Group::new().await?;
    let folder = tempfile::tempdir().expect("there is room");
    let files = ["a", "b"].map(|name| folder.path().join(name).display().to_string());
    for file in &files {
        group.submit(file, file).await?;
    }

    let mut supervisors = Vec::new();
    let work = |file: String, lease: Lease| {
        // The child writes its file when its input is closed, which `wait` does.
        let mut command = Command::new("sh");
        command.args(["-c", r#"read line; printf child > "$0""#, &file]).stdin(Stdio::piped());
        let mut child = command.spawn().expect("there is a shell");

        supervisors.push(tokio::spawn(async move {
            lease.hold(pending::<()>()).await;
            sleep(TIME_TO_STOP).await;
            assert!(child.wait().expect("it has started").success());
            drop(lease);
        }));
        pending::<String>()
    };
    let leaving = group.contractor(1).capacity(2).drain_timeout(Duration::ZERO);
    leaving.run_until(|_| Some(1), work, sleep(Duration::from_secs(1))).await?;

    let successor = |file: String, _| {
        fs::write(file, "successor").expect("there is room");
        ready(String::new())
    };
    tokio::spawn(group.contractor(2).run(|_| Some(1), successor));

    assert_eq!(supervisors.len(), 2);
    for supervisor in supervisors {
        supervisor.await.expect("its child has exited");
    }
    for file in &files {
        group.manager.result(file).await?;
        assert_eq!(fs::read_to_string(file).expect("it was written"), "successor");
    }
    Ok(())
}
