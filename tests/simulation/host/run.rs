//! A run from its beginning to its end.

use std::sync::Arc;
use std::time::Duration;

use althing_simulation::{isolate, mend};
use anyhow::Result;
use tokio::time::{sleep, timeout};

use crate::faults::{FULL, INSIDE, OUTSIDE, SPARE, disturb};
use crate::judge::{Law, Verdict};
use crate::replacement;
use crate::scenario::{Mutant, Protocol, Scenario};
use crate::telemetry::Telemetry;
use crate::world::{COMPUTERS, Installation, Phase, Role, World};

pub(crate) fn run(scenario: Scenario) -> Result<Verdict> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    runtime.block_on(async {
        Telemetry::take();
        let world = World::new(scenario)?;
        let have_all_met = open(&world).await;
        world.enter(Phase::Faults);
        tokio::join!(disturb(&world, INSIDE), disturb(&world, OUTSIDE));
        world.enter(Phase::Calm);
        await_progress(&world, have_all_met).await;
        kill_all(&world).await;
        let is_silent = world.scenario.mutant == Some(Mutant::NobodyLogs);
        let telemetry = if is_silent { Telemetry::default() } else { Telemetry::take() };
        Ok(std::mem::take(&mut *world.judge()).conclude(world.begin, telemetry))
    })
}

/// Starts the members. Returns whether they had the time to meet before the first fault.
async fn open(world: &Arc<World>) -> bool {
    let scenario = &world.scenario;
    if world.one_in(3) {
        leave_strangers(world).await;
    }
    let has_gap = scenario.protocol == Protocol::Election && scenario.members == 3 && world.one_in(6);
    if has_gap {
        isolate(&world.wires, 1, [2]);
    }
    let mut has_full_disk = false;
    for member in 0..scenario.members {
        let installation = world.fresh(member, Role::Member);
        if world.one_in(12) {
            installation.disk.plan(world.random().u64(..12), FULL);
            has_full_disk = true;
        }
        world.install(member, installation).await;
    }
    if !has_gap && world.one_in(4) {
        return false;
    }
    sleep(scenario.time_to_connect() + scenario.lease / 2).await;
    if has_gap {
        wipe_unknown_voter(world).await;
    }
    !has_gap && !has_full_disk
}

/// Runs a larger group with the same name. Afterwards, two of its processes boot again with their old folders: one whose id is
/// retired, and one whose id now belongs to a member.
async fn leave_strangers(world: &Arc<World>) {
    let retired = world.scenario.members;
    for id in 0..=retired {
        world.install(id, Installation { voters: retired + 1, ..world.fresh(id, Role::Idle) }).await;
    }
    sleep(world.scenario.time_to_connect()).await;
    kill_all(world).await;
    sleep(world.scenario.delay * 2).await;
    for (computer, id) in [(retired, retired), (SPARE, retired - 1)] {
        world.install(computer, Installation { role: Role::Stranger, ..world.installation(id) }).await;
    }
    world.judge().see("an earlier group leaves strangers", format_args!("computers {retired} and {SPARE}"));
}

/// Voters 1 and 2 have never met. Voter 2 may help to elect a leader, loses its folder, and then reaches only voter 1.
async fn wipe_unknown_voter(world: &Arc<World>) {
    let time_to_elect = world.scenario.time_to_connect() + world.scenario.lease * 6;
    isolate(&world.wires, 1, [0]);
    world.enter(Phase::Faults);
    sleep(time_to_elect).await;
    isolate(&world.wires, 2, [0]);
    world.judge().see("a voter that one peer never met is wiped", "computer 2");
    world.install(2, world.fresh(2, Role::Stranger)).await;
    mend(&world.wires, 1, [2]);
    sleep(time_to_elect).await;
    mend(&world.wires, 0, [1, 2]);
}

async fn await_progress(world: &World, have_all_met: bool) {
    let scenario = &world.scenario;
    let intact =
        (0..scenario.members).filter(|member| world.installation(*member).role == Role::Member).count();
    let has_quorum = intact == scenario.members || have_all_met && 2 * intact > scenario.members;
    if !has_quorum || !scenario.promises_progress() {
        sleep(world.duration(5)).await;
        return world.judge().see("no progress is promised", format_args!("{intact} folders are intact"));
    }
    // The longest backoff is 64 leases, which a manager may have doubled.
    let limit = scenario.lease * 200
        + scenario.time_to_connect()
        + scenario.transfer(scenario.payload) * 20
        + Duration::from_secs(20);
    let has_progress = timeout(limit, world.until(Phase::Done)).await.is_ok();
    let is_replaced = timeout(limit, replacement::until_complete(world)).await.is_ok();
    let mut judge = world.judge();
    let law = if scenario.has_slow_links() && !judge.has_seen_a_holder() {
        Law::SlowLinksWork
    } else {
        Law::Progress
    };
    let lack = match scenario.protocol {
        Protocol::Election => "no leader has stayed for three leases",
        Protocol::Jobs | Protocol::Orchestrator => "a job still waits although a contractor is idle",
    };
    judge.require(law, has_progress, format_args!("{limit:?} after the last fault, {lack}"));
    judge.require(law, is_replaced, "a replacement never takes part");
    judge.see(
        if scenario.has_slow_links() { "progress is due on slow links" } else { "progress is due" },
        has_progress,
    );
}

async fn kill_all(world: &World) {
    for computer in 0..COMPUTERS {
        world.kill(computer).await;
    }
}
