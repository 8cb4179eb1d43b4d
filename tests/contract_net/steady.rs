//! Once the host's buffers have grown, messages allocate memory only for answers that a manager stores and for
//! records that are kept until they are forgotten.

use std::num::NonZeroU32;
use std::ops::Range;

use allocation_counter::measure;
use althing::Event;
use althing::contract_net::{Bid, BidId, Message, Money, TaskId, Terms, manager};
use althing_test_support::contract_net::Net;
use althing_test_support::sized;

const KINDS: usize = 13;

fn kind(message: &Message) -> usize {
    match message {
        Message::Announce { .. } => 0,
        Message::Bid { .. } => 1,
        Message::Refuse { .. } => 2,
        Message::Award { .. } => 3,
        Message::Reject { .. } => 4,
        Message::Claim { .. } => 5,
        Message::Go { .. } => 6,
        Message::Decline { .. } => 7,
        Message::Report { .. } => 8,
        Message::ReportAck { .. } => 9,
        Message::Cancel { .. } => 10,
        Message::Floor { .. } => 11,
        Message::Gap { .. } => 12,
    }
}

/// Contractor 1 passes on every task.
fn bid(contractor: u32, task: TaskId) -> Option<Bid> {
    let cost = Money::new(10 + (task.get() + u64::from(contractor)) % 7);
    (contractor != 1).then_some(Bid { id: BidId::new(1), cost, capability_match: 1, time_estimate: 1 })
}

/// Runs these tasks from the announcement to the acknowledgement. Returns, for each kind of message, how many were
/// received and how many allocations they caused.
fn run(net: &mut Net<impl Fn(u32, TaskId) -> Option<Bid>>, tasks: Range<u64>) -> [(u64, u64); KINDS] {
    let mut costs = [(0, 0); KINDS];
    for task in tasks.map(TaskId::new) {
        net.step_manager(Event::Input(manager::Input::Create { task, terms: Terms::new(Money::new(99)) }));
        while let Some((from, to, message)) = net.in_flight.pop_front() {
            let (messages, allocations) = &mut costs[kind(&message)];
            *messages += 1;
            *allocations += measure(|| net.deliver(from, to, message)).count_total;
        }
    }
    costs
}

/// A manager allocates to note a pass in its queue. A contractor keeps a record of each task that is not
/// forgotten, so an award sometimes allocates a tree node. No timer expires in this test, so the
/// winning bids stay valid, and a contractor makes room for them once or twice. Nothing else allocates.
#[test]
fn only_answers_and_permanent_records_allocate() {
    for contractors in [5, 20, sized(30, 100)] {
        let mut net = Net::new(contractors, NonZeroU32::MIN.saturating_add(3), bid);
        run(&mut net, 0..200);
        let costs = run(&mut net, 200..1_200);
        let [announce, bid, refuse, award, reject, claim, go, _, report, acked, ..] = costs;
        assert_eq!((bid.0, refuse.0, award.0), (1_000 * (u64::from(contractors) - 1), 1_000, 1_000));
        assert_eq!((reject.1, claim.1, report.1, acked.1), (0, 0, 0, 0));
        assert!(refuse.1 <= 7 * refuse.0, "{costs:?}");
        assert!(
            announce.1 <= 2 * u64::from(contractors) + 5 && bid.1 <= 1_000 && award.1 <= 250 && go.1 == 0,
            "{costs:?}"
        );
    }
}
