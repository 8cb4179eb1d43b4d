//! Random agents in random repositories, and a judge of the three laws. Each seed is a repository with several attempts.
//! `SEEDS=7..8` repeats one.

mod agent;
mod judge;

use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use std::{env, fs, thread};

use althing_test_size::sized;
use fastrand::Rng;
use serde_json::json;

use super::{Bench, QUICK_RETRIES, finish, spawn};
use crate::common::{Server, until};
use agent::{Agent, Mishap};
use judge::Evidence;

const ATTEMPTS_PER_SEED: usize = 5;
const CHECK: &str = r#"sh check.sh && cp -RPp . "$SHARED/round/checked/$$""#;
const GLOBAL_CONFIG: &str =
    "[user]\nname = User\nemail = user@localhost\n[protocol \"file\"]\nallow = always\n";
/// Faults of release 0.2.0: what the agent or the world does, and the violation that follows.
const KNOWN_FAULTS: [(&str, &str); 12] = [
    ("Reboot", "the agent did not change"),
    ("Copy", "a live worktree was removed"),
    ("NewList", "accepted work is unreachable"),
    ("lib/code", "lacks the change to lib/code"),
    ("Delivery", "lacks the change"),
    ("git rm recent", "lacks the change to recent"),
    ("switch althing", "nobody accepted"),
    ("script: \"\"", "the check has not passed"),
    ("cherry-pick", "conflict markers"),
    (">check.sh", "fails the user's check"),
    ("git config", "the user's repository has changed"),
    ("node_modules", "destroy node_modules"),
];

#[test]
fn random_agents_break_no_law() {
    let mut done = 0;
    let seeds = seeds(sized(0..2, 0..20));
    for seed in seeds.clone() {
        let mut random = Rng::with_seed(seed);
        let mut world = World::new(env!("CARGO_BIN_EXE_althing-market").into(), &mut random);
        for _ in 0..ATTEMPTS_PER_SEED {
            let agent = Agent::draw(&mut random);
            let violations = world.attempt(&agent);
            assert!(
                violations.is_empty(),
                "seed {seed}: {violations:#?}\n{agent:?}\n{}",
                world.read("round/log")
            );
        }
        done += world.done;
    }
    // A worker that fails every attempt would keep the laws, too.
    let attempts = seeds.count() * ATTEMPTS_PER_SEED;
    println!("{done} of {attempts} attempts are done");
    assert!(done >= attempts / 3);
}

#[test]
#[ignore = "needs althing-market of release 0.2.0 in $RELEASED_MARKET: see .ci/worktrees"]
fn random_agents_find_the_faults_of_the_release() {
    let program = env::var("RELEASED_MARKET").expect("it names the program");
    let mut missing = KNOWN_FAULTS.to_vec();
    for seed in seeds(0..150) {
        let mut random = Rng::with_seed(seed);
        let mut world = World::new(program.clone(), &mut random);
        for _ in 0..ATTEMPTS_PER_SEED {
            let agent = Agent::draw(&mut random);
            let violations = world.attempt(&agent);
            let story = format!("{agent:?}");
            let is_found = |it: &mut (&str, &str)| story.contains(it.0) && violations.concat().contains(it.1);
            missing.extract_if(.., is_found).for_each(|fault| println!("seed {seed} finds {fault:?}"));
            // A damaged repository would also fail the next attempt.
            if violations
                .iter()
                .any(|it| !["remarks", "has not passed", "the note"].iter().any(|word| it.contains(word)))
            {
                break;
            }
        }
    }
    assert!(missing.len() <= 4, "not found: {missing:?}");
}

fn seeds(usual: Range<u64>) -> Range<u64> {
    let Ok(text) = env::var("SEEDS") else { return usual };
    let (start, end) = text.split_once("..").expect("SEEDS is a range");
    start.parse().expect("a number")..end.parse().expect("a number")
}

struct World {
    bench: Bench,
    /// The client. The server is always today's.
    program: String,
    /// The user's commit, and then each head that a list has accepted.
    accepted: Vec<String>,
    done: usize,
}

impl World {
    fn new(program: String, random: &mut Rng) -> Self {
        let mut world = Self { bench: Bench::start(&[]), program, accepted: Vec::new(), done: 0 };
        fs::create_dir(world.path("repository")).expect("there is room");
        fs::write(world.path("global"), GLOBAL_CONFIG).expect("there is room");
        let output = world.shell(&agent::repository(random)).output().expect("it runs");
        assert!(output.status.success(), "{output:?}");
        world.accepted.push(world.sh("git rev-parse HEAD"));
        world
    }

    /// Lets an agent work on a new task, and returns the violations.
    fn attempt(&mut self, agent: &Agent) -> Vec<String> {
        if agent.mishap == Mishap::NewList {
            self.bench.server = Server::start(&QUICK_RETRIES);
        }
        let posted =
            self.bench.server.must("/v1/tasks", &json!({ "title": "a", "attempts": 1, "touches": ["a"] }));
        let number = posted["tasks"][0].as_u64().expect("it has a number");
        self.sh("rm -rf ../round; mkdir -p ../round/checked");
        let belongings = self.belongings();
        self.run(agent, number);
        if agent.mishap == Mishap::Rival {
            self.accepted.extend(self.bench.task(number + 1)["commit"].as_str().map(String::from));
        }
        let previous = self.accepted.last().cloned().unwrap_or_default();
        let task = self.bench.task(number);
        self.accepted.extend(task["commit"].as_str().map(String::from));
        self.done += usize::from(task["state"] == "done");
        self.judge(&Evidence { agent, task, previous, belongings })
    }

