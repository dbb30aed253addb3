//! The failures of the user's programs, as resource hosts report them.
//!
//! A repeated failure is counted, and not listed again. A health check that fails while its program
//! is starting is listed only until a later result is known.

use base::Timestamp;
use lab_backend::ProgramFailure;
use lab_plan::Plan;
use rhs::outside::Failure;

use super::history::Instance;

/// The most distinct failures that are kept; beyond that the oldest is dropped.
const FAILURES_MAX: usize = 200;

/// The failures, oldest first.
#[derive(Debug, Default)]
pub(super) struct Failures(Vec<Reported>);

#[derive(Debug)]
struct Reported {
    of: Instance,
    at: Timestamp,
    count: usize,
    failure: Failure,
}

impl Failures {
    pub(super) fn add(&mut self, of: Instance, failure: Failure, at: Timestamp) {
        self.forget_start(of);
        let is_same = |it: &&mut Reported| it.of == of && it.failure.what == failure.what;
        let earlier = self.0.iter_mut().find(is_same);
        if let Some(earlier) = earlier.filter(|_| !failure.is_starting) {
            earlier.count += 1;
            return;
        }
        if self.0.len() == FAILURES_MAX {
            self.0.remove(0);
        }
        self.0.push(Reported {
            of,
            at,
            count: 1,
            failure,
        });
    }

    /// Drops the health checks that failed while a resource's program was still starting.
    pub(super) fn forget_start(&mut self, of: Instance) {
        self.0.retain(|it| it.of != of || !it.failure.is_starting);
    }

    pub(super) fn rows(&self, plan: &Plan) -> Vec<ProgramFailure> {
        let row = |reported: &Reported| ProgramFailure {
            resource: plan.names.of_resource(reported.of.resource),
            node: plan.names.of_node(reported.of.node),
            at: reported.at.into(),
            count: reported.count,
            what: ProgramFailure::lines_of(&reported.failure.what).join(" "),
            exit_code: reported.failure.exit_code,
            output: ProgramFailure::lines_of(&reported.failure.output),
        };
        self.0.iter().map(row).collect()
    }
}
