//! Evaluates SQL Server's health reports, as its cluster resource does.
//!
//! Facts: reference section 16. A report comes every third of HealthCheckTimeout, and
//! FailureConditionLevel determines which conditions fail the next health check.

use std::time::Duration;

use base::{NodeId, ProductEvent, ResourceId, Timestamp};
use lab_file::model::SqlFault;
use lab_plan::products::SqlServer;

use super::ProductFault;
use super::inputs::Update;

/// The health state of one resource on its node, since it came online.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Health {
    started: Option<Timestamp>,
    /// The time of the last report before the server stopped reporting.
    silent_after: Option<Timestamp>,
    /// The time of the last report before an error that FailureConditionLevel covers.
    healthy_until: Option<Timestamp>,
    has_failed: bool,
}

impl Health {
    pub(super) fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(super) fn update(
        &mut self,
        at: (ResourceId, NodeId),
        of: &SqlServer,
        update: &mut Update<'_>,
    ) {
        let (resource, node) = at;
        let interval = of.health_check_timeout / 3;
        let last_report = update.last_tick(*self.started.get_or_insert(update.now), interval);
        let has = |fault| update.has(resource, node, fault);
        let is_down = has(SqlFault::ServiceDown) && of.failure_condition_level > 0;
        let is_silent = has(SqlFault::Unresponsive) || has(SqlFault::Stalled);
        let has_error = !is_silent && has_error(at, of, update);
        self.silent_after = is_silent.then(|| self.silent_after.unwrap_or(last_report));
        self.healthy_until = has_error.then(|| self.healthy_until.unwrap_or(last_report));
        let lost = self.silent_after.zip(timeout(of));
        let lacks_database = of.db_failover && has(SqlFault::DatabaseDiskLost);
        let troubles = [
            lacks_database.then_some((update.now, ProductEvent::DatabaseOffline)),
            is_down.then_some((update.now, ProductEvent::ServiceDown)),
            lost.map(|(last, timeout)| (last + timeout, ProductEvent::DiagnosticsLost)),
            self.healthy_until
                .map(|last| (last + interval, ProductEvent::ComponentFailed)),
        ];
        for (at, event) in troubles.into_iter().flatten() {
            if !self.has_failed && update.has_reached(at) {
                self.has_failed = true;
                update.log(node, resource, event);
            }
        }
    }
}

/// Returns how long reports may be missing; `None` if there is no limit.
fn timeout(of: &SqlServer) -> Option<Duration> {
    match of.failure_condition_level {
        2.. => Some(of.health_check_timeout),
        // Below level 2 a failover cluster instance has no limit, but an availability group still
        // fails after five missing reports.
        _ if of.replicas.is_empty() => None,
        _ => Some(of.health_check_timeout / 3 * 5),
    }
}

fn has_error(at: (ResourceId, NodeId), of: &SqlServer, update: &Update<'_>) -> bool {
    update.faults.iter().any(|fault| match fault {
        ProductFault::Sql(resource, node, SqlFault::Error(component))
            if (*resource, *node) == at =>
        {
            component
                .level()
                .is_some_and(|it| it <= of.failure_condition_level)
        }
        _ => false,
    })
}
