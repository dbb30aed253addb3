//! Key phrases of SQL Server: those of its resource DLLs in cluster.log, and those of ERRORLOG.

use super::Source::{self, AgDiag, PublishedLog, SqlGuide, Unverified};
use super::{Rule, row};
use crate::{Kind as K, Provider};

const NO_RIGHTS: &str = "the login NT AUTHORITY\\SYSTEM lacks permissions or is disabled";

const fn errorlog(kind: K, source: Source, phrase: &'static str) -> Rule {
    row(kind, source, phrase).by(Provider::SqlServer)
}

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
    errorlog(K::MoveRequested, Unverified, "group '{r}' has changed {*}because of a user \
     initiated"),
    errorlog(K::ReplicaState, SqlGuide, "availability group '{r}' has changed from '{o}' to '{d}'"),
    errorlog(K::LeaseExpired, SqlGuide, "lease between availability group '{s}' {*}has expired"),
    errorlog(K::LeaseExpired, SqlGuide, "Error: 19407,"),
    errorlog(K::LeaseExpired, PublishedLog, "Error: 19419,"),
    errorlog(K::LeaseExpired, Unverified, "Error: 19421,"),
    errorlog(K::QuorumLost, PublishedLog, "node has lost quorum"),
    errorlog(K::SqlSeesQuorum, PublishedLog, "Failover Clustering node is online"),
    errorlog(K::ReplicaTimeout, PublishedLog, "connection timeout has occurred {*}replica '{s}'"),
    errorlog(K::MoveRequested, Unverified, "is being manually failed over"),
    errorlog(K::ReplicaConnected, Unverified, "to '{s}' with id {*}successfully established"),
    errorlog(K::DataMovement, Unverified, "data movement for database '{s}' has been {d}"),
    errorlog(K::DatabaseReady, Unverified, "Recovery completed for database {s} ("),
    errorlog(K::DatabaseReady, Unverified, "Restore is complete on database '{s}'"),
    errorlog(K::DatabaseChecked, Unverified, "DBCC CHECKDB ({s}) {*}found 0 errors"),
    errorlog(K::SqlStarting, PublishedLog, "Starting up database 'master'"),
    errorlog(K::DatabaseStarting, PublishedLog, "Starting up database '{s}'"),
    errorlog(K::SqlReady, Unverified, "Recovery is complete."),
    errorlog(K::SqlCrashed, PublishedLog, "Stack Overflow Dump not possible")
        .because("its stack has overflowed"),
    errorlog(K::SqlCrashed, PublishedLog, "Last chance exception handling")
        .because("an exception was not handled"),
    errorlog(K::SqlCrashed, Unverified, "is terminating because of fatal exception")
        .because("a fatal exception"),
    errorlog(K::SqlStopping, Unverified, "terminating in response to a 'stop' request"),
    errorlog(K::SqlStopping, PublishedLog, "terminating because of a system shutdown"),
    errorlog(K::SqlEnded, PublishedLog, "stopped due to server shutdown"),
    errorlog(K::SqlEnded, Unverified, "SQL Server shutdown has been initiated"),
    errorlog(K::OnlineFailed, Unverified, "Could not create tempdb").because("it has no tempdb"),
    errorlog(K::DeviceError, SqlGuide, "Operating system error {n}("),
    errorlog(K::DeviceError, Unverified, "Operating system error {n}: \""),
    errorlog(K::DeviceError, Unverified, "operating system returned error {n}("),
    errorlog(K::DatabaseUnavailable, SqlGuide, "Database '{s}' {*}failure of {*}group '{r}'"),
    errorlog(K::DatabaseUnavailable, SqlGuide, "log for database '{s}' is not available"),
    errorlog(K::DatabaseUnavailable, SqlGuide, "was shutdown due to error"),
    errorlog(K::DatabaseUnavailable, SqlGuide, "Error: 9001,"),
    errorlog(K::DatabaseUnavailable, SqlGuide, "Error: 41653,"),
    errorlog(K::DatabaseUnavailable, Unverified, "preventing the database '{s}' {*}from \
     restarting").because("its recovery has failed"),
    errorlog(K::DatabaseUnavailable, Unverified, "Database '{s}' cannot be opened due to")
        .because("its files are not accessible, or memory or disk space is short"),
    errorlog(K::DatabaseUnavailable, Unverified, "Database '{s}' cannot be opened. It has been \
     marked SUSPECT").because("it is marked as suspect"),
    errorlog(K::DatabaseFileMissing, Unverified, "Could not open file {*}for file number"),
];
