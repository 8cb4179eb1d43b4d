use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::tools::cli::tests::empty_model;
use crate::verify::coverage::{Coverage, MISSED_TIMERS};

/// Some of these begin with another, and some differ only in a number.
const TIMERS: [&str; 6] =
    ["timer Bid", "timer Bids", "timer Bid_2", "timer Lease(1)", "timer Lease(12)", "timer Tidy"];

fn model(kind: CaveatKind, names: &[&'static str]) -> Model {
    names.iter().fold(empty_model(), |model, name| model.omits_named(kind, name, "it is slow"))
}

fn timers(missed: &[&str], covered: &[&str]) -> [Coverage; 1] {
    let set = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<_>>();
    [Coverage {
        kind: CaveatKind::MissedTimers,
        statement: MISSED_TIMERS,
        missed: &set(missed) - &set(covered),
        covered: set(covered),
    }]
}

fn some_timers() -> impl Strategy<Value = Vec<&'static str>> {
    prop::sample::subsequence(&TIMERS[..], 0..=TIMERS.len())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_timer_is_noted_unless_a_profile_covers_it_and_hidden_only_if_it_is_quoted(
        profiles in prop::collection::vec((some_timers(), some_timers()), 1..4),
        quotes in some_timers(),
    ) {
        // A missed timer gets the second kind if another one differs only in its number.
        let model = quotes.iter().fold(model(CaveatKind::MissedTimers, &quotes), |model, name| {
            model.omits_named(CaveatKind::TimersWithOtherNumbers, name, "it is slow")
        });
        let coverages: Vec<_> = profiles.iter().map(|(missed, covered)| timers(missed, covered)).collect();
        let checks = coverages.iter().map(|coverage| Noted { model: &model, profile: "", caveats: &[], coverage });
        let notes = merge(&checks.collect::<Vec<_>>());
        for timer in TIMERS {
            let is_missed = profiles.iter().any(|(missed, _)| missed.contains(&timer));
            let is_covered = profiles.iter().any(|(_, covered)| covered.contains(&timer));
            let expected = (is_missed && !is_covered).then_some(quotes.contains(&timer));
            let naming = notes.iter().filter(|note| note.names.iter().any(|name| name == timer));
            let are_hidden: Vec<_> = naming.map(|note| note.omission.is_some()).collect();
            prop_assert_eq!(are_hidden, Vec::from_iter(expected), "{}", timer);
        }
    }
}

fn printed(model: &Model, caveats: &[Caveat], coverage: &[Coverage]) -> String {
    NoteArgs::default().text(model, &merge(&[Noted { model, profile: "", caveats, coverage }]))
}

#[test]
fn acknowledging_other_numbers_does_not_hide_a_timer_that_never_expires() {
    let coverage = timers(&["timer Lease(2)", "timer Bid(1)"], &["timer Lease(1)"]);
    let gap = format!("  note: {MISSED_TIMERS}: timer Bid(1)\n");
    let variant = "  note: these timers expired only with other numbers: timer Lease(2)\n";
    assert_eq!(printed(&empty_model(), &[], &coverage), format!("{gap}{variant}"));

    let model = empty_model().omits(CaveatKind::TimersWithOtherNumbers, "it is slow");
    assert_eq!(printed(&model, &[], &coverage), gap);
}

#[test]
fn acknowledging_one_name_of_a_list_keeps_the_others() {
    let bounds = ["attempts", "terms"].map(str::to_owned).into();
    let caveats = Vec::from_iter(Caveat::naming(CaveatKind::Bounds, "beyond these bounds", bounds));
    let without = |kind, names| printed(&model(kind, names), &caveats, &[]);

    let complete = "  note: beyond these bounds: attempts; terms\n";
    assert_eq!(without(CaveatKind::Bounds, &[]), complete);
    assert_eq!(without(CaveatKind::Bounds, &["beyond"]), complete);
    assert_eq!(without(CaveatKind::SparedNodes, &["terms"]), complete);
    assert_eq!(without(CaveatKind::Bounds, &["terms"]), "  note: beyond these bounds: attempts\n");
    assert_eq!(without(CaveatKind::Bounds, &["attempts", "terms"]), "");
    assert_eq!(printed(&empty_model().omits(CaveatKind::Bounds, "it is slow"), &caveats, &[]), "");
}
