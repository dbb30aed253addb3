//! Checks of the names and addresses by which clients reach roles.

use std::collections::BTreeMap;

use super::{Found, names, number};
use crate::snapshot::ResourceInfo;
use crate::{Properties, Snapshot, Value};

pub(super) fn slow_listeners(snapshot: &Snapshot) -> Found {
    let is_slow = |it: &Properties| {
        number(it, "RegisterAllProvidersIP") == Some(1) || number(it, "HostRecordTTL") > Some(300)
    };
    let has_choice = |it: &ResourceInfo| it.depends.iter().any(|any_of| any_of.len() > 1);
    names(
        snapshot
            .resources
            .iter()
            .filter(|it| !it.core && has_choice(it) && is_slow(&it.private)),
    )
}

pub(super) fn shared_probe_ports(snapshot: &Snapshot) -> Found {
    let mut by_port = BTreeMap::<_, Vec<&ResourceInfo>>::new();
    for it in &snapshot.resources {
        if let Some(port) = number(&it.private, "ProbePort").filter(|it| *it > 0) {
            let network = it.private.get("Network").map(Value::to_string);
            by_port.entry((network, port)).or_default().push(it);
        }
    }
    names(by_port.into_values().filter(|it| it.len() > 1).flatten())
}

pub(super) fn unwell_names(snapshot: &Snapshot) -> Found {
    let is_error =
        |status: Option<u64>| status.is_some_and(|it| it != 0 && it != u64::from(u32::MAX));
    let is_unwell = |it: &&ResourceInfo| {
        ["StatusDNS", "StatusKerberos"]
            .iter()
            .any(|name| is_error(number(&it.private, name)))
    };
    names(snapshot.resources.iter().filter(is_unwell))
}
