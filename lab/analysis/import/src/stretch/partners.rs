//! Lists the partnerships of Storage Replica by the names that its cmdlets take.

use super::ends::End;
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

fn group_name(end: &End<'_>) -> Option<String> {
    let of_resource = || end.resource.map(|it| it.name.clone());
    end.name.clone().or_else(of_resource)
}

fn disks(end: &End<'_>) -> Vec<String> {
    let all = end.volumes.iter().copied().chain(end.disks());
    all.map(|it| it.name.clone()).collect()
}

impl Listed {
    /// Returns the partnerships whose source serves a role or a shared volume. Unlike the pairing
    /// for a lab, this does not ask where the disks are, which a cluster that has lost a site does
    /// not show.
    #[must_use]
    pub fn partners(&self) -> Vec<Partners> {
        let rows = &self.stretch.listed;
        let ends = End::all(&self.snapshot, rows);
        let names = rows.iter().map(|it| it.name.clone());
        let mut names = Vec::from_iter(names.chain(ends.iter().filter_map(group_name)));
        names.sort();
        names.dedup();
        let partners = |source: &End<'_>| {
            let name = group_name(source)?;
            let only_other = names.iter().find(|it| names.len() == 2 && **it != name);
            let destination = source.partner().or(only_other);
            let other = ends
                .iter()
                .find(|it| group_name(it).as_ref() == destination);
            let both = rows
                .iter()
                .filter(|it| it.name == name || Some(&it.name) == destination);
            Some(Partners {
                disks: disks(source),
                destination_disks: other.map(disks).unwrap_or_default(),
                is_synchronous: both.clone().filter_map(|it| it.is_synchronous).min(),
                is_in_sync: both.filter_map(|it| it.is_in_sync).min(),
                destination: destination.cloned(),
                source: name,
            })
        };
        let sources = ends.iter().filter(|it| it.is_source());
        sources.filter_map(partners).collect()
    }
}
