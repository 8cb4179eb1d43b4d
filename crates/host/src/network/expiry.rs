//! Warns before a node's certificate expires.

use std::future::pending;
use std::path::PathBuf;
use std::time::Duration;

use tokio::time::sleep;
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::{self, CertificateError};

use crate::log;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// The warnings begin this long before the end, or after two thirds of a shorter life.
const NOTICE: Duration = Duration::from_secs(30 * DAY.as_secs());
const WARNINGS: u32 = 30;

/// When a certificate is valid, as times since 1970.
pub(super) struct Validity {
    file: PathBuf,
    begin: Duration,
    end: Duration,
}

impl Validity {
    /// rustls names these times only when it refuses a certificate, so this verifies it far too early and far too late.
    pub(super) fn of(file: PathBuf, verify: impl Fn(UnixTime) -> Result<(), rustls::Error>) -> Option<Self> {
        let limit = |time| match verify(UnixTime::since_unix_epoch(time)) {
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidYetContext { not_before: limit, .. }
                | CertificateError::ExpiredContext { not_after: limit, .. },
            )) => Some(Duration::from_secs(limit.as_secs())),
            _ => None,
        };
        Some(Self { file, begin: limit(Duration::ZERO).unwrap_or_default(), end: limit(Duration::MAX)? })
    }
}

/// Logs a warning again and again once the end is near. It never returns.
pub(super) async fn warn_of_expiry<T>(validity: Option<&Validity>) -> T {
    let Some(Validity { file, begin, end }) = validity else { return pending().await };
    let notice = NOTICE.min(end.saturating_sub(*begin) / 3);
    loop {
        let left = end.saturating_sub(Duration::from_secs(UnixTime::now().as_secs()));
        if left <= notice {
            let when = match left.as_secs() / 3_600 {
                _ if left.is_zero() => "has expired".into(),
                0 => "expires within an hour".into(),
                hours @ ..48 => format!("expires within {} hours", hours + 1),
                hours => format!("expires in {} days", hours / 24),
            };
            log::warn!(
                "the certificate {} {when}. Peers refuse an expired one, so renew it and restart this process",
                file.display()
            );
        }
        sleep((notice / WARNINGS).max(Duration::from_secs(60))).await;
    }
}
