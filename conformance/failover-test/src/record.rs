//! The record of a failover test; these types also define its JSON.

mod circumstances;
mod compare;
mod page;
mod sentences;

use std::collections::BTreeMap;
use std::fmt;

use lab_report::report::{Step, Verdict, WorkloadSeen};
use lab_session::claims::Mismatch;
use real_cluster::Services;
use real_cluster::scenario::{Binding, Trace};
use serde::Serialize;

use crate::measure::{Period, Place, Run, time};

pub use circumstances::Circumstances;
pub(crate) use circumstances::Clock;
pub use compare::Times;

/// The version of the JSON format.
const VERSION: u32 = 1;
/// How many of the cluster's own errors a step that does not pass quotes.
const QUOTED_MAX: usize = 5;

/// What a step has done to a role. Times are seconds from the start of the step to a poll.
#[derive(Clone, Debug, Serialize)]
pub struct Impact {
    /// The role's name in the cluster.
    pub role: String,
    /// Its owner before.
    pub from: Option<String>,
    /// Its owner afterwards.
    pub to: Option<String>,
    /// When its state or owner first changed.
    pub noticed_s: Option<f64>,
    /// When it had its new owner.
    pub placed_s: Option<f64>,
    /// When it was online again; absent if it was not.
    pub online_s: Option<f64>,
    /// The time for which it was down.
    #[serde(skip)]
    pub(crate) downtime: base::Period,
    /// The simulator's `online_s`.
    pub predicted_s: Option<f64>,
}

/// A step with its measurements.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedStep {
    /// Its place, text and verdict.
    #[serde(flatten)]
    pub step: Step,
    /// When it began, in UTC by this machine's clock.
    pub time: String,
    /// What it does, in plain words.
    pub sentence: String,
    /// The roles that changed up to the next fault or action.
    pub roles: Vec<Impact>,
    /// The seconds for which each client had no answer.
    pub outages_s: BTreeMap<String, f64>,
    /// The same in the simulator.
    pub predicted_outages_s: BTreeMap<String, f64>,
    /// How many acknowledged writes it has lost.
    pub lost_writes: usize,
    /// The cluster's own words for a failure.
    pub reasons: Vec<String>,
}

/// The result of a failover test.
#[derive(Clone, Debug, Serialize)]
pub struct Record {
    /// The version of this format.
    pub failover_record: u32,
    /// Whether the services answered at the end, in one line.
    pub last_line: String,
    /// The same for programs.
    pub services: Services,
    /// The name of the plan.
    pub lab: String,
    /// The name of the cluster.
    pub cluster: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The reasons for the verdict that belong to no step.
    pub problems: Vec<String>,
    /// What has happened without changing the verdict.
    pub warnings: Vec<String>,
    /// What was broken before the test.
    pub broken: Vec<String>,
    /// The nodes.
    pub nodes: Vec<String>,
    /// The nodes on which each role was seen online.
    pub online_on: BTreeMap<String, Vec<String>>,
    /// The roles that have failed on a node or did not answer there, each with that node.
    pub failed_on: Vec<(String, String)>,
    /// The steps that were begun, and then the commands of the rollback.
    pub steps: Vec<RecordedStep>,
    /// What the clients have seen.
    pub workloads: Vec<WorkloadSeen>,
    /// What the test has used of FailoverThreshold and QuarantineThreshold.
    pub thresholds: Vec<String>,
    /// The comparison with an earlier record.
    pub slower: Vec<String>,
    /// Who has run the test, when, and on which terms.
    #[serde(flatten)]
    pub circumstances: Circumstances,
}

impl RecordedStep {
    fn measure(
        &mut self,
        binding: &Binding,
        (run, period): (&Run, &Period),
        predicted: Option<(&Run, &Period)>,
    ) {
        let mut expected = predicted
            .map(|(run, it)| run.impacts(it, binding))
            .unwrap_or_default();
        let impacts = run.impacts(period, binding).into_iter();
        self.roles = impacts
            .map(|(role, it)| Impact {
                predicted_s: expected
                    .extract_if(.., |(of, _)| *of == role)
                    .next()
                    .and_then(|(_, predicted)| predicted.online_s),
                ..it
            })
            .collect();
        self.outages_s = run.outages(period);
        self.predicted_outages_s = predicted
            .map(|(run, it)| run.outages(it))
            .unwrap_or_default();
        let lost = run
            .workloads
            .iter()
            .flat_map(|it| &it.writes)
            .flat_map(|it| &it.lost_writes);
        // The reads before each step bound the time of a loss.
        self.lost_writes = lost
            .filter(|it| {
                it.first_missed
                    .is_some_and(|at| period.time.start < time(at) && time(at) <= period.time.end)
            })
            .map(|it| it.count)
            .sum();
    }

