//! A generated application of the election.

use althing_host::election::Election;
use althing_host::{Error, Lease, Timing};
use tokio::time::sleep;

use crate::judge::{Holder, LEAD, Law};
use crate::program::Program;
use crate::recent;
use crate::work::work;
use crate::world::{Phase, name};

pub(crate) async fn run(program: &Program) -> Result<(), Error> {
    let world = &program.world;
    let timing = Timing::new(world.scenario.lease).expect("it is in range");
    let peers: Vec<_> = (0..program.installation.voters).map(name).collect();
    let election = Election::join(program.setup(), peers, timing).await?;
    recent::watch(program, &election);
    let mut voter = Voter { program, election, held: None };
    if !program.during_faults(voter.call_at_random()).await? {
        if recent::IS_AVAILABLE && world.one_in(2) {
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

pub(crate) struct Voter<'a> {
    pub(crate) program: &'a Program,
    pub(crate) election: Election,
    pub(crate) held: Option<(Holder, Lease)>,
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
                10..19 if recent::IS_AVAILABLE => recent::call_at_random(self).await?,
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

/// Tells the judge of a lease, unless the application holds it already.
pub(crate) fn begin(program: &Program, held: &mut Option<(Holder, Lease)>, lease: &Lease) -> Holder {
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

pub(crate) fn require_ended(program: &Program, held: Option<&(Holder, Lease)>, cause: &str) {
    let has_ended = held.is_none_or(|(_, lease)| !lease.is_valid());
    program.world.judge().require(Law::LeasesEnd, has_ended, format_args!("a lease outlasts {cause}"));
}
