//! The strong tie: builds the harness, and judges every path of it.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use althing_models::election::mutants::{Broken, MUTANTS};
use althing_prover::{Backend, Harness, Spec, Verdict, test_instructions, test_refusals};
use anyhow::{Context, Result, anyhow, bail, ensure};

use crate::explored::{ELECTION_INVARIANTS, HARMLESS};
use crate::job::Job;
use crate::specs::{Specs, read};
use crate::subject::Subject;
use crate::ties::bugs::ElectionBug;

/// Vector instructions and relative lookup tables would only make the executor larger.
const BUILD: &str = "rustc -q --locked -p althing-harness --profile proof --message-format=json-render-diagnostics -- \
                     --emit=llvm-ir,link -Cno-vectorize-loops -Cno-vectorize-slp -Crelocation-model=static";

/// The sources that a step of the election runs.
const ELECTION_FILES: [&str; 9] = [
    "raft/election/mod",
    "raft/election/config",
    "raft/election/rules",
    "raft/election/role",
    "raft/election/message",
    "raft/ballot",
    "quorum",
    "node",
    "outbox",
];

static HARNESS: LazyLock<Result<Harness>> = LazyLock::new(build);

pub(crate) fn jobs<'a>(specs: &'a Specs, backend: &'a Backend) -> Vec<Job<'a>> {
    let Specs { election, award, paxos, .. } = specs;
    let proves = |name, spec: &'a Spec, subject, what: &'a str, elsewhere: &'a [&str]| {
        Job::new(name, "proved", move || {
            let (paths, actions) = match check(spec, subject, 0, backend)? {
                Verdict::Proved { paths, actions } => (paths, actions),
                Verdict::Rejected(why) => bail!(why),
            };
            let missing: Vec<_> =
                spec.actions().filter(|it| !actions.contains(*it) && !elsewhere.contains(it)).collect();
            ensure!(missing.is_empty(), "no path takes {missing:?}");
            Ok(format!("all {paths} paths of {what} keep to the specification"))
        })
    };
    let rejects = |name, spec: &'a Spec, subject, variants: BTreeSet<(usize, String)>| {
        Job::new(name, "rejected", move || {
            let lines = variants.iter().map(|(variant, name)| {
                match check(spec, subject, *variant, backend).context(name.clone())? {
                    Verdict::Proved { .. } => bail!("{name} passes"),
                    Verdict::Rejected(why) => {
                        Ok(format!("\n{name}: {}", why.lines().next().unwrap_or_default()))
                    }
                }
            });
            Ok(format!("with inputs that the machine code confirms:{}", lines.collect::<Result<String>>()?))
        })
    };
    let mutants = MUTANTS.iter().filter(|it| {
        it.broken != Broken::Nothing && it.name != HARMLESS && ELECTION_INVARIANTS.contains(&it.expected)
    });
    let bugs = ElectionBug::ALL.iter().map(|bug| format!("{bug:?}")).enumerate();
    let truncating = BTreeSet::from([(0, "Truncating".into())]);
    vec![
        proves("election/paths", election, Subject::Election, "Election::step and restart", &[]),
        Job::new("executor/instructions", "tested", || {
            Ok(format!("{} cases agree with native Rust", test_instructions(backend)?))
        }),
        Job::new("executor/refusals", "tested", || {
            Ok(format!("it stops at {} programs that it cannot decide", test_refusals(backend)?))
        }),
        Job::new("election/methods", "tested", check_methods),
        proves("election/calls", election, Subject::ElectionInRaft, "the calls from Raft", &[]),
        proves(
            "award/paths",
            award,
            Subject::Ledger,
            "Ledger::apply, with one task,",
            &["confirm", "acknowledge"],
        ),
        proves("paxos/paths", paxos, Subject::Acceptor, "the acceptor", &["narrow", "propose", "learn"]),
        rejects(
            "election/broken-rules",
            election,
            Subject::ElectionMutant,
            mutants.map(|it| (it.broken as usize, it.name.into())).collect(),
        ),
        rejects("election/bugs", election, Subject::ElectionBug, bugs.collect()),
        rejects("award/bugs", award, Subject::LedgerBug, truncating.clone()),
        rejects("paxos/bugs", paxos, Subject::AcceptorBug, truncating),
    ]
}

fn check(spec: &Spec, subject: Subject, variant: usize, backend: &Backend) -> Result<Verdict> {
    let harness = HARNESS.as_ref().map_err(|error| anyhow!("{error:#}"))?;
    let subject =
        Subject::ALL.iter().position(|it| *it == subject).context("the harness lacks this subject")?;
    harness.check(spec, &[("subject", subject as u128), ("variant", variant as u128)], backend)
}

fn build() -> Result<Harness> {
    let output = Command::new("cargo")
        .args(BUILD.split(' '))
        .stderr(Stdio::inherit())
        .output()
        .context("cannot start cargo")?;
    ensure!(output.status.success(), "the harness does not compile");
    let mut messages = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<serde_json::Value>();
    let program = messages
        .find_map(|it| it.ok()?["executable"].as_str().map(PathBuf::from))
        .context("cargo names no program")?;
    // Earlier builds leave their files behind. The right IR is next to the file that cargo has copied.
    let content = fs::read(&program)?;
    let mut files = fs::read_dir(program.with_file_name("deps"))?.flatten().map(|entry| entry.path());
    let original = files.find(|it| it.extension().is_none() && fs::read(it).is_ok_and(|it| it == content));
    let ir = fs::read_to_string(original.context("the harness's LLVM IR is missing")?.with_extension("ll"))?;
    let compiler = ir.split_once("!\"rustc version ").and_then(|(_, rest)| rest.split('"').next());
    eprintln!("The harness was compiled by rustc {}.", compiler.unwrap_or("of an unknown version"));
    Ok(Harness { ir, program })
}

/// The compiler notices a new event, but not a new way to create or change an election, or code that hides from the harness.
fn check_methods() -> Result<String> {
    let harness = read("models/proof/harness/src/election.rs")?;
    let mut count = 0;
    for file in ELECTION_FILES {
        let source = read(&format!("src/{file}.rs"))?;
        for text in ["PartialEq for", "cfg!", "cfg(not", "        #[cfg(", "debug_assert"] {
            ensure!(
                !source.contains(text),
                "src/{file}.rs has `{}`, which can hide state or code from the harness",
                text.trim()
            );
        }
    }
    for file in ["mod", "config"] {
        let source = read(&format!("src/raft/election/{file}.rs"))?;
        for item in source.split("\n    pub").skip(1) {
            let Some((_, rest)) = item.split_once("fn ").filter(|(visibility, _)| !visibility.contains('\n'))
            else {
                continue;
            };
            let signature = rest.split('{').next().unwrap_or_default();
            let name = signature.split(['(', '<']).next().unwrap_or_default();
            if !signature.contains("(&self)") {
                ensure!(
                    [".", "::"].iter().any(|it| harness.contains(&format!("{it}{name}("))),
                    "the harness never calls `{name}`"
                );
                count += 1;
            }
        }
    }
    ensure!(count > 0, "no method was found");
    Ok(format!("the harness calls all {count} methods that create or change an election"))
}
