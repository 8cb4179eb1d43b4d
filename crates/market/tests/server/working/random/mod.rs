//! Random agents in random repositories, and a judge of the four laws. Each seed is a repository with several attempts.
//! `SEEDS=7..8` repeats one.

mod agent;
mod judge;
mod user;

use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use std::{env, fs, thread};

use althing_test_support::sized;
use fastrand::Rng;
use serde_json::{Value, json};

use super::{Bench, QUICK_RETRIES, finish, spawn};
use crate::common::{Server, until};
use agent::{Agent, Mishap};
use judge::Evidence;
use user::{Action, SECRET, User};

const ATTEMPTS_PER_SEED: usize = 5;
const CHECK: &str = r#"sh check.sh && cp -RPp . "$SHARED/round/checked/$$""#;
const SETUP: &str = r#"--setup 'cp "$SHARED/repository/.env" .; echo more | cat .env - >dir/.key; true'"#;
const GLOBAL_CONFIG: &str =
    "[user]\nname = User\nemail = user@localhost\n[protocol \"file\"]\nallow = always\n";
/// What a faulty worker could leave behind, and the violation that the judge must then report.
const DAMAGES: [(&str, &str); 6] = [
    ("git config user.name Agent", "hands off: the user's repository has changed"),
    ("rm -r ../round/checked/*", "checked: the check has not passed on the head"),
    ("echo lost >../round/after/lost", "nothing lost: the head lacks the change to lost"),
    ("echo stale >../round/before/stale", "no surprises: the agent has started on old code"),
    ("git update-ref refs/heads/althing side", "checked: the branch is at a commit that nobody accepted"),
    (
        "git for-each-ref --format='delete %(refname)' refs/althing | git update-ref --stdin",
        "nothing lost: accepted work is unreachable",
    ),
];

#[test]
fn random_agents_break_no_law() {
    let mut done = 0;
    let seeds = seeds(sized(0..1, 0..20));
    for seed in seeds.clone() {
        let mut random = Rng::with_seed(seed);
        let mut world = World::new(&mut random);
        for _ in 0..ATTEMPTS_PER_SEED {
            let actions = world.let_user_act(&mut random);
            let agent = Agent::draw(&mut random);
            let evidence = world.attempt(&agent);
            let violations = world.judge(&evidence);
            assert!(
                violations.is_empty(),
                "seed {seed}: {violations:#?}\n{actions:?}\n{agent:?}\n{}\n{}",
                world.read("round/log"),
                world.sh(
                    "git log --graph --oneline --all --decorate '--decorate-refs=refs/*' --decorate-refs=HEAD"
                )
            );
        }
        done += world.done;
        println!("seed {seed} of {seeds:?} breaks no law");
    }
    // A worker that fails every attempt would keep the laws, too.
    let attempts = seeds.count() * ATTEMPTS_PER_SEED;
    println!("{done} of {attempts} attempts are done");
    assert!(done >= attempts / 3);
}

#[test]
fn the_judge_notices_a_breach_of_each_law() {
    let mut world = World::new(&mut Rng::with_seed(0));
    // Before the first attempt, the user's commit cannot lack accepted work.
    world.user.is_up_to_date = true;
    let agent = Agent { script: "echo new >a".into(), is_remote: false, mishap: Mishap::None };
    let evidence = world.attempt(&agent);
    assert_eq!(world.judge(&evidence), Vec::<String>::new());

    for (damage, violation) in DAMAGES {
        assert!(world.holds(damage), "`{damage}` has failed");
        let violations = world.judge(&evidence);
        assert!(violations.iter().any(|found| found == violation), "after `{damage}`: {violations:#?}");
    }
}

fn seeds(usual: Range<u64>) -> Range<u64> {
    let Ok(text) = env::var("SEEDS") else { return usual };
    let (start, end) = text.split_once("..").expect("SEEDS is a range");
    start.parse().expect("a number")..end.parse().expect("a number")
}

struct World {
    bench: Bench,
    /// Each head that a list has accepted.
    accepted: Vec<String>,
    done: usize,
    user: User,
    /// Whether `--setup` copies the user's `.env`.
    has_setup: bool,
    /// Whether the user has begun on the integration branch, which makes its first commits the user's own choice.
    was_checked_out: bool,
}

