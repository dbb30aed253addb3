//! The times that the simulator assumes for what the cluster does not control.

use std::time::Duration;

use base::restype::{ResourceKind, Runner};

/// How long machines, services, databases and guests take to start in the simulator.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AssumedTimes {
    /// From power-on to the start of the cluster service.
    pub boot: Duration,
    /// The Online of a Windows service other than SQL Server.
    pub service_start: Duration,
    /// The Online of a SQL Server failover cluster instance.
    pub sql_server_start: Duration,
    /// From the end of an instance's or availability group's Online until its databases answer.
    pub database_recovery: Duration,
    /// From the start of a virtual machine until its guest answers.
    pub guest_boot: Duration,
}

impl AssumedTimes {
    /// The defaults from `lab: 5`. All are our assumptions; they depend on hardware and load.
    pub const TYPICAL: Self = Self {
        boot: Duration::from_secs(90),
        service_start: Duration::from_secs(2),
        sql_server_start: Duration::from_secs(15),
        database_recovery: Duration::from_secs(5),
        guest_boot: Duration::from_secs(30),
    };

    /// Returns the times of a lab in which only machines take time to start.
    #[must_use]
    pub const fn only_boot(boot: Duration) -> Self {
        Self {
            boot,
            service_start: Duration::ZERO,
            sql_server_start: Duration::ZERO,
            database_recovery: Duration::ZERO,
            guest_boot: Duration::ZERO,
        }
    }

    /// Returns the time that is added to the Online of a resource of this type.
    #[must_use]
    pub fn online(&self, kind: ResourceKind) -> Duration {
        match kind.runner() {
            Runner::SqlServer { replicated: false } => self.sql_server_start,
            Runner::Service { .. } | Runner::SystemService(_) => self.service_start,
            _ => Duration::ZERO,
        }
    }
}
