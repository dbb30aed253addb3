//! Assembles the collector, a PowerShell script that lists a real cluster.

/// Expands to the function defined in `collect.ps1` and a call to it. No newline follows, so
/// that a pipe can be appended.
macro_rules! listing {
    () => {
        concat!(
            include_str!("collect.ps1"),
            "Get-LooksaliveCluster @'\n",
            include_str!("replicas.sql"),
            "'@"
        )
    };
}

/// The T-SQL query with which the collector lists the replicas of availability groups.
pub const REPLICA_QUERY: &str = include_str!("replicas.sql");

/// A script that prints all input of the import as JSON.
pub(crate) const LISTING: &str = listing!();

/// A script for Windows PowerShell 3.0 or later that writes all input of the import into one JSON
/// file, and on request gathers logs. It changes nothing on the cluster.
pub const COLLECTOR: &str = concat!(
    listing!(),
    " | Set-Content cluster.json -Encoding UTF8\n",
    include_str!("logs.ps1"),
    include_str!("save_logs.ps1")
);