    /// Returns a sentence for each role and client, and the reasons for the verdict.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let predicted = |it: Option<f64>| {
            // The simulator knows no time for a live migration.
            it.filter(|it| *it >= 0.05)
                .map(|it| format!(" (predicted {it:.1} s)"))
                .unwrap_or_default()
        };
        let of_role = |it: &Impact| {
            let phases = [
                ("noticed", it.noticed_s),
                ("placed", it.placed_s),
                ("online", it.online_s),
            ];
            let phases = Vec::from_iter(
                phases
                    .iter()
                    .filter_map(|(name, at)| Some(format!("{name} after {:.1} s", (*at)?))),
            );
            let [from, to] = [&it.from, &it.to].map(|it| it.as_deref().unwrap_or("no node"));
            let way = if from == to {
                format!("on {to}")
            } else {
                format!("{from} to {to}")
            };
            format!(
                "{}, {way}: {}{}",
                it.role,
                phases.join(", "),
                it.online_s
                    .map_or(", not online".to_owned(), |_| predicted(it.predicted_s))
            )
        };
        let of_client = |(name, it): (&String, &f64)| {
            let expected = self.predicted_outages_s.get(name).copied();
            (*it > 0.0 || (expected > Some(0.0) && !self.roles.is_empty())).then(|| {
                format!(
                    "client {name}: no answer for {it:.1} s{}",
                    predicted(expected)
                )
            })
        };
        let lost = (self.lost_writes > 0)
            .then(|| format!("acknowledged writes lost: {}", self.lost_writes));
        let reasons = self
            .step
            .detail
            .iter()
            .chain(&self.reasons)
            .chain(&self.step.warning)
            .cloned();
        reasons
            .chain(self.roles.iter().map(of_role))
            .chain(self.outages_s.iter().filter_map(of_client))
            .chain(lost)
            .collect()
    }
}

/// Adds the cluster's own errors to the step that has failed.
fn quote_errors(steps: &mut [RecordedStep], periods: &BTreeMap<Place, Period>, trace: &Trace) {
    // A failure that the supervisor has found belongs to the last fault or action before it.
    let is_before_failure =
        |it: &&Period| matches!(trace.alarm, Some((at, Mismatch::False(_))) if it.time.start < at);
    let latest = periods
        .values()
        .filter(is_before_failure)
        .map(|it| it.row)
        .max();
    let failed = steps
        .iter()
        .position(|it| it.step.verdict == Verdict::Failed);
    if let Some(row) = failed.or(latest) {
        let since = periods
            .values()
            .filter(|it| it.row <= row)
            .map(|it| it.time.start)
            .max()
            .unwrap_or_default();
        let RecordedStep { step, reasons, .. } = &mut steps[row];
        if let (Verdict::Passed, Some((_, why))) = (step.verdict, &trace.alarm) {
            step.detail = Some(format!("the test failed after this step: {why}"));
        }
        for (_, error) in trace.errors.iter().filter(|(at, _)| *at >= since) {
            if reasons.len() < QUOTED_MAX && !reasons.contains(error) {
                reasons.push(error.clone());
            }
        }
    }
}

fn online_on(binding: &Binding, measured: &Run) -> BTreeMap<String, Vec<String>> {
    let mut online_on = BTreeMap::<_, Vec<_>>::new();
    for it in measured
        .states
        .iter()
        .filter(|it| binding.is_service(it.role))
    {
        let nodes = online_on.entry(binding.role_name(it.role)).or_default();
        let node = it
            .owner
            .filter(|_| it.is_up)
            .map(|it| binding.plan.names.of_node(it));
        nodes.extend(node.filter(|it| !nodes.contains(it)));
    }
    online_on
}

impl Record {
    pub(crate) fn of(
        binding: &Binding,
        measured: &Run,
        predicted: Option<&Run>,
        trace: &Trace,
    ) -> Self {
        let sentences = sentences::of(binding, &measured.steps);
        let bare = |(it, sentence): (&Step, String)| RecordedStep {
            sentence,
            time: String::new(),
            step: it.clone(),
            roles: Vec::new(),
            outages_s: BTreeMap::new(),
            predicted_outages_s: BTreeMap::new(),
            lost_writes: 0,
            reasons: Vec::new(),
        };
        let (mut steps, periods, expected) = (
            Vec::from_iter(measured.steps.iter().zip(sentences).map(bare)),
            measured.periods(),
            predicted.map(Run::periods).unwrap_or_default(),
        );
        for (place, period) in &periods {
            steps[period.row].measure(
                binding,
                (measured, period),
                predicted.zip(expected.get(place)),
            );
        }
        quote_errors(&mut steps, &periods, trace);
        let lab = &binding.lab;
        Self {
            failover_record: VERSION,
            last_line: trace.services.to_string(),
            services: trace.services.clone(),
            lab: lab.name.clone(),
            cluster: lab.cluster.name.clone(),
            verdict: Verdict::Inconclusive,
            problems: Vec::new(),
            warnings: Vec::new(),
            broken: Vec::new(),
            nodes: lab.cluster.members.clone(),
            failed_on: Vec::new(),
            online_on: online_on(binding, measured),
            steps,
            workloads: measured.workloads.clone(),
            thresholds: Vec::new(),
            slower: Vec::new(),
            circumstances: Circumstances::default(),
        }
    }

