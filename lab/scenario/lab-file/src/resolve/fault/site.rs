//! Resolves the sites of a fault.

use crate::model::Selector;
use crate::resolve::selector::{Domain, Selecting};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, Name, OneOrMany};

/// Selects the sites with all that is there.
pub(super) fn machines(
    sites: &OneOrMany<At<Name>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Selector> {
    for site in &sites.items {
        let selector = Selector::Site(site.value.0.clone());
        cx.check_selector(&selector, site.span, Domain::Nodes, decoder);
    }
    if sites.items.is_empty() {
        decoder
            .sink
            .error(Rule::BadFault, sites.span, "name at least one site");
        return None;
    }
    let names = sites.items.iter().map(|site| site.value.0.clone());
    Some(Selector::WholeSites(names.collect()))
}
