//! Decides whether the *plan* of a failover test, the user's lab file, may be played on a real
//! cluster, and describes for the user's consent what it is predicted to do.

mod text;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, NodeSet, Timestamp};
use lab_file::model::{Action, Backends, Claim, Operation, SimpleStep, Step, StepKind};
use lab_file::position::Position;
use lab_report::report::{StepType, Verdict};
use real_cluster::scenario::{Binding, Connection, Job, Terms, Translator};
use serde::Serialize;

use crate::measure::{Place, Places, Run, RunTimes, time};

/// The default of the longest outage is this much more than twice the longest predicted one.
const OUTAGE_MARGIN: Duration = Duration::from_secs(60);

/// A job with the position of its step; the rollback has none.
type Placed = (Option<Position>, Job);

/// What a plan will do to a cluster.
#[derive(Debug, Default, Serialize)]
pub struct Preview {
    /// The roles that it interrupts, each with the predicted seconds of each interruption.
    pub roles: BTreeMap<String, Vec<f64>>,
    /// The roles that the rollback interrupts once more if all steps pass, each with the predicted
    /// seconds if there are any.
    pub rollback: BTreeMap<String, Option<f64>>,
    /// The outage at which it fails and restores the service, in seconds.
    pub max_outage_s: f64,
    /// The predicted seconds from its start to its end, with the waits for health checks.
    pub duration_s: f64,
    /// What `crm_simulate` says that each step will stop, demote or migrate.
    pub transitions: Vec<String>,
    /// What it uses of FailoverThreshold and QuarantineThreshold.
    pub thresholds: Vec<String>,
    /// The steps that are predicted to fail, and what else the user has to know.
    pub warnings: Vec<String>,
    /// Whether an action is among them.
    #[serde(skip)]
    pub has_failing_action: bool,
    /// Every command, given the predicted owners; those of the rollback come last.
    pub commands: Vec<String>,
    /// The limits that the real run is held to, such as the roles that it may interrupt.
    #[serde(skip)]
    pub(crate) terms: Terms,
    /// The steps that are no graceful stops, with the nodes that each takes away without notice.
    #[serde(skip)]
    losses: BTreeMap<Place, NodeSet>,
    /// How many steps interrupt each role, by `crm_simulate`; `None` on Windows.
    #[serde(skip)]
    counts: Option<BTreeMap<String, usize>>,
    /// The predicted times.
    #[serde(skip)]
    times: RunTimes,
}

/// Appends the steps that act on the cluster, in the order in which they are played.
fn flatten<'s>(steps: &'s [Step], all: &mut Vec<&'s Step>) {
    for step in steps.iter().filter(|it| it.backends == Backends::All) {
        match &step.kind {
            StepKind::Repeat { times, steps } => (0..*times).for_each(|_| flatten(steps, all)),
            StepKind::Serial(steps) | StepKind::Parallel(steps) | StepKind::When { steps, .. } => {
                flatten(steps, all)
            }
            StepKind::Expect(_) | StepKind::Run(_) => {}
            _ => all.push(step),
        }
    }
}

impl Preview {
    pub(crate) fn of(
        binding: &Binding,
        predicted: &Run,
        cluster: &mut Connection,
    ) -> Result<Self, String> {
        let mut preview = Self::default();
        let (mut jobs, translator) = preview.translate(binding, predicted)?;
        let all = binding.plan.model.groups.keys().copied().collect();
        jobs.push((None, translator.clone().rollback(&all)));
        preview.ask_cluster(binding, &jobs, cluster)?;
        let allowed = &preview.terms.allowed;
        preview
            .commands
            .extend(translator.rollback(allowed).commands(binding));
        let services = allowed
            .iter()
            .filter(|it| binding.is_service(**it) && !binding.was_offline(**it));
        preview.roles = services
            .map(|it| (binding.role_name(*it), Vec::new()))
            .collect();
        preview.times = predicted.times(binding);
        preview.add_times();
        check_roles(binding, predicted)?;
        for ((line, column, _), period) in &predicted.periods() {
            for (role, it) in predicted
                .impacts(period, binding)
                .into_iter()
                .filter(|(role, _)| binding.is_service(*role))
            {
                preview.terms.allowed.insert(role);
                preview
                    .terms
                    .predicted
                    .entry((*line, *column))
                    .or_default()
                    .insert(role);
                let time = it.downtime.length().filter(|_| binding.is_windows());
                let seconds = time.map(|it| it.as_secs_f64());
                preview.roles.entry(it.role).or_default().extend(seconds);
            }
        }
        preview.add_way_back(binding, predicted);
        preview.choose_limit(binding, predicted);
        preview.add_warnings(binding, predicted);
        preview.thresholds = preview.thresholds_after(binding, predicted);
        Ok(preview)
    }

