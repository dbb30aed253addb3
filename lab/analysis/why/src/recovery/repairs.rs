//! Names what must be repaired outside the cluster before anything can be started.

use admin_api::snapshot::ResourceInfo;
use admin_api::{ResourceState, Value};
use audit::powershell_string;
use base::restype::ResourceKind;
use import::kind_of;

use super::Step;
use super::copies::LostSource;
use super::plan::{Plan, names};
use crate::finding::and;
use crate::objects::ACCOUNT_DISABLED;
use crate::present::failed_resources_of;
use crate::{Cause, Class, Down, DownKind, Evidence};

/// What keeps a role from starting.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lack {
    Storage,
    Account,
    /// The cause that this incident names.
    Other(usize),
    /// The listing shows a failure that the logs do not.
    Unknown,
}

impl<'a> Plan<'a> {
    pub(super) fn repairs(&self) -> Vec<Step> {
        let lacking = |lack| {
            self.down
                .iter()
                .filter(move |it| self.lack(it) == Some(lack))
        };
        let mut steps = Vec::from_iter(self.storage(&Vec::from_iter(lacking(Lack::Storage))));
        steps.extend(lacking(Lack::Account).map(|it| self.account(it)));
        for number in 1..=self.incidents.len() {
            steps.extend(names(lacking(Lack::Other(number))).map(|names| {
                let text =
                    format!("Correct the cause of incident {number}, or {names} may fail again.");
                Step::outside(text, [])
            }));
        }
        steps.extend(names(lacking(Lack::Unknown)).map(|names| {
            let text = format!(
                "No row shows when or why {names} failed. Run `why` with the logs of all nodes \
                 for a longer time, and correct the cause."
            );
            Step::outside(text, ["Get-ClusterLog -Destination .".to_owned()])
        }));
        steps.extend(
            self.down
                .iter()
                .filter_map(|it| sql_server(it, self.has_clustered_instance)),
        );
        steps
    }

