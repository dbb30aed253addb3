//! Key phrases that only the logs of labs have. They stand in for the tables and events that the
//! logs in a run's report lack.

use super::Source::Lab;
use super::{Rule, row};
use crate::Kind as K;

#[rustfmt::skip]
pub(super) const ROWS: &[Rule] = &[
    row(K::Routine, Lab, "[CORE] cluster service starts, incarnation"),
    row(K::Routine, Lab, "[RCM] {r}/{s} is Online Pending"),
    row(K::NodeDrained, Lab, "[NODE] drain completed"),
    row(K::RoleState, Lab, "[RCM] group {r} is Online").detail("Online"),
    row(K::ReplicaMovement, Lab, "<{s}>: the replica is SUSPENDED").detail("suspended"),
    row(K::ReplicaMovement, Lab, "<{s}>: the replica is SYNCHRONIZ").detail("resumed"),
    row(K::ReplicaMovement, Lab, "<{s}>: the replica is PRIMARY").detail("resumed"),
    row(K::ForcedDatabase, Lab, "[DM] database brought up to {*}_"),
    row(K::CopyNotReady, Lab, "<{s}>: this copy may lack writes"),
    row(K::Defect, Lab, "<{s}>: the failover has lost acknowledged writes"),
];
