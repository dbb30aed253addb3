//! The version numbers of the cluster service, and which releases may share a cluster.
//!
//! Facts, all from the vendor's published documentation: major versions and upgrade versions are
//! the constants of its Win32 metadata (`NT51_MAJOR_VERSION` and the like); a version number is the
//! major version in the upper 16 bits and the build number in the lower ones (Version
//! Compatibility). From 2016 on a node of the next release may join a cluster
//! (Update-ClusterFunctionalLevel), one release at a time. That a node older than the functional
//! level cannot come back is inferred from these.

use crate::Generation;
use crate::generation::Release;

/// NodeHighestVersion of Windows 2000, the release before the first generation.
const BEFORE_2003: u32 = 3 << 16 | 2195;

impl Generation {
    /// Returns the next release, if the table has one.
    #[must_use]
    pub fn next(self) -> Option<Self> {
        Self::ALL.into_iter().find(|it| *it > self)
    }

    /// Returns whether a node of this release may be in a cluster at functional level `level`.
    #[must_use]
    pub fn fits(self, level: Self) -> bool {
        self == level || (level.next() == Some(self) && self.release().upgrade.is_some())
    }

    /// Returns ClusterFunctionalLevel, which is the major version of the cluster service.
    #[must_use]
    pub fn functional_level(self) -> u32 {
        self.release().major
    }

    /// Returns ClusterUpgradeVersion, or 0 for a release that has none.
    #[must_use]
    pub fn upgrade_version(self) -> u32 {
        self.release().upgrade.unwrap_or_default()
    }

    /// Returns NodeHighestVersion, the version of the installed cluster service.
    #[must_use]
    pub fn highest_version(self) -> u32 {
        let release = self.release();
        release.major << 16 | release.build
    }

    /// Returns NodeLowestVersion, the version of the previous release's cluster service.
    #[must_use]
    pub fn lowest_version(self) -> u32 {
        let before = Self::ALL.into_iter().rev().find(|it| *it < self);
        before.map_or(BEFORE_2003, Self::highest_version)
    }

    /// Returns the release of a NodeHighestVersion, ignoring the build number.
    #[must_use]
    pub fn of_version(version: u32) -> Option<Self> {
        let of_major = |it: &Self| it.functional_level() == version >> 16;
        Self::ALL.into_iter().find(of_major)
    }

    /// Returns the MajorVersion, MinorVersion and BuildNumber of the operating system.
    #[must_use]
    pub fn system_version(self) -> (u32, u32, u32) {
        let Release { system, build, .. } = self.release();
        (system.0, system.1, build)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_takes_nodes_of_its_level_and_from_2016_on_of_the_next_release() {
        let fitting = |level: Generation| {
            let fits = |it: &Generation| it.fits(level);
            Generation::ALL.into_iter().filter(fits).collect::<Vec<_>>()
        };
        use Generation::{V2008, V2012, V2012R2, V2016, V2019, V2022};
        assert_eq!(fitting(V2008), [V2008]);
        assert_eq!(fitting(V2012), [V2012]);
        assert_eq!(fitting(V2012R2), [V2012R2, V2016]);
        assert_eq!(fitting(V2016), [V2016, V2019]);
        assert_eq!(fitting(V2019), [V2019, V2022]);
        assert_eq!(fitting(Generation::NEWEST), [Generation::NEWEST]);
    }

    #[test]
    fn a_version_number_names_its_release_and_reaches_back_by_one() {
        for release in Generation::ALL {
            let highest = release.highest_version();
            assert_eq!(Generation::of_version(highest), Some(release));
            assert_eq!(highest >> 16, (release.lowest_version() >> 16) + 1);
        }
        assert_eq!(Generation::of_version(BEFORE_2003), None);
    }
}
