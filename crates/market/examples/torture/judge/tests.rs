//! Each rule notices what it forbids.

use std::time::Duration;

use althing_market::json::State;
use serde_json::{Value, json};

use super::{List, judge};
use crate::notes::{Award, Intervention, Notes, Posted, Tenure, Time};

/// Ada and Bob have done a task each. Both touch the README, and the second needs the result of the first.
fn right() -> (Notes, List) {
    let mut notes = Notes::default();
    let touches = || ["README.md".to_string()].into();
    let first =
        Posted { touches: touches(), price_limit: Some(5), attempts: 2, task: Some(1), ..Posted::default() };
    let second = Posted {
        after: ["a".to_string()].into(),
        touches: touches(),
        attempts: 2,
        task: Some(2),
        ..first.clone()
    };
    notes.posted = [("a".to_string(), first), ("b".to_string(), second)].into();
    let tenure = |from, result: &str| Tenure {
        asked: seconds(from),
        from: seconds(from + 1),
        until: seconds(from + 9),
        let_go: Some(seconds(from + 4)),
        cost: Some(3),
        price: 3,
        result: Some(json!(result)),
        paid: Some((seconds(from + 5), 3)),
        ..Tenure::default()
    };
    let second = Tenure { results: [(1, json!("one"))].into(), ..tenure(6, "two") };
    notes.tenures = [(award(1, 1, "ada"), tenure(0, "one")), (award(2, 1, "bob"), second)].into();
    let task = |task: u64, key: &str, agent: &str, after: &[u64], result: &str| {
        let task = json!({
            "task": task, "title": key, "key": key, "state": "done", "agent": agent, "price": 3, "attempt": 1,
            "attempts": 2, "needs": [], "after": after, "touches": ["README.md"], "input": "", "result": result,
        });
        serde_json::from_value(task).expect("it is a task")
    };
    (notes, [(1, task(1, "a", "ada", &[], "one")), (2, task(2, "b", "bob", &[1], "two"))].into())
}

fn seconds(seconds: u64) -> Time {
    Duration::from_secs(seconds)
}

fn award(task: u64, token: u64, agent: &str) -> Award {
    Award { task, token, agent: agent.into() }
}

/// Changes what is right. The judge must say this.
fn assert_wrong(expected: &str, change: impl FnOnce(&mut Notes, &mut List)) {
    let (mut notes, mut list) = right();
    change(&mut notes, &mut list);
    let wrong = judge(&notes, &list).unwrap_or_default();
    assert!(wrong.contains(expected), "not `{expected}`, but `{wrong}`");
}

fn change(notes: &mut Notes, task: u64, change: impl FnOnce(&mut Tenure)) {
    let (_, tenure) = notes.tenures.iter_mut().find(|(award, _)| award.task == task).expect("it is there");
    change(tenure);
}

#[test]
fn what_is_right_passes() {
    let (notes, list) = right();
    assert_eq!(judge(&notes, &list), None);
}

#[test]
fn lost_and_invented_tasks_are_noticed() {
    assert_wrong("was posted as task 2", |_, list| drop(list.remove(&2)));
    assert_wrong("nobody has posted this", |notes, _| drop(notes.posted.remove("b")));
    assert_wrong("or not twice", |_, list| {
        let again = list[&2].clone();
        list.insert(3, again);
    });
    assert_wrong("never ends", |_, list| {
        let open = serde_json::from_value(json!("open")).expect("it is a state");
        list.get_mut(&2).expect("it is there").state = open;
    });
}

