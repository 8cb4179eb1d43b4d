//! Draws traces as sequence diagrams in Mermaid's language.

use std::fmt::Write as _;

use crate::trace::changes::changed_fields;
use crate::trace::deliveries::Sent;
use crate::trace::{Happening, Line, Trace, printable};

impl Trace {
    /// The trace as a sequence diagram in Mermaid's language. Each message that arrives or is lost is
    /// an arrow. Everything else is a note, and so is each change of a node. The last eight messages that are still in
    /// flight follow as dashed arrows. A node is shown with its role, if all its descriptions begin with the same type name.
    pub fn mermaid(&self) -> String {
        let mut text = String::from("sequenceDiagram\n");
        for node in self.nodes {
            let _ = match self.role(node) {
                Some(role) => writeln!(text, "    participant {node} as {node} {role}"),
                None => writeln!(text, "    participant {node}"),
            };
        }
        let all = self.everybody();
        let mut words = self.initial_words();
        let mut indent = "    ";
        for (index, line) in self.lines.iter().enumerate() {
            if self.cycle == Some(index) {
                text += "    loop for ever\n";
                indent = "        ";
            }
            let _ = writeln!(text, "{indent}{}", picture(line, &all));
            if let Some((before, after)) = line.change(&mut words) {
                let after =
                    &changed_fields(before, after).map_or_else(|| after.into(), |fields| fields.join(", "));
                let _ = writeln!(text, "{indent}Note over {}: {}", line.node, escape(after));
            }
        }
        if self.cycle.is_some_and(|cycle| cycle < self.lines.len()) {
            text += "    end\n";
        }
        for Sent { step, from, to, message } in self.deliveries().in_flight {
            let message = escape(&format!("{message:?}"));
            let _ = writeln!(text, "    {from}--){to}: in flight since step {step}: {message}");
        }
        let _ = writeln!(text, "    Note over {all}: {}", escape(&self.outcome()));
        text
    }

    /// The place for a note that concerns all nodes.
    fn everybody(&self) -> String {
        let mut nodes = self.nodes.iter();
        let first = nodes.next().unwrap_or_default();
        nodes.last().map_or_else(|| first.to_string(), |last| format!("{first},{last}"))
    }
}

/// The arrow or note for a step.
fn picture(line: &Line, all: &str) -> String {
    let Line { step, node, input, .. } = line;
    if let Some((from, message)) = line.message() {
        let (arrow, remark) = match input {
            Happening::Lose(_) => ("-x", ""),
            Happening::Crash(_) => ("->>", ", crash"),
            Happening::Duplicate(_) => ("->>", " (a copy stays in flight)"),
            Happening::Event(_) | Happening::Restart => ("->>", ""),
            Happening::Cut(_) | Happening::Heal | Happening::Tick => ("->>", ""),
        };
        return format!("{from}{arrow}{node}: {step}. {}{remark}", escape(&format!("{message:?}")));
    }
    let over = line.actor().map_or_else(|| all.to_owned(), |node| node.to_string());
    format!("Note over {over}: {step}. {}", escape(&line.happening()))
}

/// Writes the characters that mean something to Mermaid as entity codes, which it shows as they were.
fn escape(text: &str) -> String {
    let text = printable(text);
    let mut escaped = String::new();
    for (at, char) in text.char_indices() {
        let is_special = match char {
            // The end of a statement, comments, directives, HTML, Markdown and formulas.
            ';' | '#' | '%' | '<' | '&' | '`' | '$' => true,
            // Mermaid's own placeholders for entity codes begin with these.
            '\u{fb02}' | '\u{b6}' => true,
            // `wrap:` is an option, and `style:#...;` is taken for a colour.
            ':' => text[..at].ends_with("wrap") || !text[at..].starts_with(": "),
            // A text must not be blank.
            ' ' | '\t' => at == 0,
            _ => false,
        };
        match char {
            '\n' => escaped += "<br>",
            _ if is_special => escaped += &format!("#{};", u32::from(char)),
            _ => escaped.push(char),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::escape;
    use crate::trace::sample;

    #[test]
    fn a_diagram_has_an_arrow_for_each_message_and_a_note_for_each_change() {
        let expected = "\
sequenceDiagram
    participant n0
    participant n1
    participant n2
    Note over n0: 1. timer Tick expires
    Note over n0: waiting
    n0->>n1: 2. Ping
    n0-xn2: 3. Ping
    n1->>n0: 4. Pong
    Note over n0: answered
    Note over n0,n2: 5. the network is cut between {n0} and the others
    Note over n0: 6. crash and restart
    Note over n0: idle
    n0->>n1: 7. Ping (a copy stays in flight)
    n1->>n0: 8. Pong
    Note over n0: answered
    n0->>n2: 9. Hello
    Note over n0,n2: Answered is violated
";
        assert_eq!(sample::trace().mermaid(), expected);
    }

    #[test]
    fn a_diagram_ends_with_the_latest_messages_in_flight() {
        let mut trace = sample::trace();
        trace.lines.truncate(2);
        let ending = "    n0--)n2: in flight since step 1: Ping
    n1--)n0: in flight since step 2: Pong
    Note over n0,n2: Answered is violated
";
        assert!(trace.mermaid().ends_with(ending), "{}", trace.mermaid());

        trace.lines = vec![trace.lines[0].clone(); 5];
        assert_eq!(trace.mermaid().matches("in flight").count(), 8);
        assert!(!trace.mermaid().contains("since step 1:"));
    }

    #[test]
    fn a_cycle_is_drawn_as_a_loop() {
        let expected = "\
sequenceDiagram
    participant n0
    participant n1
    participant n2
    Note over n0: 1. timer Tick expires
    Note over n0: waiting
    loop for ever
        n0->>n1: 2. Ping
    end
    Note over n0,n2: Answered is violated
";
        assert_eq!(sample::lasso().mermaid(), expected);
    }

    #[test]
    fn characters_with_a_meaning_in_mermaid_are_replaced() {
        assert_eq!(escape("a; b #1\nend"), "a#59; b #35;1<br>end");
        assert_eq!(escape("%% <b> `c` $$ &lt"), "#37;#37; #60;b> #96;c#96; #36;#36; #38;lt");
        assert_eq!(escape("wrap: A { b: C::D }"), "wrap#58; A { b: C#58;#58;D }");
        assert_eq!(escape(" "), "#32;");
    }

    #[test]
    fn a_participant_has_the_name_of_its_role() {
        let mut trace = sample::lasso();
        trace.initial[2] = "Client { value: 7 }".into();
        assert!(trace.mermaid().contains("    participant n1\n    participant n2 as n2 Client\n"));
    }
}
