//! Decides what still fits into the list; see [Limits](super::server#limits).

use crate::contract_net::rules::Rules;
use crate::contract_net::terms::Terms;
use crate::task_market::server::{self, AGENTS_IN_ONE_PART, Exceeded, Limits, Usage};
use crate::task_market::size::{self, SHORT_NOTE, Sizes};
use crate::task_market::{Answer, Ask, Entry, Out, Refusal, TaskServer, Text, Work};

// These keep every message below 16 MiB. The largest one has a task with its note and its result, and 4 MiB of others.
const MAX_ITEM: usize = 4 << 20;
const MAX_TEXT: usize = 2 << 20;
const MAX_NAME: usize = 4 << 10;
/// What the log counts for a name besides its bytes.
const LOGGED_NAME: usize = 16;

/// Why a request is turned down.
pub(super) enum Denial {
    Refused(Refusal),
    Exceeded(Exceeded),
}

impl From<Refusal> for Denial {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl<R: Rules> TaskServer<R> {
    /// The size of the list, and its limits.
    pub fn usage(&self) -> Usage {
        let Sizes { tasks, results, agents, .. } = self.list().sizes();
        Usage { tasks, results, agents, limits: self.limits(), is_paused: !self.may_award() }
    }

    fn limits(&self) -> Limits {
        self.options.limits.unwrap_or(Limits { bytes: u64::MAX, agent_bytes: u64::MAX })
    }

    /// A limit that a [`TaskMarket`](super::TaskMarket) doesn't have.
    fn unless_unlimited(&self, most: usize) -> usize {
        if self.options.limits.is_some() { most } else { usize::MAX }
    }

    /// How long a task, a result or a note may be.
    pub(super) fn longest_text(&self) -> usize {
        self.options.list.bytes.min(self.unless_unlimited(MAX_TEXT))
    }

    pub(super) fn deny(&mut self, number: u64, denial: Denial, out: &mut Out<R>) {
        let is_full = matches!(
            denial,
            Denial::Refused(Refusal::Full(_)) | Denial::Exceeded(Exceeded::Bytes | Exceeded::Agents)
        );
        self.was_full |= is_full && self.state.version() > 1;
        match denial {
            Denial::Refused(refusal) => self.answer(number, Answer::Refused(refusal), out),
            Denial::Exceeded(limit) => {
                let full = Answer::Refused(Refusal::Full(self.list().len()));
                let answer = server::Answer::new(full, self.state.version(), None);
                out.output((number, answer.with_usage(self.usage(), Some(limit))));
            }
        }
    }

    /// Whether the list has reached its limit in tasks or in bytes.
    pub(super) fn is_full(&self) -> bool {
        let list = self.list();
        list.len() >= self.options.list.tasks || list.sizes().total() >= self.limits().bytes
    }

    pub(super) fn admit_tasks<'a>(
        &self,
        tasks: impl Iterator<Item = (&'a Entry, &'a Terms)>,
    ) -> Result<(), Denial> {
        let mut more = Sizes::default();
        for (entry, terms) in tasks {
            entry.needs.iter().try_for_each(|name| self.check_size(name.len(), MAX_NAME))?;
            let names = entry.needs.len() + terms.touches.len();
            self.check_size(size::encoded_task(entry, terms) + LOGGED_NAME * names, MAX_ITEM)?;
            more = more.plus(Sizes::of_task(entry, terms));
        }
        let total = self.list().sizes().plus(more).total();
        if more.tasks == 0 || self.rules().has_room_for_tasks(total, self.limits().bytes) {
            Ok(())
        } else {
            Err(Denial::Exceeded(Exceeded::Bytes))
        }
    }

    /// An agent may always ask with what the list has already.
    pub(super) fn admit_agent(&self, ask: &Ask) -> Result<(), Denial> {
        let known = self.list().agent(&ask.agent).and_then(|agent| self.list().can(agent));
        if known == Some(&ask.can) {
            return Ok(());
        }
        if known.is_none() {
            self.check_size(ask.agent.len(), MAX_NAME)?;
        }
        self.check_size(size::encoded_agent(&ask.agent, &ask.can) + LOGGED_NAME * ask.can.len(), MAX_ITEM)?;
        let (before, own) = (self.list().sizes(), known.map(|can| Sizes::of_agent(&ask.agent, can)));
        let after = before.minus(own.unwrap_or_default()).plus(Sizes::of_agent(&ask.agent, &ask.can));
        if after.agents > before.agents
            && !self.rules().has_room_for_agents(after.agents, self.limits().agent_bytes)
        {
            return Err(Denial::Exceeded(Exceeded::Agents));
        }
        let is_limited = self.options.limits.is_some() && self.state.version() == 1;
        if is_limited && after.encoded_agents > before.encoded_agents.max(AGENTS_IN_ONE_PART) {
            return Err(Denial::Exceeded(Exceeded::AgentsInVersion1));
        }
        Ok(())
    }

    /// Whether waiting requests may take this much memory.
    pub(super) fn may_wait(&self, bytes: u64) -> bool {
        self.rules().has_room_for_agents(bytes, self.limits().agent_bytes)
    }

    /// Whether there is room for the result of one more task.
    pub(super) fn may_award(&self) -> bool {
        let (sizes, reserved) = (self.list().sizes(), self.held.len() as u64);
        let results = sizes.results.saturating_add(reserved.saturating_mul(self.longest_text() as u64));
        self.options
            .limits
            .is_none_or(|it| self.rules().has_room_for_result(results, sizes.total(), it.bytes))
    }

    /// The note, or only its beginning if the list is full.
    pub(super) fn fitted_note(&self, note: Text) -> Text {
        let total = self.list().sizes().total().saturating_add(note.len() as u64);
        if note.len() <= SHORT_NOTE || self.rules().has_room_for_note(total, self.limits().bytes) {
            return note;
        }
        let end = note.floor_char_boundary(SHORT_NOTE - '…'.len_utf8());
        alloc::format!("{}…", &note[..end]).into()
    }

    /// Whether another task fits into a `Busy` answer that has this many bytes already. The first one always does.
    pub(super) fn fits_into_busy(&self, work: &Work, bytes: &mut usize) -> bool {
        let is_first = *bytes == 0;
        let results = work.results.iter().map(|(_, result)| size::encoded_result(result));
        *bytes += size::encoded_entry(&work.entry) + results.sum::<usize>();
        is_first || *bytes <= self.unless_unlimited(MAX_ITEM)
    }

    fn check_size(&self, bytes: usize, most: usize) -> Result<(), Refusal> {
        if bytes > self.unless_unlimited(most) { Err(Refusal::TooLong { bytes, most }) } else { Ok(()) }
    }
}
