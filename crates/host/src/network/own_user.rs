//! Tells a process's own user from the other users of its computer, who can all connect to loopback.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpStream};

use super::{Config, Listener, Sockets, Tcp, handshake};
use crate::log;

const OTHER_USER: &str =
    "a peer that another user runs may not connect. Run all processes as one user, or give them certificates";
const UNKNOWN_USER: &str = "a peer whose user is unknown, as behind NAT or without netlink and /proc/net, may not connect. \
                            Give all processes certificates";

/// Whether the other end of a connection on loopback belongs to this process's user, or to root. Only Linux can tell, so it is
/// always true on other systems.
///
/// # Errors
/// If the owner is unknown, so treat it as a stranger. That happens behind NAT, and without both netlink and `/proc/net`. The
/// kind is [`io::ErrorKind::NotConnected`] if the other end is closed, because then it has no owner any more.
#[cfg_attr(not(feature = "operator"), expect(unreachable_pub))]
pub fn is_own_user(stream: &TcpStream) -> io::Result<bool> {
    #[cfg(target_os = "linux")]
    {
        let owner = linux::owner(stream.peer_addr()?, stream.local_addr()?)?;
        Ok(owner == 0 || owner == rustix::process::geteuid().as_raw())
    }
    #[cfg(not(target_os = "linux"))]
    stream.peer_addr().map(|_| true)
}

/// The sockets for a process's peers. A peer may ask and change anything, so a private process accepts only its own user's.
#[derive(Clone, Copy)]
pub(crate) struct PeerSockets {
    is_private: bool,
}

pub(crate) struct PeerListener {
    listener: TcpListener,
    is_private: bool,
    /// The refusals that were logged, so that a peer that keeps trying doesn't fill the log.
    reported: BTreeSet<&'static str>,
}

impl PeerSockets {
    pub(crate) fn new(network: &Config) -> Self {
        Self { is_private: network.tls.is_none() && !network.allow_remote }
    }
}

impl Sockets for PeerSockets {
    type Stream = TcpStream;
    type Listener = PeerListener;

    async fn listen(&self, address: SocketAddr) -> io::Result<PeerListener> {
        let listener = Tcp.listen(address).await?;
        Ok(PeerListener { listener, is_private: self.is_private, reported: BTreeSet::new() })
    }

    async fn connect(&self, address: &str) -> io::Result<TcpStream> {
        Tcp.connect(address).await
    }

    async fn resolve(&self, address: &str) -> io::Result<Vec<String>> {
        Tcp.resolve(address).await
    }
}

impl Listener for PeerListener {
    type Stream = TcpStream;

    fn address(&self) -> io::Result<SocketAddr> {
        self.listener.address()
    }

    async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        loop {
            let (mut stream, address) = Listener::accept(&mut self.listener).await?;
            if !self.is_private {
                return Ok((stream, address));
            }

            let reason = match is_own_user(&stream) {
                Ok(true) => return Ok((stream, address)),
                Ok(false) => OTHER_USER,
                Err(error) if error.kind() == io::ErrorKind::NotConnected => continue,
                Err(_) => UNKNOWN_USER,
            };
            if self.reported.insert(reason) {
                log::warn!("refused a connection: {reason}");
            }
            // A new socket has room for this, so a stranger cannot make it wait. The peer may be gone already.
            let _ = handshake::refuse(&mut stream, reason).await;
        }
    }
}

#[cfg(target_os = "linux")]
mod linux {
    use std::io;
    use std::net::SocketAddr;

    use netlink_packet_core::{NLM_F_REQUEST, NetlinkMessage, NetlinkPayload};
    use netlink_packet_sock_diag::inet::{ExtensionFlags, InetRequest, SocketId, StateFlags};
    use netlink_packet_sock_diag::{AF_INET, AF_INET6, IPPROTO_TCP, SockDiagMessage};
    use netlink_sys::Socket;

    /// The number of the protocol, from netlink(7).
    const NETLINK_SOCK_DIAG: i32 = 4;

    struct Found {
        user: u32,
        /// A socket that its process has closed has none, and seems to be root's.
        inode: u64,
    }

