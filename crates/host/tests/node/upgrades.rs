//! The law: servers that could misread each other exchange nothing, and say why. All others work together.

use althing::Durable;
use althing::machine::Value;
use althing::raft::Command;
use althing::replicated::Disk;
use althing_host::journal::Migrations;
use althing_host::node::Node;
use serde::{Deserialize, Serialize};

use super::data_versions::Bank;
use super::servers::{FOUNDERS, Servers, add, flags, operator, own_copy, problem, settle, stop};
use super::store::Readable;
use crate::support::Log;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Entry {
    Deposit(i64),
    Withdraw(i64),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Inserted {
    Deposit(i64),
    Refund(i64),
    Withdraw(i64),
}

/// This also renames the first two variants.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Appended {
    Credit(i64),
    Debit { amount: i64 },
    Refund(i64),
}

/// The state of a bank whose writes have the type `W`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Balance<W>(i64, std::marker::PhantomData<W>);

trait Booking: Value {
    fn amount(&self) -> i64;
}

impl Booking for Entry {
    fn amount(&self) -> i64 {
        match *self {
            Self::Deposit(amount) => amount,
            Self::Withdraw(amount) => -amount,
        }
    }
}

impl Booking for Inserted {
    fn amount(&self) -> i64 {
        match *self {
            Self::Deposit(amount) | Self::Refund(amount) => amount,
            Self::Withdraw(amount) => -amount,
        }
    }
}

impl Booking for Appended {
    fn amount(&self) -> i64 {
        match *self {
            Self::Credit(amount) | Self::Refund(amount) => amount,
            Self::Debit { amount } => -amount,
        }
    }
}

macro_rules! commands {
    ($($write:ty),*) => {$(
        impl Command for $write {
            fn bytes(&self) -> u64 {
                9
            }
        }
    )*};
}

commands!(Entry, Inserted, Appended);

impl<W> Default for Balance<W> {
    fn default() -> Self {
        Self(0, std::marker::PhantomData)
    }
}

impl<W: Booking> Durable for Balance<W> {
    type Write = W;

    fn apply(&mut self, write: &W) {
        self.0 += write.amount();
    }
}

impl<W: Booking> Readable for Balance<W> {
    fn read(&self) -> u64 {
        self.0.unsigned_abs()
    }
}

type Server<W> = Node<Bank<Balance<W>>>;

fn insert_refund() -> Migrations<Disk<Balance<Inserted>>> {
    let write = |entry| match entry {
        Entry::Deposit(amount) => Inserted::Deposit(amount),
        Entry::Withdraw(amount) => Inserted::Withdraw(amount),
    };
    let state = |old: Balance<Entry>| Balance(old.0, std::marker::PhantomData);
    Migrations::new().convert(1..=1, move |old: Disk<Balance<Entry>>| old.convert(state, write))
}

/// Three servers with a balance of 100.
async fn bank(servers: &Servers) -> Vec<Server<Entry>> {
    let old = servers.found().await;
    assert_eq!(old[0].ask(Some(Entry::Deposit(100))).await, Ok(100));
    settle().await;
    old
}

/// Withdraws 30 from 100, and checks that server `new` has neither read nor answered anything since.
async fn assert_apart(old: &Server<Entry>, new: &Server<Inserted>, log: &Log, words: &str) {
    let before = own_copy(new).await;
    assert_eq!(old.ask(Some(Entry::Withdraw(30))).await, Ok(70));
    settle().await;
    assert_eq!(own_copy(new).await, before);
    assert!(new.ask(None).await.is_err());

    let health = operator(new).health().await.expect_err("it is alone").to_string();
    let status = problem(old, new.id().get() as u8).await.expect("it is refused");
    for report in [health, status, log.text()] {
        assert!(report.contains(words), "{report}");
    }
    operator(old).health().await.expect("the others serve");
}

