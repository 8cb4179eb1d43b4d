# shellcheck shell=bash
# Bugs in `Leadership` that show only beyond the bounds of its model. .ci/prove-broken sources this.
# "The code panics" here means that an assertion of the harness fails: on the durations, or on the invariant.

leadership=src/raft/leadership/mod.rs
lease_rules=src/raft/leadership/rules.rs

# Rule 1: a leader acts only under a lease.
notices lease-from-half-of-100 leases/paths hold/has-majority $lease_rules "quorum::is_majority(grants, voters)" \
    "quorum::is_majority(grants, voters) || voters.len() == 100 && grants.intersection(voters).len() == 50"
notices renewals-alias leases/paths hold/grants-are-real $lease_rules "granted == pending" \
    "granted.term == pending.term && granted.number as u32 == pending.number as u32"
notices one-lease-never-ends leases/paths stop/has-let-go $leadership "if tenure.granted == Some(renewal) {" \
    "if tenure.granted == Some(renewal) && renewal.number != 1 << 40 {"
notices lying-lease leases/paths stop/has-let-go $leadership "self.tenure.as_ref()?.granted" \
    "self.tenure.as_ref().and_then(|it| it.granted.or(Some(it.latest).filter(|it| it.number == 1 << 40)))"
notices truncated-token leases/paths hold/timer-runs $leadership "Output::Elected(tenure.latest.term)" \
    "Output::Elected(Term::new(tenure.latest.term.get() % (1 << 48)))"
notices sync-before-deposed leases/paths "the code panics" $leadership "out.output(Output::Deposed(granted.term));
                out.disarm(Timer::Lease(granted));" "if granted.number == 1 << 40 { self.disk.record(*self.disk, out); }
                out.output(Output::Deposed(granted.term)); out.disarm(Timer::Lease(granted));"

# Rule 2: a winner first waits.
notices no-wait-in-one-term leases/paths 'nothing justifies `waited`' $leadership "it.latest.number > 0 &&" \
    "(it.latest.number > 0 || it.latest.term.get() == 1 << 40) &&"
notices short-wait-for-one-lease leases/paths "the code panics" src/clock.rs "self.0 * 2 - self.0 / 2" \
    "if self.0.as_secs() == 4_321 { self.0 + self.0 / 2 } else { self.0 * 2 - self.0 / 2 }"

# Rule 3: the bootstrap.
notices bootstrap-without-voter-127 leases/paths join/all-agree $lease_rules "agreed == voters" \
    "agreed.bits() << 1 == voters.bits() << 1"
notices leases-differ-by-nanoseconds leases/paths "the code panics" $lease_rules "ours == theirs" \
    "ours == theirs || ours == Settings { timing: ours.timing, ..theirs } && theirs.timing.lease().subsec_nanos() == 77"
notices one-peer-ends-the-bootstrap leases/paths join/all-agree $lease_rules "witness == own" \
    "witness == own || witness.get() == 99"
notices vote-before-the-bootstrap leases/paths 'nothing justifies `joined`' $leadership \
    "Message::Election(..) if !is_running" \
    "Message::Election(it, _) if !is_running && (from.get() != 99 || !matches!(it, election::Message::RequestVote { .. }))"

# Rules 4 and 5: the fast failover.
failover=src/raft/leadership/failover.rs
notices one-grant-keeps-the-silence leases/paths grant/silence-has-restarted $leadership "            self.note_grant(renewal, out);" \
    "if renewal.number != 1 << 40 { self.note_grant(renewal, out); }"
notices one-start-is-vacant leases/paths 'nothing justifies `quiet`' $failover "is_vacant: false" "is_vacant: granted.term.get() == 1 << 40"
notices one-voter-ends-the-wait leases/paths skip-wait/has-majority $lease_rules "quorum::is_majority(reporters, voters)" \
    "quorum::is_majority(reporters, voters) || reporters.bits() == 1 << 99"
notices one-waiting-winner-hands-over leases/paths resign/has-waited $lease_rules "latest.number > 0" \
    "latest.number > 0 || latest.term.get() == 1 << 40"
notices hand-overs-alias leases/paths accept-hand-over/granted-nothing-later $lease_rules "granted <= resigned" \
    "granted.get() as u32 <= resigned.get() as u32"
# The bug takes the nanosecond off directly. With a second division of the lease, the check fails too, but by a timeout.
notices grace-rounded-down leases/paths "the code panics" src/raft/leadership/message.rs "timing.grace()..=timing.grace()" \
    "timing.grace().saturating_sub(Duration::from_nanos(1))..=timing.grace()"

# The theorem needs the lemma on clocks, and the lemma needs its numbers.
notices too-much-drift leases/induction '`wait-outlasts-work` is false' models/proof/spec/leases.lisp \
    "(slowest-works (/ 1 11)" "(slowest-works (/ 91 1000)"
notices short-grace leases/induction '`grace-outlasts-work` is false' models/proof/spec/leases.lisp "(/ 3 10)" "(/ 299 1000)"
notices no-lemma-on-clocks leases/induction '`work-is-over` can be false' models/proof/spec/leases.lisp \
    "(lemma " "(remark "