#[test]
fn two_holders_are_noticed() {
    let another = Tenure { from: seconds(3), until: seconds(4), ..Tenure::default() };
    assert_wrong("two agents have task 1", |notes, _| {
        notes.posted.clear(); // Then only the task itself matters.
        notes.tenures.insert(award(1, 2, "bob"), another);
    });
    assert_wrong("two agents have `README.md`", |notes, _| {
        change(notes, 2, |tenure| tenure.from = seconds(3))
    });
    // Between them, somebody has had it for a moment.
    let short = Tenure { asked: seconds(4), from: seconds(4), until: seconds(4), ..Tenure::default() };
    assert_wrong("two agents have `README.md`", |notes, _| {
        change(notes, 1, |tenure| tenure.let_go = None);
        notes.tenures.insert(award(1, 2, "ada"), short);
    });
    assert_wrong("before the deadline", |notes, _| {
        change(notes, 1, |tenure| tenure.refused = Some(seconds(3)));
    });
}

#[test]
fn two_ends_are_noticed() {
    let again = |asked, token: u64| {
        let paid = (token == 3).then_some((seconds(20), 3));
        Tenure { asked: seconds(asked), from: seconds(asked), until: seconds(20), paid, ..Tenure::default() }
    };
    assert_wrong("another agent has had the task since", |notes, _| {
        drop(notes.tenures.insert(award(1, 3, "cyd"), again(12, 3)))
    });
    assert_wrong("another agent has had the task since", |notes, _| {
        drop(notes.tenures.insert(award(1, 2, "cyd"), again(12, 2)))
    });
    assert_wrong("tokens are wrong", |notes, _| drop(notes.tenures.insert(award(1, 1, "cyd"), again(12, 1))));
}

#[test]
fn wrong_payments_are_noticed() {
    assert_wrong("the price is wrong", |notes, _| {
        change(notes, 1, |tenure| tenure.paid = Some((seconds(5), 4)))
    });
    assert_wrong("the price is wrong", |_, list| list.get_mut(&1).expect("it is there").price = Some(4));
    assert_wrong("a result is gone", |_, list| {
        list.get_mut(&1).expect("it is there").agent = Some("bob".into())
    });
    let other: Value = json!("other");
    assert_wrong("nobody has delivered", |_, list| {
        list.get_mut(&2).expect("it is there").result = Some(other)
    });
}

#[test]
fn broken_terms_are_noticed() {
    assert_wrong("against the terms", |notes, _| change(notes, 2, |tenure| tenure.results.clear()));
    assert_wrong("against the terms", |notes, _| {
        notes.posted.get_mut("a").expect("it is there").price_limit = Some(2);
    });
    assert_wrong("has other terms", |notes, _| notes.posted.get_mut("a").expect("it is there").attempts = 0);
}

#[test]
fn changed_leases_are_noticed() {
    assert_wrong("has leases of {2, 6}", |notes, _| {
        change(notes, 1, |tenure| tenure.leases = [(2, 5), (6, 6)].into())
    });
}

/// Whether the judge accepts an award that arrived after `latency` seconds, and then a renewal for `renewed` seconds.
fn accepts_leases(awarded: u64, time_limit: Option<u64>, latency: u64, renewed: u64) -> bool {
    let latency = Duration::from_secs(latency);
    let mut tenure = Tenure::default();
    tenure.note_lease(&json!({ "title": "a", "seconds": awarded, "time_limit": time_limit }), latency);
    tenure.note_lease(&json!({ "seconds": renewed }), latency);

    let mut notes = Notes::default();
    notes.tenures.insert(Award { task: 1, token: 1, agent: "ada".into() }, tenure);
    super::leases_keep_their_length(&notes).is_none()
}

#[test]
fn an_award_within_its_time_limit_is_accepted_exactly_if_it_matches_its_lease() {
    for time_limit in [None, Some(1), Some(2), Some(3)] {
        let cap: u64 = time_limit.unwrap_or(8);
        for lease in 1..7 {
            for latency in 0..5 {
                let expected: Vec<_> = (cap.min(lease).saturating_sub(latency)..=cap.min(lease)).collect();
                let accepted: Vec<_> = (0..=cap)
                    .filter(|&awarded| accepts_leases(awarded, time_limit, latency, lease))
                    .collect();
                assert_eq!(accepted, expected, "lease {lease}, limit {time_limit:?}, latency {latency}");
            }
        }
    }
}

