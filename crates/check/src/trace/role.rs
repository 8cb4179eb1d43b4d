//! The roles of nodes, as their descriptions name them.

use althing::node::NodeId;

use crate::trace::Trace;
use crate::trace::annotation::{DOWN, NOT_STARTED, unannotated};

impl Trace {
    /// The type name with which every description of this node begins, such as `Replica` in `Replica { value: 7 }`. A
    /// name that changes during the run is a state, not a role.
    pub(super) fn role(&self, node: NodeId) -> Option<&str> {
        let later = self.lines.iter().filter(|line| line.node == node).map(|line| unannotated(&line.state));
        let all = self.initial_words().get(&node).copied().into_iter().chain(later);
        let mut names = all.filter(|words| !["", DOWN, NOT_STARTED].contains(words)).map(type_name);
        let first = names.next()??;
        names.all(|name| name == Some(first)).then_some(first)
    }
}

/// The name at the beginning of the `Debug` text of a struct or variant.
fn type_name(description: &str) -> Option<&str> {
    let end = description.find(|char: char| !char.is_alphanumeric() && char != '_');
    let (name, rest) = description.split_at(end.unwrap_or(description.len()));
    let is_debug = rest.is_empty() || rest.starts_with('(') || rest.starts_with(" {");
    (is_debug && name.starts_with(char::is_uppercase)).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::sample;

    #[test]
    fn only_debug_text_names_a_role() {
        for text in ["Replica { value: 7 }", "Replica(7)", "Replica", "Replica {\n    value: 7,\n}"] {
            assert_eq!(type_name(text), Some("Replica"), "{text}");
        }
        for text in ["", "idle", "term 1, follower", "Waits for n1", "(Replica, 7)", "7"] {
            assert_eq!(type_name(text), None, "{text}");
        }
    }

    #[test]
    fn a_name_that_changes_is_not_a_role() {
        let mut trace = sample::lasso();
        trace.initial = ["Idle", "Replica(0)", "Client"].map(str::to_owned).to_vec();
        trace.lines[0].state = "Waiting { for: n1 }".into();
        trace.lines[1].state = "Replica(1)".into();
        let trace = trace.because("a cause");
        let roles: Vec<_> = trace.nodes.iter().map(|node| trace.role(node)).collect();
        assert_eq!(roles, [None, Some("Replica"), Some("Client")]);
    }
}
