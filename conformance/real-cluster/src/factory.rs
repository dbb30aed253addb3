//! The factory for a real cluster: locks it, runs the cases one by one, and rolls back all changes.
//!
//! A *subject* is the interface through which a conformance case drives the cluster under test. The
//! *subject file* is the user's description of a real cluster: its nodes, and the changes allowed
//! on it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use base::{Generation, Timestamp};
use conformance::{
    Case, Factory, Refusal, Row, Selection, Shaped, Subject, TestedCluster, Timed, Verdict,
    simulated_times,
};
use lab_file::{May, RealCluster};
use parking_lot::Mutex;
use remote_sessions::transcript;

use crate::broken;
use crate::environment::Clock;
use crate::rehearsal::Forecast;
use crate::subject::{OUT_OF_TIME, Real};
use crate::survey::{Paused, Survey};
use crate::undo::{CHANGES_STAND, Guarded};

/// Exclusive access to the cluster, held by a case or by the signal handler.
pub(crate) type Shared = Arc<Mutex<Guarded>>;

/// The clusters that this process may have changed.
static TAKEN: Mutex<Vec<Weak<Mutex<Guarded>>>> = Mutex::new(Vec::new());

/// Makes subjects of one real cluster.
#[derive(Debug)]
pub struct Remote {
    shared: Shared,
    clock: Clock,
    survey: Arc<Survey>,
    timeout: Duration,
    /// The time after which the run ends, provided that `has_problem` is set, which means that some
    /// case has not passed.
    deadline: Option<Timestamp>,
    has_problem: AtomicBool,
    /// The results of rehearsals, by case and release. A rehearsal runs a case in the simulator to
    /// forecast whether it applies and what it would do to the real cluster.
    rehearsed: Mutex<BTreeMap<(String, Generation), Result<Forecast, Refusal>>>,
}

impl Remote {
    /// Connects, and rolls back the changes of a killed run. Cases may take as long as `timeout`.
    ///
    /// # Errors
    /// The reasons why the cluster cannot be tested, one per line.
    pub fn open(
        file: &RealCluster,
        timeout: Duration,
        progress: fn(&str),
    ) -> Result<Self, Refusal> {
        let mut guarded = Guarded::open(file, progress).map_err(broken)?;
        guarded.check_ledgers().map_err(broken)?;
        // Moving the user's roles back interrupts them, which nobody expects of this run.
        if guarded
            .journal
            .owed()
            .map_err(broken)?
            .iter()
            .any(|it| it.needs() == May::DisturbRoles)
        {
            return Err(broken(CHANGES_STAND));
        }
        // If the subject file only allows reading, do not even roll back.
        if !file.may.is_empty() && !guarded.take_back().map_err(broken)?.commands.is_empty() {
            progress("took back what an earlier run had left on the cluster");
        }
        let survey = guarded.survey(Paused::Refused).map_err(broken)?;
        let survey = Arc::new(survey.timed(&mut guarded.cluster));
        Ok(Self {
            clock: guarded.cluster.clock.clone(),
            shared: share(guarded),
            survey,
            timeout,
            deadline: None,
            has_problem: AtomicBool::new(false),
            rehearsed: Mutex::default(),
        })
    }

    /// Returns the cluster as it was found.
    #[must_use]
    pub fn survey(&self) -> &Survey {
        &self.survey
    }

    /// Limits the time of a run in which a case does not pass; the cases that are left then are
    /// inconclusive. A slow cluster that passes is tested to the end.
    #[must_use]
    pub fn with_time_limit(self, limit: Duration) -> Self {
        let deadline = Some(self.clock.now() + limit);
        Self { deadline, ..self }
    }

    /// Returns the total forecast for the applicable cases of a selection, without their commands.
    #[must_use]
    pub fn forecast(&self, selection: &Selection) -> Forecast {
        let mut whole = Forecast::default();
        for (case, generation) in selection.runs() {
            whole.add(&self.rehearse(&case, generation).unwrap_or_default());
        }
        whole
    }

    fn rehearse(&self, case: &Case, generation: Generation) -> Result<Forecast, Refusal> {
        let rehearse = || self.survey.rehearse(case, generation, self.timeout);
        let mut rehearsed = self.rehearsed.lock();
        rehearsed
            .entry((case.id.clone(), generation))
            .or_insert_with(rehearse)
            .clone()
    }
}

impl Factory for Remote {
    fn name(&self) -> &'static str {
        self.survey.file.kind.label()
    }

    fn admits(&self, case: &Case, generation: Generation) -> Result<(), Refusal> {
        self.rehearse(case, generation)?;
        transcript::write("", "case", &case.id);
        Ok(())
    }

    /// Predicts the case's times only for Windows on one subnet per network, which is what the
    /// simulator models.
    fn predicts(&self, case: &Case, generation: Generation) -> Vec<Timed> {
        match self.survey.shape() {
            shape if shape.is_pacemaker() || shape.is_routed => Vec::new(),
            shape => simulated_times(case, generation, &Shaped(shape)),
        }
    }

    fn shared(&self) -> Option<Generation> {
        Some(self.survey.generation)
    }

    fn cluster(&self) -> Option<TestedCluster> {
        Some(self.survey.tested())
    }

    fn ended(&self, row: &Row) {
        self.has_problem
            .fetch_or(row.verdict > Verdict::Passed, Ordering::Relaxed);
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let deadline = self
            .deadline
            .filter(|_| self.has_problem.load(Ordering::Relaxed));
        if deadline.is_some_and(|it| self.clock.now() > it) {
            return Err(broken(OUT_OF_TIME));
        }
        if !self
            .shared
            .lock()
            .journal
            .owed()
            .map_err(broken)?
            .is_empty()
        {
            return Err(broken(CHANGES_STAND));
        }
        let shared = Arc::clone(&self.shared);
        let survey = Arc::clone(&self.survey);
        Ok(Box::new(Real::new(
            shared,
            self.clock.clone(),
            survey,
            deadline,
        )))
    }
}

/// Rolls back this process's changes to all clusters. The clusters stay locked afterwards, so the
/// process must exit.
pub fn take_all_back() {
    for shared in TAKEN.lock().iter().filter_map(Weak::upgrade) {
        let mut guarded = shared.lock();
        if !guarded.cluster.file.may.is_empty() {
            (guarded.progress)("taking back what was done to the cluster");
            if let Err(why) = guarded.take_back() {
                (guarded.progress)(&why);
            }
        }
        std::mem::forget(guarded);
    }
}

/// Registers a cluster for [`take_all_back`].
fn share(guarded: Guarded) -> Shared {
    let shared = Arc::new(Mutex::new(guarded));
    TAKEN.lock().push(Arc::downgrade(&shared));
    shared
}
