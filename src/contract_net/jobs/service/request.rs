//! What callers ask a job service, and its answers.

use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::contract_net::jobs::{
    JobCounts, JobManager, JobState, ManagerInput, ManagerOutput, Message, Text,
};
use crate::node::NodeId;

/// An answer takes no more keys once it has this many bytes of them.
const KEY_BYTES_PER_ANSWER: usize = 64 << 10;

/// A request to a [`JobService`](super::JobService).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Request {
    /// Asks for a caller number that was never used. A process needs one for its [tickets](Ticket).
    Register,
    /// Submits or removes a job. Repeat it with the same ticket until it is answered.
    Change {
        /// The number of the [`Epoch`] in which this request is made. It has no effect in any other epoch.
        epoch: u64,
        /// Identifies the request and its repetitions.
        ticket: Ticket,
        /// The submission or removal.
        input: ManagerInput,
    },
    /// Reads a job. The answer leaves out a result that has more than `max_bytes`.
    Job {
        /// The job's key.
        key: Text,
        /// The size of the largest result that the caller has room for.
        max_bytes: u32,
    },
    /// Reads the keys after this one, or the first keys.
    Keys(Option<Text>),
    /// Counts the waiting and the running jobs.
    Counts,
    /// Gives the manager an input that may be lost or repeated, such as [`ManagerInput::Enrol`]. It gets no answer.
    Notify(ManagerInput),
    /// Has the same effect as this message from this contractor, and gets no answer. With it, the leader's host can give its
    /// replica many messages in one step, so that their writes travel to each follower in one `Append`.
    Relay(NodeId, Message),
}

/// Identifies a submission or removal, so that it takes effect at most once.
///
/// Each replica's caller has some *slots*, and runs one request at a time in each. The service remembers only the latest ticket
/// of each slot, so its memory is bounded. NFS 4.1 does the same (RFC 8881, 2.10.6).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct Ticket {
    pub(super) slot: (NodeId, u16),
    pub(super) serial: (u64, u64),
}

impl Ticket {
    /// A ticket in a slot of this replica. `caller` comes from [`Request::Register`], and `number` must grow with each ticket.
    pub fn new(replica: NodeId, slot: u16, caller: u64, number: u64) -> Self {
        Self { slot: (replica, slot), serial: (caller, number) }
    }
}

/// The time in which one leader runs the manager.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub struct Epoch {
    /// The id of the queue. A contractor's node is valid only in the queue that has enrolled it.
    pub queue: u64,
    /// Counts the epochs, from 1.
    pub number: u64,
}

/// An answer of a [`JobService`](super::JobService), or news for its host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Answer {
    /// The caller's number for its tickets, and the current epoch.
    Registered(u64, Epoch),
    /// The request has submitted or removed its job, now or as an earlier copy.
    Changed,
    /// The request has changed nothing, because its key was taken, its job did not exist or the manager was full. This is
    /// the job that has its key.
    Unchanged(Option<Submission>),
    /// No copy of the request has had an effect, and none will. Repeat it with a new ticket, in this epoch.
    Void(Epoch),
    /// The job, unless there is none.
    Job(Option<Progress>),
    /// The job's result has this many bytes, which is more than the request allows.
    LargeResult(u32),
    /// The next keys, in ascending order. There are none after the last one.
    Keys(Vec<Text>),
    /// How many jobs wait, and how many run.
    Counts(JobCounts),
    /// For the host: contractors may connect from now on.
    Serving(Epoch),
    /// For the host: an output of the manager.
    News(ManagerOutput),
}

/// How a job was submitted.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub struct Submission {
    /// The job's task, unless the request has the same one.
    pub other_task: Option<Text>,
    /// Its limit of attempts.
    pub limit: Option<NonZeroU32>,
}

/// How far a job has come.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub struct Progress {
    /// Whether it waits, runs or has ended.
    pub state: JobState,
    /// Its result, if it has one.
    pub result: Option<Text>,
    /// Its limit of attempts.
    pub limit: Option<NonZeroU32>,
}

impl Submission {
    /// The job that has the key of a submission. `None` if there is no such job, or the input is no submission.
    pub fn find(manager: &JobManager, input: &ManagerInput) -> Option<Self> {
        let (ManagerInput::Submit(key, task) | ManagerInput::SubmitWithLimit(key, task, _)) = input else {
            return None;
        };
        let stored = &manager.job(key)?.task;
        Some(Self { other_task: (stored != task).then(|| stored.clone()), limit: manager.attempt_limit(key) })
    }
}

impl Progress {
    /// The progress of the job with this key, if there is one.
    pub fn find(manager: &JobManager, key: &str) -> Option<Self> {
        let result = manager.job(key)?.result.clone();
        Some(Self { state: manager.state(key)?, result, limit: manager.attempt_limit(key) })
    }
}

impl Answer {
    pub(super) fn job(manager: &JobManager, key: &str, max_bytes: u32) -> Self {
        let progress = Progress::find(manager, key);
        let bytes = progress.as_ref().and_then(|progress| progress.result.as_deref()).map_or(0, str::len);
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        if bytes > max_bytes { Self::LargeResult(bytes) } else { Self::Job(progress) }
    }

    pub(super) fn keys(manager: &JobManager, last: Option<&Text>) -> Self {
        let mut keys = Vec::new();
        let mut bytes = 0;
        for key in manager.keys_after(last) {
            if bytes >= KEY_BYTES_PER_ANSWER {
                break;
            }
            bytes += key.len();
            keys.push(key.clone());
        }
        Self::Keys(keys)
    }
}