    /// Adds the roles that the simulator leaves on another node. Each takes as long as its quickest
    /// move in the plan, which has no time for the detection of a fault.
    fn add_way_back(&mut self, binding: &Binding, predicted: &Run) {
        let last = predicted.owners(Timestamp::NEVER);
        for (role, owner) in binding
            .first_owners()
            .into_iter()
            .filter(|_| binding.is_windows())
        {
            let name = binding.role_name(role);
            if let Some(times) = self
                .roles
                .get(&name)
                .filter(|_| last.get(&role) != Some(&owner))
            {
                self.rollback
                    .insert(name, times.iter().copied().reduce(f64::min));
            }
        }
    }

    fn add_warnings(&mut self, binding: &Binding, predicted: &Run) {
        let failed = predicted
            .steps
            .iter()
            .filter(|it| it.verdict == Verdict::Failed && binding.is_windows());
        self.has_failing_action |= failed.clone().any(|it| it.step == StepType::Do);
        let failures = failed
            .map(|it| {
                format!(
                    "{} fails in the simulator: {}",
                    it.place(),
                    it.detail.as_deref().unwrap_or_default()
                )
            })
            .take(5);
        self.warnings.extend(failures);
        let paused = binding
            .paused()
            .iter()
            .map(|it| binding.plan.names.of_node(it));
        self.warnings
            .extend(paused.map(|it| format!("{it} is paused, and stays so")));
        let expects = predicted.steps.iter().any(|it| it.step == StepType::Expect)
            || binding.lab.workloads.iter().any(|it| !it.verify.is_empty());
        self.warnings
            .extend((!expects).then(|| "the plan has no `expect`, so it cannot pass".to_owned()));
    }

    /// Returns the seconds of the longest predicted outage of a role.
    fn longest_s(&self) -> f64 {
        self.roles.values().flatten().copied().fold(0.0, f64::max)
    }

    /// Sets the default of the longest outage. It is no shorter than the plan's own limits.
    fn choose_limit(&mut self, binding: &Binding, predicted: &Run) {
        let clients = predicted.workloads.iter().map(|it| it.longest_outage_s);
        let longest =
            Duration::from_secs_f64((clients.fold(self.longest_s(), f64::max) * 2.0).ceil());
        let has_fault = predicted.steps.iter().any(|it| it.step == StepType::Fault);
        let moves = self
            .terms
            .allowed
            .iter()
            .map(|it| binding.longest_move(*it, has_fault));
        let mut limit = match binding.is_windows() {
            true => longest + OUTAGE_MARGIN,
            false => moves
                .max()
                .filter(|it| !it.is_zero())
                .unwrap_or(OUTAGE_MARGIN),
        };
        let mut steps = Vec::from_iter(&binding.lab.scenario);
        while let Some(step) = steps.pop() {
            steps.extend(step.kind.inner());
            let StepKind::Expect(expectations) = &step.kind else {
                continue;
            };
            for it in expectations {
                let own = match it.claim {
                    Claim::Workload { pause_max, .. } => {
                        self.terms.times_clients = true;
                        pause_max
                    }
                    Claim::Group(_) | Claim::Resource { .. } | Claim::Guest { .. } => {
                        it.timing.within
                    }
                    _ => None,
                };
                limit = limit.max(own.unwrap_or_default());
            }
        }
        (self.terms.outage_max, self.max_outage_s) = (limit, limit.as_secs_f64());
    }

