//! The release table: one row for each release of Windows Server.
//!
//! A row lists what changed since the release before, and inherits the rest. Behaviour that came or
//! went with a release is a [`crate::Feature`].
//!
//! Sources: for defaults see [`Defaults`], for version numbers `version`, and for forest levels
//! \[MS-ADTS\] 6.1.4.4.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::{Defaults, DiskFence};

macro_rules! releases {
    ($($name:ident $label:literal { $($($field:ident).+ = $value:expr;)* })+) => {
        /// A release of Windows Server, in order of age.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Generation {
            $(#[doc = concat!("Windows Server ", $label, ".")] $name,)+
        }

        impl Generation {
            /// All releases, oldest first.
            pub const ALL: [Self; [$($label),+].len()] = [$(Self::$name),+];

            /// Returns the release's name in lab files.
            #[must_use]
            pub fn label(self) -> &'static str {
                match self { $(Self::$name => $label,)+ }
            }

            pub(crate) fn release(self) -> Release {
                let mut release = Release::OLDEST;
                $(if self >= Self::$name { $(release.$($field).+ = $value;)* })+
                release
            }
        }
    };
}

releases! {
    V2003 "2003" {}
    V2008 "2008" {
        major = 5; system = (6, 0); build = 6001; forest_level = 3;
        defaults.same_subnet_delay = Duration::from_secs(1);
        defaults.cross_subnet_delay = Duration::from_secs(1);
        defaults.same_subnet_threshold = 5;
        defaults.cross_subnet_threshold = 5;
        defaults.cross_site_threshold = 5;
        defaults.interface_threshold = None;
        defaults.sponsor_wait = None;
        defaults.quorum_arbitration_time_min = None;
        defaults.restart_threshold = 1;
        defaults.failover_threshold = None;
        defaults.disk_fence = DiskFence::PersistentReservation;
        defaults.disk_challenge_wait = Duration::from_secs(6);
    }
    V2008R2 "2008r2" {
        major = 6; system = (6, 1); build = 7600; forest_level = 4;
        defaults.quorum_arbitration_time_max = Duration::from_secs(20);
    }
    V2012 "2012" {
        major = 7; system = (6, 2); build = 9200; forest_level = 5;
        defaults.restart_delay = Duration::from_millis(500);
        defaults.dynamic_quorum = true;
    }
    V2012R2 "2012r2" {
        major = 8; system = (6, 3); build = 9600; forest_level = 6;
        defaults.dynamic_witness = true;
    }
    V2016 "2016" {
        major = 9; system = (10, 0); build = 14_393; upgrade = Some(8); forest_level = 7;
        defaults.same_subnet_threshold = 10;
        defaults.cross_subnet_threshold = 20;
        defaults.cross_site_threshold = 20;
        defaults.resiliency_level = 2;
        defaults.quarantine_threshold = 3;
    }
    V2019 "2019" {
        major = 10; build = 17_763; upgrade = Some(3);
        defaults.same_subnet_threshold = 20;
        defaults.hang_recovery_action = 6;
    }
    // The defaults below were captured on a real 2022 cluster (docs/sources.md). Whether 2016 and
    // 2019 already have them is unknown.
    V2022 "2022" {
        major = 11; build = 20_348; upgrade = Some(4);
        defaults.hang_timeout = Duration::from_secs(135);
        defaults.cluster_log_size = 1_536;
        defaults.block_cache_size = 1_024;
        defaults.route_history_length = 40;
        defaults.auto_assign_node_site = true;
        defaults.restart_period = Duration::from_secs(600);
        defaults.retry_period_on_failure = Duration::from_secs(600);
        defaults.regroup_stage_timeout = Duration::from_secs(15);
    }
    // No source gives ClusterUpgradeVersion or the timers of 2025, so it inherits those of 2022.
    V2025 "2025" {
        major = 12; build = 26_100; forest_level = 10;
    }
}

/// The columns of the release table.
pub(crate) struct Release {
    /// Major version of the cluster service, which is also the functional level.
    pub(crate) major: u32,
    /// Major and minor version of the operating system.
    pub(crate) system: (u32, u32),
    /// Build of the operating system.
    pub(crate) build: u32,
    /// ClusterUpgradeVersion. Releases that have one support rolling upgrades.
    pub(crate) upgrade: Option<u32>,
    /// Highest forest functional level of its domain controllers.
    forest_level: u8,
    defaults: Defaults,
}

impl Release {
    const OLDEST: Self = Self {
        major: 4,
        system: (5, 2),
        build: 3790,
        upgrade: None,
        forest_level: 2,
        defaults: Defaults::OLDEST,
    };
}

impl Generation {
    /// The release of a lab file that names none. Changing it needs a new lab file version.
    const DEFAULT: Self = Self::V2022;
    /// The last row of the table.
    pub const NEWEST: Self = Self::ALL[Self::ALL.len() - 1];

    /// Returns the default settings of this release.
    #[must_use]
    pub fn defaults(self) -> Defaults {
        self.release().defaults
    }

    /// Returns the forest functional level that is named after this release.
    #[must_use]
    pub fn forest_level(self) -> u8 {
        self.release().forest_level
    }

    /// Returns the build number of this release's first version.
    #[must_use]
    pub fn build(self) -> u32 {
        self.release().build
    }
}

impl Default for Generation {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// A name that is not in the release table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownGeneration(pub String);

impl fmt::Display for UnknownGeneration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "unknown generation `{}`", self.0)
    }
}

impl std::error::Error for UnknownGeneration {}

impl fmt::Display for Generation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}

impl FromStr for Generation {
    type Err = UnknownGeneration;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .into_iter()
            .find(|generation| generation.label() == word)
            .ok_or_else(|| UnknownGeneration(word.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_generation_is_found_by_its_word() {
        for generation in Generation::ALL {
            assert_eq!(generation.label().parse(), Ok(generation));
        }
        assert!("2000".parse::<Generation>().is_err());
    }

    #[test]
    fn detection_takes_five_seconds_before_2016_then_ten_and_twenty_from_2019() {
        let detection = |generation: Generation| {
            let defaults = generation.defaults();
            defaults.same_subnet_delay * defaults.same_subnet_threshold
        };
        assert_eq!(detection(Generation::V2012R2), Duration::from_secs(5));
        assert_eq!(detection(Generation::V2016), Duration::from_secs(10));
        assert_eq!(detection(Generation::V2019), Duration::from_secs(20));
        assert_eq!(detection(Generation::V2022), Duration::from_secs(20));
        assert_eq!(detection(Generation::V2003), Duration::from_millis(7_200));
    }
}
