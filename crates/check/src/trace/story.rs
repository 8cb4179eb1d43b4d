//! Tells traces as stories.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use althing::node::NodeId;

use crate::trace::annotation::{DOWN, HISTORY, NOT_STARTED, NOTE, OF_GOAL, REWOUND, WINDOW, unannotated};
use crate::trace::changes::changed_fields;
use crate::trace::{Datum, Effect, Event, Happening, Line, Trace, printable};

impl Trace {
    /// The trace as a numbered story. Each step says what happens to which node, what the node does,
    /// and how its fields and the history change. Timers are shown if they have windows. Consecutive ticks of time are one step.
    /// If the model [explains](crate::Model::explains) the property, the story begins with that sentence. The story of a
    /// liveness goal first says which nodes are down, and ends with the state of each node.
    /// Control characters are escaped, so that it is safe to print.
    pub fn story(&self) -> String {
        let mut text: String = self.preface().map(|(label, text)| format!("{label}: {text}\n")).collect();
        if !text.is_empty() {
            text += "\n";
        }
        let mut words = self.initial_words();
        let mut ticks = Ticks::default();
        let with_timers = self.lines.iter().any(|line| line.annotations(WINDOW).next().is_some());
        for (index, line) in self.lines.iter().enumerate() {
            if self.cycle == Some(index) {
                text += "-- from here on, for ever --\n";
            }
            if matches!(line.input, Happening::Tick) {
                ticks.pass(line.step);
                let next = self.lines.get(index + 1).map(|line| &line.input);
                if !matches!(next, Some(Happening::Tick)) || self.cycle == Some(index + 1) {
                    text += &ticks.tell();
                }
                continue;
            }
            let happening = line.happening();
            let _ = match line.actor() {
                Some(node) => writeln!(text, "{:>3}. {node}: {happening}", line.step),
                None => writeln!(text, "{:>3}. {happening}", line.step),
            };
            // The operations of a step that has panicked, or is not always the same, are unknown.
            let is_last = index + 1 == self.lines.len();
            let is_unknown =
                is_last && line.effects.is_empty() && self.property == "Contract" && self.cause().is_some();
            if line.actor().is_some() && !is_unknown {
                let _ = writeln!(text, "       does: {}", describe_effects(&line.effects, with_timers));
            }
            for remark in line.remarks() {
                let _ = writeln!(text, "       note: {}", indented(remark));
            }
            if let Some((before, after)) = line.change(&mut words) {
                text += &told_change(before, after);
            }
            for change in line.annotations(HISTORY) {
                let _ = writeln!(text, "       history: {}", change.replace('\n', "\n                "));
            }
        }
        if let Some(first) = self.cycle.and_then(|cycle| self.lines.get(cycle)) {
            let _ = writeln!(text, "-- and again from step {} --", first.step);
        }
        if let Some(cause) = self.cause() {
            let _ = writeln!(text, "cause: {}", cause.replace('\n', "\n       "));
        }
        if self.is_of_goal() {
            let down = self.down();
            text += "after the last step:\n";
            for (node, state) in words {
                let is_down = down.contains(&&*node.to_string()) && state != DOWN;
                let remark = if is_down { " (down)" } else { "" };
                let _ = writeln!(text, "       {node}{remark}: {}", indented(state));
            }
        }
        printable(&text)
    }

    /// Names the property that is violated, or says that none is.
    pub(super) fn outcome(&self) -> String {
        if self.property.is_empty() {
            "no invariant is violated".into()
        } else {
            format!("{} is violated", self.property)
        }
    }

    /// The [outcome](Self::outcome), which also says whether it concerns a goal, and how certain it is.
    pub(crate) fn verdict(&self) -> String {
        let kind = if self.is_of_goal() { OF_GOAL } else { "" };
        let doubt = if self.is_evidence() { ", as far as random runs can tell" } else { "" };
        format!("{kind}{}{doubt}", self.outcome())
    }

    /// A description of each node before the first step.
    pub(super) fn initial_words(&self) -> BTreeMap<NodeId, &str> {
        self.nodes.iter().zip(self.initial.iter().map(|words| unannotated(words))).collect()
    }
}

impl fmt::Display for Trace {
    /// A headline and the story. There is no newline at the end.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&printable(&self.verdict()))?;
        match (self.lines.len(), self.cycle) {
            _ if self.is_evidence() => {}
            (0, _) if self.cause().is_some() => {}
            (0, _) if self.preface().next().is_some() => write!(f, " in the initial state")?,
            (0, _) => return write!(f, " in the initial state"),
            (1, None) => write!(f, " after 1 step")?,
            (steps, None) => write!(f, " after {steps} steps")?,
            (_, Some(_)) => write!(f, " by a run that goes on for ever")?,
        }
        write!(f, ":\n\n{}", self.story().trim_end())
    }
}

