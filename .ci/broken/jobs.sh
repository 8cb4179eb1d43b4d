# shellcheck shell=bash
# Bugs in the table that gives each job's key one worker, for .ci/prove-broken.
workers=src/contract_net/jobs/workers.rs

notices late-attempt-takes-the-key jobs/workers "the code panics" $workers "self.of(&key).is_some()" \
    "self.of(&key).is_some_and(|worker| attempt.get().wrapping_sub(worker.get()) != 1 << 40)"
notices attempts-alias jobs/workers "the code panics" $workers "self.of(key) == Some(attempt)" \
    "self.of(key).is_some_and(|worker| worker.get() as u32 == attempt.get() as u32)"
