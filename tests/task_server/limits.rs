//! The limits on bytes: what the model `task-server` leaves out.

use std::assert_matches;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::Event;
use althing::contract_net::TaskId;
use althing::task_market::server::{Limits, Options, Purpose, State};
use althing::task_market::{Answer, Ask, Config, Posting, Refusal, Request, Text};

use super::encoding::{assert_reversible, bytes};
use super::server::{Server, holding, refusal};

const LIMIT: u64 = 100_000;
const LONGEST: usize = 30_000;

fn limited(bytes: u64, keep: u32, windows: bool) -> Options {
    let list = Config { bytes: LONGEST, keep, windows, ..Config::default() };
    Options::new(list, Duration::from_secs(2)).with_limits(Limits::new(bytes))
}

fn long() -> Text {
    "é".repeat(LONGEST / 2).into()
}

fn large(key: usize) -> Request {
    Request::Post(vec![Posting {
        key: Some(key.to_string().into()),
        ..Posting::new("", &"x".repeat(20_000))
    }])
}

fn ask(agent: &str, id: u64, seconds: u32) -> Request {
    Request::Ask(Ask { seconds, capacity: NonZeroU32::MAX, ..Ask::new(agent, id) })
}

fn refused(server: &mut Server, request: Request) -> Option<Refusal> {
    let answer = server.request(request);
    assert_reversible(&answer);
    refusal(answer)
}

fn patience_timers(server: &Server) -> usize {
    server.timers.iter().filter(|timer| matches!(timer.purpose(), Purpose::Patience(..))).count()
}

#[test]
fn a_full_list_refuses_only_new_tasks() {
    for mut server in
        [Server::start(limited(LIMIT, 0, false), State::default()), Server::new(limited(LIMIT, 0, false))]
    {
        (1..=4).for_each(|key| assert_eq!(refused(&mut server, large(key)), None));
        let several = Request::Post(vec![Posting::new("", ""); 6]);
        for post in [large(5), several] {
            assert_matches!(refused(&mut server, post), Some(Refusal::NoRoomForTasks(_)));
        }
        assert_eq!(server.tasks(), [1, 2, 3, 4]);
        for task in 1..=4 {
            assert!(matches!(server.request(ask("ada", task, 0)), Answer::Work(_)));
            assert!(matches!(
                server.request(Request::deliver(holding("ada", task), long())),
                Answer::Accepted { .. }
            ));
        }
        assert!(server.machine.usage().total() > 2 * LIMIT);
        assert_matches!(server.request(large(2)), Answer::Posted { tasks, .. } if tasks == [TaskId::new(2)]);
        server.tidy();
        assert_eq!(refused(&mut server, large(5)), None);
    }
}

#[test]
fn a_list_above_a_lowered_limit_opens_and_drains() {
    let mut server = Server::new(limited(100 * LIMIT, 9, false));
    (1..=50).for_each(|key| assert_eq!(refused(&mut server, large(key)), None));
    (1..=9).for_each(|id| drop(server.request(ask("ada", id, 0))));
    let stored: State = postcard::from_bytes(&bytes(server.machine.state())).expect("it was just encoded");
    let before = server.machine.usage().total();

    let mut server = Server::start(limited(LIMIT, 0, false), stored);
    assert_eq!(server.machine.usage().total(), before);
    for task in 1..=50 {
        assert!(task <= 9 || matches!(server.request(ask("bob", task, 0)), Answer::Work(_)));
        let deliver = Request::deliver(holding(if task <= 9 { "ada" } else { "bob" }, task), "done");
        assert!(matches!(server.request(deliver), Answer::Accepted { .. }));
    }
    server.tidy();
    assert_eq!(
        (server.machine.usage().tasks, server.machine.usage().results),
        (0, 0),
        "the shorter keep applies"
    );
}

#[test]
fn a_shorter_keep_makes_room_once_a_post_was_refused() {
    let mut server = Server::new(limited(LIMIT, 9, false));
    (1..=4).for_each(|key| drop(server.request(large(key))));
    server.request(Request::Cancel(TaskId::new(1)));
    let mut server = server.restart(limited(LIMIT, 0, false));
    for expected in [&[1, 2, 3, 4][..], &[2, 3, 4]] {
        server.tidy();
        assert_eq!(server.tasks(), expected);
        server.request(large(5));
    }
}

