//! Reads clones and bundles from the XML of `crm_mon`.
//!
//! A promotable clone is a role that is online where it is promoted. Any other runs on several
//! nodes at once, so it has no owner.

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
    let (mut resources, mut owners, mut is_promoted) = (Vec::<Held>::new(), Vec::new(), false);
    for it in inner {
        if it.path.ends_with("/resource") {
            let (id, state) = (primitive(&it.text("id")).to_owned(), state(it));
            is_promoted = state == State::Online;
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
        } else if is_promoted && it.path.ends_with("/node") && !owners.contains(&it.text("name")) {
            owners.push(it.text("name"));
        }
    }
    if clone.is("multi_state") && owners.len() < 2 {
        look.promotable.push(name.clone());
        look.resources.append(&mut resources);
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
fn state(instance: &Element) -> State {
    match instance.text("role").as_str() {
        _ if instance.is("failed") => State::Failed,
        "Promoted" | "Master" => State::Online,
        "Promoting" | "Demoting" | "Starting" | "Stopping" => State::OnlinePending,
        _ => State::Offline,
    }
}
