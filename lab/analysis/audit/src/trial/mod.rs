//! Plays (simulates) one failure on a copy of the cluster, and measures what it does to each role.
//!
//! A failure has variants, such as different timings, that may end differently.

mod steps;
mod timeline;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, GroupState, NodeSet, Timestamp};
use lab_backend::backend::TouchCursor;
use lab_backend::{Backend, Stop};
use lab_file::model::{Claim, ClusterState, Mode, Selector, Timing};
use lab_file::write;
use lab_report::assumed::Starts;
use lab_report::report::LateStop as Overlap;
use lab_report::summary::longest_wait;
use lab_session::Rest;
use lab_session::session::Unfit::{NoPower, NobodyToAsk, UpAlready};
use sim::Session;
use top::api::AdminReply;
use tracing::{debug, info, info_span};

use crate::Error;
use crate::baseline::Baseline;
use crate::failure::Failure;
use crate::step::{self, Step};
use crate::subject::extended;
use steps::Variant;

pub(crate) use timeline::{Event, Timeline};

/// The resolution with which outages are measured.
const RESOLUTION: Duration = Duration::from_millis(100);
/// How long a failure takes to show once it can be detected: the interval of IsAlive and the wait
/// of a guest for its storage are a minute each.
const LATENCY: Duration = Duration::from_secs(130);
/// The time that a role gets to come back, in addition to the isolation period of a lost node.
const RECOVERY_MAX: Duration = Duration::from_secs(600);
/// How long before the end of a run a role must have come back to count as recovered. The cluster
/// counts as stopped if it has lacked quorum for the last half of this time.
const STABLE: Duration = Duration::from_secs(60);

/// An outage from this length on is explained by its longest wait.
const LONG_OUTAGE: Duration = Duration::from_secs(60);

/// The downtime of one role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Downtime {
    pub(crate) total: Duration,
    /// The part of `total` that rests on assumed start times.
    pub(crate) assumed: Duration,
    /// How long clients may still have the role's former address in their DNS cache.
    pub(crate) cached: Duration,
    pub(crate) stays_down: bool,
}

/// The outcome of a failure.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcome {
    /// No node has quorum in the end.
    pub(crate) stops: bool,
    /// The roles that were down at any time.
    pub(crate) roles: BTreeMap<GroupId, Downtime>,
    /// The roles that are still on the drained node after a drain.
    pub(crate) undrained: Vec<GroupId>,
    /// Why the cluster refused a step.
    pub(crate) refusal: Option<String>,
    pub(crate) violation: Option<String>,
    /// The longest time, over all variants, in which two nodes ran the same thing.
    pub(crate) overlap: Option<Overlap>,
    /// Whether a virtual disk is detached in the end.
    pub(crate) has_lost_pool: bool,
    /// What the longest outage that ended has waited for most, if it was long.
    pub(crate) waited: Option<String>,
    pub(crate) timeline: Timeline,
    pub(crate) variant: usize,
    /// The condition under which this outcome occurs, if other variants end better.
    pub(crate) condition: Option<&'static str>,
}

impl Outcome {
    pub(crate) fn down(&self) -> impl Iterator<Item = GroupId> + '_ {
        self.roles
            .iter()
            .filter(|(_, downtime)| downtime.stays_down)
            .map(|(id, _)| *id)
    }

    /// Returns whether this outcome prevents a pass, provided that the verdict covers its kind of
    /// failure.
    pub(crate) fn is_bad(&self) -> bool {
        self.damage() != Self::default().damage()
    }

    /// Describes the outcome for the log.
    fn words(&self, baseline: &Baseline) -> String {
        let name = |role: GroupId| &baseline.roles[&role].name;
        let down = Vec::from_iter(self.down().map(name));
        let undrained = Vec::from_iter(self.undrained.iter().copied().map(name));
        format!("stops={} down={down:?} undrained={undrained:?}", self.stops)
    }

    fn damage(&self) -> (bool, usize, bool, usize) {
        (
            self.stops,
            self.down().count(),
            self.violation.is_some(),
            self.undrained.len(),
        )
    }
}

