//! What tells one real cluster from another, whatever log-on and names of hosts reach it.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::path::Path;

use lab_file::RealCluster;
use serde::{Deserialize, Serialize};

use super::unless_absent;
use crate::look::{Look, Setup};
use crate::survey::Survey;

pub(super) const FILE: &str = "cluster.json";
const FORMAT: u32 = 4;

/// A cluster as it describes itself. All names are in lower case.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Identity {
    /// The format of the ledger.
    ledger: u32,
    /// The cluster software.
    pub(super) subject: String,
    pub(super) name: String,
    /// The UUID that it was created with; empty if it has none.
    pub(super) id: String,
    pub(super) nodes: BTreeMap<String, Place>,
}

/// Where a node is.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Place {
    /// Its destination in the subject file, without the log-on; `None` unless it has answered.
    pub(super) host: Option<String>,
    /// Its addresses on the cluster's networks.
    pub(super) addresses: Vec<String>,
}

impl Identity {
    /// Returns the identity of a cluster whose nodes have all answered.
    pub(crate) fn of(survey: &Survey) -> Self {
        let members = survey.members.iter();
        let aliases = members.map(|it| (it.name.to_lowercase(), it.alias.clone()));
        Self::reported(
            &survey.file,
            &survey.look,
            &survey.setup,
            &aliases.collect(),
        )
    }

    /// Returns the identity in a member's report. `aliases` has the names of nodes in the file.
    pub(super) fn reported(
        file: &RealCluster,
        look: &Look,
        setup: &Setup,
        aliases: &BTreeMap<String, String>,
    ) -> Self {
        let place = |name: &String| {
            let mut listed = file.nodes.iter();
            let listed = listed.find(|(alias, _)| aliases.get(name) == Some(alias));
            let adapters = setup.networks.iter().flatten();
            let own = adapters.filter(|it| it.node.to_lowercase() == *name);
            Place {
                host: listed.map(|(_, destination)| host(destination)),
                addresses: own.map(|it| it.address.clone()).collect(),
            }
        };
        let names = look.nodes.iter().map(|it| it.name.to_lowercase());
        Self {
            ledger: FORMAT,
            subject: file.kind.label().to_owned(),
            name: look.cluster.to_lowercase(),
            id: setup.id.to_lowercase(),
            nodes: names.map(|it| (it.clone(), place(&it))).collect(),
        }
    }

    /// Reads the identity beside a ledger; `None` for the formats that have none.
    pub(super) fn read(folder: &Path) -> io::Result<Option<Self>> {
        let Some(text) = unless_absent(fs::read(folder.join(FILE)))? else {
            return Ok(None);
        };
        let identity: Self = serde_json::from_slice(&text)?;
        match identity.ledger {
            FORMAT => Ok(Some(identity)),
            _ => Err(io::Error::other("it is of a later release")),
        }
    }

    pub(super) fn write(&self, folder: &Path) -> io::Result<()> {
        let mut file = File::create(folder.join(FILE))?;
        file.write_all(&serde_json::to_vec_pretty(self)?)?;
        file.sync_all()
    }

    /// Returns the name of a file that is the same for all runs on this cluster.
    pub(super) fn lock_name(&self) -> String {
        let mut hasher = DefaultHasher::new();
        (&self.name, &self.id).hash(&mut hasher);
        for (name, place) in &self.nodes {
            (name, &place.addresses).hash(&mut hasher);
        }
        format!("{:016x}.lock", hasher.finish())
    }

    /// Returns whether a node has the same name and a same address in both.
    pub(super) fn shares_an_address(&self, other: &Self) -> bool {
        self.nodes.iter().any(|(name, place)| {
            let mut others = other
                .nodes
                .get(name)
                .into_iter()
                .flat_map(|it| &it.addresses);
            others.any(|it| place.addresses.contains(it))
        })
    }
}

/// Returns the host in a destination, with its port unless that is the usual one.
pub(super) fn host(destination: &str) -> String {
    let destination = destination.to_lowercase();
    let place = destination.strip_prefix("ssh://").unwrap_or(&destination);
    let place = place.rsplit_once('@').map_or(place, |(_, host)| host);
    let place = place.trim_end_matches('/');
    let host = place.strip_suffix(":22").unwrap_or(place);
    host.trim_end_matches('.').to_owned()
}
