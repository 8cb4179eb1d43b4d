//! Writes a trace as one web page. Its style sheets and scripts are in the folder `page`.

use std::collections::{BTreeMap, BTreeSet};

use althing::node::NodeId;
use serde_json::{Value, json};

use crate::trace::annotation::unannotated;
use crate::trace::deliveries::{Deliveries, Sent};
use crate::trace::{Event, Happening, Line, Trace, describe_effects, printable};

/// The names and contents of the files that the page of `althing-market` uses too. They may change in any version.
#[doc(hidden)]
pub const SHARED_PAGE_FILES: [(&str, &str); 3] = [
    ("colours.css", include_str!("page/colours.css")),
    ("elements.js", include_str!("page/elements.js")),
    ("diagram.js", include_str!("page/diagram.js")),
];

/// The other files. A module comes after those that it imports.
const OWN_FILES: [(&str, &str); 3] = [
    ("viewer.css", include_str!("page/viewer.css")),
    ("fields.js", include_str!("page/fields.js")),
    ("viewer.js", include_str!("page/viewer.js")),
];

/// The browser may load nothing, and must never turn a string into markup.
const POLICY: &str = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; require-trusted-types-for 'script'";

impl Trace {
    /// The trace as one HTML file that needs no network. You can step through it, and see the sequence diagram and each
    /// node, with the fields that have changed. Without JavaScript, it shows the [story](Self::story).
    ///
    /// Fields are read from the [descriptions](crate::Cluster::describe) of the nodes: `Debug` text, or any text with
    /// commas between its parts. If a node's descriptions or its `Debug` text always begin with the same type name,
    /// that heads its column as its role, and the labels of its steps don't repeat it.
    ///
    /// ```no_run
    /// # fn save(report: althing_check::Report) -> std::io::Result<()> {
    /// if let Some(trace) = report.properties.iter().find_map(|property| property.trace.as_ref()) {
    ///     std::fs::write("counterexample.html", trace.html())?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn html(&self) -> String {
        let title = escape(&printable(&self.verdict()));
        let (story, body) = (escape(&self.story()), include_str!("page/body.html"));
        let line = |(label, text): (&str, String)| {
            format!(
                "<div><dt>{}:</dt> <dd>{}</dd></div>",
                escape(&printable(label)),
                escape(&printable(&text))
            )
        };
        let preface: String = self.preface().map(line).collect();
        // Only `<` can end a script or begin a comment in it, and JSON has it only in strings.
        let data = self.page_data().to_string().replace('<', "\\u003c");
        let (style, script) = (bundle(".css"), bundle(".js"));
        format!(
            r#"<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="{POLICY}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title}</title>
<link rel="icon" href="data:,">
<style>
{style}</style>
</head>
<body>
<header><h1>{title}</h1><dl id="preface">{preface}</dl><p id="summary"></p></header>
<noscript><pre>{story}</pre></noscript>
{body}<script id="trace" type="application/json">{data}</script>
<script type="module">
{script}</script>
</body>
</html>
"#
        )
    }

    /// What `viewer.js` reads. It knows a node by its index in `nodes`, and a step by its position from 1.
    fn page_data(&self) -> Value {
        let senders = self.lines.iter().filter_map(|line| Some(line.message()?.0));
        let named = self.lines.iter().filter_map(place).chain(senders);
        let nodes: Vec<_> = self.nodes.iter().chain(named).collect::<BTreeSet<_>>().into_iter().collect();
        let lane = |node: NodeId| nodes.binary_search(&node).ok();
        let initial = self.initial_words();
        let roles: BTreeMap<_, _> = nodes.iter().map(|node| (*node, self.heading(*node))).collect();
        let node = |node: &NodeId| {
            let state = printable(initial.get(node).copied().unwrap_or_default());
            json!({ "name": node.to_string(), "role": roles[node], "state": state })
        };
        let step = |(line, sent): (&Line, usize)| {
            let role = roles.get(&line.node).copied().flatten();
            let line = &role.map_or_else(|| line.clone(), |role| line.without_role(role));
            let message = line.message().map(|(from, message)| {
                json!({ "from": lane(from), "sent": sent, "text": printable(&message.to_string()) })
            });
            let effect = |effect| printable(&describe_effects(std::slice::from_ref(effect), true));
            json!({
                "node": place(line).and_then(lane),
                "kind": kind(&line.input),
                "text": printable(&line.happening()),
                "message": message,
                "effects": line.effects.iter().map(effect).chain(line.remarks().map(printable)).collect::<Vec<_>>(),
                "state": printable(unannotated(&line.state)),
            })
        };

        let Deliveries { origins, in_flight } = self.deliveries();
        let undelivered = |Sent { step, from, to, message }: &Sent| json!({ "from": lane(*from), "to": lane(*to), "sent": step, "text": printable(&message.to_string()) });
        json!({
            "property": printable(&self.property),
            "cause": self.cause().map(printable),
            "cycle": self.cycle.filter(|cycle| *cycle < self.lines.len()),
            "nodes": nodes.iter().map(node).collect::<Vec<_>>(),
            "steps": self.lines.iter().zip(origins).map(step).collect::<Vec<_>>(),
            "inFlight": in_flight.iter().map(undelivered).collect::<Vec<_>>(),
        })
    }
}

