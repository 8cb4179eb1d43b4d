//! Laws of the fault model. They compare everything that an invariant can be shown, so they need no luck with a property.

use std::collections::HashSet;
use std::sync::Mutex;

use althing_check::View;
use althing_check::trace::read_header;

use super::naive::Combination;
use super::*;

/// The maximum number of random runs per combination. It is high because few runs hit several specific crash points.
const MAX_RUNS: u64 = 5_000_000;

/// A small case with crashes. Symmetry would show the invariant only one of all states that are alike.
pub(super) fn crashing(case: &Case) -> Case {
    let mut case = case.clone().with_two_nodes_at_most();
    case.events.budgets = Some(case.events.budgets.map_or([1, 1], |budgets| budgets.map(|it| it.min(2))));
    case.faults.crashes = case.faults.crashes.saturating_add(1);
    case.search.symmetry = false;
    case.search.is_exhaustive = true;
    case
}

/// What the naive explorer reaches, unless the case is too large or its machine is broken.
pub(super) fn naively_reached(case: &Case) -> Result<HashSet<Combination>, TestCaseError> {
    match explore(case) {
        Explored::Complete(found) if found.shortest[CONTRACT].is_none() => Ok(found.combinations),
        _ => Err(TestCaseError::reject("too large, or broken")),
    }
}

pub(super) fn combination(view: &View<'_, Node, Past>) -> Combination {
    let running = view.cells().filter(|cell| view.running().any(|machine| machine.config.id == cell.node));
    (running.map(|cell| (cell.machine.clone(), cell.disk.0)).collect(), view.history().clone())
}

fn reached(case: &Case) -> HashSet<Combination> {
    reached_by(case, |space| drop(space.shortest_within(0).verify(&limits(case))))
}

pub(super) fn reached_by(case: &Case, search: impl FnOnce(Space)) -> HashSet<Combination> {
    let shown = Arc::new(Mutex::new(HashSet::new()));
    let record = shown.clone();
    // A witness that is never true sees every state that is reached, and no other.
    let cluster = with_dead(cluster::<Past>(case), case).sometimes("recorded", move |view| {
        record.lock().expect("no panic").insert(combination(view));
        false
    });
    search(cluster.into_space());
    std::mem::take(&mut shown.lock().expect("no panic"))
}

/// Checks that the kit and the naive explorer reach the same nodes, disks and histories, and returns what the kit reaches.
pub(super) fn compare_reached(case: &Case) -> Result<HashSet<Combination>, TestCaseError> {
    let expected = naively_reached(case)?;
    let found = reached(case);
    prop_assert_eq!(found.difference(&expected).next(), None, "the kit makes this up");
    prop_assert_eq!(expected.difference(&found).next(), None, "the kit misses this");
    Ok(found)
}

#[test]
fn the_kit_reaches_what_a_crash_between_any_two_operations_does() {
    for_random_cases(15, &["outputs", "restart writes", "first inputs", "ordered"], |case, count| {
        let case = &crashing(case);
        let found = compare_reached(case)?;
        let mut starts = case.table.starts.iter().flat_map(|start| &start.effects);
        let kinds = [
            (found.iter().any(|(_, past)| past.latest.values().any(|code| code / 10 == 1)), "outputs"),
            (
                case.faults.crashes > 1 && starts.any(|it| matches!(it, machine::Effect::Write(_))),
                "restart writes",
            ),
            (!case.events.first.is_empty(), "first inputs"),
            (case.links.is_some(), "ordered"),
        ];
        kinds.into_iter().filter(|(applies, _)| *applies).for_each(|(_, kind)| count(kind));
        Ok(())
    });
}

/// Random runs take their steps on live nodes, so this is what ties them to the fault model.
#[test]
fn random_runs_reach_all_of_a_small_case_and_make_nothing_up() {
    for_random_cases(12, &["complete", "ordered"], |case, count| {
        let case = &crashing(case);
        let expected = naively_reached(case)?;
        let found = reached_by(case, |space| drop(space.verify_at_random(20, 25, &quiet())));
        prop_assert_eq!(found.difference(&expected).next(), None, "random runs make this up");
        if expected.len() <= 12 {
            let stands_still = matches!(explore(case), Explored::Complete(found) if found.stands_still);
            for missed in expected.difference(&found).cloned() {
                let known = expected.clone();
                let space = with_dead(cluster::<Past>(case), case)
                    .always("NotMadeUp", move |view| known.contains(&combination(view)))
                    .always("Missed", move |view| combination(view) != missed)
                    .into_space();
                let runs = space.verify_at_random(MAX_RUNS, 25, &quiet());
                // Sampling stops at the first run in which time cannot advance or a step always overflows its link.
                prop_assume!(!(stands_still && is_violated(&runs, "Declaration")));
                prop_assert!(is_violated(&runs, "Missed"), "{runs}\nThe search: {}", space.verify(&quiet()));
            }
            count("complete");
        }
        case.links.inspect(|_| count("ordered"));
        Ok(())
    });
}

/// In few of the other cases does the moment of a restart matter. Here it begins a deadline, or the history sees its output.
#[test]
fn the_kit_reaches_what_an_outage_after_any_crash_does() {
    for_random_cases(12, &["deadline", "output"], |case, count| {
        let mut case = crashing(case);
        case.faults.crashes = case.faults.crashes.min(2);
        let (kind, effect) = if case.search.notes {
            case.events.windows = Some([(1, Some(0)), (2, Some(0))]);
            ("deadline", machine::Effect::Arm(0))
        } else {
            case.table.observed = [false, true, false];
            ("output", machine::Effect::Output(1))
        };
        case.table.starts.iter_mut().for_each(|start| start.effects.push(effect));
        compare_reached(&case)?;
        count(kind);
        Ok(())
    });
}

