//! `replay --crash-state`: starts a lab's server on a crash state, the disk contents that a crash
//! could have left. A drill (a generated fault test of the server) saves that state when it fails.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Error};
use lab_file::model::{CrashStates, DrillStep, Lab};
use lab_file::rounds::{Rounds, recovery_time};
use lab_report::report::crash::CrashState;

/// Returns the lab with a scenario that tests only the saved state.
pub(super) fn lab_for(lab: &Lab, folder: &Path) -> anyhow::Result<Lab> {
    let name = CrashState::load(folder).map_err(Error::msg)?.role;
    let role = lab.group(&name);
    let role =
        role.with_context(|| format!("the state is of the role {name}, which this lab lacks"))?;
    let step = lab.drill_steps().find_map(|it| match it {
        DrillStep::CrashStates {
            within,
            check,
            role,
            ..
        } if *role == name => Some((*within, check.clone())),
        _ => None,
    });
    let (within, check) = step.unzip();
    let rounds = Rounds {
        lab,
        role: Some(role),
        position: role.position,
        clients: 1,
        machines: &[],
        within: within.unwrap_or(recovery_time(Duration::ZERO)),
    };
    let mut scenario = rounds.recovery([role]);
    scenario.extend(rounds.crash_states(CrashStates::Saved(folder.to_owned()), check.flatten()));
    Ok(Lab {
        scenario,
        ..lab.clone()
    })
}
