//! The election: its handle in the host, and its machine.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use althing::machine::Value;
use althing::raft::election::ConfigError;
use althing::raft::leadership::{
    Config, Disagreement, Disk, Input, Leadership, Message, Output, Renewal, Rules, Settings, Timer,
};
use althing::raft::{self, Published, Term};
use althing::{Durable, Machine, NodeId, NodeSet};
use althing_host::election::Election;
use althing_host::node::Portable;
use althing_host::{Error, Lease, Serializable, Setup, Timing};

use crate::{Tested, with_timeout};

#[tokio::test]
async fn a_voter_leads_resigns_and_remembers_its_settings() -> Tested {
    with_timeout(async {
        let folder = tempfile::tempdir()?;
        let setup = Setup::new("released", 0, &folder);
        let peers = ["127.0.0.1:0"];
        let timing = Timing::new(Duration::from_millis(500))?;
        let mut election = Election::join_above(41, setup.clone(), peers, timing).await?;
        let lease = election.elected().await?;
        assert!(lease.token() > 41);
        election.resign().await?;
        assert!(!lease.is_valid());
        assert_eq!(lease.hold(std::future::pending::<()>()).await, None);
        election.shutdown().await?;

        let other_settings = Election::join(setup, peers, timing).await;
        assert!(matches!(other_settings, Err(Error::Disagreement(_))));
        Ok(())
    })
    .await
}

#[expect(dead_code)]
fn handle(mut election: Election, setup: Setup, peers: Vec<String>, timing: Timing) {
    futures! {
        Election::join(setup.clone(), &peers, timing) => Result<Election, Error>;
        Election::join_above(1_u64, setup, peers, timing) => Result<Election, Error>;
        Election::elected(&mut election) => Result<Lease, Error>;
        Election::resign(&election) => Result<(), Error>;
        Election::leader(&election) => Result<Option<u8>, Error>;
        Election::shutdown(election) => Result<(), Error>;
    }
    implements! {
        Election => [Send + Sync + Unpin + 'static];
    }
}

#[expect(dead_code)]
async fn peers_need_not_be_send<P: IntoIterator<Item: ToString>>(setup: Setup, peers: fn() -> P) {
    types! {
        Election::join(setup.clone(), peers(), Timing::default()).await => Result<Election, Error>;
        Election::join_above(1, setup, peers(), Timing::default()).await => Result<Election, Error>;
    }
}

/// A user's rules need no method.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct OwnRules;

impl Rules for OwnRules {}

#[expect(dead_code)]
fn machine<R: Rules>() {
    types! {
        R::grant_counts => fn(&R, Renewal, Renewal) -> bool;
        R::is_granted => fn(&R, NodeSet, NodeSet) -> bool;
        R::agrees => fn(&R, Settings, Settings) -> bool;
        R::is_bootstrapped => fn(&R, NodeSet, NodeSet) -> bool;
        Config::new => fn(NodeId, NodeSet, Timing) -> Result<Config<Published>, ConfigError>;
        Config::with_terms_above => fn(Config<R>, Term) -> Config<R>;
        Config::with_rules => fn(Config<R>, OwnRules) -> Config<OwnRules>;
        Leadership::lease => fn(&Leadership<R>) -> Option<Renewal>;
        Leadership::election => fn(&Leadership<R>) -> &raft::Election;
        [Message::Hello, Message::Bootstrapped] => [fn(Settings) -> Message; 2];
        Message::Election => fn(raft::election::Message<()>, Option<Renewal>) -> Message;
        Timer::Hello => Timer;
        Timer::Election => fn(raft::election::Timer) -> Timer;
        Timer::Wait => fn(Term) -> Timer;
        Timer::Lease => fn(Renewal) -> Timer;
        Timer::duration => fn(Timer, Timing) -> RangeInclusive<Duration>;
        [Input::Campaign, Input::Resign] => [Input; 2];
        Input::Resign as u8 => u8;
        [Output::Elected, Output::Deposed] => [fn(Term) -> Output; 2];
        Output::Refused => fn(Disagreement) -> Output;
    }
    fields! {
        Renewal { term: Term, number: u64 }
    }
    implements! {
        Leadership => [Machine<Config = Config<Published>> + Unpin + UnwindSafe + RefUnwindSafe];
        Leadership<R> => [Machine<Input = Input, Message = Message, Timer = Timer, Output = Output>];
        Leadership<R> => [Machine<Durable = Disk> + Serializable];
        Config => [Value + Copy + Ord];
        Disk => [Durable<Write = Disk> + Copy + Portable];
        Settings, Renewal, Message, Timer, Input, Output, Disagreement => [Value + Copy + Ord + Portable];
        Settings => [Display];
        Disagreement => [std::error::Error];
    }
}
