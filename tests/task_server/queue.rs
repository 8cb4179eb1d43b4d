//! Tasks that have to wait hold up no others.

use althing_test_support::sized;

use super::*;

#[test]
fn an_agent_that_is_too_expensive_does_not_hold_up_a_second_attempt() {
    let mut server = Server::new(Config::default());
    let task = server.post(Posting { limit: Some(Money::new(5)), ..Posting::new("cheap", "") });
    server.work(at_cost("ada", 1, 0));
    server.ask(Request::Ask(at_cost("bob", 9, 60)));
    server.expire(|timer| matches!(timer, Purpose::Lease(..)));
    assert_eq!(server.work(at_cost("ada", 1, 0)).task, task);
}

#[test]
fn a_window_looks_past_tasks_that_have_to_wait() {
    let mut server = Server::new(Config { windows: true, ..Config::default() });
    server.get(Request::Post(vec![Posting { touches: names(["file"]), ..Posting::new("", "") }; 1_500]));
    let last = server.post(Posting::new("free", ""));
    let [_, second] = ["ada", "bob"].map(|agent| {
        let request = server.ask(Request::Ask(at_cost(agent, 1, 60)));
        server.expire(|timer| *timer == Purpose::Window);
        server.answer(request)
    });
    assert!(matches!(&second, Some(Answer::Work(work)) if work.task == last), "{second:?}");
}

/// The real rules, or those without reservations, under which a naive search knows the one right task.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Reserving(bool);

impl althing::contract_net::Rules for Reserving {}

impl althing::task_market::Rules for Reserving {
    fn waiting_task_reserves(&self) -> bool {
        self.0
    }
}

/// An open task, as the naive search knows it.
struct Open {
    task: TaskId,
    posting: Posting,
    /// Whether it may have a reservation, because a task in its way has ended.
    may_reserve: bool,
}

/// A list that answers each request at once.
fn list_with(rules: Reserving) -> impl FnMut(Request) -> Answer {
    let Config { pricing, windows, keep, tasks, bytes, .. } = Config::default();
    let options = Options::new(Config { pricing, windows, keep, tasks, bytes, rules }, Default::default());
    let mut server = TaskServer::restart(options, State::default(), &mut Outbox::new());
    let mut number = 0;
    move |request| {
        number += 1;
        let mut out = Outbox::new();
        server.step(Event::Input((number, request.into())), &mut out);
        let answer = |op| if let Op::Output((_, answer)) = op { Some(answer) } else { None };
        out.drain().find_map(answer).expect("there is an answer")
    }
}

fn overlap(one: &Posting, other: &Posting) -> bool {
    !one.touches.is_disjoint(&other.touches)
}

proptest::proptest! {
    #![proptest_config(proptest::test_runner::Config::with_cases(sized(96, 512)))]

    /// The queue moves tasks between its lanes. It must still find what a search of all tasks finds, and pass over a task
    /// only for the reservation of an earlier one.
    #[test]
    fn an_agent_gets_the_first_task_that_it_could_have(
        acts in proptest::collection::vec((0..5, 0..4_u8, 0..16_u8, 0..3_u64), 0..100),
        reserves: bool,
    ) {
        let set = |bits: u8| (0..4).filter(|bit| bits >> bit & 1 == 1).map(|bit| Text::from(bit.to_string())).collect();
        let mut send = list_with(Reserving(reserves));
        let mut open = Vec::<Open>::new();
        let mut held = Vec::<(Holding, Posting)>::new();
        for (number, (act, skills, things, money)) in acts.into_iter().enumerate() {
            if act < 2 {
                let limit = Some(Money::new(money));
                let posting = Posting { needs: set(skills), touches: set(things), limit, ..Posting::new("", "") };
                let Answer::Posted { tasks, .. } = send(Request::Post(vec![posting.clone()])) else { panic!("it is refused") };
                open.push(Open { task: tasks[0], posting, may_reserve: false });
            } else if act < 4 {
                let ask = Ask { can: set(skills), ..at_cost(&number.to_string(), money, 0) };
                let could_have = |posting: &Posting| {
                    let is_free = held.iter().all(|(_, other)| !overlap(posting, other));
                    is_free && posting.needs.is_subset(&ask.can) && posting.limit >= Some(ask.cost)
                };
                let work = match send(Request::Ask(ask.clone())) {
                    Answer::Work(work) => Some(work),
                    Answer::NoWork => None,
                    other => panic!("{other:?}"),
                };

                let passed_over = open.partition_point(|open| work.as_ref().is_none_or(|work| open.task < work.task));
                for (place, Open { task, posting, .. }) in open[..passed_over].iter().enumerate() {
                    let may_be_reserved =
                        open[..place].iter().any(|earlier| earlier.may_reserve && overlap(posting, &earlier.posting));
                    assert!(!could_have(posting) || may_be_reserved, "task {task} was passed over");
                }
                if let Some(work) = work {
                    let Open { task, posting, .. } = open.remove(passed_over);
                    assert_eq!(task, work.task);
                    assert!(could_have(&posting), "the agent cannot have task {task}");
                    held.push((holding(&ask.agent, &work), posting));
                }
            } else if !held.is_empty() {
                let (award, ended) = held.remove(usize::from(things) % held.len());
                send(Request::deliver(award, ""));
                for open in &mut open {
                    open.may_reserve |= reserves && overlap(&open.posting, &ended);
                }
            }
        }
    }
}
