//! The prologue of the bound `gap`, which skips most of the long run that leads to a stored gap.

use althing::contract_net::participant::Input;
use althing::contract_net::{Epoch, Round, TaskId, contractor};
use althing::machine::{Event, Machine};
use althing::node::NodeId;

use althing_check::bounds::BoundsError;

use super::{Bids, Bounds, MANAGER, MAX_TASKS, RESULT, contractors, node};

const DONE: TaskId = TaskId::new(2);
/// The search ends this task, so that a gap can overtake the acknowledgement of its result.
const BEGUN: TaskId = TaskId::new(3);

/// These bounds with the prologue, and with three tasks that can run at once and be forgotten.
pub(super) const fn with_needed_bounds(bounds: Bounds) -> Bounds {
    Bounds {
        gap: true,
        forgets: true,
        tasks: MAX_TASKS,
        capacity: MAX_TASKS as u8,
        created: true,
        chain: false,
        last_waits: false,
        touches: false,
        new_ledger: false,
        ..bounds
    }
}

/// The inputs in `begin`, and then the contractors' bids and results. Nobody bids for the first task.
pub(super) fn prologue<M: Machine<Input = Input>>(
    bounds: &Bounds,
    begin: impl Iterator<Item = Input>,
) -> Result<Vec<(NodeId, Event<M>)>, BoundsError> {
    if *bounds != with_needed_bounds(*bounds) {
        return Err(BoundsError::Contradiction(
            "gap needs forgets=1,tasks=3,capacity=3,created=1,chain=0,last_waits=0,touches=0,new_ledger=0",
        ));
    }

    let bids = |task| {
        contractors(bounds).map(move |bidder| {
            let bid = Bids::new(bounds).of(bidder, 1);
            (bidder, contractor::Input::Bid { task, round: Round::new(1), bid }.into())
        })
    };
    // The losers refuse this input.
    let finished = contractor::Input::Finished { task: DONE, epoch: Epoch::new(1), result: RESULT };
    let results = contractors(bounds).map(|worker| (worker, finished.into()));

    let inputs =
        begin.map(|input| (node(MANAGER), input)).chain(bids(DONE)).chain(results).chain(bids(BEGUN));
    Ok(inputs.map(|(receiver, input)| (receiver, Event::Input(input))).collect())
}
