# Bugs of the election and of the outbox. .ci/prove-broken sources this file.
election=src/raft/election/mod.rs
timeout="fn lease_timeout(&mut self) {"
usurps="self.role = Role::Leader { active: NodeSet::EMPTY };"
notices weak-specification election/induction '`elected` can be false after `win`' models/proof/spec/election.lisp \
    "(guard has-majority (majority q))" ""
notices negated-fact election/paths "cannot know" models/proof/spec/election.lisp "(voted v t me)" "(not (voted v t v))"
notices one-size-of-cluster election/paths win/has-majority src/quorum.rs "voters / 2 + 1" "voters / 2 + (voters != 100) as u8"
notices last-turn-of-a-loop election/paths 'nothing justifies `leads`' $election "for peer in self.others() {" \
    "for (turn, peer) in self.others().iter().enumerate() { if turn == 126 { out.send(peer, Message::Heartbeat { term: self.term() }); }"
notices no-sync election/paths "the guard" $election "self.ballot.record(" "self.ballot.record_behind("
notices lying-accessor election/paths win/has-majority $election "matches!(self.role, Role::Leader { .. })" \
    "matches!(self.role, Role::Leader { .. }) || self.term().get() == 1 << 40"
notices nodes-alias election/paths win/votes-are-real src/node.rs "1_u128.unbounded_shl(self.0)" "1_u128.wrapping_shl(self.0)"
notices only-raft-calls-it election/calls write/vote-stays $election "self.become_follower(self.term(), None, out);" \
    "self.set_ballot(Ballot { vote: None, ..*self.ballot }, out);"
notices voters-change election/paths "the code panics" $election "$timeout" "$timeout self.voters = Voters::of(NodeSet::only(self.id()));"
notices hidden-field election/paths "the code panics" $election "    role: Role," "    role: Role, count: u8," "role, voters: config" \
    "role, count: 0, voters: config" "$timeout" "$timeout self.count += 1; if self.count == 9 { $usurps }"
notices hidden-static election/paths "is not supported" $election "$timeout" \
    "$timeout use core::sync::atomic::*; static N: AtomicU8 = AtomicU8::new(0); if N.fetch_add(1, Ordering::Relaxed) == 9 { $usurps }"
notices hidden-by-equality election/methods "PartialEq for" $election "impl<T: Value" \
    "struct Count(u8); impl PartialEq for Count { fn eq(&self, _: &Self) -> bool { true } } impl<T: Value"
notices hidden-by-feature library/features "cfg!" $election "$timeout" "$timeout if cfg!(feature = \"serde\") { $usurps }"
notices new-method election/methods 'never calls `Election::usurp`' $election "$timeout" "pub(crate) fn usurp(&mut self) { $usurps } $timeout"
notices new-event election/paths "harness/src/election.rs" $election "    Advance(C)," "    Advance(C), Usurp," \
    "Event::Timer(timer) =>" "Event::Input(Input::Usurp) => { $usurps } Event::Timer(timer) =>"
notices method-in-a-new-file election/methods 'never calls `Election::count`' src/raft/election/proxy.rs "" \
    "impl super::Election { pub fn count(&mut self, votes: crate::NodeSet) { self.role = super::Role::Candidate { votes }; } }"
notices function-in-a-new-file election/methods 'never calls `::step`' src/raft/election/proxy.rs "" \
    "pub fn step(it: &mut super::Election) { it.role = super::Role::Leader { active: it.others() }; }"
notices raft-makes-any-state election/methods 'calls `from_parts`' src/raft/proxy.rs "" \
    "fn crown(it: &Election, role: Role) -> Election { Election::from_parts(*it.config(), it.durable(), (), role) }"
notices quorum-under-a-default-feature election/paths win/has-majority src/quorum.rs "voters / 2 + 1" \
    "voters / 2 + !cfg!(all(feature = \"serde\", feature = \"replicated\", feature = \"coordination\")) as u8"
notices quorum-under-another-feature library/features arbitrary src/raft/election/rules.rs "impl Rules for Published {" \
    "impl Rules for Published { #[cfg(feature = \"arbitrary\")] fn wins(&self, _: NodeSet, _: NodeSet) -> bool { true }"
notices new-default-feature library/features "the harness needs" Cargo.toml 'default = [' 'default = ["arbitrary", '

outbox=src/outbox.rs
write="self.add(|| Op::Write(write));"
notices long-batch-loses-syncs outbox/paths "the code panics" $outbox "$write" "$write if self.ops.len() > 1_000 { return; }"
notices one-length-skips-a-barrier outbox/paths "the code panics" $outbox "if !self.behind.is_empty() {" \
    "if self.behind.len() as u32 > 0 {"
notices outbox-counts-its-syncs outbox/paths "missing field" $outbox "    keeps_writes_apart: bool," "    keeps_writes_apart: bool, syncs: u16," \
    "apart: false }" "apart: false, syncs: 0 }" "apart: true }" "apart: true, syncs: 0 }"
notices step-reads-its-outbox election/methods "more than append" $election "let before = self.status();" \
    "let before = self.status(); if !out.is_empty() { $usurps }"
