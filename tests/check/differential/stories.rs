//! On random machines, the story of a missed goal must replay, and must say nothing that its steps contradict.

use althing_check::Model;
use althing_check::trace::{self, Happening, Trace, read_header};
use althing_check::walk::Walk;

use super::machine::{EVENTS, Effect, PHASES, Rule};
use super::*;

#[test]
fn the_story_of_a_missed_goal_replays_and_is_true() {
    let kinds = ["cycle", "standstill", "named budgets", "bounded", "timed", "down", "lost"];
    for_random_cases(30, &kinds, |case, count| {
        let mut case = case.clone();
        // Most random machines come to rest.
        if case.search.notes {
            add_heartbeat(&mut case, &[]);
        }
        check_stories(case, count)
    });
}

/// Few of the other cases keep ordered links busy, or drop a message from one.
#[test]
fn the_story_of_busy_links_replays_and_is_true() {
    let kinds = ["cycle", "dead", "full link", "down"];
    for_random_cases(20, &kinds, |case, count| {
        let mut case = case.clone().with_two_nodes_at_most();
        case.links = case.links.or(Some(case::Links { capacity: case.phases[0], breaks: false }));
        case.faults.copies = Some(1);
        case.events.repeats_prologue = false;
        case.search.dead = true;

        add_heartbeat(&mut case, &[Effect::Broadcast(1)]);
        for rule in case.table.rules.iter_mut().flatten().filter(|rule| rule.phase == case.phases[1]) {
            rule.effects.extend([Effect::Broadcast(0), Effect::Write(RETIRED)]);
        }
        check_stories(case, count)
    });
}

/// Timer 0 is armed at each start. In every phase, it arms itself again, and also has these effects.
pub(super) fn add_heartbeat(case: &mut Case, effects: &[Effect]) {
    case.table.starts.iter_mut().for_each(|start| start.effects.push(Effect::Arm(0)));
    for phase in 0..PHASES {
        let rule = &mut case.table.rules[usize::from(phase) * EVENTS + 2];
        let rule = rule.get_or_insert(Rule { phase, effects: Vec::new() });
        rule.effects.push(Effect::Arm(0));
        rule.effects.extend(effects);
    }
}

/// A cluster with goals. Some parts of a case mean nothing to a goal, so they choose among further declarations here.
fn with_goals(case: &Case) -> Cluster<Node, Past> {
    let mut unnamed = case.clone();
    let named = unnamed.events.budgets.take_if(|_| has_named_budgets(case));
    let mut cluster = cluster::<Past>(&unnamed);
    if let Some([inputs, timers]) = named {
        cluster = cluster.budget("inputs", inputs, |event| matches!(event, Event::Input(_)));
        cluster = cluster.budget("timers", timers, |event| matches!(event, Event::Timer(_)));
    }
    if case.phases[2] == 1 {
        cluster = cluster.may_stay_down(1, NodeSet::only(node(0)));
    }

    with_dead(cluster, case)
        .eventually("SomeoneIsBusy", |running| running.iter().any(|node| node.phase > 1))
        .eventually("AllRun", |running| running.len() > 1)
        .eventually_always("NobodyIsInPhase2", |running| running.iter().all(|node| node.phase != 2))
        .eventually_always("NobodyRetires", |running| running.iter().all(|node| node.disk.0 != RETIRED))
        .fair_steps(0)
        .traceable()
}

fn has_named_budgets(case: &Case) -> bool {
    case.events.budgets.is_some() && case.search.is_exhaustive
}

