//! Creates the [certificates](crate::network::Tls) of a cluster: an authority, and a certificate for each node.
//!
#![cfg_attr(all(feature = "election", feature = "jobs"), doc = include_str!("certificates.md"))]

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use althing::{NodeId, NodeSet};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};
use time::{Duration, OffsetDateTime};
use tokio_rustls::rustls::pki_types::ServerName;

use crate::network::{self, Tls};
use crate::private_files::ignore_in_git;

/// How long an authority lasts, in days. The command `certificates` allows no more, but [`Certificates::days`] is not limited.
pub const AUTHORITY_DAYS: u32 = 3_650;

/// The certificates to create.
#[derive(Clone, Debug)]
pub struct Certificates {
    /// Where to put them. If this program has created an authority there, that signs them. [`Tls::in_folder`] finds them there.
    pub folder: PathBuf,
    /// The program. It is part of the authority's name.
    pub program: String,
    /// The nodes.
    pub nodes: NodeSet,
    /// Names and addresses with which clients reach these nodes, besides localhost.
    pub hosts: Vec<String>,
    /// How many days they are valid.
    pub days: u32,
}

/// Why certificates cannot be created.
#[derive(thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// There is a certificate already.
    #[error("{} exists: remove it first if you want to replace it", .0.display())]
    Exists(PathBuf),
    /// This is no name of a host.
    #[error("{0} is neither a host name nor an address")]
    Host(String),
    /// The authority cannot sign anything.
    #[error("{} has no key: it should be in {}", .certificate.display(), .key.display())]
    NoKey {
        /// The certificate of the authority.
        certificate: PathBuf,
        /// Where its key should be.
        key: PathBuf,
    },
    /// The folder's `ca.pem` does not accept what this program signs with its `ca.key`. No certificate was created.
    #[error(
        "{} would not accept the new certificate ({cause}). Use the ca.key that belongs to it, and the program that has created \
         both, or choose a new folder",
        .authority.display()
    )]
    #[non_exhaustive]
    OtherAuthority {
        /// The certificate of the authority.
        authority: PathBuf,
        /// Why a node would not start with the new certificate.
        cause: network::Error,
    },
    /// The folder or one of its files cannot be used.
    #[error("cannot use {}: {error}", .file.display())]
    File {
        /// The file or folder.
        file: PathBuf,
        /// Why not.
        error: io::Error,
    },
    /// The key of the authority is broken, or the system cannot create a new one.
    #[error("cannot create a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

/// A `main` that returns an error prints this, so it is the message.
impl std::fmt::Debug for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl Certificates {
    /// Creates the files. Only the owner can read the keys, and git ignores them.
    ///
    /// # Errors
    /// See [`Error`]. It replaces nothing that exists.
    pub fn create(&self) -> Result<(), Error> {
        for Tls { certificate, key, .. } in self.nodes.iter().map(|id| Tls::in_folder(&self.folder, id)) {
            if let Some(file) = [certificate, key].into_iter().find(|file| file.exists()) {
                return Err(Error::Exists(file));
            }
        }
        if let Some(host) = self.hosts.iter().find(|host| ServerName::try_from(host.as_str()).is_err()) {
            return Err(Error::Host(host.clone()));
        }
        fs::create_dir_all(&self.folder)
            .and_then(|()| ignore_in_git(&self.folder, &["ca.key", "node-*.key"]))
            .map_err(|error| Error::File { file: self.folder.clone(), error })?;

        let authority = self.authority()?;
        for id in self.nodes {
            self.certify(id, &authority)?;
            self.remove_unless_accepted(id)?;
        }
        Ok(())
    }

    /// The signature names the authority that this program would create. The folder may have another one, or the wrong key.
    fn remove_unless_accepted(&self, id: NodeId) -> Result<(), Error> {
        let files = Tls::in_folder(&self.folder, id);
        let Err(cause) = files.check(id) else { return Ok(()) };

        for file in [files.certificate, files.key] {
            fs::remove_file(&file).map_err(|error| Error::File { file, error })?;
        }
        Err(Error::OtherAuthority { authority: files.authority, cause })
    }

    /// Reads the authority, or creates it.
    fn authority(&self) -> Result<Issuer<'static, KeyPair>, Error> {
        let certificate = self.folder.join(Tls::AUTHORITY);
        let file = certificate.with_extension("key");
        match fs::read_to_string(&file) {
            Ok(key) => {
                let key = KeyPair::from_pem(&key)?;
                Ok(Issuer::new(self.describe_authority(&key)?, key))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                if certificate.exists() {
                    return Err(Error::NoKey { certificate, key: file });
                }
                let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
                let params = self.describe_authority(&key)?;
                write(&file, &key.serialize_pem(), 0o600)?;
                write(&certificate, &params.self_signed(&key)?.pem(), 0o644)?;
                Ok(Issuer::new(params, key))
            }
            Err(error) => Err(Error::File { file, error }),
        }
    }

    /// The name contains a part of the key, so that the authorities of two clusters have different names.
    fn describe_authority(&self, key: &KeyPair) -> Result<CertificateParams, Error> {
        let mark: Vec<u8> = key.public_key_raw().iter().rev().take(8).copied().collect();
        let mark = hex::encode(mark);
        let mut params = CertificateParams::new([])?;
        params.distinguished_name = common_name(&format!("{} authority {mark}", self.program));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        last(&mut params, AUTHORITY_DAYS);
        Ok(params)
    }

    fn certify(&self, id: NodeId, authority: &Issuer<'static, KeyPair>) -> Result<(), Error> {
        let node = Tls::name(id);
        let names = [&node, "localhost", "127.0.0.1", "::1"].map(String::from);
        let mut params = CertificateParams::new([&names[..], &self.hosts].concat())?;
        params.distinguished_name = common_name(&node);
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // Nodes use it to connect to each other, too.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        last(&mut params, self.days);
        let (key, files) =
            (KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?, Tls::in_folder(&self.folder, id));
        write(&files.key, &key.serialize_pem(), 0o600)?;
        write(&files.certificate, &params.signed_by(&key, authority)?.pem(), 0o644)
    }
}

fn common_name(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

/// Makes a certificate valid from now on. The clocks of other machines may be an hour behind.
fn last(params: &mut CertificateParams, days: u32) {
    let now = OffsetDateTime::now_utc();
    params.not_before = now - Duration::HOUR;
    params.not_after = now + Duration::days(days.into());
}

/// Writes a new file.
fn write(file: &Path, text: &str, mode: u32) -> Result<(), Error> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, mode);
    #[cfg(not(unix))]
    let _ = mode;
    let written = options.open(file).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| Error::File { file: file.to_path_buf(), error })
}
