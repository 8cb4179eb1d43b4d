//! The manual's table of failover times, on generated groups in simulated time.

use std::num::NonZeroU64;
use std::ops::RangeInclusive;
use std::time::Duration;

use althing_host::election::Election;
use althing_host::network::simulated::Wires;
use althing_host::{Error, Timing};
use althing_test_support::sized;
use fastrand::Rng;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::address;
use super::computers::Computer;

const MANUAL: &str = include_str!("../../../../docs/library/election-on-tokio.md");
/// tokio rounds each transmission and each timer up to a millisecond.
const ROUNDING: Duration = Duration::from_millis(12);

#[derive(Clone, Copy, PartialEq, Debug)]
enum Failure {
    Confirms,
    Resigns,
    ShutsDown,
    IsPaused,
    IsCutOff,
    CannotReceive,
    CannotSend,
}

/// A group in which voter 0 leads, and all others are candidates.
#[derive(Debug)]
struct Case {
    seed: u64,
    failure: Failure,
    lease: Duration,
    /// A message takes the longer delay of its two voters. The leader's is zero.
    delays: Vec<Duration>,
}

struct Failover {
    vacancy: Duration,
    successor: usize,
    /// The terms without a winner.
    split_votes: u32,
}

impl Case {
    fn draw(seed: u64) -> Self {
        use Failure::*;
        let mut random = Rng::with_seed(seed);
        // A connection that hears nothing ends after three seconds, which is within the longer leases.
        let millis = random.u64(400..6_000);
        let peers = [2, 4][random.usize(..2)];
        // Ten round trips fit into a lease, as the manual asks.
        let delays = (0..=peers).map(|id| if id == 0 { 0 } else { random.u64(1..millis / 20) });
        Self {
            seed,
            failure: [Confirms, Resigns, ShutsDown, IsPaused, IsCutOff, CannotReceive, CannotSend]
                [seed as usize % 7],
            lease: Duration::from_millis(millis),
            delays: delays.map(Duration::from_millis).collect(),
        }
    }

    /// The manual's words for this failure, and the same as durations.
    fn promise(&self) -> (&'static str, RangeInclusive<Duration>) {
        let round_trip = *self.delays.iter().max().expect("there are voters") * 2;
        let election = round_trip * 7 / 2;
        let leases = |leases: f64| self.lease.mul_f64(leases);
        match self.failure {
            Failure::Confirms => ("three and a half round trips", Duration::ZERO..=election),
            Failure::Resigns | Failure::ShutsDown => {
                ("0.3 times the lease", leases(0.3)..=leases(0.3) + election)
            }
            _ => ("1.4 to 2 times the lease", leases(1.4) - round_trip..=leases(2.0) + election + round_trip),
        }
    }

    async fn run(&self) -> Result<Failover, Error> {
        let wires = Wires::new(self.seed);
        let mut random = Rng::with_seed(!self.seed);
        let mut computers: Vec<_> =
            (0..self.delays.len() as u32).map(|number| Computer::new(&wires, number)).collect();
        let ips: Vec<_> = computers.iter().map(|computer| address(computer.number).ip()).collect();
        for (from, to) in (0..ips.len()).flat_map(|from| (0..ips.len()).map(move |to| (from, to))) {
            wires.shape(ips[from], ips[to], self.delays[from].max(self.delays[to]), NonZeroU64::MAX);
        }
        let peers: Vec<_> = computers.iter().map(|computer| address(computer.number)).collect();
        let timing = Timing::new(self.lease).expect("it is in range");
        let mut voters = Vec::new();
        for (id, computer) in (0..).zip(&mut computers) {
            computer.seed = random.u64(..);
            voters.push(Election::join(computer.setup(id, 0), &peers, timing).await?);
        }
        let old = voters[0].elected().await?;
        let mut candidates = JoinSet::new();
        for (id, voter) in voters.iter_mut().enumerate().skip(1) {
            let elected = voter.elected();
            candidates.spawn(async move { (id, elected.await, Instant::now()) });
        }
        sleep(self.lease.mul_f64(2.0 + random.f64())).await;
        assert!(old.is_valid(), "{self:?}");

        let begin = Instant::now();
        let cuts_incoming = matches!(self.failure, Failure::IsCutOff | Failure::CannotReceive);
        let cuts_outgoing = matches!(self.failure, Failure::IsCutOff | Failure::CannotSend);
        ips.iter().filter(|_| cuts_incoming).for_each(|peer| wires.cut(*peer, ips[0]));
        ips.iter().filter(|_| cuts_outgoing).for_each(|peer| wires.cut(ips[0], *peer));
        match self.failure {
            Failure::Confirms => voters[0].confirm_stopped().await?,
            Failure::Resigns => voters[0].resign().await?,
            Failure::ShutsDown => voters.remove(0).shutdown().await?,
            Failure::IsPaused => _ = computers[0].is_paused.send_replace(true),
            Failure::IsCutOff | Failure::CannotReceive | Failure::CannotSend => {}
        }
        let (successor, lease, end) =
            candidates.join_next().await.expect("there are some").expect("none panics");
        Ok(Failover {
            vacancy: end - begin,
            successor,
            split_votes: (lease?.token() - old.token() - 1) as u32,
        })
    }
}

#[test]
fn each_kind_of_failover_takes_the_time_in_the_manual() -> Result<(), Error> {
    assert!(MANUAL.contains("A split vote adds one or two times the lease."));
    let cases = sized(21, 2_100);
    let mut splits = 0;
    for case in (0..cases).map(Case::draw) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        let Failover { vacancy, successor, split_votes } = runtime
            .expect("it needs nothing")
            .block_on(async { timeout(case.lease * 100, case.run()).await })
            .unwrap_or_else(|_| panic!("nobody leads: {case:?}"))?;
        let (words, promised) = case.promise();
        let latest = *promised.end() + case.lease * 2 * split_votes + ROUNDING;
        assert!(
            MANUAL.contains(words) && (*promised.start()..=latest).contains(&vacancy),
            "{vacancy:?}: {case:?}"
        );
        if matches!(case.failure, Failure::Confirms | Failure::Resigns | Failure::ShutsDown) {
            assert_eq!(case.delays[1..].iter().min(), Some(&case.delays[successor]), "{case:?}");
            assert_eq!(split_votes, 0, "{case:?}");
        }
        splits += u64::from(split_votes > 0);
    }
    assert!(splits < cases / 4, "{splits} of {cases} failovers have split votes");
    Ok(())
}
