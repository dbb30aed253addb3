//! The entry point calls of Generic Script resources in a lab, taken from the notices (internal
//! events) that their nodes log.

use std::time::Duration;

use base::{EntryName, Notice};
use lab_plan::Plan;

use crate::observation::Call;

/// Adds the call that a notice reports. If the notice reports a failed health check instead, marks
/// the last call of that check as failed.
pub(super) fn record(
    calls: &mut Vec<Call>,
    plan: &Plan,
    (at, node): (Duration, &str),
    notice: &Notice,
) {
    let (id, entry, failed) = match *notice {
        Notice::EntryPointCalled {
            resource, entry, ..
        } => (resource, entry, false),
        Notice::LooksAliveAsked { resource } => (resource, EntryName::LooksAlive, false),
        Notice::IsAliveAsked { resource, .. } => (resource, EntryName::IsAlive, false),
        Notice::LooksAliveFailed { resource } => (resource, EntryName::LooksAlive, true),
        Notice::IsAliveFailed { resource } => (resource, EntryName::IsAlive, true),
        _ => return,
    };
    let settings = plan.model.resources.get(&id);
    let is_script = settings.is_some_and(|it| it.kind().is_script());
    let path = plan.names.resources.get(usize::from(id.0));
    let Some((group, name)) = path.filter(|_| is_script) else {
        return;
    };
    let resource = format!("{group}/{name}");
    let is_same = |it: &&mut Call| it.node == node && it.resource == resource && it.entry == entry;
    if !failed {
        calls.push(Call {
            at,
            node: node.to_owned(),
            resource,
            entry,
            failed,
        });
    } else if let Some(call) = calls.iter_mut().rfind(is_same) {
        call.failed = true;
    }
}
