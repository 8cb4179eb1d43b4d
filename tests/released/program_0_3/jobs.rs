//! The contract net for a user's types: its handles in the host, and its machines.

use std::convert::Infallible;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::{
    ContractorInput, ContractorOutput, Job, JobContractor, JobManager, ManagerConfig, ManagerInput,
    ManagerOutput, Message, Rules, Timer,
};
use althing::contract_net::{self as net, LowestCost, Money, Published, TaskId, contractor, manager};
use althing::machine::Value;
use althing::{Machine, NodeId};
use althing_host::jobs::{Contractor, Manager};
use althing_host::node::Portable;
use althing_host::{Error, Lease, Serializable, Setup, Timing};

use crate::{Tested, with_timeout};

type Text = Arc<str>;

#[tokio::test]
async fn a_result_is_kept_until_its_job_is_removed() -> Tested {
    with_timeout(async {
        let folder = tempfile::tempdir()?;
        let setup = |id: u8| Setup::new("released", id, folder.path().join(id.to_string()));
        let start = || Manager::<String, usize>::start(setup(0), "127.0.0.1:0", Timing::default());
        let manager = start().await?;
        let work = |text: String, _: Lease| async move { text.len() };
        let contractor = tokio::spawn(Contractor::new(setup(1), manager.address()).run(|_| Some(1), work));
        manager.submit("word", &"law".into()).await?;
        assert_eq!(manager.result("word").await?, 3);
        contractor.abort();
        manager.shutdown().await?;

        let manager = start().await?;
        assert_eq!(manager.keys().await?, ["word"]);
        assert_eq!(manager.result("word").await?, 3);
        manager.remove("word").await?;
        assert!(matches!(manager.result("word").await, Err(Error::UnknownJob(_))));
        Ok(manager.shutdown().await?)
    })
    .await
}

#[expect(dead_code)]
fn manager_handle<T: Portable + PartialEq, R: Portable>(manager: &Manager<T, R>, setup: Setup, key: &str) {
    futures! {
        Manager::start(setup, manager.address(), Timing::default()) => Result<Manager<T, R>, Error>;
        manager.result(key) => Result<R, Error>;
        manager.remove(key) => Result<(), Error>;
        manager.keys() => Result<Vec<String>, Error>;
        manager.shutdown() => Result<(), Error>;
    }
    types! {
        Manager::address => fn(&Manager<T, R>) -> SocketAddr;
    }
    implements! {
        Manager<T, R> => [Clone + Send + Sync + Unpin];
    }
}

#[expect(dead_code)]
fn contractor_handle(setup: Setup, address: impl ToString + Copy) {
    types! {
        Contractor::new(setup, address).address(address) => Contractor;
        Contractor::capacity => fn(Contractor, u32) -> Contractor;
    }
    implements! {
        Contractor => [Clone + Debug + Send + Sync + Unpin + 'static];
    }
}

#[expect(dead_code)]
fn submitting_and_working_can_be_spawned(manager: &Manager<String, u8>, contractor: Contractor) {
    futures! {
        manager.submit("key", &String::new()) => Result<(), Error>;
        contractor.run(|_: &String| None, |_, _| async { 0_u8 }) => Result<Infallible, Error>;
    }
}

#[expect(dead_code)]
async fn a_task_need_not_be_sync<T: Portable + PartialEq, R: Portable>(manager: &Manager<T, R>, task: &T) {
    let _: Result<(), Error> = manager.submit("key", task).await;
}

#[expect(dead_code)]
async fn only_the_work_must_be_send<T, R, F>(
    contractor: Contractor,
    bid: impl FnMut(&T) -> Option<u64>,
    work: impl FnMut(T, Lease) -> F,
) -> Result<Infallible, Error>
where
    T: Portable,
    R: Portable + PartialEq,
    F: Future<Output = R> + Send + 'static,
{
    contractor.run::<T, R, F>(bid, work).await
}

/// A user's rules need no method.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct OwnRules;

impl net::Rules for OwnRules {}

impl Rules for OwnRules {}

#[expect(dead_code)]
fn machines<R: Rules>(manager: &JobManager<R>) {
    types! {
        R::timing_in_force => fn(&R, Timing, Timing) -> Timing;
        [<R as Rules>::may_offer, <R as Rules>::result_counts] => [fn(&R, bool) -> bool; 2];
        R::is_new_attempt => fn(&R, TaskId, TaskId) -> bool;
        ManagerConfig::new => fn(NodeId, Timing) -> ManagerConfig<Published>;
        ManagerConfig::with_rules => fn(ManagerConfig, OwnRules) -> ManagerConfig<OwnRules>;
        JobManager::job => for<'a> fn(&'a JobManager<R>, &str) -> Option<&'a Job>;
        manager.keys().next() => Option<&str>;
        JobManager::manager => fn(&JobManager<R>) -> &net::Manager<LowestCost, R>;
        JobContractor::lease => fn(&JobContractor<R>, TaskId) -> Option<Timer>;
        JobContractor::contractor => fn(&JobContractor<R>) -> &net::Contractor<R>;
    }
    fields! {
        Job { task: Text, result: Option<Text> }
    }
    implements! {
        JobManager => [Machine<Config = ManagerConfig, Input = ManagerInput, Output = ManagerOutput>];
        JobContractor => [Machine<Config = contractor::Config>];
        JobContractor => [Machine<Input = ContractorInput, Output = ContractorOutput>];
        JobManager<R>, JobContractor<R> => [Machine<Message = Message, Timer = Timer> + Serializable];
        JobManager, JobContractor => [Unpin + UnwindSafe + RefUnwindSafe];
        ManagerConfig => [Value + Copy];
    }
}

#[expect(dead_code)]
fn events() {
    types! {
        ManagerInput::Submit => fn(Text, Text) -> ManagerInput;
        ManagerInput::Remove => fn(Text) -> ManagerInput;
        ManagerOutput::Ended => fn(Text) -> ManagerOutput;
        ContractorInput::Bid => fn(TaskId, Option<Money>) -> ContractorInput;
        ContractorInput::Ended => fn(TaskId, Option<Text>) -> ContractorInput;
        [ContractorOutput::Asked, ContractorOutput::Start] => [fn(TaskId, Text) -> ContractorOutput; 2];
        [ContractorOutput::Stop, ContractorOutput::Outdated] => [fn(TaskId) -> ContractorOutput; 2];
        Message::Hello => fn(NonZeroU32) -> Message;
        Message::Announce => fn(net::Message, Timing, Text) -> Message;
        Message::Result => fn(net::Message, Text) -> Message;
        Message::Net => fn(net::Message) -> Message;
        Timer::Manager => fn(manager::Timer, Timing) -> Timer;
        Timer::Backoff => fn(u64, u8, Timing) -> Timer;
        Timer::Contractor => fn(contractor::Timer, Timing) -> Timer;
        Timer::Report => fn(TaskId) -> Timer;
        Timer::Hello => Timer;
        Timer::duration => fn(Timer) -> Duration;
    }
    implements! {
        Job, ManagerInput, ManagerOutput, ContractorInput, ContractorOutput, Message => [Value + Portable];
        Timer => [Value + Copy + Ord + Portable];
    }
}
