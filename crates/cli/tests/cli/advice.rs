//! What `althing check` says besides its verdict: what was shown, and what to try. Each suggested command must work.

use std::io::{BufRead, BufReader};

use althing_test_support::sized;

use crate::check::spawn;
use crate::command::{last_line, printed, refused, run, text};

fn words(command: &str) -> Vec<&str> {
    command.split_whitespace().collect()
}

#[test]
fn a_single_profile_names_its_guarantee_and_the_settings_that_do_not_ship() {
    let shown = printed(&run(&words("check raft-election --bounds nodes=3,terms=1")));
    for line in [
        "The guarantee holds for 3 nodes, 1 term and no crashes: at most one leader per term.\n",
        "With pre_vote=0, pre-vote is off, but the library has it on by default.\n",
        "With check_quorum=0, ",
    ] {
        assert!(shown.contains(line), "{shown}");
    }

    let shown =
        printed(&run(&words("check raft-election --bounds nodes=2,terms=1,pre_vote=1,check_quorum=1")));
    assert!(!shown.contains("by default"), "{shown}");
}

#[test]
fn an_unfinished_search_claims_no_guarantee_and_suggests_a_walk_that_works() {
    for (model, bounds, fixed) in [
        ("contract-net", "contractors=3,tasks=2", "contractors=3,tasks=2"),
        // The default must be kept, or the walk would draw another number of nodes.
        ("raft-election", "nodes=3,terms=3", "nodes=3,terms=3"),
        ("raft-election", "five-servers", "nodes=5,symmetry=1"),
        // Symmetry contradicts the change of members that a walk would draw.
        ("raft-membership", "symmetry=1", "nodes=3,voters=0,terms=2,"),
    ] {
        let output = run(&["check", model, "--bounds", bounds, "--time-limit", "0s"]);
        let shown = text(&output.stdout);
        assert!(last_line(&output).starts_with("INCOMPLETE: nothing was violated so far"), "{shown}");
        assert!(shown.contains("none violated"), "{shown}");
        assert!(!shown.contains("guarantee holds"), "{shown}");

        let walk = shown.lines().find_map(|line| line.strip_prefix("  althing ")).expect("a command");
        assert!(walk.starts_with(&format!("walk {model} --bounds {fixed}")), "{walk}");
        printed(&run(&words(&format!("{walk} --steps 5 --seeds {}", sized("0..3", "0..100")))));
    }
}

#[test]
fn unfinished_profiles_get_one_line_each() {
    let shown = text(&run(&words("check raft-election --time-limit 0s")).stdout);
    let profiles = althing_models::election::model().quick.len();
    assert!(shown.lines().count() < profiles + 20, "{shown}");
}

#[test]
fn a_slow_search_suggests_symmetry_while_it_runs() {
    let mut child =
        spawn(&words("check raft-election --bounds nodes=5,terms=4 --threads 1 --force --time-limit 1min"));
    let mut hint = String::new();
    BufReader::new(child.stderr.take().expect("piped")).read_line(&mut hint).expect("a line");
    let is_running = child.try_wait().expect("its status is known").is_none();
    child.kill().expect("it can be stopped");
    child.wait().expect("it ends");

    assert!(hint.starts_with("hint: add symmetry=1 "), "{hint}");
    assert!(is_running);
}

#[test]
fn bounds_in_another_form_are_answered_with_the_command_that_works() {
    for (typed, meant) in [
        ("check raft --nodes 5", "check raft --bounds nodes=5"),
        ("check raft nodes=5", "check raft --bounds nodes=5"),
        ("check raft pre_vote=true", "check raft --bounds pre_vote=1"),
        ("check raft --bounds pre_vote=true", "check raft --bounds pre_vote=1"),
        ("check --pre-vote raft --terms=1 --threads 1", "check raft --threads 1 --bounds pre_vote=1,terms=1"),
        (
            "check raft --bounds nodes=2 terms=1 --bounds check-quorum=off",
            "check raft --bounds nodes=2,terms=1,check_quorum=0",
        ),
        ("walk raft --nodes 2 --steps 9", "walk raft --steps 9 --bounds nodes=2"),
    ] {
        let error = refused(&run(&words(typed)));
        assert!(error.ends_with(&format!("try `althing {meant}`")), "{typed}: {error}");

        let output = run(&words(&format!("{meant} --time-limit 0s --memory-limit 1000TB")));
        assert_ne!(output.status.code(), Some(2), "{meant}: {}", text(&output.stderr));
    }
}

#[test]
fn a_command_that_would_be_refused_is_not_suggested() {
    for (typed, cause) in [
        ("check raft --nodes 50", "it can be 1 to 9"),
        ("check paxos pre_vote=true", "unknown bound `pre_vote`"),
        ("check raft-election --losses 1", "need in_flight=1"),
        ("check raft --nodes", "`nodes` needs a number"),
        ("check raft nodes=true", "`nodes` needs a number"),
        ("check raft --bounds figure-8 --nodes 2", "but not both"),
        ("walk raft-membership --symmetry 1", "symmetry=1 "),
        ("check rafft nodes=3", "unknown model `rafft`"),
        ("liveness raft --nodes 5", "`liveness` takes no bounds"),
    ] {
        let error = refused(&run(&words(typed)));
        assert!(error.contains(cause), "{typed}: {error}");
        assert!(!error.contains("try `"), "{typed}: {error}");
    }
}
