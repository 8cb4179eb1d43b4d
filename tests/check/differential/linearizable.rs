//! `Cluster::linearizable` must judge random calls, answers, timeouts, failures and crashes as `history::judge` does.

use althing::relabel::Relabel;
use althing::{Event, Machine, Outbox};
use althing_check::history::{Call, Verdict, judge};
use althing_check::{Action, Cluster, Faults, Limits, Register, Status};
use althing_test_support::sized;
use proptest::prelude::*;

use crate::quiet;

/// Takes any call while it is idle, and gives any answer that it is told to.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
struct Puppet {
    is_busy: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Relabel)]
enum Order {
    Call(Option<u8>),
    Answer(u8),
}

impl Machine for Puppet {
    type Config = ();
    type Durable = ();
    type Input = Order;
    type Message = ();
    type Timer = ();
    type Output = u8;

    fn restart((): (), (): (), _: &mut Outbox<Self>) -> Self {
        Self { is_busy: false }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Order::Call(_)) => self.is_busy = true,
            Event::Input(Order::Answer(value)) if self.is_busy => {
                self.is_busy = false;
                out.output(value);
            }
            _ => {}
        }
    }
}

const UNKNOWN: u8 = 3;
const FAILED: u8 = 4;

const CALLS: [Option<u8>; 3] = [None, Some(1), Some(2)];

fn puppets(nodes: usize, answers: u8) -> Cluster<Puppet> {
    let request = |order| if let Order::Call(request) = order { Some(request) } else { None };
    Cluster::new(vec![(); nodes])
        .inputs(CALLS.map(Order::Call).into_iter().chain((0..answers).map(Order::Answer)))
        .linearizable(Register(0), request, Some)
}

#[test]
fn the_monitor_agrees_with_the_judge_of_histories() {
    let world = puppets(3, 5)
        .unknown_outcome(|it| *it == UNKNOWN)
        .failed_outcome(|it| *it == FAILED)
        .crashes(Faults::ENDLESS)
        .world();
    let scripts = prop::collection::vec((0..3_u8, 0..3_u8, 0..11_u8), 0..24);
    let verdicts = std::cell::RefCell::new([0, 0]);
    let cases = super::cases(100);
    let mut runner = super::runner(cases);
    let result = runner.run(&scripts, |script| {
        let (mut state, mut calls, mut open) =
            (world.initial(), Vec::<Call<_, _>>::new(), [None::<usize>; 3]);
        for (now, (node, value, luck)) in (0..).zip(script) {
            let (before, index) = ((state.clone(), calls.clone(), open), usize::from(node));
            let order = match open[index].take() {
                Some(_) if luck == 0 => None,
                Some(_) if luck == 8 => Some(Order::Answer(UNKNOWN)),
                Some(call) if luck > 8 => {
                    // For the judge, it has never happened: a read without an answer says nothing.
                    calls[call] = Call { start: now, request: None, answer: None };
                    Some(Order::Answer(FAILED))
                }
                Some(call) => {
                    let call: &mut Call<Option<u8>, u8> = &mut calls[call];
                    call.answer = Some((now, call.request.filter(|_| luck > 1).unwrap_or(value)));
                    call.answer.map(|(_, value)| Order::Answer(value))
                }
                None => {
                    open[index] = Some(calls.len());
                    calls.push(Call { start: now, request: CALLS[usize::from(value)], answer: None });
                    Some(Order::Call(CALLS[usize::from(value)]))
                }
            };
            let mut actions = Vec::new();
            world.enabled(&state, &mut actions);
            let is_it = |action: &Action| {
                let stimulus = world.stimulus(*action).map(|it| (it.node.index(), &it.event));
                stimulus == order.map(Event::Input).as_ref().map(|event| (index, event))
            };
            let action =
                order.and_then(|_| actions.into_iter().find(is_it)).unwrap_or(Action::Restart(node, 0));
            state = world.apply(&state, action).expect("every order can be given");
            let is_wrong = judge(Register(0), &calls, 100_000) != Verdict::Linearizable;
            prop_assert_eq!(world.violates(&state, "Linearizable"), is_wrong, "{:?}", calls);
            verdicts.borrow_mut()[usize::from(is_wrong)] += 1;
            if is_wrong {
                // Take it back, so that histories get long.
                (state, calls, open) = before;
            }
        }
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
    assert!(verdicts.borrow().iter().all(|count| *count >= cases / 4), "{verdicts:?}");
}

#[test]
fn endless_calls_have_finitely_many_states_with_and_without_symmetry() {
    let limits = Limits { until: crate::NEVER, threads: 1, ..quiet() };
    let cluster = || puppets(2, sized(2, 3));
    let [plain, symmetric] = [cluster(), cluster().symmetric()].map(|it| it.crashes(1).verify(&limits));
    for findings in [&plain, &symmetric] {
        let statuses: Vec<_> = findings.properties.iter().map(|property| property.status).collect();
        assert!(findings.is_complete(), "{findings}");
        assert_eq!(statuses, [Status::Holds, Status::Violated, Status::Witnessed], "{findings}");
    }
    assert!(symmetric.progress.unique_states < plain.progress.unique_states);
}

#[test]
fn calls_that_are_never_answered_prove_nothing() {
    let findings = puppets(2, 0).verify(&quiet());
    assert!(!findings.is_ok() && findings.properties[2].status == Status::Unwitnessed, "{findings}");
}
