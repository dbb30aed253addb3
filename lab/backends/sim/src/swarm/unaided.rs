//! The first stage of recovery in a run with random faults: all faults have ended, and nobody
//! helps. Every node and role has to come back, unless a rule of [`lab_report::down`] keeps it
//! down: a documented reason, such as a stopped service or used-up restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::Timestamp;
use lab_backend::Backend;
use lab_plan::Plan;
use lab_report::down::{self, Down, Object, Rule};
use lab_report::report::FailureKind;

use super::Failure;
use super::phases::Run;

/// The name of this check in a failure.
const CHECK: &str = "recovers-unaided";
/// How often the cluster is examined.
const POLL: Duration = Duration::from_secs(10);
/// How often it is examined while it only waits for a retry or the end of a quarantine.
const IDLE_POLL: Duration = Duration::from_secs(120);
/// How long it has to stay recovered, because a fault's effect can come after the fault's end.
const STEADY: Duration = Duration::from_secs(30);
/// The time for regroups, joins and starts, beyond the timers of the lab.
const MARGIN: Duration = Duration::from_secs(5 * 60);
/// Retry periods and quarantines are waited out if they end within this time.
const HORIZON: Duration = Duration::from_secs(3 * 3_600);
/// How many retry periods a resource may need. With more, it fails again after each good start.
const RETRIES_MAX: usize = 2;

impl Run<'_> {
    /// Runs until everything is up, or is kept down by a rule that does not end by itself.
    pub(super) fn recover_unaided(&mut self) -> Result<(), Failure> {
        let healed_at = self.world().now();
        let allowed = reaction_time(&self.world().plan);
        let mut deadline = healed_at + allowed;
        let mut busy_at = healed_at;
        let mut retries: BTreeMap<Object, BTreeSet<Timestamp>> = BTreeMap::new();
        while !self.stopped {
            let now = self.world().now();
            let all = down::all(self.session.world(), &mut self.history);
            let calm_at = healed_at.max(self.history.hung_until);
            for down in &all {
                if let Some(Rule::RetryPeriod(end)) = down.rule {
                    retries.entry(down.object).or_default().insert(end);
                }
            }
            let keeps_failing = |it: &Down| {
                retries
                    .get(&it.object)
                    .is_some_and(|it| it.len() > RETRIES_MAX)
            };
            let unexcused = all
                .iter()
                .find(|it| !is_excused(it, calm_at + MARGIN) || keeps_failing(it));
            let ends = all.iter().filter_map(|it| it.rule?.ends_at());
            let next_end = ends.filter(|it| *it < healed_at + HORIZON).min();
            deadline = deadline.max(next_end.unwrap_or(calm_at) + allowed);
            // Fail if something is down without an excuse at the deadline. Pass once everything has
            // been up or excused for `STEADY`, and no retry or end of a quarantine is due.
            let until = match (unexcused, next_end) {
                (Some(down), _) if now >= deadline => return Err(self.left_down(*down, healed_at)),
                (None, None) if now >= busy_at + STEADY => break,
                (None, Some(end)) => end.min(now + IDLE_POLL),
                _ => now + POLL,
            };
            if unexcused.is_some() || next_end.is_some() {
                busy_at = until;
            }
            self.run_until(until, |_| false)?;
        }
        Ok(())
    }

    fn left_down(&mut self, down: Down, healed_at: Timestamp) -> Failure {
        let now = self.world().now();
        let seen = self.session.observer();
        let (kind, name) = down.object.named(&self.world().plan.names);
        let state = match down.object {
            Object::Node(it) => Some(seen.node(it).state.label()),
            Object::Role(it) => seen.group(it).state.map(base::GroupState::label),
            Object::Resource(it) => seen.resource(it).state().map(base::ResourceState::label),
        };
        let why = match down.rule {
            Some(_) => "its retry has failed without a fault",
            None => "no rule keeps it down",
        };
        let what = format!(
            "{kind} {name} is {} {} s after all faults have healed, and {why}",
            state.unwrap_or("on several nodes"),
            now.since(healed_at).as_secs()
        );
        self.left_down = Some(down.object);
        Failure {
            kind: FailureKind::Liveness,
            invariant: Some(CHECK.to_owned()),
            clause: None,
            at: now.into(),
            what,
        }
    }
}

/// Returns whether a rule explains why something is down. A retry has to succeed from `calm_at` on,
/// when the faults have no more effect.
fn is_excused(down: &Down, calm_at: Timestamp) -> bool {
    down.rule.is_some() && down.retried_at.is_none_or(|it| it < calm_at)
}

/// Returns how long the cluster may take to bring back what no rule keeps down.
fn reaction_time(plan: &Plan) -> Duration {
    let model = &plan.model;
    let of_resources = model.resources.values().map(|it| {
        let check = model.intervals(it, &plan.defaults).is_alive_interval;
        check + it.deadlock_timeout.max(it.pending_timeout) + it.restart_delay
    });
    let providers = model.groups.values().flat_map(|it| &it.after);
    let of_providers = providers.map(|it| it.delay + model.cluster.group_dependency_timeout);
    let of_services = plan
        .members
        .iter()
        .map(|it| it.service_restart + plan.times.boot);
    let of_owners = [
        model.group_wait_delay(&plan.defaults),
        plan.settings.resiliency.period,
    ];
    let longest = [
        of_resources.max(),
        of_providers.max(),
        of_services.max(),
        of_owners.into_iter().max(),
    ];
    MARGIN + longest.into_iter().flatten().sum::<Duration>()
}
