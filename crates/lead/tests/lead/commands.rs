//! Settings, certificates and the command `status`.

use std::fs;
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

use crate::group::{Group, PLAIN, until};

const LEASE: Duration = Duration::from_millis(500);

async fn await_status(group: &Group, arguments: &[&str], words: &str) -> Option<i32> {
    for _ in 0..2_000 {
        let output = group.run(&[&["status"], arguments].concat()).await;
        if String::from_utf8_lossy(&output.stdout).contains(words) {
            return output.status.code();
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("the status never says {words:?}");
}

#[tokio::test]
async fn wrong_settings_are_named() {
    let group = Group::new(1, LEASE).await;
    let alone = format!("--id 0 --peers {}", group.ports[0].address);
    for (arguments, words) in [
        ("--id 2 --peers 127.0.0.1:1,127.0.0.1:2".into(), "--id 2 is not in --peers"),
        ("--peers 127.0.0.1:1".into(), "--id"),
        ("--id 0 --peers 127.0.0.1:1,b".into(), "\"b\" is not an address"),
        (format!("{alone} --lease 5"), "--lease"),
        (format!("{alone} --lease 1ms"), "10 milliseconds to 24 hours"),
        (format!("{alone} --listen 0.0.0.0:0"), "use --certificates, or --allow-remote"),
        (format!("{alone} --certificates nowhere"), "nowhere/ca.pem"),
        (format!("{alone} --generation 1"), "three or more voters"),
        (format!("{alone} -- no-such-program"), "there is no such program in PATH"),
        (format!("{alone} -- ./no-such-file"), "it is not an executable file"),
        (format!("{alone} --"), "there is no program after `--`"),
        (format!("{alone} python3 agent.py"), "python3"),
        (String::from("status"), "--data"),
    ] {
        let output = group.run(&arguments.split(' ').collect::<Vec<_>>()).await;
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && error.contains(words), "{arguments}: {error}");
    }
}

#[tokio::test]
async fn a_voter_without_a_program_also_exits_if_the_leases_differ() {
    let mut group = Group::new(2, LEASE).await;
    group.start(0, &[], PLAIN);
    group.start(1, &["--lease", "1h"], "");
    for id in 0..2 {
        assert_eq!(group.exit_code(id).await, Some(2));
        assert!(group.log(id).contains("start them with --tokens-above"), "{}", group.log(id));
    }
}

#[tokio::test]
async fn with_certificates_a_lost_folder_is_refused_and_replaced() {
    let mut group = Group::new(3, LEASE).await;
    assert!(group.run(&["certificates"]).await.status.success());
    let flags = ["--certificates", "certificates", "--tokens-above", "40"];
    assert_eq!(await_status(&group, &["--id", "0"], "no voter answers").await, Some(1));
    group.start(0, &flags, PLAIN);
    assert_eq!(await_status(&group, &["--id", "0"], "does not take part yet").await, Some(1));
    (1..3).for_each(|id| group.start(id, &flags, ""));
    assert!(group.leader_after(0).await.token > 40);
    let leads = r#"{"is_running":true,"id":2,"takes_part":true,"leader":0,"token":"#;
    assert_eq!(await_status(&group, &["--id", "2", "--json"], leads).await, Some(0));

    // The address of a socket could not hold this path.
    let data = "a-new-folder/".repeat(12);
    let flags = [&flags[..], &["--data", &data]].concat();
    group.start(2, &flags, "");
    assert_eq!(group.exit_code(2).await, Some(2));
    assert!(group.log(2).contains("an empty folder and --generation 1"), "{}", group.log(2));
    fs::remove_dir_all(group.folder.path(&data)).expect("it exists");
    group.start(2, &[&flags[..], &["--generation", "1"]].concat(), "");
    assert_eq!(await_status(&group, &["--data", &data], "voter 0 leads").await, Some(0));
}

#[tokio::test]
async fn connections_leave_some_open_files_to_the_rest_of_the_process() {
    // This process holds the other end of each connection.
    rlimit::increase_nofile_limit(1_024).expect("the limit can be raised");
    let mut group = Group::new(1, LEASE).await;
    let mut limited = Command::new("sh");
    limited.args(["-c", r#"ulimit -n 64 && exec "$0" "$@""#, env!("CARGO_BIN_EXE_althing-lead")]);
    group.start_with(limited, 0, &[], PLAIN);
    group.leader_after(0).await;
    // Without a long backlog, the last ones would have to wait.
    let connect = |_| TcpStream::connect_timeout(&group.ports[0].address, Duration::from_secs(60));
    let _connections: Vec<_> = (0..250).map(connect).collect::<Result<_, _>>().expect("the backlog has room");
    until(|| group.log(0).find("Raise the limit with `ulimit -n`")).await;
    assert_eq!(await_status(&group, &["--id", "0"], "voter 0 leads").await, Some(0));
}

#[tokio::test]
async fn a_voter_warns_if_it_replaces_a_token_and_prints_no_secret() {
    for (value, warnings) in [(Some("swordfish"), 1), (Some(""), 0), (None, 0)] {
        let mut group = Group::new(1, LEASE).await;
        let mut voter = Command::new(env!("CARGO_BIN_EXE_althing-lead"));
        voter.env_remove("ALTHING_TOKEN").envs(value.map(|value| ("ALTHING_TOKEN", value)));
        voter.env("ALTHING_MARKET_TOKEN", "swordfish");
        let script = r#"[ "$ALTHING_MARKET_TOKEN" = swordfish ] && [ "$ALTHING_TOKEN" -gt 0 ]"#;
        group.start_with(voter, 0, &[], script);
        assert_eq!(group.exit_code(0).await, Some(0));
        let log = group.log(0);
        assert_eq!(log.matches("set ALTHING_MARKET_TOKEN").count(), warnings, "{log}");
        assert!(!log.contains("swordfish"));
    }
}

#[tokio::test]
async fn the_version_is_the_newest_release() {
    let release =
        include_str!("../../../../CHANGELOG.md").lines().find_map(|line| line.strip_prefix("## 0."));
    let printed = Group::new(1, LEASE).await.run(&["--version"]).await.stdout;
    assert_eq!(
        String::from_utf8_lossy(&printed),
        format!("althing-lead 0.{}\n", release.expect("there is one"))
    );
}