    /// Hides the secrets in all texts that can quote the user's commands or their output.
    pub(crate) fn hide_secrets(&mut self, binding: &Binding) {
        let mut texts = Vec::from_iter(self.problems.iter_mut().chain(&mut self.warnings));
        for RecordedStep { step, reasons, .. } in &mut self.steps {
            step.text = lab_file::secrets::cut_at_arguments(&step.text);
            texts.push(&mut step.text);
            texts.extend(
                reasons
                    .iter_mut()
                    .chain(&mut step.detail)
                    .chain(&mut step.warning),
            );
        }
        for workload in &mut self.workloads {
            texts.push(&mut workload.target);
            if let Some(writes) = &mut workload.writes {
                texts.extend(&mut writes.inconclusive);
                texts.extend(writes.anomalies.iter_mut().map(|it| &mut it.what));
            }
        }
        for text in texts {
            *text = binding.hide_secrets(text);
        }
    }

    /// Returns the main result as a sentence.
    fn headline(&self) -> String {
        let open = self
            .steps
            .iter()
            .filter(|it| it.step.verdict.is_problem())
            .min_by_key(|it| it.step.verdict != Verdict::Failed);
        let open = open.map(|it| {
            format!(
                "{}: {}",
                it.step.place(),
                it.step.detail.as_deref().unwrap_or("it did not end")
            )
        });
        let all = Vec::from_iter(self.problems.iter().cloned().chain(open));
        let moved = self.online_on.values().filter(|it| it.len() > 1).count();
        let clients = match self
            .workloads
            .iter()
            .map(|it| it.longest_outage_s)
            .reduce(f64::max)
        {
            Some(longest) => format!("the longest outage of a client was {longest:.1} s"),
            None => "no client has tested their service".to_owned(),
        };
        if all.is_empty() && moved == 0 {
            format!("no role has changed its node; {clients}")
        } else if all.is_empty() {
            format!(
                "{moved} of {} roles came online on another node; {clients}",
                self.online_on.values().filter(|it| !it.is_empty()).count()
            )
        } else {
            all.join("; ")
        }
    }

    /// Returns the sections that follow the steps.
    fn sections(&self) -> [(&'static str, Vec<String>); 5] {
        let writes = self.workloads.iter().flat_map(|it| {
            it.write_lines()
                .into_iter()
                .map(|line| format!("{}: {line}", it.name))
        });
        [
            (
                "Not as before the test",
                self.circumstances.not_restored.clone(),
            ),
            ("Warnings", self.warnings.clone()),
            ("Writes", writes.collect()),
            ("Thresholds used up", self.thresholds.clone()),
            ("Slower than before", self.slower.clone()),
        ]
    }
}

pub(crate) fn section(f: &mut fmt::Formatter<'_>, title: &str, lines: &[String]) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(f, "\n{title}")?;
    }
    lines
        .iter()
        .try_for_each(|it| writeln!(f, "  {}", it.replace(char::is_control, " ")))
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.last_line)?;
        section(f, "Broken before the test", &self.broken)?;
        writeln!(f, "\nFailover test of {}", self.cluster)?;
        for it in &self.steps {
            let step = &it.step;
            writeln!(
                f,
                "  {:<15}{} {:<10}{:<7}{}",
                step.verdict.label(),
                it.time.split_once('T').map_or("", |(_, time)| time),
                step.place(),
                step.step.label(),
                step.text
            )?;
            it.lines()
                .iter()
                .try_for_each(|it| writeln!(f, "{:17}{}", "", it.replace(char::is_control, " ")))?;
        }
        self.sections()
            .iter()
            .try_for_each(|(title, lines)| section(f, title, lines))?;
        writeln!(
            f,
            "\n{}: {}\n{}",
            self.verdict.label(),
            self.headline().replace(char::is_control, " "),
            self.last_line
        )
    }
}
