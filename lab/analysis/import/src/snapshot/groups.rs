//! Imports groups and their owners, and finds the core group.

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{GroupState, Properties, Value};
use base::restype::Runner;
use lab_file::model::core::{AVAILABLE_STORAGE, CORE_GROUP};

use super::Builder;
use super::values::{properties, state};
use crate::inventory::{Index, only};
use crate::kind::Kind;
use crate::model::kind_of;
use crate::record::{Problem, Record, USE_COLLECTOR, cut, may_be_same};

/// The names of the core group in some languages; no source confirms them. In other languages the
/// group is recognised by the witness or by its resources.
const CORE_NAMES: [&str; 8] = [
    CORE_GROUP,
    "Clustergruppe",
    "Groupe du cluster",
    "Grupo de clústeres",
    "Gruppo cluster",
    "クラスター グループ",
    "群集组",
    "클러스터 그룹",
];
/// The names of the group of unused disks in some languages; no source confirms them.
const AVAILABLE_NAMES: [&str; 6] = [
    AVAILABLE_STORAGE,
    "Verfügbarer Speicher",
    "Stockage disponible",
    "Almacenamiento disponible",
    "使用可能記憶域",
    "可用存储",
];

impl Builder<'_> {
    pub(super) fn add_groups(&mut self) -> Result<(), Problem> {
        for record in self.inventory.all(Kind::Group) {
            record.need(&["State"])?;
            let group = GroupInfo {
                state: state(record, GroupState::from_label)?,
                core: is_available_storage(record),
                properties: properties(record),
                ..group(record.need(&["Name"])?, record, self.owner(record)?)
            };
            self.snapshot.groups.push(group);
        }
        self.groups = Index::of(self.snapshot.groups.iter().map(|it| it.name.as_str()));
        Ok(())
    }

    /// Adds the preferred owners of groups and the possible owners of resources.
    pub(super) fn add_owners(&mut self) -> Result<(), Problem> {
        let unlabelled = self.inventory.all(Kind::Owners);
        for (kind, records) in [
            Kind::PreferredOwners,
            Kind::PossibleOwners,
            Kind::VolumeOwners,
        ]
        .map(|it| (it, self.inventory.all(it)))
        {
            records
                .iter()
                .try_for_each(|it| self.add_owner_list(kind, it))?;
        }
        for (at, record) in unlabelled.iter().enumerate() {
            self.add_owner_list(self.kind_of_owners(unlabelled, at)?, record)?;
        }
        Ok(())
    }

    /// Decides whether a row lists the owners of a group or of a resource. Both may have the same
    /// name, in which case the neighbouring rows decide.
    fn kind_of_owners(&self, records: &[Record], at: usize) -> Result<Kind, Problem> {
        let kind = |it: &Record| {
            let name = it.get("ClusterObject")?;
            match (
                self.groups.find(name).is_empty(),
                self.resources.find(name).is_empty(),
            ) {
                (false, true) => Some(Kind::PreferredOwners),
                (true, _) => Some(Kind::PossibleOwners),
                (false, false) => None,
            }
        };
        let before = records[..=at].iter().rev().find_map(kind);
        let after = records[at..].iter().find_map(kind);
        let agreed = before
            .or(after)
            .filter(|it| after.is_none_or(|after| after == *it));
        agreed.ok_or_else(|| {
            let hint = "paste the command with its output, such as \
                        `Get-ClusterResource | Get-ClusterOwnerNode`";
            records[at]
                .place
                .problem("these may be the owners of a group or of a resource", hint)
        })
    }

    fn add_owner_list(&mut self, kind: Kind, record: &Record) -> Result<(), Problem> {
        let name = record.need(&["ClusterObject"])?;
        let listed = record.list("OwnerNodes")?;
        let nodes = listed
            .iter()
            .map(|it| self.node(it, &record.place))
            .collect::<Result<Vec<_>, _>>()?;
        let found = match kind {
            Kind::PreferredOwners => only(&self.groups.find(name), "group", name, &record.place)?,
            _ => self.resource(name, record)?,
        };
        match (kind, found) {
            (_, None) => self.note_unlisted(name),
            (Kind::PreferredOwners, Some(at)) => self.snapshot.groups[at].preferred_owners = nodes,
            (_, Some(at)) => self.snapshot.resources[at].possible_owners = nodes,
        }
        Ok(())
    }

    pub(super) fn find_core_group(&mut self) -> Result<(), Problem> {
        let witness = self
            .quorum_resource()?
            .map(|at| self.snapshot.resources[at].group.clone());
        let is_witness = |it: &&ResourceInfo| kind_of(it).runner() == Runner::Witness;
        let witness = witness.or_else(|| {
            Some(
                self.snapshot
                    .resources
                    .iter()
                    .find(is_witness)?
                    .group
                    .clone(),
            )
        });
        let groups = || self.snapshot.groups.iter();
        let typed =
            groups().position(|it| it.properties.get("GroupType") == Some(&Value::Number(1)));
        let found = typed.or_else(|| groups().position(|it| Some(&it.name) == witness.as_ref()));
        let found =
            found.or_else(|| groups().position(|it| CORE_NAMES.contains(&it.name.as_str())));
        let Some(at) = found.map_or_else(|| self.guess_core_group(), |it| Ok(Some(it)))? else {
            self.notes
                .assume("the core group is not listed, so there is no witness", "");
            return Ok(());
        };
        let group = &mut self.snapshot.groups[at];
        (group.core, self.snapshot.cluster.owner) = (true, group.owner.clone());
        self.snapshot
            .resources
            .iter_mut()
            .for_each(|it| it.core = it.group == group.name);
        self.add_quorum()
    }

    /// Guesses the core group: the only group that consists of network resources and, optionally,
    /// disks.
    fn guess_core_group(&mut self) -> Result<Option<usize>, Problem> {
        let is_like = |group: &GroupInfo| {
            let own = self
                .snapshot
                .resources
                .iter()
                .filter(|it| it.group == group.name);
            let runners: Vec<_> = own.map(|it| kind_of(it).runner()).collect();
            let is_bare = runners
                .iter()
                .all(|it| matches!(it, Runner::Network | Runner::Disk));
            is_bare
                && runners.contains(&Runner::Network)
                && !group.properties.contains_key("GroupType")
        };
        let mut found = self
            .snapshot
            .groups
            .iter()
            .enumerate()
            .filter(|(_, group)| is_like(group));
        match (found.next(), found.next()) {
            (Some((_, one)), Some((_, other))) => {
                let message = format!("`{}` or `{}` may be the core group", one.name, other.name);
                Err(Problem::new(
                    &other.id,
                    message,
                    "add the output of `Get-ClusterGroup | Format-List *`",
                ))
            }
            (found, _) => Ok(found.map(|(at, group)| {
                self.notes.assume("taken for the core group", &group.name);
                at
            })),
        }
    }

    fn quorum_resource(&self) -> Result<Option<usize>, Problem> {
        let record = self.inventory.all(Kind::Quorum).first();
        let Some((record, name)) = record.and_then(|it| Some((it, it.get("QuorumResource")?)))
        else {
            return Ok(None);
        };
        let missing = || {
            record
                .place
                .problem(format!("the witness `{name}` is not listed"), USE_COLLECTOR)
        };
        let mut found = self.resources.find(name);
        found.sort_by_key(|at| self.snapshot.resources[*at].group != CORE_GROUP);
        found.first().copied().map(Some).ok_or_else(missing)
    }

    /// Stores the output of `Get-ClusterQuorum` as properties of the cluster. It also names the
    /// cluster if `Get-Cluster` is not listed.
    fn add_quorum(&mut self) -> Result<(), Problem> {
        let Some(record) = self.inventory.all(Kind::Quorum).first() else {
            return Ok(());
        };
        let witness = self
            .quorum_resource()?
            .map(|at| self.snapshot.resources[at].name.clone());
        let cluster = &mut self.snapshot.cluster;
        if let Some(name) = record
            .get("Cluster")
            .filter(|it| cluster.name.is_empty() && cut(it).is_none())
        {
            name.clone_into(&mut cluster.name);
        }
        let properties = &mut cluster.properties;
        properties.insert(
            "QuorumResource".to_owned(),
            Value::Text(witness.unwrap_or_default()),
        );
        let model = record
            .get("QuorumType")
            .map(|it| Value::Text(it.to_owned()));
        properties.extend(model.map(|it| ("QuorumType".to_owned(), it)));
        Ok(())
    }
}

/// Returns a group of which only the name and the owner are known.
pub(super) fn group(name: &str, record: &Record, owner: Option<String>) -> GroupInfo {
    GroupInfo {
        name: name.to_owned(),
        id: record.place.to_string(),
        owner,
        state: GroupState::Unknown,
        core: false,
        made: true,
        preferred_owners: Vec::new(),
        properties: Properties::new(),
        private: Properties::new(),
    }
}

fn is_available_storage(record: &Record) -> bool {
    record.get("GroupType") == Some("AvailableStorage")
        || AVAILABLE_NAMES
            .iter()
            .any(|it| may_be_same(it, record.name()))
}
