//! Random schedules with every fault: messages are lost, repeated and reordered, and participants crash.

use althing::Event;
use althing::paxos::{Change, Outcome, Proposal, Timer, Wish};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::group::Group;

/// What happens next. Numbers choose among what is possible.
#[derive(Clone, Copy, Debug)]
enum Happens {
    Ask(usize),
    Deliver(usize),
    Repeat(usize),
    Lose(usize),
    Expire(usize),
    Crash(usize),
}

fn schedule() -> impl Strategy<Value = Vec<Happens>> {
    let any = any::<usize>;
    let happens = prop_oneof![
        3 => any().prop_map(Happens::Ask),
        30 => any().prop_map(Happens::Deliver),
        3 => any().prop_map(Happens::Repeat),
        3 => any().prop_map(Happens::Lose),
        3 => any().prop_map(Happens::Expire),
        1 => any().prop_map(Happens::Crash),
    ];
    vec(happens, 0..400)
}

/// Runs a schedule, and lets every proposal come to an end afterwards. `proposal` gets the participant and the number of the
/// request.
fn run<P: Proposal>(size: u8, schedule: &[Happens], proposal: impl Fn(usize, u64) -> P) -> Group<P> {
    let (mut group, count) = (Group::new(size), usize::from(size));
    for (request, happens) in (0..).zip(schedule) {
        let message = |group: &Group<P>, choice: usize| choice.checked_rem(group.nodes.in_flight.len());
        match *happens {
            Happens::Ask(id) => group.ask(id % count, request, proposal(id % count, request)),
            Happens::Deliver(choice) | Happens::Repeat(choice) => {
                let Some(chosen) = message(&group, choice) else { continue };
                let (from, to, message) = group.nodes.in_flight[chosen].clone();
                if matches!(happens, Happens::Deliver(_)) {
                    group.nodes.in_flight.swap_remove_back(chosen);
                }
                group.step(to.index(), Event::Message { from, message });
            }
            Happens::Lose(choice) => {
                message(&group, choice).and_then(|chosen| group.nodes.in_flight.swap_remove_back(chosen));
            }
            Happens::Expire(id) if group.armed.contains(group.nodes[id % count].id()) => {
                group.step(id % count, Event::Timer(Timer));
            }
            Happens::Expire(_) => {}
            Happens::Crash(id) => group.crash(id % count),
        }
    }
    group.nodes.in_flight.clear();
    for id in 0..count {
        while group.armed.contains(group.nodes[id].id()) {
            group.step(id, Event::Timer(Timer));
            group.deliver();
        }
    }
    group
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn all_are_told_the_same_value(size in 1..=5_u8, schedule in schedule()) {
        let group = run(size, &schedule, |id, _| Wish(id));
        let told: Vec<_> = group.answers.iter().map(|(_, _, value)| *value).collect();
        prop_assert!(told.iter().all(|value| *value == told[0] && *value < size.into()), "{told:?}");
    }

    /// Each change replaces nothing by 0, or a number by the next. So no two of them can have the same result.
    #[test]
    fn a_compare_and_set_succeeds_once(size in 1..=5_u8, schedule in schedule()) {
        let change = |_, request: u64| match request % 4 {
            0 => Change::CompareAndSet { expected: None, new: 0 },
            step => Change::CompareAndSet { expected: Some(step - 1), new: step },
        };
        let group = run(size, &schedule, change);
        let mut set: Vec<_> = group.answers.iter().filter(|(_, _, answer)| *answer == Outcome::Set).collect();
        let count = set.len();
        set.sort_by_key(|(_, request, _)| request % 4);
        set.dedup_by_key(|(_, request, _)| *request % 4);
        prop_assert_eq!(set.len(), count);
    }
}
