//! Every version of the settings that a few changes lead to, worked out once so that a state only
//! holds an index.

use base::{DiskId, Generation, NodeId, NodeSet, QuorumModel, Rng};
use middle::database::{self, Hive};
use middle::quorum::{Configuration, adjust};
use middle::settings::votes::WitnessId;
use middle::settings::{NodeSettings, ReadWriteMode, Settings, Witness};

/// The witnesses that exist. A cloud witness is a share as far as votes and updates go.
pub(crate) const WITNESSES: [WitnessId; 3] = [
    (Witness::Disk(DiskId(0)), 0),
    (Witness::Share, 0),
    (Witness::Cloud, 1),
];

/// The quorum models: the witness, and whether it counts alone.
pub(crate) const MODELS: [(WitnessId, bool); 5] = [
    ((Witness::None, 0), false),
    (WITNESSES[0], false),
    (WITNESSES[0], true),
    (WITNESSES[1], false),
    (WITNESSES[2], false),
];

/// The cluster that a search starts with.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cluster {
    pub(crate) nodes: u8,
    pub(crate) model: (WitnessId, bool),
    pub(crate) mode: ReadWriteMode,
    /// Dynamic quorum and dynamic witness are on.
    pub(crate) dynamic: bool,
}

impl Cluster {
    pub(crate) fn all(self) -> NodeSet {
        NodeSet((1 << self.nodes) - 1)
    }

    fn settings(self) -> Settings {
        let mut settings = Settings::blank(Generation::V2022);
        for node in self.all().iter() {
            let known = NodeSettings::read(&Hive::default(), node);
            settings.nodes.insert(node, known);
        }
        (settings.dynamic_quorum, settings.read_write_mode) = (self.dynamic, self.mode);
        adjusted(&with_model(&settings, self.model), self.all(), true)
    }
}

/// A change of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Dynamic quorum follows the members; whether the witness is online.
    Adjust(NodeSet, bool),
    /// Another witness or model.
    Model((WitnessId, bool)),
    /// NodeWeight is set to 0.
    Silence(NodeId),
    /// DatabaseReadWriteMode is set.
    Mode(ReadWriteMode),
}

/// Index of a version of the settings; 0 is the first.
pub(crate) type Version = u16;

#[derive(Debug)]
pub(crate) struct Catalog {
    settings: Vec<Settings>,
    configurations: Vec<Configuration>,
    successors: Vec<Vec<(Change, Version)>>,
}

impl Catalog {
    /// The versions that up to `changes` changes lead to.
    pub(crate) fn new(cluster: Cluster, changes: u8) -> Self {
        let mut settings = vec![cluster.settings()];
        let mut successors = Vec::new();
        for _ in 0..changes {
            for from in successors.len()..settings.len() {
                let changed = changes_of(&settings[from], cluster.all());
                let index = |(change, next)| (change, intern(&mut settings, next));
                successors.push(changed.into_iter().map(index).collect());
            }
        }
        successors.resize(settings.len(), Vec::new());
        Self {
            configurations: settings.iter().map(Configuration::of).collect(),
            settings,
            successors,
        }
    }

    pub(crate) fn settings(&self, version: Version) -> &Settings {
        &self.settings[usize::from(version)]
    }

    pub(crate) fn configuration(&self, version: Version) -> Configuration {
        self.configurations[usize::from(version)]
    }

    /// Index of its witness in [`WITNESSES`].
    pub(crate) fn witness(&self, version: Version) -> Option<usize> {
        let id = self.settings(version).witness_id();
        WITNESSES.iter().position(|witness| *witness == id)
    }

    /// The changes that a view accepts: as resource control does, those that leave it quorum.
    pub(crate) fn accepted(
        &self,
        from: Version,
        members: NodeSet,
        witness_held: bool,
    ) -> impl Iterator<Item = (Change, Version)> {
        let is_accepted = move |(change, next): &(Change, Version)| match change {
            Change::Adjust(staying, _) => *staying == members,
            _ => {
                let held = witness_held && self.witness(from) == self.witness(*next);
                self.configuration(*next).has_quorum(members, held)
            }
        };
        let successors = &self.successors[usize::from(from)];
        successors.iter().copied().filter(is_accepted)
    }
}

/// All subsets, the empty one first.
pub(crate) fn subsets(of: NodeSet) -> impl Iterator<Item = NodeSet> + Clone {
    (0..=of.0).map(NodeSet).filter(move |set| set.is_subset(of))
}

fn intern(known: &mut Vec<Settings>, settings: Settings) -> Version {
    let place = known.iter().position(|other| *other == settings);
    let place = place.unwrap_or_else(|| {
        known.push(settings);
        known.len() - 1
    });
    place.try_into().unwrap()
}

fn changes_of(now: &Settings, all: NodeSet) -> Vec<(Change, Settings)> {
    let views = subsets(all).skip(1);
    let adjustments = views.flat_map(|view| [true, false].map(|up| Change::Adjust(view, up)));
    let other_mode = match now.read_write_mode {
        ReadWriteMode::AllWrite => ReadWriteMode::MajorityReadWrite,
        _ => ReadWriteMode::AllWrite,
    };
    adjustments
        .chain(MODELS.map(Change::Model))
        .chain(all.iter().map(Change::Silence))
        .chain([Change::Mode(other_mode)])
        .map(|change| (change, changed(now, change)))
        .filter(|(_, next)| next != now)
        .collect()
}

fn changed(now: &Settings, change: Change) -> Settings {
    let mut next = now.clone();
    match change {
        Change::Adjust(members, witness_online) => return adjusted(now, members, witness_online),
        Change::Model(model) => return with_model(now, model),
        Change::Silence(node) => next.nodes.get_mut(&node).unwrap().weight = 0,
        Change::Mode(mode) => next.read_write_mode = mode,
    }
    next
}

fn with_model(now: &Settings, (witness, alone): (WitnessId, bool)) -> Settings {
    let mut next = now.clone();
    if witness != now.witness_id() {
        next.witness_dynamic_weight = 0;
    }
    (next.witness, next.witness_endpoint) = witness;
    next.model = if alone {
        QuorumModel::DiskOnly
    } else {
        QuorumModel::NodeMajority
    };
    written(&next, &[])
}

fn adjusted(now: &Settings, members: NodeSet, witness_online: bool) -> Settings {
    let changes = adjust(now, members, witness_online, &mut Rng::new(0, 0));
    written(now, &changes)
}

/// The settings as a node reads them from its database after these changes.
fn written(settings: &Settings, changes: &[database::Change]) -> Settings {
    let mut hive = Hive::default();
    settings.write(&mut hive);
    for change in changes {
        if let database::Change::Hive(change) = change {
            hive.apply(change);
        }
    }
    Settings {
        read_write_mode: settings.read_write_mode,
        ..Settings::read(&hive)
    }
}