/// The fields that differ or, if the descriptions have none, both of them.
fn told_change(before: &str, after: &str) -> String {
    match changed_fields(before, after) {
        Some(fields) => format!("       now:  {}\n", indented(&fields.join("\n"))),
        None if before.is_empty() || after == DOWN || [DOWN, NOT_STARTED].contains(&before) => {
            format!("       now:  {}\n", indented(after))
        }
        None => format!("       was:  {}\n       now:  {}\n", indented(before), indented(after)),
    }
}

/// Aligns the further lines of a description with its first.
fn indented(description: &str) -> String {
    description.replace('\n', "\n             ")
}

/// Counts ticks of time.
#[derive(Default)]
struct Ticks {
    /// All ticks so far.
    passed: u64,
    /// The ticks that the story has not told yet: the step of the first, and their number.
    untold: Option<(u64, u64)>,
}

impl Ticks {
    fn pass(&mut self, step: u64) {
        self.passed += 1;
        let (first, count) = self.untold.unwrap_or((step, 0));
        self.untold = Some((first, count + 1));
    }

    /// Tells the ticks that are still untold.
    fn tell(&mut self) -> String {
        let passed = self.passed;
        match self.untold.take() {
            None => String::new(),
            Some((step, 1)) => format!("{step:>3}. a tick of time passes: {passed} so far\n"),
            Some((first, count)) => {
                let last = first + count - 1;
                format!("{first:>3}. to {last}. {count} ticks of time pass: {passed} so far\n")
            }
        }
    }
}

impl Line {
    /// What happened and what the node did, on one line.
    #[cfg(feature = "stateright")]
    pub(crate) fn summary(&self) -> String {
        format!("{} -> {}", self.happening(), describe_effects(&self.effects, false))
    }

    /// The node that did something. `None` if something happened to the network.
    pub(super) fn actor(&self) -> Option<NodeId> {
        match self.input {
            Happening::Restart if self.caption() == Some(REWOUND) => None,
            Happening::Event(_) | Happening::Duplicate(_) | Happening::Crash(_) | Happening::Restart => {
                Some(self.node)
            }
            Happening::Lose(_) | Happening::Cut(_) | Happening::Heal | Happening::Tick => None,
        }
    }

    /// What happened, without the name of the actor.
    pub(crate) fn happening(&self) -> String {
        let receiver = if matches!(self.input, Happening::Lose(_)) {
            format!(" to {}", self.node)
        } else {
            String::new()
        };
        match (self.event(), self.caption()) {
            (Some(event), Some(caption)) => format!("{}{receiver}, {caption}", describe_event(event)),
            (None, Some(caption)) => caption.into(),
            (_, None) => describe_happening(&self.input) + &receiver,
        }
    }

    /// What else a reader needs to know about the step.
    pub(super) fn remarks(&self) -> impl Iterator<Item = &str> {
        self.annotations(NOTE).chain(self.annotations(WINDOW))
    }

    pub(crate) fn event(&self) -> Option<&Event> {
        match &self.input {
            Happening::Event(event)
            | Happening::Duplicate(event)
            | Happening::Crash(event)
            | Happening::Lose(event) => Some(event),
            Happening::Restart | Happening::Cut(_) | Happening::Heal | Happening::Tick => None,
        }
    }

    /// The message that arrived or was lost, with its sender.
    pub(super) fn message(&self) -> Option<(NodeId, &Datum)> {
        match self.event()? {
            Event::Message { from, message } => Some((*from, message)),
            Event::Timer(_) | Event::Input(_) => None,
        }
    }

    /// The descriptions of the node before and after the step, if they differ. Updates `words`.
    pub(super) fn change<'a>(&'a self, words: &mut BTreeMap<NodeId, &'a str>) -> Option<(&'a str, &'a str)> {
        let after = Some(unannotated(&self.state)).filter(|after| !after.is_empty())?;
        let before = words.insert(self.node, after).unwrap_or_default();
        (before != after).then_some((before, after))
    }
}

fn describe_happening(input: &Happening) -> String {
    match input {
        Happening::Event(event) => describe_event(event),
        Happening::Duplicate(event) => format!("{} (a copy stays in flight)", describe_event(event)),
        Happening::Crash(event) => format!("{}, crash", describe_event(event)),
        Happening::Restart => "crash and restart".into(),
        Happening::Lose(event) => format!("lost: {}", describe_event(event)),
        Happening::Cut(side) => format!("the network is cut between {side:?} and the others"),
        Happening::Heal => "the network is whole again".into(),
        Happening::Tick => "a tick of time passes".into(),
    }
}

