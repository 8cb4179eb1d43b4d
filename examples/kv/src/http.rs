//! What monitoring asks over HTTP: metrics, and whether the server is healthy.

use std::io;
use std::net::SocketAddr;

use althing::replicated::Rules;
use althing_host::monitoring::Measured;
use althing_host::operator::http::monitoring;
use tokio::net::{TcpListener, TcpStream};

use crate::accept::next_connection;
use crate::connection::Server;
use crate::program::operator;

/// Answers for ever.
pub async fn serve<R: Rules>(listener: TcpListener, server: Server<R>, measured: Measured) -> io::Result<()> {
    axum::serve(ReservingListener(listener), monitoring(operator(&server), measured)).await
}

/// Reserves file descriptors for the journal, however many clients connect.
struct ReservingListener(TcpListener);

impl axum::serve::Listener for ReservingListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        next_connection(&mut self.0).await
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}
