//! Another user of the computer joins only if the group has certificates, or allows everybody.

use std::path::Path;
use std::{env, fs, thread};

use althing::{NodeId, NodeSet};
use althing_host::certificates::Certificates;
use althing_host::election::Election;
use althing_host::jobs::{Contractor, Manager};
use althing_host::network::Tls;
use althing_host::{Error, Setup, Timing};
use tempfile::TempDir;
use tokio::sync::Notify;

use crate::support::Port;
use crate::support::other_user::{OTHER_USER, exchange, is_root, run_as_other_user};

/// This variable has the manager's address, and makes the test's process a contractor.
const MANAGER: &str = "ALTHING_TEST_MANAGER";
const CERTIFICATES: &str = "ALTHING_TEST_CERTIFICATES";

#[tokio::test]
async fn another_users_contractor_needs_certificates_or_permission() -> Result<(), Error> {
    if let Ok(manager) = env::var(MANAGER) {
        println!("the contractor returns {:?}", do_one_job(manager).await);
        return Ok(());
    }
    if !is_root() {
        return Ok(());
    }

    let certificates = certificates();
    let test = thread::current().name().expect("it is the test's").to_string();
    for (has_certificates, allow_remote) in [(false, false), (true, false), (false, true)] {
        let folder = TempDir::new().expect("there is room");
        let mut setup = Setup::new("test", 0, &folder);
        setup.tls = has_certificates.then(|| Tls::in_folder(certificates.path(), NodeId::outside(0)));
        setup.allow_remote = allow_remote;
        let manager = Manager::<u8, u8>::start(setup, "127.0.0.1:0", Timing::default()).await?;
        manager.submit("job", &7).await?;

        // Unlike the path of the build folder, this one is open to the other user.
        let mut contractor = tokio::process::Command::new("/proc/self/exe");
        contractor.args(["--exact", &test, "--nocapture"]).env(MANAGER, manager.address().to_string());
        if has_certificates {
            contractor.env(CERTIFICATES, certificates.path());
        }
        let printed = run_as_other_user(contractor).await;

        if has_certificates || allow_remote {
            assert!(printed.contains("returns Ok(())"), "{printed}");
            assert_eq!(manager.result("job").await?, 7);
        } else {
            assert!(printed.contains("cannot join the manager"), "{printed}");
            assert!(
                printed.contains("Run all processes as one user, or give them certificates"),
                "{printed}"
            );
        }
    }
    Ok(())
}

async fn do_one_job(manager: String) -> Result<(), Error> {
    let mut contractor = Contractor::join("test", manager);
    if let Some(folder) = env::var_os(CERTIFICATES) {
        contractor = contractor.tls(Tls::in_folder(Path::new(&folder), NodeId::outside(1)));
    }

    let has_worked = Notify::new();
    let work = |task: u8, _| {
        has_worked.notify_one();
        std::future::ready(task)
    };
    contractor.run_until(|_| Some(1), work, has_worked.notified()).await
}

/// Certificates for the nodes 0 and 1, which the other user can read.
fn certificates() -> TempDir {
    let folder = TempDir::new_in("/tmp").expect("there is room");
    let certificates = Certificates {
        folder: folder.path().into(),
        program: "test".into(),
        nodes: NodeSet::first(2),
        hosts: Vec::new(),
        days: 365,
    };
    certificates.create().expect("there is room");

    let files = fs::read_dir(&folder).expect("it exists").flatten().map(|file| file.path());
    for path in files.chain([folder.path().into()]) {
        std::os::unix::fs::chown(path, Some(OTHER_USER), None).expect("root may");
    }
    folder
}

#[tokio::test]
async fn a_voter_listens_to_another_user_only_with_permission() -> Result<(), Error> {
    if !is_root() {
        return Ok(());
    }
    // A voter that reads the first bytes of a TLS handshake answers that it has no certificates.
    for (allow_remote, expected) in [(false, "a peer that another user runs"), (true, "does not use TLS")] {
        let folder = TempDir::new().expect("there is room");
        let port = Port::reserve();
        let mut setup = Setup::new("test", 0, &folder);
        setup.allow_remote = allow_remote;
        let _voter = Election::join(setup, [port.address], Timing::default()).await?;

        let answer = exchange(port.address, r"\x16\x03").await;
        assert!(answer.contains(expected), "{answer:?}");
    }
    Ok(())
}
