//! `notifications/cancelled`, while the HTTP request stays open. All calls here have the request id 1.

use std::io::read_to_string;
use std::net::TcpStream;

use serde_json::{Value, json};

use super::{HEAD, assert_next, event, request};
use crate::common::{Server, until};

/// A client, and the headers of its requests.
struct Client<'a>(&'a Server, Option<String>);

impl<'a> Client<'a> {
    fn with_session(server: &'a Server) -> Self {
        let hello = json!({
            "protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": { "name": "test", "version": "1" },
        });
        let answer = read_to_string(server.open(&HEAD, &request("initialize", &hello).1)).expect("an answer");
        let header = answer.lines().find(|line| line.starts_with("mcp-session-id: ")).expect("a session id");
        Self(server, Some(header.into()))
    }

    fn head(&self) -> Vec<&str> {
        HEAD.into_iter().chain(self.1.as_deref()).collect()
    }

    /// Asks for work, with the agent's name as its capability.
    fn ask(&self, agent: &str) -> TcpStream {
        let ask =
            json!({ "name": "ask_for_work", "arguments": { "agent": agent, "can": [agent], "wait": 45 } });
        let connection = self.0.open(&self.head(), &request("tools/call", &ask).1);
        // The head of the answer comes when the server knows the call.
        connection.peek(&mut [0]).expect("the answer begins");
        connection
    }

    fn cancel(&self) {
        let message =
            json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 1 } });
        assert_eq!(self.0.send(&self.head(), &message.to_string()).0, 202);
    }
}

fn output(connection: TcpStream) -> Value {
    serde_json::from_str::<Value>(&event(connection)).expect("JSON")["result"]["structuredContent"].take()
}

fn post_for(server: &Server, agent: &str) {
    server.must("/v1/tasks", &json!({ "title": "a", "needs": [agent], "attempts": 1 }));
}

fn state(server: &Server) -> Value {
    server.get("/v1/tasks/1").1["state"].take()
}

#[test]
fn a_cancelled_call_wins_nothing_and_others_go_on() {
    let server = Server::start(&[]);
    let (ada, bob) = (Client::with_session(&server), Client::with_session(&server));
    let (cancelled, waiting) = (ada.ask("ada"), bob.ask("bob"));
    ada.cancel();
    assert_next(&output(cancelled), "was cancelled");
    post_for(&server, "ada");
    post_for(&server, "bob");
    assert_eq!(output(waiting)["task"], 2);
    assert_eq!(state(&server), "open");
}

#[test]
fn a_cancellation_just_after_the_award_withdraws_it() {
    let server = Server::start(&[]);
    let ada = Client::with_session(&server);
    post_for(&server, "ada");
    assert_eq!(output(ada.ask("ada"))["task"], 1);
    Client::with_session(&server).cancel();
    assert_eq!(state(&server), "in_progress");
    ada.cancel();
    let task = server.get("/v1/tasks/1").1;
    assert_eq!((&task["state"], &task["history"][0]["outcome"]), (&json!("open"), &json!("withdrawn")));
}

#[test]
fn a_task_that_was_renewed_is_not_withdrawn() {
    let server = Server::start(&[]);
    let ada = Client::with_session(&server);
    post_for(&server, "ada");
    let work = output(ada.ask("ada"));
    server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": work["token"] }));
    ada.cancel();
    assert_eq!(state(&server), "in_progress");
}

#[test]
fn a_cancellation_may_overtake_its_call() {
    let server = Server::start(&[]);
    let ada = Client::with_session(&server);
    post_for(&server, "ada");
    ada.cancel();
    assert_next(&output(ada.ask("ada")), "was cancelled");
    assert_eq!(state(&server), "open");
}

#[test]
fn without_a_session_a_cancellation_only_ends_waiting() {
    let server = Server::start(&[]);
    let anybody = Client(&server, None);
    let waiting = anybody.ask("ada");
    anybody.cancel();
    assert_next(&output(waiting), "If you still want one, call ask_for_work");
    let waiting = anybody.ask("ada");
    post_for(&server, "ada");
    until("ada has the task", || state(&server) == "in_progress");
    assert_eq!(output(waiting)["task"], 1);
    anybody.cancel();
    assert_eq!(state(&server), "in_progress");
}
