//! Uses the kit's command line as a user's program does. The variable `MODELS` chooses its models.

mod commit;

use std::process::ExitCode;

use althing_check::{CaveatKind, Model, cli};

use commit::{Bug, Node, cluster, live};

/// Text that means something to HTML, JavaScript, Mermaid or a terminal.
const HOSTILE: &str = "wrap: </script><!-- <b>\"a\" 'b' `c`</b> <img src=x onerror=alert(1)> &lt; #35; %%{init: {}}%% \
                       $$x$$ style:#f00; \u{fb02}\u{b0}lt\u{b6}\u{df} \u{2028}\u{202e}\x1b[2J\r\nend";

fn main() -> ExitCode {
    let plain = || Model::of("commit", || cluster(3, Bug::None));
    let hasty = || cluster(3, Bug::Hasty);
    cli::main(match std::env::var("MODELS").unwrap_or_default().as_str() {
        "none" => vec![],
        "twins" => vec![plain(), plain()],
        "twin-mutants" => vec![plain().with_mutant("a", "Durable", hasty).with_mutant("a", "Durable", hasty)],
        "plain" => vec![plain().with_mutant("hasty", "Durable", hasty)],
        "traceable" => vec![Model::of("commit", || cluster(3, Bug::None).traceable()).with_mutant(
            "hasty",
            "Durable",
            move || hasty().traceable(),
        )],
        "unwitnessed" => {
            vec![Model::of("commit", || cluster(2, Bug::None).sometimes("a miracle", |_| false))]
        }
        "bare" => vec![plain()],
        "survivors" => vec![plain().with_mutant("harmless", "Durable", || cluster(3, Bug::None))],
        "typo" => vec![plain().with_mutant("deaf", "it comits", || live(Bug::Deaf, commit::is_decided))],
        "careless" => vec![Model::of("commit", || commit::unchecked(3, Bug::None))],
        "vacuous" => vec![Model::of("commit", || live(Bug::None, |_| true))],
        "hopeless" => ["one", "two"].map(|name| Model::of(name, || live(Bug::None, |_| false))).into(),
        "broken" => vec![
            Model::of("nine", || cluster(9, Bug::Forgetful).traceable()),
            Model::of("stillborn", || cluster(2, Bug::None).always("Impossible", |_| false)),
        ],
        "guarantees" => vec![
            plain().guarantees("Durable", "commits are durable", &[]),
            Model::of("hasty", hasty).guarantees("Durable", "hasty commits are durable", &[]),
            Model::of("typo", || cluster(2, Bug::None)).guarantees("Duarble", "nothing checks this", &[]),
            Model::of("silent", || cluster(2, Bug::None)),
        ],
        "omissions" => vec![
            Model::of("commit", || live(Bug::None, commit::is_decided))
                .omits(CaveatKind::GoalsUnchecked, "a nightly job checks them")
                .omits_named(CaveatKind::MissedTimers, "Gone", "it was slow"),
        ],
        "no-reason" => vec![plain().omits(CaveatKind::MissedTimers, " ")],
        "unknown-bound" => vec![plain().guarantees("Durable", "commits are durable", &["nodes"])],
        "hostile" => vec![Model::of("../hostile", || {
            let describe = |node: &Node| format!("{HOSTILE}{}", if node.has_begun() { "!" } else { "" });
            cluster(2, Bug::None).describe(describe).each_node("</title><b>a/b;\x1b#", |cell| {
                assert!(!cell.machine.has_begun(), "{HOSTILE}");
                true
            })
        })],
        _ => vec![
            Model::of("commit", || live(Bug::None, commit::is_decided))
                .with_mutant("hasty", "Durable", move || hasty().traceable())
                .with_mutant("deaf", "it commits", || live(Bug::Deaf, commit::is_decided)),
        ],
    })
}
