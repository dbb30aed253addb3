//! Builds the sentences of a run's narrative that are about availability groups, virtual machines
//! and replicated disks.

use base::{NodeId, Notice, ProductEvent};
use lab_plan::Plan;

use super::{Wording, because, plainly};

pub(super) fn sentence(node: NodeId, notice: &Notice, plan: &Plan) -> Option<Wording> {
    let Notice::OfProduct { resource, event } = notice else {
        return None;
    };
    let role = plan
        .names
        .of_group(plan.model.resources.get(resource)?.group);
    let node = plan.names.of_node(node);
    let replica = |state: &str| format!("The replica of {role} on {node} is {state}.");
    let disk = || plan.names.of_resource(*resource);
    match event {
        ProductEvent::ProbeAnswered => plainly(format!(
            "The load balancer sends the clients of {role} to {node}."
        )),
        ProductEvent::ProbePortInUse => because(
            format!("The probe port of {role} is in use on {node}."),
            "Two addresses with one ProbePort cannot be online on the same node (error 10048).",
        ),
        ProductEvent::ReplicaPrimary => because(replica("PRIMARY"), "It accepts writes."),
        ProductEvent::NotFailoverReady => because(
            replica("not failover ready"),
            "It may lack commits, or it fails over only by hand, so it stays RESOLVING.",
        ),
        ProductEvent::Suspended => because(
            replica("suspended"),
            "After a forced failover it follows only once an administrator resumes it.",
        ),
        ProductEvent::LeaseExpired => because(
            format!("The lease of {role} on {node} has expired."),
            "The replica stops accepting writes, because another one may become the primary.",
        ),
        ProductEvent::DataLost => plainly(format!("{role} has lost acknowledged writes.")),
        ProductEvent::LiveMigrationStarted => because(
            format!("A live migration of {role} starts."),
            "The guest keeps running while its memory is copied.",
        ),
        ProductEvent::MigrationFailed => because(
            format!("The migration of {role} has failed."),
            "The guest runs on where it was.",
        ),
        ProductEvent::GuestBooted => plainly(format!("The guest of {role} boots on {node}.")),
        ProductEvent::GuestPausedCritical => because(
            format!("The guest of {role} is Paused-Critical."),
            "Its volume is gone. It goes on where it was when the volume is back.",
        ),
        ProductEvent::WritesWait => because(
            format!("Writes to {} wait for its other copy.", disk()),
            "The source goes on alone once the cluster has recorded that the copy is behind.",
        ),
        ProductEvent::CopyBehind => because(
            format!("The other copy of {} is behind.", disk()),
            "Until it has caught up, it takes over only by force.",
        ),
        ProductEvent::CopyInSync => plainly(format!("The other copy of {} is in sync.", disk())),
        ProductEvent::DirectionTurned => because(
            format!("The copy of {} at {node} becomes the source.", disk()),
            "Replication follows the owner of the disk.",
        ),
        ProductEvent::CopyNotReady => because(
            format!("The copy of {} at {node} does not take over.", disk()),
            "It may lack writes, so an administrator has to force it.",
        ),
        ProductEvent::SourceForced => plainly(format!(
            "The destination of {} is forced to be the source.",
            disk()
        )),
        _ => None,
    }
}
