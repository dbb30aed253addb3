//! Validates changes of the cluster's own configuration: new nodes and the quorum model.
//!
//! Facts: reference section 4.1 (models). The quorum manager recounts the votes after a change.

use base::{Feature, NodeId, QuorumModel};
use middle::database::{Change, Hive, HiveChange, Value};
use middle::quorum::{Configuration, Tally, Vote};
use middle::settings::{NodeSettings, Settings, Witness};

use super::commands::Refusal;
use super::draft::Draft;
use super::evict::hand_votes_over;
use super::versions::refuse_incompatible;
use crate::api::code;
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::requests::disks::{in_use, is_available, new_disk, retire, user_of};
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

/// Returns the changes that add a node to the configuration. The node joins when its service
/// starts.
pub(crate) fn validate_add(
    turn: &Turn<'_, '_>,
    node: NodeId,
    settings: &NodeSettings,
) -> Result<Vec<Change>, Refusal> {
    let facts = turn.middle();
    let taken = facts.settings.nodes.iter();
    let taken = taken.map(|(id, known)| (id, known.name.as_str()));
    let mut taken = taken.filter(|(id, name)| **id == node || *name == settings.name);
    if let Some((_, name)) = taken.next() {
        let reason = format!("{name} is a node of this cluster already");
        return Err(Refusal(code::NODE_ALREADY_MEMBER, reason));
    }
    refuse_incompatible(settings, facts.settings.generation)?;
    let mut hive = (*facts.hive).clone();
    settings.write(&mut hive, node);
    if facts.settings.dynamic_quorum {
        // The new node gets its vote when it joins; a vote that cannot be cast yet could cost the
        // quorum.
        hive.apply(&Vote::Node(node).set(false));
    }
    NodeSettings::mark_newcomer(&mut hive, node);
    Ok(facts.hive.changes_to(&hive).map(Change::Hive).collect())
}

/// Returns the changes that set the witness or the quorum model. Refuses them if the view would
/// lose quorum, given that a new witness votes only once it is online.
pub(crate) fn validate_quorum(
    turn: &Turn<'_, '_>,
    (witness, endpoint): (Witness, u8),
    disk_only: bool,
) -> Result<Vec<Change>, Refusal> {
    let facts = turn.middle();
    let is_disk = matches!(witness, Witness::Disk(_));
    // In 2003 a quorum disk always has the only vote.
    let disk_only = disk_only || is_disk && facts.settings.generation.has(Feature::QuorumDevice);
    if disk_only && !is_disk {
        let reason = "only a disk can count alone".to_owned();
        return Err(Refusal(code::INVALID_PARAMETER, reason));
    }
    let now = &facts.settings;
    let same = (witness, endpoint) == (now.witness, now.witness_endpoint);
    let replaces_disk = is_disk && now.model == QuorumModel::DiskOnly;
    if now.generation.has(Feature::QuorumDevice) && !same && !replaces_disk {
        let reason = "in 2003 only a quorum disk is replaced, by another disk".to_owned();
        return Err(Refusal(code::INVALID_REQUEST, reason));
    }
    let mut draft = Draft::new(turn);
    for name in ["Disk", "Share", "Cloud"] {
        draft.hive.unset("Quorum", name);
    }
    if let Some((name, number)) = witness.value(endpoint) {
        draft.hive.set("Quorum", name, Value::Dword(number));
    }
    let kind = if disk_only { "No Majority" } else { "Majority" };
    draft.hive.set("Quorum", "Type", Value::Text(kind.into()));
    if !same {
        // A new witness has no vote until dynamic quorum gives it one.
        draft.hive.apply(&Vote::Witness.set(false));
        change_witness_resource(turn, &mut draft, witness)?;
    }
    let after = Settings::read(&draft.hive);
    let held = same && turn.middle().holds_witness();
    let tally = Configuration::of(&after).tally(members(turn), held);
    // After a ForceQuorum start the cluster runs regardless of the votes.
    if !tally.has_quorum() && !facts.settings.fix_quorum {
        let reason = if after.generation.has(Feature::MscsStartOptions) {
            "start the cluster service without its quorum disk first (`/fixquorum`)".to_owned()
        } else if after.model == QuorumModel::DiskOnly {
            "make the disk the witness of a majority first, and online".to_owned()
        } else {
            too_few(tally)
        };
        return Err(Refusal(code::INVALID_STATE, reason));
    }
    draft.finish(turn)
}

/// Returns the dynamic vote adjustments, if any, that must accompany a `change` of votes so that
/// the members keep quorum; refuses the change if no adjustment suffices. Without quorum the
/// members could commit no further update, not even one that reverts the change.
pub(crate) fn votes_after(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    change: &HiveChange,
) -> Result<Vec<HiveChange>, Refusal> {
    let facts = turn.middle();
    let witness_serves = groups.witness.serves();
    let count =
        |hive: &Hive| Configuration::of(&Settings::read(hive)).tally(members(turn), witness_serves);
    let mut changed = (*facts.hive).clone();
    changed.apply(change);
    if facts.settings.fix_quorum || count(&changed).has_quorum() {
        return Ok(Vec::new());
    }
    let mut adjusted = changed.clone();
    hand_votes_over(turn, &mut adjusted, members(turn), witness_serves);
    let tally = count(&adjusted);
    if !tally.has_quorum() {
        return Err(Refusal(code::INVALID_STATE, too_few(tally)));
    }
    Ok(changed.changes_to(&adjusted).collect())
}

/// Replaces the witness resource of the core group with a disk from Available Storage or a new
/// resource. A disk that a role uses is refused.
fn change_witness_resource(
    turn: &Turn<'_, '_>,
    draft: &mut Draft,
    witness: Witness,
) -> Result<(), Refusal> {
    if !turn.model.groups.contains_key(&CORE_GROUP) {
        return Ok(());
    }
    retire(turn, draft, witness_resource(turn).as_slice())?;
    let new = |name, it| ResourceSettings::new(name, CORE_GROUP, it, turn.defaults);
    let settings = match witness {
        Witness::None => return Ok(()),
        Witness::Share => new("File Share Witness", ResourceParameters::FileShareWitness),
        Witness::Cloud => new("Cloud Witness", ResourceParameters::CloudWitness),
        Witness::Disk(disk) => match user_of(turn.model, disk) {
            None => new_disk(turn, disk, CORE_GROUP),
            Some(user) if is_available(turn.model, user) => {
                draft.reassign_disk(user, CORE_GROUP, true);
                return Ok(());
            }
            Some(user) => return Err(in_use(turn.model, user)),
        },
    };
    draft.create_resource(&settings)
}

fn too_few(Tally { have, needed, .. }: Tally) -> String {
    format!("the members would have {have} votes of {needed} needed")
}
