//! Describes the properties that administrators tune. Their bounds and defaults are in the tables
//! of the emulator.

/// A property's name, the section of `conformance/reference.toml` whose documents describe it, and
/// its meaning.
type Row = (&'static str, &'static str, &'static str);

#[rustfmt::skip]
const MEANINGS: &[Row] = &[
    ("LooksAlivePollInterval", "1.1", "Milliseconds between the quick health checks of a resource"),
    ("IsAlivePollInterval", "1.1", "Milliseconds between the thorough health checks of a resource"),
    ("PendingTimeout", "1.1",
        "Milliseconds that a resource may be pending without reporting progress"),
    ("DeadlockTimeout", "1.1", "Milliseconds after which a call into a resource counts as hung"),
    ("RestartAction", "1.1",
        "Whether a failed resource is restarted, and whether its role fails over"),
    ("RestartThreshold", "1.1",
        "How often a resource is restarted on one node within RestartPeriod"),
    ("RestartPeriod", "1.1", "Milliseconds within which restarts count against RestartThreshold"),
    ("RestartDelay", "1.1", "Milliseconds between the failure of a resource and its restart"),
    ("RetryPeriodOnFailure", "1.1",
        "Milliseconds until a resource that stayed failed is tried again"),
    ("SeparateMonitor", "1.1", "Whether a resource runs in a resource host process of its own"),
    ("ClusSvcHangTimeout", "1.5",
        "Seconds after which a cluster service that stands still counts as hung"),
    ("HangRecoveryAction", "1.5",
        "What a node does about its hung cluster service, up to a bug check"),
    ("PersistentState", "3",
        "Whether a role or resource is brought online when the cluster starts"),
    ("Priority", "3", "The order in which roles start, and which of them gives way to another"),
    ("AntiAffinityClassNames", "3", "Names that keep the roles which share one on different nodes"),
    ("FailoverThreshold", "3", "How often a role may fail over within FailoverPeriod"),
    ("FailoverPeriod", "3", "Hours within which failovers count against FailoverThreshold"),
    ("AutoFailbackType", "3", "Whether a role moves back when a better preferred owner joins"),
    ("FailbackWindowStart", "3", "The hour of the day from which a role may fail back"),
    ("FailbackWindowEnd", "3", "The hour of the day until which a role may fail back"),
    ("LockedFromMoving", "3", "Whether the cluster refuses an administrator's move of a role"),
    ("ColdStartSetting", "3", "Whether a role may start after the whole cluster was down"),
    ("MinimumPreemptorPriority", "3", "The lowest priority with which a role displaces others"),
    ("MinimumNeverPreemptPriority", "3",
        "The lowest priority with which a role is never displaced"),
    ("DrainOnShutdown", "3", "Whether a node is drained when it is shut down"),
    ("PreferredOwners", "3.1", "The nodes that a role should run on, best first"),
    ("DefaultOwner", "3.1", "The node that a role returns to when the cluster starts"),
    ("ClusterGroupWaitDelay", "3.1",
        "Seconds that a role waits for its node when the cluster starts"),
    ("NodeWeight", "4.2", "The configured vote of a node"),
    ("DynamicQuorum", "4.2",
        "Whether votes are taken from nodes that leave and given to those that join"),
    ("WitnessDynamicWeight", "4.2", "The vote that the witness has at the moment"),
    ("SameSubnetDelay", "6.1", "Milliseconds between heartbeats within a subnet"),
    ("SameSubnetThreshold", "6.1", "Missed heartbeats after which a route within a subnet is down"),
    ("CrossSubnetDelay", "6.1", "Milliseconds between heartbeats across subnets"),
    ("CrossSubnetThreshold", "6.1", "Missed heartbeats after which a route across subnets is down"),
    ("PreferredSite", "4.2", "The site that wins a tie, and where roles start with the cluster"),
    ("CrossSiteDelay", "6.1", "Milliseconds between heartbeats across sites"),
    ("CrossSiteThreshold", "6.1", "Missed heartbeats after which a route across sites is down"),
    ("Role", "1.3",
        "Who uses a network: not the cluster (0), only the cluster (1), or clients too (3)"),
    ("Metric", "6.1", "The cost of a network; traffic between nodes takes the cheapest that works"),
    ("SecurityLevel", "6.1", "Whether messages between nodes are clear, signed or encrypted"),
    ("ClusSvcRegroupTickInMilliseconds", "6.2", "Milliseconds between the messages of a regroup"),
    ("ClusSvcRegroupOpeningTimeout", "6.2", "Seconds that nodes wait for each other in a regroup"),
    ("ClusSvcRegroupStageTimeout", "6.2", "Seconds that a later stage of a regroup may take"),
    ("DatabaseReadWriteMode", "6.2",
        "Whether an update of the database waits for all nodes or a majority"),
    ("ResiliencyLevel", "6.3",
        "When a lost node is isolated, and so keeps its virtual machines for a while"),
    ("ResiliencyDefaultPeriod", "6.3",
        "Seconds for which an isolated node keeps its virtual machines"),
    ("QuarantineThreshold", "6.3",
        "Unplanned departures within an hour after which a node is quarantined"),
    ("QuarantineDuration", "6.3", "Seconds for which a quarantined node may not join"),
    ("ClusterEnforcedAntiaffinity", "7",
        "Whether a role stays offline rather than share a node with one that it avoids"),
    ("ClusterName", "8", "The network name under which the cluster is administered"),
    ("HostRecordTTL", "8", "Seconds for which clients may cache the DNS records of a network name"),
    ("RegisterAllProvidersIP", "8",
        "Whether DNS gets all addresses of a name, or only those that are online"),
    ("PublishPTRRecords", "8", "Whether a network name registers reverse records too"),
    ("RequireKerberos", "8", "Whether a network name needs its computer object to come online"),
    ("ClusterFunctionalLevel", "14",
        "The release that the cluster behaves as, whichever its nodes run"),
    ("LeaseTimeout", "16",
        "The lease of a primary replica in milliseconds; each renewal lasts half of it"),
    ("MoveTypeThreshold", "16",
        "The lowest priority at which a drain migrates a guest live; the others are saved"),
    ("HealthCheckTimeout", "16",
        "Milliseconds without a health report after which SQL Server is unresponsive"),
    ("FailureConditionLevel", "16",
        "Which health reports of SQL Server fail its resource; higher is stricter"),
];

/// Returns the row of a property; `name` must have the documented letter case.
pub(super) fn of(name: &str) -> Option<&'static Row> {
    MEANINGS.iter().find(|(property, ..)| *property == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_is_of_a_property_and_every_property_with_a_key_has_one() {
        let all = lab_backend::words::properties();
        for (name, ..) in MEANINGS {
            assert!(all.iter().any(|it| it.name == *name), "{name}");
        }
        for property in all.iter().filter(|it| it.key.is_some()) {
            assert!(of(property.name).is_some(), "{}", property.name);
        }
    }
}
