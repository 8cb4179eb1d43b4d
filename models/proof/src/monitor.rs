//! Judges concrete steps, and remembers the first one that a specification forbids.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, OnceLock};

use althing_prover::{Record, Spec, violation};
use anyhow::{Result, anyhow, bail, ensure};

use crate::ties::Recorder;

pub(crate) type Records = Vec<Record<&'static str, u128>>;

impl Recorder for Records {
    fn record(&mut self, verb: &'static str, name: &'static str, values: &[u128]) {
        self.push(Record { verb, name, values: values.to_vec() });
    }
}

pub(crate) struct Monitor {
    spec: Arc<Spec>,
    seen: Mutex<Seen>,
    /// A violation, or why a step could not be judged.
    failure: OnceLock<Result<String>>,
}

#[derive(Default)]
struct Seen {
    steps: usize,
    hashers: [RandomState; 2],
    /// Fingerprints of the records that have passed. Most steps repeat those of another.
    passed: HashSet<[u64; 2]>,
    actions: BTreeSet<&'static str>,
    has_initial_state: bool,
}

impl Monitor {
    pub(crate) fn new(spec: &Arc<Spec>) -> Arc<Self> {
        Arc::new(Self { spec: spec.clone(), seen: Mutex::default(), failure: OnceLock::new() })
    }

    /// Whether the specification allows the step that a tie records. A tie may begin again for each task.
    pub(crate) fn allows(&self, tie: impl FnOnce(&mut Records)) -> bool {
        let mut records = Records::new();
        tie(&mut records);
        let mut seen = self.seen.lock().expect("the judge does not panic");
        seen.steps += usize::from(!records.is_empty());
        for part in records.chunk_by(|_, next| next.verb != "begin") {
            let fingerprint = seen.hashers.each_ref().map(|hasher| hasher.hash_one(part));
            if seen.passed.contains(&fingerprint) {
                continue;
            }
            if let Some(failure) = violation(&self.spec, part).transpose() {
                self.failure.get_or_init(|| failure);
                return false;
            }
            seen.passed.insert(fingerprint);
            seen.actions.extend(part.iter().filter(|it| it.verb == "act").map(|it| it.name));
            seen.has_initial_state |= part.iter().any(|it| it.verb == "initial");
        }
        true
    }

    pub(crate) fn violation(&self) -> Result<Option<&str>> {
        self.failure.get().map(Result::as_deref).transpose().map_err(|error| anyhow!("{error:#}"))
    }

    /// The number of steps. Fails unless all have passed, and have taken all actions but these.
    pub(crate) fn conclude(&self, elsewhere: &[&str]) -> Result<usize> {
        if let Some(violation) = self.violation()? {
            bail!("{violation}");
        }
        let seen = self.seen.lock().expect("the judge does not panic");
        let missing: Vec<_> =
            self.spec.actions().filter(|it| !seen.actions.contains(it) && !elsewhere.contains(it)).collect();
        ensure!(missing.is_empty(), "no step takes {missing:?}");
        ensure!(seen.has_initial_state, "no step begins in an initial state");
        Ok(seen.steps)
    }
}
