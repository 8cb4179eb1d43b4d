//! How much processor time processes have used, from `/proc`.

use std::time::Duration;

use anyhow::{Context, Result};
use procfs_core::FromRead;
use procfs_core::process::Stat;

/// Linux counts in hundredths of a second here, on every machine.
const TICK: Duration = Duration::from_millis(10);

pub(crate) struct ProcessorTimes {
    pub(crate) servers: Duration,
    pub(crate) client: Duration,
}

/// The processor time of these servers, and of this process.
pub(crate) fn read(servers: &[u32]) -> Result<ProcessorTimes> {
    let servers = servers.iter().map(|pid| read_one(&pid.to_string())).sum::<Result<_>>()?;
    Ok(ProcessorTimes { servers, client: read_one("self")? })
}

fn read_one(process: &str) -> Result<Duration> {
    let path = format!("/proc/{process}/stat");
    let stat = Stat::from_file(&path).with_context(|| format!("cannot read {path}"))?;
    Ok(TICK * u32::try_from(stat.utime + stat.stime)?)
}
