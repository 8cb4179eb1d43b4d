//! The election: leading and watching, the fast failover, and the replacement of a voter.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt::Debug;

use althing::machine::Value;
use althing::raft::leadership::{Config, Input, Leadership, Message, Renewal, Rules, Settings, Timer};
use althing::raft::{Ballot, Term};
use althing::roster::{Folder, Roster, Verdict};
use althing::{NodeId, NodeSet};
use althing_host::election::{Election, Leader, LeaderWatch};
use althing_host::node::Portable;
use althing_host::{Error, Lease};

type Folders = BTreeMap<NodeId, Folder>;

fn handle(mut election: Election, mut watch: LeaderWatch) {
    futures! {
        election.lead(|_: Lease| async { 0_u8 }) => Result<u8, Error>;
        election.confirm_stopped() => Result<(), Error>;
        watch.changed() => Result<Option<Leader>, Error>;
    }
    types! {
        Election::watch => fn(&Election) -> LeaderWatch;
        LeaderWatch::current => fn(&LeaderWatch) -> Option<Leader>;
    }
    fields! {
        Leader { id: u8, token: u64 }
    }
    implements! {
        Leader, LeaderWatch => [Clone + Debug + Send + Sync + Unpin + 'static];
        Leader => [Copy + Eq];
    }
}

fn a_campaign_does_not_borrow_the_election(
    election: &mut Election,
) -> impl Future<Output = Result<Lease, Error>> + Send + use<> {
    election.elected()
}

async fn the_work_need_not_be_send<F: Future>(
    election: &mut Election,
    work: impl FnMut(Lease) -> F,
    borrowed: &Cell<u8>,
) {
    types! {
        election.lead::<F>(work).await => Result<F::Output, Error>;
        election.lead(|_| async { borrowed.get() }).await => Result<u8, Error>;
    }
}

fn machine<R: Rules>() {
    types! {
        R::may_skip_bootstrap => fn(&R, NodeId, NodeId) -> bool;
        R::breaks_silence => fn(&R, Renewal, Renewal) -> bool;
        [R::is_vacant, R::is_recovered] => [fn(&R, NodeSet, NodeSet) -> bool; 2];
        R::may_hand_over => fn(&R, Renewal) -> bool;
        R::hand_over_covers => fn(&R, Term, Term) -> bool;
        R::reply_counts => fn(&R, u32, u32) -> bool;
        R::recovered_ballot => fn(&R, Term, NodeId) -> Ballot;
        Config::with_fast_failover => fn(Config<R>) -> Config<R>;
        Config::with_generation => fn(Config<R>, u32) -> Config<R>;
        Leadership::confirmation => fn(&Leadership<R>, Term) -> Option<Input>;
        Leadership::awaited => fn(&Leadership<R>) -> NodeSet;
        [Message::Vacant, Message::Volunteer, Message::Stopped] => [fn(Term) -> Message; 3];
        |term, successor, has_waited| Message::Resigned { term, successor, has_waited }
            => fn(Term, Option<NodeId>, bool) -> Message;
        Message::Recover => fn(u32) -> Message;
        |generation, settings, term| Message::RecoverReply { generation, settings, term }
            => fn(u32, Settings, Term) -> Message;
        Timer::Silence => fn(Renewal) -> Timer;
        [Timer::Grace, Timer::Standby] => [fn(Term) -> Timer; 2];
        Input::Stopped => Input;
    }
}

fn roster() {
    types! {
        const { Folder::new(1_u64, 0_u32) } => Folder;
        Roster::new => fn(NodeId, NodeSet, Folders) -> Roster;
        Roster::known => fn(&Roster) -> &Folders;
        Roster::show => fn(&Roster, NodeId) -> Folders;
        Roster::admits => fn(&Roster, NodeId, Folder) -> bool;
        Roster::awaited => fn(&Roster) -> NodeSet;
        Roster::meet => fn(&mut Roster, NodeId, &Folders, bool) -> Verdict;
        [Verdict::Admitted, Verdict::Pending, Verdict::Refused] => [Verdict; 3];
        Verdict::Displaced => fn(Folder) -> Verdict;
    }
    fields! {
        Folder { id: u64, generation: u32 }
    }
    implements! {
        Roster => [Value + Unpin];
        Folder => [Value + Copy + Ord + Portable];
        Verdict => [Copy + Eq + Debug + Send + Sync];
    }
}
