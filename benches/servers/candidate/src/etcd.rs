//! A client of etcd's election service. The field numbers are those of its `v3election.proto` and `rpc.proto`.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::task::JoinHandle;
use tokio::time::{Instant, interval_at};

use crate::grpc::{Grpc, field, headers};

/// etcd's Go client looks this often for leases of which a third has passed, and renews them (`clientv3/lease.go`).
const RENEWAL_POLL_MILLIS: u64 = 500;

/// A lease that is kept alive, and a connection for the election.
pub(crate) struct Session {
    grpc: Grpc,
    server: String,
    lease: u64,
    renewals: JoinHandle<()>,
}

impl Session {
    pub(crate) async fn open(server: &str, seconds: u64) -> Result<Self> {
        let mut grpc = Grpc::connect(server).await?;
        let lease = fastrand::u64(1..1 << 63);
        let request = [integer(1, seconds), integer(2, lease)].concat();
        let answer = grpc.ask(&headers(server, "/etcdserverpb.Lease/LeaseGrant"), &request).await?;
        ensure!(answer.ends_with(&integer(3, seconds)), "etcd does not grant a lease of {seconds} s");
        let renewals = keep_alive(server.into(), lease, seconds);
        let renewals = tokio::spawn(async {
            let Err(error) = renewals.await;
            eprintln!("cannot renew the lease: {error}");
            std::process::exit(1);
        });
        Ok(Self { grpc, server: server.into(), lease, renewals })
    }

    /// Waits until this session leads, and returns its encoded `LeaderKey`.
    pub(crate) async fn campaign(&mut self) -> Result<Vec<u8>> {
        let request = [field(1, "bench"), integer(2, self.lease)].concat();
        let answer = self.ask("/v3electionpb.Election/Campaign", &request).await?;
        let (_header, rest) = split_field(1, &answer).context("the answer has no header")?;
        let (leader_key, _) = split_field(2, rest).context("the answer has no leader")?;
        Ok(leader_key.into())
    }

    pub(crate) async fn resign(&mut self, leader_key: &[u8]) -> Result<()> {
        self.ask("/v3electionpb.Election/Resign", &field(1, leader_key)).await.map(drop)
    }

    /// Revokes the lease, whose expiry would write to the disk during a later measurement.
    pub(crate) async fn close(mut self) -> Result<()> {
        self.renewals.abort();
        self.ask("/etcdserverpb.Lease/LeaseRevoke", &integer(1, self.lease)).await.map(drop)
    }

    async fn ask(&mut self, path: &str, request: &[u8]) -> Result<Vec<u8>> {
        self.grpc.ask(&headers(&self.server, path), request).await
    }
}

async fn keep_alive(server: String, lease: u64, seconds: u64) -> Result<!> {
    let mut grpc = Grpc::connect(&server).await?;
    let headers = headers(&server, "/etcdserverpb.Lease/LeaseKeepAlive");
    let period = Duration::from_millis((seconds * 1_000 / 3 + 1).next_multiple_of(RENEWAL_POLL_MILLIS));
    // A candidate restarts just after the server's periodic search for expired leases, and must not stay in step with it.
    let mut ticks = interval_at(Instant::now() + period.mul_f64(fastrand::f64()), period);
    loop {
        ticks.tick().await;
        let answer = grpc.ask(&headers, &integer(1, lease)).await?;
        ensure!(answer.ends_with(&integer(3, seconds)), "it has expired");
    }
}

/// A varint field of a protobuf message.
fn integer(number: u8, mut value: u64) -> Vec<u8> {
    let mut bytes = vec![number << 3];
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
    bytes
}

/// The content of the first field and the rest of the message, if that field has this number and at most 127 bytes.
fn split_field(number: u8, message: &[u8]) -> Option<(&[u8], &[u8])> {
    let [length @ ..0x80, rest @ ..] = message.strip_prefix(&[number << 3 | 2])? else { return None };
    rest.split_at_checked(usize::from(*length))
}
