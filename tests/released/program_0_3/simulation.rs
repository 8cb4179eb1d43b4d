//! `Runner::simulate`, with the simulated disk and network or with a user's own.

use std::fmt::Debug;
use std::io;
use std::net::{IpAddr, SocketAddr};

use althing_host::journal::simulated::{Disk, Fault, Lock, OpenFile};
use althing_host::journal::storage::{Folder, Storage, StoredFile};
use althing_host::network::simulated::{self, Wires};
use althing_host::network::{Listener, Sockets, Tcp};
use althing_host::{Runner, Serializable, node};
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream};
use tokio::net::{TcpListener, TcpStream};

#[expect(dead_code)]
fn a_simulated_runner_can_be_spawned<M: Serializable>(
    storage: impl Storage,
    sockets: impl Sockets,
    config: node::Config<M>,
    machine: M::Config,
    on_output: impl FnMut(M::Output) + Send + 'static,
) {
    tokio::spawn(async move {
        let started: Result<(Runner<M>, _), node::Error> =
            Runner::simulate(storage, sockets, config, machine, on_output).await;
        if let Ok((_, event_loop)) = started {
            let _task: tokio::task::JoinHandle<()> = tokio::spawn(event_loop);
        }
    });
}

#[expect(dead_code)]
fn faults(disk: &Disk, fault: Fault, survives: impl FnMut() -> bool, change: impl FnOnce(&mut Vec<u8>)) {
    let _: Option<io::ErrorKind> = match fault {
        Fault::Crash => None,
        Fault::Failure(kind) => Some(kind),
    };
    types! {
        Disk::operations => fn(&Disk) -> u64;
        Disk::plan => fn(&Disk, u64, Fault);
        Disk::kill => fn(&Disk);
        Disk::copy => fn(&Disk) -> Disk;
        disk.cut_power(survives) => ();
        disk.tamper("file", change) => ();
        Wires::new => fn(u64) -> Wires;
        Wires::machine => fn(&Wires, IpAddr) -> simulated::Sockets;
        [Wires::cut, Wires::mend] => [fn(&Wires, IpAddr, IpAddr); 2];
    }
    implements! {
        Disk, Wires => [Clone + Send + Sync + Unpin + 'static];
        Fault => [Copy + Eq + Debug + Send + Sync];
        Disk => [Default + Storage<File = OpenFile, Lock = Lock>];
        simulated::Sockets => [Sockets<Stream = DuplexStream, Listener = simulated::Listener>];
        Tcp => [Sockets<Stream = TcpStream, Listener = TcpListener>];
        Folder, Own<Disk> => [Storage];
        Own<Tcp> => [Sockets];
    }
}

/// A user's wrapper. It derives nothing, so a new supertrait or required method is a compile error.
struct Own<T>(T);

/// A stream with only the released bounds. For example, it is not `Sync`.
trait OwnStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> OwnStream for S {}

impl<S: Sockets> Sockets for Own<S> {
    type Stream = Box<dyn OwnStream>;
    type Listener = Own<S::Listener>;

    async fn listen(&self, address: SocketAddr) -> io::Result<Self::Listener> {
        self.0.listen(address).await.map(Own)
    }

    async fn connect(&self, address: &str) -> io::Result<Self::Stream> {
        Ok(Box::new(self.0.connect(address).await?))
    }
}

impl<L: Listener<Stream: OwnStream>> Listener for Own<L> {
    type Stream = Box<dyn OwnStream>;

    fn address(&self) -> io::Result<SocketAddr> {
        self.0.address()
    }

    async fn accept(&mut self) -> io::Result<(Self::Stream, SocketAddr)> {
        let (stream, address) = self.0.accept().await?;
        Ok((Box::new(stream), address))
    }
}

impl<S: Storage> Storage for Own<S> {
    type File = Own<S::File>;
    type Lock = Own<S::Lock>;

    fn lock(&self) -> io::Result<Option<Self::Lock>> {
        Ok(self.0.lock()?.map(Own))
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.0.list()
    }

    fn create(&self, name: &str) -> io::Result<Self::File> {
        self.0.create(name).map(Own)
    }

    fn open(&self, name: &str) -> io::Result<Self::File> {
        self.0.open(name).map(Own)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.0.rename(from, to)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.0.remove(name)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync()
    }

    fn describe(&self, name: &str) -> String {
        self.0.describe(name)
    }
}

impl<F: StoredFile> StoredFile for Own<F> {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        self.0.read()
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_at(offset, bytes)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.0.truncate(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.0.sync()
    }
}
