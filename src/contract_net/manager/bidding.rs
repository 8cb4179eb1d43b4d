//! Runs the rounds of a task, from its announcement to its award (Smith 1980, 3; state table, Bidding).

use alloc::collections::BTreeSet;

use crate::capabilities::Capabilities;
use crate::contract_net::award::{self, AwardRule, Choice};
use crate::contract_net::ids::{AgentId, Claim, Money, Round, TaskId};
use crate::contract_net::ledger::{Command, CommandError, Event, NoAward, Task};
use crate::contract_net::manager::auction::{Answer, Auction};
use crate::contract_net::manager::{Manager, Output, Timer};
use crate::contract_net::message::{Message, Offer, Pricing};
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::outbox::Effects;

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Asks all contractors that can do the task to bid.
    pub(super) fn announce(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let Some(known) = self.ledger.task(task) else { return };
        let (auction, announcement) = (self.new_round(known), announcement(task, known, &self.config.award));
        auction.invited().for_each(|node| out.send(node, announcement));
        out.arm(Timer::Bids(task));
        self.auctions.insert(task, auction);
    }

    /// A round with the contractors that can do the task. The manager's disk may list the manager itself; it is
    /// left out.
    fn new_round(&self, task: &Task) -> Auction {
        let needs = task.terms.needs;
        let able = self.ledger.able(needs).map(AgentId::node).filter(|node| *node != self.config.id);
        Auction::new(task.round, able, self.ledger.count_able(needs))
    }

    /// Asks a new contractor to bid for the open tasks that it can do.
    pub(super) fn invite(&mut self, node: NodeId, capabilities: Capabilities, out: &mut impl Effects<Self>) {
        for task in self.ledger.open_to(capabilities) {
            if let (Some(known), Some(auction)) = (self.ledger.task(task), self.auctions.get_mut(&task)) {
                auction.invite(node);
                out.send(node, announcement(task, known, &self.config.award));
            }
        }
    }

    /// Removes a contractor and its bids.
    pub(super) fn leave(&mut self, node: NodeId, out: &mut impl Effects<Self>) {
        let agent = AgentId::from(node);
        if self.commit(Command::Leave { agent }, out).is_none() {
            return;
        }
        let capabilities = self.ledger.agent(agent).map_or(Capabilities::NONE, |it| it.capabilities);
        for task in self.ledger.open_to(capabilities) {
            if let Some(auction) = self.auctions.get_mut(&task) {
                auction.remove(node);
            }
        }
    }

    /// Handles a Bid or a Refuse. Once all contractors have answered, the task is awarded at once. If there
    /// is nothing to award, the next round still waits until time is up. With windows, the task waits for the
    /// others in any case.
    pub(super) fn receive_answer(
        &mut self,
        from: NodeId,
        task: TaskId,
        round: Round,
        answer: Answer,
        out: &mut impl Effects<Self>,
    ) {
        let rules = self.rules();
        let Some(auction) = self.auctions.get_mut(&task) else {
            return match self.reopen(task) {
                Ok(()) => self.receive_answer(from, task, round, answer, out),
                Err(refusal) => out.output(Output::Refused(refusal)),
            };
        };
        if !rules.is_of_round(round, auction.round()) {
            let refusal = Refusal::Round { task, said: round, current: auction.round() };
            return out.output(Output::Refused(refusal));
        }
        if !auction.answer(from, answer) {
            return out.output(Output::Refused(Refusal::NotInvited { task, agent: from }));
        }
        if auction.is_complete() && !self.config.windows {
            self.award_best_bid(task, out);
        }
    }

    /// Opens an auction if the task is open for bids but has none. With the published rules, every open task
    /// has one, so this always refuses.
    fn reopen(&mut self, task: TaskId) -> Result<(), Refusal> {
        let known = self.ledger.task(task).ok_or(CommandError::UnknownTask(task))?;
        if !self.rules().is_open(known.phase) {
            return Err(CommandError::WrongPhase { task, phase: known.phase }.into());
        }
        self.auctions.insert(task, self.new_round(known));
        Ok(())
    }

    /// Closes a round when its time is up: awards the task, announces it again, or gives it up.
    pub(super) fn end_bidding(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        if self.award_best_bid(task, out) {
            return;
        }
        let Some(auction) = self.auctions.get(&task) else { return }; // The timer expired late.
        if self.ledger.task(task).is_some_and(|known| self.must_wait(known)) {
            return out.arm(Timer::Bids(task)); // The bids stay, and the task has to wait for the other one.
        }
        let (round, (why, lowest)) = (auction.round(), self.why_no_award(task, auction));
        let reannounce = Command::Reannounce { task, round, why };
        if self.ledger.decide(self.rules(), &reannounce).is_ok() {
            self.commit(reannounce, out);
            return self.announce(task, out);
        }
        if self.commit(Command::GiveUp { task, round, why, lowest }, out).is_some() {
            self.reject_bidders(task, None, out);
            self.tell_of_dependents(task, out);
        }
    }

    /// Why the round ended without an award, and the lowest bid if that was above the reserve. If an agent
    /// only lacked room, the reserve was not too low.
    fn why_no_award(&self, task: TaskId, auction: &Auction) -> (NoAward, Option<Money>) {
        let affordable = |cost: Money| {
            self.ledger.task(task).is_some_and(|known| self.rules().is_affordable(cost, known.reserve))
        };
        match auction.bids().map(|(_, bid)| bid.cost).min() {
            Some(lowest) if affordable(lowest) => (NoAward::NoRoom, None),
            Some(_) | None if auction.busy => (NoAward::NoRoom, None),
            lowest => (NoAward::NoBid, lowest),
        }
    }

    /// Awards the task to the best bid. Returns `false` if there is none.
    fn award_best_bid(&mut self, task: TaskId, out: &mut impl Effects<Self>) -> bool {
        let (Some(auction), Some(known)) = (self.auctions.get(&task), self.ledger.task(task)) else {
            return false;
        };
        if self.must_wait(known) {
            return false;
        }
        let Some(choice) = self.best_bid(task, auction, known) else { return false };
        self.award_choice(task, choice, out)
    }

    /// Whether another task is in progress that touches the same thing.
    pub(super) fn must_wait(&self, task: &Task) -> bool {
        self.ledger.disturber(self.rules(), task).is_some()
    }

    /// Awards the task, provided that the choice matches a bid. Returns `true` if the task was awarded, and
    /// also if it never can be because its epochs are used up. Then the task stays open.
    pub(in crate::contract_net) fn award_choice(
        &mut self,
        task: TaskId,
        choice: Choice,
        out: &mut impl Effects<Self>,
    ) -> bool {
        let (Some(auction), Some(known)) = (self.auctions.get(&task), self.ledger.task(task)) else {
            return false;
        };
        let Choice { agent, bid, price } = choice;
        if !auction.is_bid(&choice, known.reserve) {
            out.output(Output::Refused(Refusal::Mechanism { task, agent }));
            return false;
        }
        let Some(epoch) = known.next_epoch(self.rules()) else {
            out.arm(Timer::Bids(task));
            out.output(Output::Refused(Refusal::NoEpochs(task)));
            return true;
        };
        let (round, bids) = (known.round, award::digest(auction.by_agents()));
        self.commit_award(Command::Award { task, round, epoch, agent, bid, price, bids }, task, out)
    }

    /// The best bid from an agent that is still a member and has room.
    fn best_bid(&self, task: TaskId, auction: &Auction, known: &Task) -> Option<Choice> {
        let may_serve = |agent| self.ledger.may_serve(self.rules(), task, known, agent).is_ok();
        // A bid that cannot win must not set the price, or the winner would gain by bidding just above it.
        // If the winner is paid its own bid, only the winner needs a lookup in the ledger.
        let competes = |agent| self.config.award.pricing() == Pricing::AsBid || may_serve(agent);

        let mut passed_over = BTreeSet::new();
        loop {
            let left =
                auction.by_agents().filter(|(agent, _)| !passed_over.contains(agent) && competes(*agent));
            let choice = self.config.award.choose(left, known.reserve)?;
            if may_serve(choice.agent) {
                return Some(choice);
            }
            if !passed_over.insert(choice.agent) {
                return None;
            }
        }
    }

    /// Makes the award durable and then sends it (`DurableBeforeAward`). Returns whether the ledger accepted it.
    fn commit_award(&mut self, award: Command, task: TaskId, out: &mut impl Effects<Self>) -> bool {
        let Some(Event::Awarded { tenure, .. }) = self.commit(award, out) else { return false };
        let holder = self.send_award(task, out);
        self.begin_lease(task, tenure.epoch, Claim::default(), out);
        self.reject_bidders(task, holder, out);
        true
    }

    /// Ends the round and rejects all bidders except the winner.
    pub(super) fn reject_bidders(
        &mut self,
        task: TaskId,
        holder: Option<NodeId>,
        out: &mut impl Effects<Self>,
    ) {
        let Some(auction) = self.auctions.remove(&task) else { return };
        out.disarm(Timer::Bids(task));
        for (bidder, _) in auction.bids().filter(|(bidder, _)| Some(*bidder) != holder) {
            out.send(bidder, Message::Reject { task, round: auction.round() });
        }
    }
}

fn announcement(task: TaskId, known: &Task, award: &impl AwardRule) -> Message {
    let (reserve, pricing) = (known.reserve, award.pricing());
    let offer = Offer { needs: known.terms.needs, reserve, pricing, idempotent: known.terms.idempotent };
    Message::Announce { task, round: known.round, offer }
}
