//! Shares that background clients write to.

use base::{DiskId, ResourceId};
use lab_file::model::{Lab, ResourceKind, WorkloadKind};

use crate::Names;

/// A share that a background client writes to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenShare {
    /// Its resource.
    pub share: ResourceId,
    /// The disk that it is on.
    pub disk: DiskId,
    /// The network name that clients find it by.
    pub server: String,
    /// It is continuously available: a write is on the disk before it is acknowledged.
    pub writes_through: bool,
}

/// Returns the shares that `smb-io` workloads write to, each once.
pub(crate) fn written(lab: &Lab, names: &Names) -> Vec<WrittenShare> {
    let clients = lab.workloads.iter();
    let clients = clients.filter(|it| it.kind == WorkloadKind::SmbIo);
    let mut written: Vec<WrittenShare> = Vec::new();
    for (group, share) in clients.filter_map(|it| it.target.as_ref()) {
        let new = written_share(lab, names, group, share);
        let new = new.filter(|new| written.iter().all(|it| it.share != new.share));
        written.extend(new);
    }
    written
}

/// Plans one share. Returns `None` if it has no disk or no server, which validation rules out.
fn written_share(lab: &Lab, names: &Names, group: &str, share: &str) -> Option<WrittenShare> {
    let resources = lab.group(group)?;
    let server = resources.resources.iter().find_map(|it| match &it.kind {
        ResourceKind::NetworkName { name } => Some(name),
        _ => None,
    });
    Some(WrittenShare {
        share: names.resource(group, share)?,
        disk: names.disk(resources.disk_of(share)?)?,
        server: server?.clone(),
        writes_through: resources.resource(share)?.kind.is_continuously_available(),
    })
}
