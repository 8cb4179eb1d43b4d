//! Notices when one call of a [`Cluster`](crate::Cluster) undoes another.

use crate::space::caveat::{Caveat, CaveatKind};

#[derive(Default)]
pub(crate) struct Calls {
    methods: Vec<&'static str>,
    /// A sentence for each call that has replaced something.
    replaced: Vec<String>,
}

impl Calls {
    /// Notes a call of a method that replaces what an earlier call has declared.
    pub(crate) fn add(&mut self, method: &'static str) {
        if self.has(method) {
            self.replaced.push(format!("{method}() was called again, and only the last call counts"));
        }
        self.methods.push(method);
    }

    /// Notes a call of a method that adds to what earlier calls have declared.
    pub(crate) fn add_up(&mut self, method: &'static str) {
        self.methods.push(method);
    }

    /// Notes a call of `live`, which adds goals but replaces their timing.
    pub(crate) fn add_liveness(&mut self) {
        if self.has("live") {
            self.replaced.push(
                "live() was called again, so all goals were checked with the timing of the last call".into(),
            );
        }
        self.methods.push("live");
    }

    /// Sets a limit. Raising it undoes nothing.
    pub(crate) fn set(&mut self, method: &str, name: &str, limit: &mut u8, new: u8) {
        if new < *limit {
            self.replaced.push(format!("{method}() has lowered {name} from {limit} to {new}"));
        }
        *limit = new;
    }

    pub(crate) fn has(&self, method: &str) -> bool {
        self.methods.contains(&method)
    }

    pub(crate) fn count(&self, method: &str) -> usize {
        self.methods.iter().filter(|called| **called == method).count()
    }

    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        self.replaced.iter().map(|sentence| Caveat::new(CaveatKind::Replaced, sentence)).collect()
    }
}
