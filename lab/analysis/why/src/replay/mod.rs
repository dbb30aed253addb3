//! Plays incidents in the simulator, and compares the real logs with the simulated ones.

mod assumed;
mod milestones;

use std::io::Cursor;
use std::time::Duration;

use audit::{DownObject, Fault, Prevention, Progress, Rehearsal, ResourceFault, SimulatedCluster};
use logs::{Fact, Kind, Logs, Options, Reader, Time};
use serde::Serialize;

use crate::finding::Facts;
use crate::links::MOMENT;
use crate::nodes::{failed_witness, heartbeat_threshold};
use crate::{Class, Down, Incident, Report, present};
use assumed::Assumed;

pub use milestones::Milestone;

const REPLAYED_MAX: usize = 5;
/// The seconds by which a pause is assumed to exceed its timeout if the rows do not show its end.
const PAUSE_MARGIN: u64 = 5;
/// A fault that lasted longer than this is replayed as permanent.
const LASTS_MAX: Duration = Duration::from_secs(900);

/// The input for the replay of an incident.
#[derive(Clone, Debug, Default)]
pub(crate) struct Setting {
    /// The faults that fit, each with how long it lasted if the rows show that.
    pub(crate) faults: Vec<(Fault, Option<Duration>)>,
    /// A time shortly before the incident's first row (log line or event).
    pub(crate) from: Time,
    /// The time of its last row.
    pub(crate) until: Time,
    /// Whether the rows show that the fault ended by itself, so that a longer timeout may help.
    pub(crate) is_transient: bool,
    /// Whether the witness had failed before.
    pub(crate) lacks_witness: bool,
}

/// What was down at another time than an incident's, and so may differ on the user's cluster.
struct OtherLosses {
    /// The nodes that were out when it began.
    before: Vec<String>,
    /// The nodes that were drained when it began.
    drained: Vec<String>,
    /// Whether the witness had failed when it began.
    lacks_witness: bool,
    /// The objects that went down after it began, and are still down.
    after: Vec<DownObject>,
}

/// One fault that fits an incident, as the simulator plays it.
#[derive(Clone, Debug, Serialize)]
pub struct Replay {
    /// The fault.
    pub fault: String,
    /// The milestones, with their times in the logs and in the simulator.
    pub milestones: Vec<Milestone>,
    /// The differences between the logs and the simulator.
    pub differences: Vec<String>,
    /// The changes with which the simulated incident does less harm.
    pub remedies: Vec<Prevention>,
    /// The lab file that plays it.
    pub lab: String,
}

impl Report {
    /// Replays the newest incidents that a fault fits. They are played on `cluster`, the real
    /// cluster as its listings describe it, or if that is `None`, on a cluster that is assumed from
    /// the log rows. The steps of the recovery are played only on `cluster`.
    pub fn replay(
        &mut self,
        logs: &Logs,
        cluster: Option<&SimulatedCluster>,
        progress: Progress<'_>,
    ) {
        if let Some(cluster) = cluster {
            self.recovery.play(cluster, &self.down, progress);
        }
        let failures = self.incidents.iter();
        let failures = failures.filter(|it| it.class.is_failure());
        let failures = failures.filter_map(|it| Some((it.start?, it.setting.until)));
        let failures = Vec::from_iter(failures);
        let mut playable = Vec::from_iter(0..self.incidents.len());
        playable.retain(|it| !self.incidents[*it].setting.faults.is_empty());
        playable.sort_by_key(|it| {
            let incident = &self.incidents[*it];
            (
                incident.class == Class::None,
                std::cmp::Reverse(incident.start),
            )
        });
        let count = playable.len().min(REPLAYED_MAX);
        for (done, index) in playable.into_iter().enumerate() {
            if done < count {
                progress("replaying incidents", done, count);
                let others = self.other_losses(logs, &self.incidents[index]);
                self.incidents[index].replay(logs, cluster, &failures, &others);
            } else {
                let why = format!("Not replayed: only the newest {REPLAYED_MAX} incidents are.");
                self.incidents[index].assumptions.push(why);
            }
        }
    }

    fn other_losses(&self, logs: &Logs, incident: &Incident) -> OtherLosses {
        let is_later = |it: &&Down| incident.start.is_some() && it.since > incident.start;
        let witness = incident
            .start
            .and_then(|it| failed_witness(logs, it.plus(-MOMENT)));
        // A node that takes a role over has been resumed.
        let still = present::drained(logs, incident.setting.until);
        let drained = incident
            .start
            .into_iter()
            .flat_map(|it| present::drained(logs, it));
        let drained = drained.map(str::to_owned).filter(|it| {
            incident.class != Class::None && (still.contains(&**it) || incident.nodes.contains(it))
        });
        OtherLosses {
            drained: drained.collect(),
            lacks_witness: witness.is_some_and(|it| logs.files[it.file].is_whole),
            before: present::lost_before(logs, &self.incidents, incident),
            after: self
                .down
                .iter()
                .filter(is_later)
                .filter_map(Down::target)
                .collect(),
        }
    }
}

