//! The reduced search agrees with the full one on the shipped models.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use althing_check::trace::read_header;
use althing_check::{Cut, Findings, Limits, Model, Progress, Status};
use althing_models::election;
use althing_test_support::{is_large, sized};

use crate::common::{SLOW_ELECTION_MUTANTS, affordable, quiet};
use crate::every_model::small_profiles;

fn verdicts(findings: &Findings) -> (Vec<(&'static str, Status)>, Option<usize>) {
    assert!(findings.is_ok(), "{findings}");
    (findings.properties.iter().map(|it| (it.name, it.status)).collect(), findings.combinations())
}

/// The full search of some quick profiles does not fit into memory, so it stops after about this many states.
const MAX_STATES: usize = 1_000_000;

fn stop_after(max_states: usize) -> Limits {
    let interrupt = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&interrupt);
    let watch = move |progress: &Progress| flag.store(progress.unique_states > max_states, Ordering::Relaxed);
    Limits { interrupt: Some(interrupt), watch: Some(Arc::new(watch)), ..Limits::default() }
}

/// The reduced search only reaches states that the full one does. So if it finds as many combinations, they are the same.
fn compare(model: &Model, bounds: &str, full: &Findings) {
    let reduced = model.space(bounds).expect("the bounds of a profile agree").verify(&quiet());
    assert_eq!(verdicts(&reduced), verdicts(full), "{} {bounds}", model.name);
}

fn full_search(model: &Model, bounds: &str, limits: &Limits) -> Findings {
    model.space(bounds).expect("the bounds of a profile agree").verify_in_full(limits)
}

#[test]
fn small_profiles_have_the_same_verdicts_and_combinations() {
    // The steps of the task models are slow without optimisation.
    let chosen = small_profiles().filter(|(model, _)| is_large() || !model.name.starts_with("task-"));
    chosen.for_each(|(model, bounds)| compare(&model, &bounds, &full_search(&model, &bounds, &quiet())));
}

#[test]
#[ignore = "takes minutes; .ci/checker runs it"]
fn quick_profiles_that_are_small_enough_have_the_same_verdicts_and_combinations() {
    for model in althing_models::all() {
        let mut too_large = Vec::new();
        for (name, bounds) in &model.quick {
            let full = full_search(&model, bounds, &stop_after(MAX_STATES));
            if full.cut == Some(Cut::Interrupt) {
                too_large.push(*name);
            } else {
                compare(&model, bounds, &full);
            }
        }
        let compared = model.quick.len() - too_large.len();
        println!("{}: {compared} profiles agree; too large: {too_large:?}", model.name);
        assert!(compared > 0, "no quick profile of {} is small enough to compare", model.name);
    }
}

#[test]
fn the_counts_are_the_same_for_any_number_of_threads() {
    for bounds in sized(["terms=2", "terms=2,symmetry=1"], ["terms=3", "terms=3,crashes=1,symmetry=1"]) {
        let counts = |threads| {
            let space = election::model().space(bounds).expect("the bounds agree");
            let findings = space.verify(&Limits { threads, ..quiet() });
            let progress = findings.progress;
            (verdicts(&findings), progress.unique_states, progress.states, progress.depth)
        };
        let alone = counts(1);
        [2, 5]
            .into_iter()
            .for_each(|threads| assert_eq!(counts(threads), alone, "{bounds}: {threads} threads"));
    }
}

#[test]
fn shrunk_counterexamples_can_be_replayed_and_are_the_same_for_any_number_of_threads() {
    let model = election::model();
    for mutant in affordable(&model.mutants, &SLOW_ELECTION_MUTANTS) {
        let [alone, trace] = [1, 3].map(|threads| {
            let space = mutant.space().expect("the bounds agree").only(mutant.expected).shortest_within(0);
            let mut properties = space
                .verify(&Limits { threads, until: Some(mutant.expected), ..quiet() })
                .into_report()
                .properties
                .into_iter();
            properties
                .find(|it| it.name == mutant.expected)
                .and_then(|it| it.trace)
                .expect("the mutant is caught")
        });
        assert_eq!(trace, alone, "{}", mutant.name);
        let file = trace.to_file(&model.header(&mutant.bounds, Some(mutant.name)));
        let mut file = file.as_bytes();
        let replay = model.replay(&read_header(&mut file).expect("a header"), file).expect("it conforms");
        assert!(replay.violation.is_some(), "{}", mutant.name);
    }
}
