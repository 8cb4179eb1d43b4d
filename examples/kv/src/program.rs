//! This program, as the host's flags and commands know it.

use althing::replicated::{Replicated, Rules};
use althing_host::node::Node;
use althing_host::operator::{Operator, Program};

use crate::store::Store;

pub(crate) struct Kv;

impl Program for Kv {
    const NAME: &str = "kv";
    const VERSION: &str = crate::RELEASE;
    const DATA: &str = "kv-data";
}

/// A request without commands changes nothing, but needs a leader with a majority, too.
pub(crate) fn operator<R: Rules>(server: &Node<Replicated<Store, R>>) -> Operator<Replicated<Store, R>> {
    Operator::new::<Kv>(server.clone(), Vec::new())
}
