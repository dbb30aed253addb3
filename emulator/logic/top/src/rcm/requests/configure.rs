//! What an administrator changes of the cluster itself: its nodes and its quorum model.
//!
//! Facts: reference sections 4.1 (models), 4.3 (evict) and 9 (event 1011). A change is worked out
//! on a copy of the cluster database, and the difference is what is proposed: all of it or
//! nothing. That an evicted member ends is membership's to see; what a changed model means for the
//! votes is quorum's.

use base::{DiskId, Feature, NodeId, NodeSet, QuorumModel, ResourceId};
use middle::database::{Change, Hive, HiveChange, Value};
use middle::object::{InterfaceRow, StateChange};
use middle::quorum::{adjust, count};
use middle::settings::{NodeSettings, Settings, Witness};

use super::commands::Refusal;
use super::create::next_number;
use crate::api::code;
use crate::rcm::Rcm;
use crate::rcm::model::{CORE_GROUP, ResourceSettings};
use crate::rcm::owners::owner::members;
use crate::rcm::turn::Turn;
use crate::restype::ResourceParameters;

impl Rcm {
    /// The member that a node is evicted at: any but the node itself, which ends.
    pub(crate) fn evicting_member(
        &self,
        turn: &Turn<'_, '_>,
        node: NodeId,
    ) -> Result<NodeId, Refusal> {
        let others = members(turn).without(node);
        if others.contains(turn.me()) {
            return Ok(turn.me());
        }
        others.first().ok_or_else(|| {
            let reason = "the only member cannot be evicted: stop the cluster instead".to_owned();
            Refusal(code::INVALID_STATE, reason)
        })
    }

    /// Everything that names the node goes: its key, its place among owners, its pause. Its vote is
    /// with the members that stay, and is so before where the node could go on without them.
    pub(crate) fn judge_evict(
        &self,
        turn: &Turn<'_, '_>,
        node: NodeId,
    ) -> Result<Vec<Change>, Refusal> {
        let facts = turn.middle();
        if !facts.settings.nodes.contains_key(&node) {
            let reason = format!("there is no node {node}");
            return Err(Refusal(code::NODE_NOT_FOUND, reason));
        }
        let heirs = members(turn)
            .without(node)
            .difference(facts.settings.newcomers);
        if heirs.is_empty() {
            let reason = "no other member could take its vote: they are being added, or a regroup \
                          has interrupted their eviction; repeat that, or restart their service";
            return Err(Refusal(code::INVALID_STATE, reason.to_owned()));
        }
        if let Some(first) = votes_before_eviction(turn, node, self.witness_out.is_none()) {
            return Ok(first);
        }
        let mut hive = (*facts.hive).clone();
        let key = NodeSettings::key(node);
        hive.apply(&HiveChange::DeleteKey { key });
        if hive.dword("", "LowerQuorumPriorityNodeID") == Some(node.number().into()) {
            hive.set("", "LowerQuorumPriorityNodeID", Value::Dword(0));
        }
        self.forget_owner(&mut hive, node);
        hand_votes_over(turn, &mut hive, node, self.witness_out.is_none());
        let rows = facts.objects.interfaces.keys();
        let rows =
            rows.filter(|(of, _)| *of == node)
                .map(|(node, network)| StateChange::Interface {
                    node: *node,
                    network: *network,
                    row: InterfaceRow::SOUND,
                });
        let paused = StateChange::NodePaused {
            node,
            paused: false,
        };
        let states = rows.chain([paused]).map(Change::State);
        Ok(facts
            .hive
            .changes_to(&hive)
            .map(Change::Hive)
            .chain(states)
            .collect())
    }

