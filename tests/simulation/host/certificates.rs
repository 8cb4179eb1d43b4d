//! Certificates of a fixed length, so that a handshake takes the same time in each run.

use std::fs;

use althing::NodeSet;
use althing_host::network::Tls;
use anyhow::Result;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, PKCS_ED25519};
use tempfile::TempDir;

/// More ids than a run can use up.
const IDS: u8 = 20;

pub(crate) fn create() -> Result<TempDir> {
    // An earlier run may have done this.
    let _ = tokio_rustls::rustls::crypto::aws_lc_rs::default_provider().install_default();
    let folder = tempfile::tempdir()?;
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate_for(&PKCS_ED25519)?)?;
    fs::write(folder.path().join(Tls::AUTHORITY), authority.pem())?;
    for node in NodeSet::first(IDS) {
        let files = Tls::in_folder(folder.path(), node);
        let key = KeyPair::generate_for(&PKCS_ED25519)?;
        let mut certificate = CertificateParams::new([Tls::name(node)])?;
        certificate.serial_number = Some(1.into());
        fs::write(files.certificate, certificate.signed_by(&key, &authority)?.pem())?;
        fs::write(files.key, key.serialize_pem())?;
    }
    Ok(folder)
}
