//! Registers the resource type `SQL Server Agent` implicitly when a lab uses it.
//!
//! It is not a built-in type, so that files which register it themselves keep their own
//! declaration.

use super::letters;
use crate::source::Span;
use crate::yaml::{Node, Value};

/// The name of the type.
pub(crate) const AGENT: &str = "SQL Server Agent";

/// Registers the type if the lab uses it without declaring it. No program implements the type, so
/// its resources are only simulated.
pub(crate) fn declare_agent(root: &mut Node) {
    let types = root
        .child("cluster")
        .and_then(|it| it.child("resource-types"));
    if types.is_some_and(|it| it.entries().iter().any(|(key, _)| is_agent(&key.text))) {
        return;
    }
    let sections = ["cluster", "scenario"].into_iter();
    let used = sections.filter_map(|it| root.child(it)).find_map(first_use);
    if let Some((span, cluster)) = used.zip(root.child_mut("cluster")) {
        let value = Value::Map(Vec::new());
        cluster.add(&["resource-types", AGENT], span, Node { span, value });
    }
}

fn is_agent(name: &str) -> bool {
    name.len() <= AGENT.len() && letters(name) == letters(AGENT)
}

/// Finds the first `type` key that names the agent. The parser bounds the recursion depth.
fn first_use(node: &Node) -> Option<Span> {
    match &node.value {
        Value::Scalar { .. } => None,
        Value::List(items) => items.iter().find_map(first_use),
        Value::Map(entries) => entries.iter().find_map(|(key, value)| {
            let is_it = key.text == "type" && value.text().is_some_and(is_agent);
            is_it.then_some(value.span).or_else(|| first_use(value))
        }),
    }
}
