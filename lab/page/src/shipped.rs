//! The labs and tickets that come with the program and with the page.

use lab_file::model::{Lab, Level};

macro_rules! files {
    ($folder:literal: $($name:literal),* $(,)?) => {
        [$(($name, include_str!(concat!("../../../topologies/", $folder, $name)))),*]
    };
}

/// The files by their paths below `topologies`. Those in subfolders are not labs themselves, but
/// are included by other lab files.
pub const FILES: [(&str, &str); 44] = files!["":
    "array-power-loss.lab.yaml",
    "availability-group.lab.yaml",
    "controller-takeover.lab.yaml",
    "dns-events.lab.yaml",
    "domain-troubles.lab.yaml",
    "file-server.lab.yaml",
    "five-node-dynamic-quorum.lab.yaml",
    "five-node-majority-2008.lab.yaml",
    "fix-quorum-2003.lab.yaml",
    "force-quorum.lab.yaml",
    "four-node-disk-witness-2012.lab.yaml",
    "four-node-file-share-witness.lab.yaml",
    "isolated-node.lab.yaml",
    "join-events.lab.yaml",
    "load-balancer.lab.yaml",
    "name-events.lab.yaml",
    "name-not-registered.lab.yaml",
    "node-events.lab.yaml",
    "owners-and-failback.lab.yaml",
    "partition-shapes.lab.yaml",
    "parts/five-nodes.yaml",
    "parts/limits.yaml",
    "patching.lab.yaml",
    "preemption.lab.yaml",
    "quarantine.lab.yaml",
    "real-time.lab.yaml",
    "replica-asynchronous.lab.yaml",
    "replica-moves.lab.yaml",
    "replica-site-loss.lab.yaml",
    "restart-ladder.lab.yaml",
    "rolling-upgrade.lab.yaml",
    "sixteen-nodes.lab.yaml",
    "split-brain.lab.yaml",
    "storage-spaces-direct.lab.yaml",
    "stretch-dev.lab.yaml",
    "three-node-disk-only.lab.yaml",
    "three-node-majority.lab.yaml",
    "three-node-shared-volume.lab.yaml",
    "two-networks.lab.yaml",
    "two-node-2003-shared-disk.lab.yaml",
    "two-node-disk-witness.lab.yaml",
    "two-site-stretch.lab.yaml",
    "virtual-machines.lab.yaml",
    "virtual-nics.lab.yaml",
];

/// The labs that run real servers.
pub const APPLICATIONS: [(&str, &str); 7] = files!["applications/":
    "web-server.lab.yaml",
    "postgres.lab.yaml",
    "redis.lab.yaml",
    "etcd.lab.yaml",
    "sqlite-disk.lab.yaml",
    "sqlite.lab.yaml",
    "ctdb.lab.yaml",
];
/// The scripts of those labs.
pub const SCRIPTS: [(&str, &str); 4] =
    files!["applications/": "ctdb-node", "serve-page", "sqlite-server", "start-postgres"];

/// The tickets. Their names must not give their causes away.
pub const TICKETS: [(&str, &str); 15] = files!["tickets/":
    "file-server.yaml",
    "sql.yaml",
    "ticket-1.lab.yaml",
    "ticket-2.lab.yaml",
    "ticket-3.lab.yaml",
    "ticket-4.lab.yaml",
    "ticket-5.lab.yaml",
    "ticket-6.lab.yaml",
    "ticket-7.lab.yaml",
    "ticket-8.lab.yaml",
    "ticket-9.lab.yaml",
    "ticket-10.lab.yaml",
    "ticket-11.lab.yaml",
    "ticket-12.lab.yaml",
    "ticket-13.lab.yaml",
];

/// Returns the labs among these files, easy ones first.
#[must_use]
pub fn labs(files: &[(&str, &str)]) -> Vec<Lab> {
    let whole = files.iter().filter(|(name, _)| name.ends_with(".lab.yaml"));
    let mut labs =
        Vec::from_iter(whole.filter_map(|(name, _)| lab_file::check_among(name, files).lab));
    labs.sort_by_key(|lab| lab.about.level.unwrap_or(Level::Intermediate));
    labs
}