/// In few of the other cases does a restart resend a message whose original is still in flight. Here node 0 stores a
/// message, sends it and has an output, and a restart resends it. The phase of node 1 counts the copies. If the output is
/// missing, the crash was within that step, so only an outage lets both copies arrive.
#[test]
fn the_kit_reaches_what_an_outage_before_a_resent_message_does() {
    use machine::Effect::{Broadcast, Output, Write};

    for_random_cases(10, &["both copies"], |case, count| {
        let mut case = crashing(case);
        case.links = None;
        case.faults = case::Faults { copies: Some(1), crashes: 1, duplicates: 0, ..case.faults };
        case.events.prologue.clear();
        case.events.repeats_prologue = false;
        case.events.first = vec![(0, 0)];
        case.events.budgets = Some([0, 1]);

        let rule = |phase, effects: &[_]| machine::Rule { phase, effects: effects.into() };
        let table = &mut case.table;
        table.nodes = 2;
        table.observed = [false, true, false];
        table.exception = None;
        table.starts = [rule(0, &[]), rule(3, &[Broadcast(0)])];
        table.rules.fill(None);
        // The input in phase 0, and the first kind of message in phases 0 and 1.
        table.rules[0] = Some(rule(3, &[Write(1), Broadcast(0), Output(1)]));
        table.rules[4] = Some(rule(1, &[]));
        table.rules[machine::EVENTS + 4] = Some(rule(2, &[]));

        let found = compare_reached(&case)?;
        if found.iter().any(|(nodes, past)| nodes[1].0.phase == 2 && past.latest.is_empty()) {
            count("both copies");
        }
        Ok(())
    });
}

/// In few of the other cases does it matter that a crash empties the node's socket. Here node 0 sends three messages on a
/// link without losses. A crash within a step loses one, so only an emptied socket lets node 1 see the third one first.
#[test]
fn the_kit_reaches_what_a_crash_with_messages_in_the_socket_does() {
    use machine::Effect::{Broadcast, Output, Write};

    for_random_cases(10, &["third one first"], |case, count| {
        let mut case = crashing(case);
        case.links = Some(case::Links { capacity: 3, breaks: false });
        case.faults =
            case::Faults { copies: Some(1), crashes: 1, losses: 0, duplicates: 0, cuts: 0, ..case.faults };
        case.events.first = vec![(0, 0)];
        case.events.prologue.clear();
        case.events.repeats_prologue = false;
        case.events.budgets = Some([0, 1]);
        let rule = |phase, effects: &[_]| machine::Rule { phase, effects: effects.into() };
        let table = &mut case.table;
        table.nodes = 2;
        table.observed = [false, true, false];
        table.starts = [rule(0, &[]), rule(2, &[])];
        // In phase 0: the input, and the two kinds of messages.
        table.rules[0] = Some(rule(1, &[Broadcast(0), Broadcast(0), Broadcast(1)]));
        table.rules[4] = Some(rule(2, &[Write(1)]));
        table.rules[5] = Some(rule(3, &[Output(1)]));
        let found = compare_reached(&case)?;
        found
            .iter()
            .any(|(nodes, _)| nodes[1].0.phase == 3 && nodes[1].1 == 0)
            .then(|| count("third one first"));
        Ok(())
    });
}

#[test]
fn the_default_network_has_every_behaviour_of_the_others() {
    for_random_cases(12, &["in flight", "ordered", "fewer"], |case, count| {
        let mut other = crashing(case);
        other.faults.copies = other.faults.copies.or(Some(1));
        // A break gives inputs, and a prologue delivers in an order that depends on the network.
        other.links.iter_mut().for_each(|links| links.breaks = false);
        other.events.prologue.clear();
        naively_reached(&other)?;
        let default = Case {
            links: None,
            faults: case::Faults { copies: None, cuts: 0, ..other.faults },
            ..other.clone()
        };
        let [some, all] = [&other, &default].map(reached);
        prop_assert_eq!(some.difference(&all).next(), None);
        count(if other.links.is_some() { "ordered" } else { "in flight" });
        (some.len() < all.len()).then(|| count("fewer"));
        Ok(())
    });
}

#[test]
fn every_run_is_replayed_from_its_file() {
    for_random_cases(15, &["captions"], |case, count| {
        let case = &crashing(case);
        naively_reached(case)?;
        let space = cluster::<Past>(case).traceable().into_space();
        for seed in 0..10 {
            let mut state = space.initial();
            let mut run = Vec::new();
            for choice in althing_check::walk::choices(seed).take(12) {
                let mut actions = Vec::new();
                space.enabled(&state, &mut actions);
                let Some(action) = actions.get(choice as usize % actions.len().max(1)) else { break };
                state = space.apply(&state, *action).expect("it is enabled");
                run.push(*action);
            }
            let header =
                read_header(&mut &br#"{"althing_trace":1,"model":"","bounds":""}"#[..]).expect("a header");
            let file = space.trace(&run, "").to_file(&header);
            let (_, steps) = file.split_once('\n').expect("a header");
            let lines = space.read_lines(&header, steps.as_bytes()).expect("lines");
            let replayed =
                space.actions_of(&lines).map_err(|error| TestCaseError::fail(format!("{error}: {file}")))?;
            let end =
                replayed.into_iter().try_fold(space.initial(), |state, action| space.apply(&state, action));
            prop_assert_eq!(end, Some(state), "{}", file);
            file.contains("-- step").then(|| count("captions"));
        }
        Ok(())
    });
}
