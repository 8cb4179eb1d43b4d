//! The worker's machine: what the model `task-server` leaves out.

use std::collections::BTreeSet;
use std::time::Duration;

use althing::contract_net::Published;
use althing::contract_net::ids::Claim;
use althing::task_market::worker::{Ending, Input, Output, Stateless, Timer, Worker};
use althing::{Event, Machine, Op, Outbox};

struct Host {
    worker: Worker,
    timers: BTreeSet<Timer>,
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

impl Host {
    /// A worker that has got a task with this lease, and its first renewal.
    fn awarded(lease: u64) -> (Self, Claim) {
        let worker = Worker::restart(Published, Stateless::default(), &mut Outbox::new());
        let mut host = Self { worker, timers: BTreeSet::new() };
        let outputs = host.tell(Input::Awarded { lease: seconds(lease), limit: None });
        let [Output::Renew(claim)] = outputs[..] else { panic!("{outputs:?}") };
        (host, claim)
    }

    fn tell(&mut self, input: Input) -> Vec<Output> {
        self.step(Event::Input(input))
    }

    fn step(&mut self, event: Event<Worker>) -> Vec<Output> {
        let (mut out, mut outputs) = (Outbox::new(), Vec::new());
        self.worker.step(event, &mut out);
        for op in out.drain() {
            match op {
                Op::Arm(timer) => drop(self.timers.insert(timer)),
                Op::Disarm(timer) => drop(self.timers.remove(&timer)),
                Op::Output(output) => outputs.push(output),
                Op::Write(_) | Op::Sync | Op::Send { .. } => {}
            }
        }
        outputs
    }

    /// Lets the pause end. Returns its length, and the next renewal.
    fn renew(&mut self) -> (Duration, Claim) {
        let pause = self.timers.extract_if(.., |timer| !timer.is_deadline()).next().expect("it pauses");
        let outputs = self.step(Event::Timer(pause));
        let [Output::Renew(claim)] = outputs[..] else { panic!("{outputs:?}") };
        (pause.duration(), claim)
    }

    /// For how long the program may run after this grant.
    fn grant(&mut self, claim: Claim, lease: u64) -> Option<u64> {
        match self.tell(Input::Renewed(claim, seconds(lease)))[..] {
            [Output::Run { lease, .. }] if self.timers.contains(&lease) => Some(lease.duration().as_secs()),
            [] => None,
            ref outputs => panic!("{outputs:?}"),
        }
    }
}

#[test]
fn a_lease_is_never_longer_than_the_server_grants() {
    let (mut host, first) = Host::awarded(600);
    assert_eq!(host.grant(first, 3), None);
    let (pause, second) = host.renew();
    assert_eq!((pause, host.grant(second, 600)), (Duration::ZERO, Some(3)));
    let (pause, third) = host.renew();
    assert_eq!((pause, host.grant(third, 600)), (Duration::from_millis(1_500), Some(600)));
    assert_eq!(host.renew().0, seconds(2));
}

#[test]
fn answers_to_earlier_renewals_change_nothing() {
    let (mut host, first) = Host::awarded(9);
    assert_eq!(host.tell(Input::Unanswered(first)), []);
    let (_, second) = host.renew();
    let before = host.worker.clone();
    let awarded = Input::Awarded { lease: seconds(1), limit: None };
    for input in [
        Input::Renewed(first, seconds(9)),
        Input::Refused(first),
        Input::Unanswered(first),
        Input::Exited,
        awarded,
    ] {
        assert_eq!(host.tell(input), []);
        assert_eq!(host.worker, before);
    }
    assert_eq!(host.grant(second, 9), Some(9));
}

#[test]
fn an_attempt_ends_for_its_first_reason_when_the_program_is_dead() {
    let (mut host, first) = Host::awarded(9);
    host.grant(first, 9);
    let (_, second) = host.renew();
    assert_eq!(host.tell(Input::Refused(second)), [Output::Kill]);
    assert_eq!(host.tell(Input::Interrupt), []);
    assert_eq!(host.timers.len(), 1, "the guard still has its deadline");
    assert_eq!(host.tell(Input::Exited), [Output::Ended(Ending::Lost)]);
    assert!(host.timers.is_empty());
}