impl Incident {
    /// Returns the rows to compare with a replay: those of its time, without the end of an earlier
    /// failure or the start of a later one. `failures` has the times of each. If the rows are from
    /// a whole log, also returns the time up to which a missing row means something.
    fn own_rows<'l>(
        &self,
        logs: &'l Logs,
        failures: &[(Time, Time)],
    ) -> (&'l [Fact], Option<Time>) {
        let mut first = self.setting.from;
        let last = self.setting.until;
        let mut end = logs.facts.last().map_or(last, |it| it.at);
        for (from, to) in failures {
            let Some(start) = self.start else { break };
            // A drained node is often stopped at once, which is no part of the moves.
            let margin = if self.class == Class::None { 0 } else { MOMENT };
            if *from > start.plus(margin) {
                end = end.min(from.plus(-1));
            } else if *from < start.plus(-MOMENT) && *to >= first {
                first = first.max(start.plus(-1));
            }
        }
        let rows = logs.between(first, last.min(end));
        let is_whole = rows.iter().any(|fact| logs.files[fact.file].is_whole);
        (rows, is_whole.then_some(end))
    }

    fn replay(
        &mut self,
        logs: &Logs,
        cluster: Option<&SimulatedCluster>,
        failures: &[(Time, Time)],
        others: &OtherLosses,
    ) {
        let real = logs.between(self.setting.from, self.setting.until);
        let observed = self.own_rows(logs, failures);
        let moved = real
            .of(&[Kind::RoleMoved])
            .filter(|it| it.detail.as_deref() == Some("NodeDown"));
        let roles = Vec::from_iter(moved.filter_map(|it| it.role.as_deref().map(str::to_owned)));
        for (fault, lasts) in self.setting.faults.clone() {
            let is_transient = self.setting.is_transient && lasts.is_some();
            let lasts = lasts.or_else(|| self.assume_pause(&fault, real));
            let lasts = lasts.filter(|it| *it <= LASTS_MAX);
            let is_of_nodes = fault.is_of_nodes();
            let incident = audit::Incident {
                fault,
                lasts,
                roles: roles.clone(),
                lacks_witness: self.setting.lacks_witness || is_of_nodes && others.lacks_witness,
                lost_before: others.before.clone(),
                drained: others.drained.clone(),
                lost_after: others.after.clone(),
            };
            let _span = tracing::info_span!("replay", of = %incident).entered();
            let played = match cluster {
                Some(cluster) => play(cluster, &incident, observed, is_transient),
                None => Assumed::of(logs, real, &incident).and_then(|assumed| {
                    self.assume(assumed.words);
                    play(&assumed.cluster, &assumed.incident, observed, is_transient)
                }),
            };
            match played {
                Ok(replay) => self.replays.push(Replay {
                    fault: incident.to_string(),
                    ..replay
                }),
                Err(why) => self.assume(format!("The {incident} was not replayed: {why}.")),
            }
        }
    }

    fn assume(&mut self, words: String) {
        self.assumptions
            .extend((!self.assumptions.contains(&words)).then_some(words));
    }

    /// Returns a length for a fault that ends by itself, and notes that it is assumed.
    fn assume_pause(&mut self, fault: &Fault, real: &[Fact]) -> Option<Duration> {
        let timeout = match fault {
            Fault::Freeze(_) => heartbeat_threshold(real).unwrap_or(20),
            Fault::Resource(_, ResourceFault::SqlStalls) => 10,
            Fault::Resource(_, ResourceFault::SqlUnresponsive) => 40,
            _ => return None,
        };
        let seconds = timeout
            .saturating_add(PAUSE_MARGIN)
            .min(LASTS_MAX.as_secs());
        self.assume(format!(
            "The rows do not show how long a pause lasted; {seconds} s are assumed."
        ));
        Some(Duration::from_secs(seconds))
    }
}

/// Plays all variants of an incident, and returns the one that is closest to the `real` rows.
fn play(
    cluster: &SimulatedCluster,
    incident: &audit::Incident,
    (real, whole_until): (&[Fact], Option<Time>),
    is_transient: bool,
) -> Result<Replay, String> {
    let rehearsals = Rehearsal::all(cluster, incident).map_err(|why| why.to_string())?;
    let compared = rehearsals.into_iter().map(|rehearsal| {
        let mut reader = Reader::default();
        let is_given = |node: &str| {
            let is_lost = incident
                .fault
                .nodes()
                .iter()
                .any(|it| it.eq_ignore_ascii_case(node));
            milestones::has_side(real, incident, is_lost)
        };
        for (node, log) in rehearsal
            .logs
            .iter()
            .filter(|(node, _)| is_given(cluster.subject().name(node)))
        {
            // Reading from memory does not fail.
            let _read = reader.read(&format!("{node}_cluster.log"), Cursor::new(log));
        }
        let simulated = reader.finish(Options::default());
        let since = simulated.between(Time(rehearsal.began.0.cast_signed()), Time(i64::MAX));
        (milestones::compare(real, since, whole_until), rehearsal)
    });
    let best = compared.min_by_key(|((milestones, differences), _)| {
        let missing = milestones
            .iter()
            .filter(|milestone| milestone.simulated.is_none());
        (missing.count(), differences.len())
    });
    let ((milestones, differences), rehearsal) = best.ok_or("the lab has no variant of it")?;
    tracing::info!(?differences, "compared with the rows");
    Ok(Replay {
        fault: String::new(),
        milestones,
        differences,
        remedies: rehearsal.preventions(is_transient),
        lab: rehearsal.lab,
    })
}
