//! Checks that selectors name existing objects and select at least one. A selector is an expression
//! for nodes, networks or groups, such as `n*`, `all` or `owner-of(web)`.

use super::Scope;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, NicSelector, NodeKind, Selector};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{Decoder, LabFile, Named, SelectorSpec, is_selector};

/// The kind of object that a selector picks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Domain {
    Nodes,
    Networks,
    Groups,
}

/// Reports nodes, networks and groups whose names would be parsed as selectors.
pub(super) fn refuse_words(file: &LabFile, decoder: &mut Decoder<'_>) {
    fn named<'f, T, const O: bool>(
        what: &'static str,
        section: Option<&'f Named<T, O>>,
    ) -> impl Iterator<Item = (&'static str, &'f str, Span)> {
        let entries = section.into_iter().flat_map(|named| &named.entries);
        entries.map(move |entry| (what, entry.name.as_str(), entry.span))
    }
    let cluster = file.cluster.as_ref();
    let groups = cluster.and_then(|cluster| cluster.groups.as_ref());
    let all = named("node", file.nodes.as_ref())
        .chain(named("network", file.networks.as_ref()))
        .chain(named("role", groups));
    for (what, name, span) in all {
        refuse_word(what, name, span, decoder);
    }
}

/// Reports the name of a node, network or group if it would be parsed as a selector or keyword.
pub(super) fn refuse_word(what: &str, name: &str, span: Span, decoder: &mut Decoder<'_>) {
    // In an expectation about a group's owner these words are keywords, so no node may have them as
    // its name.
    let of_owners = what == "node" && ["changed", "unchanged", "none"].contains(&name);
    if of_owners || is_selector(name) {
        let message = format!("`{name}` cannot be the name of a {what}: it is a reserved word");
        let problem = Diagnostic::error(Rule::BadName, span, message);
        decoder
            .sink
            .report(problem.hint("every reference to it would mean something else; rename it"));
    }
}

/// The lab and the declared names that selectors are checked against.
pub(crate) struct Selecting<'a> {
    pub(crate) lab: &'a Lab,
    pub(crate) scope: &'a Scope,
}

impl Selecting<'_> {
    /// Checks a selector and returns it.
    pub(crate) fn check<const O: bool>(
        &self,
        spec: &SelectorSpec<O>,
        domain: Domain,
        decoder: &mut Decoder<'_>,
    ) -> Selector {
        self.check_selector(&spec.selector, spec.span, domain, decoder);
        spec.selector.clone()
    }

    /// Checks an adapter selector and returns it.
    pub(crate) fn check_nics(
        &self,
        nics: &NicSelector,
        span: Span,
        decoder: &mut Decoder<'_>,
    ) -> NicSelector {
        self.check_selector(&nics.node, span, Domain::Nodes, decoder);
        self.check_selector(&nics.network, span, Domain::Networks, decoder);
        self.check_plugged(nics, span, decoder);
        nics.clone()
    }

    fn check_plugged(&self, nic: &NicSelector, span: Span, decoder: &mut Decoder<'_>) {
        let lab = self.lab;
        let nodes = nic.node.fixed_nodes(lab).filter(|nodes| !nodes.is_empty());
        let networks = nic
            .network
            .fixed_networks(lab)
            .filter(|networks| !networks.is_empty());
        let (Some(nodes), Some(networks)) = (nodes, networks) else {
            return;
        };
        let plugged = nodes.iter().filter_map(|node| lab.node(node)).any(|node| {
            networks
                .iter()
                .any(|network| node.adapter(network).is_some())
        });
        if !plugged {
            let message = "none of these nodes is on any of these networks";
            decoder.sink.error(Rule::UnknownName, span, message);
        }
    }

    pub(crate) fn check_selector(
        &self,
        selector: &Selector,
        span: Span,
        domain: Domain,
        decoder: &mut Decoder<'_>,
    ) {
        match selector {
            Selector::Name(name) => self.name(name, span, domain, decoder),
            Selector::List(parts) => {
                for part in parts {
                    self.check_selector(part, span, domain, decoder);
                }
            }
            Selector::Glob(_) | Selector::All | Selector::WholeSites(_) => {
                self.not_empty(selector, span, domain, decoder)
            }
            Selector::Site(site) => {
                if self.scope.sites.check(site, span, decoder) {
                    self.fits(selector, span, domain != Domain::Groups, decoder);
                    self.not_empty(selector, span, domain, decoder);
                }
            }
            Selector::Kind(kind) => {
                let is_kind = |it: NodeKind| it.label() == kind;
                let known = [NodeKind::Member, NodeKind::Controller, NodeKind::Client];
                let known = known.into_iter().any(is_kind);
                self.fits(selector, span, domain == Domain::Nodes && known, decoder);
                self.not_empty(selector, span, domain, decoder);
            }
            Selector::OwnerOf(group) => {
                self.scope.groups.check(group, span, decoder);
                self.fits(selector, span, domain == Domain::Nodes, decoder);
            }
            Selector::Not(inner) => {
                self.check_selector(inner, span, domain, decoder);
                self.fits(selector, span, domain == Domain::Nodes, decoder);
            }
            Selector::Any(count) => self.enough(*count, span, domain, decoder),
            Selector::Minority | Selector::Majority | Selector::Coordinator => {
                self.fits(selector, span, domain == Domain::Nodes, decoder);
            }
        }
    }

    fn name(&self, name: &str, span: Span, domain: Domain, decoder: &mut Decoder<'_>) {
        let names = match domain {
            Domain::Nodes => &self.scope.nodes,
            Domain::Networks => &self.scope.networks,
            Domain::Groups => &self.scope.groups,
        };
        names.check(name, span, decoder);
    }

    fn fits(&self, selector: &Selector, span: Span, fits: bool, decoder: &mut Decoder<'_>) {
        if !fits {
            let message = format!("`{selector}` cannot be used here");
            decoder.sink.report(
                Diagnostic::error(Rule::BadSelector, span, message)
                    .hint("it selects a different kind of object than this key needs"),
            );
        }
    }

    fn picked(&self, selector: &Selector, domain: Domain) -> Option<Vec<String>> {
        match domain {
            Domain::Nodes => selector.fixed_nodes(self.lab),
            Domain::Networks => selector.fixed_networks(self.lab),
            Domain::Groups => selector.fixed_groups(self.lab),
        }
    }

    fn not_empty(
        &self,
        selector: &Selector,
        span: Span,
        domain: Domain,
        decoder: &mut Decoder<'_>,
    ) {
        if self
            .picked(selector, domain)
            .is_some_and(|picked| picked.is_empty())
        {
            let message = format!("`{selector}` matches nothing in this lab");
            decoder.sink.error(Rule::UnknownName, span, message);
        }
    }

    fn enough(&self, count: u32, span: Span, domain: Domain, decoder: &mut Decoder<'_>) {
        let there = self
            .picked(&Selector::All, domain)
            .map_or(0, |all| all.len());
        if there > 0 && usize::try_from(count).unwrap_or(usize::MAX) > there {
            let message = format!("`any {count}` asks for too many: there are only {there}");
            decoder.sink.error(Rule::BadSelector, span, message);
        }
    }
}
