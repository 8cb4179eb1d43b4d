//! A generated application that submits, awaits and removes jobs, and knows which answers are possible.

use std::collections::BTreeSet;

use althing_host::jobs::{Manager, State};
use althing_host::{Error, Timing};
use futures_util::future::try_join_all;
use tokio::time::sleep;

use crate::contractor::{ENDLESS, PANIC_AFTER_LEASE, PANIC_UNDER_LEASE, Product, Task};
use crate::judge::Law;
use crate::program::Program;
use crate::scenario::Protocol;
use crate::world::{Phase, Role, name};

/// The version of a task that has a limit of attempts.
const LIMITED: u32 = 3;
const ABANDONED: &str = "limit of attempts";
const KEYS: [&str; 3] = ["a", "", "þing \"3\""];

/// What the manager may have under a key. A call that was dropped or has failed may or may not have taken effect.
pub(crate) struct Expected {
    /// The possible versions of the task. `None` stands for no job.
    versions: BTreeSet<Option<u32>>,
    /// The token of the result that was seen since the last removal, or the failure.
    outcome: Option<Result<u64, String>>,
}

pub(crate) async fn run(program: &Program) -> Result<(), Error> {
    let world = &program.world;
    let lease = world.scenario.lease;
    let timing = Timing::new(if world.one_in(5) { lease * 2 } else { lease }).or(Timing::new(lease));
    let timing = timing.expect("it is in range");
    let manager = match world.scenario.protocol {
        Protocol::Orchestrator => join(program, timing).await?,
        Protocol::Election | Protocol::Jobs => Manager::start(program.setup(), name(0), timing).await?,
    };

    // Each key belongs to one manager's application, and all applications await its results.
    let clients = KEYS.map(|key| Client { program, manager: manager.clone(), key });
    let own = || clients.iter().skip(program.installation.id).step_by(program.managers().len());
    let calls = async {
        if world.scenario.members > 2 && world.one_in(2) {
            manager
                .submit(ENDLESS, &Task { key: ENDLESS.into(), version: 0, padding: String::new() })
                .await?;
        }
        tokio::select! {
            biased;
            failed = try_join_all(own().map(Client::call_at_random)), if own().next().is_some() => failed.map(drop),
            ended = watch(&clients) => ended,
        }
    };
    if !program.during_faults(calls).await? {
        return manager.shutdown().await;
    }
    for client in own() {
        client.submit().await?;
        client.result().await?;
        world.state().finished.insert(client.key);
    }
    if world.state().finished.len() == KEYS.len() {
        world.enter(Phase::Done);
    }
    if world.scenario.protocol != Protocol::Orchestrator {
        return std::future::pending().await;
    }

    // An elected manager ends if its disk fails, and the others need it back.
    loop {
        manager.leader().await?;
        sleep(lease).await;
    }
}

/// Starts an elected manager, and waits until it has heard of a leader. A stranger makes no calls, because it owns no key.
async fn join(program: &Program, timing: Timing) -> Result<Manager<Task, Product>, Error> {
    let world = &program.world;
    let manager = Manager::join(program.setup(), program.managers(), timing).await?;
    while manager.leader().await?.is_none() || program.installation.role != Role::Member {
        sleep(world.scenario.lease / 4).await;
    }

    world.state().participants.insert(program.installation.id);
    if let Some(leader) = manager.leader().await? {
        world.state().latest_holder = leader.into();
    }
    Ok(manager)
}

/// Awaits results for a while, beside the clients that change those jobs.
async fn watch(clients: &[Client<'_>]) -> Result<(), Error> {
    for client in clients.iter().cycle() {
        let world = &client.program.world;
        client.program.impatiently(2, client.await_result()).await.transpose()?;
        sleep(world.duration(2)).await;
        if world.one_in(30) {
            break;
        }
    }
    Ok(())
}

/// The only caller that changes the job with its key.
struct Client<'a> {
    program: &'a Program,
    manager: Manager<Task, Product>,
    key: &'static str,
}