    /// Returns the failed resources that an object has in the listing.
    fn all_failed(&self, down: &'a Down) -> Vec<&'a ResourceInfo> {
        let listing = self.listing.filter(|_| down.evidence == Evidence::Listing);
        let (Some(listing), Some(name)) = (listing, down.part.as_ref().or(down.name.as_ref()))
        else {
            return Vec::new();
        };
        let is_it = |it: &&ResourceInfo| it.name == *name && it.state == ResourceState::Failed;
        match down.kind {
            DownKind::Role => failed_resources_of(listing, name).collect(),
            _ => listing.resources.iter().filter(is_it).collect(),
        }
    }

    /// Returns those of one type.
    fn failed(&self, down: &'a Down, kind: ResourceKind) -> Vec<&'a ResourceInfo> {
        let all = self.all_failed(down).into_iter();
        all.filter(|it| kind_of(it) == kind).collect()
    }

    fn lack(&self, down: &'a Down) -> Option<Lack> {
        let incident = self.incident(down);
        let has_failed = |kind| !self.failed(down, kind).is_empty();
        let is_with_site = |lost: &LostSource| {
            lost.is_site_down && down.target().is_some_and(|it| lost.users.contains(&it))
        };
        Some(match incident.map(|it| (it.class, it.cause)) {
            _ if !matches!(
                down.kind,
                DownKind::Volume | DownKind::Role | DownKind::Resource
            ) =>
            {
                return None;
            }
            _ if self.lost_sources.iter().any(is_with_site) => return None,
            _ if down.kind == DownKind::Volume || has_failed(ResourceKind::PhysicalDisk) => {
                Lack::Storage
            }
            // The step of its forced failover gives the reason.
            _ if self.awaits_failover(down) => return None,
            _ if has_failed(ResourceKind::NetworkName) && self.kerberos_status(down).is_some() => {
                Lack::Account
            }
            Some((Class::Storage, _) | (_, Cause::StorageLost)) => Lack::Storage,
            Some((Class::Name, _)) => Lack::Account,
            None if !self.all_failed(down).is_empty() => Lack::Unknown,
            Some((Class::NodeLost | Class::ServiceEnded | Class::Quorum | Class::Offline, _))
            | None => return None,
            Some(_) => Lack::Other(down.incident?),
        })
    }

    fn kerberos_status(&self, down: &'a Down) -> Option<u64> {
        let names = self.failed(down, ResourceKind::NetworkName).into_iter();
        let mut statuses = names.filter_map(|it| it.private.get("StatusKerberos")?.number());
        statuses.find(|it| (1..u64::from(u32::MAX)).contains(it))
    }

    fn storage(&self, down: &[&'a Down]) -> Option<Step> {
        let disks = down
            .iter()
            .flat_map(|it| self.failed(it, ResourceKind::PhysicalDisk));
        let volumes = down
            .iter()
            .copied()
            .filter(|it| it.kind == DownKind::Volume);
        let what = and(disks.map(|it| it.name.as_str()))
            .or_else(|| names(volumes))
            .or_else(|| names(down.iter().copied()))?;
        let text = format!(
            "Repair the storage of {what}: the array must present its LUN to every node again, \
             over a path that works. Do not initialize or format a disk that looks empty."
        );
        Some(Step::outside(
            text,
            ["Update-HostStorageCache; Get-Disk  # on each node".to_owned()],
        ))
    }

    fn account(&self, down: &'a Down) -> Step {
        let names = self.failed(down, ResourceKind::NetworkName);
        let account = names
            .first()
            .and_then(|it| it.private.get("Name"))
            .map(Value::to_string);
        let is_disabled = self.kerberos_status(down) == Some(ACCOUNT_DISABLED.into())
            || self
                .incident(down)
                .is_some_and(|it| it.has_disabled_account);
        let owner = down.name.as_deref().unwrap_or_default();
        let computer = match &account {
            Some(account) => format!("Get-ADComputer -Identity {}", powershell_string(account)),
            None => "Get-ADComputer -Identity NAME".to_owned(),
        };
        if is_disabled {
            let text = format!(
                "The computer account of {owner} is disabled. Enable it, unless that was meant."
            );
            return Step::outside(text, [format!("{computer} | Enable-ADAccount")]);
        }
        let text = format!(
            "Check that a domain controller answers, that the computer account of {owner} exists \
             and is enabled, and that the cluster's account has full control of it. If only its \
             password is wrong, choose Repair in the menu of the name in Failover Cluster Manager."
        );
        Step::outside(text, [computer])
    }
}

/// Returns the step for an instance, database or connection of SQL Server.
fn sql_server(down: &Down, is_clustered: bool) -> Option<Step> {
    let cause = down.incident.map_or("the cause".to_owned(), |it| {
        format!("the cause of incident {it}")
    });
    let name = down.name.as_deref();
    let (text, command) = match down.kind {
        DownKind::SqlInstance if is_clustered => (
            format!(
                "Correct {cause}. Start a failover cluster instance by its role, never by its \
                 service; this lists them."
            ),
            "Get-ClusterResource | Where-Object ResourceType -eq 'SQL Server'".to_owned(),
        ),
        DownKind::SqlInstance => (
            format!(
                "Correct {cause}, and start SQL Server. Start a failover cluster instance with \
                 Start-ClusterGroup instead."
            ),
            name.map_or(
                "Start-Service MSSQLSERVER  # or 'MSSQL$INSTANCE'".to_owned(),
                |it| format!("Start-Service -DisplayName {}", powershell_string(it)),
            ),
        ),
        DownKind::Database => (
            format!(
                "Correct {cause}. If SQL Server does not restart {}, set it online, or restore it \
                 if it is damaged. Let its recovery finish, and do not detach it or delete its \
                 log.",
                name?
            ),
            "Invoke-Sqlcmd 'SELECT name, state_desc, log_reuse_wait_desc FROM sys.databases'"
                .to_owned(),
        ),
        DownKind::DisconnectedReplica => (
            format!(
                "Get SQL Server and its endpoint on {} to answer; it then connects by itself.",
                name?
            ),
            format!(
                "Test-NetConnection {} -Port 5022  # the usual port",
                powershell_string(name?.split('\\').next()?)
            ),
        ),
        _ => return None,
    };
    Some(Step::outside(text, [command]))
}
