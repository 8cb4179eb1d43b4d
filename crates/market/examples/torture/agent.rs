//! Agents, which work on tasks for a random time. Many of them are not reliable.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::Bug;
use crate::api::{Answer, Api};
use crate::notes::{Award, GOAL, Posted, RETRY_AFTER, Tenure, Time};

/// With the bug `long-deadlines`, agents believe that they have this much more time. Each new leader restarts the leases,
/// which would hide an error of a few seconds.
const LONGER: Duration = Duration::from_secs(60);

pub(crate) struct Agent {
    api: Api,
    /// What it can do.
    can: &'static [&'static str],
    /// Its latest task.
    work: Value,
}

/// How an agent goes on once it has a task.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Plan {
    Deliver,
    /// The result is delivered twice.
    DeliverAgain,
    /// The agent delivers after its deadline, when somebody else may have the task.
    DeliverLate,
    GiveBack,
    Fail,
    Postpone,
    /// The agent dies. Later, another one with the same name begins, and knows nothing.
    Vanish,
}

const PLANS: [Plan; 13] = [
    Plan::Deliver,
    Plan::Deliver,
    Plan::Deliver,
    Plan::Deliver,
    Plan::Deliver,
    Plan::DeliverAgain,
    Plan::DeliverAgain,
    Plan::DeliverLate,
    Plan::DeliverLate,
    Plan::GiveBack,
    Plan::Fail,
    Plan::Postpone,
    Plan::Vanish,
];