fn longest(overlaps: Vec<Overlap>) -> Option<Overlap> {
    overlaps.into_iter().max_by_key(|it| it.took.duration())
}

/// Plays all variants of a failure, and returns the worst outcome.
pub(crate) fn worst(baseline: &Baseline, failure: &Failure) -> Result<Outcome, Error> {
    let _span = info_span!("failure", of = %failure.words(None)).entered();
    let baseline = baseline.before(failure);
    let mut worst = None::<Outcome>;
    let mut best = None;
    let rank = |it: &Outcome| {
        (
            it.damage(),
            it.roles.values().map(|it| it.total.as_secs()).max(),
        )
    };
    let variants = variants(baseline, failure);
    let mut overlaps = Vec::new();
    for (at, variant) in variants.iter().enumerate() {
        let outcome = Outcome {
            variant: at,
            condition: variant.condition,
            ..FailureRun::new(baseline).play(failure.drained(), &variant.steps)?
        };
        debug!(
            variant.condition,
            "variant {at}: {}",
            outcome.words(baseline)
        );
        overlaps.extend(outcome.overlap.clone());
        best = best.into_iter().chain([outcome.damage()]).min();
        worst = worst
            .filter(|it| rank(it) >= rank(&outcome))
            .or(Some(outcome));
    }
    let mut worst = worst.ok_or_else(|| Error::Lab("the cluster has no quorum".to_owned()))?;
    let other = variants.iter().find_map(|it| it.condition);
    worst.condition = worst
        .condition
        .or(other)
        .filter(|_| best < Some(worst.damage()));
    worst.overlap = longest(overlaps);
    info!(worst.refusal, worst.violation, "{}", worst.words(baseline));
    Ok(worst)
}

/// Plays these steps; returns their outcome, and the simulation afterwards.
pub(crate) fn of_steps(baseline: &Baseline, steps: &[Step]) -> Result<(Outcome, Session), Error> {
    let mut trial = FailureRun::new(baseline);
    Ok((trial.play(None, steps)?, trial.session))
}

fn variants(baseline: &Baseline, failure: &Failure) -> Vec<Variant> {
    steps::variants(
        baseline,
        failure,
        baseline.detection + baseline.isolation + baseline.hold + LATENCY,
    )
}

/// Returns how long a failure is observed after its last step.
fn horizon(baseline: &Baseline) -> Duration {
    baseline.detection + baseline.isolation.max(baseline.hold) + RECOVERY_MAX
}

/// Returns a lab file that plays a variant, and then expects quorum and all roles to run.
pub(crate) fn lab_file(
    baseline: &Baseline,
    failure: &Failure,
    variant: usize,
) -> Result<String, Error> {
    let baseline = baseline.before(failure);
    let steps = variants(baseline, failure)
        .into_iter()
        .nth(variant)
        .unwrap_or_default()
        .steps;
    lab_of_steps(baseline, &failure.words(None), &steps, failure.drained())
}

/// Returns a lab file that plays `steps`, and then expects quorum and all roles to run, none of
/// them on the `drained` node.
pub(crate) fn lab_of_steps(
    baseline: &Baseline,
    about: &str,
    steps: &[Step],
    drained: Option<&String>,
) -> Result<String, Error> {
    let wait = Step::Run(horizon(baseline) - STABLE);
    let minute = Some(Duration::from_secs(60));
    let within = Timing {
        within: minute,
        ..Timing::SETTLED
    };
    let throughout = Timing {
        held_for: minute,
        mode: Mode::Immediate,
        ..Timing::SETTLED
    };
    let mut claims = vec![(
        Claim::Cluster {
            is: ClusterState::Quorate,
            at: None,
        },
        within,
    )];
    for state in [GroupState::Online, GroupState::PartialOnline] {
        let roles = baseline.roles.values().filter(|role| role.state == state);
        let names = Vec::from_iter(roles.map(|role| &role.name));
        if !names.is_empty() {
            claims.push((
                Claim::of_roles(Selector::of_names(names), Some(state), None),
                throughout,
            ));
        }
    }
    if let Some(drained) = drained.filter(|_| !baseline.roles.is_empty()) {
        let members = baseline.lab.cluster.members.iter();
        let others = Selector::of_names(members.filter(|node| *node != drained));
        let roles = Selector::of_names(baseline.roles.values().map(|role| &role.name));
        claims.push((Claim::of_roles(roles, None, Some(others)), Timing::SETTLED));
    }
    let expect = write::steps([write::expect(claims, "group")]);
    let scenario = step::overlay(steps.iter().chain([&wait])) + &expect;
    let about = lab_file::edit::quote(about);
    Ok(extended(&baseline.lab.text, &[format!("about: {about}\n{scenario}")])?.text)
}

