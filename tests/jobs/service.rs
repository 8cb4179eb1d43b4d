//! The machine that elected managers replicate.

use std::iter::successors;
use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::jobs::service::{Answer, Config, Disk, JobService, Request, Ticket, Timer};
use althing::contract_net::jobs::session::{self, Order, Reply};
use althing::contract_net::jobs::{self, ManagerConfig, ManagerInput, Message};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox};
use proptest::collection::vec;
use proptest::prelude::*;

const LOAD: Timer = Timer::Manager(jobs::Timer::Load);

/// A service, with the disk that its writes add up to.
struct Server {
    service: JobService,
    disk: Disk,
    ops: Vec<Op<JobService>>,
    tickets: u64,
}

impl Server {
    fn start(disk: Disk, new_queue: u64, slice: usize) -> Self {
        let config = Config::new(ManagerConfig::new(NodeId::outside(0), Timing::default()), new_queue);
        let mut out = Outbox::new();
        let service = JobService::restart(config.with_slice(slice), disk.clone(), &mut out);
        let mut server = Self { tickets: service.epoch().number << 32, service, disk, ops: Vec::new() };
        server.perform(out);
        server
    }

    fn new() -> Self {
        Self::start(Disk::default(), 7, usize::MAX)
    }

    fn step(&mut self, event: Event<JobService>) {
        let mut out = Outbox::new();
        self.service.step(event, &mut out);
        self.perform(out);
    }

    fn perform(&mut self, mut out: Outbox<JobService>) {
        self.ops = out.drain().collect();
        for op in &self.ops {
            if let Op::Write(write) = op {
                self.disk.apply(write);
            }
        }
    }

    fn ask(&mut self, request: Request) -> Answer {
        self.step(Event::Input((1, request)));
        let Some(Op::Output((1, answer))) = self.ops.pop() else {
            panic!("the answer comes last: {:?}", self.ops)
        };
        answer
    }

    /// A request with a new ticket in this slot.
    fn request(&mut self, slot: u16, input: ManagerInput) -> Request {
        self.tickets += 1;
        let ticket = Ticket::new(NodeId::outside(0), slot, 1, self.tickets);
        Request::Change { epoch: self.service.epoch().number, ticket, input }
    }

    fn change(&mut self, input: ManagerInput) -> Answer {
        let request = self.request(0, input);
        self.ask(request)
    }

    fn task(&self) -> Option<&str> {
        self.service.manager().job("key").map(|job| &*job.task)
    }

    /// Lets a contractor join, and returns the tasks that it is offered.
    fn offers(&mut self) -> Vec<String> {
        let from = NodeId::outside(200);
        let send = |server: &mut Self, message| {
            server.step(Event::Message { from, message: Message::Session(message) })
        };
        send(self, session::Message::Join { number: 1, capacity: NonZeroU32::MIN });
        let Some(&session::Message::Welcome { link, .. }) = self.sent().next() else { return Vec::new() };
        send(self, session::Message::Replies { link, position: 0, replies: vec![Reply::Capacity(1, 0)] });

        let Some(session::Message::Orders { orders, .. }) = self.sent().next() else { return Vec::new() };
        let offers = orders
            .iter()
            .filter_map(|order| if let Order::Offer(_, task) = order { Some(task) } else { None });
        offers.map(ToString::to_string).collect()
    }

    fn sent(&self) -> impl Iterator<Item = &session::Message> {
        self.ops.iter().filter_map(|op| match op {
            Op::Send { message: Message::Session(message), .. } => Some(message),
            _ => None,
        })
    }
}

fn submit(task: &str) -> ManagerInput {
    ManagerInput::Submit("key".into(), task.into())
}

fn remove() -> ManagerInput {
    ManagerInput::Remove("key".into())
}

#[test]
fn a_repeated_removal_does_not_hit_a_later_job_even_after_a_failover() {
    let mut first = Server::new();
    first.change(submit("old"));
    let removal = first.request(1, remove());
    assert_eq!(first.ask(removal.clone()), Answer::Changed);
    first.change(submit("new"));

    let mut second = Server::start(first.disk.clone(), 8, usize::MAX);
    for server in [&mut first, &mut second] {
        assert_eq!(server.ask(removal.clone()), Answer::Changed);
        assert_eq!(server.task(), Some("new"));
    }
}

#[test]
fn a_repeated_submission_does_not_bring_a_removed_job_back() {
    let mut server = Server::new();
    let submission = server.request(1, submit("old"));
    server.ask(submission.clone());
    server.change(remove());

    assert_eq!(server.ask(submission), Answer::Changed);
    assert_eq!(server.task(), None);
}

#[test]
fn a_request_without_an_effect_has_none_when_it_is_repeated() {
    let mut server = Server::new();
    let removal = server.request(1, remove());
    assert_eq!(server.ask(removal.clone()), Answer::Unchanged(None));
    server.change(submit("new"));

    assert_eq!(server.ask(removal), Answer::Void(server.service.epoch()));
    assert_eq!(server.task(), Some("new"));
}

