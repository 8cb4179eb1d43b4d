//! Reads the specifications once, for the solver and for both ties.

use std::fs;
use std::sync::Arc;

use althing_prover::{Backend, Spec, check_guards, find_run, prove};
use anyhow::{Context, Result};

use crate::job::Job;

pub(crate) struct Specs {
    pub(crate) election: Arc<Spec>,
    pub(crate) award: Arc<Spec>,
    pub(crate) paxos: Arc<Spec>,
    pub(crate) log: Arc<Spec>,
    pub(crate) one_worker: Arc<Spec>,
    bootstrap: Arc<Spec>,
    leases: Arc<Spec>,
    /// Both of those, so that one pass over the paths serves both. They share no state.
    pub(crate) leadership: Spec,
}

impl Specs {
    pub(crate) fn read() -> Result<Self> {
        let nodes = read("models/proof/spec/nodes.lisp")?;
        let spec = |name| {
            let path = format!("models/proof/spec/{name}.lisp");
            // The shared part becomes a part of the first line, so that errors have the file's line numbers.
            let shared: String = nodes.lines().filter(|line| !line.starts_with(';')).collect();
            Spec::parse(&(shared + &read(&path)?)).map(Arc::new).context(path)
        };
        let without_run = |name| {
            let text = read(&format!("models/proof/spec/{name}.lisp"))?;
            anyhow::Ok(text.split("(run ").take(1).collect::<String>())
        };
        Ok(Self {
            election: spec("election")?,
            award: spec("award")?,
            paxos: spec("paxos")?,
            log: spec("log")?,
            one_worker: spec("one-worker")?,
            bootstrap: spec("bootstrap")?,
            leases: spec("leases")?,
            leadership: Spec::parse(&(nodes + &without_run("bootstrap")? + &without_run("leases")?))?,
        })
    }

    pub(crate) fn jobs<'a>(&'a self, backend: &'a Backend) -> impl Iterator<Item = Job<'a>> {
        let all = [
            ("log", &self.log),
            ("election", &self.election),
            ("award", &self.award),
            ("paxos", &self.paxos),
            ("bootstrap", &self.bootstrap),
            ("leases", &self.leases),
            ("one-worker", &self.one_worker),
        ];
        all.into_iter().flat_map(move |(name, spec)| {
            [
                Job::new(format!("{name}/induction"), "proved", || {
                    Ok(format!("for all sizes: {}", prove(spec, backend)?))
                }),
                Job::new(format!("{name}/run"), "found", || {
                    Ok(format!("a run of {} steps through all actions", find_run(spec, backend)?))
                }),
                Job::new(format!("{name}/guards"), "needed", || {
                    Ok(format!(
                        "the induction fails without any one of {} guards",
                        check_guards(spec, backend)?
                    ))
                }),
            ]
        })
    }
}

/// Reads a file of the checkout.
pub(crate) fn read(path: &str) -> Result<String> {
    let text =
        fs::read_to_string(path).with_context(|| format!("cannot read {path} in the current directory"))?;
    Ok(text.trim_start_matches('\u{feff}').into())
}
