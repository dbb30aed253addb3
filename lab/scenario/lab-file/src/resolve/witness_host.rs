//! Checks where a file share or cloud witness is.

use crate::diagnostic::Diagnostic;
use crate::model::{Endpoint, EndpointHost, Lab};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::Decoder;

/// Reports a witness that is on a member, or that no member reaches.
pub(super) fn check(endpoint: &Endpoint, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let networks: Vec<&String> = match &endpoint.host {
        EndpointHost::Node(node) if lab.cluster.members.contains(node) => {
            let message = format!("the witness is hosted on member `{node}`");
            let hint =
                "it would fail together with that node; use a machine that is not in `members`";
            return decoder
                .sink
                .report(Diagnostic::error(Rule::WitnessOnMember, span, message).hint(hint));
        }
        EndpointHost::Node(node) => networks_of(node, lab).collect(),
        EndpointHost::Address { network, .. } => vec![network],
        EndpointHost::Internet => return,
    };
    let are_joined = |one: &String, other: &String| {
        one == other
            || lab
                .routers
                .iter()
                .any(|it| it.joins.contains(one) && it.joins.contains(other))
    };
    let mut of_members = lab
        .cluster
        .members
        .iter()
        .flat_map(|it| networks_of(it, lab));
    if of_members.any(|own| networks.iter().any(|it| are_joined(own, it)))
        || decoder.sink.has_errors()
    {
        return;
    }
    let message = "no member has a network or a router that leads to the witness";
    let problem = Diagnostic::error(Rule::BadValue, span, message);
    decoder
        .sink
        .report(problem.hint("add its network to the `joins` of a router"));
}

fn networks_of<'a>(node: &str, lab: &'a Lab) -> impl Iterator<Item = &'a String> {
    lab.node(node)
        .into_iter()
        .flat_map(|it| &it.adapters)
        .map(|it| &it.network)
}
