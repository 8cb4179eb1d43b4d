//! Traces for the tests of this module, made by hand. Nodes ping each other, and say hello when they
//! start.

use althing::node::{NodeId, NodeSet};

use crate::trace::{Codec, Datum, Effect, Event, Happening, Line, Trace};

#[derive(Clone, Copy, Debug)]
enum Word {
    Ping,
    Pong,
    Hello,
    Tick,
}

fn datum(word: Word) -> Datum {
    Codec::WORDS.write(&word)
}

/// n0 pings n1 twice, and restarts in between. A message is lost, and the network is cut.
pub(super) fn trace() -> Trace {
    let node = |number| NodeId::new(number).expect("a node");
    let event = |from, message| Event::Message { from: node(from), message: datum(message) };
    let send = |to, message| Effect::Send { to: node(to), message: datum(message) };
    let happenings = [
        (
            0,
            Happening::Event(Event::Timer(datum(Word::Tick))),
            vec![send(1, Word::Ping), send(2, Word::Ping)],
            "waiting",
        ),
        (1, Happening::Event(event(0, Word::Ping)), vec![send(0, Word::Pong)], "idle"),
        (2, Happening::Lose(event(0, Word::Ping)), vec![], ""),
        (0, Happening::Event(event(1, Word::Pong)), vec![], "answered"),
        (0, Happening::Cut(NodeSet::only(node(0))), vec![], ""),
        (0, Happening::Restart, vec![], "idle"),
        (1, Happening::Duplicate(event(0, Word::Ping)), vec![send(0, Word::Pong)], "idle"),
        (0, Happening::Event(event(1, Word::Pong)), vec![], "answered"),
        (2, Happening::Event(event(0, Word::Hello)), vec![], "idle"),
    ];
    let lines = (1..).zip(happenings).map(|(step, (number, input, effects, state))| Line {
        step,
        node: node(number),
        input,
        effects,
        state: state.into(),
    });
    Trace {
        property: "Answered".into(),
        nodes: NodeSet::first(3),
        initial: vec!["idle".into(); 3],
        lines: lines.collect(),
        cycle: None,
    }
}

/// The first step between ticks of time. The last two ticks repeat for ever.
pub(super) fn ticks() -> Trace {
    let trace = trace();
    let node = NodeId::default();
    let tick = || Line { node, input: Happening::Tick, effects: vec![], state: String::new(), step: 0 };
    let lines = [tick(), trace.lines[0].clone()].into_iter().chain(std::iter::repeat_with(tick).take(5));
    let lines = (1..).zip(lines).map(|(step, line)| Line { step, ..line }).collect();
    Trace { lines, cycle: Some(5), ..trace }
}

/// The first two steps. The second repeats for ever.
pub(super) fn lasso() -> Trace {
    let trace = trace();
    Trace { lines: trace.lines[..2].to_vec(), cycle: Some(1), ..trace }
}
