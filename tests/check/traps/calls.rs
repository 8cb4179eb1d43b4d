//! Calls that time out, fail or survive a restart.

use althing_check::Register;

use super::*;

/// Node 0 has a register, and answers its own reads at once. Node 1 asks it to write a 1.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Store {
    /// What the writer says at its timeout. With `None` it waits for ever, also after a restart.
    gives_up: Option<Reply>,
    /// The register of node 0. At node 1, it is 1 during a call.
    disk: Persistent<Disk>,
    id: NodeId,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Reply {
    Value(u32),
    TimedOut,
    Refused,
}

impl Machine for Store {
    type Config = (NodeId, Option<Reply>);
    type Durable = Disk;
    type Input = Option<u32>;
    type Message = ();
    type Timer = ();
    type Output = Reply;

    fn restart((id, gives_up): Self::Config, disk: Disk, _: &mut Outbox<Self>) -> Self {
        Self { gives_up, disk: Persistent::restored(disk), id }
    }

    fn durable(&self) -> Disk {
        (*self.disk).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let reply = match (self.id.get(), event, self.disk.0) {
            (0, Event::Input(None), value) => return out.output(Reply::Value(value)),
            (0, Event::Message { .. }, _) | (1, Event::Input(Some(_)), 0) => {
                self.disk.record(1, out);
                out.send(n(1 - self.id.get() as u8), ());
                return out.arm(());
            }
            (1, Event::Message { .. }, 1) => Some(Reply::Value(1)),
            (1, Event::Timer(()), 1) => self.gives_up,
            _ => None,
        };
        if let Some(reply) = reply {
            out.output(reply);
            self.disk.record(0, out);
        }
    }
}

fn store(gives_up: Option<Reply>, writes: u8) -> Cluster<Store> {
    unspecified(gives_up, writes).linearizable(Register(0), Some, |reply| {
        if let Reply::Value(value) = reply { Some(value) } else { None }
    })
}

fn unspecified(gives_up: Option<Reply>, writes: u8) -> Cluster<Store> {
    Cluster::<Store>::new([(n(0), None), (n(1), gives_up)])
        .crashes(0)
        .inputs([None, Some(1)])
        .budgets([writes], |event| (*event == Event::Input(Some(1))).then_some(0))
}

#[test]
fn a_client_may_give_up_and_call_again() {
    let cluster = || store(Some(Reply::TimedOut), 2);
    fails(&cluster().verify(&quiet()), "Linearizable", &["unknown_outcome()"]);
    let findings = cluster().unknown_outcome(|it| *it == Reply::TimedOut).verify(&quiet());
    assert!(findings.is_ok() && findings.caveats().is_empty(), "{findings}");
}

#[test]
fn a_refused_write_must_not_be_read() {
    let cluster = || store(Some(Reply::Refused), 1);
    assert!(notes(&cluster().verify(&quiet()), "declare it with failed_outcome()"));
    assert_eq!(
        fails(&cluster().failed_outcome(|it| *it == Reply::Refused).verify(&quiet()), "Linearizable", &[]),
        4
    );
}

#[test]
fn a_call_can_survive_a_restart() {
    let cluster = || store(None, 2).crashes(2).can_crash(|node| node.id == n(1));
    fails(&cluster().verify(&quiet()), "Linearizable", &["resumes_call()"]);
    let findings = cluster().resumes_call(|disk| disk.0 == 1).verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
    // The answer to a resumed call is still judged.
    let wrong = unspecified(None, 2)
        .crashes(2)
        .resumes_call(|disk| disk.0 == 1)
        .linearizable(Register(0), Some, |_| Some(0))
        .world();
    let take = |state: althing_check::State, node: u8, event: Option<Event<Store>>| {
        let mut actions = Vec::new();
        wrong.enabled(&state, &mut actions);
        let step = actions.into_iter().find(|it| {
            wrong.stimulus(*it).is_some_and(|it| it.node == n(node) && Some(&it.event) == event.as_ref())
        });
        wrong.apply(&state, step.unwrap_or(althing_check::Action::Restart(node, 0))).expect("it is possible")
    };
    let message = |from| Some(Event::Message { from: n(from), message: () });
    let run = [(1, Some(Event::Input(Some(1)))), (1, None), (0, message(1)), (1, message(0))];
    let end = run.into_iter().fold(wrong.initial(), |state, (node, event)| take(state, node, event));
    assert!(wrong.violates(&end, "Linearizable"));
}

#[test]
fn outcomes_without_a_specification_fail() {
    fails(&verify(counters().failed_outcome(|()| true)), "Declaration", &["need linearizable()"]);
}

#[test]
fn a_second_specification_fails() {
    let cluster = store(None, 1).linearizable(Register(0), Some, |_| None);
    fails(&cluster.verify(&quiet()), "Declaration", &["linearizable() was called twice"]);
}
