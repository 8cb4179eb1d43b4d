//! Work that is too much for one step takes several, with the same result.

use althing::contract_net::TaskId;
use althing::contract_net::award::Pricing;
use althing::task_market::server::{Options, Purpose};
use althing::task_market::{Answer, Ask, Posting, Request, Why};
use althing::{Event, Machine, Op, Outbox};
use althing_test_support::sized;

use super::server::{Server, holding, options};

const TASKS: u64 = 120;

/// Task 1 is in progress, and its last file blocks all others except `free`. Comparing their globs takes long.
fn contested(options: Options, free: &[u64]) -> Server {
    let posting = |task: u64| {
        let globs = (0..70).map(|glob| format!("**/part{task}_{glob}/*/*.rs"));
        let shared = (!free.contains(&task)).then(|| "version.txt".into());
        Posting { touches: globs.chain(shared).map(Into::into).collect(), ..Posting::new("", "") }
    };
    let mut server = Server::new(options);
    server.request(Request::Post(vec![posting(1)]));
    assert_eq!(ask(&mut server, "ada"), (Some(1), 0));
    server.request(Request::Post((2..=TASKS).map(posting).collect()));
    server
}

/// The task that an agent without patience gets, and how often the search was resumed for it.
fn ask(server: &mut Server, agent: &str) -> (Option<u64>, u64) {
    let mut answer = server.step(Event::Input((7, Request::Ask(Ask::new(agent, 1)).into())));
    let mut resumptions = 0;
    while answer.is_none() {
        let timer = server.timer(|purpose| matches!(purpose, Purpose::Search | Purpose::Window));
        resumptions += u64::from(timer.purpose() == Purpose::Search);
        assert!(resumptions < TASKS, "the search makes no progress");
        server.timers.remove(&timer);
        answer = server.step(Event::Timer(timer));
    }
    match answer {
        Some(Answer::Work(work)) => (Some(work.task.get()), resumptions),
        Some(Answer::NoWork) => (None, resumptions),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_long_search_is_resumed_and_finds_the_first_free_task() {
    let plain = options(2, Pricing::AsBid, 0);
    let lease = plain.policy().lease;
    let list = althing::task_market::Config { windows: true, ..Default::default() };
    let all_options = [plain, plain.with_learnt_awards(lease), Options::new(list, lease)];
    let free_tasks = [None, Some(70), Some(TASKS)];

    for (index, options) in all_options.into_iter().enumerate() {
        for &free in sized(&free_tasks[index..=index], &free_tasks) {
            let mut server = contested(options, free.as_slice());
            let (task, resumptions) = ask(&mut server, "bob");
            assert_eq!(task, free);
            assert!(resumptions > 0);
            assert_eq!(ask(&mut server, "eve").0, None);
            server.request(Request::deliver(holding("ada", 1), ""));
            assert_eq!(ask(&mut server, "eve").0, Some(2));
        }
    }
}

#[test]
fn costly_pages_are_shorter_and_leave_nothing_out() {
    let mut server = contested(options(2, Pricing::AsBid, 0), &[]);
    let mut seen = 1;
    while seen < TASKS {
        let answer = server.request(Request::list(Some(TaskId::new(seen)), 1_000));
        let Answer::Tasks { tasks, .. } = answer else { panic!("it is a page") };
        assert!((1..100).contains(&tasks.len()), "{}", tasks.len());
        for view in tasks {
            seen += 1;
            assert_eq!(view.task.get(), seen);
            assert_eq!(view.why, Some(Why::Touched { thing: "version.txt".into(), by: TaskId::new(1) }));
        }
    }
}

#[test]
fn a_thousand_ordinary_tasks_fit_into_one_step() {
    let posting = |task: u64| {
        let root = if task < 8 { "/home/ada/repo/" } else { "" };
        let files = (0..20).map(|file| format!("{root}src/part{task}/file{file}.rs").into());
        Posting { touches: files.collect(), ..Posting::new("", "") }
    };
    let mut server = Server::new(options(2, Pricing::AsBid, 0));
    server.request(Request::Post((0..1_000).map(posting).collect()));
    (1..=8).for_each(|agent| assert_eq!(ask(&mut server, &agent.to_string()), (Some(agent), 0)));
    let answer = server.request(Request::list(None, 1_000));
    assert!(matches!(answer, Answer::Tasks { tasks, .. } if tasks.len() == 1_000));
}

#[test]
fn the_highest_priority_wins_although_not_all_kinds_are_compared() {
    let plain = options(2, Pricing::AsBid, 0);
    let mut server = Server::new(plain.with_learnt_awards(plain.policy().lease));
    let files = |task| (0..1_100).map(|file| format!("{task}/{file}.rs").into()).collect();
    let posting = |(priority, kind): (i32, &str)| Posting {
        touches: files(priority),
        priority,
        kind: kind.into(),
        ..Posting::new("", "")
    };
    let post = Request::post((0..).zip(["a", "b", "c"]).map(posting));
    server.request(post);
    assert_eq!(["ada", "bob", "eve"].map(|agent| ask(&mut server, agent).0), [3, 2, 1].map(Some));
}

#[test]
fn a_hundred_thousand_comparisons_of_globs_cause_no_false_overlap() {
    let globs = |task| (0..320).map(|glob| format!("**/part{task}_{glob}/*/*.rs").into()).collect();
    let mut server = Server::new(options(2, Pricing::AsBid, 0));
    server
        .request(Request::post((0..2).map(|task| Posting { touches: globs(task), ..Posting::new("", "") })));
    assert_eq!(["ada", "bob"].map(|agent| ask(&mut server, agent).0), [1, 2].map(Some));
}

#[test]
fn watchers_share_the_effort_of_one_page_and_each_advances() {
    let mut server = contested(options(2, Pricing::AsBid, 0), &[]);
    let since = server.machine.state().list().version();
    for watcher in 10..13 {
        assert!(server.step(Event::Input((watcher, Request::watch(since, 60).into()))).is_none());
    }
    let globs = (0..70).map(|glob| format!("**/new{glob}/*/*.rs").into()).collect();
    let post = Request::post(vec![Posting { touches: globs, ..Posting::new("", "") }; 100]);
    let mut out = Outbox::new();
    server.machine.step(Event::Input((13, post.into())), &mut out);
    let mut lengths = Vec::new();
    for op in out.drain() {
        if let Op::Output((_, answer)) = op
            && let Answer::Tasks { tasks, version, .. } = answer
        {
            assert_eq!(version, since + tasks.len() as u64);
            lengths.push(tasks.len());
        }
    }
    assert!(matches!(lengths[..], [2..100, 1, 1]), "{lengths:?}");
}
