//! Reads an object's attributes for clients, both stored and computed ones.

use super::controls::Controls;
use super::range;
use crate::store::schema::{self, Attribute, Syntax, Writer};
use crate::store::{Object, Store};
use rasn_ldap::LdapResult;
use std::borrow::Cow;

/// The computed attributes that are included when a client requests all attributes.
const SHOWN: [&str; 4] = [
    "distinguishedName",
    "memberOf",
    "managedObjects",
    "directReports",
];

/// The `groupType` bits of security groups and of domain-local groups (MS-SAMR 2.2.1.11).
const SECURITY_GROUP: i64 = 0x8000_0000;
const LOCAL_GROUP: i64 = 4;

/// Returns an attribute's values in the internal form, in which references are GUIDs.
pub(super) fn kept<'a>(
    store: &Store,
    object: &'a Object,
    attribute: &Attribute,
) -> Cow<'a, [Vec<u8>]> {
    if attribute.writer != Writer::Nobody {
        return Cow::Borrowed(object.values(attribute.name));
    }
    let text = |text: Option<String>| text.into_iter().map(String::into_bytes).collect();
    let from = |attribute| {
        let referrers = store.referrers(object.guid, attribute);
        referrers.map(|one| one.guid.0.to_vec()).collect()
    };
    Cow::Owned(match attribute.name {
        "distinguishedName" => text(Some(object.name.to_string())),
        "msDS-KeyVersionNumber" => text(object.secrets().map(|it| it.version.to_string())),
        "primaryGroupToken" => text(group_number(object)),
        "memberOf" => from("member"),
        "managedObjects" => from("managedBy"),
        "directReports" => from("manager"),
        "tokenGroups" | "tokenGroupsNoGCAcceptable" => token_groups(store, object, 0),
        "tokenGroupsGlobalAndUniversal" => token_groups(store, object, LOCAL_GROUP),
        "createTimeStamp" => object.values("whenCreated").to_vec(),
        "modifyTimeStamp" => object.values("whenChanged").to_vec(),
        "canonicalName" => text(Some(canonical_name(store, object))),
        _ => Vec::new(),
    })
}

/// Returns an attribute's values as clients see them.
pub(super) fn values<'a>(
    store: &Store,
    object: &'a Object,
    attribute: &Attribute,
) -> Cow<'a, [Vec<u8>]> {
    let kept = kept(store, object, attribute);
    match attribute.syntax {
        Syntax::Reference => Cow::Owned(kept.iter().map(|one| store.shown(one)).collect()),
        _ => kept,
    }
}

fn group_number(object: &Object) -> Option<String> {
    let rid = object.sid().and_then(|sid| sid.rid);
    rid.filter(|_| object.is("group"))
        .map(|rid| rid.to_string())
}

/// Returns the SIDs of an object's security groups, except those with a type bit in `without`
/// (MS-ADTS 3.1.1.4.5.19 and 3.1.1.4.5.20).
fn token_groups(store: &Store, object: &Object, without: i64) -> Vec<Vec<u8>> {
    let counts = |group: &&Object| {
        let kind = group.number("groupType").unwrap_or(0);
        kind & SECURITY_GROUP != 0 && kind & without == 0
    };
    let groups = store.groups_of(object).into_iter().filter(counts);
    groups
        .filter_map(|group| Some(group.sid()?.bytes()))
        .collect()
}

/// Returns the canonical name, such as `corp.example/Computers/VS1`.
fn canonical_name(store: &Store, object: &Object) -> String {
    let mut parts = Vec::new();
    let mut name = object.name.clone();
    while let Some((kind, value)) = name.relative() {
        if kind.eq_ignore_ascii_case("DC") {
            break;
        }
        parts.push(value.to_owned());
        match name.parent() {
            Some(parent) => name = parent,
            None => break,
        }
    }
    parts.push(store.domain().dns.clone());
    parts.reverse();
    parts.join("/")
}

/// An attribute's name, as the client spelled it, and its values.
type Selected = (String, Vec<Vec<u8>>);

/// Returns the attributes that a request selects.
pub(super) fn select(
    store: &Store,
    object: &Object,
    wanted: &[&str],
    types_only: bool,
    controls: &Controls,
) -> Result<Vec<Selected>, LdapResult> {
    let every = wanted.is_empty() || wanted.contains(&"*");
    let stored = object.attributes().map(|(name, _)| name).chain(SHOWN);
    let stored = stored.filter(|_| every);
    let mut seen: Vec<&str> = Vec::new();
    let mut found = Vec::new();
    for description in stored.chain(wanted.iter().copied()) {
        let name = description.split(';').next().unwrap_or(description);
        let Some(attribute) = schema::find(name) else {
            continue;
        };
        let is_here = attribute.in_catalogue || !controls.of_catalogue;
        if !is_here || seen.contains(&attribute.name) {
            continue;
        }
        seen.push(attribute.name);
        let values = values(store, object, attribute).into_owned();
        found.extend(range::cut(description, values, controls)?);
    }
    if types_only {
        found.iter_mut().for_each(|(_, values)| values.clear());
    }
    Ok(found)
}
