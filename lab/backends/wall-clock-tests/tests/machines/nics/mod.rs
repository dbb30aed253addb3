//! Machines with adapters of their own: what the kernel and others on the network see of them.
//!
//! Every test needs network namespaces, so root, and `/dev/net/tun`; without them all of them are
//! reported as ignored.

mod addresses;
mod applications;
mod drills;
mod errors;
mod kept;
mod leftovers;
mod machine;
mod mounts;
mod routed;
mod virtual_adapter;

use libtest_mimic::Trial;

use crate::trial;

pub(crate) fn all() -> Vec<Trial> {
    let is_ignored = nic::is_possible().is_err();
    let tests = [
        virtual_adapter::TESTS,
        addresses::TESTS,
        applications::TESTS,
        errors::TESTS,
        routed::TESTS,
        leftovers::TESTS,
        mounts::TESTS,
        kept::TESTS,
    ];
    let trials = tests.into_iter().flatten().map(|it| {
        trial("nics::", *it).with_ignored_flag(is_ignored || mounts::is_impossible(it.0))
    });
    let drills = drills::all().map(|it| it.with_ignored_flag(is_ignored));
    trials.chain(drills).collect()
}
