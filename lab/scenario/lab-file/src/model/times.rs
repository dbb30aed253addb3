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
    /// Writing one GiB of a guest's memory to its volume.
    pub guest_save: Duration,
    /// Reading one GiB of a saved guest's memory.
    pub guest_restore: Duration,
    /// The shortest Online of an IP address; zero: that of its type, which is not reported.
    pub address_start: Duration,
    /// The same for a network name.
    pub name_start: Duration,
}

impl AssumedTimes {
    /// The defaults. All are our assumptions; they depend on hardware and load.
    pub const TYPICAL: Self = Self {
        boot: Duration::from_secs(90),
        service_start: Duration::from_secs(2),
        sql_server_start: Duration::from_secs(15),
        database_recovery: Duration::from_secs(5),
        guest_boot: Duration::from_secs(30),
        guest_save: Duration::from_secs(1),
        guest_restore: Duration::from_secs(1),
        address_start: Duration::from_millis(400),
        name_start: Duration::from_millis(300),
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
            guest_save: Duration::ZERO,
            guest_restore: Duration::ZERO,
            address_start: Duration::ZERO,
            name_start: Duration::ZERO,
        }
    }

    /// Returns the assumed part of the Online of a resource of this type.
    #[must_use]
    pub fn online(&self, kind: ResourceKind) -> Duration {
        match kind.runner() {
            Runner::SqlServer { replicated: false } => self.sql_server_start,
            Runner::Service { .. } | Runner::SystemService(_) => self.service_start,
            Runner::Network => match kind {
                ResourceKind::IpAddress | ResourceKind::Ipv6Address => self.address_start,
                _ => self.name_start,
            },
            _ => Duration::ZERO,
        }
    }

    /// Returns how long a guest with this many bytes of memory takes to be saved.
    #[must_use]
    pub fn save(&self, memory: Option<u64>) -> Duration {
        by_memory(self.guest_save, memory)
    }

    /// Returns how long a saved guest with this many bytes of memory takes to run again.
    #[must_use]
    pub fn restore(&self, memory: Option<u64>) -> Duration {
        by_memory(self.guest_restore, memory)
    }
}

/// Scales the time for one GiB. A guest whose memory the lab does not give counts as one GiB.
fn by_memory(per_gibibyte: Duration, bytes: Option<u64>) -> Duration {
    let mebibytes = bytes.map_or(1_024, |it| u32::try_from(it >> 20).unwrap_or(u32::MAX));
    per_gibibyte.saturating_mul(mebibytes) / 1_024
}
