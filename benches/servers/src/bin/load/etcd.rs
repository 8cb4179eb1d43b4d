//! Writes to etcd and reads from it.

use anyhow::Result;

use crate::grpc::{Grpc, field, headers};

/// A connection to an etcd server.
pub(crate) struct Etcd {
    grpc: Grpc,
    put: Vec<u8>,
    range: Vec<u8>,
}

impl Etcd {
    pub(crate) async fn connect(server: &str) -> Result<Self> {
        let put = headers(server, "/etcdserverpb.KV/Put");
        let range = headers(server, "/etcdserverpb.KV/Range");
        Ok(Self { grpc: Grpc::connect(server).await?, put, range })
    }

    pub(crate) async fn write(&mut self, key: &str, value: &str) -> Result<()> {
        let message = [field(1, key), field(2, value)].concat();
        self.grpc.ask(&self.put, &message).await?;
        Ok(())
    }

    /// Reads the latest value, which is what etcd does if nothing else is asked for.
    pub(crate) async fn read(&mut self, key: &str) -> Result<Option<Vec<u8>>> {
        let answer = self.grpc.ask(&self.range, &field(1, key)).await?;
        // The answer ends with the value and the number of keys: field 4 is 1.
        let value = answer.strip_suffix(&[4 << 3, 1]).and_then(|answer| answer.last_chunk::<16>());
        Ok(value.map(|value| value.to_vec()))
    }
}