    fn forget_owner(&self, hive: &mut Hive, node: NodeId) {
        let (gone, keys) = (node.to_string(), hive.keys().clone());
        for (key, values) in keys {
            for (name, value) in (*values).clone() {
                let list = matches!(name.as_str(), "PossibleOwners" | "PreferredOwners");
                match value {
                    Value::Texts(mut owners) if list && owners.contains(&gone) => {
                        owners.retain(|owner| *owner != gone);
                        hive.set(&key, &name, Value::Texts(owners));
                    }
                    Value::Dword(owner)
                        if name == "DefaultOwner" && owner == u32::from(node.number()) =>
                    {
                        let key = key.clone();
                        hive.apply(&HiveChange::Unset { key, name });
                    }
                    _ => {}
                }
            }
        }
    }

    /// A node is configured; it joins when its service starts.
    pub(crate) fn judge_add(
        &self,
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
        let mut settings = settings.clone();
        if facts.settings.dynamic_quorum {
            // It votes once it is a member; a vote that nobody casts yet could be one too many.
            settings.dynamic_weight = 0;
        }
        let mut hive = (*facts.hive).clone();
        settings.write(&mut hive, node);
        NodeSettings::mark_newcomer(&mut hive, node);
        Ok(facts.hive.changes_to(&hive).map(Change::Hive).collect())
    }

