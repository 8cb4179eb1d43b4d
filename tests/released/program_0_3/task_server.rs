//! The constructors of the task server's requests, and its other additions.

use althing::contract_net::{AgentId, TaskId};
use althing::task_market::server::{Announcement, Change, Edit, Request};
use althing::task_market::{Ask, Holding, Posting, Text};

/// Awards store these identifiers, so the range is part of the data format.
#[test]
fn the_same_identifiers_promise_a_merge() {
    assert_eq!(Ask::MERGE_IDS, 0xA17E_63E6_0000_0000_u64..0xA17E_63E7_0000_0000);
}

#[expect(dead_code)]
fn requests<P: IntoIterator<Item = Posting>, T: Into<Text>>() {
    types! {
        Request::post => fn(P) -> Request;
        Request::ask => fn(Ask) -> Request;
        Request::renew => fn(Holding) -> Request;
        [Request::deliver, Request::fail, Request::decline] => [fn(Holding, T) -> Request; 3];
        Request::hang_up => fn(u64) -> Request;
        [Request::cancel, Request::read, Request::retry] => [fn(TaskId) -> Request; 3];
        Request::list => fn(Option<TaskId>, u32) -> Request;
        Request::watch => fn(u64, u32) -> Request;
        Request::edit => fn(TaskId, Edit) -> Request;
        Request::split => fn(Holding, P, T) -> Request;
        Request::head => fn(T) -> Request;
        Request::profiles => fn(Option<AgentId>) -> Request;
        Announcement::with_forgetting => fn(Announcement) -> Announcement;
        Change::Forget => fn(Vec<TaskId>) -> Change;
    }
}
