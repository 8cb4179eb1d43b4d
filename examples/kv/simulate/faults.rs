//! What goes wrong.

use std::io::ErrorKind;
use std::time::Duration;

use althing_host::journal::simulated;
use althing_simulation::address;
use anyhow::Result;
use fastrand::Rng;
use tokio::time::sleep;

use crate::cluster::Cluster;

/// How long an operator tries to change the members.
const PERSISTENCE: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Fault {
    /// A server shuts down in an orderly manner, and starts again.
    Restart,
    /// A process is killed.
    Kill,
    KillAll,
    /// The power of a server is cut.
    CutPower,
    CutPowerOfAll,
    /// The power is cut while the server writes to its disk.
    CutPowerDuringWrite,
    /// The disk is full, or broken.
    FailDisk,
    /// A process stands still. Then it goes on as if nothing had happened.
    Pause,
    /// A server can send, but not receive, or the other way round.
    CutOneWay,
    /// A server can neither send nor receive.
    Isolate,
    /// Servers can't reach each other, in one direction or both.
    CutSomeWires,
    /// A new server becomes a member.
    Add,
    /// A server is no longer a member.
    Remove,
    /// A new server takes the place of another one.
    Replace,
}

/// What can happen to processes and disks.
pub const INSIDE: [Fault; 7] = [
    Fault::Restart,
    Fault::Kill,
    Fault::KillAll,
    Fault::CutPower,
    Fault::CutPowerOfAll,
    Fault::CutPowerDuringWrite,
    Fault::FailDisk,
];

/// What can happen around them, at the same time.
pub const OUTSIDE: [Fault; 4] = [Fault::Pause, Fault::CutOneWay, Fault::Isolate, Fault::CutSomeWires];

/// What an operator does in the meantime.
pub const MEMBERS: [Fault; 3] = [Fault::Add, Fault::Remove, Fault::Replace];

impl Fault {
    /// Lets this happen to a server, and ends it after a while.
    pub async fn happen(self, cluster: &Cluster, server: usize, random: &mut Rng) -> Result<()> {
        let duration = choose_duration(random);
        match self {
            Self::Restart => {
                cluster.shut_down(server).await;
                cluster.start(server).await?;
            }
            Self::Kill => {
                cluster.kill(server).await;
                sleep(duration).await;
                cluster.start(server).await?;
            }
            Self::KillAll => {
                for server in 0..cluster.len() {
                    cluster.kill(server).await;
                }
                restart_all(cluster, random).await?;
            }
            Self::CutPower => {
                cluster.cut_power(server).await;
                sleep(duration).await;
                cluster.mend(server);
                cluster.start(server).await?;
            }
            Self::CutPowerOfAll => {
                for server in 0..cluster.len() {
                    cluster.cut_power(server).await;
                }
                (0..cluster.len()).for_each(|server| cluster.mend(server));
                restart_all(cluster, random).await?;
            }
            Self::CutPowerDuringWrite => {
                let disk = cluster.disk(server);
                disk.plan(disk.operations() + random.u64(..20), simulated::Fault::Crash);
                sleep(duration / 4).await;
                cluster.cut_power(server).await;
                sleep(duration / 4).await;
                cluster.mend(server);
                cluster.start(server).await?;
            }
            Self::FailDisk => {
                let (disk, kind) = (cluster.disk(server), [ErrorKind::StorageFull, ErrorKind::Other]);
                let failure = simulated::Fault::Failure(kind[random.usize(..2)]);
                disk.plan(disk.operations() + random.u64(..20), failure);
                sleep(duration).await;
                cluster.kill(server).await;
                sleep(Duration::from_millis(1)).await;
                cluster.start(server).await?;
            }
            Self::Pause => {
                cluster.pause(server, true);
                // What was sent to it arrives either before it goes on, or shortly afterwards.
                if random.bool() {
                    cluster.isolate(server);
                }
                sleep(duration).await;
                cluster.pause(server, false);
                cluster.mend(server);
            }
            Self::Add => cluster.change_members(true, None, PERSISTENCE, random).await?,
            Self::Remove => cluster.change_members(false, Some(server), PERSISTENCE, random).await?,
            Self::Replace => cluster.change_members(true, Some(server), PERSISTENCE, random).await?,
            Self::CutOneWay | Self::Isolate | Self::CutSomeWires => {
                let wires = self.wires(cluster.len(), server, random);
                cut(cluster, &wires, duration).await;
            }
        }
        Ok(())
    }

    /// Which wires this cuts, each from one server to another.
    fn wires(self, servers: usize, server: usize, random: &mut Rng) -> Vec<(usize, usize)> {
        let can_send = random.bool();
        let wires = (0..servers).flat_map(|from| (0..servers).map(move |to| (from, to)));
        wires
            .filter(|(from, to)| match self {
                Self::CutOneWay if can_send => *to == server,
                Self::CutOneWay => *from == server,
                Self::Isolate => *from == server || *to == server,
                _ => random.u8(..3) == 0,
            })
            .collect()
    }
}

/// Many faults are short. Connections break after 3 seconds.
fn choose_duration(random: &mut Rng) -> Duration {
    let longest = if random.u8(..20) == 0 { 5_000 } else { 1_500 };
    Duration::from_millis(1 + random.u64(..longest) * random.u64(..=100) / 100)
}

async fn cut(cluster: &Cluster, wires: &[(usize, usize)], duration: Duration) {
    for (from, to) in wires {
        cluster.wires.cut(address(*from), address(*to));
    }
    sleep(duration).await;
    for (from, to) in wires {
        cluster.wires.mend(address(*from), address(*to));
    }
}

/// Starts all servers in any order, with pauses.
async fn restart_all(cluster: &Cluster, random: &mut Rng) -> Result<()> {
    let mut servers: Vec<_> = (0..cluster.len()).collect();
    random.shuffle(&mut servers);
    for server in servers {
        sleep(Duration::from_millis(random.u64(1..300))).await;
        cluster.start(server).await?;
    }
    Ok(())
}
