//! How nodes prove who they are, and keep what they say from others.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use althing::NodeId;
use tokio_rustls::client::TlsStream as ToPeer;
use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::client::{Resumption, WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{
    self, AlertDescription, CertificateError, ClientConfig, RootCertStore, ServerConfig,
};
use tokio_rustls::server::TlsStream as FromPeer;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::Error;
use super::expiry::Validity;
use super::sockets::Stream;

const DOMAIN: &str = ".althing";

/// The certificate of a node, and what it needs to judge those of others: files in the PEM format.
///
/// A cluster has an authority of its own. It signs a certificate for each node, and nothing else. One of its DNS names is
/// the [name](Tls::name) of the node. It is used to connect and to listen, so it needs the extended key usages `clientAuth`
/// and `serverAuth`.
///
/// The files are read when the node starts. So restart it after you have renewed its certificate. It logs a warning
/// each day in the certificate's last 30 days, or in the last third of a shorter life.
///
/// The feature `certificates` brings the cryptography of `aws-lc-rs`. To use another provider, call
/// `CryptoProvider::install_default` of `rustls` before you start a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tls {
    /// The certificate of the authority. There may be several, while one replaces another.
    pub authority: PathBuf,
    /// The certificate of this node, followed by any that are between it and the authority.
    pub certificate: PathBuf,
    /// The private key of this node.
    pub key: PathBuf,
}

/// What a node uses to prove who it is, and to judge others.
pub(super) struct Identity {
    acceptor: TlsAcceptor,
    connector: TlsConnector,
    pub(super) validity: Option<Validity>,
    /// Why peers will refuse the connections that this node makes, if they will.
    pub(super) cannot_dial: Option<Error>,
}

impl Tls {
    /// The certificate of the authority, in a folder with [all files](Tls::in_folder).
    pub const AUTHORITY: &str = "ca.pem";

    /// The files `ca.pem`, `node-3.pem` and `node-3.key`, for example, in this folder.
    pub fn in_folder(folder: &Path, node: NodeId) -> Self {
        let file = |extension| folder.join(format!("node-{}.{extension}", node.get()));
        Self { authority: folder.join(Self::AUTHORITY), certificate: file("pem"), key: file("key") }
    }

    /// The DNS name in the certificate of a node, such as `node-3.althing`. No host on a network has such a name.
    pub fn name(node: NodeId) -> String {
        format!("node-{}{DOMAIN}", node.get())
    }

    /// Whether the node could start with these files.
    #[cfg(feature = "certificates")]
    pub(crate) fn check(&self, id: NodeId) -> Result<(), Error> {
        self.load(Some(id)).map(drop)
    }

    /// Reads the files. A certificate that the peers would refuse is an error. A guest has no `id`, and any name.
    pub(super) fn load(&self, id: Option<NodeId>) -> Result<Identity, Error> {
        let mut authorities = RootCertStore::empty();
        for authority in read_certificates(&self.authority)? {
            authorities.add(authority).map_err(|error| unusable(&self.authority, error))?;
        }
        let chain = read_certificates(&self.certificate)?;
        let key = read_key(&self.key)?;

        let provider = provider().ok_or(Error::NoCryptography)?;
        let authorities = Arc::new(authorities);
        let no_authority = |error| unusable(&self.authority, rustls::Error::General(format!("{error}")));
        let to_peers = WebPkiServerVerifier::builder_with_provider(authorities.clone(), provider.clone());
        let to_peers = to_peers.build().map_err(no_authority)?;
        let from_peers = WebPkiClientVerifier::builder_with_provider(authorities, provider.clone());
        let from_peers = from_peers.build().map_err(no_authority)?;
        let as_client = |time| from_peers.verify_client_cert(&chain[0], &chain[1..], time).map(drop);
        let verify = |time| match id {
            Some(id) => to_peers.verify_server_cert(&chain[0], &chain[1..], &name(id), &[], time).map(drop),
            None => as_client(time),
        };
        verify(UnixTime::now()).map_err(|error| unusable(&self.certificate, error))?;
        let cannot_dial = as_client(UnixTime::now()).err().map(|error| unusable(&self.certificate, error));
        let validity = Validity::of(self.certificate.clone(), verify);

        let build = || -> Result<_, rustls::Error> {
            let server = ServerConfig::builder_with_provider(provider.clone());
            let server = server.with_protocol_versions(&[&TLS13])?.with_client_cert_verifier(from_peers);
            let client = ClientConfig::builder_with_provider(provider);
            let client = client.with_protocol_versions(&[&TLS13])?.with_webpki_verifier(to_peers);
            let server = server.with_single_cert(chain.clone(), key.clone_key())?;
            Ok((server, client.with_client_auth_cert(chain, key)?))
        };
        let (mut server, mut client) = build().map_err(|error| unusable(&self.key, error))?;
        // Each new connection needs a certificate that is still valid.
        server.send_tls13_tickets = 0;
        client.resumption = Resumption::disabled();
        Ok(Identity {
            acceptor: Arc::new(server).into(),
            connector: Arc::new(client).into(),
            validity,
            cannot_dial,
        })
    }
}

