//! Random runs take their steps on live nodes. On random machines, each must be a run of the space, must end at its first
//! violation, and must accuse only goals that the exhaustive check finds violated. Together they must find what a search finds.

use althing_check::walk::{Kind, Walk};
use althing_check::{Action, State};
use proptest::strategy::ValueTree;

use super::machine::{EVENTS, Effect, PHASES, Rule, Table};
use super::*;

const STEPS: usize = 40;

/// The longest counterexample that random runs must find, and how many runs they get for it.
const SHALLOW: usize = 4;
const MAX_RUNS: u64 = 30_000;

const GOALS: [fn(&[&Node]) -> bool; 3] = [
    |all| all.iter().any(|node| node.phase > 1),
    |all| all.iter().all(|node| node.phase != 0),
    |all| all.iter().all(|node| node.phase != 2),
];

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
    for_random_cases(25, &kinds, |case, count| {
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
fn random_runs_pass_what_a_search_passes() {
    for_random_cases(25, &["passed"], |case, count| {
        let space = || cluster::<Past>(case).into_space();
        prop_assume!(space().verify(&limits_within(case, max_states(10_000))).is_ok());

        let space = space();
        for seed in 0..8 {
            let violation = Walk::new(&space).wander(seed, STEPS, || false).err();
            prop_assert_eq!(violation.map(|violation| violation.story(&space)), None);
        }

        // The shortest runs may take no step at all.
        let runs = space.runs(3);
        let mut runner = TestRunner::deterministic();
        for _ in 0..32 {
            let run = runs.new_tree(&mut runner).expect("a run").current();
            prop_assert!(run.check().is_ok(), "{run:?}");
        }
        count("passed");
        Ok(())
    });
}

#[test]
fn random_runs_find_every_shallow_violation() {
    for_random_cases(15, &["found"], |case, count| {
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
    for_random_cases(12, &["holds", "accused"], |case, count| {
        let mut case = case.clone().with_two_nodes_at_most();
        case.search.symmetry = false;
        sound(&case)?;
        let limits = limits_within(&case, max_states(10_000));
        for (reached, stays) in GOALS.into_iter().flat_map(|it| [(it, false), (it, true)]) {
            let declare = if stays { Cluster::eventually_always } else { Cluster::eventually };
            let space = declare(cluster::<()>(&case), "Goal", reached).fair_steps(0).into_space();
            let status = space.verify_liveness(&limits).goals[0].status;
            let violation = (0..8).find_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
            let Some(violation) = violation else {
                (status == Status::Holds).then(|| count("holds"));
                continue;
            };
            let trace = violation.trace(&space);
            if violation.property == "Contract" {
                // The budgets have kept the search with faults from this step.
                prop_assert!(trace.cause().is_some_and(|cause| cause.contains("faults end")), "{trace}");
                continue;
            }
            prop_assert!(violation.property == "Goal" && status != Status::Holds, "{trace}");
            prop_assert!(trace.cause().is_some_and(|it| it.starts_with("the goal ")), "{trace}");
            count("accused");
        }
        Ok(())
    });
}

/// The case with two nodes at most, and its twin whose nodes count their events. Only random schedules can judge the twin.
fn with_counting_twin(case: &Case) -> [Case; 2] {
    let mut case = case.clone().with_two_nodes_at_most();
    case.search = case::Search { symmetry: false, dead: false, ..case.search };
    // Most random machines come to rest, so half of them get a heartbeat: timer 0 arms itself again in every phase.
    if case.search.notes {
        case.table.starts.iter_mut().for_each(|start| start.effects.push(Effect::Arm(0)));
        for phase in 0..PHASES {
            heartbeat(&mut case, phase).effects.push(Effect::Arm(0));
        }
    }
    let twin = Case { table: Table { counts: true, ..case.table.clone() }, ..case.clone() };
    [case, twin]
}

/// The rule for timer 0 in this phase.
fn heartbeat(case: &mut Case, phase: u8) -> &mut Rule {
    case.table.rules[usize::from(phase) * EVENTS + 2].get_or_insert(Rule { phase, effects: Vec::new() })
}

#[test]
fn random_schedules_accuse_no_goal_that_a_search_confirms() {
    for_random_cases(12, &["holds"], |case, count| {
        let [case, twin] = with_counting_twin(case);
        sound(&case)?;
        for (reached, stays) in GOALS.into_iter().flat_map(|goal| [(goal, false), (goal, true)]) {
            let declare = if stays { Cluster::eventually_always } else { Cluster::eventually };
            let space = |case| declare(cluster::<()>(case), "Goal", reached).fair_steps(0).into_space();
            let report = space(&case).verify_liveness(&limits_within(&case, max_states(10_000)));
            if report.goals[0].status == Status::Holds {
                let space = space(&twin);
                let violation = (0..8).find_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
                let violation = violation.filter(|violation| violation.property == "Goal");
                prop_assert_eq!(violation.map(|violation| violation.story(&space)), None);
                count("holds");
            }
        }
        Ok(())
    });
}

#[test]
fn every_entry_point_fails_a_goal_that_is_never_true() {
    for_random_cases(8, &["evidence", "proof"], |case, count| {
        let [case, twin] = with_counting_twin(case);
        sound(&case)?;
        let space = |case| cluster::<()>(case).eventually("Never", |_| false).fair_steps(0).into_space();
        let report = space(&case).verify_liveness(&limits_within(&case, max_states(10_000)));
        prop_assume!(report.goals.len() == 1 && report.goals[0].status == Status::Violated);
        let space = space(&twin);
        let walked = (0..256).find_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
        prop_assert!(walked.is_some(), "walks pass");
        prop_assert!((0..=u8::MAX).any(|byte| space.try_fuzz(&[byte]).is_err()), "the fuzzer passes");
        let (runs, runner) = (space.runs(10), &mut TestRunner::deterministic());
        let fails = |_| runs.new_tree(runner).is_ok_and(|run| run.current().check().is_err());
        prop_assert!((0..256).any(fails), "proptest passes");
        let hunt = space.hunt(&quiet());
        prop_assert!(hunt.counterexample().is_some(), "{hunt}");
        count(if hunt.to_string().contains("evidence, and no proof") { "evidence" } else { "proof" });
        Ok(())
    });
}

/// Half of these machines have a heartbeat that panics in one phase, which may lie beyond the budgets.
#[test]
fn a_hunt_and_a_test_report_what_the_search_of_the_goals_finds_or_leaves_out() {
    for_random_cases(12, &["violated", "Contract", "noted"], |case, count| {
        let [mut case, _] = with_counting_twin(case);
        if case.search.threads == 2 {
            let phase = case.phases[0];
            heartbeat(&mut case, phase).effects.push(Effect::Panic);
        }
        let declare = || cluster::<()>(&case).eventually("Goal", GOALS[1]).fair_steps(0);
        let space = declare().into_space().only("Goal");
        let most = max_states(10_000);
        let findings = space.verify_liveness(&limits_within(&case, most));
        prop_assume!(findings.explored.unique_states <= most && findings.cut != Some(Cut::Interrupt));
        let violated = findings.goals.iter().rfind(|goal| goal.status == Status::Violated);
        // Where the search has no verdict, a hunt goes on with walks until its time is over.
        prop_assume!(violated.is_some() || findings.cut.is_none());
        let hunt = declare().hunt(&quiet());
        let text = hunt.to_string();
        // Unlike the search, a hunt tries random timeouts. They may break a tie, or lead to a step that panics.
        let is_tie = text.contains("if all timers run equally long");
        let is_reported = hunt.counterexample().is_some() || is_tie;
        prop_assert!(violated.is_some() || !text.contains("the goal Goal is violated"), "{hunt}\n{findings}");
        // A hunt searches the goals only after it has raised every budget and fault to the declared value. With an
        // unlimited fault, time can run out before that. The report must then say that only walks checked the goals.
        if text.contains("Every run was searched only within these bounds") {
            prop_assert!(text.contains("checked only after walks"), "{hunt}");
            return Err(TestCaseError::reject("the hunt ran out of time"));
        }
        prop_assert!(violated.is_none() || is_reported, "{hunt}\n{findings}");
        prop_assume!(violated.is_some() || !is_reported);
        prop_assert_eq!(space.try_test(&quiet()).is_ok(), findings.is_ok());
        match violated {
            Some(goal) => count(if goal.name == "Contract" { "Contract" } else { "violated" }),
            None => {
                let words = |text: &str| text.replace(|char: char| char.is_ascii_digit(), "");
                for caveat in findings.caveats().iter().filter(|caveat| !caveat.starts_with("the invariants"))
                {
                    prop_assert!(words(&text).contains(&words(caveat)), "{caveat}\n{hunt}");
                    count("noted");
                }
            }
        }
        Ok(())
    });
}
