//! Violations of the `verify` rules of a workload.

use base::Timestamp;
use file::model::{Verify, Workload};

use crate::report::Broken;

/// Answers that should not have been.
#[derive(Clone, Debug)]
pub(super) struct Findings {
    verify: Verify,
    workload: String,
    /// The lab file asks for them.
    pub(super) is_wanted: bool,
    count: usize,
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

    /// A rule that did not hold, if it was to hold.
    pub(super) fn broken(&self) -> Option<Broken> {
        let (at, what) = self.first.as_ref().filter(|_| self.is_wanted)?;
        let more = match self.count {
            1 => String::new(),
            count => format!(", and {} more", count - 1),
        };
        Some(Broken {
            invariant: self.verify.label().to_owned(),
            clause: format!("`verify` of workload {}", self.workload),
            at_us: at.0 / 1_000,
            what: format!("{what}{more}"),
        })
    }
}