fn check_stories(mut case: Case, count: &dyn Fn(&'static str)) -> TestCaseResult {
    case.search.symmetry &= !case.names_a_node();
    let declared = case.clone();
    let model = Model::of("random", move || with_goals(&declared));
    let space = model.space("").expect("it has no bounds");

    let findings = space.verify_liveness(&limits_within(&case, max_states(2_000)));
    let mut stories: Vec<_> = findings.goals.iter().filter_map(|goal| goal.trace.clone()).collect();
    prop_assume!(stories.iter().all(|story| fair_cause(story).is_some()), "it is broken before faults end");
    // The runs of a walk are longer, so faults end in other states.
    let walked = (0..2).filter_map(|seed| Walk::new(&space).wander(seed, 12, || false).err());
    stories.extend(walked.map(|violation| violation.trace(&space)));

    for story in &stories {
        let Some(cause) = fair_cause(story) else { continue };
        check_replay(&model, story, cause, count)?;
        check_losses(story, cause, count)?;
        check_advice(story, cause, count)?;
        check_down(story, cause)?;

        let features = [
            (has_named_budgets(&case), "named budgets"),
            (case.events.beyond_phase.is_some(), "bounded"),
            (case.events.windows.is_some(), "timed"),
            (cause.contains("is down from then on"), "down"),
            (case.search.dead && story.property == "NobodyRetires", "dead"),
        ];
        features.into_iter().filter(|(is_used, _)| *is_used).for_each(|(_, feature)| count(feature));
    }
    Ok(())
}

/// The cause of a story in which faults end.
fn fair_cause(story: &Trace) -> Option<&str> {
    story.cause().filter(|cause| cause.contains("faults end "))
}

/// Every step conforms. The replay also confirms the miss, unless the story says that it is incomplete.
fn check_replay(model: &Model, story: &Trace, cause: &str, count: &dyn Fn(&'static str)) -> TestCaseResult {
    let file = story.to_file(&model.endless_header("", None));
    let mut bytes = file.as_bytes();
    let header = read_header(&mut bytes).expect("it has just been written");
    let replay =
        model.replay(&header, bytes).map_err(|error| TestCaseError::fail(format!("{error}\n{story}")))?;

    let is_complete = !cause.contains("the story ends ") && !cause.contains("no proof");
    if story.property == "Contract" {
        prop_assert!(replay.violation.is_some() || !is_complete, "{story}");
        return Ok(());
    }
    prop_assert_eq!(replay.steps, story.lines.len() as u64);
    if is_complete {
        prop_assert!(replay.misses_goal, "the replay does not miss the goal\n{story}");
        count(if story.cycle.is_some() { "cycle" } else { "standstill" });
    }
    Ok(())
}

/// A message that has arrived is not called lost, unless the story speaks of another copy.
fn check_losses(story: &Trace, cause: &str, count: &dyn Fn(&'static str)) -> TestCaseResult {
    for remark in cause.lines() {
        let (steps, lost) = if let Some(lost) = remark.strip_prefix("lost by then: ") {
            (number_after(cause, "faults end after step "), lost)
        } else if let Some((_, lost)) = remark.split_once("lost with its connection: ") {
            (number_after(remark, "step "), lost)
        } else {
            continue;
        };

        let mut arrivals = story.lines[..steps.unwrap_or(0)].iter().filter_map(arrival);
        prop_assert!(arrivals.all(|arrival| arrival != lost), "{remark}\n{story}");
        count("lost");
    }
    Ok(())
}

/// The message that arrives in this step, in the words of a story.
fn arrival(line: &trace::Line) -> Option<String> {
    let (Happening::Event(event) | Happening::Duplicate(event) | Happening::Crash(event)) = &line.input
    else {
        return None;
    };
    let trace::Event::Message { from, message } = event else { return None };
    let is_handled = !line.state.contains("crash before the step has any effect");
    is_handled.then(|| format!("{message} from {from} to {}", line.node))
}

/// Only a full link can end a story early.
fn check_advice(story: &Trace, cause: &str, count: &dyn Fn(&'static str)) -> TestCaseResult {
    if let Some(remark) = cause.lines().find(|remark| remark.starts_with("the story ends early")) {
        prop_assert!(remark.contains("a larger capacity"), "{story}");
        count("full link");
    }
    Ok(())
}

/// A node that is down takes no step after faults have ended.
fn check_down(story: &Trace, cause: &str) -> TestCaseResult {
    let faults_end = number_after(cause, "faults end after step ").unwrap_or(0);
    for line in &story.lines[faults_end..] {
        let is_down = cause.contains(&format!("{} is down from then on", line.node));
        prop_assert!(!is_down || !matches!(line.input, Happening::Event(_)), "{story}");
    }
    Ok(())
}

fn number_after(text: &str, words: &str) -> Option<usize> {
    let (_, rest) = text.split_once(words)?;
    rest.split(|char: char| !char.is_ascii_digit()).next()?.parse().ok()
}
