//! Runs a contractor that has an id, a port and a folder.

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobContractor, Message, Timer};
use althing::contract_net::{self as net, TaskId, contractor};
use althing::{Event, NodeId, NodeSet};

use super::application::{Control, Machine};
use super::publisher::{self, Publisher};
use super::{KIND, MANAGER_ID, duration};
use crate::network::Trust;
use crate::runner::{Core, Observer, Timers};
use crate::{Error, Setup, log};

pub(super) async fn start(
    setup: Setup,
    manager: String,
    address: Option<String>,
    capacity: NonZeroU32,
) -> Result<Machine, Error> {
    let address = address.unwrap_or_else(|| "127.0.0.1:0".into());
    let node = |id: u8| NodeId::outside(id.into());
    let machine = contractor::Config::new(node(setup.id), node(MANAGER_ID), capacity).map_err(|_| {
        Error::Invalid("the id 0 is the manager's: give each contractor one from 1 to 127".into())
    })?;
    // This is only a warning, because the manager may be on this computer under another name.
    if is_local(&address) && !is_local(&manager) {
        log::warn!("a manager on another computer cannot reach {address:?}: set `Contractor::address`");
    }
    let network =
        setup.network(KIND, vec![(MANAGER_ID, manager), (setup.id, address)], Duration::ZERO).await?;
    let trust = Trust { configured: Some(NodeSet::only(node(MANAGER_ID))), is_contractor: true, voter: None };
    let (publisher, requests) = publisher::channel();
    let observer = move || Leases { publisher: publisher(), touched: Vec::new() };
    let runner = setup.start(network, trust, machine, duration, observer).await?;
    Ok(Machine { requests, control: Control::Journalled(runner) })
}

/// Whether an address is loopback or unspecified.
fn is_local(address: &str) -> bool {
    address.starts_with("localhost:")
        || address
            .parse()
            .is_ok_and(|address: SocketAddr| address.ip().is_loopback() || address.ip().is_unspecified())
}

/// Keeps each lease in step with its timer.
struct Leases {
    publisher: Publisher,
    /// The attempts whose leases the current batch may have renewed or ended.
    touched: Vec<TaskId>,
}

impl Observer<JobContractor> for Leases {
    fn handle(&mut self, event: Event<JobContractor>, core: &mut Core<JobContractor, Message>) {
        if let Event::Message { message: Message::Net(net::Message::Go { task, .. }), .. }
        | Event::Input(ContractorInput::Ended(task, _) | ContractorInput::Stopping(task, _)) = event
        {
            self.touched.push(task);
        }
        core.step(event);
    }

    fn output(&mut self, output: ContractorOutput) {
        self.publisher.output(output);
    }

    fn settled(&mut self, machine: &JobContractor, timers: &mut Timers<Timer>) {
        let deadline = |attempt| timers.deadline(machine.lease(attempt)?);
        self.touched.drain(..).for_each(|attempt| self.publisher.renew(attempt, deadline(attempt)));
        self.publisher.publish(timers, |attempt| machine.lease(attempt));
    }
}
