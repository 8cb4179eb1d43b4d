//! The full name of a cluster, which includes its initial members.

use althing::NodeSet;

/// In a cluster's full name, its founders follow this.
#[cfg_attr(not(feature = "operator"), expect(unreachable_pub))]
pub const FOUNDERS: &str = " on servers ";

/// The numbers of these servers, such as `0,1,2`.
#[cfg_attr(not(feature = "operator"), expect(unreachable_pub))]
pub fn numbers(servers: NodeSet) -> String {
    servers.iter().map(|id| id.get().to_string()).collect::<Vec<_>>().join(",")
}

/// Servers of clusters that began with other members must not meet, nor use each other's data: they could lose writes.
pub(crate) fn full_name(cluster: &str, founders: NodeSet) -> String {
    format!("{cluster}{FOUNDERS}{}", numbers(founders))
}
