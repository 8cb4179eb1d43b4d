//! The examples in the help of the kit's commands.

pub fn of(command: &str) -> Option<&'static str> {
    let all = [
        ("check", CHECK),
        ("mutants", MUTANTS),
        ("liveness", LIVENESS),
        ("walk", WALK),
        ("explore", EXPLORE),
        ("replay", REPLAY),
    ];
    all.into_iter().find(|(name, _)| *name == command).map(|(_, examples)| examples)
}

const CHECK: &str = "\
Examples:
  althing check raft                                       the quick profiles of one model
  althing check --bounds figure-8                          one profile by name
  althing check raft-election --bounds nodes=3,terms=3     your own bounds; the others keep their defaults
  althing check --bounds full --time-limit 10m             the large profiles, for at most ten minutes
  althing check --bounds four-terms --spill states         on disk; the same command resumes after Ctrl-C
  althing check contract-net-timed --bounds claims=1,drift=0,short=1
                                                           a lease that is too short: two agents do one task";

const MUTANTS: &str = "\
Examples:
  althing mutants raft-election                          every mutant of one model
  althing mutants raft --mutant commit-earlier-term      one mutant, with the run that catches it
  althing mutants raft-election --mutant old-vote --trace-out traces
  althing replay traces/raft-election-old-vote.jsonl     run it again";

const LIVENESS: &str = "\
Examples:
  althing liveness                                       every profile and mutant
  althing liveness --mutant pre-vote-never-won           one mutant, with a run that never reaches its goal";

const WALK: &str = "\
Examples:
  althing walk raft --seeds 0..1000                      a thousand walks of one model
  althing walk raft --seeds 17 --steps 5000              a longer walk from one seed
  althing walk raft --bounds nodes=5,pre_vote=1          fix some bounds; each seed draws the others
  althing walk raft-election --seeds 11 --bounds nodes=3 --steps 12 --show
                                                         the steps of an election that succeeds
  althing walk raft-election --mutant old-vote           walks that find a mutant
  althing walk --seeds 0..100000 --shard 2/5 --json      the second of five machines; merge their lines with `cat`";

const REPLAY: &str = "\
Examples:
  althing mutants raft-election --mutant old-vote --trace-out traces
  althing replay traces/raft-election-old-vote.jsonl";

const EXPLORE: &str = "\
Examples:
  althing explore raft-election                          then open http://127.0.0.1:3000/
  althing explore raft --bounds figure-8 --listen 127.0.0.1:8080";