pub(crate) fn describe_event(event: &Event) -> String {
    match event {
        Event::Message { from, message } => format!("{message:?} from {from}"),
        Event::Timer(timer) => format!("timer {timer:?} expires"),
        Event::Input(input) => format!("input {input:?}"),
    }
}

/// Describes operations. Equal messages to several nodes are told as one.
pub(crate) fn describe_effects(effects: &[Effect], with_timers: bool) -> String {
    let mut text = String::new();
    let mut said: Option<&Datum> = None;
    for effect in effects {
        let (separator, words) = match effect {
            Effect::Send { to, message } if said == Some(message) => (", ", format!("{to}")),
            Effect::Send { to, message } => ("; ", format!("send {message:?} to {to}")),
            Effect::Write(write) => ("; ", format!("write {write:?}")),
            Effect::Sync => ("; ", "sync".into()),
            Effect::Output(output) => ("; ", format!("say {output:?}")),
            Effect::Arm(timer) if with_timers => ("; ", format!("arm {timer:?}")),
            Effect::Disarm(timer) if with_timers => ("; ", format!("disarm {timer:?}")),
            Effect::Arm(_) | Effect::Disarm(_) => continue,
        };
        said = if let Effect::Send { message, .. } = effect { Some(message) } else { None };
        if !text.is_empty() {
            text += separator;
        }
        text += &words;
    }
    if text.is_empty() { "nothing".into() } else { text }
}

/// Truncates a long text, and marks the cut.
pub(crate) fn shortened(text: String) -> String {
    const MAX_CHARS: usize = 300;
    match text.char_indices().nth(MAX_CHARS) {
        Some((end, _)) => format!("{} ...", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use crate::trace::sample;

    #[test]
    fn a_story_says_what_changed_in_each_step() {
        let expected = "  1. n0: timer Tick expires
       does: send Ping to n1, n2
       was:  idle
       now:  waiting
  2. n1: Ping from n0
       does: send Pong to n0
  3. lost: Ping from n0 to n2
  4. n0: Pong from n1
       does: nothing
       was:  waiting
       now:  answered
  5. the network is cut between {n0} and the others
  6. n0: crash and restart
       does: nothing
       was:  answered
       now:  idle
  7. n1: Ping from n0 (a copy stays in flight)
       does: send Pong to n0
  8. n0: Pong from n1
       does: nothing
       was:  idle
       now:  answered
  9. n2: Hello from n0
       does: nothing
";
        assert_eq!(sample::trace().story(), expected);
    }

    #[test]
    fn a_preface_comes_first_and_changes_nothing_else() {
        let without_steps = super::Trace { lines: Vec::new(), ..sample::trace() };
        for trace in [sample::trace(), without_steps.because("a panic")] {
            let prefaced = trace.clone().prefaced("model", "ping").prefaced("bounds", "nodes: 3");
            assert_eq!(prefaced.story(), format!("model: ping\nbounds: nodes: 3\n\n{}", trace.story()));
            assert_eq!(prefaced.cause(), trace.cause());
            assert_eq!((prefaced.itf(), prefaced.shiviz()), (trace.itf(), trace.shiviz()));
        }
    }

    #[test]
    fn a_description_cannot_control_the_terminal() {
        let mut trace = sample::lasso();
        trace.lines[0].state = "\x1b[2J\r\u{202e}\n  2. fake".into();
        let expected = "now:  \\u001b[2J\\u000d\\u202e\n               2. fake\n";
        assert!(trace.story().contains(expected), "{}", trace.story());
    }

    #[test]
    fn consecutive_ticks_are_one_step_of_a_story() {
        let expected = "  1. a tick of time passes: 1 so far
  2. n0: timer Tick expires
       does: send Ping to n1, n2
       was:  idle
       now:  waiting
  3. to 5. 3 ticks of time pass: 4 so far
-- from here on, for ever --
  6. to 7. 2 ticks of time pass: 6 so far
-- and again from step 6 --
";
        assert_eq!(sample::ticks().story(), expected);
    }

    #[test]
    fn a_story_says_where_its_cycle_begins() {
        let expected = "  1. n0: timer Tick expires
       does: send Ping to n1, n2
       was:  idle
       now:  waiting
-- from here on, for ever --
  2. n1: Ping from n0
       does: send Pong to n0
-- and again from step 2 --
";
        assert_eq!(sample::lasso().story(), expected);
    }
}
