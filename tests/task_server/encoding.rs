//! Version 2 reads and writes version 1 unchanged, and version 1 never misreads version 2.

use std::fmt::Debug;
use std::time::Duration;

use althing::NodeSet;
use althing::contract_net::TaskId;
use althing::contract_net::award::Pricing;
use althing::raft::Command;
use althing::task_market::server::{self, Announcement, Policy, State, Write};
use althing::task_market::{self, Ask, Request, TaskList};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::server::{Server, holding, options};

pub(super) fn bytes(value: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(value).expect("it can be encoded")
}

pub(super) fn assert_reversible<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) {
    assert_eq!(
        postcard::take_from_bytes::<T>(&bytes(value)).as_ref().map(|(it, rest)| (it, rest.len())),
        Ok((value, 0))
    );
    let json = serde_json::to_string(value).expect("it can be encoded");
    assert_eq!(&serde_json::from_str::<T>(&json).expect("it can be decoded"), value);
}

/// The write survives a round trip, and its size estimate is an upper bound.
pub(super) fn assert_storable(write: &Write) {
    assert_reversible(write);
    assert!(bytes(write).len() as u64 <= write.bytes(), "{write:?}");
}

/// Makes every kind of write that the version has.
fn busy(mut server: Server) -> Server {
    (0..3).for_each(|_| server.post(None));
    server.request(Request::Ask(Ask::new("ada", 1)));
    server.request(Request::Deliver(holding("ada", 1), "done".into()));
    server.request(Request::Ask(Ask::new("ada", 2)));
    server.request(Request::Cancel(TaskId::new(2)));
    for (id, task) in [(3, 2), (4, 3)] {
        server.request(Request::GiveBack { holding: holding("ada", task), failed: true, why: "no".into() });
        server.request(Request::Ask(Ask::new("ada", id)));
    }
    server.tidy();
    server
}

#[test]
fn version_1_is_encoded_as_it_was_released() {
    let server = busy(Server::start(options(0, 2, Pricing::AsBid, 9), State::default()));
    let state = server.machine.state();
    assert_eq!(bytes(state), bytes(state.list()));
    assert_reversible(state);
    let mut variants = std::collections::BTreeSet::new();
    for write in &server.writes {
        let Write::List(old) = write else { panic!("{write:?}") };
        assert_eq!(bytes(write), bytes(old));
        assert_reversible(write);
        variants.insert(bytes(write)[0]);
    }
    assert!(variants.into_iter().eq(0..6));
}

#[test]
fn version_1_fails_on_version_2() {
    let server = busy(Server::upgraded(options(0, 2, Pricing::AsBid, 9)));
    let changes: Vec<_> = server.writes.iter().filter(|write| matches!(write, Write::Change(_))).collect();
    assert_eq!(changes.len(), 3);
    for change in changes {
        assert_reversible(change);
        assert!(postcard::from_bytes::<task_market::Write>(&bytes(change)).is_err());
    }
    assert_reversible(server.machine.state());
    // In a message, `is_last` follows a part.
    assert!(postcard::from_bytes::<(TaskList, bool)>(&bytes(&(server.machine.state(), true))).is_err());
}

#[test]
fn a_state_of_a_later_version_is_refused() {
    let mut state = bytes(Server::upgraded(options(0, 2, Pricing::AsBid, 9)).machine.state());
    let version =
        state.len() - postcard::take_from_bytes::<TaskList>(&state).expect("it begins with a marker").1.len();
    assert_eq!(std::mem::replace(&mut state[version], 3), 2);
    assert!(postcard::from_bytes::<State>(&state).is_err());
}

#[test]
fn requests_and_answers_begin_with_those_of_version_1() {
    let (options, old) = (options(0, 2, Pricing::AsBid, 9), Request::Ask(Ask::new("ada", 1)));
    let request =
        server::Request::from(old.clone()).announcing(Announcement::new(&options, NodeSet::first(1)));
    let mut server = Server::start(options, State::default());
    server.post(None);
    let answer = server.request(request.clone());
    assert!(bytes(&request).starts_with(&bytes(&old)));
    assert!(bytes(&answer).starts_with(&bytes(&task_market::Answer::from(answer.clone()))));
    assert_reversible(&request);
    assert_reversible(&answer);
}

#[test]
fn a_record_may_lack_its_last_fields_but_never_has_unknown_ones() {
    let lease = Duration::from_secs(2);
    let one_field = bytes(&vec![lease]);
    let policy: Policy = postcard::from_bytes(&one_field).expect("the others have defaults");
    assert_eq!((policy.lease, policy.pricing, policy.keep), (lease, Pricing::AsBid, 0));
    assert_eq!(bytes(&policy), one_field, "an earlier version can read it");
    let four_fields = bytes(&(4_u8, lease, Pricing::AsBid, 0_u32, true));
    assert!(postcard::from_bytes::<Policy>(&four_fields).is_err());
    assert!(serde_json::from_str::<Policy>(r#"{"priority": 1}"#).is_err());
}