impl Agent {
    pub(crate) fn new(api: Api, can: &'static [&'static str]) -> Self {
        Self { api, can, work: Value::Null }
    }

    /// Works until everything is done.
    pub(crate) async fn run(mut self, is_over: &AtomicBool) -> Result<()> {
        while !is_over.load(Ordering::Relaxed) {
            match self.ask().await? {
                Some(award) => self.work(award).await?,
                None => sleep(Duration::from_millis(50)).await,
            }
        }
        Ok(())
    }

    fn is_calm(&self) -> bool {
        self.api.shared.control.has_to_end()
    }

    /// Does nothing for up to this time, in milliseconds.
    async fn pause(&mut self, most: u64) {
        let pause = self.api.random.u64(..most);
        self.rest(Duration::from_millis(pause)).await;
    }

    /// Does nothing for this time, or until things stop going wrong.
    async fn rest(&self, time: Duration) {
        let end = Instant::now() + time;
        while Instant::now() < end && !self.is_calm() {
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Asks for work.
    async fn ask(&mut self) -> Result<Option<Award>> {
        let cost = self.api.random.u64(..10);
        let wait = if self.is_calm() { 0 } else { self.api.random.u64(..3) };
        let mut ask = json!({ "agent": self.api.name, "can": self.can, "cost": cost, "wait": wait });
        // Most agents know that they need a number to get the same task again.
        if self.api.random.u8(..4) > 0 {
            ask["id"] = self.api.random.u64(..).into();
        }
        let answer = self.api.ask("/v1/work", &ask).await?;
        if answer.is_refused {
            // It has a task already, so it goes on with that. If it has lost one in the meantime, it asks again.
            let Some(work) = answer.body["tasks"].get(0) else { return Ok(None) };
            let award = self.award(work);
            let renewed = self.say(&award, "renew", json!({})).await?;
            if renewed.is_refused {
                self.stop(&award).await?;
                return Ok(None);
            }
            // Nobody knows when the attempt has begun, or which bid has won.
            let limit = work["time_limit"].as_u64().map(|_| Time::ZERO);
            self.begin(&award, work, &renewed, Tenure { limit, ..Tenure::default() });
            return Ok(Some(award));
        }
        if answer.body["task"].is_null() {
            return Ok(None);
        }
        let award = self.award(&answer.body);
        let limit = answer.body["time_limit"].as_u64().map(|limit| answer.asked + Duration::from_secs(limit));
        self.begin(&award, &answer.body, &answer, Tenure { limit, cost: Some(cost), ..Tenure::default() });
        // The deadline in this answer takes the limit into account.
        let until = self.until(&answer);
        self.note(&award, |tenure, _| tenure.until = tenure.until.max(until));
        Ok(Some(award))
    }

    fn award(&self, work: &Value) -> Award {
        let number = |name: &str| work[name].as_u64().unwrap_or_default();
        Award { task: number("task"), token: number("token"), agent: self.api.name.clone() }
    }

    /// Notes that the agent has a task, and until when.
    fn begin(&mut self, award: &Award, work: &Value, answer: &Answer, tenure: Tenure) {
        self.work = work.clone();
        self.api.shared.notes().tenures.entry(award.clone()).or_insert_with(|| Tenure {
            asked: answer.asked,
            from: answer.came,
            price: work["price"].as_u64().unwrap_or_default(),
            results: serde_json::from_value(work["results"].clone()).unwrap_or_default(),
            input: work["input"].clone(),
            ..tenure
        });
        self.extend(award, answer);
    }

    /// Notes the lease that an award or a renewal has promised.
    fn extend(&self, award: &Award, answer: &Answer) {
        let until = self.until(answer);
        self.note(award, |tenure, _| {
            tenure.extend(until);
            tenure.renewed = answer.asked;
            tenure.note_lease(&answer.body, answer.came - answer.asked);
        });
    }

    /// Until when a task belongs to the agent. It may rely on `deadline`, or count `seconds` from its request.
    fn until(&self, answer: &Answer) -> Time {
        let deadline = self.api.shared.notes().time_of(&answer.body["deadline"]).unwrap_or_default();
        let seconds = Duration::from_secs(answer.body["seconds"].as_u64().unwrap_or_default());
        let until = deadline.max(answer.asked + seconds);
        if self.api.shared.bug == Some(Bug::LongDeadlines) { until + LONGER } else { until }
    }

    fn note(&self, award: &Award, note: impl FnOnce(&mut Tenure, Time)) {
        let mut notes = self.api.shared.notes();
        let now = notes.now();
        if let Some(tenure) = notes.tenures.get_mut(award) {
            note(tenure, now);
        }
    }

    fn time_left(&self, award: &Award) -> Duration {
        let notes = self.api.shared.notes();
        notes.tenures.get(award).map_or(Duration::ZERO, |tenure| tenure.until.saturating_sub(notes.now()))
    }

    /// Works on a task, and ends as planned.
    async fn work(&mut self, award: Award) -> Result<()> {
        let plan = match self.api.shared.bug {
            _ if self.is_calm() => Plan::Deliver,
            Some(Bug::LateResults | Bug::LongDeadlines) if self.api.random.bool() => Plan::DeliverLate,
            _ => PLANS[self.api.random.usize(..PLANS.len())],
        };
        // Sometimes longer than a lease. Then it has to be renewed.
        let most = match self.api.shared.bug {
            _ if self.is_calm() => 20,
            Some(Bug::LateResults) => 100,
            _ => [100, 500, 5_000][self.api.random.usize(..3)],
        };
        let mut work = Duration::from_millis(self.api.random.u64(..most));
        while !work.is_zero() && !self.is_calm() {
            let part = work.min(self.time_left(&award) / 2).max(Duration::from_millis(10));
            self.rest(part).await;
            work = work.saturating_sub(part);
            if !work.is_zero() && !self.renew(&award).await? {
                return self.stop(&award).await;
            }
        }
        match plan {
            Plan::Deliver => self.deliver(&award).await?,
            Plan::DeliverAgain => {
                self.deliver(&award).await?;
                self.deliver(&award).await?;
            }
            Plan::DeliverLate => {
                // The server waits a little longer than that.
                self.rest(self.time_left(&award) + Duration::from_secs(1)).await;
                self.pause(2_000).await;
                self.deliver(&award).await?;
            }
            Plan::GiveBack | Plan::Fail => self.give_back(&award, plan == Plan::Fail).await?,
            Plan::Postpone => self.postpone(&award).await?,
            Plan::Vanish => self.pause(4_000).await,
        }
        Ok(())
    }

    /// Says that the agent is still working. Returns whether the task is still its own.
    async fn renew(&mut self, award: &Award) -> Result<bool> {
        let answer = self.say(award, "renew", json!({})).await?;
        if !answer.is_refused {
            self.extend(award, &answer);
        }
        Ok(!answer.is_refused)
    }

    /// Stops after a refused renewal. That takes a while, and some agents never confirm it.
    async fn stop(&mut self, award: &Award) -> Result<()> {
        self.pause(1_000).await;
        if self.is_calm() || self.api.random.u8(..4) > 0 {
            self.give_back(award, false).await?;
        }
        Ok(())
    }

    async fn give_back(&mut self, award: &Award, failed: bool) -> Result<()> {
        self.note(award, |tenure, now| {
            (tenure.let_go, tenure.has_failed) = (tenure.let_go.or(Some(now)), failed)
        });
        let body = json!({ "failed": failed, "why": "it is too hard", "stderr": "sorry" });
        self.say(award, "give-back", body).await.map(drop)
    }

    async fn postpone(&mut self, award: &Award) -> Result<()> {
        self.note(award, |tenure, now| tenure.let_go = tenure.let_go.or(Some(now)));
        let answer = self.say(award, "give-back", json!({ "retry_after": RETRY_AFTER.as_secs() })).await?;
        self.note(award, |tenure, _| tenure.has_postponed = answer.came < tenure.until);
        Ok(())
    }

    /// Posts a subtask that touches the same as its parent.
    async fn split(&mut self, award: &Award) -> Result<()> {
        let key = format!("part of {} under {}", award.task, award.token);
        let touches: BTreeSet<String> =
            serde_json::from_value(self.work["touches"].clone()).unwrap_or_default();
        let task = json!({ "title": key, "key": key, "touches": touches, "price_limit": 9, "attempts": 2 });
        let posted = Posted { touches, price_limit: Some(9), attempts: 2, ..Posted::default() };
        self.api.shared.notes().posted.entry(key.clone()).or_insert(posted);
        self.note(award, |tenure, now| tenure.let_go = tenure.let_go.or(Some(now)));
        let answer = self.say(award, "split", json!({ "tasks": [task] })).await?;
        self.note(award, |tenure, _| tenure.has_split |= !answer.is_refused);
        // A split that was accepted once is accepted each time.
        self.api.shared.notes().posted.entry(key).and_modify(|posted| {
            (posted.task, posted.is_refused) = (answer.body["tasks"][0].as_u64(), answer.is_refused);
        });
        Ok(())
    }

    /// Delivers a result with a commit, and again on each new head for as long as the base has moved.
    async fn merge(&mut self, award: &Award, result: &Value) -> Result<Answer> {
        let mut head = self.api.read("/v1/head?branch=main").await["head"].take();
        loop {
            let base = head.as_str().unwrap_or("none").to_string();
            let merge = json!({ "branch": "main", "base": base, "commit": format!("{}.{}", award.task, award.token) });
            let mut answer = self.say(award, "result", json!({ "result": result, "merge": merge })).await?;
            head = answer.body["head"].take();
            if head.is_null() {
                self.note(award, |tenure, _| {
                    tenure.base = tenure.base.take().or((!answer.is_refused).then_some(base))
                });
                return Ok(answer);
            }
        }
    }

    async fn deliver(&mut self, award: &Award) -> Result<()> {
        if self.work["title"] == GOAL && self.work["subtasks"].is_null() {
            return self.split(award).await;
        }
        let result = json!(format!("{} has done {} under {}", award.agent, award.task, award.token));
        self.note(award, |tenure, now| {
            tenure.let_go = tenure.let_go.or(Some(now));
            tenure.result = Some(result.clone());
        });
        let mut answer = if award.task.is_multiple_of(2) {
            self.merge(award, &result).await?
        } else {
            self.say(award, "result", json!({ "result": result })).await?
        };
        if answer.is_refused && self.api.shared.bug == Some(Bug::LateResults) {
            // It counts as if it came from whoever has the task now.
            let current = self.api.shared.notes().tenures.keys().rfind(|it| it.task == award.task).cloned();
            if let Some(current) = current {
                answer = self.say(&current, "result", json!({ "result": result })).await?;
            }
        }
        if !answer.is_refused {
            let paid = answer.body["paid"].as_u64().unwrap_or_default();
            self.note(award, |tenure, now| tenure.paid = tenure.paid.or(Some((now, paid))));
        }
        Ok(())
    }

    /// Says something about a task that the agent has.
    async fn say(&mut self, award: &Award, what: &str, mut body: Value) -> Result<Answer> {
        (body["agent"], body["token"]) = (json!(award.agent), json!(award.token));
        let answer = self.api.ask(&format!("/v1/tasks/{}/{what}", award.task), &body).await?;
        if answer.is_refused && answer.body["head"].is_null() {
            self.note(award, |tenure, _| tenure.refused = tenure.refused.or(Some(answer.came)));
        }
        Ok(answer)
    }
}
