//! A generated application of the election.

use althing_host::election::Election;
use althing_host::{Error, Lease, Timing};
use tokio::time::sleep;

use crate::judge::{Holder, LEAD, Law};
use crate::program::Program;
use crate::work::work;
use crate::world::{Phase, name};

pub(crate) async fn run(program: &Program) -> Result<(), Error> {
    let world = &program.world;
    let timing = Timing::new(world.scenario.lease).expect("it is in range");
    let peers: Vec<_> = (0..program.installation.voters).map(name).collect();
    let election = Election::join(program.setup(), peers, timing).await?;
    let mut voter = Voter { program, election, held: None };
    if !program.during_faults(voter.call_at_random()).await? {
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
                _ => _ = program.impatiently(10, self.lead()).await.transpose()?,
            }
        }
    }

    async fn lead(&mut self) -> Result<(), Error> {
        let (holder, lease) = self.elected().await?;
        let is_complete = lease.hold(work(self.program.clone(), holder, lease.clone())).await;
        let problem = "`hold` has returned the value of work that had seen its lease end";
        self.program.world.judge().require(Law::OnlyLeasedWorkCounts, is_complete != Some(false), problem);
        Ok(())
    }

    async fn elected(&mut self) -> Result<(Holder, Lease), Error> {
        let Program { world, computer, .. } = self.program;
        let lease = self.election.elected().await?;
        let holder = match self.held.take() {
            Some((holder, earlier)) if earlier.is_valid() && earlier.token() == lease.token() => holder,
            _ => world.judge().begin(*computer, LEAD, lease.token()),
        };
        world.state().latest_holder = *computer;
        Ok(self.held.insert((holder, lease)).clone())
    }
}

fn require_ended(program: &Program, held: Option<&(Holder, Lease)>, cause: &str) {
    let has_ended = held.is_none_or(|(_, lease)| !lease.is_valid());
    program.world.judge().require(Law::LeasesEnd, has_ended, format_args!("a lease outlasts {cause}"));
}
