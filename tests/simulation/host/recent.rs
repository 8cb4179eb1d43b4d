//! The calls that release 0.3.0 lacks. All other files must also compile with that release.

use std::sync::atomic::Ordering;
use std::time::Duration;

use althing_host::election::Election;
use althing_host::jobs::{Contractor, Manager, State};
use althing_host::{Error, Lease, Setup};
use tokio::time::sleep;

use crate::contractor::{Product, Task};
use crate::judge::Law;
use crate::manager::LIMITED;
use crate::program::Program;
use crate::scenario::Mutant;
use crate::voter::{Voter, begin, require_ended};
use crate::work::{step, work};
use crate::world::{Phase, Role, name};

pub(crate) const IS_AVAILABLE: bool = true;

pub(crate) fn set_generation(setup: &mut Setup, generation: u32) {
    setup.generation = generation;
}

/// Follows the leader in a task of its own, until the voter stops.
pub(crate) fn watch(program: &Program, election: &Election) {
    let Program { world, computer, installation, .. } = program.clone();
    let mut watch = election.watch();
    program.process.spawn(async move {
        while let Ok(leader) = watch.changed().await {
            let Some(leader) = leader else { continue };
            let is_wrong = world.scenario.mutant == Some(Mutant::WatchesMisname);
            world.judge().see("a watch names a leader", format_args!("{leader:?}, computer {computer}"));
            world.judge().name_winner(leader.token, if is_wrong { computer } else { leader.id.into() });
            if installation.role == Role::Member {
                world.state().participants.insert(installation.id);
            }
        }
        world.judge().require(Law::WatchesAgree, watch.current().is_none(), "a stopped voter names a leader");
    });
}

pub(crate) async fn call_at_random(voter: &mut Voter<'_>) -> Result<(), Error> {
    let program = voter.program;
    let call = program.world.random().u8(..8);
    match call {
        0 => _ = program.impatiently(10, ask_while_waiting(voter)).await.transpose()?,
        1 => {}
        _ => lead(voter).await?,
    }
    if !program.world.one_in(3) {
        program.impatiently(2, confirm_stopped(voter)).await.transpose()?;
    }
    Ok(())
}

async fn lead(Voter { program, election, held }: &mut Voter<'_>) -> Result<(), Error> {
    let mut has_led = false;
    let call = election.lead(|lease: Lease| {
        has_led = true;
        work(program.clone(), begin(program, held, &lease), lease)
    });
    let is_complete = program.impatiently(10, call).await.transpose()?;
    require_ended(program, held.as_ref(), "`lead`");
    let mut judge = program.world.judge();
    let problem = "`lead` has returned the value of work that had seen its lease end";
    judge.require(Law::OnlyLeasedWorkCounts, is_complete != Some(false), problem);
    if has_led {
        let event = if is_complete.is_some() { "`lead` returns" } else { "`lead` is dropped while it leads" };
        judge.see(event, format_args!("computer {}", program.computer));
    }
    Ok(())
}

async fn confirm_stopped(Voter { program, election, held }: &mut Voter<'_>) -> Result<(), Error> {
    let world = &program.world;
    let is_early = world.scenario.mutant == Some(Mutant::StopsAreConfirmedEarly);
    while program.threads.load(Ordering::Relaxed) > 0 && !is_early {
        sleep(step(program)).await;
    }
    election.confirm_stopped().await?;
    require_ended(program, held.as_ref(), "a confirmed stop");
    if let Some((_, lease)) = held {
        world.judge().see("a stop is confirmed", format_args!("token {}", lease.token()));
    }
    Ok(())
}

async fn ask_while_waiting(Voter { program, election, held }: &mut Voter<'_>) -> Result<(), Error> {
    let elected = election.elected();
    let elected = async { elected.await.map(|lease| begin(program, held, &lease)) };
    let asked = async {
        let leader = election.leader().await?;
        program.world.judge().see("a candidate asks who leads", format_args!("{leader:?}"));
        Ok(())
    };
    tokio::try_join!(elected, asked).map(drop)
}

/// Runs a contractor with a session. During the faults, it may leave.
pub(crate) async fn contract<F: Future<Output = Product> + Send + 'static>(
    program: &Program,
    capacity: u32,
    bid: impl FnMut(&Task) -> Option<u64>,
    work: impl FnMut(Task, Lease) -> F,
) -> Result<(), Error> {
    let world = &program.world;
    let drain_timeout = [Duration::ZERO, world.duration(1), Duration::MAX][world.random().usize(..3)];
    let contractor = Contractor::join(program.installation.group, name(0)).simulated(program.clone());
    let contractor = contractor.capacity(capacity).drain_timeout(drain_timeout);
    let contractor = program.setup().tls.into_iter().fold(contractor, Contractor::tls);
    let leave = async {
        world.until(Phase::Faults).await;
        sleep(world.duration(20)).await;
        // The contractor with the endless job could never finish it.
        if world.is_calm() || program.computer == 1 && drain_timeout == Duration::MAX {
            std::future::pending().await
        }
    };
    let event = match contractor.run_until(bid, work, leave).await {
        Ok(()) if drain_timeout == Duration::MAX => "a contractor finishes and leaves",
        Ok(()) => "a contractor gives back and leaves",
        Err(Error::Unreported(_)) => "a contractor leaves results behind",
        Err(error) => return Err(error),
    };
    world.judge().see(event, format_args!("computer {}", program.computer));
    Ok(())
}

pub(crate) async fn submit(manager: &Manager<Task, Product>, task: &Task) -> Result<(), Error> {
    if task.version == LIMITED {
        manager.submit_with_limit(&task.key, task, 1).await
    } else {
        manager.submit(&task.key, task).await
    }
}

/// `None` if there is no such job. Otherwise, whether it has succeeded, once it has ended.
pub(crate) async fn state(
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
