//! Lists the partnerships of Storage Replica by the names that its cmdlets take.

use admin_api::Value;
use admin_api::snapshot::ResourceInfo;

use crate::Listed;

/// The source of a replication, and its partner. A value that was not listed is `None`.
#[derive(Clone, Debug)]
pub struct Partners {
    /// The replication group of the source.
    pub source: String,
    /// That of the destination.
    pub destination: Option<String>,
    /// The resources of the source's disks and shared volumes.
    pub disks: Vec<String>,
    /// Those of the destination.
    pub destination_disks: Vec<String>,
    /// Whether a write waits for both copies.
    pub is_synchronous: Option<bool>,
    /// Whether the destination kept up when it was listed.
    pub is_in_sync: Option<bool>,
}

fn group_name(resource: &ResourceInfo) -> String {
    let name = resource.private.get("ReplicationGroupName");
    name.map_or(resource.name.clone(), Value::to_string)
}

impl Listed {
    /// Returns the partnerships whose source serves a role or a shared volume, whatever their
    /// state.
    #[must_use]
    pub fn partners(&self) -> Vec<Partners> {
        let resources = self.snapshot.resources.iter();
        let ends = resources
            .clone()
            .filter(|it| it.resource_type == "Storage Replica");
        let mut names = Vec::from_iter(self.replication.iter().map(|it| it.name.clone()));
        for name in ends.clone().map(group_name) {
            let is_new = !names.iter().any(|it| it.eq_ignore_ascii_case(&name));
            names.extend(is_new.then_some(name));
        }
        let listed = |name: &str| self.replication.iter().find(|it| it.name == name);
        let members = |name: &str| {
            let own = ends
                .clone()
                .find(|it| group_name(it).eq_ignore_ascii_case(name));
            let volumes = listed(name).map_or(&[][..], |it| &it.volumes);
            let is_volume = |resource: &ResourceInfo| {
                let path = resource.private.get("Path").map(Value::to_string);
                let is_at = |at: String| {
                    let mut volumes = volumes.iter().map(|it| it.trim_end_matches('\\'));
                    volumes.any(|it| it.eq_ignore_ascii_case(&at))
                };
                resource.shared_volume && path.is_some_and(is_at)
            };
            let is_own = |it: &&ResourceInfo| own.is_some_and(|own| own.group == it.group);
            Vec::from_iter(resources.clone().filter(|it| is_own(it) || is_volume(it)))
        };
        let disks = |name: &str| {
            let disks = members(name).into_iter().filter(|it| it.disk.is_some());
            Vec::from_iter(disks.map(|it| it.name.clone()))
        };
        let serves = |it: &&ResourceInfo| {
            it.shared_volume || it.disk.is_none() && it.resource_type != "Storage Replica"
        };
        let sources = names.iter().filter(|name| {
            let is_source = listed(name).and_then(|it| it.is_source);
            is_source.unwrap_or_else(|| members(name).iter().any(serves))
        });
        let partners = |name: &String| {
            let only_other = names.iter().find(|it| names.len() == 2 && *it != name);
            let destination = listed(name)
                .and_then(|it| it.partner.as_ref())
                .or(only_other);
            let both = [Some(name), destination].into_iter().flatten();
            let both = both.filter_map(|it| listed(it));
            Partners {
                source: name.clone(),
                disks: disks(name),
                destination_disks: destination.map(|it| disks(it)).unwrap_or_default(),
                is_synchronous: both.clone().filter_map(|it| it.is_synchronous).min(),
                is_in_sync: both.filter_map(|it| it.is_in_sync).min(),
                destination: destination.cloned(),
            }
        };
        sources.map(partners).collect()
    }
}