impl Client<'_> {
    async fn call_at_random(&self) -> Result<(), Error> {
        let world = &self.program.world;
        loop {
            let choice = world.random().u8(..8);
            let call = async {
                match choice {
                    0 => self.remove().await,
                    1 => self.submit().await,
                    2 if world.one_in(2) => self.state().await,
                    2 => self.keys().await,
                    3 | 4 => {
                        self.remove().await?;
                        self.submit().await
                    }
                    _ => self.result().await,
                }
            };
            self.program.impatiently(6, call).await.transpose()?;
            if world.one_in(2) {
                sleep(world.duration(1)).await;
            }
        }
    }

    async fn submit(&self) -> Result<(), Error> {
        let world = &self.program.world;
        let version = world.random().u32(..4);
        let padding = "x".repeat(world.scenario.payload >> (3 * version));
        self.expect(|job| job.versions.contains(&None) && job.versions.insert(Some(version)));
        match submit(&self.manager, &Task { key: self.key.into(), version, padding }).await {
            Ok(()) => self.learn("a job is submitted", |it| it == Some(version)),
            Err(Error::Invalid(_)) => {
                self.learn("a second task is refused", |it| it.is_some_and(|it| it != version))
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    async fn remove(&self) -> Result<(), Error> {
        self.expect(|job| {
            job.versions.insert(None);
            job.outcome = None;
        });
        self.manager.remove(self.key).await?;
        self.learn("a job is removed", |it| it.is_none());
        Ok(())
    }

    async fn keys(&self) -> Result<(), Error> {
        let is_listed = self.manager.keys().await?.iter().any(|key| key == self.key);
        self.learn("the keys are listed", |it| it.is_some() == is_listed);
        Ok(())
    }

    /// A job that has ended has its result at once, and no other one has had a result.
    async fn state(&self) -> Result<(), Error> {
        let seen = self.expect(|job| job.outcome.as_ref().map(Result::is_ok));
        let state = state(self.program, &self.manager, self.key).await?;
        self.learn("a state is read", |it| it.is_some() == state.is_some());
        let has_succeeded = state.flatten();
        if has_succeeded.is_some() {
            self.result().await?;
        }
        let now = self.expect(|job| job.outcome.as_ref().map(Result::is_ok));
        let problem =
            format_args!("the state of {:?} says {has_succeeded:?}, and its result {now:?}", self.key);
        let is_right = has_succeeded == now && seen.is_none_or(|seen| has_succeeded == Some(seen));
        self.program.world.judge().require(Law::JobsAreKept, is_right, problem);
        Ok(())
    }

    async fn result(&self) -> Result<(), Error> {
        let outcome = self.await_result().await?;
        match &outcome {
            None => self.learn("a job is unknown", |it| it.is_none()),
            Some(Ok(product)) => self.learn("a result is read", |it| it == Some(product.version)),
            Some(Err(why)) if why.contains(ABANDONED) => {
                self.learn("a job is abandoned", |it| it == Some(LIMITED))
            }
            Some(Err(_)) => self.learn("a failure is read", |it| it.is_some()),
        }
        let outcome = outcome.map(|outcome| outcome.map(|product| product.token));
        let earlier = self.expect(|job| std::mem::replace(&mut job.outcome, outcome.clone()));
        let problem =
            format_args!("the result of {:?} has changed from {earlier:?} to {outcome:?}", self.key);
        self.program.world.judge().require(
            Law::JobsAreKept,
            earlier.is_none() || earlier == outcome,
            problem,
        );
        Ok(())
    }

    /// Judges what must be true of any result, whatever else happens to its job.
    async fn await_result(&self) -> Result<Option<Result<Product, String>>, Error> {
        let outcome = match self.manager.result(self.key).await {
            Ok(product) => Ok(product),
            Err(Error::Failed(why)) => Err(why),
            Err(Error::UnknownJob(_)) => return Ok(None),
            Err(error) => return Err(error),
        };
        let mut judge = self.program.world.judge();
        match &outcome {
            Ok(Product { is_complete, token, .. }) => {
                let problem = format_args!("the partial value of token {token} is a result");
                judge.require(Law::OnlyLeasedWorkCounts, *is_complete, problem);
            }
            Err(why) if why.contains(PANIC_AFTER_LEASE) => {
                judge.require(Law::OnlyLeasedWorkCounts, false, why)
            }
            Err(why) => judge.require(
                Law::NothingIsSilent,
                why.contains(PANIC_UNDER_LEASE) || why.contains(ABANDONED),
                why,
            ),
        }
        Ok(Some(outcome))
    }

    /// Keeps the versions that explain an answer. One must be left.
    fn learn(&self, answer: &'static str, explains: impl Fn(Option<u32>) -> bool) {
        let is_explained = self.expect(|job| {
            job.versions.retain(|version| explains(*version));
            !job.versions.is_empty()
        });
        let mut judge = self.program.world.judge();
        judge.see(answer, format_args!("{:?}", self.key));
        judge.require(Law::JobsAreKept, is_explained, format_args!("no earlier call explains that {answer}"));
    }

    fn expect<T>(&self, change: impl FnOnce(&mut Expected) -> T) -> T {
        let no_job = || Expected { versions: [None].into(), outcome: None };
        change(self.program.world.state().jobs.entry(self.key.into()).or_insert_with(no_job))
    }
}

async fn submit(manager: &Manager<Task, Product>, task: &Task) -> Result<(), Error> {
    if task.version == LIMITED {
        manager.submit_with_limit(&task.key, task, 1).await
    } else {
        manager.submit(&task.key, task).await
    }
}

/// `None` if there is no such job. Otherwise, whether it has succeeded, once it has ended.
async fn state(
    program: &Program,
    manager: &Manager<Task, Product>,
    key: &str,
) -> Result<Option<Option<bool>>, Error> {
    let earlier = program.world.judge().latest_token(key);
    match manager.state(key).await {
        Ok(State::Running { token, .. }) => {
            let problem = format_args!("token {token} is said to run after token {earlier}");
            program.world.judge().require(Law::TokensGrow, token >= earlier, problem);
            Ok(Some(None))
        }
        Ok(state) => Ok(Some((state != State::Waiting).then_some(state == State::Done))),
        Err(Error::UnknownJob(_)) => Ok(None),
        Err(error) => Err(error),
    }
}