    fn run(&self, agent: &Agent, task: u64) {
        fs::write(self.path("round/agent"), script(agent, task)).expect("there is room");
        let command = if agent.is_remote {
            self.bench.server.work("ada");
            format!(
                r#"tree=$("$MARKET" worktree {task} 1 --name ada) && (cd "$tree" && sh "$SHARED/round/agent")
                "$MARKET" merge {task} 1 --name ada --check '{CHECK}'"#
            )
        } else {
            format!(
                r#"exec "$MARKET" work --worktree --until-idle --name ada --check '{CHECK}' -- sh "$SHARED/round/agent""#
            )
        };
        let mut worker = spawn(&mut self.shell(&format!("exec >>../round/log 2>&1\n{command}")));
        until("the agent has finished", || {
            self.path("round/finished").exists() || worker.0.try_wait().is_ok_and(|it| it.is_some())
        });
        assert!(self.path("round/finished").exists(), "{agent:?}\n{}", self.read("round/log"));
        let tell = |what, body| self.bench.server.post(&format!("/v1/tasks/{task}/{what}"), &body);
        if agent.mishap == Mishap::Delivery {
            tell("result", json!({ "agent": "ada", "token": 1, "result": "" }));
            self.bench.mark("round/delivered");
        }
        if let Mishap::Kill(millis) = agent.mishap {
            thread::sleep(Duration::from_millis(millis));
            drop(worker);
            // This stands for the end of the lease. After a conflict, the second attempt may have begun.
            (1..=2).for_each(|token| {
                drop(tell("give-back", json!({ "agent": "ada", "token": token, "failed": true })))
            });
        } else {
            let code = finish(worker);
            assert!(code == Some(0) || code == Some(1), "{agent:?}\n{}", self.read("round/log"));
        }
        if matches!(agent.mishap, Mishap::Kill(_)) || self.bench.task(task)["state"] == "open" {
            self.sh(r#""$MARKET" work --worktree --until-idle -- false 2>>../round/log"#);
        }
    }

    /// A shell in the user's checkout, with none of the tester's settings.
    fn shell(&self, script: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).current_dir(self.path("repository")).env_clear();
        shell.envs(env::var_os("PATH").map(|path| ("PATH", path))).env("MARKET", &self.program);
        shell
            .envs(["HOME", "SHARED", "GIT_CEILING_DIRECTORIES"].map(|name| (name, self.bench.shared.path())));
        shell.env("TMPDIR", self.path("tmp")).env("GIT_CONFIG_GLOBAL", self.path("global"));
        shell.envs([("GIT_CONFIG_NOSYSTEM", "1"), ("GIT_EDITOR", "true"), ("MIMALLOC_ALLOW_THP", "0")]);
        shell.env("ALTHING_URL", format!("http://{}", self.bench.server.address));
        shell
    }

    fn sh(&self, script: &str) -> String {
        String::from_utf8_lossy(&self.shell(script).output().expect("it runs").stdout).trim().into()
    }

    fn path(&self, name: &str) -> PathBuf {
        self.bench.path(name)
    }

    fn read(&self, name: &str) -> String {
        self.bench.read(name)
    }
}

/// The agent's commands, between two copies of its folder.
fn script(agent: &Agent, task: u64) -> String {
    const WORK: &str = r#""$MARKET" work --worktree --until-idle"#;
    let first = match agent.mishap {
        Mishap::Reboot => format!(
            r#"rm -rf "$SHARED"/tmp/althing-{task}-*; {} && (cd "$SHARED/repository" && "$MARKET" worktree {task} 1 --name ada)"#,
            agent.is_remote
        ),
        Mishap::Copy => format!(
            r#"cp -R "$SHARED/repository" "$round/copy"; (cd "$round/copy" && {WORK} -- true); [ -e "$tree" ] || touch "$round/robbed""#
        ),
        Mishap::Rival => format!(
            r#"echo '{{"title": "rival"}}' | "$MARKET" post; (cd "$SHARED/repository" && {WORK} -- sh -c 'echo $$ >shared')"#
        ),
        Mishap::None | Mishap::NewList | Mishap::Delivery | Mishap::Kill(_) => String::new(),
    };
    format!(
        r#"exec >&2
        round=$SHARED/round tree=$PWD
        [ ! -e "$round/finished" ] || exit 1
        {first}
        mkdir -p "$tree" && cd "$tree" || exit 1
        cp -RPp . "$round/before"
        repository=$(git rev-parse --absolute-git-dir)
        {}
        cp -RPp . "$round/after"
        git --git-dir="$repository" ls-files -t >"$round/hidden"
        touch "$round/finished"
        while {} && [ -d "$round" ] && [ ! -e "$round/delivered" ]; do sleep 0.02; done"#,
        agent.script,
        agent.mishap == Mishap::Delivery
    )
}
