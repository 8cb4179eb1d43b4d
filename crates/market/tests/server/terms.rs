//! What a task says holds, through whichever interface it was posted and taken.

use std::thread::scope;
use std::time::Instant;

use serde_json::{Value, json};

use crate::common::{Server, assert_lease, until};
use crate::mcp;

#[derive(Clone, Copy, Debug)]
enum Interface {
    Http,
    Mcp,
    /// `post` and `tasks`. Agents use HTTP, as `work` does.
    Commands,
}

impl Interface {
    fn post(self, server: &Server, task: &Value) {
        match self {
            Self::Http => _ = server.must("/v1/tasks", task),
            Self::Mcp => _ = mcp::call(server, "post_tasks", json!({ "tasks": [task] })),
            Self::Commands => {
                let flags = task.as_object().expect("it has fields").iter().map(|(name, value)| {
                    format!("--{}={}", name.replace('_', "-"), value.to_string().replace(['[', ']', '"'], ""))
                });
                let output = server.command(&["post"]).args(flags).output().expect("it runs");
                assert!(output.status.success(), "{output:?}");
            }
        }
    }

    fn ask(self, server: &Server, agent: &str, cost: u64, wait: u64) -> Value {
        self.ask_with(server, json!({ "agent": agent, "cost": cost, "wait": wait }))
    }

    fn ask_with(self, server: &Server, ask: Value) -> Value {
        match self {
            Self::Http | Self::Commands => server.must("/v1/work", &ask),
            Self::Mcp => mcp::call(server, "ask_for_work", ask),
        }
    }

    fn list(self, server: &Server) -> String {
        match self {
            Self::Http => server.get("/v1/tasks").1.to_string(),
            Self::Mcp => mcp::call(server, "list_tasks", json!({})).to_string(),
            Self::Commands => String::from_utf8(server.run(&["tasks"]).stdout).expect("text"),
        }
    }
}

fn each_interface(arguments: &[&str], test: impl Fn(Interface, &Server) + Sync) {
    let run = &|interface| test(interface, &Server::start(arguments));
    scope(|scope| {
        _ = [Interface::Http, Interface::Mcp, Interface::Commands].map(|it| scope.spawn(move || run(it)))
    });
}

#[test]
fn tasks_wait_for_other_tasks_and_for_agents_that_fit() {
    each_interface(&[], |through, server| {
        through.post(server, &json!({ "title": "a", "touches": ["file"] }));
        through.post(server, &json!({ "title": "b", "touches": ["file"] }));
        through.post(server, &json!({ "title": "c", "after": [1] }));
        through.post(server, &json!({ "title": "d", "price_limit": 4 }));
        through.post(server, &json!({ "title": "e", "needs": ["deploy"] }));
        let task = |agent, cost| through.ask(server, agent, cost, 0)["task"].as_u64();
        assert_eq!(
            [task("ada", 5), task("bob", 5), task("cleo", 4)],
            [Some(1), None, Some(4)],
            "{through:?}"
        );
        let list = through.list(server);
        assert!(
            list.contains("touches `file`") && list.contains("needs `deploy`; no connected agent"),
            "{list}"
        );
        server.must("/v1/tasks/1/result", &json!({ "agent": "ada", "token": server.token(1), "result": "" }));
        assert_eq!([task("ada", 5), task("bob", 5), task("dan", 0)], [Some(2), Some(3), None], "{through:?}");
    });
}

#[test]
fn a_task_fails_when_all_attempts_took_too_long() {
    each_interface(&["--retry-delay", "0s"], |through, server| {
        through.post(server, &json!({ "title": "a", "attempts": 2, "time_limit": 1 }));
        let asked = Instant::now();
        let first = through.ask(server, "ada", 0, 0);
        // A stalled server can use up both attempts before it answers.
        if first.get("task").is_some() || asked.elapsed().as_secs() < 2 {
            assert_lease(&first, 1, asked);
        }
        let mut agents = 0;
        until("the task fails", || {
            agents += 1;
            through.ask(server, &format!("agent {agents}"), 0, 1);
            server.get("/v1/tasks/1").1["state"] == "failed"
        });
        let history = server.get("/v1/tasks/1").1["history"].take();
        let tokens = history.as_array().into_iter().flatten().map(|attempt| &attempt["token"]);
        assert_eq!(tokens.collect::<Vec<_>>(), [server.token(1) - 1, server.token(1)]);
    });
}

#[test]
fn the_cheaper_agent_wins_at_the_price_of_the_rule() {
    let second = "--pricing=second-price";
    for (arguments, price) in [(&[][..], 3), (&[second], 5), (&["--windows"], 3), (&[second, "--windows"], 5)]
    {
        each_interface(arguments, |through, server| {
            scope(|scope| {
                // Each agent is known to wait once a task that only it could do is too cheap for it.
                let [dear, cheap] = [(1, "dear", 5), (2, "cheap", 3)].map(|(task, agent, cost)| {
                    through.post(server, &json!({ "title": "bait", "needs": [agent], "price_limit": 0 }));
                    let ask = json!({ "agent": agent, "can": [agent], "cost": cost, "wait": 45 });
                    let work = scope.spawn(move || through.ask_with(server, ask));
                    until("it waits", || {
                        server.get(&format!("/v1/tasks/{task}")).1.to_string().contains("ask for more")
                    });
                    work
                });
                through.post(server, &json!({ "title": "a", "price_limit": 9 }));
                assert_eq!(cheap.join().expect("it waits")["price"], price, "{through:?} {arguments:?}");
                through.post(server, &json!({ "title": "b", "price_limit": 5 }));
                assert_eq!(dear.join().expect("it waits")["title"], "b");
            });
        });
    }
}
