//! What monitoring asks over HTTP: metrics, and whether the server is healthy.

use althing::replicated::Rules;
use althing_host::monitoring::Measured;
use althing_host::operator::http::monitoring;
use tokio::net::TcpListener;

use crate::connection::Server;
use crate::program::operator;

/// Answers for ever.
pub async fn serve<R: Rules>(
    listener: TcpListener,
    server: Server<R>,
    measured: Measured,
) -> std::io::Result<()> {
    axum::serve(listener, monitoring(operator(&server), measured)).await
}
