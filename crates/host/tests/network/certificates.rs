//! Nodes with certificates of one authority trust each other. If something is wrong, both sides say what.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use althing_host::network::simulated::Wires;
use althing_host::network::{Config, Error, MAX_MESSAGE, Network, Tls};
use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use time::OffsetDateTime;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::Message::{self, Bytes, Number};
use super::{Node, loopback, next_message, node, reach};
use crate::support::{Log, ignore_stalls};

const DAY: i64 = 24 * 60 * 60;

/// Signs certificates, and keeps them in a folder of its own.
struct Authority {
    folder: PathBuf,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn new() -> Self {
        static AUTHORITIES: AtomicU32 = AtomicU32::new(0);
        let _ = aws_lc_rs::default_provider().install_default(); // Another test may have done so.
        let number = AUTHORITIES.fetch_add(1, Ordering::Relaxed);
        let folder =
            std::env::temp_dir().join(format!("althing-certificates-{}-{number}", std::process::id()));
        fs::create_dir_all(&folder).expect("the folder can be created");
        let key = KeyPair::generate().expect("there is randomness");
        let mut params = CertificateParams::new([]).expect("no name is wrong");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        fs::write(folder.join("ca.pem"), params.self_signed(&key).expect("it can be signed").pem())
            .expect("it can be written");
        Self { folder, issuer: Issuer::new(params, key) }
    }

    /// A certificate for this node that is valid for so many seconds.
    fn sign(&self, id: u8, seconds: i64) -> Tls {
        self.sign_with(id, seconds, |_| ())
    }

    fn sign_with(&self, id: u8, seconds: i64, change: impl FnOnce(&mut CertificateParams)) -> Tls {
        let key = KeyPair::generate().expect("there is randomness");
        let mut params = CertificateParams::new([Tls::name(node(id))]).expect("the name is right");
        params.not_before = OffsetDateTime::now_utc() - time::Duration::days(2);
        params.not_after = OffsetDateTime::now_utc() + time::Duration::seconds(seconds);
        change(&mut params);
        let file = |name: &str| self.folder.join(format!("node-{id}.{name}"));
        let tls = Tls { authority: self.folder.join("ca.pem"), certificate: file("pem"), key: file("key") };
        fs::write(&tls.certificate, params.signed_by(&key, &self.issuer).expect("it can be signed").pem())
            .expect("it can be written");
        fs::write(&tls.key, key.serialize_pem()).expect("it can be written");
        tls
    }
}

impl Drop for Authority {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}

async fn start(id: u8, tls: Option<Tls>) -> Node {
    try_start(id, tls).await.expect("the certificate is good")
}

async fn try_start(id: u8, tls: Option<Tls>) -> Result<Node, Error> {
    Network::start(Config { tls, ..Config::new("test", node(id), loopback()) }).await
}

/// Nodes 0 and 1, which try to reach each other.
async fn pair(tls_0: Option<Tls>, tls_1: Option<Tls>) -> (Node, Node) {
    let (a, b) = (start(0, tls_0).await, start(1, tls_1).await);
    a.0.connect(node(1), &b.0.address().to_string());
    b.0.connect(node(0), &a.0.address().to_string());
    (a, b)
}

#[tokio::test]
async fn nodes_with_certificates_exchange_messages() {
    ignore_stalls();
    let authority = Authority::new();
    let tls = |id| Some(authority.sign(id, DAY));
    let ((a, mut inbox_a), (b, mut inbox_b)) = pair(tls(0), tls(1)).await;
    reach(&a, 1, &mut inbox_b, 0).await;
    reach(&b, 0, &mut inbox_a, 0).await;
    let large = Bytes(Vec::from_iter(0..=u8::MAX).repeat(MAX_MESSAGE / 256)[..MAX_MESSAGE - 10].to_vec());
    b.send(node(0), &large).unwrap();
    while next_message(&mut inbox_a).await != large {}
    a.send(node(1), &Number(1_000_000)).unwrap();
    a.shutdown().await;
    while next_message(&mut inbox_b).await != Number(1_000_000) {}
}

/// TLS may hold back the end of what is written, until it is told that nothing follows.
#[tokio::test(start_paused = true)]
async fn the_end_of_a_message_does_not_wait_for_the_next_beat() {
    let (authority, wires) = (Authority::new(), Wires::new(1));
    let start = async |id: u8| {
        let address = SocketAddr::from(([127, 0, 0, id + 1], 7100));
        let config = Config { tls: Some(authority.sign(id, DAY)), ..Config::new("test", node(id), address) };
        Network::start_with(wires.machine(address.ip()), config).await.unwrap()
    };
    let ((a, _inbox_a), (b, mut inbox_b)) = (start(0).await, start(1).await);
    b.connect(node(0), &a.address().to_string());
    a.connect(node(1), &b.address().to_string());
    reach(&a, 1, &mut inbox_b, 0).await;
    let started = Instant::now();
    for round in 0..10 {
        let message = Bytes(vec![round; 100_000 + 10_000 * usize::from(round)]);
        a.send(node(1), &message).unwrap();
        while next_message(&mut inbox_b).await != message {}
    }
    assert!(started.elapsed() < Duration::from_millis(400), "{:?}", started.elapsed());
}

