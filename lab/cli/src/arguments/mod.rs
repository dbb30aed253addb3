//! The arguments that several commands share, and their meaning.

pub(crate) mod backend;
pub(crate) mod built_in;
pub(crate) mod cluster_name;
#[cfg_attr(not(live), expect(dead_code, reason = "`merge` and `job` use it"))]
pub(crate) mod shard;
pub(crate) mod spellings;
pub(crate) mod units;
pub(crate) mod variables;
