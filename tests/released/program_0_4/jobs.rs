//! The contract net: sessions, limits on attempts, and the states of jobs.

use std::cmp::Ordering;
use std::fmt::Debug;
use std::num::NonZeroU32;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::session::{self, Input, Order, Reply, Report, SessionContractor};
use althing::contract_net::jobs::{
    ContractorInput, ContractorOutput, JobManager, JobState, ManagerConfig, ManagerInput, ManagerOutput,
    Message, Rules, Timer,
};
use althing::contract_net::{Money, TaskId, contractor};
use althing::machine::Value;
use althing::replicated::Replicated;
use althing::{Machine, NodeId};
use althing_host::jobs::{Contractor, Manager, State};
use althing_host::network::Tls;
use althing_host::node::Portable;
use althing_host::{Error, Lease, Serializable, Simulation, Timing};

type Text = Arc<str>;

async fn manager_handle<T: Portable + PartialEq, R: Portable>(manager: &Manager<T, R>, key: &str, task: &T) {
    futures! {
        manager.state(key) => Result<State, Error>;
    }
    types! {
        manager.submit_with_limit(key, task, 3_u32).await => Result<(), Error>;
        [State::Waiting, State::Done, State::Failed] => [State; 3];
    }
    variants! {
        State::Running { token: u64, contractor: u32 }
    }
    implements! {
        State => [Copy + Eq + Debug + Send + Sync];
    }
}

fn contractor_handle(name: &str, manager: impl ToString, simulation: impl Simulation) {
    types! {
        Contractor::join(name, manager).simulated(simulation) => Contractor;
        Contractor::tls => fn(Contractor, Tls) -> Contractor;
        Contractor::drain_timeout => fn(Contractor, Duration) -> Contractor;
    }
}

fn submitting_and_working_can_be_spawned(manager: &Manager<String, u8>, contractor: Contractor) {
    futures! {
        manager.submit_with_limit("key", &String::new(), 3) => Result<(), Error>;
        contractor.run_until(|_: &String| None, |_, _| async { 0_u8 }, async {}) => Result<(), Error>;
    }
}

async fn only_the_work_must_be_send<T, R, F>(
    contractor: Contractor,
    bid: impl FnMut(&T) -> Option<u64>,
    work: impl FnMut(T, Lease) -> F,
    leave: impl Future,
) -> Result<(), Error>
where
    T: Portable,
    R: Portable + PartialEq,
    F: Future<Output = R> + Send + 'static,
{
    contractor.run_until::<T, R, F>(bid, work, leave).await
}

fn machines<R: Rules>(contractor: &SessionContractor<R>) {
    types! {
        R::waits_for_stop => fn(&R, bool, bool) -> bool;
        R::is_current_link => fn(&R, u64, u64) -> bool;
        R::batch_order => fn(&R, u64, u64) -> Ordering;
        [<R as Rules>::may_bid, <R as Rules>::is_setback] => [fn(&R, bool) -> bool; 2];
        R::is_current_bid => fn(&R, u32, u32) -> bool;
        R::is_below_limit => fn(&R, u32, NonZeroU32) -> bool;
        ManagerConfig::with_setback_reports => fn(ManagerConfig, bool) -> ManagerConfig;
        JobManager::state => fn(&JobManager<R>, &str) -> Option<JobState>;
        JobManager::attempt_limit => fn(&JobManager<R>, &str) -> Option<NonZeroU32>;
        [JobState::Waiting, JobState::Done, JobState::Abandoned] => [JobState; 3];
        SessionContractor::lease => fn(&SessionContractor<R>) -> Option<Timer>;
        SessionContractor::has_left => fn(&SessionContractor<R>) -> bool;
        contractor.unreported().next() => Option<TaskId>;
        session::MAX_PREFETCH => u32;
    }
    variants! {
        JobState::Running { attempt: TaskId, contractor: NodeId }
    }
    implements! {
        SessionContractor => [Machine<Config = contractor::Config>];
        SessionContractor<R> => [Machine<Durable = ()> + Serializable];
        SessionContractor<R> => [Machine<Input = Input, Output = ContractorOutput>];
        SessionContractor<R> => [Machine<Message = Message, Timer = Timer>];
        SessionContractor => [Unpin + UnwindSafe + RefUnwindSafe];
        Replicated<JobManager> => [Machine];
        JobState => [Value + Copy];
    }
}

