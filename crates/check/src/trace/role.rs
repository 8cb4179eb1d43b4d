//! The roles of nodes, as their descriptions or their types name them.

use althing::node::NodeId;

use crate::trace::annotation::{DOWN, NOT_STARTED, ROLE, unannotated};
use crate::trace::{Effect, Event, Line, Trace};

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

    /// Adds the role of each node whose [descriptions](crate::Cluster::describe) don't name one.
    pub(crate) fn with_roles(mut self, roles: &[Option<String>]) -> Self {
        for (node, role) in self.nodes.iter().zip(roles) {
            if let Some(role) = role.as_ref().filter(|_| self.role(node).is_none()) {
                self.initial[node.index()] += &format!("{ROLE}{role}");
            }
        }
        self
    }

    /// The role that heads a node's column: the one that was [added](Self::with_roles), or that of its descriptions.
    pub(super) fn heading(&self, node: NodeId) -> Option<&str> {
        let added = self.initial.get(node.index()).and_then(|words| words.split_once(ROLE));
        added.map(|(_, role)| unannotated(role)).or_else(|| self.role(node))
    }
}

impl Line {
    /// The same step, with `Bid` for an input, timer, write or output such as `Contractor(Bid)`.
    pub(super) fn without_role(&self, role: &str) -> Self {
        let event = |event| {
            Ok(match event {
                Event::Input(input) => Event::Input(input.inside(role)),
                Event::Timer(timer) => Event::Timer(timer.inside(role)),
                Event::Message { .. } => event,
            })
        };
        let effect = |effect: &Effect| {
            Ok(match effect {
                Effect::Write(write) => Effect::Write(write.inside(role)),
                Effect::Arm(timer) => Effect::Arm(timer.inside(role)),
                Effect::Disarm(timer) => Effect::Disarm(timer.inside(role)),
                Effect::Output(output) => Effect::Output(output.inside(role)),
                Effect::Sync | Effect::Send { .. } => effect.clone(),
            })
        };
        self.clone().try_map(&event, &effect).unwrap_or_else(|_| self.clone())
    }
}

/// The name at the beginning of the `Debug` text of a struct or variant.
pub(crate) fn type_name(description: &str) -> Option<&str> {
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