#[test]
fn awards_wait_for_room_and_resume_when_results_expire() {
    for windows in [false, true] {
        let mut server = Server::new(limited(LIMIT, 0, windows));
        let close_window = |server: &mut Server| {
            if windows {
                server.expire(server.timer(|purpose| purpose == Purpose::Window));
            }
        };
        server.request(Request::Post(vec![Posting::new("", ""); 6]));
        (1..=5).for_each(|id| drop(server.step(Event::Input((id, ask("ada", id, 9).into())))));
        close_window(&mut server);
        let held: Vec<_> =
            (1..=6).filter(|task| server.machine.lease(TaskId::new(*task)).is_some()).collect();
        assert_eq!(held.len(), 4);
        held.into_iter()
            .for_each(|task| drop(server.request(Request::deliver(holding("ada", task), long()))));
        assert!(server.machine.usage().is_paused);
        assert_matches!(refused(&mut server, ask("bob", 1, 0)), Some(Refusal::NoRoomForResult(_)));
        assert_eq!(server.machine.asking().count(), 1);
        server.tidy();
        close_window(&mut server);
        assert_eq!(server.machine.asking().count(), 0);
    }
}

#[test]
fn without_an_open_task_there_is_no_work_even_while_awards_wait() {
    let mut server = Server::new(limited(LONGEST as u64, 0, false));
    server.post(None);
    server.request(ask("ada", 1, 0));
    assert!(server.machine.usage().is_paused);
    assert_eq!(server.request(ask("bob", 1, 0)), Answer::NoWork);
}

#[test]
fn a_full_list_keeps_the_beginning_of_a_long_note() {
    let mut server = Server::new(limited(50_000, 0, false));
    server.request(Request::Post(vec![Posting::new("", ""); 2]));
    (1..=2).for_each(|id| drop(server.request(ask("ada", id, 0))));
    let notes = [1, 2].map(|task| {
        server.request(Request::fail(holding("ada", task), long()));
        server.machine.state().list().entry(TaskId::new(task)).and_then(|entry| entry.note.clone())
    });
    assert_eq!(notes, [Some(long()), Some(format!("{}…", "é".repeat(126)).into())]);
}

#[test]
fn agents_beyond_their_limit_are_refused_until_others_have_left() {
    let mut server = Server::new(limited(LIMIT, 0, false));
    let joined = (10..99).take_while(|name| refused(&mut server, ask(&name.to_string(), 1, 0)).is_none());
    assert_eq!(joined.count(), 16);
    let more = Request::Ask(Ask { can: ["rust".into()].into(), ..Ask::new("10", 1) });
    assert_matches!(refused(&mut server, more.clone()), Some(Refusal::NoRoomForAgent(_)));

    let mut server = server.restart(limited(LIMIT / 2, 0, false));
    assert_eq!(refused(&mut server, ask("10", 2, 0)), None, "a known agent may always ask");
    let presence = server.timers.iter().filter(|it| matches!(it.purpose(), Purpose::Presence(_)));
    presence.copied().collect::<Vec<_>>().into_iter().for_each(|timer| server.expire(timer));
    server.tidy();
    assert_eq!((server.machine.usage().total(), refused(&mut server, more)), (0, None));
}

#[test]
fn requests_wait_only_within_the_limit_and_leave_no_timers() {
    let watch = |_| Request::Watch { since: 0, seconds: 9 };
    for request in [|id| ask("ada", id, 9), watch] {
        let mut server = Server::new(limited(LIMIT, 0, false));
        (1..=24).for_each(|id| assert_eq!(server.step(Event::Input((id, request(id).into()))), None));
        assert_matches!(refused(&mut server, request(25)), Some(Refusal::NoRoomToWait(_)));
        assert_eq!(patience_timers(&server), 24);
        server.request(Request::Post(vec![Posting::new("", "")]));
        assert_eq!(patience_timers(&server), server.machine.asking().count());
    }
}

#[test]
fn repeated_and_abandoned_requests_leave_nothing() {
    let mut server = Server::new(limited(LIMIT, 0, false));
    for call in 1..100 {
        let ask = Request::Ask(Ask { seconds: 9, call: Some(call), ..Ask::new("ada", 1) });
        assert_eq!(server.step(Event::Input((call, ask.into()))).and_then(refusal), None);
        assert_eq!(patience_timers(&server), 1);
        if call % 3 == 0 {
            server.request(Request::HangUp(call));
            assert_eq!(patience_timers(&server), 0);
        }
    }
}
