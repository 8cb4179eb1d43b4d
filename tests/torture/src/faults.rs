//! What goes wrong.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Result;
use fastrand::Rng;
use tokio::time::{sleep, timeout};

use crate::cluster::Cluster;
use crate::control::{Control, Writes};
use crate::disk::Kind;
use crate::links::pairs;
use crate::{Problem, RECOVERY};

/// How long it takes until no write is under way.
const LULL: Duration = Duration::from_millis(50);
/// How long it takes until a leader that is cut off has noticed that, and has been replaced.
const REPLACED: Duration = Duration::from_millis(700);

/// Lets one thing after another go wrong. `L` asks the server at a port which term it leads.
pub struct Faults<L> {
    term: L,
    random: Rng,
    begin: Instant,
    log: File,
    /// How often each fault has happened.
    pub counts: BTreeMap<&'static str, u64>,
}

impl<L: AsyncFn(u16) -> Option<u64>> Faults<L> {
    /// Notes in this folder what happens.
    ///
    /// # Errors
    /// If the folder cannot be used.
    pub fn new(folder: &Path, random: Rng, term: L) -> io::Result<Self> {
        let log = File::create(folder.join("faults.log"))?;
        Ok(Self { term, random, begin: Instant::now(), log, counts: BTreeMap::new() })
    }

    /// Disturbs the servers for this time, or until the clients have to end. Then everything works again.
    ///
    /// # Errors
    /// A [`Problem`], or why the run cannot go on.
    pub async fn disturb(&mut self, cluster: &Cluster, control: &Control, time: Duration) -> Result<()> {
        let begin = Instant::now();
        while begin.elapsed() < time && !control.has_to_end() {
            sleep(Duration::from_millis(self.random.u64(..600))).await;
            if let Some(server) = cluster.stopped()? {
                return Err(Problem::Stopped(server).into());
            }
            // Most faults matter most to the leader.
            let leader = if self.random.bool() { cluster.leader(&self.term).await } else { None };
            let server = leader.unwrap_or_else(|| self.random.usize(cluster.servers()));
            let fault = ALL[self.random.usize(..ALL.len())];
            let name = fault.name(cluster);
            *self.counts.entry(name).or_default() += 1;
            self.note(&format!("{name}, server {server}"))?;
            self.cause(fault, cluster, server, control).await?;
            // The next fault often comes before the servers have recovered, but not always.
            if self.random.bool() {
                let ended = Instant::now();
                timeout(RECOVERY, control.next_answer()).await.map_err(|_| Problem::NoService)?;
                self.note(&format!("the next answer came after {:?}", ended.elapsed()))?;
            }
        }
        Ok(())
    }

    fn note(&mut self, text: &str) -> io::Result<()> {
        writeln!(self.log, "{:.3} s: {text}", self.begin.elapsed().as_secs_f64())
    }

    /// Lets this happen to a server, and ends it after a while.
    async fn cause(
        &mut self,
        fault: Fault,
        cluster: &Cluster,
        server: usize,
        control: &Control,
    ) -> Result<()> {
        let random = &mut self.random;
        // Either too short for the others to notice, or long enough for them to elect another leader.
        let duration = if random.bool() { random.u64(..200) } else { random.u64(500..2_000) };
        let duration = Duration::from_millis(duration);
        let others = cluster.servers().filter(|other| *other != server);
        match fault {
            Fault::Kill => {
                cluster.kill([server])?;
                sleep(duration).await;
                cluster.run(server)?;
            }
            Fault::KillAll => kill_all(cluster, control, random).await?,
            Fault::Pause => {
                cluster.pause(server, true)?;
                sleep(duration).await;
                cluster.pause(server, false)?;
            }
            Fault::CutOneWay => {
                let can_send = random.bool();
                others.for_each(|other| {
                    let (from, to) = if can_send { (other, server) } else { (server, other) };
                    cluster.links.cut(from, to);
                });
                sleep(duration).await;
            }
            Fault::Isolate => {
                cluster.links.isolate(server);
                sleep(duration).await;
            }
            Fault::ReplaceLeader => self.replace_leader(cluster, server, control).await,
            Fault::CutSomeLinks => {
                let chosen = pairs(cluster.servers().len()).filter(|_| random.u8(..3) == 0);
                chosen.for_each(|(from, to)| cluster.links.cut(from, to));
                sleep(duration).await;
            }
            Fault::Reset => {
                others.filter(|_| random.bool()).for_each(|other| cluster.links.reset(server, other))
            }
        }
        cluster.links.mend();
        Ok(())
    }

    /// Cuts off the leader, or this server if there is none.
    async fn replace_leader(&self, cluster: &Cluster, server: usize, control: &Control) {
        // A write that cannot be committed would hold up the reads after it.
        control.allow(Writes::Nowhere);
        sleep(LULL).await;
        let leader = cluster.leader(&self.term).await.unwrap_or(server);
        cluster.links.isolate(leader);
        sleep(LULL).await;
        control.allow(Writes::ExceptOn(leader));
        sleep(REPLACED).await;
        control.allow(Writes::Everywhere);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Fault {
    /// A process is killed, and comes back. If its disk is forgetful, this is like a power cut.
    Kill,
    /// All processes are killed at once.
    KillAll,
    /// A process stands still. Then it goes on as if nothing had happened.
    Pause,
    /// A server can send, but not receive, or the other way round.
    CutOneWay,
    /// A server can neither send nor receive.
    Isolate,
    /// The leader is cut off while nobody writes. The others replace it, and for a moment it doesn't notice.
    ReplaceLeader,
    /// Some servers can't reach some others, in one direction or both.
    CutSomeLinks,
    /// Some connections between servers break.
    Reset,
}

/// Two are here twice, because only they show some bugs.
const ALL: [Fault; 10] = [
    Fault::Kill,
    Fault::KillAll,
    Fault::KillAll,
    Fault::Pause,
    Fault::CutOneWay,
    Fault::Isolate,
    Fault::ReplaceLeader,
    Fault::ReplaceLeader,
    Fault::CutSomeLinks,
    Fault::Reset,
];

impl Fault {
    /// How the summary calls it.
    fn name(self, cluster: &Cluster) -> &'static str {
        match (self, cluster.disk() == Kind::Real) {
            (Self::Kill, true) => "process killed",
            (Self::Kill, false) => "power cut",
            (Self::KillAll, true) => "all processes killed",
            (Self::KillAll, false) => "power cut of all",
            (Self::Pause, _) => "process paused",
            (Self::CutOneWay, _) => "server cut off one way",
            (Self::ReplaceLeader, _) => "leader replaced",
            (Self::Isolate, _) => "server cut off both ways",
            (Self::CutSomeLinks, _) => "links cut",
            (Self::Reset, _) => "connections reset",
        }
    }
}

async fn kill_all(cluster: &Cluster, control: &Control, random: &mut Rng) -> Result<()> {
    // The latest writes are lost most easily. Sometimes there are none after them.
    if random.bool() {
        control.allow(Writes::Nowhere);
        sleep(LULL).await;
    }
    cluster.kill(cluster.servers())?;
    control.allow(Writes::Everywhere);
    cluster.change_disks();
    let mut servers: Vec<_> = cluster.servers().collect();
    random.shuffle(&mut servers);
    for server in servers {
        sleep(Duration::from_millis(random.u64(..200))).await;
        cluster.run(server)?;
    }
    Ok(())
}
