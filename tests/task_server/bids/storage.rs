//! What was learnt is stored, limited and forgotten like the rest of the list.

use std::iter::successors;

use althing::Durable;
use althing::task_market::server::{Limits, MAX_KINDS, Reason, State};
use althing::task_market::{Answer, Posting, Request};

use super::bench::{Bench, bid, learnt, lowest_bid};
use crate::encoding::{assert_reversible, assert_storable};

#[test]
fn experience_survives_encoding_parts_and_a_restore() {
    let mut bench = Bench::new(learnt(0));
    (0..300).for_each(|agent| bench.introduce(&agent.to_string(), 1, agent));
    bench.post(&["fix"]);
    bench.ask("7", 0, &[("fix", bid(3, 90, 100))]);
    let subtask = Posting { kind: "part".into(), ..Posting::new("", "") };
    let split = Request::split(bench.held["7"].clone(), [subtask], "");
    assert_reversible(&split);
    bench.send("7", split);
    let Some(Answer::Work(work)) = bench.ask("7", 0, &[]) else { panic!("the subtask is open") };
    assert_eq!(work.briefing.kind.as_deref(), Some("part"));
    bench.writes.iter().rev().take(20).for_each(assert_storable);
    assert_reversible(&bench.send("", Request::Profiles(None)).expect("there is an answer"));

    let state = bench.machine.state();
    assert_reversible(state);
    let parts: Vec<_> = successors(state.part_after(None), |part| state.part_after(Some(part))).collect();
    assert!(parts.len() > 1);
    let mut joined = State::default();
    parts.into_iter().for_each(|part| joined.add_part(part));
    assert_eq!(&joined, state);
    let restored = Bench::start(bench.options, joined.restored(bench.options.policy(), 1), bench.now);
    assert_eq!(restored.experience("299", "default").map(|it| it.spent.get()), Some(299));
}

#[test]
fn an_agent_keeps_its_latest_kinds_and_is_forgotten_with_them() {
    let mut bench = Bench::new(lowest_bid());
    for kind in 0..=MAX_KINDS {
        bench.post(&[&kind.to_string()]);
        bench.ask("ada", 0, &[]);
        bench.pass(1);
        bench.report("ada", true, None);
    }
    assert_eq!(
        (bench.experience("ada", "0").is_some(), bench.experience("ada", "1").is_some()),
        (false, true)
    );
    assert!(bench.machine.usage().agents > 1_000 * MAX_KINDS as u64);
    bench.pass(3_600_000);
    assert_eq!(bench.machine.usage().total(), 0);
}

#[test]
fn a_list_without_room_learns_nothing_new_and_has_no_eternal_newcomers() {
    let mut limits = Limits::default();
    limits.agent_bytes = 2_000;
    let mut bench = Bench::new(learnt(0).with_limits(limits));
    bench.introduce("ada", 1, 5);
    assert_eq!(bench.experience("ada", "default"), None);
    bench.post(&["default"]);
    bench.ask("ada", 1, &[]);
    assert_eq!(bench.basis(2).reason, Reason::LowestExpectedCost);
}
