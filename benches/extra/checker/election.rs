//! Explores the same election with several model checkers and compares their speed. Prints one table for
//! each set of bounds:
//!
//! `cargo bench -p althing-benches --bench checker`
//!
//! | model | checker | properties |
//! |---|---|---|
//! | `ActorModel` | stateright | the invariants of `twins`: four of states, four of steps, one witness |
//! | `ActorModel`, stripped | stateright | the same |
//! | plain model | stateright, the kit's engine | the same |
//! | cluster | stateright, the kit | the same, and that no step breaks its contract |
//! | cluster as shipped | the kit | all of `althing check`, with `Recoverability` and more witnesses |
//! | Promela | Spin | one assertion, Election Safety |
//!
//! Within the same bounds all these models have the same states. Tests check that the first five reach the
//! same states and that Spin finds as many, and each run here asserts their number. Only the original
//! `ActorModel` has more, because it also distinguishes states by the last delivered message; the stripped
//! version leaves that out. `ActorModel` cannot forget dead messages, so it is measured only in bounds in
//! which the others keep them too.
//!
//! The kit runs twice: with the full search, which visits these states, and with the reduced search of `verify`,
//! which gives the same verdicts from fewer. So compare the times, not the states per second.
//!
//! Each measurement is a complete run: the model is built, explored and freed. So the kit's caches start
//! empty every time. Spin's time includes the start of its process, but not the compilation of its
//! verifier. criterion measures, and the tables show its medians.
//!
//! Run this on an idle machine. All threads wait for the slowest one at the end of each level, so a thread
//! that has to wait for a core distorts the ratios.

use std::cell::{Cell, OnceCell};
use std::env;
use std::fs;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use althing::raft::election::invariants::Elections;
use althing_check::bounds::NamedBounds;
use althing_check::stateright::{Checked, Engine};
use althing_check::{Cluster, Findings, Limits, Space};
use althing_models::election::{self, Server};
use comfy_table::{CellAlignment, Table, presets};
use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, Criterion, SamplingMode, Throughput};
use stateright::{Checker, Model};

#[allow(dead_code, reason = "shared with the tests")]
#[path = "../../../models/tests/models/oracle/spin.rs"]
mod spin;
#[allow(dead_code, reason = "shared with the tests")]
#[path = "../../../models/tests/models/twins/mod.rs"]
mod twins;

use spin::{Mutant, Verifier};
use twins::actors::{Stripped, actors};
use twins::plain::Plain;
use twins::{Bounds, ours, ours_without_dead};

pub(crate) fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    let spin = has_spin();
    if !spin {
        eprintln!(
            "Spin is not measured, because spin or cc is missing. Install the Debian packages spin and gcc."
        );
    }
    let comparisons = [
        // The only case with the original `ActorModel`: it has so many more states that it takes seconds.
        Case { as_it_comes: Some(87_700), ..Case::new(Bounds::new(2, 2).with_pre_vote(), 21_841) },
        Case::new(Bounds::new(4, 1).with_check_quorum(), 118_153),
        Case { all: false, ..Case::new(Bounds::new(3, 2), 1_279_461) },
        Case { all: false, forgets: true, ..Case::new(Bounds::new(3, 3), 179_836) },
        // The nodes determine the network, so no state subsumes another.
        Case { all: false, forgets: true, ..Case::new(Bounds::new(5, 1), 5_817) },
    ]
    .map(|case| compare(&mut criterion, &case, spin));
    criterion.final_summary();
    let measured: Vec<_> = comparisons.iter().filter(|comparison| comparison.is_measured()).collect();
    if !measured.is_empty() {
        println!(
            "\nMedians. Relative times: 1 is the reduced search of the cluster with 2 threads. Tables: bytes per state."
        );
    }
    measured.into_iter().for_each(Comparison::print);
}

/// Bounds within which all models are explored.
struct Case {
    bounds: Bounds,
    /// Whether dead messages are removed from the network.
    forgets: bool,
    states: usize,
    /// The number of states of the original `ActorModel`, if it is measured.
    as_it_comes: Option<usize>,
    /// Whether the slow combinations are measured too: the `ActorModel`, the plain model, and stateright
    /// with one thread.
    all: bool,
}

impl Case {
    fn new(bounds: Bounds, states: usize) -> Self {
        Self { bounds, forgets: false, states, as_it_comes: None, all: true }
    }

    fn name(&self) -> String {
        let Bounds { servers, terms, pre_vote, check_quorum } = self.bounds;
        let with = |on: bool, what| if on { what } else { "" };
        let options = [
            with(terms > 1, "s"),
            with(pre_vote, ", pre-vote"),
            with(check_quorum, ", check-quorum"),
            with(self.forgets, ", without dead messages"),
        ];
        format!("{servers} servers, {terms} term{}", options.concat())
    }

    /// The cluster with the same behaviour as the models in `twins`.
    fn cluster(&self) -> Cluster<Server, Elections> {
        if self.forgets { ours_without_dead(self.bounds) } else { ours(self.bounds) }
    }