/// Plays a step; returns the cluster's reason if it refuses a command.
pub(crate) fn perform(session: &mut Session, step: &Step) -> Result<Option<String>, String> {
    let mut refusal = None;
    match step {
        Step::Fault(fault) => {
            session.fault(fault).map_err(|it| it.to_string())?;
        }
        Step::Do(action, _) => {
            let underway = match session.act(action) {
                Ok(underway) => underway,
                // Earlier steps may have left nobody to take the command, or nothing to do.
                Err(NobodyToAsk | NoPower(_) | UpAlready(_)) => return Ok(None),
                Err(why) => return Err(format!("a command cannot be simulated: {why}")),
            };
            for request in underway.requests() {
                session.run_until(STABLE, |it| it.answer(*request).is_some());
                if let Some(AdminReply::Refused { reason, .. }) = session.answer(*request) {
                    refusal = Some(reason.clone());
                }
            }
        }
        Step::Run(time) => {
            let until = session.world().now() + *time;
            session.run_to(until);
        }
    }
    Ok(refusal)
}

struct FailureRun<'a> {
    baseline: &'a Baseline,
    session: Session,
    /// The roles that are down, and since when.
    down: BTreeMap<GroupId, Timestamp>,
    /// When each role that was down came back last.
    back: BTreeMap<GroupId, Timestamp>,
    began: Timestamp,
    /// When a role or the set of members last changed.
    changed_at: Timestamp,
    members: NodeSet,
    /// The time at which quorum was lost, if it has not returned.
    quorum_lost_at: Option<Timestamp>,
    outcome: Outcome,
    cursor: TouchCursor,
    starts: Starts,
}

impl<'a> FailureRun<'a> {
    fn new(baseline: &'a Baseline) -> Self {
        let session = baseline.session();
        Self {
            began: session.world().now(),
            changed_at: session.world().now(),
            members: session.observer().quorate(),
            baseline,
            session,
            down: BTreeMap::new(),
            back: BTreeMap::new(),
            quorum_lost_at: None,
            outcome: Outcome::default(),
            cursor: TouchCursor::default(),
            starts: Starts::default(),
        }
    }

    fn now(&self) -> Timestamp {
        self.session.world().now()
    }

    fn play(&mut self, drained: Option<&String>, steps: &[Step]) -> Result<Outcome, Error> {
        steps
            .iter()
            .try_for_each(|it| self.step(it))
            .map_err(Error::Lab)?;
        self.changed_at = self.now();
        let end = self.now() + horizon(self.baseline);
        while self.now() < end
            && let Some(next) = self.next_check()
        {
            self.advance(next.min(end));
        }
        Ok(self.conclude(drained))
    }

    /// Returns the time to run to; `None` once the cluster has settled, and quorum and all roles
    /// have been stable for a while.
    fn next_check(&mut self) -> Option<Timestamp> {
        let unsettled = self.session.unsettled_until(Rest::Final);
        if !self.down.is_empty() || self.quorum_lost_at.is_some() {
            return Some(Timestamp::NEVER);
        }
        Some(self.changed_at + STABLE)
            .filter(|it| self.now() < *it)
            .max(unsettled)
    }

