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
use crate::specs::Specs;
use crate::subject::Subject;
use crate::ties::bugs::ElectionBug;

/// Vector instructions and relative lookup tables would only make the executor larger.
const BUILD: &str = "rustc -q --locked -p althing-harness --profile proof --message-format=json-render-diagnostics -- \
                     -Cno-vectorize-loops -Cno-vectorize-slp -Crelocation-model=static";

/// The actions of `award.lisp` that only a manager takes, and those that no call about another task takes.
const MESSAGES: [&str; 4] = ["confirm", "acknowledge", "dismiss", "disclaim"];
const DIRECT: [&str; 9] =
    ["confirm", "acknowledge", "dismiss", "disclaim", "offer", "award", "accept", "pay", "revive"];

/// The actions of `one-worker.lisp`, by the machine that takes them.
const OF_CONTRACTOR: [&str; 7] = ["store", "ask", "work", "stop", "finish", "end-lease", "forget-claims"];
const OF_MANAGER: [&str; 6] = ["award", "release", "close", "wait", "grant", "dismiss"];

static HARNESS: LazyLock<Result<Harness>> = LazyLock::new(build);

pub(crate) fn jobs<'a>(specs: &'a Specs, backend: &'a Backend) -> Vec<Job<'a>> {
    let Specs { election, award, paxos, one_worker, .. } = specs;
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
    // These harnesses have assertions in place of records, so any specification will do.
    let asserts = |name, subject, what: &'a str| {
        Job::new(name, "proved", move || match check(election, subject, 0, backend)? {
            Verdict::Proved { paths, .. } => Ok(format!("on all {paths} paths, {what}")),
            Verdict::Rejected(why) => bail!(why),
        })
    };
    vec![
        proves("election/paths", election, Subject::Election, "Election::step and restart", &[]),
        Job::new("executor/instructions", "tested", || {
            Ok(format!("{} cases agree with native Rust", test_instructions(backend)?))
        }),
        Job::new("executor/refusals", "tested", || {
            Ok(format!("it stops at {} programs that it cannot decide", test_refusals(backend)?))
        }),
        asserts("outbox/paths", Subject::Outbox, "an outbox of any length keeps its order and its syncs"),
        asserts("jobs/workers", Subject::Workers, "a key gets a worker only while it has none"),
        proves("election/calls", election, Subject::ElectionInRaft, "the calls from Raft", &[]),
        proves("leases/paths", &specs.leadership, Subject::Leadership, "Leadership::step and restart", &[]),
        proves("award/record", award, Subject::LedgerRecord, "a change to any one record", &MESSAGES),
        proves("award/paths", award, Subject::Ledger, "Ledger::apply and the task list's calls", &MESSAGES),
        proves("award/neighbour", award, Subject::LedgerNeighbour, "a call about another task", &DIRECT),
        proves(
            "one-worker/contractor",
            one_worker,
            Subject::Contractor,
            "a Contractor with two tasks",
            &OF_MANAGER,
        ),
        asserts(
            "one-worker/ranges",
            Subject::Ranges,
            "a contractor's floor and gaps have exactly the dropped tasks",
        ),
        proves(
            "one-worker/manager",
            one_worker,
            Subject::Manager,
            "a Manager with two agents",
            &OF_CONTRACTOR,
        ),
        proves(
            "one-worker/neighbour",
            one_worker,
            Subject::ManagerNeighbour,
            "a Manager with two tasks",
            &OF_CONTRACTOR,
        ),
        proves("paxos/paths", paxos, Subject::Acceptor, "the acceptor", &["narrow", "propose", "learn"]),
    ]
}

/// The checks that the ties reject broken code.
pub(crate) fn mutant_jobs<'a>(specs: &'a Specs, backend: &'a Backend) -> Vec<Job<'a>> {
    let Specs { election, award, paxos, .. } = specs;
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
    let metadata = cargo("metadata --no-deps --format-version=1", None)?;
    let ir = path_in(&metadata, "target_directory")?.join("harness.ll");
    let emit = format!("--emit=llvm-ir={}", ir.display());
    let compile =
        || path_in(&cargo(BUILD, Some(&emit)).context("the harness does not compile")?, "executable");
    let program = compile()?;
    // Cargo does not know of the IR. If it reuses a program, the IR may be gone, or be that of a later build with other flags.
    let modified = |path| fs::metadata(path).and_then(|it| it.modified());
    if !matches!((modified(&ir), modified(&program)), (Ok(ir), Ok(program)) if ir <= program) {
        cargo("clean -q -p althing-harness --profile proof", None)?;
        compile()?;
    }
    let ir = fs::read_to_string(ir).context("the harness's LLVM IR is missing")?;
    let compiler = ir.split_once("!\"rustc version ").and_then(|(_, rest)| rest.split('"').next());
    eprintln!("The harness was compiled by rustc {}.", compiler.unwrap_or("of an unknown version"));
    Ok(Harness { ir, program })
}

fn cargo(arguments: &str, last: Option<&str>) -> Result<Vec<u8>> {
    let mut command = Command::new("cargo");
    command.args(arguments.split(' ').chain(last)).stderr(Stdio::inherit());
    let output = command.output().context("cannot start cargo")?;
    ensure!(output.status.success(), "cargo has failed");
    Ok(output.stdout)
}

/// The path in the first of cargo's JSON messages that has this field.
fn path_in(messages: &[u8], field: &str) -> Result<PathBuf> {
    let mut messages = serde_json::Deserializer::from_slice(messages).into_iter::<serde_json::Value>();
    messages
        .find_map(|it| it.ok()?[field].as_str().map(PathBuf::from))
        .with_context(|| format!("cargo names no {field}"))
}