impl Identity {
    /// Lets a peer prove that it belongs to the cluster. Which node it is, its certificate [says](names).
    pub(super) async fn accept<S: Stream>(
        &self,
        stream: S,
    ) -> io::Result<(FromPeer<S>, CertificateDer<'static>)> {
        let stream = self.acceptor.accept(stream).await?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first()).cloned();
        let certificate =
            certificate.ok_or(rustls::Error::NoCertificatesPresented).map_err(io::Error::other)?;
        Ok((stream, certificate))
    }

    /// Makes sure that this peer is on the other side.
    pub(super) async fn connect<S: Stream>(&self, to: NodeId, stream: S) -> io::Result<ToPeer<S>> {
        self.connector.connect(name(to), stream).await
    }
}

/// The program's choice comes first. The fallback is not installed, because the program may still install its own.
fn provider() -> Option<Arc<CryptoProvider>> {
    let provider = CryptoProvider::get_default().cloned();
    #[cfg(feature = "certificates")]
    let provider = provider.or_else(|| Some(rustls::crypto::aws_lc_rs::default_provider().into()));
    provider
}

fn name(node: NodeId) -> ServerName<'static> {
    ServerName::try_from(Tls::name(node)).expect("it has only letters, digits, a hyphen and a dot")
}

/// Makes sure that a certificate is that of a certain node. If not, it says whose it is.
pub(super) fn names(certificate: &CertificateDer<'_>, node: NodeId) -> Result<(), String> {
    let judged = ParsedCertificate::try_from(certificate);
    match judged.and_then(|certificate| verify_server_name(&certificate, &name(node))) {
        Ok(()) => Ok(()),
        Err(rustls::Error::InvalidCertificate(error)) => Err(problem(&error)),
        Err(error) => Err(format!("cannot be used: {error}")),
    }
}

pub(crate) fn unusable(file: &Path, error: rustls::Error) -> Error {
    let problem = match &error {
        rustls::Error::InvalidCertificate(error) => format!("this certificate {}", problem(error)),
        rustls::Error::InconsistentKeys(_) => "this key does not belong to the certificate".into(),
        error => error.to_string(),
    };
    Error::Certificate { file: file.to_path_buf(), problem }
}

pub(crate) fn read_key(file: &Path) -> Result<PrivateKeyDer<'static>, Error> {
    PrivateKeyDer::from_pem_file(file).map_err(|error| unreadable(file, error))
}

pub(crate) fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let certificates = CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    match certificates {
        Ok(certificates) if certificates.is_empty() => Err(unreadable(file, pem::Error::NoItemsFound)),
        Ok(certificates) => Ok(certificates),
        Err(error) => Err(unreadable(file, error)),
    }
}

fn unreadable(file: &Path, error: pem::Error) -> Error {
    let problem = match error {
        pem::Error::Io(error) => error.to_string(),
        pem::Error::NoItemsFound => "this file has no certificate or key in the PEM format".into(),
        error => error.to_string(),
    };
    Error::Certificate { file: file.to_path_buf(), problem }
}

/// Whether these two bytes begin a greeting or a complaint in TLS.
pub(super) fn begins_with(kind: u8, version: u8) -> bool {
    const ALERT: u8 = 21;
    const HANDSHAKE: u8 = 22;
    matches!(kind, ALERT | HANDSHAKE) && version == 3
}

/// Why a peer and this node don't trust each other, if that is why a connection has failed.
pub(super) fn reason(error: &io::Error) -> Option<String> {
    let refused = |why| format!("the peer says that this node's certificate {why}");
    Some(match error.get_ref()?.downcast_ref::<rustls::Error>()? {
        rustls::Error::InvalidCertificate(error) => format!("the peer's certificate {}", problem(error)),
        rustls::Error::NoCertificatesPresented => "the peer has no certificate".into(),
        rustls::Error::InvalidMessage(_) => "this node uses TLS, but the peer does not".into(),
        rustls::Error::AlertReceived(alert) => match alert {
            AlertDescription::CertificateExpired => refused("has expired, or is not valid yet"),
            AlertDescription::UnknownCA | AlertDescription::DecryptError => {
                refused("was signed by another authority")
            }
            AlertDescription::BadCertificate => refused("belongs to another node than it wanted to reach"),
            alert => format!("the peer refuses to use TLS with this node: {alert:?}"),
        },
        error => format!("TLS has failed: {error}"),
    })
}

/// What is wrong with a certificate, in words that follow "this certificate".
fn problem(error: &CertificateError) -> String {
    match error {
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => "has expired".into(),
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "is not valid yet: compare the clocks".into()
        }
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            "was signed by another authority".into()
        }
        CertificateError::NotValidForNameContext { expected, presented } => {
            let expected = expected.to_str();
            match presented.iter().find_map(|name| name.split('"').find_map(|name| name.strip_suffix(DOMAIN)))
            {
                Some(owner) => format!("belongs to {owner}, not to {}", expected.trim_end_matches(DOMAIN)),
                None => format!("lacks the DNS name {expected}"),
            }
        }
        CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. } => {
            "lacks an extended key usage: it needs `clientAuth` to connect, and `serverAuth` to listen".into()
        }
        error => format!("cannot be used: {error}"),
    }
}