impl World {
    fn new(random: &mut Rng) -> Self {
        let mut world = Self {
            bench: Bench::start(&[]),
            accepted: Vec::new(),
            done: 0,
            user: User::default(),
            has_setup: random.bool(),
            was_checked_out: false,
        };
        fs::create_dir(world.path("repository")).expect("there is room");
        fs::write(world.path("global"), GLOBAL_CONFIG).expect("there is room");
        let output = world.shell(&agent::repository(random)).output().expect("it runs");
        assert!(output.status.success(), "{output:?}");
        fs::write(world.path("repository/.env"), SECRET).expect("there is room");
        world.user.heads = world.sh("git rev-list HEAD").lines().map(String::from).collect();
        world.was_checked_out = world.sh("git branch --show-current") == "althing";
        world.user.commits.extend((!world.was_checked_out).then(|| (world.sh("git rev-parse HEAD"), false)));
        world
    }

    fn let_user_act(&mut self, random: &mut Rng) -> Vec<Action> {
        let actions: Vec<_> = (0..random.u8(..3)).map(|_| Action::draw(random)).collect();
        actions.iter().for_each(|action| self.act(*action));
        actions
    }

    /// Lets an agent work on a new task.
    fn attempt<'a>(&mut self, agent: &'a Agent) -> Evidence<'a> {
        if agent.mishap == Mishap::NewList {
            self.bench.server = Server::start(&QUICK_RETRIES);
        }
        let posted =
            self.bench.server.must("/v1/tasks", &json!({ "title": "a", "attempts": 1, "touches": ["a"] }));
        let number = posted["tasks"][0].as_u64().expect("it has a number");
        self.sh("rm -rf ../round; mkdir -p ../round/checked");
        let expected_start = (self.user.is_up_to_date && agent.mishap != Mishap::Reboot)
            .then(|| self.sh("git rev-parse HEAD"));
        let belongings = self.run(agent, number);
        if agent.mishap == Mishap::Rival {
            self.accepted.extend(self.bench.task(number + 1)["commit"].as_str().map(String::from));
        }
        let previous = self.accepted.last().unwrap_or(&self.user.heads[0]).clone();
        let task = self.bench.task(number);
        self.accepted.extend(task["commit"].as_str().map(String::from));
        self.done += usize::from(task["state"] == "done");
        if task["state"] == "done" || agent.mishap == Mishap::Rival {
            let history = self.sh("git rev-list althing --glob=refs/althing/heads --");
            self.user.commits.iter_mut().for_each(|it| it.1 |= history.contains(&it.0));
            self.user.is_up_to_date = false;
        }
        if agent.script.contains("main~") {
            // The agent has taken the user's commits on purpose.
            let history = self.sh("git rev-list main~ --");
            self.user.commits.retain(|it| !history.contains(&it.0));
        }
        Evidence { agent, task, previous, expected_start, belongings }
    }

    /// Returns the user's belongings, as the user has last left them.
    fn run(&mut self, agent: &Agent, task: u64) -> String {
        let mut belongings = self.belongings();
        let setup = if self.has_setup { SETUP } else { "" };
        fs::write(self.path("round/agent"), script(agent, task)).expect("there is room");
        let command = if agent.is_remote {
            let work = self.bench.server.work("ada");
            fs::write(self.path("round/awards"), work.to_string()).expect("there is room");
            let token = &work["token"];
            format!(
                r#"export TOKEN={token}
                tree=$("$MARKET" worktree {task} {token} --name ada {setup}) && (cd "$tree" && sh "$SHARED/round/agent")
                "$MARKET" merge {task} {token} --name ada {setup} --check '{CHECK}'"#
            )
        } else {
            let program = r#"sh -c 'head -n 1 >>"$SHARED/round/awards"; . "$SHARED/round/agent"'"#;
            format!(
                r#"exec "$MARKET" work --worktree --until-idle --name ada {setup} --check '{CHECK}' -- {program}"#
            )
        };
        let mut worker = spawn(&mut self.shell(&format!("exec >>../round/log 2>&1\n{command}")));
        until("the agent has finished", || {
            self.path("round/finished").exists() || worker.0.try_wait().is_ok_and(|it| it.is_some())
        });
        assert!(self.path("round/finished").exists(), "{agent:?}\n{}", self.read("round/log"));
        if let Mishap::User(action) = agent.mishap {
            // The first check runs next to the attempt, and `git gc --prune=now` may take any object that is being written.
            until("the first check has ended", || {
                agent.is_remote || self.sh("ls .git/althing/queue | grep -v new").is_empty()
            });
            // A worker that has started on a detached `HEAD` follows only that commit.
            if self.holds("git symbolic-ref HEAD") && !self.holds("git symbolic-ref HEAD | grep althing") {
                self.act(action);
            }
            belongings = self.belongings();
            self.bench.mark("round/resume");
        }
        let awards = self.read("round/awards");
        let award: Value =
            serde_json::from_str(awards.lines().next().unwrap_or_default()).expect("it is JSON");
        let token = award["token"].as_u64().expect("each award has one");
        let tell = |what, body| self.bench.server.post(&format!("/v1/tasks/{task}/{what}"), &body);
        if agent.mishap == Mishap::Delivery {
            tell("result", json!({ "agent": "ada", "token": token, "result": "" }));
            self.bench.mark("round/resume");
        }
        if let Mishap::Kill(millis) = agent.mishap {
            thread::sleep(Duration::from_millis(millis));
            drop(worker);
            // This stands for the end of the lease. After a conflict, the second attempt may have begun.
            (token..=token + 1).for_each(|token| {
                drop(tell("give-back", json!({ "agent": "ada", "token": token, "failed": true })))
            });
        } else {
            let code = finish(worker);
            assert!(code == Some(0) || code == Some(1), "{agent:?}\n{}", self.read("round/log"));
        }
        if matches!(agent.mishap, Mishap::Kill(_)) || self.bench.task(task)["state"] == "open" {
            self.sh(r#""$MARKET" work --worktree --until-idle -- false 2>>../round/log"#);
        }
        belongings
    }

    /// A shell in the user's checkout, with none of the tester's settings.
    fn shell(&self, script: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).current_dir(self.path("repository")).env_clear();
        shell
            .envs(env::var_os("PATH").map(|path| ("PATH", path)))
            .env("MARKET", env!("CARGO_BIN_EXE_althing-market"));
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

    fn holds(&self, script: &str) -> bool {
        self.shell(script).output().expect("it runs").status.success()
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
            r#"rm -rf "$SHARED"/tmp/althing-{task}-*; {} && (cd "$SHARED/repository" && "$MARKET" worktree {task} "$TOKEN" --name ada)"#,
            agent.is_remote
        ),
        Mishap::Copy => format!(
            r#"cp -R "$SHARED/repository" "$round/copy"; (cd "$round/copy" && {WORK} -- true); [ -e "$tree" ] || touch "$round/robbed""#
        ),
        Mishap::Rival => format!(
            r#"echo '{{"title": "rival"}}' | "$MARKET" post; (cd "$SHARED/repository" && {WORK} -- sh -c 'echo $$ >shared')"#
        ),
        Mishap::None | Mishap::NewList | Mishap::Delivery | Mishap::Kill(_) | Mishap::User(_) => {
            String::new()
        }
    };
    format!(
        r#"exec >&2
        round=$SHARED/round tree=$PWD
        [ ! -e "$round/finished" ] || exit 1
        {first}
        mkdir -p "$tree" && cd "$tree" || exit 1
        cp -RPp . "$round/before"
        repository=$(git rev-parse --absolute-git-dir)
        git rev-parse --verify --quiet main~ >"$round/older"
        {}
        cp -RPp . "$round/after"
        git --git-dir="$repository" ls-files -t >"$round/hidden"
        touch "$round/finished"
        while {} && [ -d "$round" ] && [ ! -e "$round/resume" ]; do sleep 0.02; done"#,
        agent.script,
        matches!(agent.mishap, Mishap::Delivery | Mishap::User(_))
    )
}
