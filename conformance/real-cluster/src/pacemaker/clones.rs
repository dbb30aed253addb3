//! Reads clones and bundles from the XML of `crm_mon`.
//!
//! A promotable clone is a role that is online where it is promoted. Any other runs on several
//! nodes at once, so it has no owner, and is online while any instance runs.

use super::status::Element;
use crate::look::{Held, Look};
use crate::states::State;

/// The states of an instance, from the one that says least about its role.
const STATES: [State; 4] = [
    State::Offline,
    State::Failed,
    State::OnlinePending,
    State::Online,
];

/// Adds a clone or bundle to a report; `inner` has the elements inside it.
pub(super) fn take(look: &mut Look, clone: &Element, inner: &[Element]) {
    let name = clone.text("id");
    let is_promotable = clone.is("multi_state");
    let mut resources = Vec::<Held>::new();
    let mut owners = Vec::new();
    let mut instance = None;
    for it in inner {
        if it.path.ends_with("/resource") {
            instance = Some(it);
            let id = primitive(&it.text("id")).to_owned();
            let state = state(it, is_promotable);
            let rank = |state: &State| STATES.iter().position(|it| it == state);
            match resources.iter_mut().find(|it| it.name == id) {
                Some(known) if rank(&known.state) >= rank(&state) => {}
                Some(known) => known.state = state,
                None => resources.push(Held {
                    name: id,
                    by: name.clone(),
                    state,
                }),
            }
        } else if let Some(own) = instance.filter(|_| it.path.ends_with("/resource/node")) {
            let node = it.text("name");
            if is_promotable && state(own, true) == State::Online && !owners.contains(&node) {
                owners.push(node.clone());
            }
            look.instances.push(Held {
                name: primitive(&own.text("id")).to_owned(),
                by: node,
                state: state(own, false),
            });
        }
    }
    look.resources.append(&mut resources);
    if is_promotable && owners.len() < 2 {
        look.promotable.push(name.clone());
    } else {
        look.clones.push(name.clone());
        owners.clear();
    }
    look.groups.push(Held {
        name,
        by: owners.pop().unwrap_or_default(),
        state: State::Offline,
    });
}

/// Returns the name of the resource that an instance such as `db:1` is of.
pub(super) fn primitive(instance: &str) -> &str {
    instance.split(':').next().unwrap_or(instance)
}

/// Before 2.1, Pacemaker calls a promoted instance `Master`.
fn state(instance: &Element, needs_promotion: bool) -> State {
    match instance.text("role").as_str() {
        _ if instance.is("failed") => State::Failed,
        "Promoted" | "Master" => State::Online,
        "Started" | "Unpromoted" | "Slave" if !needs_promotion => State::Online,
        "Promoting" | "Demoting" | "Starting" | "Stopping" => State::OnlinePending,
        _ => State::Offline,
    }
}