    /// Another witness, or another weight of the one there is. What the view must not lose by it
    /// is its quorum: the new witness votes once it is online.
    pub(crate) fn judge_quorum(
        &self,
        turn: &Turn<'_, '_>,
        witness: Witness,
        disk_only: bool,
    ) -> Result<Vec<Change>, Refusal> {
        let facts = turn.middle();
        let is_disk = matches!(witness, Witness::Disk(_));
        // The quorum disk of 2003 is all the quorum there is.
        let disk_only =
            disk_only || is_disk && facts.settings.generation.has(Feature::QuorumDevice);
        if disk_only && !is_disk {
            let reason = "only a disk can count alone".to_owned();
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        self.refuse_in_use(turn, witness)?;
        let mut hive = (*facts.hive).clone();
        for name in ["Disk", "Share", "Cloud"] {
            let (key, name) = ("Quorum".to_owned(), name.to_owned());
            hive.apply(&HiveChange::Unset { key, name });
        }
        if let Some((name, number)) = witness.value() {
            hive.set("Quorum", name, Value::Dword(number));
        }
        let kind = if disk_only { "No Majority" } else { "Majority" };
        hive.set("Quorum", "Type", Value::Text(kind.to_owned()));
        let same = witness == facts.settings.witness;
        if !same {
            // Its vote comes when dynamic quorum gives it one.
            hive.set("", "WitnessDynamicWeight", Value::Dword(0));
            self.change_witness_resource(turn, &mut hive, witness)?;
        }
        let after = Settings::read(&hive);
        let held = same && self.holds_witness(turn);
        let tally = count(&after, members(turn), held);
        // An administrator's word holds whatever the votes are.
        if !tally.has_quorum() && !facts.settings.fix_quorum {
            let reason = if after.generation.has(Feature::MscsStartOptions) {
                "start the cluster service without its quorum disk first (`/fixquorum`)".to_owned()
            } else if after.model == QuorumModel::DiskOnly {
                "make the disk the witness of a majority first, and online".to_owned()
            } else {
                let (have, needed) = (tally.have, tally.needed);
                format!("the members would have {have} votes of {needed} needed")
            };
            return Err(Refusal(code::INVALID_STATE, reason));
        }
        Ok(facts.hive.changes_to(&hive).map(Change::Hive).collect())
    }

    /// A disk that a role uses cannot be the witness.
    fn refuse_in_use(&self, turn: &Turn<'_, '_>, witness: Witness) -> Result<(), Refusal> {
        let Witness::Disk(disk) = witness else {
            return Ok(());
        };
        self.refuse_used_disk(disk, self.witness_resource(turn))
    }

    /// A disk has one user at most, apart from `own`.
    pub(crate) fn refuse_used_disk(
        &self,
        disk: DiskId,
        own: Option<ResourceId>,
    ) -> Result<(), Refusal> {
        let uses = |it: &ResourceParameters| match it {
            ResourceParameters::PhysicalDisk { disk: used, .. } => *used == disk,
            _ => false,
        };
        let mut users = self.model.resources.iter();
        match users.find(|(id, it)| uses(&it.parameters) && Some(**id) != own) {
            None => Ok(()),
            Some((id, _)) => {
                let name = self.model.resource_name(*id);
                let reason = format!("resource {name} uses that disk");
                Err(Refusal(code::INVALID_REQUEST, reason))
            }
        }
    }

    /// The old witness resource of the core group goes, the new one comes.
    fn change_witness_resource(
        &self,
        turn: &Turn<'_, '_>,
        hive: &mut Hive,
        witness: Witness,
    ) -> Result<(), Refusal> {
        let Some(core) = self.model.groups.get(&CORE_GROUP) else {
            return Ok(());
        };
        let mut core = core.clone();
        if let Some(old) = self.witness_resource(turn) {
            core.resources.retain(|id| *id != old);
            let key = ResourceSettings::key(old);
            hive.apply(&HiveChange::DeleteKey { key });
        }
        let (name, parameters) = match witness {
            Witness::None => {
                core.write(hive, CORE_GROUP);
                return Ok(());
            }
            Witness::Disk(disk) => (
                format!("Cluster Disk {}", disk.0 + 1),
                ResourceParameters::PhysicalDisk {
                    disk,
                    shared: false,
                },
            ),
            Witness::Share => (
                "File Share Witness".to_owned(),
                ResourceParameters::FileShareWitness,
            ),
            Witness::Cloud => ("Cloud Witness".to_owned(), ResourceParameters::CloudWitness),
        };
        let id = ResourceId(next_number(hive, "Resources")?);
        core.resources.push(id);
        core.write(hive, CORE_GROUP);
        let settings = ResourceSettings::new(name, CORE_GROUP, parameters, &self.defaults);
        settings.write(hive, id);
        Ok(())
    }
}

/// What has to be agreed on before a member is evicted that has quorum alone, or with the witness:
/// its vote goes to the others, as if its service stopped. Where they were lost while they hear of
/// the eviction, that member would carry it out, end, and leave a cluster behind that nobody forms.
fn votes_before_eviction(
    turn: &Turn<'_, '_>,
    node: NodeId,
    witness_serves: bool,
) -> Option<Vec<Change>> {
    let facts = turn.middle();
    let life = facts.view.as_ref()?.reports.get(&node)?.incarnation;
    let alone = count(&facts.settings, NodeSet::one(node), true);
    let known = facts.objects.leaving.get(&node) == Some(&life);
    if known || facts.settings.fix_quorum || !alone.has_quorum() {
        return None;
    }
    let staying = members(turn).without(node);
    // It has no vote any more, which the last of two would else keep beside the witness.
    let mut hive = (*facts.hive).clone();
    NodeSettings::mark_newcomer(&mut hive, node);
    let rng = &mut turn.cx.rng.clone();
    let weights = adjust(&Settings::read(&hive), staying, witness_serves, rng);
    if weights.is_empty() {
        return None;
    }
    let mut changes: Vec<Change> = facts.hive.changes_to(&hive).map(Change::Hive).collect();
    changes.extend(weights);
    changes.push(Change::State(StateChange::NodeLeaving { node, life }));
    Some(changes)
}

/// The votes that dynamic quorum gives the members that stay, which may have had none beside the
/// node's.
fn hand_votes_over(turn: &Turn<'_, '_>, hive: &mut Hive, node: NodeId, witness_serves: bool) {
    let after = Settings::read(hive);
    if after.fix_quorum {
        return;
    }
    let staying = members(turn).without(node);
    let mut rng = turn.cx.rng.clone();
    for change in adjust(&after, staying, witness_serves, &mut rng) {
        if let Change::Hive(change) = change {
            hive.apply(&change);
        }
    }
}