#[tokio::test]
async fn certificates_of_another_authority_are_refused() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let (ours, theirs) = (Authority::new(), Authority::new());
    let _pair = pair(Some(ours.sign(0, DAY)), Some(theirs.sign(1, DAY))).await;
    for id in [0, 1] {
        log.expect(id, "not connected: the peer's certificate was signed by another authority").await;
        log.expect(
            id,
            "127.0.0.1: the peer says that this node's certificate was signed by another authority",
        )
        .await;
    }
}

/// While nodes get their new certificates one after the other, they trust both authorities.
#[tokio::test]
async fn one_authority_can_replace_another() {
    ignore_stalls();
    let (old, new) = (Authority::new(), Authority::new());
    let both = old.folder.join("both.pem");
    let read = |authority: &Authority| fs::read_to_string(authority.folder.join("ca.pem")).unwrap();
    fs::write(&both, read(&old) + &read(&new)).unwrap();
    let tls = |authority: &Authority, id| Some(Tls { authority: both.clone(), ..authority.sign(id, DAY) });
    let ((a, mut inbox_a), (b, mut inbox_b)) = pair(tls(&old, 0), tls(&new, 1)).await;
    reach(&a, 1, &mut inbox_b, 0).await;
    reach(&b, 0, &mut inbox_a, 0).await;
}

#[tokio::test]
async fn certificates_that_have_expired_are_refused() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let authority = Authority::new();
    let (a, _inbox_a) = start(0, Some(authority.sign(0, DAY))).await;
    // The certificate is valid until this second ends, which may happen before the node has read it.
    let (b, _inbox_b) = loop {
        match try_start(1, Some(authority.sign(1, 0))).await {
            Err(Error::Certificate { problem, .. }) if problem.ends_with("has expired") => {}
            started => break started.unwrap(),
        }
    };
    let second = OffsetDateTime::now_utc().unix_timestamp();
    while OffsetDateTime::now_utc().unix_timestamp() <= second {
        sleep(Duration::from_millis(10)).await;
    }
    a.connect(node(1), &b.address().to_string());
    b.connect(node(0), &a.address().to_string());
    log.expect(0, "not connected: the peer's certificate has expired").await;
    log.expect(0, "127.0.0.1: the peer's certificate has expired").await;
    for line in ["not connected", "127.0.0.1"] {
        let problem = "the peer says that this node's certificate has expired, or is not valid yet";
        log.expect(1, &format!("{line}: {problem}")).await;
    }
}

#[tokio::test]
async fn a_node_notices_that_it_has_reached_another_one() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let authority = Authority::new();
    let (a, _inbox_a) = start(0, Some(authority.sign(0, DAY))).await;
    let (c, _inbox_c) = start(2, Some(authority.sign(2, DAY))).await;
    a.connect(node(1), &c.address().to_string());
    log.expect(0, "not connected: the peer's certificate belongs to node-2, not to node-1").await;
    let problem = "belongs to another node than it wanted to reach";
    log.expect(2, &format!("127.0.0.1: the peer says that this node's certificate {problem}")).await;
}

#[tokio::test]
async fn either_all_nodes_have_certificates_or_none() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let authority = Authority::new();
    let _pair = pair(Some(authority.sign(0, DAY)), None).await;
    for line in ["not connected", "127.0.0.1"] {
        log.expect(0, &format!("{line}: this node uses TLS, but the peer does not")).await;
        log.expect(1, &format!("{line}: the peer uses TLS, but this node does not")).await;
    }
}

#[tokio::test]
async fn a_stranger_needs_a_certificate() {
    ignore_stalls();
    let (log, _guard) = Log::start();
    let authority = Authority::new();
    let tls = authority.sign(0, DAY);
    let mut authorities = RootCertStore::empty();
    authorities.add(CertificateDer::from_pem_file(&tls.authority).unwrap()).unwrap();
    let (a, _inbox) = start(0, Some(tls)).await;
    let client = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let client = client.with_safe_default_protocol_versions().unwrap().with_root_certificates(authorities);
    let client = client.with_no_client_auth();
    let stream = TcpStream::connect(a.address()).await.unwrap();
    let connected =
        TlsConnector::from(Arc::new(client)).connect(Tls::name(node(0)).try_into().unwrap(), stream).await;
    assert!(connected.unwrap().read_u8().await.is_err());
    log.expect(0, "127.0.0.1: the peer has no certificate").await;
}

