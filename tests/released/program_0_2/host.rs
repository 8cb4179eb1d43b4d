//! Migrations, and the flags, commands and routes for operators.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use althing::hosted::Change;
use althing::replicated::Replicated;
use althing::task_market::server::{self, Options, Request, Timer};
use althing::task_market::{TaskList, TaskServer};
use althing::{NodeId, NodeSet};
use althing_host::certificates::{self, Certificates};
use althing_host::clients::ClientStream;
use althing_host::journal::storage::{Folder, sync_parent};
use althing_host::journal::{self, Journal, Migrations, Opened};
use althing_host::monitoring::Measured;
use althing_host::network;
use althing_host::node::{self, Node};
use althing_host::operator::{
    self, Audit, Backup, CertificateFlags, ClusterFlags, Command, Error, Loopback, Member, Members, NewFile,
    Operator, Program, Progress, Remote, Restore, Role, State, http, tls,
};
use axum::Router;
use axum::body::Body;
use axum::http::Method;
use tokio::net::{TcpListener, TcpStream};

use crate::Tested;

/// A user's replicated service.
struct Shop;

impl Program for Shop {
    const NAME: &'static str = "shop";
    const VERSION: &'static str = "1.0";
    const DATA: &'static str = "shop-data";
}

impl Remote for Shop {
    type Error = Error;

    async fn send(&self, _: Method, _: &str, body: String) -> Result<Body, Error> {
        Ok(body.into())
    }
}

#[test]
fn a_new_file_gets_its_name_when_it_is_complete() -> Tested {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("backup");
    let mut file = NewFile::create(&path)?;
    file.append(b"data")?;
    assert!(!path.exists());
    assert_eq!(file.publish()?, 4_u64);
    assert_eq!(std::fs::read(&path)?, b"data");
    Ok(())
}

#[test]
fn a_member_has_a_role_and_a_state() {
    let state = State {
        leader: Some(0_u32),
        term: 1_u64,
        commit: 2_u64,
        behind: 0_u64,
        up_seconds: 3_u64,
        led_seconds: 3_u64,
        connected: vec![1_u32],
        program: format!("{} {}", Shop::SERVE, Shop::VERSION),
        address: None::<String>,
    };
    let member = Member { server: 0_u32, role: Role::Leader, state: Some(state) };
    assert!(match member.role {
        Role::Leader | Role::Follower => true,
        Role::Learner | Role::Stranger => false,
    });
    assert_eq!(Shop::DATA_VERSION, 1_u32);
}

#[expect(dead_code)]
async fn a_server(
    flags: ClusterFlags<Shop>,
    options: Options,
    probe: Request,
    listener: TcpListener,
) -> Tested {
    type Service = Replicated<TaskServer>;
    let config = || -> Result<node::Config<Service>, Error> { flags.config(Timer::duration) };
    let replica = || flags.replica::<TaskServer>(options);
    let migrations = || Migrations::new().extend(1_u32, |_| true);
    let _: Node<Service> = flags.start(config()?, replica()?).await?;
    let _: Node<Service> = flags.start_migrating(Folder::open, migrations(), config()?, replica()?).await?;
    let open = || -> Result<Folder, journal::Error> { Err(journal::Error::Stopped) };
    let node: Node<Service> = Node::start_migrating(open, migrations(), config()?, replica()?).await?;

    let operator: Operator<Service> = Operator::new::<Shop>(node, probe);
    types! {
        operator.health().await => Result<(), Error>;
        operator.ended().await => Result<(), Error>;
        operator.metrics(&Measured::begin()?).await => Result<String, Error>;
        operator.members().await => Result<Vec<Member>, Error>;
        operator.change(Change { add: Some(flags.id()), remove: None }).await => Result<Progress, Error>;
        operator.copy(true).await => Result<server::State, Error>;
        operator.backup(true).await => Result<Backup<server::State>, Error>;
        http::monitoring => fn(Operator<Service>, Measured) -> Router;
        http::operations => fn(Operator<Service>) -> Router;
        http::serve(listener, operator, Measured::begin()?).await => io::Result<()>;
    }
    Ok(())
}

#[expect(dead_code)]
async fn commands(command: Command<Loopback>, members: Members<Loopback>) {
    fn flags<A: clap::Args>() {}
    fn subcommands<S: clap::Subcommand>() {}

    flags::<ClusterFlags<Shop>>();
    flags::<Restore<Shop>>();
    flags::<CertificateFlags>();
    flags::<Audit>();
    subcommands::<Command<Loopback>>();
    let _: (Change, &Loopback) = members.change();
    let _: (Vec<NodeId>, Loopback) = match members {
        Members::Add { new, access } => (vec![new], access),
        Members::Remove { old, access } => (vec![old], access),
        Members::Replace { old, new, access } => (vec![old, new], access),
    };
    types! {
        command.run().await => Result<(), Error>;
        operator::repeat_change(async || Ok(Progress::complete("done"))).await => Result<(), Error>;
        Progress::waiting("a server is behind") => Progress;
        |json, access| Command::Status { json, access } => fn(bool, Loopback) -> Command<Loopback>;
        |file, rescue, access| Command::Backup { file, rescue, access }
            => fn(PathBuf, bool, Loopback) -> Command<Loopback>;
        |restore| restore.run(|state: server::State| state) => fn(&Restore<Shop>) -> Result<(), Error>;
        Audit::run::<TaskServer> => fn(&Audit) -> Result<(), Error>;
        operator::audit::<TaskServer>(["file"]).map(operator::print_audit) => Result<Result<(), Error>, _>;
        CertificateFlags::create::<Shop>
            => fn(&CertificateFlags) -> Result<Certificates, certificates::Error>;
        operator::print_status => fn(&[Member], bool) -> Result<(), Error>;
        operator::read_number => fn(&str) -> Result<NodeId, Error>;
        operator::numbers => fn(NodeSet) -> String;
        Error::is_finding => fn(&Error) -> bool;
        [Error::Usage, Error::LostDisk, Error::Unavailable, Error::Refused, Error::NotServing]
            => [fn(String) -> Error; 5];
        [http::MEMBERS, http::BACKUP, operator::FOUNDERS] => [&str; 3];
        |certificate, key| tls::acceptor(certificate, key).err()
            => fn(&Path, &Path) -> Option<network::Error>;
        |authorities| tls::connector(authorities).err() => fn(Option<&Path>) -> Option<network::Error>;
        |folder, id| drop(tls::for_peers(folder, id)) => fn(&Path, NodeId);
    }
    fields! {
        Progress { complete: bool, message: String }
    }
}

#[expect(dead_code)]
fn migrations_and_connections() {
    type List = server::State;
    types! {
        Migrations::new().convert::<TaskList>(1..=1_u32, List::from) => Migrations<List>;
        Journal::open_migrating
            => fn(Folder, &str, u32, Migrations<List>) -> Result<Opened<List, Folder>, journal::Error>;
        Journal::is_in_earlier_version => fn(&Journal<List, Folder>) -> bool;
        Journal::prepare_for
            => fn(&mut Journal<List, Folder>, &server::Write) -> Result<bool, journal::Error>;
        |file, found, oldest, current| journal::Error::DataVersion { file, found, oldest, current }
            => fn(String, u32, u32, u32) -> journal::Error;
        |node, peer| node::Error::LostDisk { node, peer } => fn(NodeId, NodeId) -> node::Error;
        sync_parent => fn(&Path) -> io::Result<()>;
        ClientStream::new => fn(TcpStream, Duration) -> io::Result<ClientStream>;
    }
}
