//! The page of a cluster with roles.

use althing::{Event, Machine, Outbox};
use althing_check::Cluster;
use serde_json::{Value, json};

use crate::quiet;

/// It is its own input and output. An input of `Guest` makes a guest a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Node {
    Server(u8),
    Client(u8),
    Guest(u8),
}

impl Machine for Node {
    type Config = Self;
    type Durable = ();
    type Input = Self;
    type Message = ();
    type Timer = ();
    type Output = Self;

    fn restart(config: Self, (): (), _: &mut Outbox<Self>) -> Self {
        config
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if event == Event::Input(*self) {
            *self = Self::Client(7);
            out.output(*self);
        }
    }
}

#[test]
fn a_role_heads_its_column_and_leaves_the_labels() {
    let report = Cluster::<Node>::new([Node::Server(0), Node::Client(1), Node::Guest(2)])
        .inputs([Node::Client(1), Node::Guest(2)])
        .describe(|_| "a node".into())
        .always("Few", |view| view.machines().filter(|node| **node == Node::Client(7)).count() < 2)
        .verify(&quiet());
    let trace = report.properties.iter().find_map(|property| property.trace.as_ref()).expect("a violation");
    let page = trace.html();
    let data = page.split(r#"application/json">"#).nth(1).and_then(|rest| rest.split("</script>").next());
    let data: Value = serde_json::from_str(data.expect("the page has its data")).expect("JSON");
    assert_eq!(json!([0, 1, 2].map(|node| &data["nodes"][node]["role"])), json!(["Server", "Client", null]));
    let labels = |node: u8| {
        let step = data["steps"].as_array()?.iter().find(|step| step["node"] == node)?;
        Some(json!([step["text"], step["effects"][0]]))
    };
    assert_eq!(labels(1), Some(json!(["input 1", "say 7"])));
    assert_eq!(labels(2), Some(json!(["input Guest(2)", "say Client(7)"])));
    for text in [trace.story(), trace.mermaid(), trace.itf(), trace.shiviz()] {
        assert!(!text.contains("Server"), "{text}");
    }
}
