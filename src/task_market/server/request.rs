//! Requests and answers. Each extends its version 1 type with trailing fields, which older servers ignore.

use core::time::Duration;

use crate::contract_net::rules::Rules;
use crate::node::{NodeId, NodeSet};
use crate::task_market;
use crate::task_market::server::{Exceeded, Options, Policy, Usage, VERSION};

/// A request. Make one with `into`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Request {
    pub(in crate::task_market) request: task_market::Request,
    #[cfg_attr(feature = "serde", serde(default))]
    pub(in crate::task_market) more: RequestExtension,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::task_market) struct RequestExtension {
    pub announcement: Option<alloc::boxed::Box<Announcement>>,
}

impl From<task_market::Request> for Request {
    fn from(request: task_market::Request) -> Self {
        Self { request, more: RequestExtension::default() }
    }
}

impl Request {
    /// Adds an announcement, which the list handles first.
    #[must_use]
    pub fn announcing(mut self, announcement: Announcement) -> Self {
        self.more.announcement = Some(announcement.into());
        self
    }
}

/// A server says that it can read the newest version. Repeat this every [`INTERVAL`](Self::INTERVAL), until an answer
/// has that [version](Answer::version).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Announcement {
    pub(in crate::task_market) node: NodeId,
    pub(in crate::task_market) version: u32,
    pub(in crate::task_market) members: NodeSet,
    pub(in crate::task_market) policy: Policy,
}

impl Announcement {
    /// How often to repeat an announcement.
    pub const INTERVAL: Duration = Duration::from_millis(100);

    /// The announcement of the server with these options. `members` are the voters and learners that it knows.
    pub fn new<R: Rules>(options: &Options<R>, members: NodeSet) -> Self {
        Self { node: options.node, version: VERSION, members, policy: options.policy() }
    }
}

/// An answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Answer {
    answer: task_market::Answer,
    #[cfg_attr(feature = "serde", serde(default))]
    more: AnswerExtension,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct AnswerExtension {
    pub version: Option<u32>,
    pub lease: Option<Duration>,
    pub usage: Option<alloc::boxed::Box<Usage>>,
    pub exceeded: Option<Exceeded>,
}

impl Answer {
    pub(in crate::task_market) fn new(
        answer: task_market::Answer,
        version: u32,
        lease: Option<Duration>,
    ) -> Self {
        Self { answer, more: AnswerExtension { version: Some(version), lease, ..AnswerExtension::default() } }
    }

    pub(in crate::task_market) fn with_usage(mut self, usage: Usage, exceeded: Option<Exceeded>) -> Self {
        (self.more.usage, self.more.exceeded) = (Some(usage.into()), exceeded);
        self
    }

    /// With [`Task`](task_market::Answer::Task), [`Tasks`](task_market::Answer::Tasks) and [`exceeded`](Self::exceeded):
    /// the size of the list. A leader of an earlier release doesn't report it.
    pub fn usage(&self) -> Option<Usage> {
        self.more.usage.as_deref().copied()
    }

    /// The limit for which the request was refused. In the terms of version 1, the answer is
    /// [`Full`](task_market::Refusal::Full).
    pub fn exceeded(&self) -> Option<Exceeded> {
        self.more.exceeded
    }

    /// The version of the list's data.
    pub fn version(&self) -> u32 {
        self.more.version.unwrap_or(1)
    }

    /// With [`Work`](task_market::Answer::Work) and [`Renewed`](task_market::Answer::Renewed): the length of the lease,
    /// measured from when the request was sent. The task's time limit may end an attempt
    /// earlier than a renewal says. A leader that is a [`TaskMarket`](task_market::TaskMarket) doesn't report it.
    pub fn lease(&self) -> Option<Duration> {
        self.more.lease
    }
}

impl From<Answer> for task_market::Answer {
    fn from(answer: Answer) -> Self {
        answer.answer
    }
}
