# shellcheck shell=bash
# Bugs in the leases of `Contractor` and `Manager` that let two contractors work on one task. .ci/prove-broken sources this.
# Each must break a named guard or fact, with inputs that the machine code confirms. So a solver's timeout is no catch.

work=src/contract_net/contractor/work.rs
tenure=src/contract_net/manager/tenure.rs
rounds=src/contract_net/manager/rounds.rs
queue=src/contract_net/manager/queue/mod.rs
net_rules=src/contract_net/rules.rs

# A contractor works only under a running lease of its own award.
notices grant-of-previous-award one-worker/contractor work/is-granted $work "work.epoch == epoch && !work.stopping" \
    "(work.epoch == epoch || epoch.next() == Some(work.epoch)) && !work.stopping"
notices repeated-claim-restarts-lease one-worker/contractor ask/is-new $work "Some(pending) => pending," \
    "Some(pending) => { if pending.number > 1_000 { out.arm(Timer::Lease(task, pending)); } pending }"
notices restarts-reuse-claims one-worker/contractor ask/is-new $net_rules "begun.start == 0" \
    "(begun.start == 0 || begun.start == u32::MAX)"
notices one-work-never-stops one-worker/contractor end-lease/has-let-go $work "} else if work.granted == Some(claim) {" \
    "} else if work.granted == Some(claim) && claim.number != 1 << 20 {"
notices failure-reported-before-stop one-worker/contractor 'nothing justifies `ended`' $work \
    "} else if work.granted == Some(claim) {
            self.stop_work(task, out);" "} else if work.granted == Some(claim) {
            self.stop_work(task, out); if claim.start > 100 { self.record_outcome(task, Outcome::Failed, out); }"

# A contractor takes no award of a task whose promise it has dropped, and drops none that it could take again.
notices award-below-the-floor one-worker/contractor store/fence-never-falls $net_rules "task >= floor" \
    "task.get().saturating_add(1) >= floor.get()"
notices floor-drops-its-own-task one-worker/contractor store/fence-never-falls src/contract_net/promises/mod.rs \
    "self.dropped.insert(range);" "self.dropped.insert(range.start..TaskId::new(range.end.get().saturating_sub(1)));"
notices award-in-a-gap one-worker/contractor store/fence-never-falls src/contract_net/contractor/mod.rs \
    "self.promises.floor_of(message.task())" "self.promises.floor()"
notices merged-gap-shrinks one-worker/ranges "the code panics" src/contract_net/task_ranges.rs "new.end.max(old.end)" "new.end"

# The manager's lease begins after each claim that it grants, and the task stays with the holder until that lease ends.
notices claims-compared-without-restarts one-worker/manager grant/lease-has-restarted $tenure "*running < claim" \
    "*running < claim && running.number < claim.number"
notices expiries-alias one-worker/manager release/work-has-stopped $net_rules "expired == running" \
    "expired.0.get() as u32 == running.0.get() as u32 && expired.1 == running.1"
notices leaving-releases-award one-worker/manager release/work-has-stopped $rounds \
    "let Some(known) = self.ledger.agent(agent)" \
    "let held = self.ledger.tasks().find_map(|(task, known)| Some((task, known.tenure()?)));
        if let Some((task, tenure)) = held.filter(|(_, tenure)| tenure.agent == agent) { self.answer_decline(task, tenure, out); }
        let Some(known) = self.ledger.agent(agent)"
notices leaver-loses-all-awards one-worker/neighbour release/work-has-stopped $tenure \
    "self.release(task, said, ReleaseReason::Declined, out);" "self.release(task, said, ReleaseReason::Declined, out);
        let other = self.leases.keys().find(|other| **other != task).and_then(|other| Some((*other, self.in_force(*other)?.0)));
        if let Some((other, tenure)) = other.filter(|_| self.ledger.agent(said.agent).is_some_and(|agent| !agent.is_member)) {
            self.release(other, tenure, ReleaseReason::Declined, out);
        }"
notices expiry-of-another-task one-worker/neighbour release/work-has-stopped $tenure "let (in_force, running) =" \
    "let task = self.leases.keys().copied().find(|known| known.get() as u32 == task.get() as u32).unwrap_or(task);
        let (in_force, running) ="

# Cancellation is final, even after the task is forgotten. The tie takes a task that opens again for a released one.
notices cancelled-task-opens-again one-worker/manager release/work-has-stopped src/contract_net/ledger/decide.rs \
    "self.forgotten >= Some(task)" "self.forgotten > Some(task)"

# The harness replaces the queue. So the queue may change nothing else, and the proof must cover what it proposes.
notices queue-changes-the-ledger one-worker/methods/queue "lets the queue change something" $queue "&'a Ledger" "&'a mut Ledger"
notices queue-served-too-early one-worker/methods/queue "in the middle of a step" $tenure "let released =" \
    "self.serve_queue(out); let released ="
notices proposal-releases-award one-worker/manager release/work-has-stopped $rounds "Proposal::Pause(node) => out.arm(Timer::Pause(node))," \
    "Proposal::Pause(_) => {
        let held = self.ledger.tasks().find_map(|(task, known)| Some((task, known.tenure()?)));
        if let Some((task, tenure)) = held { self.answer_decline(task, tenure, out); }
    }"
notices recall-releases-award one-worker/manager release/work-has-stopped $rounds "self.announce_again(task, node, out);" \
    "self.announce_again(task, node, out);
    if let Some(tenure) = self.ledger.task(task).and_then(Task::tenure) { self.answer_decline(task, tenure, out); }"

# These need three tasks, so they pass the proof. Only the explored steps show them.
# The manager does not restart its lease for a repeated claim, so the contractor must not either.
claims="self.tell_manager(Message::Claim { task, epoch, claim }, out);"
notices batched-claims one-worker/steps ask/is-new $work "$claims" "$claims
        if self.works.len() > 2 {
            for (other, work) in self.works.iter().filter(|(other, _)| *other != task) {
                if let Some(claim) = work.pending {
                    out.arm(Timer::Lease(other, claim));
                    self.tell_manager(Message::Claim { task: other, epoch: work.epoch, claim }, out);
                }
            }
        }"
# The manager takes a task from an agent with three, and offers it again, because another agent is idle.
grants="out.send(from, Message::Go { task, epoch: said.epoch, claim });"
notices busy-agent-loses-a-task one-worker/steps release/work-has-stopped $tenure "$grants" "$grants
        let holders = self.leases.keys().filter_map(|held| Some(self.in_force(*held)?.0.agent));
        let is_busy = holders.filter(|holder| *holder == said.agent).count() > 2;
        if is_busy && self.ledger.agents().any(|(_, agent)| agent.is_member && agent.load == 0) {
            self.release(task, said, ReleaseReason::Expired, out);
        }"
