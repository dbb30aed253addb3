//! The commands that run many seeds, and replay or shrink one that has failed.

pub(crate) mod left_out;
pub(crate) mod replay;
#[cfg_attr(
    not(any(live, test)),
    expect(dead_code, reason = "`merge` and `job` use it")
)]
pub(crate) mod results;
pub(crate) mod schedule;
pub(crate) mod shrink;
#[cfg_attr(not(live), expect(dead_code, reason = "`merge` and `job` use it"))]
pub(crate) mod swarm;
