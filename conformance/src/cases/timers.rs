//! Computes the time bounds of cases, such as for detecting a lost node, from a cluster's settings.

use std::time::Duration;

use super::secs;
use crate::case::Stop;
use crate::lab::{Lab, Witness};
use crate::shape::Corosync;
use crate::subject::Of;
use crate::timed::Bound;
use crate::trial::Trial;

/// The time allowed for Pacemaker to show a membership that corosync has formed. No setting limits
/// this time.
const PUBLISHING: Duration = secs(10);
/// Pacemaker's default timeout of a start.
const OPERATION: Duration = secs(20);

/// The name of a setting, and the maximum time that it allows for a step.
type Step = (&'static str, Duration);

fn plus(before: &Bound, (setting, limit): Step) -> Bound {
    before.plus(setting, limit)
}

#[derive(Debug)]
pub(super) struct Timers {
    /// The time from a node's last heartbeat until the others have a membership without it.
    pub(super) removal: Bound,
    /// The extra time that a regroup may take when connectivity is partial or changes.
    later_stages: Step,
    arbitration: Step,
    fencing: Step,
}

impl Timers {
    pub(super) fn read(trial: &mut Trial<'_>) -> Result<Self, Stop> {
        match trial.shape().and_then(|it| it.corosync) {
            Some(corosync) => Ok(Self::of_corosync(corosync)),
            None => Self::of_windows(trial),
        }
    }

    /// Returns the removal bound plus the time to win the witness.
    pub(super) fn arbitrated(&self) -> Bound {
        plus(&self.removal, self.arbitration)
    }

    /// Returns `before` plus the time to fence the lost node.
    pub(super) fn moved(&self, before: &Bound) -> Bound {
        plus(before, self.fencing)
    }

    /// Returns `before` plus the timeouts of all later regroup stages.
    pub(super) fn disturbed(&self, before: &Bound) -> Bound {
        plus(before, self.later_stages)
    }

    /// Reads the timers of Windows (reference 6.1, 6.2 and 10). A regroup timer that the PowerShell
    /// module hides gets its default.
    ///
    /// Only the opening stage of a regroup waits for the silent node. The surviving nodes answer,
    /// so no later stage times out. In a published cluster log, the whole regroup took 4.3 s.
    fn of_windows(trial: &mut Trial<'_>) -> Result<Self, Stop> {
        let opening = seconds(trial, "ClusSvcRegroupOpeningTimeout", 5)?;
        let later = seconds(trial, "ClusSvcRegroupPruningTimeout", 5)?
            + seconds(trial, "ClusSvcRegroupStageTimeout", 5)?;
        let arbitration = seconds(trial, "QuorumArbitrationTimeMax", 20)?;
        let witnesses = u32::from(trial.seen().witness.is_some());
        Ok(Self {
            removal: detection(trial)?.plus("ClusSvcRegroupOpeningTimeout", opening),
            later_stages: ("later regroup timeouts", later),
            arbitration: ("QuorumArbitrationTimeMax", arbitration * witnesses),
            fencing: ("", Duration::ZERO),
        })
    }

    /// Computes the timers of corosync. In an idle ring a node may hold the token for up to a
    /// quarter of the token timeout, so the timeout may start that much before the fault. A round
    /// of consensus may have to be repeated.
    fn of_corosync(it: Corosync) -> Self {
        let token = it.token.as_millis();
        let consensus = it.consensus.as_millis();
        let from = format!("token {token} ms + 2 × consensus {consensus} ms");
        let removal = Bound::new(it.token * 3 / 4, it.token + it.consensus * 2, from);
        let removal = removal.plus("sync_timeout of the quorum device", it.device_timeout);
        Self {
            removal: removal.plus("allowance for Pacemaker", PUBLISHING),
            later_stages: ("", Duration::ZERO),
            arbitration: ("", Duration::ZERO),
            fencing: ("stonith-timeout", it.fencing_timeout),
        }
    }
}

/// Forms a cluster with a program, and returns how long the program may take to start. The program
/// starts at once, so on Windows it gets a PendingTimeout that is short enough to be a useful
/// bound.
pub(super) fn form_with_program(trial: &mut Trial<'_>) -> Result<Step, Stop> {
    let lab = Lab::of(3).or_nodes(2..);
    if trial.shape().is_some_and(|it| it.is_pacemaker()) {
        trial.form(&lab.program(""))?;
        return Ok(("start timeout", OPERATION));
    }
    trial.form(&lab.program("pending: 5s"))?;
    pending(trial, &Of::Resource("app".into(), "prog".into()))
}

/// Returns how long the witness may take to come online.
pub(super) fn witness_start(trial: &mut Trial<'_>) -> Result<Step, Stop> {
    let kind = match trial.shape().map(|it| it.witness) {
        Some(Witness::Share) => "File Share Witness",
        Some(Witness::Cloud) => "Cloud Witness",
        _ => "Physical Disk",
    };
    pending(trial, &Of::Type(kind.into()))
}

fn pending(trial: &mut Trial<'_>, of: &Of) -> Result<Step, Stop> {
    let millis = trial.number(of, "PendingTimeout")?;
    Ok(("PendingTimeout", Duration::from_millis(millis.into())))
}

/// Returns the detection time: heartbeat delay times threshold, give or take two heartbeats,
/// because the fault falls anywhere between two heartbeats and the last one may still be
/// unanswered. If the nodes are in several subnets, the bound spans the same-subnet, cross-subnet
/// and cross-site settings.
fn detection(trial: &mut Trial<'_>) -> Result<Bound, Stop> {
    let is_routed = trial.shape().is_some_and(|it| it.is_routed);
    let paths = ["SameSubnet", "CrossSubnet", "CrossSite"].into_iter();
    let mut least = Duration::MAX;
    let mut most = Duration::ZERO;
    let mut from = Vec::new();
    for path in paths.take(if is_routed { 3 } else { 1 }) {
        let delay = format!("{path}Delay");
        let threshold = format!("{path}Threshold");
        let Some(every) = trial.setting(&Of::Cluster, &delay)? else {
            continue;
        };
        let missed = trial.number(&Of::Cluster, &threshold)?;
        let beat = Duration::from_millis(every.into());
        least = least.min(beat * missed.saturating_sub(2));
        most = most.max(beat * missed.saturating_add(2));
        from.push(format!("{delay} {every} ms × ({threshold} {missed} ± 2)"));
    }
    trial.requires("heartbeat settings that can be read", !from.is_empty())?;
    Ok(Bound::new(least.min(most), most, from.join(" or ")))
}

fn seconds(trial: &mut Trial<'_>, name: &str, default: u32) -> Result<Duration, Stop> {
    let set = trial.setting(&Of::Cluster, name)?;
    Ok(secs(set.unwrap_or(default).into()))
}
