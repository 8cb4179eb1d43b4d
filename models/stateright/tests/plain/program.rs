//! Runs the program as a user does.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

const PROGRAM: &str = env!("CARGO_BIN_EXE_althing-stateright");

#[test]
fn the_screen_fits_a_terminal_and_is_the_one_in_the_readme() {
    let screen = stdout_of_success(&[]);

    // The shell's next prompt takes the last of 24 rows.
    assert!(screen.lines().count() < 24, "{screen}");
    assert!(screen.lines().all(|line| line.len() <= 80), "{screen}");
    assert!(screen.lines().last().is_some_and(|line| line.starts_with("PASSED")), "{screen}");

    let readme = include_str!("../../README.md").replace("\r\n", "\n");
    assert!(readme.contains(&screen), "this package's README must show this screen:\n{screen}");

    let beginning = screen.lines().take(10).collect::<Vec<_>>().join("\n");
    let front_page = include_str!("../../../../README.md").replace("\r\n", "\n");
    assert!(front_page.contains(&beginning), "the project's README must show these lines:\n{beginning}");
}

#[test]
fn the_help_says_what_the_searches_leave_out() {
    let help = stdout_of_success(&["--help"]);

    assert!(help.contains("The exhaustive searches do not model:"), "{help}");
    assert!(help.contains("`(forged)`"), "{help}");
    assert!(help.lines().all(|line| line.len() <= 80), "{help}");
}

#[test]
fn check_searches_the_given_sizes() {
    for (arguments, result) in [
        (
            &["check", "election-defaults", "3", "1"][..],
            "3 servers and 1 term, with the default settings: 3,396 states",
        ),
        (&["check", "election-defaults", "2"], "2 servers and 2 terms, with the default settings"),
        (&["check", "election", "2", "1"], "2 servers and 1 term, no pre-vote"),
    ] {
        let text = stdout_of_success(arguments);
        assert!(text.contains(result), "{text}");
        assert!(text.ends_with("PASSED: the guarantee holds here.\n"), "{text}");
    }
}

#[test]
fn each_model_prints_the_run_that_breaks_its_mutant() {
    for (model, guarantee) in [
        ("election", "one leader per term"),
        ("election-defaults", "one leader per term"),
        ("contract-net", "no double assignment"),
    ] {
        let text = stdout_of_success(&["mutant", model]);
        assert!(text.contains(&format!("This run violates \"{guarantee}\":\n   1. n")), "{text}");
        assert!(text.contains("\n      => "), "the run must show what the steps cause: {text}");
        assert!(!text.contains("forged"), "{text}");
        assert!(text.ends_with(&format!("PASSED: \"{guarantee}\" catches the mutant.\n")), "{text}");
    }
}

#[test]
fn wrong_usage_names_its_cause_and_shows_the_usage() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let busy_port = listener.local_addr().unwrap().port().to_string();

    for (arguments, cause) in [
        (&["prove"][..], "unexpected arguments [\"prove\"]"),
        (&["check"], "`check` needs a model"),
        (&["check", "election", "five"], "a size must be a whole number up to 9, not \"five\""),
        (&["check", "election", "10"], "a size must be a whole number up to 9"),
        (&["check", "election", "3", "1", "1"], "at most two sizes"),
        (&["check", "election", "1"], "no bug could elect two leaders"),
        (&["check", "election-defaults", "3", "0"], "no bug could elect two leaders"),
        (&["check", "contract-net", "1"], "no task could change hands"),
        (&["check", "contract-net", "2", "1"], "no task could change hands"),
        (&["mutant"], "`mutant` needs a model"),
        (&["mutant", "election", "again"], "unexpected arguments"),
        (&["explore", "paxos"], "there is no model \"paxos\""),
        (&["explore", "election", "0.0.0.0:80"], "is not a port"),
        (&["explore", "election", &busy_port], "cannot listen on port"),
    ] {
        let output = Command::new(PROGRAM).args(arguments).output().unwrap();
        let message = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{message}");
        assert!(message.contains(cause), "{message}");
        assert!(message.contains("Usage:"), "{message}");
    }

    assert!(stdout_of_success(&["--help"]).contains("Usage:"));
}

#[test]
fn the_explorer_serves_each_model_on_loopback() {
    for (model, first_action) in [
        ("election", "n0 times out: Election"),
        ("election-defaults", "n0 times out: Election"),
        ("contract-net", "n1 receives from n0: Announce"),
    ] {
        let child = Command::new(PROGRAM).args(["explore", model, "0"]).stdout(Stdio::piped()).spawn();
        let mut explorer = KillOnDrop(child.unwrap());

        let mut greeting = String::new();
        BufReader::new(explorer.0.stdout.as_mut().unwrap()).read_line(&mut greeting).unwrap();
        let address = greeting.split(' ').find_map(|word| word.strip_prefix("http://")).unwrap();
        assert!(address.starts_with("127.0.0.1:"), "{greeting}");

        let successors = get(address, "/.states/0");
        assert!(successors.contains(first_action), "{successors}");
    }
}

fn stdout_of_success(arguments: &[&str]) -> String {
    let output = Command::new(PROGRAM).args(arguments).output().expect("the program starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("the output is text")
}

/// The program prints its address just before it listens, so this waits for up to a minute.
fn get(address: &str, path: &str) -> String {
    for _ in 0..6_000 {
        let Ok(mut stream) = TcpStream::connect(address) else {
            thread::sleep(Duration::from_millis(10));
            continue;
        };

        let mut response = String::new();
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n").expect("the Explorer reads the request");
        stream.read_to_string(&mut response).expect("the Explorer answers");
        return response;
    }
    panic!("nothing listens on {address}");
}

struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
