# shellcheck shell=bash
# Bugs in the ledger, for .ci/prove-broken.
ledger=src/contract_net/ledger
store=$ledger/store/mod.rs
is_closed="if !rules.is_open(known.phase) {"
applies="self.apply_by(Published, &command)"

notices holder-has-left award/record award/is-not-held $ledger/decide.rs "$is_closed" \
    "let has_left = known.phase == Phase::Awarded && known.award.is_some_and(|it| !self.survey.is_member(it.agent));
    if !rules.is_open(known.phase) && !(has_left && awards) {" \
    "said: Round)" "said: Round, awards: bool)" \
    "task, round)?" "task, round, false)?" "task, round)?" "task, round, false)?" "task, round)?" "task, round, true)?"
notices dependent-task-awarded-again award/record award/is-not-held $ledger/decide.rs "$is_closed" \
    "if !rules.is_open(known.phase) && !(awards && known.phase == Phase::Awarded && !known.terms.after.is_empty()) {" \
    "said: Round)" "said: Round, awards: bool)" \
    "task, round)?" "task, round, false)?" "task, round)?" "task, round, false)?" "task, round)?" "task, round, true)?"
notices huge-epoch-repeats award/record award/epoch-grows $ledger/decide.rs "tenure.epoch < lowest" \
    "tenure.epoch < lowest && !(tenure.epoch == known.epoch && lowest.get() > 1 << 40)"
notices created-again award/record its-idempotent=0x1 $ledger/decide.rs "self.record.is_some() ||" \
    "self.record.is_some() && !terms.idempotent ||"
notices apply-pays-again award/paths pay/payment-is-due $store "$applies" \
    "if let Command::Accept { task, tenure, result } = command
        && self.task(task).is_some_and(|it| it.phase == super::Phase::Done && it.tenure() == Some(tenure) && it.result == Some(result))
    { self.make(&command); } $applies"
notices anybody-declines award/record release/by-holder-or-for-reason $ledger/decide.rs "rules.decline_counts(said, current)" \
    "said.epoch == current.epoch"
notices old-lease-expires award/record release/by-holder-or-for-reason $ledger/decide.rs "Expired => said == current" \
    "Expired => said.agent == current.agent"
notices retry-after-result award/record revive/has-no-result $ledger/record.rs "=> self.has_no_result()," "=> self.phase.is_terminal(),"
notices retry-resets-epoch award/record "differ in epoch" $ledger/record.rs "if rounds > 0 {" "if rounds > 0 { self.epoch = Epoch::default();"
notices edit-reopens award/record revive/was-retried $ledger/record.rs "if !self.phase.is_terminal() {" "if self.phase != Phase::Done {"
notices tells-wrong-price award/record 'nothing justifies `paid`' $ledger/decide.rs "Ok(award.price)" "Ok(award.price.min(known.reserve))"
notices tells-false-ending award/record 'nothing justifies `ended`' $ledger/decide.rs "next: known.next_round()" \
    "next: known.next_round().filter(|next| next.get() != 70_000)"
notices former-member-unpaid award/paths "differ in owes" $ledger/fold.rs "Some(agent) = self.agents.get_mut(&agent)" \
    "Some(agent) = self.agents.get_mut(&agent).filter(|it| it.is_member)"
notices holder-is-forgotten award/paths "the code panics" $ledger/decide.rs "rules.keeps_account(self.survey.is_named(agent))" \
    "rules.keeps_account(self.survey.is_named(agent) && agent.node().get() != 70_000)"
notices forgotten-task-returns award/neighbour revive/is-remembered $store "self.forgotten.max(Some(task))" "Some(task)"
notices dependency-revokes award/neighbour release/by-holder-or-for-reason $store "self.0.amend(task, Amendment::DependencyDone);" \
    "self.0.amend(task, Amendment::Revoke);"
notices only-large-ledgers award/store "may only look at one record" $store "and_then(|task| self.task(task))" \
    "and_then(|task| self.task(task)).filter(|_| self.tasks.len() < 1000)"
notices visible-records award/store "needs the private fields" $store "    tasks: BTreeMap" "    pub(super) tasks: BTreeMap"
