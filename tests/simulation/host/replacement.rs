//! An operator who replaces the folders of voters, and old folders that return.

use std::sync::Arc;

use tokio::time::{sleep, timeout};

use crate::faults::SPARE;
use crate::scenario::{Mutant, Protocol};
use crate::world::{Installation, Role, World};

/// A replacement needs all other voters.
pub(crate) fn is_possible(world: &World) -> bool {
    world.scenario.protocol != Protocol::Orchestrator
        && world.scenario.members >= 3
        && absent(world).count() <= 1
}

pub(crate) fn is_under_way(world: &World) -> bool {
    absent(world).any(|voter| world.installation(voter).generation > 0)
}

pub(crate) async fn until_complete(world: &World) {
    while is_under_way(world) {
        sleep(world.scenario.pace()).await;
    }
}

/// Replaces the voter that does not take part, which may abort an earlier replacement, or else the `chosen` one.
pub(crate) async fn replace(world: &Arc<World>, chosen: usize) {
    let voter = absent(world).next().unwrap_or(chosen);
    let old = Installation { role: Role::Stranger, ..world.installation(voter) };
    world.kill(voter).await;
    let generation = {
        let mut state = world.state();
        state.participants.remove(&voter);
        state.retired.push(old);
        state.generation += 1;
        if world.scenario.mutant == Some(Mutant::GenerationsRepeat) { 1 } else { state.generation }
    };
    world.judge().see("a voter is replaced", format_args!("computer {voter}, generation {generation}"));
    world.install(voter, Installation { generation, ..world.fresh(voter, Role::Member) }).await;
    if world.one_in(2) {
        bring_back(world).await;
    }
    if !world.one_in(4) {
        let patience = world.scenario.time_to_connect() + world.duration(8);
        let _ = timeout(patience, until_complete(world)).await; // Other faults may delay it.
    }
}

/// A retired folder runs for a while, on another computer or at its voter's address.
async fn bring_back(world: &Arc<World>) {
    let retired = world.state().retired.clone();
    let old = retired[world.random().usize(..retired.len())].clone();
    let computer = if world.one_in(3) { SPARE } else { old.id };
    let current = world.installation(old.id);
    world.judge().see("a retired folder returns", format_args!("voter {}, computer {computer}", old.id));
    world.install(computer, old).await;
    sleep(world.duration(12)).await;
    world.kill(computer).await;
    if computer != SPARE {
        world.install(computer, current).await;
    }
}

/// The voters that are not known to take part.
fn absent(world: &World) -> impl Iterator<Item = usize> {
    (0..world.scenario.members).filter(|voter| {
        world.installation(*voter).role != Role::Member || !world.state().participants.contains(voter)
    })
}