    /// Replaces the default of the longest outage.
    ///
    /// # Errors
    /// A longer outage is predicted, so the test would fail.
    pub fn limit_outages(&mut self, limit: Duration) -> Result<(), String> {
        let longest = self.longest_s();
        if limit.as_secs_f64() <= longest {
            return Err(format!(
                "an outage of {longest:.1} s is predicted, which the longest outage of {} \
                 does not allow",
                lab_file::span_text(limit)
            ));
        }
        (self.terms.outage_max, self.max_outage_s) = (limit, limit.as_secs_f64());
        Ok(())
    }

    /// Sets how long a restarted role stays on its node, instead of one health check.
    pub fn stay_for(&mut self, time: Duration) {
        self.terms.stay = Some(time);
        self.add_times();
    }

    fn add_times(&mut self) {
        let stays = self
            .times
            .stays
            .iter()
            .map(|it| self.terms.stay.unwrap_or(*it));
        self.duration_s = stays
            .fold(self.times.steps, Duration::saturating_add)
            .as_secs_f64();
    }

    /// Adds the roles that the cluster itself says these jobs will interrupt.
    fn ask_cluster(
        &mut self,
        binding: &Binding,
        jobs: &[Placed],
        cluster: &mut Connection,
    ) -> Result<(), String> {
        let all = cluster.forecast(binding, &Vec::from_iter(jobs.iter().map(|(_, job)| job)))?;
        self.counts = (!binding.is_windows()).then(BTreeMap::new);
        for ((position, _), it) in jobs.iter().zip(all) {
            let place =
                position.map_or("the rollback".to_owned(), |it| format!("line {}", it.line));
            if let Some(role) = it.unknown.first() {
                return Err(format!(
                    "{place}: it would interrupt {role}, which the file lacks; add that role"
                ));
            }
            self.has_failing_action |= !it.stranded.is_empty();
            self.warnings
                .extend(it.stranded.iter().map(|it| format!("after {place}, {it}")));
            if !it.actions.is_empty() {
                self.transitions
                    .push(format!("{place}: {}", it.actions.join(", ")));
            }
            self.terms.allowed.extend(&it.roles);
            let names = it.roles.iter().map(|it| binding.role_name(*it));
            let Some(at) = position.map(|it| (it.line, it.column)) else {
                self.rollback.extend(names.map(|it| (it, None)));
                continue;
            };
            for name in names {
                *self.counts.get_or_insert_default().entry(name).or_default() += 1;
            }
            self.terms
                .stranding
                .extend((!it.stranded.is_empty()).then_some(at));
            self.terms.predicted.entry(at).or_default().extend(it.roles);
        }
        Ok(())
    }

