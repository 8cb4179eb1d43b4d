//! A program written against what release 0.5.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! No function is called. The compiler checks their types, but generates no code for them, which keeps the build quick.
//! Some are generic, so that a stricter bound in the library is a compile error.
#![allow(deprecated)]
#![expect(dead_code)]

use std::fmt::{Debug, Display};
use std::time::Duration;

use althing::contract_net::jobs::{self, JobCounts, JobManager, session};
use althing::contract_net::{Money, TaskId};
use althing::machine::Value;
use althing::observe::History;
use althing::raft::leadership::{self, Leadership};
use althing::{Machine, NodeSet};
use althing_check::walk::Walk;
use althing_check::{Cluster, Model};
use althing_host::election::{Election, Leader, LeaderWatch, Status};
use althing_host::jobs::{Contractor, Manager, Retry};
use althing_host::node::Portable;
use althing_host::{Error, Lease};
use althing_table::measurements::{self, Measurements, Options};
use althing_table::{DecimalMark, Numbers, Table};

/// Each expression must have this type.
macro_rules! types {
    ($($item:expr => $type:ty;)*) => { $(let _: $type = $item;)* };
}

fn election<R: leadership::Rules>(status: Status) -> impl Copy + Eq + Debug + Send + Sync {
    types! {
        Leadership::takes_part => fn(&Leadership<R>) -> bool;
        Lease::remaining => fn(&Lease) -> Duration;
        status.takes_part => bool;
        status.leader => Option<Leader>;
    }
    status
}

async fn a_leaders_work_may_borrow_and_need_not_be_send<F: Future>(
    election: &mut Election,
    work: impl FnOnce(Lease) -> F,
) -> Result<Option<F::Output>, Error> {
    election.lead_once::<F>(work).await
}

async fn only_a_contractors_work_must_be_send<T, R, F>(
    contractor: Contractor,
    bid: impl FnMut(&T) -> Option<u64>,
    work: impl FnMut(T, Lease) -> F,
    leave: impl Future,
) -> Result<(), Error>
where
    T: Portable,
    R: Portable + PartialEq,
    F: Future<Output = Result<R, Retry>> + Send + 'static,
{
    contractor.run_with_retries::<T, R, F>(bid, work, leave).await
}

fn futures_can_be_spawned<T: Portable + PartialEq, R: Portable>(
    election: &mut Election,
    watch: &LeaderWatch,
    manager: &Manager<T, R>,
    contractor: Contractor,
) {
    fn is_send<Output>(_: impl Future<Output = Result<Output, Error>> + Send) {}
    is_send::<Option<u8>>(election.lead_once(|_| async { 0 }));
    is_send::<Status>(watch.status());
    is_send::<althing_host::jobs::JobCounts>(manager.counts());
    is_send::<()>(contractor.run_with_retries(|_: &String| None, |_, _| async { Ok(0_u8) }, async {}));
}

fn retries(delay: Duration, reason: impl Display) -> impl Clone + Debug + Send + Sync + 'static {
    types! {
        session::Input::Retry => fn(TaskId, Duration) -> session::Input;
        session::Report::Retry { delay } => session::Report;
        session::MAX_DELAY => Duration;
        jobs::Timer::Delay => fn(u64, Duration) -> jobs::Timer;
        Retry::after(delay, "busy") => Retry;
    }
    Retry::after(delay, reason)
}

fn bids_and_counts<R: jobs::Rules>(counts: JobCounts) -> impl Value + Copy + Default {
    types! {
        R::is_true_bid => fn(&R, Option<Money>, Option<Money>) -> bool;
        JobManager::counts => fn(&JobManager<R>) -> althing_host::jobs::JobCounts;
        counts => althing_host::jobs::JobCounts;
        [counts.waiting, counts.running] => [usize; 2];
    }
    counts
}

fn kit<M: Machine, H: History<M>>(model: &Model, walk: &Walk<'_>) {
    type Explanation = (&'static str, &'static str);
    types! {
        Cluster::may_stay_down => fn(Cluster<M, H>, u8, NodeSet) -> Cluster<M, H>;
        Cluster::fair_steps => fn(Cluster<M, H>, usize) -> Cluster<M, H>;
        Model::explains => fn(Model, &[Explanation]) -> Model;
        model.explanations().next() => Option<Explanation>;
        walk.caveats() => Vec<String>;
    }
}

fn tables(table: &Table, mark: Option<DecimalMark>, options: Options, read: Measurements) {
    types! {
        table.estimates((0_usize, "duration"), mark) => Result<Numbers, althing_table::Error>;
        measurements::WORK => &'static str;
        [options.work, read.work_column] => [Option<String>; 2];
    }
}
