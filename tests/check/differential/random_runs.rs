//! Random runs take their steps on live nodes. On random machines, each must be a run of the space, must end at its first
//! violation, and must accuse only goals that the exhaustive check finds violated. Together they must find what a search finds.

use althing_check::walk::{Kind, Walk};
use althing_check::{Action, State};

use super::*;

const STEPS: usize = 40;

/// The longest counterexample that random runs must find, and how many runs they get for it.
const SHALLOW: usize = 4;
const MAX_RUNS: u64 = 30_000;

/// `None` unless the space allows the action. It does not list the messages that change nothing, and a walk takes none.
fn after(space: &Space, state: &State, action: Action) -> Option<State> {
    let mut enabled = Vec::new();
    space.enabled(state, &mut enabled);
    space.apply(state, action).filter(|_| enabled.contains(&action))
}

/// The cases whose machines keep their contract, with what the naive explorer has found.
fn sound(case: &Case) -> Result<Found, TestCaseError> {
    match explore(case) {
        Explored::Complete(found) if found.is_sound() && found.shortest[CONTRACT].is_none() => Ok(*found),
        _ => Err(TestCaseError::reject("too large, or broken")),
    }
}

#[test]
fn each_walk_is_a_run_of_the_space_and_ends_at_its_first_violation() {
    let kinds = ["violated", "clean", "ordered", "Crash", "Restart", "Lose", "Duplicate"];
    for_random_cases(60, &kinds, |case, count| {
        let case = &if case.search.notes { fault_model::crashing(case) } else { case.clone() };
        let space = with_properties(cluster::<Past>(case), case, Past::clone).into_space();
        prop_assume!(
            space.try_fuzz(&[]).err().is_none_or(|it| it.trace().is_some_and(|it| it.cause().is_none()))
        );
        // Without invariants, a run goes on through states that are wrong, and so gets further.
        let unjudged = cluster::<Past>(case).into_space();
        for (seed, space) in (0..8).zip([&space, &unjudged].into_iter().cycle()) {
            let mut walk = Walk::new(space);
            let violation = walk.wander(seed, STEPS, || false).err();
            let mut state = space.initial();
            for (step, action) in walk.actions().iter().enumerate() {
                prop_assert!(
                    space.violated_safety(&state).is_empty(),
                    "seed {seed} has passed a violation at {step}"
                );
                let next = after(space, &state, *action);
                state =
                    next.ok_or_else(|| TestCaseError::fail(format!("seed {seed}: {action:?} at {step}")))?;
            }
            let violated = space.violated(&state).first().copied();
            let blamed = violation.as_ref().map(|it| it.property).filter(|it| *it != "Declaration");
            prop_assert_eq!(blamed, violated, "seed {}", seed);
            count(if violated.is_some() { "violated" } else { "clean" });
            let faults =
                [Kind::Crash, Kind::Restart, Kind::Lose, Kind::Duplicate].into_iter().zip(&kinds[3..]);
            faults.filter(|(kind, _)| walk.taken(*kind) > 0).for_each(|(_, name)| count(name));
        }
        case.links.inspect(|_| count("ordered"));
        Ok(())
    });
}

#[test]
fn random_runs_find_every_shallow_violation() {
    for_random_cases(40, &["found"], |case, count| {
        let found = sound(case)?;
        for (name, steps) in NAMES.iter().zip(found.shortest).take(WITNESS) {
            if steps.is_some_and(|steps| (1..=SHALLOW).contains(&steps)) {
                let space = with_properties(cluster::<Past>(case), case, Past::clone).into_space().only(name);
                let finds = |seed| Walk::new(&space).wander(seed, 3 * SHALLOW, || false).is_err();
                prop_assert!((0..MAX_RUNS).any(finds), "{}", space.verify(&quiet()));
                count("found");
            }
        }
        Ok(())
    });
}

#[test]
fn a_fair_run_accuses_only_goals_that_are_violated() {
    let conditions: [fn(&[&Node]) -> bool; 3] = [
        |all| all.iter().any(|it| it.phase > 1),
        |all| all.iter().all(|it| it.phase != 0),
        |all| all.iter().all(|it| it.phase != 2),
    ];
    for_random_cases(25, &["holds", "accused"], |case, count| {
        let mut case = case.clone().with_two_nodes_at_most();
        case.search.symmetry = false;
        sound(&case)?;
        let limits = limits_within(&case, max_states(10_000));
        for (reached, stays) in conditions.into_iter().flat_map(|it| [(it, false), (it, true)]) {
            let declare = if stays { Cluster::eventually_always } else { Cluster::eventually };
            let space = declare(cluster::<()>(&case), "Goal", reached).into_space();
            let status = space.verify_liveness(&limits).goals[0].status;
            let violation = (0..8).find_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
            let Some(violation) = violation else {
                (status == Status::Holds).then(|| count("holds"));
                continue;
            };
            let trace = violation.trace(&space);
            prop_assert!(violation.property == "Goal" && status != Status::Holds, "{trace}");
            prop_assert!(trace.cause().is_some_and(|it| it.starts_with("the goal is missed")), "{trace}");
            count("accused");
        }
        Ok(())
    });
}
