//! Registering and unregistering resource types.
//!
//! Facts: MS-CMRP (results of ApiCreateResourceType and ApiDeleteResourceType). That built-in types
//! cannot be removed is our limit: there would be no way to register them again.

use base::restype::{NAME_MAX, REGISTERED_MAX, invalid_name};
use middle::database::{Change, HiveChange};

use super::commands::Refusal;
use crate::api::code;
use crate::rcm::model::{Model, Registration, types};
use crate::rcm::requests::create::changes_to;
use crate::rcm::turn::Turn;

pub(crate) fn register_type(
    turn: &Turn<'_, '_>,
    name: &str,
    display_name: &str,
    dll: &str,
) -> Result<Vec<Change>, Refusal> {
    if let Some(known) = turn.model.type_named(name) {
        let reason = format!("resource type `{known}` already exists");
        return Err(Refusal(code::ALREADY_EXISTS, reason));
    }
    let registration = Registration {
        display_name: display_name.to_owned(),
        dll: dll.to_owned(),
        program: None,
    };
    if let Some(reason) = invalid_name(name).or_else(|| over_limit(turn.model, &registration)) {
        return Err(Refusal(code::INVALID_PARAMETER, reason));
    }
    let mut hive = (*turn.middle().hive).clone();
    // Clear any property that was set while an earlier type of this name was being removed.
    let key = types::key(name);
    hive.apply(&HiveChange::DeleteKey { key });
    registration.write(&mut hive, name);
    changes_to(turn, &hive)
}

pub(crate) fn unregister_type(model: &Model, name: &str) -> Result<Vec<Change>, Refusal> {
    let refuse = |code, reason| Err(Refusal(code, reason));
    let Some(name) = model.type_named(name) else {
        let reason = format!("there is no resource type `{name}`");
        return refuse(code::RESOURCE_TYPE_NOT_FOUND, reason);
    };
    let mut resources = model.resources.iter();
    if let Some((id, _)) = resources.find(|(_, it)| it.type_name() == name) {
        let user = model.resource_name(*id);
        let reason = format!("resource type `{name}` is in use; remove resource {user} first");
        return refuse(code::DIR_NOT_EMPTY, reason);
    }
    if !model.registered.contains_key(name) {
        let reason = format!("resource type `{name}` is built in and cannot be removed");
        return refuse(code::INVALID_PARAMETER, reason);
    }
    let key = types::key(name);
    Ok(vec![Change::Hive(HiveChange::DeleteKey { key })])
}

fn over_limit(model: &Model, new: &Registration) -> Option<String> {
    if model.registered.len() >= REGISTERED_MAX {
        return Some(format!(
            "a cluster has at most {REGISTERED_MAX} registered types"
        ));
    }
    let fits = (1..=NAME_MAX).contains(&new.dll.len()) && new.display_name.len() <= NAME_MAX;
    (!fits).then(|| {
        format!("a type needs a DllName; that and its display name have at most {NAME_MAX} bytes")
    })
}
