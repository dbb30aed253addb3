//! Changes the possible owners of a resource while the cluster runs.
//!
//! Facts: MS-CMRP (results of ApiAddResourceNode and ApiRemoveResourceNode). MS-CMRP does not
//! specify when a removal is refused with ERROR_INVALID_STATE; here that happens if the resource
//! runs on the node to be removed, so that a resource only ever runs on a possible owner.

use base::{NodeId, ResourceId, ResourceState};
use middle::database::{Change, Value};

use super::commands::Refusal;
use crate::api::code;
use crate::rcm::model::ResourceSettings;
use crate::rcm::requests::create::changes_to;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;

/// Returns the changes that add or remove a possible owner. If the resource has no list of possible
/// owners, every node is a possible owner.
pub(crate) fn validate_possible_owner(
    turn: &Turn<'_, '_>,
    resources: &Resources,
    resource: ResourceId,
    node: NodeId,
    adds: bool,
) -> Result<Vec<Change>, Refusal> {
    let settings = &turn.middle().settings;
    let all = settings.configured();
    let known = turn.model.resources.get(&resource);
    let mut owners = known.and_then(|it| it.possible_owners).unwrap_or(all);
    let name = turn.model.resource_name(resource);
    let label = settings.node_name(node);
    if !all.contains(node) {
        let reason = format!("there is no node {node}");
        return Err(Refusal(code::NODE_NOT_FOUND, reason));
    }
    match (adds, owners.contains(node)) {
        (true, true) => {
            let reason = format!("{label} may own resource {name} already");
            return Err(Refusal(code::OBJECT_ALREADY_EXISTS, reason));
        }
        (false, false) => {
            let reason = format!("{label} is not a possible owner of resource {name}");
            return Err(Refusal(code::NODE_NOT_FOUND, reason));
        }
        (false, true) if node == turn.me() && runs(resources, resource) => {
            let reason = format!("resource {name} runs on {label}; move its group first");
            return Err(Refusal(code::INVALID_STATE, reason));
        }
        (true, false) => owners.insert(node),
        (false, true) => owners.remove(node),
    };
    let mut hive = (*turn.middle().hive).clone();
    let owners = owners.iter().map(|node| node.to_string()).collect();
    let key = ResourceSettings::key(resource);
    hive.set(&key, "PossibleOwners", Value::Texts(owners));
    changes_to(turn, &hive)
}

fn runs(resources: &Resources, resource: ResourceId) -> bool {
    let state = resources.state_of(resource);
    !matches!(state, ResourceState::Offline | ResourceState::Failed)
}