    /// Returns the jobs of the plan in their order, and the translator at its end.
    fn translate<'b>(
        &mut self,
        binding: &'b Binding,
        predicted: &Run,
    ) -> Result<(Vec<Placed>, Translator<'b>), String> {
        let mut jobs = Vec::new();
        let mut steps = Vec::new();
        let mut refusals = Vec::new();
        let periods = predicted.periods();
        let mut translator = Translator::new(binding);
        let mut places = Places::default();
        let mut owners = binding.first_owners();
        flatten(&binding.lab.scenario, &mut steps);
        for (id, step) in steps.into_iter().enumerate() {
            let (position, is_timed) = match &step.kind {
                StepKind::Do(Action::Exec { nodes, command, .. }, _) => {
                    self.commands.push(format!("{nodes}: {command}"));
                    continue;
                }
                StepKind::Fault(it) => (it.position, it.heal_after.is_some()),
                _ => (step.position, false),
            };
            let place = places.next(position.line, position.column);
            owners.extend(
                periods
                    .get(&place)
                    .map(|it| predicted.owners(it.time.start))
                    .unwrap_or_default(),
            );
            let job = translator.job(id, step, owners.clone());
            match job.and_then(|it| binding.check_first_rights(&it).map(|()| it)) {
                Ok(job) => {
                    self.commands.extend(job.commands(binding));
                    self.losses
                        .extend((!job.is_graceful()).then_some((place, job.lost)));
                    self.terms.allowed.extend(&job.roles);
                    jobs.push((Some(position), job));
                }
                Err(why) => {
                    refusals.push(format!("line {}:{}: {why}", position.line, position.column))
                }
            }
            if is_timed {
                let repair = translator.heal(id);
                self.commands.extend(repair.commands(binding));
                jobs.push((Some(position), repair));
            }
        }
        refusals.dedup();
        if refusals.is_empty() {
            Ok((jobs, translator))
        } else {
            Err(refusals.join("\n"))
        }
    }

    /// Describes what a run uses of the thresholds. The cluster does not tell what was used before.
    pub(crate) fn thresholds_after(&self, binding: &Binding, run: &Run) -> Vec<String> {
        let mut failovers = BTreeMap::<_, u32>::new();
        let mut losses = BTreeMap::<_, u32>::new();
        let plan = &binding.plan;
        for (place, period) in run.periods() {
            let step = &run.steps[period.row];
            let is_failure = (step.step == StepType::Fault && self.losses.contains_key(&place))
                || fails_a_resource(step);
            // A role that fails on the target of its move comes back by a failover.
            let mut impacts = run.impacts(&period, binding);
            // A later move in the same period is a failback, which does not count.
            impacts.dedup_by_key(|(role, _)| *role);
            let counted = impacts.into_iter().filter(|(_, it)| {
                (is_failure && it.from != it.to)
                    || (step.verdict == Verdict::Failed && it.from == it.to)
            });
            counted.for_each(|(role, _)| *failovers.entry(role).or_default() += 1);
            self.losses
                .get(&place)
                .into_iter()
                .flat_map(|it| it.iter())
                .for_each(|it| *losses.entry(it).or_default() += 1);
        }
        let left = |limit: u32, used: u32| {
            format!(
                "{used} of {limit}, which leaves at most {}",
                limit.saturating_sub(used)
            )
        };
        let of_role = |(role, used): (GroupId, u32)| {
            let it = plan.model.groups.get(&role)?;
            let limit = it
                .failover_threshold
                .unwrap_or(plan.all().len().saturating_sub(1).max(1));
            Some(format!(
                "failovers of {} in {} (FailoverThreshold): up to {}",
                binding.role_name(role),
                lab_file::span_text(it.failover_period),
                left(limit, used)
            ))
        };
        let limit = plan.settings.resiliency.quarantine_threshold;
        let of_node = |(node, used)| {
            format!(
                "losses of {} in 1h until its quarantine: {}",
                plan.names.of_node(node),
                left(limit, used)
            )
        };
        let all = failovers
            .into_iter()
            .filter_map(of_role)
            .chain(losses.into_iter().filter(|_| limit > 0).map(of_node));
        all.filter(|_| binding.is_windows()).collect()
    }
}

/// Refuses a plan that leaves a role down in the simulator: at its end, or for good at a step that
/// fails.
fn check_roles(binding: &Binding, predicted: &Run) -> Result<(), String> {
    let running = predicted.before(
        predicted
            .steps
            .first()
            .map_or(Timestamp::NEVER, |it| time(it.at)),
    );
    let periods = predicted.periods();
    let failed = predicted
        .steps
        .iter()
        .filter(|it| it.verdict == Verdict::Failed);
    // A role that is only late is back before the next step.
    let next_step = |at: Timestamp| {
        periods
            .values()
            .map(|it| it.time.start)
            .filter(|it| *it >= at)
            .min()
            .unwrap_or(Timestamp::NEVER)
    };
    for (at, when) in failed
        .map(|it| (next_step(time(it.until)), format!("in {}", it.place())))
        .chain([(Timestamp::NEVER, "at its end".to_owned())])
    {
        let is_lost = |role: &GroupId| {
            binding.is_service(*role) && running.get(role).is_some_and(|it| it.is_up)
        };
        let down = Vec::from_iter(
            predicted
                .before(at)
                .into_iter()
                .filter(|(role, state)| !state.is_up && is_lost(role))
                .map(|(role, _)| binding.role_name(role)),
        );
        if !down.is_empty() {
            return Err(format!(
                "the plan is predicted to leave {} down {when}; add `do: online` if it stops \
                 that role, or else see why with `looksalive run` without a cluster",
                base::some_of(&down)
            ));
        }
    }
    Ok(())
}

fn fails_a_resource(step: &lab_report::report::Step) -> bool {
    matches!(step.done.first(), Some(SimpleStep::Do(action, _))
        if matches!(action.operation(), Some(Operation::FailResource { .. })))
}
