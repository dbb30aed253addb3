//! Names the data that other makers' software keeps, of which a lab knows nothing.

use admin_api::GroupState;
use admin_api::snapshot::ResourceInfo;
use base::restype::ResourceKind;

use super::{Model, kind_of, system};
use crate::notes::NoteKind;
use crate::snapshot::OTHER_TYPES;

/// Parts of the names of resource types that mirror a role's disks between nodes.
const MIRRORS: [&str; 2] = ["DataKeeper", "Double-Take"];

impl Model {
    /// Adds a caveat for each running role of an unknown type that keeps its data somewhere else
    /// than on a clustered disk, and one for a cluster without roles.
    pub(super) fn name_unjudged_data(&mut self) {
        let all = self.resources_by_group();
        let mut caveats = Vec::new();
        let groups = self.snapshot.groups.iter();
        let mut roles = groups
            .filter(|it| !it.core && it.state != GroupState::Offline)
            .peekable();
        if roles.peek().is_none() {
            let text = "not judged: what uses the cluster without a role, such as the databases \
                        of Exchange";
            caveats.push((NoteKind::NotModelled, text.to_owned(), String::new()));
        }
        for role in roles {
            let own = all.get(role.name.as_str()).map_or(&[][..], Vec::as_slice);
            let has_disk = own.iter().any(|it| it.disk.is_some());
            for name in own
                .iter()
                .filter(|it| is_foreign(it))
                .map(|it| &it.resource_type)
            {
                let (kind, text) = match () {
                    () if MIRRORS.iter().any(|it| name.contains(it)) => (
                        NoteKind::Assumed,
                        format!("the mirrors of {name} are assumed to be in sync"),
                    ),
                    () if has_disk && !name.contains("Exchange") => continue,
                    () => (
                        NoteKind::NotModelled,
                        format!("not judged: the data of {name}"),
                    ),
                };
                caveats.push((kind, text, role.name.clone()));
            }
        }
        for (kind, text, role) in caveats {
            self.notes.add_caveat(kind, &text, &role);
        }
    }
}

/// Returns whether a resource has a type that neither labs nor Windows are known to have.
fn is_foreign(resource: &ResourceInfo) -> bool {
    let name = resource.resource_type.as_str();
    kind_of(resource) == ResourceKind::Registered
        && !OTHER_TYPES.contains(&name)
        && !system::TYPES.contains(&name)
}