#[tokio::test]
async fn a_certificate_that_peers_would_refuse_is_an_error_at_once() {
    async fn refused(tls: Tls) -> (PathBuf, String) {
        match try_start(1, Some(tls)).await {
            Err(Error::Certificate { file, problem }) => (file, problem),
            other => panic!("{other:?}"),
        }
    }
    let (ours, theirs) = (Authority::new(), Authority::new());
    let (good, foreign, other) = (ours.sign(1, DAY), theirs.sign(1, DAY), ours.sign(2, DAY));
    let with = |certificate: &Path, key: &Path| Tls {
        certificate: certificate.into(),
        key: key.into(),
        ..good.clone()
    };
    let missing = ours.folder.join("missing");
    for (tls, file, problem) in [
        (
            with(&other.certificate, &other.key),
            &other.certificate,
            "this certificate belongs to node-2, not to node-1",
        ),
        (
            with(&foreign.certificate, &foreign.key),
            &foreign.certificate,
            "this certificate was signed by another authority",
        ),
        (with(&good.certificate, &other.key), &other.key, "this key does not belong to the certificate"),
        (with(&good.key, &good.key), &good.key, "this file has no certificate or key in the PEM format"),
        (with(&missing, &good.key), &missing, &std::fs::read(&missing).unwrap_err().to_string()),
    ] {
        assert_eq!(refused(tls).await, (file.clone(), problem.to_string()));
    }
    let expired = ours.sign(1, -DAY);
    assert_eq!(
        refused(expired.clone()).await,
        (expired.certificate, "this certificate has expired".to_string())
    );
}

#[tokio::test]
async fn the_end_of_a_certificate_is_announced_in_its_last_30_days_or_its_last_third() {
    let authority = Authority::new();
    for (days_used, seconds_left, warning) in [
        (300, 31 * DAY, None),
        (300, 29 * DAY + 60, Some("expires in 29 days")),
        (1, DAY, None),
        (5, DAY - 60, Some("expires within 24 hours")),
    ] {
        let (log, _guard) = Log::start();
        let begin = OffsetDateTime::now_utc() - time::Duration::days(days_used);
        let (network, _) =
            start(0, Some(authority.sign_with(0, seconds_left, |params| params.not_before = begin))).await;
        network.shutdown().await;
        let text = log.text();
        assert!(
            warning.map_or(!text.contains("expire"), |warning| text.contains(warning)),
            "{warning:?}: {text}"
        );
    }
}

#[cfg(all(feature = "election", feature = "jobs"))]
#[tokio::test]
async fn a_certificate_without_client_auth_is_refused_only_where_it_can_never_work() {
    use althing_host::election::Election;
    use althing_host::jobs::Manager;
    use althing_host::{Setup, Timing};

    let authority = Authority::new();
    let setup = |name: &str| {
        let mut setup = Setup::new("test", 0, authority.folder.join(name));
        let usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        setup.tls = Some(authority.sign_with(0, 9 * DAY, |params| params.extended_key_usages = usages));
        setup
    };
    let refusal =
        Election::join(setup("pair"), ["127.0.0.1:0", "127.0.0.1:1"], Timing::default()).await.err();
    assert!(
        refusal.as_ref().is_some_and(|error| error.to_string().contains("needs `clientAuth`")),
        "{refusal:?}"
    );
    Election::join(setup("alone"), ["127.0.0.1:0"], Timing::default()).await.expect("it calls nobody");
    Manager::<u8, u8>::start(setup("manager"), "127.0.0.1:0", Timing::default())
        .await
        .expect("it calls nobody");
}

#[tokio::test]
async fn a_node_with_certificates_may_listen_everywhere() {
    let authority = Authority::new();
    let config = Config::new("test", node(0), "0.0.0.0:0".parse().unwrap());
    let config = Config { tls: Some(authority.sign(0, DAY)), ..config };
    Network::<Message>::start(config).await.unwrap();
}

/// The recipe runs as a doctest, because it needs a process in which nobody has installed a provider.
#[test]
fn the_manual_shows_the_tested_recipe() {
    let manual = include_str!("../../../../docs/library/tls.md");
    let doctest = include_str!("../../src/certificates.md");
    let blocks: Vec<_> = manual.split("```").filter_map(|block| block.strip_prefix("rust,ignore")).collect();
    assert_eq!(blocks.len(), 3);
    for block in blocks {
        assert!(doctest.contains(block), "the doctest lacks:{block}");
        // A doctest can use all dependencies of the host, but the reader's crate cannot.
        assert!(["althing::", "rustls", "operator"].iter().all(|name| !block.contains(name)), "{block}");
    }
}