#[test]
fn prices_that_ignore_the_bid_are_noticed() {
    assert_wrong("gets the price 3", |notes, _| change(notes, 1, |tenure| tenure.cost = Some(4)));
    assert_wrong("gets the price 18446744073709551615", |notes, _| {
        change(notes, 1, |tenure| (tenure.cost, tenure.price) = (None, u64::MAX))
    });
    let (mut notes, list) = right();
    change(&mut notes, 1, |tenure| tenure.cost = Some(2));
    assert_eq!(judge(&notes, &list), None, "it may be a second price");
    notes.posted.get_mut("a").expect("it is there").is_paid_as_bid = true;
    assert!(judge(&notes, &list).is_some_and(|wrong| wrong.contains("gets the price 3")));
}

/// Task 2 is cancelled in the eighth second. Bob hears of it in the ninth, and lets go in the tenth.
fn cancel(notes: &mut Notes, list: &mut List) {
    notes.cancellations.insert(2, Intervention { asked: seconds(8), confirmed: Some(seconds(8)) });
    change(notes, 2, |tenure| (tenure.refused, tenure.result, tenure.paid) = (Some(seconds(9)), None, None));
    list.get_mut(&2).expect("it is there").state = State::Cancelled;
}

#[test]
fn a_cancellation_passes() {
    let (mut notes, mut list) = right();
    cancel(&mut notes, &mut list);
    assert_eq!(judge(&notes, &list), None);
}

#[test]
fn wrong_cancellations_are_noticed() {
    let assert_wrong = |expected, change: fn(&mut Notes, &mut List)| {
        assert_wrong(expected, |notes, list| {
            cancel(notes, list);
            change(notes, list);
        });
    };
    assert_wrong("two agents have `README.md`", |notes, _| {
        notes.posted.insert("c".into(), Posted { task: Some(3), ..notes.posted["a"].clone() });
        let next = Tenure { from: seconds(9), until: seconds(20), ..Tenure::default() };
        notes.tenures.insert(award(3, 1, "cyd"), next);
    });
    assert_wrong("before the deadline", |notes, _| change(notes, 2, |it| it.refused = Some(seconds(7))));
    assert_wrong("a cancelled task is renewed", |notes, _| change(notes, 2, |it| it.renewed = seconds(9)));
    assert_wrong("a cancellation is gone", |_, list| {
        list.get_mut(&2).expect("it is there").state = State::Failed
    });
    assert_wrong("nobody has cancelled", |_, list| {
        list.get_mut(&1).expect("it is there").state = State::Cancelled
    });
}

#[test]
fn lost_edits_and_merges_are_noticed() {
    let edit = |asked, confirmed| Intervention { asked: seconds(asked), confirmed: Some(seconds(confirmed)) };
    assert_wrong("misses an edit", |notes, _| _ = notes.edits.insert(1, edit(2, 3)));
    assert_wrong("misses an edit", |notes, _| _ = notes.edits.insert(2, edit(2, 3)));
    assert_wrong("has overwritten", |notes, _| {
        notes.tenures.values_mut().for_each(|it| it.base = Some("a".into()))
    });
}

#[test]
fn short_delays_and_second_splits_are_noticed() {
    let with_earlier_award = |notes: &mut Notes, first: fn(&mut Tenure)| {
        let mut tenure =
            Tenure { asked: seconds(6), from: seconds(6), let_go: Some(seconds(7)), ..Tenure::default() };
        first(&mut tenure);
        notes.tenures.insert(award(2, 0, "ada"), tenure);
    };
    assert_wrong("during its delay", |notes, _| {
        with_earlier_award(notes, |tenure| tenure.has_postponed = true)
    });
    assert_wrong("split twice", |notes, _| {
        change(notes, 2, |tenure| tenure.has_split = true);
        with_earlier_award(notes, |tenure| tenure.has_split = true);
    });
}