fn events() {
    types! {
        ManagerInput::SubmitWithLimit => fn(Text, Text, NonZeroU32) -> ManagerInput;
        ManagerInput::Enrol => ManagerInput;
        ManagerInput::Disconnected => fn(NodeId) -> ManagerInput;
        [ManagerOutput::Unanswered, ManagerOutput::Enrolled] => [fn(NodeId) -> ManagerOutput; 2];
        [ManagerOutput::Unwanted, ManagerOutput::Abandoned] => [fn(Text) -> ManagerOutput; 2];
        ContractorInput::Stopping => fn(TaskId, Text) -> ContractorInput;
        Message::Session => fn(session::Message) -> Message;
        Message::is_urgent => fn(&Message) -> bool;
        Timer::Grace => fn(TaskId, Timing) -> Timer;
        Timer::Reoffer => fn(u8, Timing) -> Timer;
        Timer::Session => fn(session::Timer, Timing) -> Timer;
    }
    variants! {
        ManagerOutput::Retried { key: Text, attempt: TaskId, contractor: NodeId }
    }
}

fn session_events() {
    use session::{Message, Timer};
    types! {
        Input::Answer => fn(ContractorInput) -> Input;
        Input::Stopped => fn(TaskId) -> Input;
        [Input::Leave, Input::GiveBack, Input::Reconnected] => [Input; 3];
        Input::Prefetch => fn(u32) -> Input;
        |number, capacity| Message::Join { number, capacity } => fn(u64, NonZeroU32) -> Message;
        |number, link, timing, attempts| Message::Welcome { number, link, timing, attempts }
            => fn(u64, u64, Timing, Vec<TaskId>) -> Message;
        |number, link| Message::Renew { number, link } => fn(u64, u64) -> Message;
        |number, link, revoked| Message::Grant { number, link, revoked }
            => fn(u64, u64, Vec<TaskId>) -> Message;
        |link| Message::Reset { link } => fn(u64) -> Message;
        |link, position, orders| Message::Orders { link, position, orders }
            => fn(u64, u64, Vec<Order>) -> Message;
        |link, position, replies| Message::Replies { link, position, replies }
            => fn(u64, u64, Vec<Reply>) -> Message;
        Order::Offer => fn(u64, Text) -> Order;
        [Order::AskAgain, Order::Withdraw] => [fn(u64) -> Order; 2];
        Order::Award => fn(u64, TaskId) -> Order;
        Order::Ack => fn(TaskId) -> Order;
        Order::Dismiss => Order;
        Reply::Capacity => fn(u32, u32) -> Reply;
        Reply::Bid => fn(u64, Option<Money>) -> Reply;
        Reply::Report => fn(TaskId, Report) -> Reply;
        Reply::Leave => Reply;
        |result, is_stopping| Report::Done { result, is_stopping } => fn(Text, bool) -> Report;
        Report::Failed => Report;
        |is_stopping| Report::Returned { is_stopping } => fn(bool) -> Report;
        [Timer::Renew, Timer::Queue] => [Timer; 2];
        Timer::Lease => fn(u64) -> Timer;
        Timer::Expiry => fn(NodeId, u64) -> Timer;
        Timer::Bids => fn(NodeId) -> Timer;
    }
    implements! {
        Input, Message, Order, Reply, Report, Timer => [Value + Portable];
        Timer => [Copy + Ord];
    }
}
