//! Resolves `links`: permanently impaired links between machines.

use super::Scope;
use super::impairment::impairment;
use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, Link, Selector, Ways};
use crate::rule::Rule;
use crate::syntax::{Decoder, Entry, LabFile, LinkSpec, SelectorSpec};

pub(crate) fn links(
    file: &LabFile,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<Link> {
    let selecting = Selecting { lab, scope };
    let entries = file.links.iter().flat_map(|named| &named.entries);
    entries
        .filter_map(|entry| link(entry, &selecting, decoder))
        .collect()
}

fn link(
    entry: &Entry<LinkSpec>,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Link> {
    let spec = &entry.value;
    let [left, right] = spec.between.as_deref()? else {
        decoder.sink.report(
            Diagnostic::error(Rule::BadValue, entry.span, "a link needs exactly two ends")
                .hint("write `between: [n1, n2]`"),
        );
        return None;
    };
    let mut end = |spec: &SelectorSpec| -> Selector {
        let picked = selecting.check(spec, Domain::Nodes, decoder);
        if picked.fixed_nodes(selecting.lab).is_none() {
            let message = format!("`{picked}` does not always select the same nodes");
            let report = Diagnostic::error(Rule::BadSelector, spec.span, message);
            let hint = "name fixed nodes here, or impair the link with a fault in the scenario";
            decoder.sink.report(report.hint(hint));
        }
        picked
    };
    let from = end(left);
    let to = end(right);
    let nodes = |side: &Selector| side.fixed_nodes(selecting.lab).unwrap_or_default();
    let one = nodes(&from);
    let other = nodes(&to);
    if let Some(twice) = one.iter().find(|node| other.contains(node)) {
        let message = format!("node `{twice}` is at both ends");
        decoder.sink.error(Rule::BadValue, right.span, message);
    }
    let networks = spec.networks.as_ref();
    Some(Link {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        ways: Ways {
            between: (from, to),
            networks: networks.map(|it| selecting.check(it, Domain::Networks, decoder)),
            one_way: spec.one_way.as_ref().is_some_and(|at| at.value),
        },
        impairment: impairment(spec.impair.as_ref()?, decoder),
    })
}
