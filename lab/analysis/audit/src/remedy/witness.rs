//! A witness that replaces the one of a cluster, as PowerShell and as part of a lab.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use lab_file::model::{Lab, NetworkRole};

use super::string;
use crate::step;
use crate::step::Step;
use crate::subject::Subject;

/// The name of its endpoint or array in the lab.
const NAME: &str = "new-witness";

/// A witness that a cluster does not have yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NewWitness {
    /// A share outside the cluster.
    Share,
    /// A storage account in Azure. A lab plays it as a share, which fails in the same ways.
    Cloud,
    /// The disk of this name in Available Storage. A lab plays it as a LUN of its own array.
    Disk(String),
}

impl NewWitness {
    /// Returns the witness outside the cluster and its sites that suits a cluster.
    pub(crate) fn outside(subject: &Subject) -> Self {
        match subject.model().is_some_and(|it| it.is_in_azure) {
            true => Self::Cloud,
            false => Self::Share,
        }
    }

    /// Returns the command that makes it the witness.
    pub(crate) fn powershell(&self) -> String {
        let option = match self {
            Self::Share => concat!(
                r"-FileShareWitness \\SERVER\SHARE",
                "  # on a machine outside the cluster and its sites"
            )
            .to_owned(),
            Self::Cloud => "-CloudWitness -AccountName ACCOUNT -AccessKey KEY".to_owned(),
            Self::Disk(name) => format!("-DiskWitness {}", string(name)),
        };
        format!("Set-ClusterQuorum {option}")
    }

    /// Returns the keys that add it to a lab; `None` if no network has room for a share.
    pub(crate) fn keys(&self, lab: &Lab) -> Option<String> {
        Some(match self {
            Self::Share | Self::Cloud => format!("endpoints: {{ {NAME}: {} }}\n", endpoint(lab)?),
            Self::Disk(_) => {
                format!("storage: {{ {NAME}: {{ kind: iscsi, luns: {{ witness: 1GiB }} }} }}\n")
            }
        })
    }

    /// Returns the step that makes it the witness of a lab with [`Self::keys`].
    pub(crate) fn step(&self) -> Step {
        let witness = match self {
            Self::Share | Self::Cloud => admin_api::Witness::Share {
                endpoint: NAME.to_owned(),
            },
            Self::Disk(_) => admin_api::Witness::Disk {
                disk: format!("{NAME}/witness"),
            },
        };
        step::operate(admin_api::Operation::SetQuorum {
            witness,
            disk_only: false,
        })
    }
}

/// Returns a share at an unused address of a client network.
fn endpoint(lab: &Lab) -> Option<String> {
    let network = lab
        .networks
        .iter()
        .find(|it| it.role == NetworkRole::ClusterAndClient)?;
    let used: BTreeSet<Ipv4Addr> = lab
        .text
        .split(|c: char| c != '.' && !c.is_ascii_digit())
        .filter_map(|it| it.parse().ok())
        .collect();
    let mut hosts = (u32::from(network.subnet.base) + 1..u32::from(network.subnet.broadcast()))
        .map(Ipv4Addr::from);
    let address = hosts.rfind(|it| !used.contains(it))?;
    let router = lab
        .routers
        .iter()
        .find(|it| it.joins.contains(&network.name));
    let via = router
        .map(|it| format!(", via: {}", it.name))
        .unwrap_or_default();
    Some(format!(
        "{{ kind: smb-share, network: {}, address: {address}{via} }}",
        network.name
    ))
}
