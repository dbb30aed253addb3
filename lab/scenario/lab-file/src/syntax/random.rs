//! The syntax of the `random` step.

use std::time::Duration;

use super::macros::record;
use super::number::{DrawSeed, Natural};
use super::{At, OneOrMany, StepSpec};

record! {
    /// A sequence of random faults, chosen from the seed of the run. Each heals by itself; at the
    /// end all have healed.
    RandomSpec {
        /// The time during which faults are injected.
        required r#for as "for": At<Duration>,
        /// The time until the next fault begins.
        required every: BetweenSpec,
        /// The duration of a fault; default 5s to 1m.
        optional lasts: BetweenSpec,
        /// The candidate faults, with their relative weights.
        required pick: PickSpec,
        /// The part of the cluster that always stays free of faults.
        optional keep: KeepSpec,
        /// The seed: `inherit` for that of the run, or a number.
        optional seed: At<DrawSeed>,
        /// The steps after all faults have healed.
        optional heal: HealSpec,
    }
    later {}
}

record! {
    /// The steps after all random faults have healed.
    HealSpec {
        /// Faults of earlier steps that are still in force heal as well; default false.
        optional all: At<bool>,
        /// Steps that follow.
        optional then: OneOrMany<StepSpec>,
    }
    later {}
}

record! {
    /// A duration that is chosen at random from a range.
    BetweenSpec {
        /// The shortest and the longest, a list of two.
        required between: Vec<At<Duration>>,
    }
    later {}
}

record! {
    /// The candidate faults, with their relative weights; 0 is never.
    PickSpec {
        /// A node stops at once, and boots when the fault ends.
        optional crash: At<Natural>,
        /// Nothing runs on a node until the fault ends.
        optional freeze: At<Natural>,
        /// The same as `freeze`.
        optional pause: At<Natural>,
        /// The process of a node's cluster service dies; it is started again.
        optional kill_service: At<Natural>,
        /// The resource hosts of a node die.
        optional monitor_kill: At<Natural>,
        /// A node's wall clock is set forward by a minute.
        optional clock_jump: At<Natural>,
        /// A node reaches nobody.
        optional partition: At<Natural>,
        /// A node's outgoing packets are dropped, while it still receives.
        optional one_way_partition: At<Natural>,
        /// Nothing that a node sends is lost, and all of it comes 3 seconds later.
        optional clog: At<Natural>,
        /// A network carries nothing.
        optional network_down: At<Natural>,
        /// A network is slow and loses every tenth packet.
        optional impair: At<Natural>,
        /// A logical unit of the cluster answers nothing.
        optional lun_offline: At<Natural>,
        /// Several nodes are clogged one after the other, and recover in a different order.
        optional swizzle_clog: At<Natural>,
        /// Nobody reaches the witness.
        optional witness_unreachable: At<Natural>,
        /// A resource stops working.
        optional resource_fail: At<Natural>,
    }
    later {}
}

record! {
    /// The part of the cluster that always stays free of faults.
    KeepSpec {
        /// The number of members that are always free of faults; default: a majority.
        optional members: At<Natural>,
        /// The number of sites whose members are always all free of faults; default 0.
        optional site: At<Natural>,
    }
    later {}
}
