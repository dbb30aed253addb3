//! Resolves the sides of partitions and the ends of links in faults.

use crate::diagnostic::Diagnostic;
use crate::model::{Partition, PartitionShape, Selector, Sides, Ways};
use crate::resolve::selector::{Domain, Selecting};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, FaultSpec, PartitionSpec, SelectorSpec};

const APART_HINT: &str = "put each node on one side at most; a node on no side reaches all sides";

/// Resolves the two ends of a link, with its networks and direction.
pub(super) fn ways(
    ends: &[SelectorSpec],
    spec: &FaultSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Ways> {
    let [left, right] = ends else {
        let problem = Diagnostic::error(Rule::BadFault, spec.span, "a link needs exactly two ends");
        decoder.sink.report(problem.hint("write `link: [n1, n2]`"));
        return None;
    };
    let span = right.span;
    let left = cx.check(left, Domain::Nodes, decoder);
    let right = cx.check(right, Domain::Nodes, decoder);
    check_apart(&[&left, &right], span, cx, decoder);
    Some(Ways {
        between: (left, right),
        networks: networks(spec.networks.as_ref(), cx, decoder),
        one_way: spec.one_way.as_ref().is_some_and(|at| at.value),
    })
}

pub(super) fn partition(
    spec: &PartitionSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Partition> {
    let networks = networks(spec.networks.as_ref(), cx, decoder);
    let sides = match (&spec.between, &spec.shape) {
        (Some(sets), None) => between(sets, spec.span, cx, decoder),
        (None, Some(shape)) => self::shape(shape, cx, decoder),
        (given, _) => {
            if given.is_some() || !spec.broken {
                let message = "a partition needs either `between` or `shape`";
                decoder.sink.error(Rule::BadFault, spec.span, message);
            }
            return None;
        }
    };
    Some(Partition { sides, networks })
}

fn networks(
    spec: Option<&SelectorSpec<true>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Selector> {
    spec.map(|spec| cx.check(spec, Domain::Networks, decoder))
}

fn shape(shape: &At<PartitionShape>, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Sides {
    let least = shape.value.members_min();
    let members = cx.lab.cluster.members.len();
    if members < least {
        let message =
            format!("this shape needs at least {least} members, but the cluster has {members}");
        decoder.sink.error(Rule::BadFault, shape.span, message);
    }
    Sides::Drawn(shape.value)
}

fn between(
    sets: &[SelectorSpec],
    span: Span,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Sides {
    if sets.len() < 2 {
        let message = "a partition needs at least two sides";
        decoder.sink.error(Rule::BadFault, span, message);
    }
    let sets = sets.iter();
    let between: Vec<Selector> = sets
        .map(|set| cx.check(set, Domain::Nodes, decoder))
        .collect();
    check_apart(&between.iter().collect::<Vec<_>>(), span, cx, decoder);
    Sides::Between(between)
}

/// Reports an error if two sides are certain to have a node in common, as far as that can be
/// determined without running the lab.
fn check_apart(sides: &[&Selector], span: Span, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) {
    let lab = cx.lab;
    let mut named: Vec<&str> = Vec::new();
    let mut drawn = 0;
    let mut refuse = |message: String| {
        let problem = Diagnostic::error(Rule::BadFault, span, message);
        decoder.sink.report(problem.hint(APART_HINT));
    };
    for side in sides {
        let picks = |node: &&crate::model::Node| {
            side.surely_picks(&node.name, node.site.as_deref(), lab.kind_of(node))
        };
        let here = lab.nodes.iter().filter(picks);
        let here: Vec<&str> = here.map(|node| node.name.as_str()).collect();
        if let Some(twice) = here.iter().find(|node| named.contains(node)) {
            return refuse(format!("node `{twice}` is on two sides"));
        }
        drawn += side.drawn_count().saturating_sub(here.len());
        named.extend(here);
    }
    let members = lab.cluster.members.iter();
    let left = members.filter(|it| !named.contains(&it.as_str())).count();
    if drawn > left {
        refuse(format!(
            "the sides have a node in common: {drawn} must be picked from the {left} members that \
             no side names"
        ));
    }
}
