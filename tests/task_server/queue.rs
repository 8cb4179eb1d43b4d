//! Tasks that have to wait hold up no others.

use althing_test_support::sized;

use super::*;

#[test]
fn an_agent_that_is_too_expensive_does_not_hold_up_a_second_attempt() {
    let mut server = Server::new(Config::default());
    let task = server.post(Posting { limit: Some(Money::new(5)), ..Posting::new("cheap", "") });
    server.work(at_cost("ada", 1, 0));
    server.ask(Request::Ask(at_cost("bob", 9, 60)));
    server.expire(|timer| matches!(timer, Timer::Lease(..)));
    assert_eq!(server.work(at_cost("ada", 1, 0)).task, task);
}

#[test]
fn a_window_looks_past_tasks_that_have_to_wait() {
    let mut server = Server::new(Config { windows: true, ..Config::default() });
    server.get(Request::Post(vec![Posting { touches: names(["file"]), ..Posting::new("", "") }; 1_500]));
    let last = server.post(Posting::new("free", ""));
    let [_, second] = ["ada", "bob"].map(|agent| {
        let request = server.ask(Request::Ask(at_cost(agent, 1, 60)));
        server.expire(|timer| *timer == Timer::Window);
        server.answer(request)
    });
    assert!(matches!(&second, Some(Answer::Work(work)) if work.task == last), "{second:?}");
}

proptest::proptest! {
    #![proptest_config(proptest::test_runner::Config::with_cases(sized(48, 256)))]

    /// The queue moves tasks between its lanes. It must still find what a search of all tasks finds.
    #[test]
    fn an_agent_gets_the_first_task_that_it_could_have(
        acts in proptest::collection::vec((0..5, 0..4_u8, 0..16_u8, 0..3_u64), 0..100),
    ) {
        let set = |bits: u8| (0..4).filter(|bit| bits >> bit & 1 == 1).map(|bit| Text::from(bit.to_string())).collect();
        let mut server = Server::new(Config::default());
        let (mut open, mut held) = (Vec::<(TaskId, Posting)>::new(), Vec::<(Holding, Posting)>::new());
        for (number, (act, skills, things, money)) in acts.into_iter().enumerate() {
            if act < 2 {
                let limit = Some(Money::new(money));
                let posting = Posting { needs: set(skills), touches: set(things), limit, ..Posting::new("", "") };
                open.push((server.post(posting.clone()), posting));
            } else if act < 4 {
                let ask = Ask { can: set(skills), ..at_cost(&number.to_string(), money, 0) };
                let first = open.iter().position(|(_, it)| {
                    let is_free = held.iter().all(|(_, other)| other.touches.is_disjoint(&it.touches));
                    is_free && it.needs.is_subset(&ask.can) && it.limit >= Some(ask.cost)
                });
                match (server.get(Request::Ask(ask.clone())), first.map(|place| open.remove(place))) {
                    (Answer::Work(work), Some((task, posting))) if work.task == task => {
                        held.push((holding(&ask.agent, &work), posting));
                    }
                    other => assert_eq!(other, (Answer::NoWork, None)),
                }
            } else if !held.is_empty() {
                server.get(Request::Deliver(held.remove(usize::from(things) % held.len()).0, "".into()));
            }
        }
    }
}
