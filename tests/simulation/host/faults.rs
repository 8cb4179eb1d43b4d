//! What goes wrong.

use std::io::ErrorKind;
use std::sync::Arc;

use althing_host::journal::simulated;
use althing_host::journal::storage::Storage;
use althing_simulation::{address, cut_power, isolate, mend};
use tokio::time::sleep;

use crate::replacement;
use crate::scenario::{Mutant, Protocol};
use crate::world::{COMPUTERS, Installation, Role, World};

pub(crate) const FULL: simulated::Fault = simulated::Fault::Failure(ErrorKind::StorageFull);
/// The computer for strangers with a member's id.
pub(crate) const SPARE: usize = COMPUTERS - 1;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Fault {
    Kill,
    /// The power is cut, perhaps during a write.
    CutPower,
    FillDisk,
    /// A process starts with an empty folder.
    Wipe,
    /// An operator replaces a voter's folder.
    Replace,
    /// A second process starts with the same id, in this group or in one with another name.
    Double,
    /// One process stands still while time passes.
    Pause,
    /// All computers sleep. Only their clocks notice it.
    Suspend,
    Isolate,
    CutSomeWires,
}

/// These change what runs on a computer, so they happen one after another.
pub(crate) const INSIDE: &[Fault] =
    &[Fault::Kill, Fault::Kill, Fault::CutPower, Fault::FillDisk, Fault::Wipe, Fault::Double];
pub(crate) const OUTSIDE: &[Fault] = &[Fault::Pause, Fault::Suspend, Fault::Isolate, Fault::CutSomeWires];

/// Lets some of these faults happen, one after another.
pub(crate) async fn disturb(world: &Arc<World>, faults: &[Fault]) {
    let members = world.scenario.members;
    for _ in 0..world.scenario.faults {
        sleep(world.duration(5)).await;
        let fault = faults[world.random().usize(..faults.len())];
        let is_replaced = faults == INSIDE && replacement::is_possible(world) && world.one_in(2);
        let fault = if is_replaced { Fault::Replace } else { fault };
        let computer = if world.one_in(2) {
            world.state().latest_holder % members
        } else {
            world.random().usize(..members)
        };
        world.judge().see("a fault begins", format_args!("{fault:?}, computer {computer}"));
        fault.happen(world, computer).await;
        world.judge().see("a fault ends", format_args!("{fault:?}, computer {computer}"));
    }
}

impl Fault {
    async fn happen(self, world: &Arc<World>, computer: usize) {
        let duration = world.duration(4) / if world.one_in(4) { 20 } else { 1 };
        let installation = world.installation(computer);
        let disk = &installation.disk;
        let soon = disk.operations() + world.random().u64(..10);
        match self {
            Self::Kill if world.scenario.mutant == Some(Mutant::DisksGoBack) => {
                let members = (0..world.scenario.members).map(|member| world.installation(member));
                let backups: Vec<_> = members.map(|it| Installation { disk: it.disk.copy(), ..it }).collect();
                sleep(duration * 4).await;
                for (member, backup) in backups.into_iter().enumerate() {
                    world.install(member, backup).await;
                }
            }
            Self::Kill if world.scenario.mutant == Some(Mutant::MembersLoseFolders) => {
                world.install(computer, world.fresh(installation.id, Role::Member)).await;
            }
            Self::Kill => {
                world.kill(computer).await;
                if world.scenario.mutant == Some(Mutant::FoldersStayLocked) {
                    std::mem::forget(disk.lock());
                }
                sleep(duration).await;
                world.start(computer);
            }
            Self::CutPower => {
                disk.plan(soon, simulated::Fault::Crash);
                sleep(duration / 4).await;
                isolate(&world.wires, computer, 0..COMPUTERS);
                world.kill(computer).await;
                cut_power(disk, world.random());
                sleep(duration).await;
                mend(&world.wires, computer, 0..COMPUTERS);
                world.start(computer);
            }
            Self::FillDisk => disk.plan(soon, FULL),
            Self::Wipe => wipe(world, computer).await,
            Self::Replace => replacement::replace(world, computer).await,
            Self::Double => double(world, installation.id).await,
            Self::Pause => {
                let Some(process) = world.state().processes.get(&computer).cloned() else { return };
                world.state().stalls += 1;
                process.pause(true);
                sleep(duration).await;
                process.pause(false);
            }
            Self::Suspend => {
                world.state().stalls += 1;
                world.state().suspended += duration;
                // A manager may have doubled the lease, a thread needs a quarter more, and its clock may be slow.
                if duration > world.scenario.lease * 5 / 2 {
                    world.judge().expire_all();
                }
            }
            Self::Isolate => {
                isolate(&world.wires, computer, 0..COMPUTERS);
                sleep(duration).await;
                mend(&world.wires, computer, 0..COMPUTERS);
            }
            Self::CutSomeWires => {
                let all = (0..COMPUTERS)
                    .flat_map(|from| (0..COMPUTERS).map(move |to| (address(from), address(to))));
                let cut: Vec<_> = all.filter(|_| world.one_in(3)).collect();
                cut.iter().for_each(|(from, to)| world.wires.cut(*from, *to));
                sleep(duration).await;
                cut.iter().for_each(|(from, to)| world.wires.mend(*from, *to));
            }
        }
    }
}

async fn wipe(world: &Arc<World>, computer: usize) {
    let members: Vec<_> = (0..world.scenario.members).map(|member| world.installation(member)).collect();
    match world.scenario.protocol {
        // If all voters lose their folders, they are a new group.
        Protocol::Election => {
            // A replacement needs all other voters.
            if !replacement::is_under_way(world)
                && members.iter().filter(|it| it.role == Role::Member).count() > 1
            {
                world.install(computer, world.fresh(members[computer].id, Role::Stranger)).await;
            }
        }
        // The manager's folder returns, like a volume that was not mounted.
        Protocol::Jobs if computer == 0 => {
            world.install(0, world.fresh(0, Role::Idle)).await;
            sleep(world.duration(4)).await;
            world.install(0, members[0].clone()).await;
        }
        Protocol::Orchestrator if have_all_met(world) => {
            world.install(computer, world.fresh(computer, Role::Stranger)).await;
            sleep(world.duration(4)).await;
            world.install(computer, members[computer].clone()).await;
        }
        Protocol::Orchestrator => {}
        // A contractor has no folder, so it only restarts.
        Protocol::Jobs => world.install(computer, members[computer].clone()).await,
    }
}

async fn double(world: &Arc<World>, id: usize) {
    let is_second = match world.scenario.protocol {
        Protocol::Election => world.scenario.members > 1,
        // Nobody would connect to a second manager.
        Protocol::Jobs => id != 0,
        Protocol::Orchestrator => have_all_met(world),
    };
    if is_second {
        let ours = world.fresh(id, Role::Stranger);
        world
            .install(SPARE, if world.one_in(4) { Installation { group: "theirs", ..ours } } else { ours })
            .await;
    }
}

/// Until then, a manager may take a stranger's folder for the right one.
fn have_all_met(world: &World) -> bool {
    world.state().participants.len() == world.scenario.members
}
