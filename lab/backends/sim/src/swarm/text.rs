//! Formats the plan of a run with random faults as a numbered list, or as a lab file.

use std::fmt::{self, Write};
use std::time::Duration;

use lab_file::edit::{Document, quote, without_scenario};
use lab_file::model::{Lab, Start, StepKind};
use lab_report::down::Object;
use lab_report::report::FailureKind;

use super::{Act, ActKind, Failure, SwarmPlan, phases};
use crate::world::Options;

/// How long a saved lab runs on after the time of a failure.
const AFTER_FAILURE: Duration = Duration::from_secs(1);

impl fmt::Display for SwarmPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.heading())?;
        let mut acts: Vec<_> = (1..).zip(&self.acts).collect();
        acts.sort_by_key(|(_, (at, _))| *at);
        acts.into_iter().try_for_each(|(number, (at, act))| {
            writeln!(f, "{number:>4} {:>10.3} s  {}", at.as_secs_f64(), act.text)
        })
    }
}

impl SwarmPlan {
    /// Reads the scenario of a lab as a plan. Returns `None` if it has other steps than single
    /// faults, actions and `run`.
    #[must_use]
    pub fn of_scenario(lab: &Lab, seed: u64) -> Option<Self> {
        let (mut length, mut acts) = (Duration::ZERO, Vec::new());
        for step in &lab.scenario {
            let kind = match &step.kind {
                StepKind::Run(time) => {
                    length += *time;
                    continue;
                }
                StepKind::Fault(fault) => ActKind::Fault(fault.clone()),
                StepKind::Do(action, _) => ActKind::Action(action.clone()),
                _ => return None,
            };
            let text = step.text.clone();
            acts.push((length, Act { text, kind }));
        }
        Some(Self {
            seed,
            lab: lab.clone(),
            options: Self::options(seed),
            length,
            acts,
        })
    }

    /// Plays the plan, and writes all that was done as a lab file, the recovery included.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn to_lab_file(&self) -> Result<String, String> {
        let record = phases::record(self).map_err(|why| why.to_string())?;
        let mut text = format!("# Swarm {}\n", self.heading());
        if let Some(failure) = &record.failure {
            let what = failure.what.replace(char::is_control, " ");
            let _ = writeln!(text, "# Failed: {what}");
            if failure.kind != FailureKind::Assertion
                && let Ok(own) = self.own_checks()
                && own.failure.as_ref() == Some(failure)
            {
                return Ok(text + &own.lab_file);
            }
        }
        text += &self.lab_without_scenario()?;
        text += "scenario:\n";
        text += &tried_steps(&record.acts);
        let now = record.acts.last().map_or(Duration::ZERO, |it| it.0);
        text += &run_step((record.end + AFTER_FAILURE).saturating_sub(now));
        let is_unrecovered = |it: &Failure| it.kind == FailureKind::Liveness;
        if let Some(step) = record.left_down.and_then(|it| self.return_step(it)) {
            text += &step;
        } else if record.failure.as_ref().is_none_or(is_unrecovered) {
            text += &self.recovery_steps();
        }
        Ok(text)
    }

    fn heading(&self) -> String {
        let (cluster, options) = (&self.lab.cluster, self.options);
        let ties = match options.shuffle_ties {
            true => "ties drawn",
            false => "ties in order",
        };
        let clocks = match options.drift_ppm_max {
            0 => "exact clocks".to_owned(),
            drift => format!("clocks up to {drift} ppm off"),
        };
        format!(
            "seed {}: {} nodes of {}, {} networks, {}, {} groups, {ties}, {clocks}",
            self.seed,
            cluster.members.len(),
            cluster.generation.label(),
            self.lab.networks.len(),
            cluster.quorum.model.label(),
            cluster.groups.len(),
        )
    }

    /// Returns the text of the lab file with the seed's options, but without its scenario and
    /// without its workloads, which a plan does not run.
    fn lab_without_scenario(&self) -> Result<String, String> {
        let mut document = self.with_options()?;
        document.remove(&["workload"]);
        document.remove(&["+workload"]);
        // The times of a plan count from the start of the machines.
        if self.lab.start == Start::Settled {
            document.set(&["start"], "cold")?;
        }
        without_scenario(&document.text())
    }

    /// Returns the lab file with the seed's options.
    pub(super) fn with_options(&self) -> Result<Document, String> {
        let Options {
            seed,
            shuffle_ties,
            drift_ppm_max,
            ..
        } = self.options.for_lab(&self.lab);
        let drift = (drift_ppm_max > 0).then(|| format!(", drift: {drift_ppm_max}ppm"));
        let sim = format!("shuffle-ties: {shuffle_ties}{}", drift.unwrap_or_default());
        let mut document = Document::as_written(&self.lab.text)?;
        document.set(
            &["backend"],
            &format!("{{ seed: {seed}, sim: {{ {sim} }} }}"),
        )?;
        Ok(document)
    }

    /// Returns the expectation that an object is back; `None` if the lab file does not name it.
    fn return_step(&self, object: Object) -> Option<String> {
        let plan = lab_plan::Plan::new(&self.lab).ok()?;
        let state = match object {
            Object::Node(_) => "up",
            Object::Role(it) => plan.model.groups.get(&it).map(|_| "online")?,
            Object::Resource(it) => plan.model.resources.get(&it).map(|_| "online")?,
        };
        let (kind, name) = object.named(&plan.names);
        Some(format!(
            "  - expect: {{ {kind}: {}, is: {state} }}\n",
            quote(&name)
        ))
    }

    /// Returns the expectations that check that the cluster has recovered.
    fn recovery_steps(&self) -> String {
        let roles = self.lab.cluster.groups.iter();
        let roles = roles.filter(|it| !it.resources.is_empty());
        let claims = roles.map(|it| format!("role: {}, is: online", quote(&it.name)));
        let members = Vec::from_iter(self.lab.cluster.members.iter().map(|it| quote(it)));
        let nodes = format!("node: [{}], is: up", members.join(", "));
        let claims = ["cluster: quorate".to_owned(), nodes]
            .into_iter()
            .chain(claims);
        claims.fold("  - expect:\n".to_owned(), |text, claim| {
            format!("{text}      - {{ {claim} }}\n")
        })
    }
}

/// Returns the steps that attempt these acts, each at its time.
pub(super) fn tried_steps(acts: &[(Duration, Act)]) -> String {
    let (mut text, mut now) = (String::new(), Duration::ZERO);
    for (at, act) in acts {
        text += &run_step(at.saturating_sub(now));
        let _ = writeln!(text, "  - {{ try: true, {} }}", act.text);
        now = *at;
    }
    text
}

/// Returns the step that lets some time pass, to the microsecond.
pub(super) fn run_step(time: Duration) -> String {
    let (millis, micros) = (time.as_millis(), time.subsec_micros() % 1_000);
    match (millis, micros) {
        (0, 0) => String::new(),
        (_, 0) => format!("  - run: {}\n", lab_file::span_text(time)),
        _ => format!("  - run: {millis}.{micros:03}ms\n"),
    }
}