    /// The user of the socket at `theirs` that is connected to `ours`.
    pub(super) fn owner(theirs: SocketAddr, ours: SocketAddr) -> io::Result<u32> {
        // Sandboxes such as gVisor lack `sock_diag`. The list of all sockets exists everywhere, but takes milliseconds to read.
        let found = match look_up(theirs, ours) {
            Some(found) => found,
            // Behind NAT, no socket has the addresses that this end sees.
            None => search_list(theirs, ours)?.ok_or(io::ErrorKind::NotFound)?,
        };
        if found.inode == 0 { Err(io::ErrorKind::NotConnected.into()) } else { Ok(found.user) }
    }

    /// Asks the kernel about this one socket: see sock_diag(7).
    fn look_up(theirs: SocketAddr, ours: SocketAddr) -> Option<Found> {
        let socket_id = SocketId {
            source_address: theirs.ip(),
            source_port: theirs.port(),
            destination_address: ours.ip(),
            destination_port: ours.port(),
            interface_id: 0,
            cookie: [0xff; 8], // Any cookie.
        };
        let mut request = NetlinkMessage::from(SockDiagMessage::InetRequest(InetRequest {
            family: if theirs.is_ipv4() { AF_INET } else { AF_INET6 },
            protocol: IPPROTO_TCP,
            extensions: ExtensionFlags::empty(),
            states: StateFlags::all(),
            socket_id,
        }));
        request.header.flags = NLM_F_REQUEST;
        request.finalize();
        let mut bytes = vec![0; request.buffer_len()];
        request.serialize(&mut bytes);

        let kernel = Socket::new(NETLINK_SOCK_DIAG).ok()?;
        kernel.send(&bytes, 0).ok()?;
        let (bytes, _) = kernel.recv_from_full().ok()?;
        let payload = NetlinkMessage::deserialize(&bytes).ok()?.payload;
        let NetlinkPayload::InnerMessage(SockDiagMessage::InetResponse(response)) = payload else {
            return None;
        };

        // If the connection is gone, the kernel describes any socket that listens on its port instead.
        let socket = response.header;
        let is_connected = socket.socket_id.destination_port == ours.port();
        is_connected.then_some(Found { user: socket.uid, inode: socket.inode.into() })
    }

    fn search_list(theirs: SocketAddr, ours: SocketAddr) -> io::Result<Option<Found>> {
        let mut sockets = procfs::net::tcp().map_err(io::Error::other)?;
        sockets.extend(procfs::net::tcp6().unwrap_or_default()); // IPv6 may be turned off.

        let canonical = |address: SocketAddr| (address.ip().to_canonical(), address.port());
        let socket = sockets.into_iter().find(|socket| {
            canonical(socket.local_address) == canonical(theirs)
                && canonical(socket.remote_address) == canonical(ours)
        });
        Ok(socket.map(|socket| Found { user: socket.uid, inode: socket.inode }))
    }

    #[cfg(test)]
    mod tests {
        use std::net::{TcpListener, TcpStream};

        use super::*;

        #[test]
        fn the_list_names_the_owner_of_an_open_socket_and_a_closed_one_has_none() {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            let (server, theirs) = listener.accept().unwrap();
            let ours = server.local_addr().unwrap();

            let user = rustix::process::geteuid().as_raw();
            assert_eq!(owner(theirs, ours).unwrap(), user);
            assert_eq!(search_list(theirs, ours).unwrap().map(|found| found.user), Some(user));

            drop(client);
            assert_eq!(owner(theirs, ours).unwrap_err().kind(), io::ErrorKind::NotConnected);
        }

        #[test]
        fn a_translated_address_has_an_unknown_owner() {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let ours = listener.local_addr().unwrap();
            let client = TcpStream::connect(ours).unwrap();

            let translated = SocketAddr::from(([127, 0, 0, 2], client.local_addr().unwrap().port()));
            assert_eq!(owner(translated, ours).unwrap_err().kind(), io::ErrorKind::NotFound);
        }
    }
}
