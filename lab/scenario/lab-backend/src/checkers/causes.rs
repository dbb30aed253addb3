//! Lists the cluster settings that determine how long a finding lasts. A finding is a period in
//! which a resource or address has two owners at once. It follows from the settings, and so is not
//! a violation.

use std::time::Duration;

use middle::settings::{Distance, Settings, Witness};

use super::{Exempt, Reason, Scene};

/// Returns the names and values of the settings behind a finding, as configured on the node that is
/// late to stop. Empty if `exempt` is not a finding.
pub(super) fn settings(scene: &Scene<'_>, exempt: &Exempt) -> Vec<(String, String)> {
    let Some(late) = exempt.late.filter(|_| exempt.reason.is_finding()) else {
        return Vec::new();
    };
    let shown = scene
        .snapshot(late)
        .or(scene.snapshots.iter().flatten().next());
    let settings = shown.map_or_else(
        || scene.plan.settings.clone(),
        |it| Settings::read(&it.hive),
    );
    let time = |name: &str, value: Duration| (name.to_owned(), lab_file::span_text(value));
    let mut all = Vec::new();
    if exempt.reason == Reason::Lease {
        let server = exempt
            .resource
            .and_then(|it| scene.plan.products.sql.get(&it));
        all.extend(server.map(|it| time("LeaseTimeout", it.lease_timeout)));
    }
    let others = settings.configured().without(late).iter();
    if let Some(other) = others.max_by_key(|it| settings.heartbeat(late, *it).detection()) {
        let path = match settings.distance(late, other) {
            Distance::SameSubnet => "SameSubnet",
            Distance::CrossSubnet => "CrossSubnet",
            Distance::CrossSite => "CrossSite",
        };
        let beat = settings.heartbeat(late, other);
        all.push(time(&format!("{path}Delay"), beat.delay));
        all.push((format!("{path}Threshold"), beat.threshold.to_string()));
    }
    if exempt.reason == Reason::LostOwner {
        all.push(time(
            "ClusSvcRegroupOpeningTimeout",
            settings.regroup.opening,
        ));
        all.extend(match settings.witness {
            Witness::None => None,
            Witness::Disk(_) => Some(time(
                "disk-arbitration.challenge",
                settings.disk_challenge_wait,
            )),
            Witness::Share | Witness::Cloud => Some(time(
                "ArbitrationDelay",
                scene.plan.defaults.share_arbitration_delay,
            )),
        });
    }
    all
}
