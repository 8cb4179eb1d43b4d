//! The demo's team and its work.

use serde_json::{Value, json};

/// The options of the demo's server. The short lease lets it notice a dead agent within seconds.
pub(super) const SERVER_OPTIONS: &[&str] =
    &["--lease", "2s", "--retry-delay", "500ms", "--award", "expected-cost", "--award-wait", "200ms"];

pub(super) const GOAL: u64 = 1;
/// The first subtask, which needs a leader.
pub(super) const LEADERS_TASK: u64 = 2;

/// A scripted agent.
pub(super) struct Member {
    pub(super) name: &'static str,
    /// Its capability.
    pub(super) can: &'static str,
    /// What it asks for a task.
    pub(super) bid: u64,
    /// What a task really costs it.
    pub(super) cost: u64,
}

/// Splits the goal, and is killed during its own subtask.
pub(super) const LEADER: Member = Member { name: "ada", can: "lead", bid: 8, cost: 8 };
/// Starts when the leader is dead.
pub(super) const SUCCESSOR: Member = Member { name: "eir", can: "lead", bid: 9, cost: 9 };
/// The first one underbids.
pub(super) const CODERS: [Member; 3] = [
    Member { name: "bjorn", can: "code", bid: 1, cost: 7 },
    Member { name: "dagny", can: "code", bid: 3, cost: 3 },
    Member { name: "freya", can: "code", bid: 6, cost: 6 },
];

impl Member {
    /// The body of its requests for work.
    pub(super) fn ask(&self) -> Value {
        json!({ "agent": self.name, "can": [self.can], "bids": { self.can: { "cost": self.bid, "match": 90, "seconds": 3 } }, "wait": 30 })
    }

    /// The body with which it delivers a result.
    pub(super) fn delivery(&self, token: u64, result: &str) -> Value {
        json!({ "agent": self.name, "token": token, "result": result, "cost": self.cost })
    }
}

/// The only task that the demo posts itself. An agent sleeps for `millis` instead of working.
pub(super) fn goal() -> Value {
    let task = |key: &str, title: &str, millis: u64, after: &[&str], touches: &[&str]| {
        let input = json!({ "millis": millis, "fails_once": key == "tests" });
        json!({ "key": key, "title": title, "input": input, "kind": "code", "needs": ["code"], "after": after, "touches": touches })
    };
    let subtasks = [
        json!({ "title": "Plan the rollout", "kind": "lead", "needs": ["lead"], "input": { "millis": 4000 } }),
        task("login", "Add the login route", 3400, &[], &["src/routes.rs"]),
        task("form", "Build the login form", 3200, &[], &["web/"]),
        task("mail", "Send the welcome mail", 3800, &[], &["src/mail.rs"]),
        task("tests", "Test the form", 3200, &["form"], &["tests/"]),
        task("reset", "Add the password reset", 3800, &[], &["src/routes.rs"]),
        task("manual", "Write the manual", 3600, &["login"], &["docs/"]),
    ];
    json!({ "title": "Add user accounts (scripted demo)", "kind": "lead", "needs": ["lead"], "input": { "millis": 300, "subtasks": subtasks } })
}