    fn plain(&self) -> Plain {
        if self.forgets { Plain::without_dead(self.bounds) } else { Plain::new(self.bounds) }
    }

    /// The same bounds for the model `raft-election`.
    fn of_model(&self) -> election::Bounds {
        let Bounds { servers: nodes, terms, pre_vote, check_quorum } = self.bounds;
        let reduce = self.forgets;
        election::Bounds { nodes, terms, reduce, pre_vote, check_quorum, ..election::Bounds::DEFAULT }
    }
}

fn compare(criterion: &mut Criterion, case: &Case, spin: bool) -> Comparison {
    let Case { bounds, states, .. } = *case;
    let mut lines = Lines::new(criterion, case.name());
    let threads: &[usize] = if case.all { &[1, 2] } else { &[2] };
    if let Some(states) = case.as_it_comes {
        lines.by_stateright("ActorModel", threads, states, || actors(bounds));
    }
    if case.all {
        lines.by_stateright("ActorModel, stripped", threads, states, || Stripped::new(bounds));
        lines.by_stateright("plain model", threads, states, || case.plain());
        for threads in [1, 2] {
            lines.by("plain model", KIT, threads, states, || explore_by_engine(&case.plain(), threads));
        }
    }
    lines.by_stateright(CLUSTER, threads, states, || Checked::new(case.cluster().into_space()));
    lines.by_kit(CLUSTER, states, || case.cluster().into_space());
    let shipped =
        || election::model().space(&case.of_model().text()).expect("the bounds are valid for the model");
    lines.by_kit("cluster as shipped", states, shipped);
    if spin {
        let verifier = || Verifier::compile(&case.of_model(), Mutant::Nothing);
        lines.by_prepared("Promela", SPIN, 1, states, verifier, explore_by_spin);
    } else {
        lines.missing("Promela", SPIN);
    }
    lines.finish()
}

// ---- Checkers ------------------------------------------------------------------------------

const CLUSTER: &str = "cluster";
const KIT: &str = "althing, full";
const REDUCED: &str = "althing, reduced";
const SPIN: &str = "Spin";

/// The number of states that a run found, and the size of its table of states, if the checker reports it.
struct Run {
    states: usize,
    table_bytes: Option<u64>,
}

fn explore_by_kit(space: &Space, verify: fn(&Space, &Limits) -> Findings, threads: usize) -> Run {
    let report = verify(space, &Limits { threads, ..Limits::default() });
    assert!(report.is_complete() && !report.is_violated(), "{report}");
    Run { states: report.progress.unique_states, table_bytes: Some(report.table_bytes) }
}

fn explore_by_engine(model: &Plain, threads: usize) -> Run {
    let engine = Engine::new(model).expect("the search supports the model's properties");
    let exploration = engine.run(&Limits { threads, ..Limits::default() });
    assert_eq!(exploration.cut, None);
    Run { states: exploration.progress.unique_states, table_bytes: Some(exploration.table_bytes) }
}

fn explore_by_spin(verifier: &Verifier) -> Run {
    let found = verifier.run();
    assert!(!found.violated);
    Run { states: found.states, table_bytes: None }
}

fn has_spin() -> bool {
    let runs = |program, version| Command::new(program).arg(version).output().is_ok();
    runs("spin", "-V") && runs("cc", "--version")
}

// ---- Measuring -----------------------------------------------------------------------------

/// The lines of a comparison that is being measured.
struct Lines<'a> {
    name: String,
    group: BenchmarkGroup<'a, WallTime>,
    lines: Vec<Line>,
    begun: SystemTime,
}

/// A line of a table.
struct Line {
    model: &'static str,
    checker: &'static str,
    threads: usize,
    states: usize,
    table_bytes: Option<u64>,
    /// In seconds. `None` if the checker is not installed.
    median: Option<f64>,
}

impl<'a> Lines<'a> {
    fn new(criterion: &'a mut Criterion, name: String) -> Self {
        let mut group = criterion.benchmark_group(&name);
        group.sample_size(10).sampling_mode(SamplingMode::Flat);
        group.warm_up_time(Duration::from_millis(100)).measurement_time(Duration::from_secs(1));
        Self { name, group, lines: Vec::new(), begun: SystemTime::now() }
    }

    fn by_stateright<M>(
        &mut self,
        model: &'static str,
        threads: &[usize],
        states: usize,
        build: impl Fn() -> M,
    ) where
        M: Model + Send + Sync + 'static,
        M::State: Clone + PartialEq + Hash + Send + Sync + 'static,
        M::Action: Clone + PartialEq,
    {
        let run = |states| Run { states, table_bytes: None };
        for &threads in threads {
            self.by(model, "stateright breadth-first", threads, states, || {
                run(build().checker().threads(threads).spawn_bfs().join().unique_state_count())
            });
        }
        for &threads in threads {
            self.by(model, "stateright depth-first", threads, states, || {
                run(build().checker().threads(threads).spawn_dfs().join().unique_state_count())
            });
        }
    }

