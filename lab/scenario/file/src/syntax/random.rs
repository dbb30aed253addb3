//! The syntax of the `random` step.

use std::time::Duration;

use super::macros::record;
use super::number::{DrawSeed, Natural};
use super::{At, OneOrMany, StepSpec};

record! {
    /// Faults that are drawn, one after the other, from the seed of the run. Each heals by itself;
    /// at the end all have healed.
    RandomSpec {
        /// For so long.
        required r#for as "for": At<Duration>,
        /// How long until the next fault begins.
        required every: BetweenSpec,
        /// How long a fault lasts; default 5s to 1m.
        optional lasts: BetweenSpec,
        /// What may happen, and how often in comparison.
        required pick: PickSpec,
        /// What is never taken away.
        optional keep: KeepSpec,
        /// What decides the draws: `inherit`, the seed of the run, or a number of their own.
        optional seed: At<DrawSeed>,
        /// What follows once all of them have healed.
        optional heal: HealSpec,
    }
    later {}
}

record! {
    /// What follows once all drawn faults have healed.
    HealSpec {
        /// Faults of earlier steps that are still in force heal as well; default false.
        optional all: At<bool>,
        /// Steps that follow.
        optional then: OneOrMany<StepSpec>,
    }
    later {}
}

record! {
    /// A span that is drawn.
    BetweenSpec {
        /// The shortest and the longest, a list of two.
        required between: Vec<At<Duration>>,
    }
    later {}
}

record! {
    /// What may happen, and how often in comparison; 0 is never.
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
        /// A node is heard by nobody, and hears everybody.
        optional one_way_partition: At<Natural>,
        /// Nothing that a node sends is lost, and all of it comes 3 seconds later.
        optional clog: At<Natural>,
        /// A network carries nothing.
        optional network_down: At<Natural>,
        /// A network is slow and loses every tenth packet.
        optional impair: At<Natural>,
        /// A logical unit of the cluster answers nothing.
        optional lun_offline: At<Natural>,
        /// Several nodes clog one after the other, and are well again in another order.
        optional swizzle_clog: At<Natural>,
        /// Nobody reaches the witness.
        optional witness_unreachable: At<Natural>,
        /// A resource stops working.
        optional resource_fail: At<Natural>,
    }
    later {}
}

record! {
    /// What is never taken away.
    KeepSpec {
        /// So many members are always left alone; default: a majority.
        optional members: At<Natural>,
        /// In so many sites every member is always left alone; default 0.
        optional site: At<Natural>,
    }
    later {}
}
