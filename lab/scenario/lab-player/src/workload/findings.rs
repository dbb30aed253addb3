//! Violations of the `verify` rules of a workload.

use base::Timestamp;
use lab_backend::millis::Millis;
use lab_file::model::{Verify, Workload};
use lab_report::report::Broken;
use lab_report::report::writes::{AnomalySeen, Writes};

/// Returns the rules that a workload's numbered writes break. `end` is the end of the run.
pub(super) fn of_writes(writes: &Writes, workload: &Workload, end: Timestamp) -> Vec<Broken> {
    let time = |at: Millis| Timestamp::ZERO + at.duration();
    let mut lost = Findings::new(Verify::NoLostAck, workload);
    if let Some(loss) = writes.loss() {
        let missed = writes.lost_writes.iter().filter_map(|it| it.first_missed);
        lost.add(missed.map(time).min().unwrap_or(end), loss);
    }
    let anomaly = |it: &AnomalySeen| broken(it.rule, &workload.name, time(it.at), it.what.clone());
    let anomalies = writes.anomalies.iter().filter(|it| it.fails).map(anomaly);
    lost.broken().into_iter().chain(anomalies).collect()
}

fn broken(rule: &str, workload: &str, at: Timestamp, what: String) -> Broken {
    Broken {
        invariant: rule.to_owned(),
        clause: format!("`verify` of workload {workload}"),
        at_us: at.0 / 1_000,
        what,
    }
}

/// The violations of one `verify` rule.
#[derive(Clone, Debug)]
pub(super) struct Findings {
    verify: Verify,
    workload: String,
    /// Whether the lab file lists the rule.
    pub(super) is_wanted: bool,
    pub(super) count: usize,
    first: Option<(Timestamp, String)>,
}

impl Findings {
    pub(super) fn new(verify: Verify, workload: &Workload) -> Self {
        Self {
            verify,
            workload: workload.name.clone(),
            is_wanted: workload.verify.contains(&verify),
            count: 0,
            first: None,
        }
    }

    pub(super) fn add(&mut self, at: Timestamp, what: String) {
        self.count += 1;
        self.first.get_or_insert((at, what));
    }

    /// Returns the violation for the report, if there is one and the lab file lists the rule.
    pub(super) fn broken(&self) -> Option<Broken> {
        let (at, what) = self.first.as_ref().filter(|_| self.is_wanted)?;
        let more = match self.count {
            1 => String::new(),
            count => format!(", and {} more", count - 1),
        };
        Some(broken(
            self.verify.label(),
            &self.workload,
            *at,
            format!("{what}{more}"),
        ))
    }
}
