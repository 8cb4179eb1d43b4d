//! Edits and retries, which change a task after it was posted.

use std::num::NonZeroU32;

use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::UnallocatedReason;
use althing::contract_net::{Phase, TaskId};
use althing::task_market::server::Edit;
use althing::task_market::{Answer, Ask, Holding, Posting, Request, TaskRef};

use super::server::{Server, options};

const FIRST: TaskId = TaskId::new(1);
const SECOND: TaskId = TaskId::new(2);
const THIRD: TaskId = TaskId::new(3);

fn server_with(postings: Vec<Posting>) -> Server {
    let mut server = Server::new(options(2, Pricing::AsBid, 0));
    server.request(Request::Post(postings));
    server
}

fn phase(server: &Server, task: TaskId) -> Phase {
    server.machine.state().list().ledger().task(task).expect("the task was posted").phase
}

/// An agent takes a task and fails, up to `limit` times. Returns how many attempts the server has allowed.
fn fail(server: &mut Server, limit: u32, requests: &mut u64) -> u32 {
    for failures in 0..limit {
        *requests += 1;
        let Answer::Work(work) = server.request(Request::Ask(Ask::new("ada", *requests))) else {
            return failures;
        };

        let holding = Holding { agent: "ada".into(), task: work.task, epoch: work.epoch };
        server.request(Request::fail(holding, "no"));
    }
    limit
}

#[test]
fn a_retry_renews_the_attempts_only_if_all_were_used() {
    for attempts in 1..=4 {
        for used in 0..attempts {
            let limit = NonZeroU32::new(attempts).expect("not 0");
            let mut server = server_with(vec![Posting { attempts: limit, ..Posting::new("a", "") }]);
            let mut requests = 0;

            fail(&mut server, used, &mut requests);
            server.request(Request::Cancel(FIRST));
            server.request(Request::Retry(FIRST));
            assert_eq!(fail(&mut server, 99, &mut requests), attempts - used);

            for _ in 0..2 {
                server.request(Request::Retry(FIRST));
                assert_eq!(fail(&mut server, 99, &mut requests), attempts);
            }
        }
    }
}

#[test]
fn a_task_is_revived_only_with_its_last_failed_dependency() {
    let after = vec![TaskRef::Number(FIRST), TaskRef::Number(SECOND)];
    let mut server = server_with(vec![Posting::new("a", ""), Posting::new("b", "")]);
    server.request(Request::Post(vec![Posting { after, ..Posting::new("c", "") }]));
    server.request(Request::Cancel(FIRST));
    server.request(Request::Cancel(SECOND));

    server.request(Request::Retry(FIRST));
    assert_eq!(phase(&server, THIRD), Phase::Unallocated(UnallocatedReason::Dependency(SECOND)));

    server.request(Request::Retry(SECOND));
    assert_eq!(phase(&server, THIRD), Phase::Waiting { on: 2 });
}

#[test]
fn a_new_dependency_holds_a_task_back_but_does_not_revive_it() {
    let mut server = server_with(vec![Posting::new("", ""); 3]);
    server.request(Request::Cancel(THIRD));

    for (task, expected) in [(SECOND, Phase::Waiting { on: 1 }), (THIRD, Phase::Cancelled)] {
        let mut edit = Edit::default();
        edit.after = Some(vec![TaskRef::Number(FIRST)]);

        assert!(matches!(server.request(Request::Edit(task, edit)), Answer::Task { .. }));
        assert_eq!(phase(&server, task), expected);
    }
}
