//! Resolves a fault on a site to the same fault on each machine of that site.

use crate::diagnostic::Diagnostic;
use crate::model::{EndpointHost, Lab, Selector};
use crate::resolve::selector::{Domain, Selecting};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, Name, OneOrMany};

/// Selects the machines of the sites. Warns about an endpoint or array on a site's networks,
/// because a site fault affects only machines.
pub(super) fn machines(
    sites: &OneOrMany<At<Name>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Selector> {
    let mut parts = Vec::new();
    for At {
        value: Name(site),
        span,
    } in &sites.items
    {
        let selector = Selector::Site(site.clone());
        cx.check_selector(&selector, *span, Domain::Nodes, decoder);
        parts.push(selector);
        if let Some(spared) = spared(site, cx.lab) {
            let message =
                format!("{spared} is on a network of `{site}`, but this fault does not affect it");
            let hint = "a site fault affects only machines; to fail this too, add a fault on \
                        the `witness` or `array`, or put the endpoint on a `node`";
            decoder
                .sink
                .report(Diagnostic::warning(Rule::NoEffect, *span, message).hint(hint));
        }
    }
    match parts.len() {
        0 => {
            decoder
                .sink
                .error(Rule::BadFault, sites.span, "name at least one site");
            None
        }
        1 => parts.pop(),
        _ => Some(Selector::List(parts)),
    }
}

/// Returns the name of an endpoint (a witness server) or an array that can be reached only on the
/// networks of `site`, if there is one.
fn spared(site: &str, lab: &Lab) -> Option<String> {
    let is_there = |network: &str| {
        let network = lab.network(network);
        network.is_some_and(|it| it.site.as_deref() == Some(site))
    };
    let endpoint = lab.endpoints.iter().find(|it| {
        matches!(&it.host, EndpointHost::Address { network, via: None, .. } if is_there(network))
    });
    let array = lab.storage.iter().find(|array| {
        !array.portals.is_empty() && array.portals.iter().all(|it| is_there(&it.network))
    });
    let endpoint = endpoint.map(|it| format!("endpoint `{}`", it.name));
    endpoint.or_else(|| array.map(|it| format!("array `{}`", it.name)))
}