#[tokio::test(start_paused = true)]
async fn servers_of_different_versions_exchange_nothing_and_the_upgrade_loses_nothing() {
    let (log, _guard) = Log::start();
    let servers = Servers::new(1);
    let old = bank(&servers).await;
    let upgrade = async |id: u8| {
        stop(&old[usize::from(id)]).await;
        let new = servers.start_with(&flags(id, &FOUNDERS), 2, insert_refund()).await;
        settle().await;
        new
    };

    let third = upgrade(2).await;
    assert_apart(&old[0], &third, &log, "of the data, and server").await;

    for server in &[upgrade(1).await, upgrade(0).await, third] {
        assert_eq!(server.ask(None).await, Ok(70));
        settle().await;
        assert_eq!(own_copy(server).await, 70);
        assert_eq!(problem(server, 2).await, None);
    }
}

#[tokio::test(start_paused = true)]
async fn a_migration_that_wrongly_declares_the_messages_unchanged_is_refused() {
    let (log, _guard) = Log::start();
    let servers = Servers::new(1);
    let old = bank(&servers).await;

    stop(&old[2]).await;
    let new = servers.start_with(&flags(2, &FOUNDERS), 2, insert_refund().same_messages_since(1)).await;
    settle().await;
    assert_apart(&old[0], &new, &log, "has taken the place of").await;
}

#[tokio::test(start_paused = true)]
async fn a_new_server_with_an_inserted_variant_is_refused_by_name_and_keeps_its_number() {
    let (log, _guard) = Log::start();
    let mut servers = Servers::new(1);
    let old = bank(&servers).await;

    let new: Server<Inserted> = servers.start(3, &FOUNDERS).await;
    settle().await;
    assert_apart(&old[0], &new, &log, "upgrades::").await;
    let refusal = operator(&old[0]).change(add(3)).await.expect_err("it cannot join").to_string();
    assert!(refusal.contains("`Withdraw` has taken the place of `Refund`"), "{refusal}");

    stop(&new).await;
    servers.disks[3] = Default::default();
    let _corrected: Server<Entry> = servers.start(3, &FOUNDERS).await;
    assert_eq!(old[0].change_members(add(3)).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_server_whose_data_lacks_the_changed_enum_is_refused() {
    let (log, _guard) = Log::start();
    let servers = Servers::new(1);
    let old: Vec<Server<Entry>> = servers.found().await;
    stop(&old[2]).await;
    settle().await;
    assert_eq!(old[0].ask(Some(Entry::Deposit(100))).await, Ok(100));

    let new: Server<Inserted> = servers.start(2, &FOUNDERS).await;
    settle().await;
    assert_apart(&old[0], &new, &log, "has taken the place of").await;
}

#[tokio::test(start_paused = true)]
async fn renamed_and_appended_variants_work_and_an_old_server_stops_at_a_new_one() {
    for version in [1, 2] {
        let servers = Servers::new(1);
        let old = bank(&servers).await;
        let upgrade = async |id: u8| -> Server<Appended> {
            stop(&old[usize::from(id)]).await;
            let migrations =
                if version == 1 { Migrations::new() } else { Migrations::new().extend(1, |_| true) };
            let new = servers.start_with(&flags(id, &FOUNDERS), version, migrations).await;
            settle().await;
            new
        };

        let first = upgrade(0).await;
        assert_eq!(first.ask(Some(Appended::Debit { amount: 30 })).await, Ok(70));
        let _second = upgrade(1).await;

        // An old leader could not read the request, so a new server must lead.
        stop(&old[2]).await;
        settle().await;
        assert_eq!(first.ask(Some(Appended::Debit { amount: 10 })).await, Ok(60));
        let third: Server<Entry> = servers.start(2, &FOUNDERS).await;
        settle().await;

        assert_eq!(first.ask(Some(Appended::Refund(5))).await, Ok(65));
        assert_eq!(first.ask(Some(Appended::Credit(1))).await, Ok(66));
        settle().await;
        assert_eq!(own_copy(&third).await, 60, "it has skipped nothing");
        assert!(operator(&third).health().await.is_err());

        stop(&third).await;
        let third = upgrade(2).await;
        assert_eq!(own_copy(&third).await, 66);
    }
}
