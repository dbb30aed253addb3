//! Control codes of the cluster as a whole, which any member answers locally.
//!
//! Facts: reference sections 4.3 (CHECK_VOTER_DOWN, CHECK_VOTER_EVICT) and 6.2 (a client can ask
//! which node owns the global update lock). Numbers and layouts are those of Windows Server's
//! documentation: a voter is named by the id of its node or, for the witness, of its resource, as
//! UTF-16 with a final zero.

use base::{Feature, NodeId, ResourceState};
use middle::settings::Witness;
use middle::settings::votes::Configuration;

use super::commands::Refusal;
use super::control::dword;
use crate::api::code;
use crate::dll::text;
use crate::rcm::owners::owner::members;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::turn::Turn;

/// CLUSCTL_CLUSTER_CHECK_VOTER_EVICT
const CHECK_VOTER_EVICT: u32 = 0x0700_0045;
/// CLUSCTL_CLUSTER_CHECK_VOTER_DOWN
const CHECK_VOTER_DOWN: u32 = 0x0700_0049;
/// CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER
const GET_GUM_LOCK_OWNER: u32 = 0x0700_02B9;

/// A node or the witness, as the holder of a vote.
enum Voter {
    Node(NodeId),
    Witness,
}

/// Returns the output of a control code of the cluster.
pub(crate) fn ask_cluster(
    turn: &Turn<'_, '_>,
    code: u32,
    input: &[u8],
) -> Result<Vec<u8>, Refusal> {
    let is_known = turn
        .middle()
        .settings
        .generation
        .has(Feature::VoterControlCodes);
    match code {
        GET_GUM_LOCK_OWNER if is_known => {
            let facts = turn.middle();
            let owner = facts.lock_owner.map(|it| facts.settings.node_name(it));
            let update = u32::try_from(facts.applied).unwrap_or(u32::MAX);
            Ok([dword(update), text(&owner.unwrap_or_default())].concat())
        }
        CHECK_VOTER_DOWN | CHECK_VOTER_EVICT if is_known => {
            let voter = voter(turn, input)?;
            let loses = !keeps_quorum(turn, &voter, code == CHECK_VOTER_EVICT);
            Ok(dword(loses.into()))
        }
        _ => {
            let reason = format!("nobody handles control code {code:#010x}");
            Err(Refusal(code::INVALID_FUNCTION, reason))
        }
    }
}

fn voter(turn: &Turn<'_, '_>, input: &[u8]) -> Result<Voter, Refusal> {
    let units = input
        .chunks_exact(2)
        .map(|it| u16::from_le_bytes([it[0], it[1]]));
    let units: Vec<u16> = units.take_while(|unit| *unit != 0).collect();
    let id = String::from_utf16_lossy(&units);
    let witness = witness_resource(turn).map(|it| it.to_string());
    if witness.as_ref() == Some(&id) {
        return Ok(Voter::Witness);
    }
    let node = id.parse().ok().and_then(NodeId::new);
    let known = |node: &NodeId| turn.middle().settings.nodes.contains_key(node);
    let unknown = || Refusal(code::NODE_NOT_FOUND, format!("there is no voter `{id}`"));
    node.filter(known).map(Voter::Node).ok_or_else(unknown)
}

/// Returns whether the members that are up still have quorum without one voter.
fn keeps_quorum(turn: &Turn<'_, '_>, voter: &Voter, evicted: bool) -> bool {
    let mut settings = (*turn.middle().settings).clone();
    let witness = witness_resource(turn);
    let online = |id| turn.reported_state(id) == ResourceState::Online;
    let mut witness_votes = witness.is_some_and(online);
    let mut left = members(turn);
    match voter {
        Voter::Node(node) => {
            left.remove(*node);
            if evicted {
                settings.nodes.remove(node);
            }
        }
        Voter::Witness => {
            witness_votes = false;
            if evicted {
                settings.witness = Witness::None;
            }
        }
    }
    Configuration::of(&settings).has_quorum(left, witness_votes)
}
