//! The code behind the fuzz targets. The targets in `fuzz/fuzz_targets` only call these functions, so
//! ordinary tests can run the corpus without the fuzzer and its toolchain.
//!
//! Each function panics with an explanation if it finds a defect.
#![cfg(feature = "bodies")]
#![forbid(unsafe_code)]

use althing::machine::{Event, Machine};
use althing::outbox::Op;
use althing_check::Model;
use althing_check::bounds::NamedBounds;
use althing_check::trace::{Happening, Header, Line, read_lines};
use althing_check::walk::{Kind, Walk, Weights};
use serde::Serialize;
use serde::de::DeserializeOwned;

mod contract_net;
mod election;
mod near;
mod raft;
mod table;

pub use contract_net::{contract_net_decode, contract_net_walk};
pub use election::{election_decode, election_walk};
pub use raft::{raft_decode, raft_walk};
pub use table::table_read;

/// Walks a model within these bounds. The bytes are one weight per kind of step, and then two bytes per
/// step.
fn walk(model: &Model, bounds: &impl NamedBounds, bytes: &[u8]) {
    let text = bounds.text();
    let space = model.space(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
    let Some((weights, rest)) = bytes.split_first_chunk::<{ Kind::COUNT }>() else { return };
    let mut walk = Walk::new(&space);
    walk.set_weights(Weights::new(*weights));
    let mut steps = rest.chunks_exact(2).map(|step| u32::from_be_bytes([step[0], step[1], 0, 0]));
    let walked = steps.try_for_each(|choice| walk.step(choice).map(drop));
    if let Err(violation) = walked.and_then(|()| walk.end()) {
        panic!("{text}: {}", violation.story(&space));
    }
}

/// An event of a trace: something that happened to a node.
enum Told<M: Machine> {
    Event(Event<M>),
    Restart,
}

/// The events in the lines after this header, for all nodes; the caller applies them all to a single
/// node. Returns nothing if any line does not fit this machine.
fn read_trace<M: Machine>(header: &Header, file: &[u8]) -> Vec<Told<M>>
where
    Event<M>: DeserializeOwned,
    Op<M>: DeserializeOwned,
{
    let lines = read_lines(header, file).unwrap_or_default();
    let told: serde_json::Result<Vec<_>> = lines.iter().map(read_line).collect();
    told.unwrap_or_default().into_iter().flatten().collect()
}

fn read_line<M: Machine>(line: &Line) -> serde_json::Result<Option<Told<M>>>
where
    Event<M>: DeserializeOwned,
    Op<M>: DeserializeOwned,
{
    let _: Vec<Op<M>> = typed(&line.effects)?;
    Ok(match &line.input {
        Happening::Event(event) | Happening::Duplicate(event) => Some(Told::Event(typed(event)?)),
        Happening::Crash(event) => typed::<Event<M>>(event).map(|_| Some(Told::Restart))?,
        Happening::Lose(event) => typed::<Event<M>>(event).map(|_| None)?,
        Happening::Restart => Some(Told::Restart),
        Happening::Cut(_) | Happening::Heal | Happening::Tick => None,
    })
}

/// Converts a part of a trace to the machine's own type, by way of JSON.
fn typed<T: DeserializeOwned>(written: &impl Serialize) -> serde_json::Result<T> {
    serde_json::from_str(&serde_json::to_string(written)?)
}

#[cfg(test)]
mod tests {
    use althing_check::trace::read_header;
    use althing_models::raft::{Server, model};

    use super::*;

    #[test]
    fn the_traces_in_the_corpus_are_read_and_run_again() {
        let mut file: &[u8] = include_bytes!("../../corpus/raft_decode/trace-3.jsonl");
        let header = read_header(&mut file).expect("the file is a trace");
        assert_eq!(model().replay(&header, file).expect("the trace conforms to the model").steps, 60);
        assert!(read_trace::<Server>(&header, file).len() > 30);
    }
}
