//! Stands for `suite` in a build for the simulator alone.

use super::lacks;
use crate::cluster_name::ClusterName;
use crate::import::{Inputs, Refusal};

/// This build changes no real cluster.
pub(crate) fn roll_back() {}

pub(crate) fn collect(_: &ClusterName) -> anyhow::Result<Result<Inputs, Refusal>> {
    anyhow::bail!(lacks("sessions with real clusters"))
}

pub(crate) mod svg {
    use std::time::Duration;

    pub(crate) fn draw(_: &page::Recording, _: Option<Duration>) -> anyhow::Result<String> {
        anyhow::bail!(super::lacks("the JavaScript engine of --svg"))
    }
}
