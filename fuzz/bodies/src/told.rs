//! Reads the events of a trace.

use althing::machine::{Event, Machine};
use althing::outbox::Op;
use althing_check::trace::{Happening, Header, Line, read_lines};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// An event of a trace: something that happened to a node.
pub(crate) enum Told<M: Machine> {
    Event(Event<M>),
    Restart,
}

/// The events in the lines after this header, for all nodes; the caller applies them all to a single
/// node. Returns nothing if any line does not fit this machine.
pub(crate) fn read_trace<M: Machine>(header: &Header, file: &[u8]) -> Vec<Told<M>>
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
