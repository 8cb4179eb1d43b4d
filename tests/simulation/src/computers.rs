//! The addresses, wires and disks of computers, which are numbered from 0.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use fastrand::Rng;

/// The address of a computer.
pub fn address(computer: usize) -> IpAddr {
    Ipv4Addr::new(127, 0, 0, 1 + computer as u8).into()
}

/// Where the process on a computer listens.
pub fn socket(computer: usize) -> SocketAddr {
    SocketAddr::new(address(computer), 7400)
}

/// Cuts the wires between a computer and the others, in both directions.
pub fn isolate(wires: &Wires, computer: usize, others: impl IntoIterator<Item = usize>) {
    for other in others {
        wires.cut(address(computer), address(other));
        wires.cut(address(other), address(computer));
    }
}

/// Undoes [`isolate`].
pub fn mend(wires: &Wires, computer: usize, others: impl IntoIterator<Item = usize>) {
    for other in others {
        wires.mend(address(computer), address(other));
        wires.mend(address(other), address(computer));
    }
}

/// Loses some or all of what was not synced.
pub fn cut_power(disk: &Disk, mut random: Rng) {
    let loses_all = random.bool();
    disk.cut_power(|| !loses_all && random.bool());
}