#[test]
fn a_request_for_an_earlier_leader_has_no_effect() {
    let mut first = Server::new();
    let removal = first.request(1, remove());
    let mut second = Server::start(first.disk, 8, usize::MAX);
    second.change(submit("new"));

    assert_eq!(second.ask(removal), Answer::Void(second.service.epoch()));
    assert_eq!(second.task(), Some("new"));
    assert_eq!(second.service.epoch().queue, 7);
}

#[test]
fn a_restored_queue_waits_for_old_leases_and_then_has_a_new_id() {
    let mut old = Server::new();
    old.change(submit("task"));
    let mut restored = Server::start(old.disk.restored(), 8, usize::MAX);
    let wait = Timer::Restored(Timing::default());
    assert!(restored.ops.contains(&Op::Arm(wait)));
    assert_eq!(wait.duration(), Timing::default().wait());
    assert!(restored.offers().is_empty());

    // A failover during the wait begins it again.
    let mut next = Server::start(restored.disk, 9, usize::MAX);
    assert!(next.offers().is_empty());
    next.step(Event::Timer(wait));
    assert!(matches!(next.ops.last(), Some(Op::Output((_, Answer::Serving(epoch)))) if epoch.queue == 9));
    assert_eq!(next.offers(), ["task"]);
}

#[test]
fn a_relayed_message_has_the_effects_of_the_message_even_while_a_restored_queue_waits() {
    let mut old = Server::new();
    old.change(submit("task"));
    let from = NodeId::outside(200);
    let message = Message::Session(session::Message::Join { number: 1, capacity: NonZeroU32::MIN });

    for (disk, is_welcome) in [(old.disk.clone(), true), (old.disk.restored(), false)] {
        let mut direct = Server::start(disk.clone(), 8, usize::MAX);
        direct.step(Event::Message { from, message: message.clone() });
        let mut relayed = Server::start(disk, 8, usize::MAX);
        relayed.step(Event::Input((1, Request::Relay(from, message.clone()))));

        assert_eq!(relayed.ops, direct.ops);
        assert_eq!(relayed.service, direct.service);
        assert_eq!(relayed.sent().next().is_some(), is_welcome);
    }
}

#[test]
fn keys_come_in_pages() {
    let mut server = Server::new();
    let keys: Vec<_> = (0..200).map(|number| format!("{number:01000}")).collect();
    for key in &keys {
        server.change(ManagerInput::Submit(key.as_str().into(), "".into()));
    }

    let mut listed = Vec::new();
    while let Answer::Keys(page) = server.ask(Request::Keys(listed.last().cloned()))
        && !page.is_empty()
    {
        assert!(page.len() < 100);
        listed.extend(page);
    }
    assert!(listed.iter().map(|key| &**key).eq(&keys));
}

#[test]
fn the_parts_of_a_disk_add_up() {
    for (jobs, expected_parts) in [(0, 1), (1, 1), (7, 3)] {
        let mut server = Server::new();
        server.step(Event::Input((0, Request::Notify(ManagerInput::Enrol))));
        for job in 0..jobs {
            let task = "x".repeat(100_000).into();
            server.change(ManagerInput::SubmitWithLimit(job.to_string().into(), task, NonZeroU32::MAX));
        }
        server.offers();

        let disk = server.disk;
        let parts: Vec<_> = successors(disk.part_after(None), |part| disk.part_after(Some(part))).collect();
        assert_eq!(parts.len(), expected_parts);
        let mut sum = Disk::default();
        for part in parts {
            sum.add_part(
                postcard::from_bytes(&postcard::to_vec(&part).expect("it encodes")).expect("it decodes"),
            );
        }
        assert!(sum == disk);
        assert!(sum == server.service.durable());
    }
}

proptest! {
    /// Each change submits or removes one of twelve keys. After the failover, a slice may be loaded before each change.
    #[test]
    fn a_backlog_in_slices_has_the_same_jobs_in_the_same_order(
        before in vec((0..12_u8, any::<bool>()), 0..30),
        after in vec((0..12_u8, any::<bool>(), any::<bool>()), 0..10),
        slice in 1..4_usize,
    ) {
        let input = |key: u8, submits| {
            let key = std::sync::Arc::<str>::from(key.to_string());
            if submits { ManagerInput::Submit(key.clone(), key) } else { ManagerInput::Remove(key) }
        };
        let mut first = Server::new();
        for (key, submits) in before {
            first.change(input(key, submits));
        }

        let mut whole = Server::start(first.disk.clone(), 8, usize::MAX);
        let mut sliced = Server::start(first.disk, 8, slice);
        let mut is_loading = sliced.ops.contains(&Op::Arm(LOAD));
        prop_assert_eq!(is_loading, whole.service.manager().counts().waiting > slice);

        let mut load = |server: &mut Server| {
            if is_loading {
                server.step(Event::Timer(LOAD));
                is_loading = server.ops.contains(&Op::Arm(LOAD));
            }
            is_loading
        };
        for (key, submits, loads) in after {
            if loads {
                load(&mut sliced);
            }
            prop_assert_eq!(sliced.change(input(key, submits)), whole.change(input(key, submits)));
            prop_assert_eq!(sliced.ask(Request::Counts), whole.ask(Request::Counts));
        }
        while load(&mut sliced) {}
        prop_assert_eq!(sliced.offers(), whole.offers());
    }
}
