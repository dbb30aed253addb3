//! Where a network name is made known (`publish`).
//!
//! Facts (reference sections 2.1 and 8): every name registers in DNS; NetBIOS is a
//! matter of its addresses (EnableNetBIOS); computer objects are RequireKerberos in 2003, and what
//! every name of a domain has from 2008 on.

use base::Feature;

use crate::diagnostic::Diagnostic;
use crate::model::{AccessPoint, Lab, NetbiosMode, Resource, ResourceKind};
use crate::rule::Rule;
use crate::syntax::{Decoder, Entry, OneOrMany, PublishWord, ResourceSpec};

const NETBIOS: &str = "EnableNetBIOS";
const KERBEROS: &str = "RequireKerberos";

type Words = OneOrMany<crate::syntax::At<PublishWord>>;

/// Gives the resources of a group the properties that the names among them ask for.
pub(super) fn apply(
    entries: &[&Entry<ResourceSpec>],
    resources: &mut [Resource],
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) {
    for entry in entries {
        let Some(words) = &entry.value.publish else {
            continue;
        };
        check(words, lab, decoder);
        if !lab.cluster.generation.has(Feature::ClusterNameObject) {
            let found = resources.iter_mut().find(|it| it.name == entry.name);
            let wanted = has(words, PublishWord::Kerberos);
            found.into_iter().for_each(|name| {
                set(name, KERBEROS, wanted, words, decoder);
            });
        }
        let depends = entry.value.depends.as_ref();
        let providers = depends.map(|it| it.value.0.concat()).unwrap_or_default();
        let is_address = |it: &&mut Resource| {
            matches!(it.kind, ResourceKind::IpAddress { .. }) && providers.contains(&it.name)
        };
        for address in resources.iter_mut().filter(is_address) {
            let wanted = has(words, PublishWord::Netbios);
            set(address, NETBIOS, wanted, words, decoder);
        }
    }
}

fn has(words: &Words, word: PublishWord) -> bool {
    words.items.iter().any(|it| it.value == word)
}

/// One that says the same already may stay.
fn set(
    resource: &mut Resource,
    property: &str,
    wanted: bool,
    words: &Words,
    decoder: &mut Decoder<'_>,
) {
    let value = u32::from(wanted).to_string();
    let mut given = resource.properties.iter();
    match given.find(|(name, _)| name.eq_ignore_ascii_case(property)) {
        Some((_, other)) if *other != value => {
            let message = format!("{property} of `{}` is {other} already", resource.name);
            decoder.sink.error(Rule::BadValue, words.span, message);
        }
        Some(_) => {}
        None => resource.properties.push((property.to_owned(), value)),
    }
}

/// Reports what no name can be, and what the lab has nothing for.
fn check(words: &Words, lab: &Lab, decoder: &mut Decoder<'_>) {
    let mut refuse = |span, message: &str, hint: &str| {
        let report = Diagnostic::error(Rule::BadValue, span, message);
        decoder.sink.report(report.hint(hint));
    };
    let directory = lab.directory.as_ref();
    let has_domain =
        directory.is_some_and(|it| it.has_accounts) && lab.cluster.access_point != AccessPoint::Dns;
    if !has(words, PublishWord::Dns) {
        let message = "every network name is registered in DNS";
        refuse(words.span, message, "add `dns` to the list");
    }
    if has_domain
        && lab.cluster.generation.has(Feature::ClusterNameObject)
        && !has(words, PublishWord::Kerberos)
    {
        let message = "from 2008 on every network name of a domain has a computer object";
        refuse(words.span, message, "add `kerberos` to the list");
    }
    for word in &words.items {
        match word.value {
            PublishWord::Kerberos if !has_domain => refuse(
                word.span,
                "network names have no computer objects here",
                "that takes `directory: { ad: { domain: corp.example } }`, and no `access-point: \
                 dns`",
            ),
            PublishWord::Netbios if directory.is_none_or(|it| it.netbios == NetbiosMode::None) => {
                refuse(
                    word.span,
                    "the lab has no NetBIOS",
                    "say how names are made known: `directory: { netbios: { mode: p-node } }`",
                );
            }
            _ => {}
        }
    }
}
