//! What a simulated team is given to do, and what goes wrong meanwhile. All times are in milliseconds.

use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::{Money, Ratio, TaskId, Terms};

pub(super) const RESERVE: u64 = 100;
/// Longer than the time for bids.
pub(super) const SLOW_ANSWER: u64 = 600;

#[derive(Clone, Debug, Default)]
pub(super) struct Workload {
    /// The agent at index `i` is node `i + 1`.
    pub(super) agents: Vec<Agent>,
    /// A task's index is its number.
    pub(super) tasks: Vec<Task>,
    /// The share of the messages that are lost, and of those that arrive again within three seconds.
    pub(super) percent_lost: u32,
    /// When which node restarts. The manager is node 0.
    pub(super) restarts: Vec<(u64, u32)>,
    /// Whether the host collects bids in windows.
    pub(super) windows: bool,
    /// Whether the host forgets each task when it ends.
    pub(super) forgets: bool,
    /// How long a sync delays the manager's later messages and timers.
    pub(super) millis_to_sync: u64,
    /// All work that begins in this time fails at once.
    pub(super) service_outage: Span,
    /// Whether the first acknowledgement of a result is lost.
    pub(super) loses_first_ack: bool,
    /// When the manager starts with an empty ledger and a higher first epoch. It gets the members and the task numbers again.
    pub(super) new_ledger_at: Option<u64>,
    /// Whether all messages take equally long, so that one more message changes the time of no other.
    pub(super) has_fixed_delay: bool,
    pub(super) seed: u64,
}

/// From the first time until just before the second. The default is empty.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Span(pub(super) u64, pub(super) u64);

#[derive(Clone, Copy, Debug)]
pub(super) struct Agent {
    pub(super) skills: u64,
    pub(super) capacity: u32,
    pub(super) cost: u64,
    pub(super) millis_to_bid: u64,
    /// Whether all its work fails at once.
    pub(super) is_broken: bool,
    pub(super) dies_at: Option<u64>,
    pub(super) joins_at: u64,
    pub(super) leaves_at: Option<u64>,
    pub(super) rejoins_at: Option<u64>,
    /// When it passes on every task, as at a rate limit.
    pub(super) passes_during: [Span; 2],
    /// When each answer takes another [`SLOW_ANSWER`].
    pub(super) slow_during: Span,
    /// When it is down. It restarts afterwards.
    pub(super) down_during: Span,
}

#[derive(Clone, Debug)]
pub(super) struct Task {
    pub(super) created_at: u64,
    pub(super) millis: u64,
    pub(super) needs: u64,
    /// The agents that pass on it, with one bit for each index.
    pub(super) passers: u64,
    pub(super) touches: Vec<u8>,
    pub(super) rounds: u32,
    pub(super) cancelled_at: Option<u64>,
    /// Whether its reserve doubles with each round that nobody wants.
    pub(super) is_rising: bool,
    pub(super) is_idempotent: bool,
    /// Whether its worker crashes and restarts before it is done.
    pub(super) kills_worker: bool,
    /// Whether all work on it fails at once.
    pub(super) always_fails: bool,
    /// Whether no agent ever answers an announcement of it.
    pub(super) is_ignored: bool,
    /// The task that it depends on.
    pub(super) after: Option<u64>,
}

impl Workload {
    pub(super) fn new(agents: Vec<Agent>, tasks: Vec<Task>) -> Self {
        Self { agents, tasks, ..Self::default() }
    }

    /// Whether the agent has the skills for the task, and bids within the reserve.
    pub(super) fn would_bid(&self, agent: usize, task: usize) -> bool {
        let Task { needs, passers, .. } = self.tasks[task];
        let Agent { skills, cost, .. } = self.agents[agent];
        let passes = agent < 64 && passers >> agent & 1 == 1;
        skills & needs == needs && !passes && cost <= RESERVE
    }

    /// The agents that can be relied on to finish the task.
    pub(super) fn finishers(&self, task: usize) -> impl Iterator<Item = usize> {
        (0..self.agents.len()).filter(move |&index| {
            let agent = self.agents[index];
            self.would_bid(index, task)
                && !agent.is_broken
                && agent.dies_at.is_none()
                && (agent.leaves_at.is_none() || agent.rejoins_at.is_some())
        })
    }
}

impl Span {
    pub(super) fn contains(self, time: u64) -> bool {
        (self.0..self.1).contains(&time)
    }
}

impl Agent {
    /// A healthy agent without skills, with one slot.
    pub(super) fn at(cost: u64) -> Self {
        Self {
            skills: 0,
            capacity: 1,
            cost,
            millis_to_bid: 0,
            is_broken: false,
            dies_at: None,
            joins_at: 0,
            leaves_at: None,
            rejoins_at: None,
            passes_during: [Span::default(); 2],
            slow_during: Span::default(),
            down_during: Span::default(),
        }
    }

    /// A healthy agent that passes on every task during this time.
    pub(super) fn passing(span: Span) -> Self {
        Self { passes_during: [span, Span::default()], ..Self::at(1) }
    }
}

impl Task {
    /// A task with the default terms, which exists from the start.
    pub(super) fn of(millis: u64) -> Self {
        Self {
            created_at: 0,
            millis,
            needs: 0,
            passers: 0,
            touches: Vec::new(),
            rounds: u32::MAX,
            cancelled_at: None,
            is_rising: false,
            is_idempotent: false,
            kills_worker: false,
            always_fails: false,
            is_ignored: false,
            after: None,
        }
    }

    pub(super) fn terms(&self) -> Terms {
        let reserve = Money::new(RESERVE);
        let rounds = NonZeroU32::new(self.rounds).expect("a task has a round");
        let escalation = if self.is_rising { Ratio::new(2, 1).expect("more than one") } else { Ratio::ONE };

        Terms { idempotent: self.is_idempotent, ..Terms::new(reserve) }
            .offered(reserve, escalation, rounds)
            .after(self.after.map(TaskId::new))
            .needing(Capabilities::from_bits(self.needs))
            .touching(self.touches.iter().map(|thing| thing.to_string().into()))
    }
}
