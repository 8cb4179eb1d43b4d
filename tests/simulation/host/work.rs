//! Generated work under a lease. It uses all the freedom that the manual gives it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use althing_host::{Lease, Simulation};
use futures_util::FutureExt;
use tokio::time::{advance, sleep};

use crate::judge::Holder;
use crate::program::Program;
use crate::scenario::Mutant;
use crate::world::Phase;

/// Works for a while. Returns `false` if it has seen its lease end, and so has given up.
pub(crate) async fn work(program: Program, holder: Holder, lease: Lease) -> bool {
    let world = program.world.clone();
    if !world.is_calm() && world.one_in(2) {
        program.threads.fetch_add(1, Ordering::Relaxed);
        program.process.spawn(thread(program.clone(), holder.clone(), lease.clone()));
    }
    let stalls = world.state().stalls;
    let mut guard = Guard { program, holder, stalls, has_returned: false };
    let is_complete = steps(&guard.program, &guard.holder, &lease).await;
    guard.has_returned = true;
    is_complete && world.scenario.mutant != Some(Mutant::WorkGivesUpEarly)
}

async fn steps(program: &Program, holder: &Holder, lease: &Lease) -> bool {
    let world = &program.world;
    let step = step(program);
    let steps = match world.random().u8(..6) {
        0 => 0,
        1 => {
            world.until(Phase::Calm).await; // It hangs.
            1
        }
        _ => world.random().u32(..100),
    };
    // Blocking stalls the whole simulation, so several such steps in a row must be well within a quarter of a lease.
    let blocks = step * 32 <= world.scenario.lease && world.one_in(2);
    for _ in 0..steps {
        world.judge().act(holder);
        if blocks && !world.is_calm() {
            advance(step).now_or_never(); // Time passes within one poll.
            if !lease.is_valid() {
                world.judge().see("work returns early", format_args!("token {}", lease.token()));
                return false;
            }
        }
        sleep(step).await;
    }
    true
}

/// Outlives the work's future, and acts for a quarter of a lease after it has last seen a valid lease.
async fn thread(program: Program, holder: Holder, lease: Lease) {
    let world = &program.world;
    let quarters = if world.scenario.mutant == Some(Mutant::ThreadsStopLate) { 8 } else { 1 };
    let mut deadline = Duration::ZERO;
    loop {
        if lease.is_valid() {
            deadline = program.now() + world.scenario.lease / 4 * quarters;
        } else if program.now() >= deadline {
            program.threads.fetch_sub(1, Ordering::Relaxed);
            return world.judge().see("a thread stops late", format_args!("token {}", lease.token()));
        }
        world.judge().act(&holder);
        sleep(step(&program)).await;
    }
}

/// Whole milliseconds, because tokio's timers have no finer ones.
pub(crate) fn step(program: &Program) -> Duration {
    Duration::from_millis((program.world.scenario.lease.as_millis() as u64 / 32).max(1))
}

/// Stands for a child process, which acts until the work is dropped.
struct Guard {
    program: Program,
    holder: Holder,
    stalls: u64,
    has_returned: bool,
}

impl Drop for Guard {
    fn drop(&mut self) {
        let world = &self.program.world;
        if world.state().stalls == self.stalls {
            world.judge().act(&self.holder);
        }
        if !self.has_returned {
            world.judge().cancel(&self.holder);
        }
    }
}
