//! Key phrases of SQL Server: those of its resource DLLs in cluster.log, and those of ERRORLOG.

use super::Source::{AgDiag, PublishedLog, SqlGuide, Unverified};
use super::{Rule, row};
use crate::Kind as K;

const NO_RIGHTS: &str = "the login NT AUTHORITY\\SYSTEM lacks permissions or is disabled";

#[rustfmt::skip]
pub(super) const ROWS: &[Rule] = &[
    row(K::LeaseExpired, SqlGuide, "Lease timeout detected"),
    row(K::LeaseExpired, SqlGuide, "lease is no longer valid"),
    row(K::LeaseExpired, PublishedLog, "group '{s}' is going offline because either the lease"),
    row(K::LeaseExpired, PublishedLog, "Lease renewal failed"),
    row(K::Routine, SqlGuide, "Date/Time, Processor time"),
    row(K::ProcessorSample, SqlGuide, "[hadrag] {*}:{*}, {d}.{*}, {*}.000000,"),
    row(K::HealthReportMissing, SqlGuide, "diagnostics heartbeat is lost"),
    row(K::HealthReportMissing, AgDiag, "did not receive healthinformation"),
    row(K::SqlNotRunning, SqlGuide, "SQL server service is not alive"),
    row(K::SqlNotRunning, SqlGuide, "QueryServiceStatusEx returned a process id 0"),
    row(K::SqlComponentError, SqlGuide, "Failure detected, the state of {d} component is error"),
    row(K::OnlineFailed, AgDiag, "One or more databases are not synchronized")
        .because("its databases are not synchronized"),
    row(K::OnlineFailed, AgDiag, "[hadrag] Failed to connect to SQL Server")
        .because("the resource DLL cannot connect to SQL Server"),
    row(K::OnlineFailed, AgDiag, "[hadrag] Failed to run diagnostics command")
        .because("the resource DLL cannot run its health check"),
    // These errors are not proof of an Online, because the health check gets them too.
    row(K::OnlineFailed, Unverified, "[hadrag] ODBC Error: {*}(297)").because(NO_RIGHTS),
    row(K::OnlineFailed, Unverified, "[hadrag] ODBC Error: {*}(15151)").because(NO_RIGHTS),
    row(K::OnlineFailed, Unverified, "[hadrag] ODBC Error: {*}(18470)").because(NO_RIGHTS),
    row(K::HealthCheckFailed, SqlGuide, "Resource Alive result 0"),
    // An availability group logs these rows whenever it goes offline or fails, so they show no
    // cause.
    row(K::Routine, SqlGuide, "Lease Thread terminated"),
    row(K::Routine, SqlGuide, "is not healthy with given"),
    // ERRORLOG.
    row(K::MoveRequested, Unverified, "group '{r}' has changed {*}because of a user initiated"),
    row(K::ReplicaState, SqlGuide, "availability group '{r}' has changed from '{o}' to '{d}'"),
    row(K::LeaseExpired, SqlGuide, "lease between availability group '{s}' {*}has expired"),
    row(K::LeaseExpired, SqlGuide, "Error: 19407,"),
    row(K::LeaseExpired, PublishedLog, "Error: 19419,"),
    row(K::LeaseExpired, Unverified, "Error: 19421,"),
    row(K::QuorumLost, PublishedLog, "node has lost quorum"),
    row(K::SqlSeesQuorum, PublishedLog, "Failover Clustering node is online"),
    row(K::ReplicaTimeout, PublishedLog, "connection timeout has occurred {*}replica '{s}'"),
    row(K::MoveRequested, Unverified, "is being manually failed over"),
    row(K::SqlStopping, Unverified, "terminating in response to a 'stop' request"),
    row(K::SqlStopping, PublishedLog, "terminating because of a system shutdown"),
    row(K::SqlEnded, PublishedLog, "stopped due to server shutdown"),
    row(K::SqlEnded, Unverified, "SQL Server shutdown has been initiated"),
    row(K::OnlineFailed, Unverified, "Could not create tempdb").because("it has no tempdb"),
    row(K::DeviceError, SqlGuide, "Operating system error {d}("),
    row(K::DeviceError, Unverified, "operating system returned error {d}("),
    row(K::DatabaseUnavailable, SqlGuide, "Database '{s}' {*}failure of {*}group '{r}'"),
    row(K::DatabaseUnavailable, SqlGuide, "log for database '{s}' is not available"),
    row(K::DatabaseUnavailable, SqlGuide, "Error: 9001,"),
    row(K::DatabaseUnavailable, SqlGuide, "Error: 41653,"),
];
