//! Remedies for single roles: their owners, files and policies.

use std::collections::BTreeMap;

use admin_api::snapshot::{ResourceInfo, machine_name};
use admin_api::{Kind, Snapshot};
use base::some_of;
use import::kind_of;
use lab_file::model::Selector;

use super::{Change, Remedy, Search, for_roles, is, remedy, string};
use crate::step;
use crate::step::Step;

type Resources<'a> = (&'a String, Vec<&'a ResourceInfo>);

impl<'a> Search<'a> {
    /// Returns the resources of each running role.
    pub(super) fn by_role(
        &self,
        snapshot: &'a Snapshot,
    ) -> BTreeMap<&'a String, Vec<&'a ResourceInfo>> {
        let mut all: BTreeMap<_, _> = self
            .baseline
            .roles
            .values()
            .map(|it| (&it.name, Vec::new()))
            .collect();
        for resource in &snapshot.resources {
            all.get_mut(&resource.group)
                .into_iter()
                .for_each(|it| it.push(resource));
        }
        all
    }

    /// Returns the roles whose possible owners are restricted in the listing of the real cluster.
    /// Availability groups are left out, because SQL Server sets their owners.
    fn restricted(&self) -> impl Iterator<Item = Resources<'a>> {
        let count = self.snapshot.nodes.len();
        self.by_role(self.listed)
            .into_iter()
            .filter(move |(_, own)| {
                own.iter().any(|it| {
                    (1..count).contains(&it.possible_owners.len()) && !kind_of(it).is_replicated()
                })
            })
    }

    /// Returns the nodes that have the role's SQL Server installed. Returns all nodes if the role
    /// has no SQL Server, or if the listing does not show the server's possible owners.
    fn capable(&self, own: &[&ResourceInfo]) -> Vec<&'a String> {
        let servers = own.iter().filter(|it| {
            it.resource_type.starts_with("SQL Server") && !it.possible_owners.is_empty()
        });
        let has_server = |node: &&String| {
            servers.clone().next().is_none()
                || servers.clone().any(|it| it.possible_owners.contains(node))
        };
        self.snapshot
            .nodes
            .iter()
            .map(|it| &it.name)
            .filter(has_server)
            .collect()
    }

    /// Returns the steps that make these nodes possible owners of all resources of a role.
    pub(super) fn own(own: &[&ResourceInfo], nodes: &[&String]) -> Vec<Step> {
        let step = |it: &&ResourceInfo| {
            let missing: Vec<&String> = nodes
                .iter()
                .copied()
                .filter(|node| !it.possible_owners.contains(node))
                .collect();
            (!missing.is_empty()).then(|| step::allow(it, Selector::of_names(missing)))
        };
        own.iter().filter_map(step).collect()
    }

    pub(super) fn add_owners(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let change = |(role, own): Resources<'a>| {
            let mut nodes = self.capable(&own);
            let unreplicated = self
                .subject
                .model()
                .and_then(|it| it.unreplicated.get(role));
            nodes.retain(|node| unreplicated.is_none_or(|it| it.site.contains(node)));
            let lacks = |it: &&&ResourceInfo| {
                !it.possible_owners.is_empty()
                    && nodes.iter().any(|node| !it.possible_owners.contains(node))
            };
            let line = |it: &&ResourceInfo| {
                let owners = self.snapshot.nodes.iter().map(|it| &it.name);
                let owners =
                    owners.filter(|node| nodes.contains(node) || it.possible_owners.contains(node));
                let noun = if it.shared_volume {
                    "SharedVolume"
                } else {
                    "Resource"
                };
                let name = string(self.subject.resource_name(it));
                format!(
                    "Get-Cluster{noun} {name} | Set-ClusterOwnerNode -Owners {}{}",
                    self.strings(owners),
                    caveat(&own)
                )
            };
            let lines: Vec<String> = own.iter().filter(lacks).map(line).collect();
            let is_local = self
                .subject
                .model()
                .is_some_and(|it| it.local_files.contains_key(role));
            let steps = Self::own(&played[role], &nodes);
            (!lines.is_empty() && !is_local).then_some(Change { role, lines, steps })
        };
        for_roles(
            "no other node is a possible owner",
            self.restricted().filter_map(change),
        )
    }

    /// Advises to replicate the disks that only one site reaches. That needs disks at the other
    /// site, so there is no command.
    pub(super) fn replicate_disks(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let listed = self.by_role(self.listed);
        let mut steps = Vec::new();
        let mut disks = Vec::new();
        for (role, unreplicated) in &self.subject.model()?.unreplicated {
            let (Some(played), Some(listed)) = (played.get(role), listed.get(role)) else {
                continue;
            };
            let mut nodes = self.capable(listed);
            nodes.retain(|it| !unreplicated.site.contains(it));
            steps.extend(Self::own(played, &nodes));
            disks.extend(unreplicated.disks.iter().cloned());
        }
        let change = format!(
            "Replicate it with New-SRPartnership, or move its data to a replicated disk: {}.",
            some_of(&disks)
        );
        // The guests on a shared volume are harmed too, so the remedy is one of the whole cluster.
        let cause = "a disk has no copy at the other site";
        (!steps.is_empty()).then(|| remedy(cause, [], steps).saying(change))
    }

    /// Advises to install SQL Server on more nodes. Only its setup can do that, so there is no
    /// command.
    pub(super) fn install_elsewhere(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let all = self.capable(&[]);
        let change = |(role, own): Resources<'a>| {
            let is_confined = self.capable(&own).len() < all.len()
                && !own.iter().any(|it| kind_of(it).is_replicated());
            is_confined.then(|| Change {
                role,
                lines: Vec::new(),
                steps: Self::own(&played[role], &all),
            })
        };
        for_roles(
            "SQL Server can run on no other node; its setup adds one",
            self.restricted().filter_map(change),
        )
        .map(|it| it.saying("Run the setup of SQL Server on one more node, and choose Add node."))
    }

    pub(super) fn share_files(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let listed = self.by_role(self.listed);
        let volume = self
            .listed
            .resources
            .iter()
            .filter(|it| it.shared_volume)
            .find_map(|it| it.private.get("Path"));
        let mut files = Vec::new();
        let change = |(role, file): (&'a String, &String)| {
            let own = listed.get(role)?;
            let may_own = |node: &&String| own.iter().all(|it| it.allows(node));
            let nodes: Vec<&String> = self.capable(&[]).into_iter().filter(may_own).collect();
            let machine = own.iter().find(|it| kind_of(it).is_machine())?;
            let name = machine_name(self.subject.resource_name(machine));
            let host = &self.snapshot.group(role)?.owner;
            let file = file.replace(char::is_control, "?");
            let line = |volume| {
                format!(
                    "Move-VMStorage -ComputerName {} -Name {} -DestinationStoragePath {}  # now \
                     {file}",
                    self.strings(host),
                    string(name),
                    string(&format!(r"{volume}\{name}")),
                )
            };
            let lines = Vec::from_iter(volume.map(line));
            files.push(format!("{name} (now {file})"));
            Some(Change {
                role,
                lines,
                steps: Self::own(&played[role], &nodes),
            })
        };
        let changes = self.subject.model()?.local_files.iter().filter_map(change);
        for_roles(
            "a virtual machine has files on a local disk of its node",
            changes,
        )
        .map(|it| {
            it.saying(format!(
                "Move the files to a shared volume with Move-VMStorage: {}.",
                some_of(&files)
            ))
        })
    }

    pub(super) fn set_on_groups(
        &self,
        (name, bad, good): (&str, u64, u64),
        cause: &str,
    ) -> Option<Remedy> {
        let running = self.by_role(self.snapshot);
        let groups = self
            .snapshot
            .groups
            .iter()
            .filter(|it| running.contains_key(&it.name) && is(&it.properties, name, bad));
        for_roles(
            cause,
            groups.map(|it| Change {
                role: &it.name,
                lines: vec![format!(
                    "(Get-ClusterGroup {}).{name} = {good}",
                    self.strings([&it.name])
                )],
                steps: vec![step::set(Kind::Group, Some(&it.name), name, good)],
            }),
        )
    }

    /// Resets a FailoverThreshold of 0 to its default, the number of nodes minus one.
    pub(super) fn allow_failovers(&self) -> Option<Remedy> {
        let usual = self.snapshot.nodes.len().saturating_sub(1) as u64;
        self.set_on_groups(
            ("FailoverThreshold", 0, usual),
            "the role may not fail over (FailoverThreshold is 0)",
        )
    }

    pub(super) fn fail_over_on_failure(&self) -> Option<Remedy> {
        let played = self.by_role(self.snapshot);
        let changes = self.baseline.roles.values().filter_map(|role| {
            let main = played[&role.name]
                .iter()
                .find(|it| Some(&it.name) == role.main.as_ref())?;
            (!is(&main.properties, "RestartAction", 2)).then(|| Change {
                role: &role.name,
                lines: vec![format!(
                    "(Get-ClusterResource {}).RestartAction = 2",
                    string(self.subject.resource_name(main))
                )],
                steps: vec![step::set(
                    Kind::Resource,
                    Some(&step::path(main)),
                    "RestartAction",
                    2,
                )],
            })
        });
        for_roles(
            "the failure of the resource does not move its role (RestartAction)",
            changes,
        )
    }
}

/// Returns a comment for the fix if the listing does not show that the new owners have the role's
/// software.
fn caveat(own: &[&ResourceInfo]) -> &'static str {
    let is_software = |it: &&&ResourceInfo| {
        it.resource_type.starts_with("Generic ") || it.resource_type == "SQL Server"
    };
    let is_open =
        |it: &&ResourceInfo| it.resource_type != "SQL Server" || it.possible_owners.is_empty();
    match own.iter().filter(is_software).any(is_open) {
        true => "  # only nodes that have the role's software",
        false => "",
    }
}
