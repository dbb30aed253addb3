//! Says what keeps a cluster from being ready for a failover test, as it was found. `doctor` and
//! the test itself both ask that; `scenario::ready` goes on asking between steps.

use admin_api::{Defect, DefectKind, Snapshot};
use remote_sessions::Requirement;

use crate::cluster::Cluster;
use crate::look::Look;
use crate::states::ReplicaHealth;
use crate::survey::Survey;

/// The advice for a log-on that SQL Server refuses something.
pub(crate) const SQL_REMEDY: &str = "a failover test needs a login on each replica, with \
    VIEW SERVER STATE, VIEW ANY DEFINITION, ALTER ANY DATABASE and ALTER on the availability group";

impl Survey {
    /// Reads each node's report with all of the user's objects.
    ///
    /// # Errors
    /// A node has not answered. The others' reports are kept.
    pub(crate) fn read_roles(&mut self, cluster: &mut Cluster) -> Result<(), String> {
        let mut result = Ok(());
        for (alias, look) in cluster.roles_of(self.records.keys().cloned().collect(), true) {
            match look {
                Ok(look) => drop(self.reports.insert(alias, look)),
                Err(why) => result = Err(format!("{alias} does not list its roles: {why}")),
            }
        }
        result
    }

    /// Returns what is broken: in the collector's listing if there is one, and in the polls.
    #[must_use]
    pub fn defects(&self, listed: Option<&Snapshot>) -> Vec<Defect> {
        let mut all =
            listed.map_or_else(|| admin_api::defects(&self.snapshot()), admin_api::defects);
        let kind = DefectKind::VirtualDisk;
        // The listing has other names for the same disks.
        if all.iter().all(|it| it.kind != kind) {
            let degraded = self.reports.values().find_map(|it| it.degraded.as_ref());
            all.extend(degraded.into_iter().flatten().map(|it| Defect {
                kind,
                text: format!("the virtual disk {it} lacks a copy"),
            }));
        }
        let hindrances = self.look.hindrances.iter().filter(|it| it.is_defect);
        all.extend(hindrances.map(|it| Defect {
            kind: DefectKind::Resource,
            text: it.text.clone(),
        }));
        all
    }

    /// Checks the operator's rights in SQL Server; `None` for a cluster without replicas.
    #[must_use]
    pub fn sql_rights(&self) -> Option<Requirement> {
        let mut looks = self.reports.values();
        looks.find(|it| !it.replicas.is_empty() || !it.sql_error.is_empty())?;
        let of_node = |(alias, look): (&String, &Look)| {
            let denied = look.denied.iter().filter_map(|it| look.denial(alias, it));
            Vec::from_iter(look.sql_failure(alias).into_iter().chain(denied))
        };
        let lacks = Vec::from_iter(self.reports.iter().flat_map(of_node));
        let missing = (!lacks.is_empty()).then(|| lacks.join("; "));
        Some(Requirement::new(
            "rights in SQL Server",
            missing,
            SQL_REMEDY,
        ))
    }
}

impl Look {
    /// Describes the error of a SQL Server on this node.
    pub(crate) fn sql_failure(&self, node: &str) -> Option<String> {
        let why = Some(&self.sql_error).filter(|it| !it.is_empty())?;
        Some(format!("SQL Server on {node} cannot be asked: {why}"))
    }

    /// Says so if the operator may not fail a role over to this node.
    pub(crate) fn denial(&self, node: &str, role: &str) -> Option<String> {
        let is_denied = self.denied.iter().any(|it| it == role);
        is_denied.then(|| format!("your login on {node} may not alter {role}"))
    }

    /// Returns whether this node has a replica of a role that is ready to take over.
    pub(crate) fn is_synchronized(&self, role: &str) -> bool {
        let mut replicas = self.replicas.iter();
        replicas.any(|it| it.name == role && it.state == ReplicaHealth::Synchronized)
    }
}
