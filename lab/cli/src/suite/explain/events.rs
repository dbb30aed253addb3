//! What `explain` knows of events and errors beyond the catalogue of the crate `logs`.

/// SQL Server errors related to availability groups: number, meaning, causes and checks.
#[rustfmt::skip]
pub(super) const SQL_ERRORS: &[(u32, &str, &str, &str)] = &[
    (983, "The database cannot be used, because its replica is neither primary nor secondary",
        "a failover in progress, lost quorum, or an expired lease",
        "the replica's last change of state in ERRORLOG, and the role in the cluster"),
    (35250, "A secondary replica has no connection to the primary",
        "a stopped endpoint, a firewall on its port, or a service account without CONNECT on it",
        "sys.database_mirroring_endpoints on both replicas, and that the port is reachable"),
    (41005, "SQL Server cannot open a resource of the cluster",
        "a resource that was deleted or renamed, or a node that is out of the cluster",
        "the Windows error number in the message, and Get-ClusterResource"),
];

/// Returns the key, for `conformance::address`, of a document about this event in particular, if
/// there is one.
pub(super) fn source(id: u16) -> Option<&'static str> {
    match id {
        1135 => Some("event 1135"),
        5120 => Some("event 5120"),
        19407 => Some("lease diagnostics"),
        _ => None,
    }
}
