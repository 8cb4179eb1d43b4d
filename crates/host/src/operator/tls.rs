//! TLS 1.3 between a server and its clients. Only the server has a certificate.

use std::path::Path;
use std::sync::Arc;

use althing::NodeId;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::network::tls::{read_certificates, read_key, unusable};
use crate::network::{Error, Tls};

/// The files with which a server talks to its peers, in the folder that `certificates` has made. Also chooses the
/// cryptography, unless the program has done that.
pub fn for_peers(folder: &Path, id: NodeId) -> Tls {
    let _ = default_provider().install_default(); // It may have happened before.
    Tls::in_folder(folder, id)
}

/// How a server receives clients. `certificate` may be from any authority, and is followed by the rest of its chain.
///
/// # Errors
/// If a file cannot be read, or the key belongs to another certificate.
pub fn acceptor(certificate: &Path, key: &Path) -> Result<TlsAcceptor, Error> {
    let (chain, secret) = (read_certificates(certificate)?, read_key(key)?);
    let config =
        ServerConfig::builder_with_provider(Arc::new(default_provider())).with_protocol_versions(&[&TLS13]);
    let config = config.and_then(|config| config.with_no_client_auth().with_single_cert(chain, secret));
    Ok(Arc::new(config.map_err(|error| unusable(key, error))?).into())
}

/// How a client connects. It trusts the authorities in this file, or else those of the system.
///
/// # Errors
/// If there is no usable authority.
pub fn connector(authorities: Option<&Path>) -> Result<TlsConnector, Error> {
    let (mut roots, name) =
        (RootCertStore::empty(), authorities.unwrap_or(Path::new("the system's trust store")));
    match authorities {
        Some(file) => {
            let mut certificates = read_certificates(file)?.into_iter();
            certificates.try_for_each(|it| roots.add(it)).map_err(|error| unusable(file, error))?;
        }
        None => drop(roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs)),
    }
    if roots.is_empty() {
        return Err(unusable(name, rustls::Error::General("it has no authority".into())));
    }
    let config =
        ClientConfig::builder_with_provider(Arc::new(default_provider())).with_protocol_versions(&[&TLS13]);
    let config = config.map_err(|error| unusable(name, error))?;
    Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()).into())
}
