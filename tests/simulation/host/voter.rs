//! A generated application of the election.

use std::sync::atomic::Ordering;

use althing_host::election::Election;
use althing_host::{Error, Lease, Timing};
use tokio::time::sleep;

use crate::judge::{Holder, LEAD, Law};
use crate::program::Program;
use crate::scenario::Mutant;
use crate::work::{step, work};
use crate::world::{Phase, Role, name};

pub(crate) async fn run(program: &Program) -> Result<(), Error> {
    let world = &program.world;
    let timing = Timing::new(world.scenario.lease).expect("it is in range");
    let peers: Vec<_> = (0..program.installation.voters).map(name).collect();
    let election = Election::join(program.setup(), peers, timing).await?;
    watch(program, &election);
    let mut voter = Voter { program, election, held: None };
    if !program.during_faults(voter.call_at_random()).await? {
        if world.one_in(2) {
            world.judge().see("an election is dropped", format_args!("computer {}", program.computer));
            return Ok(());
        }
        voter.election.shutdown().await?;
        require_ended(program, voter.held.as_ref(), "a shutdown");
        return Ok(());
    }
    loop {
        let (_, lease) = voter.elected().await?;
        if lease.hold(sleep(timing.lease() * 3)).await.is_some() {
            world.enter(Phase::Done);
        }
    }
}

struct Voter<'a> {
    program: &'a Program,
    election: Election,
    held: Option<(Holder, Lease)>,
}

impl Voter<'_> {
    async fn call_at_random(&mut self) -> Result<(), Error> {
        let program = self.program;
        let world = &program.world;
        loop {
            let call = world.random().u8(..24);
            match call {
                0 => return Ok(()),
                1..4 => {
                    if program.impatiently(1, self.election.resign()).await.transpose()?.is_some() {
                        require_ended(program, self.held.as_ref(), "a resignation");
                    }
                }
                4..7 => _ = program.impatiently(1, self.election.leader()).await.transpose()?,
                7..10 => sleep(world.duration(1)).await,
                10..19 => lead_or_ask(self).await?,
                _ => _ = program.impatiently(10, self.hold()).await.transpose()?,
            }
        }
    }

    async fn hold(&mut self) -> Result<(), Error> {
        let (holder, lease) = self.elected().await?;
        let is_complete = lease.hold(work(self.program.clone(), holder, lease.clone())).await;
        let problem = "`hold` has returned the value of work that had seen its lease end";
        self.program.world.judge().require(Law::OnlyLeasedWorkCounts, is_complete != Some(false), problem);
        Ok(())
    }

    async fn elected(&mut self) -> Result<(Holder, Lease), Error> {
        let lease = self.election.elected().await?;
        Ok((begin(self.program, &mut self.held, &lease), lease))
    }
}

/// Follows the leader in a task of its own, until the voter stops.
fn watch(program: &Program, election: &Election) {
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

async fn lead_or_ask(voter: &mut Voter<'_>) -> Result<(), Error> {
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

/// Tells the judge of a lease, unless the application holds it already.
fn begin(program: &Program, held: &mut Option<(Holder, Lease)>, lease: &Lease) -> Holder {
    let Program { world, computer, installation, .. } = program;
    let holder = match held.take() {
        Some((holder, earlier)) if earlier.is_valid() && earlier.token() == lease.token() => holder,
        _ => world.judge().begin(*computer, LEAD, lease.token()),
    };
    world.judge().name_winner(lease.token(), installation.id);
    if installation.generation > 0 {
        world.judge().see("a replacement leads", format_args!("computer {computer}"));
    }
    world.state().latest_holder = *computer;
    *held = Some((holder.clone(), lease.clone()));
    holder
}

fn require_ended(program: &Program, held: Option<&(Holder, Lease)>, cause: &str) {
    let has_ended = held.is_none_or(|(_, lease)| !lease.is_valid());
    program.world.judge().require(Law::LeasesEnd, has_ended, format_args!("a lease outlasts {cause}"));
}
