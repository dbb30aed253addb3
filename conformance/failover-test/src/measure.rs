//! Derives what each step of a failover test has done to each role, in a simulated or a real run.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use base::{GroupId, Timestamp};
use lab_backend::millis::Millis;
use lab_report::report::writes::FailoverRef;
use lab_report::report::{Step, StepType, WorkloadSeen};
use real_cluster::scenario::{Binding, Owners, RoleState};

use crate::record::Impact;

/// What a real step takes beyond a simulated one: its command, and polls that show a quiet cluster.
const STEP_OVERHEAD: Duration = Duration::from_secs(5);

/// A request that a step has made fail may have begun this long before the step.
const REQUEST_LEAD: Duration = Duration::from_secs(1);

/// The line and column of a fault or action, and how often it was played before.
pub(crate) type Place = (u32, u32, usize);

/// Numbers the repetitions of steps.
#[derive(Default)]
pub(crate) struct Places(BTreeMap<(u32, u32), usize>);

impl Places {
    pub(crate) fn next(&mut self, line: u32, column: u32) -> Place {
        (
            line,
            column,
            *self
                .0
                .entry((line, column))
                .and_modify(|it| *it += 1)
                .or_default(),
        )
    }
}

/// A run of a plan.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) steps: Vec<Step>,
    pub(crate) states: Vec<RoleState>,
    pub(crate) workloads: Vec<WorkloadSeen>,
}

/// A fault or action, with the time up to the next.
pub(crate) struct Period {
    // The index of its step in the run.
    pub(crate) row: usize,
    pub(crate) time: Range<Timestamp>,
}

pub(crate) fn time(at: Millis) -> Timestamp {
    Timestamp::ZERO + at.duration()
}

/// Returns each failover and restart, with the time at which the role was first seen on its node.
pub(crate) fn starts(states: &[RoleState], binding: &Binding) -> Vec<(GroupId, FailoverRef)> {
    let mut hosts = BTreeMap::new();
    let mut arrivals = BTreeMap::new();
    let mut starts = Vec::new();
    for (it, owner) in states.iter().filter_map(|it| Some((it, it.owner?))) {
        let at = arrivals
            .remove(&it.role)
            .filter(|(node, _)| *node == owner)
            .map_or(it.at, |(_, arrived)| arrived);
        if !it.is_up {
            arrivals.insert(it.role, (owner, at));
        } else if let Some(host) = hosts.insert(it.role, owner) {
            let [from, to] = [host, owner].map(|it| binding.plan.names.of_node(it));
            starts.push((
                it.role,
                FailoverRef {
                    group: binding.role_name(it.role),
                    from,
                    to,
                    at: at.into(),
                },
            ));
        }
    }
    starts.sort_by_key(|(_, start)| time(start.at));
    starts
}

/// Describes the `states` that a role has passed through after a step that began at `start`.
fn impact(
    binding: &Binding,
    start: Timestamp,
    was: RoleState,
    states: &[RoleState],
    down_from: Option<Timestamp>,
) -> Option<Impact> {
    let after = |it: &RoleState| it.at.since(start).as_secs_f64();
    let node = |it: &RoleState| it.owner.map(|it| binding.plan.names.of_node(it));
    let role = binding.role_name(was.role);
    let last = states.last()?;
    let placed = states
        .iter()
        .find(|it| it.owner.is_some() && it.owner == last.owner && it.owner != was.owner);
    Some(Impact {
        from: node(&was),
        to: node(last),
        noticed_s: states.first().map(after),
        placed_s: placed.map(after),
        online_s: last.is_up.then(|| after(last)),
        downtime: base::Period {
            from: down_from.unwrap_or(last.at),
            to: last.is_up.then_some(last.at),
        },
        predicted_s: None,
        role,
    })
}

/// The parts of the duration of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunTimes {
    pub(crate) steps: Duration,
    /// The stay for a health check after each step that starts a service on a node for the first
    /// time.
    pub(crate) stays: Vec<Duration>,
}

impl Run {
    pub(crate) fn periods(&self) -> BTreeMap<Place, Period> {
        let acts = Vec::from_iter(self.steps.iter().enumerate().filter(|(_, it)| {
            matches!(it.step, StepType::Fault | StepType::Do) && !it.for_other_backends
        }));
        let ends = acts
            .iter()
            .skip(1)
            .map(|(_, step)| time(step.at))
            .chain([Timestamp::NEVER]);
        let mut places = Places::default();
        acts.iter()
            .zip(ends)
            .map(|((row, it), end)| {
                (
                    places.next(it.line, it.column),
                    Period {
                        row: *row,
                        time: time(it.at)..end,
                    },
                )
            })
            .collect()
    }