/// The node on whose lane a step is drawn. `None` if it concerns all nodes.
fn place(line: &Line) -> Option<NodeId> {
    line.actor().or(matches!(line.input, Happening::Lose(_)).then_some(line.node))
}

fn kind(happening: &Happening) -> &'static str {
    match happening {
        Happening::Event(Event::Message { .. }) | Happening::Duplicate(_) => "message",
        Happening::Event(Event::Timer(_)) => "timer",
        Happening::Event(Event::Input(_)) => "input",
        Happening::Crash(_) | Happening::Restart => "crash",
        Happening::Lose(_) => "loss",
        Happening::Cut(_) => "cut",
        Happening::Heal => "heal",
        Happening::Tick => "tick",
    }
}

/// All files with this extension as one. The modules then share one scope, and need no imports.
fn bundle(extension: &str) -> String {
    let files = SHARED_PAGE_FILES.iter().chain(&OWN_FILES).filter(|(name, _)| name.ends_with(extension));
    let lines = files.flat_map(|(_, text)| text.split_inclusive('\n'));
    lines.filter(|line| !line.starts_with("import ")).collect()
}

/// Text for the content of an element.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use althing::node::NodeSet;

    use super::*;
    use crate::trace::sample;

    #[test]
    fn an_arrow_begins_at_the_step_that_sent_its_message() {
        assert_eq!(sample::trace().deliveries().origins, [0, 1, 1, 2, 0, 0, 1, 7, 0]);
    }

    #[test]
    fn the_users_text_adds_no_markup() {
        let text = "</script><!-- </title></pre> &lt; \u{2028}";
        let with = |text: &str| {
            let mut trace = Trace { property: text.into(), ..sample::trace() };
            (trace.initial[0], trace.lines[0].state) = (text.into(), format!("not {text}"));
            trace.because(text).prefaced(text, text).html()
        };
        let (page, harmless) = (with(text), with("harmless"));
        assert_eq!(page.matches('<').count(), harmless.matches('<').count());
        assert!(page.contains(r"<h1>&lt;/script>&lt;!-- &lt;/title>&lt;/pre> &amp;lt; \u2028 is violated"));
    }

    #[test]
    fn an_inconsistent_trace_still_has_a_lane_for_each_step() {
        let trace = Trace { nodes: NodeSet::EMPTY, initial: Vec::new(), cycle: Some(9), ..sample::trace() };
        let data = trace.page_data();
        assert_eq!((&data["nodes"][2]["name"], &data["cycle"]), (&json!("n2"), &Value::Null));
        assert_eq!((&data["steps"][2]["node"], &data["steps"][4]["node"]), (&json!(2), &Value::Null));
    }
}