    fn step(&mut self, step: &Step) -> Result<(), String> {
        if let Step::Run(time) = step {
            let until = self.now() + *time;
            while self.now() < until {
                self.advance(until);
            }
        } else if let Some(refusal) = perform(&mut self.session, step)? {
            self.outcome.refusal = Some(refusal);
        }
        self.poll();
        Ok(())
    }

    /// Runs until the next change and slightly longer, so that one poll covers many changes.
    fn advance(&mut self, limit: Timestamp) {
        if self.session.run_to_change(limit) == Stop::Changed {
            let until = limit.min(self.now() + RESOLUTION);
            self.session.run_to(until);
            self.poll();
        }
    }

    fn poll(&mut self) {
        let now = self.now();
        let observer = self.session.observer();
        let mut events = Vec::new();
        let touched = self.session.world().roles_to_check(&mut self.cursor).roles;
        let roles = &self.baseline.roles;
        for (id, role) in touched.iter().filter_map(|it| roles.get_key_value(it)) {
            let is_up = role.is_up(*id, self.session.world());
            match (is_up, self.down.get(id).copied()) {
                (false, None) => {
                    self.down.insert(*id, now);
                    events.push(Event::Down(*id));
                }
                (true, Some(since)) => {
                    let world = self.session.world();
                    let downtime = self.outcome.roles.entry(*id).or_default();
                    downtime.total += now.since(since);
                    downtime.assumed +=
                        self.starts
                            .assumed_part(&world.log, &world.plan, *id, since..now);
                    let stale = role.names.iter().filter_map(|it| it.stale_for(world));
                    downtime.cached = stale.max().unwrap_or_default();
                    self.down.remove(id);
                    self.back.insert(*id, now);
                    events.push(Event::Up(*id, observer.group(*id).owner()));
                }
                _ => {}
            }
        }
        let members = observer.quorate();
        if std::mem::replace(&mut self.members, members) != members {
            self.quorum_lost_at = members.is_empty().then_some(now);
            events.push(Event::Members(members));
        }
        for event in events {
            self.changed_at = now;
            self.outcome.timeline.add(now.since(self.began), event);
        }
    }

    fn conclude(&mut self, drained: Option<&String>) -> Outcome {
        let now = self.now();
        let world = self.session.world();
        let flapping = self
            .back
            .iter()
            .filter(|(id, back)| now.since(**back) < STABLE && !self.down.contains_key(id))
            .map(|(id, _)| (id, &now));
        for (id, since) in self.down.iter().chain(flapping) {
            let downtime = self.outcome.roles.entry(*id).or_default();
            (downtime.total, downtime.stays_down) = (downtime.total + now.since(*since), true);
        }
        if let Some(node) = drained.and_then(|it| world.plan.names.node(it)) {
            let roles = self.baseline.roles.keys().copied();
            let observer = self.session.observer();
            self.outcome.undrained = roles
                .filter(|it| {
                    observer.group(*it).owner() == Some(node) && !self.down.contains_key(it)
                })
                .collect();
        }
        self.outcome.stops = self
            .quorum_lost_at
            .is_some_and(|it| now.since(it) >= STABLE / 2);
        let mut disks = world
            .plan
            .products
            .pools
            .iter()
            .flat_map(|it| it.disks.keys());
        self.outcome.has_lost_pool = disks.any(|it| {
            world.outside.products().spaces().disk(*it) == admin_api::VirtualDiskState::Detached
        });
        let ended = self
            .outcome
            .roles
            .iter()
            .filter(|(_, downtime)| !downtime.stays_down);
        let long = ended.filter(|(_, downtime)| downtime.total >= LONG_OUTAGE);
        let back = long
            .max_by_key(|(_, downtime)| downtime.total)
            .map(|(id, _)| self.back[id]);
        self.outcome.waited =
            back.and_then(|it| longest_wait(world.log.entries(), &world.plan, self.began..it));
        self.outcome.overlap = longest(Overlap::all(world));
        self.outcome.violation = world
            .checkers
            .violations()
            .first()
            .map(|it| format!("{}: {}", it.checker, it.what));
        std::mem::take(&mut self.outcome)
    }
}