    /// Returns how many states precede a step that begins at `at`. A step can begin at the instant
    /// at which a role comes online, and a fault takes it down in the same instant.
    fn count_before(&self, at: Timestamp) -> usize {
        // Reports round times to microseconds.
        let from = self.states.partition_point(|it| it.at < at);
        let to = self
            .states
            .partition_point(|it| it.at.since(at).as_micros() < 2);
        from + self.states[from..to]
            .iter()
            .take_while(|it| it.is_up)
            .count()
    }

    pub(crate) fn before(&self, at: Timestamp) -> BTreeMap<GroupId, RoleState> {
        self.states[..self.count_before(at)]
            .iter()
            .map(|it| (it.role, *it))
            .collect()
    }

    pub(crate) fn owners(&self, at: Timestamp) -> Owners {
        self.before(at)
            .into_iter()
            .filter_map(|(role, it)| Some((role, it.owner?)))
            .collect()
    }

    /// Returns when a role that is down at a time went down; `None` if the plan found it so.
    fn down_since(&self, role: GroupId, at: Timestamp) -> Option<Timestamp> {
        let own = self.states[..self.count_before(at)]
            .iter()
            .rev()
            .filter(|it| it.role == role);
        let first = self.steps.first()?;
        Some(own.take_while(|it| !it.is_up).last()?.at).filter(|it| *it >= time(first.at))
    }

    /// Returns the changes of roles in a period. A role has one for each time that it came online,
    /// as after a failover and again after its failback, and one more if it ended down.
    pub(crate) fn impacts(&self, period: &Period, binding: &Binding) -> Vec<(GroupId, Impact)> {
        let Range { start, end } = period.time;
        let changes = &self.states[self.count_before(start)..self.count_before(end)];
        let mut impacts = Vec::new();
        for (role, mut was) in self.before(start) {
            let own = Vec::from_iter(changes.iter().copied().filter(|it| it.role == role));
            if role == lab_backend::CORE_GROUP || !(was.is_up || own.iter().any(|it| it.is_up)) {
                continue;
            }
            for (number, states) in own.split_inclusive(|it| it.is_up).enumerate() {
                let first_down = states.iter().find(|it| !it.is_up).map(|it| it.at);
                let down_from = match number {
                    0 if !was.is_up => self.down_since(role, start),
                    // Polls show a fault only when the cluster has noticed it.
                    0 if self.steps[period.row].step == StepType::Fault => Some(start),
                    _ => first_down,
                };
                impacts.extend(impact(binding, start, was, states, down_from).map(|it| (role, it)));
                was = states.last().copied().unwrap_or(was);
            }
        }
        impacts
    }

    pub(crate) fn times(&self, binding: &Binding) -> RunTimes {
        let mut checked = BTreeSet::new();
        let mut periods = Vec::from_iter(self.periods().into_values());
        periods.sort_by_key(|it| it.row);
        let stay = |period: &Period| {
            let restarted = self
                .impacts(period, binding)
                .into_iter()
                .filter(|(role, it)| {
                    binding.is_service(*role)
                        && it.downtime.length().is_some_and(|it| !it.is_zero())
                        && checked.insert((*role, it.to.clone()))
                });
            restarted.map(|(role, _)| binding.stay(role)).max()
        };
        let stays = periods.iter().filter_map(stay).collect();
        let end = self.steps.iter().map(|it| time(it.until)).max();
        let start = self.steps.first().map(|it| time(it.at));
        let acts = u32::try_from(periods.len()).unwrap_or(u32::MAX);
        RunTimes {
            steps: end.unwrap_or_default().since(start.unwrap_or_default()) + STEP_OVERHEAD * acts,
            stays,
        }
    }

    /// Returns, for each client, the seconds of the outages that begin in a period.
    pub(crate) fn outages(&self, period: &Period) -> BTreeMap<String, f64> {
        let of_client = |it: &WorkloadSeen| {
            it.outages
                .iter()
                .filter(|it| {
                    period
                        .time
                        .contains(&(time(it.at) + REQUEST_LEAD.min(it.took.duration() / 2)))
                })
                .fold(0.0, |sum, it| sum + it.took.duration().as_secs_f64())
        };
        self.workloads
            .iter()
            .filter(|it| it.answered)
            .map(|it| (it.name.clone(), of_client(it)))
            .collect()
    }
}