    /// Measures the full search, which must find this many states, and the reduced one.
    fn by_kit(&mut self, model: &'static str, states: usize, space: impl Fn() -> Space) {
        let fewer = explore_by_kit(&space(), Space::verify, 1).states;
        for threads in [1, 2] {
            self.by(model, KIT, threads, states, || explore_by_kit(&space(), Space::verify_in_full, threads));
            self.by(model, REDUCED, threads, fewer, || explore_by_kit(&space(), Space::verify, threads));
        }
    }

    fn by(
        &mut self,
        model: &'static str,
        checker: &'static str,
        threads: usize,
        states: usize,
        run: impl Fn() -> Run,
    ) {
        self.by_prepared(model, checker, threads, states, || (), |()| run());
    }

    /// Like [`Lines::by`], with a preparation that is not measured.
    fn by_prepared<T>(
        &mut self,
        model: &'static str,
        checker: &'static str,
        threads: usize,
        states: usize,
        prepare: impl Fn() -> T,
        run: impl Fn(&T) -> Run,
    ) {
        let plural = if threads == 1 { "" } else { "s" };
        let name = format!("{model}, {checker}, {threads} thread{plural}");
        let (prepared, table_bytes) = (OnceCell::new(), Cell::new(None));
        self.group.throughput(Throughput::Elements(states as u64));
        self.group.bench_function(&name, |b| {
            let prepared = prepared.get_or_init(&prepare);
            b.iter(|| {
                let found = run(prepared);
                assert_eq!(found.states, states, "{name}");
                table_bytes.set(found.table_bytes);
            });
        });
        let median = median(&[&self.name, &name], self.begun);
        if median.is_some() {
            self.lines.push(Line { model, checker, threads, states, table_bytes: table_bytes.get(), median });
        }
    }

    fn missing(&mut self, model: &'static str, checker: &'static str) {
        self.lines.push(Line { model, checker, threads: 1, states: 0, table_bytes: None, median: None });
    }

    fn finish(self) -> Comparison {
        self.group.finish();
        Comparison { name: self.name, lines: self.lines }
    }
}

/// The median, in seconds, that criterion has written since then. There is none if the benchmark was
/// filtered out, only listed, or run once as a test.
fn median(names: &[&str], since: SystemTime) -> Option<f64> {
    let file = names.iter().fold(criterion_home(), |folder, name| folder.join(name));
    let file = file.join("new").join("estimates.json");
    if fs::metadata(&file).ok()?.modified().ok()? < since {
        return None;
    }
    let estimates: serde_json::Value = serde_json::from_slice(&fs::read(&file).ok()?).ok()?;
    Some(estimates["median"]["point_estimate"].as_f64()? / 1e9)
}

/// The folder in which criterion writes its results.
fn criterion_home() -> PathBuf {
    let beside_temporary = || Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("criterion");
    env::var_os("CRITERION_HOME").map_or_else(beside_temporary, PathBuf::from)
}

// ---- The tables ----------------------------------------------------------------------------

/// The results for one set of bounds.
struct Comparison {
    name: String,
    lines: Vec<Line>,
}

impl Comparison {
    fn is_measured(&self) -> bool {
        self.lines.iter().any(|line| line.median.is_some())
    }

    fn print(&self) {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        table.set_header([
            "model",
            "checker",
            "threads",
            "states",
            "time",
            "states/s",
            "relative time",
            "table",
        ]);
        table.column_iter_mut().skip(2).for_each(|column| column.set_cell_alignment(CellAlignment::Right));
        let base = self.lines.iter().find(|l| (l.model, l.checker, l.threads) == (CLUSTER, REDUCED, 2));
        let base = base.and_then(|line| line.median);
        self.lines.iter().for_each(|line| {
            table.add_row(line.cells(base));
        });
        println!("\n{}\n\n{table}", self.name);
    }
}

impl Line {
    /// Times are shown relative to `base`.
    fn cells(&self, base: Option<f64>) -> [String; 8] {
        let [model, checker] = [self.model, self.checker].map(str::to_owned);
        let Some(median) = self.median else {
            let [threads, states, speed, ratio, table] = Default::default();
            return [model, checker, threads, states, "not installed".into(), speed, ratio, table];
        };
        let states = self.states as f64;
        [
            model,
            checker,
            self.threads.to_string(),
            grouped(self.states),
            format!("{:.1} ms", median * 1e3),
            format!("{:.0} k", states / median / 1e3),
            base.map_or_else(String::new, |base| format!("{:.2}", median / base)),
            self.table_bytes.map_or_else(String::new, |bytes| format!("{:.1} B", bytes as f64 / states)),
        ]
    }
}

/// Formats a number with commas between the thousands.
fn grouped(n: usize) -> String {
    let digits = n.to_string();
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    groups.join(",")
}
