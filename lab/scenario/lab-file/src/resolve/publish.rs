//! Resolves `publish`: where a network name is registered.
//!
//! According to `conformance/reference.toml`, sections 2.1 and 8, every name registers in DNS.
//! NetBIOS is set on the name's addresses (EnableNetBIOS). A computer object needs RequireKerberos
//! in Windows Server 2003; from 2008 on, every name in a domain has a computer object.

use base::Feature;

use crate::diagnostic::Diagnostic;
use crate::model::{AccessPoint, Lab, NetbiosMode, Resource, ResourceKind};
use crate::rule::Rule;
use crate::syntax::{Decoder, Entry, OneOrMany, PublishKeyword, ResourceSpec};

const NETBIOS: &str = "EnableNetBIOS";
const KERBEROS: &str = "RequireKerberos";

type Keywords = OneOrMany<crate::syntax::At<PublishKeyword>>;

/// Sets the properties that `publish` implies on a group's network names and their addresses.
pub(super) fn apply(
    entries: &[&Entry<ResourceSpec>],
    resources: &mut [Resource],
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) {
    for entry in entries {
        let Some(keywords) = &entry.value.publish else {
            continue;
        };
        check(keywords, lab, decoder);
        if !lab.cluster.generation.has(Feature::ClusterNameObject) {
            let found = resources.iter_mut().find(|it| it.name == entry.name);
            let wanted = has(keywords, PublishKeyword::Kerberos);
            found.into_iter().for_each(|name| {
                set(name, KERBEROS, wanted, keywords, decoder);
            });
        }
        let depends = entry.value.depends.as_ref();
        let providers = depends.map(|it| it.value.0.concat()).unwrap_or_default();
        let is_address = |it: &&mut Resource| {
            matches!(it.kind, ResourceKind::IpAddress { .. }) && providers.contains(&it.name)
        };
        for address in resources.iter_mut().filter(is_address) {
            let wanted = has(keywords, PublishKeyword::Netbios);
            set(address, NETBIOS, wanted, keywords, decoder);
        }
    }
}

fn has(keywords: &Keywords, keyword: PublishKeyword) -> bool {
    keywords.items.iter().any(|it| it.value == keyword)
}

/// Sets a boolean property; reports an error if the file already gives it a different value.
fn set(
    resource: &mut Resource,
    property: &str,
    wanted: bool,
    keywords: &Keywords,
    decoder: &mut Decoder<'_>,
) {
    let value = u32::from(wanted).to_string();
    let mut given = resource.properties.iter();
    match given.find(|(name, _)| name.eq_ignore_ascii_case(property)) {
        Some((_, other)) if *other != value => {
            let message = format!("{property} of `{}` is {other} already", resource.name);
            decoder.sink.error(Rule::BadValue, keywords.span, message);
        }
        Some(_) => {}
        None => resource.properties.push((property.to_owned(), value)),
    }
}

/// Reports a `publish` list that omits a mandatory service or names one that the lab lacks.
fn check(keywords: &Keywords, lab: &Lab, decoder: &mut Decoder<'_>) {
    let mut refuse = |span, message: &str, hint: &str| {
        let report = Diagnostic::error(Rule::BadValue, span, message);
        decoder.sink.report(report.hint(hint));
    };
    let directory = lab.directory.as_ref();
    let has_domain =
        directory.is_some_and(|it| it.has_accounts) && lab.cluster.access_point != AccessPoint::Dns;
    if !has(keywords, PublishKeyword::Dns) {
        let message = "every network name is registered in DNS";
        refuse(keywords.span, message, "add `dns` to the list");
    }
    if has_domain
        && lab.cluster.generation.has(Feature::ClusterNameObject)
        && !has(keywords, PublishKeyword::Kerberos)
    {
        let message = "from 2008 on every network name of a domain has a computer object";
        refuse(keywords.span, message, "add `kerberos` to the list");
    }
    for keyword in &keywords.items {
        match keyword.value {
            PublishKeyword::Kerberos if !has_domain => refuse(
                keyword.span,
                "network names have no computer objects here",
                "they need `directory: { ad: { domain: corp.example } }`, and no \
                 `access-point: dns`",
            ),
            PublishKeyword::Netbios
                if directory.is_none_or(|it| it.netbios == NetbiosMode::None) =>
            {
                refuse(
                    keyword.span,
                    "the lab has no NetBIOS",
                    "enable it: `directory: { netbios: { mode: p-node } }`",
                );
            }
            _ => {}
        }
    }
}
