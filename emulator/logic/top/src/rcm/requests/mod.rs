//! What administrators and programs ask for: judged, agreed on, carried out, answered.

pub(super) mod act;
pub(super) mod additions;
pub(super) mod ask_cluster;
pub(super) mod commands;
pub(super) mod configure;
pub(super) mod control;
pub(super) mod create;
pub(super) mod delete;
pub(super) mod dependencies;
pub(super) mod derived;
pub(super) mod describe;
pub(super) mod judge;
pub(super) mod possible;
pub(super) mod private;
pub(super) mod properties;
pub(super) mod types;
pub(super) mod versions;
