//! The interface between cases and a cluster under test: its operations and its observations.

mod backend;
mod calls;
mod simulator;

pub use backend::BackendSubject;
pub use simulator::{Shaped, Simulator};

use crate::case::Case;
use crate::observation::Observation;
use crate::report::{Row, TestedCluster};
use crate::shape::Shape;
use crate::timed::Timed;
use base::Generation;
use lab_backend::checkers::Checkers;

pub use lab_backend::checkers::Violation;
use lab_backend::trouble::{Excuse, Overrun};
pub use lab_environment::Check;
pub use lab_session::session::{Of, PlainReply};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::time::Duration;

/// A cluster under test: the simulator, a lab of processes or containers, or a real cluster.
///
/// Labs, faults and actions use the lab file's syntax, so a subject needs no second vocabulary.
/// Time is the subject's own: virtual in the simulator, and wall-clock time elsewhere.
pub trait Subject {
    /// Builds the lab that the lab file text `lab` describes, and starts it; returns before the
    /// cluster has quorum.
    ///
    /// # Errors
    /// A [`Refusal`] when the subject cannot have such a lab, or failed to build it.
    fn form(&mut self, lab: &str) -> Result<(), Refusal>;

    /// Forms a lab like [`Subject::form`], or uses an existing cluster, for a case that begins when
    /// the lab is up.
    ///
    /// # Errors
    /// As [`Subject::form`].
    fn adopt(&mut self, lab: &str) -> Result<(), Refusal> {
        self.form(lab)
    }

    /// Returns the shape (nodes, witness, networks and settings) of an existing cluster. A case's
    /// lab is fitted to that shape before [`Subject::adopt`]. Returns `None` if every lab is formed
    /// as written.
    fn shape(&self) -> Option<Shape> {
        None
    }

    /// Ends the case, and rolls back its changes to a cluster that persists.
    ///
    /// # Errors
    /// A [`Refusal`] when that failed, or when the case's observations cannot be trusted.
    fn finish(&mut self) -> Result<(), Refusal> {
        Ok(())
    }

    /// Describes anything that has not recovered after [`Subject::finish`], such as the witness.
    /// Such damage makes a passed case inconclusive, and leaves a failed one failed.
    fn damage(&mut self) -> Option<String> {
        None
    }

    /// Returns a reason why a failure would prove nothing about the cluster, such as a node that
    /// was still booting. Such a reason makes a failed case inconclusive, and leaves a passed one
    /// passed.
    fn caveat(&self) -> Option<String> {
        None
    }

    /// Returns the invariant violations in all labs formed on this subject, oldest first. One is
    /// enough to fail the case. This method is also called after [`Subject::finish`].
    fn violations(&self) -> Vec<Violation> {
        Vec::new()
    }

    /// Returns observations that are not violations but belong in the report, such as a resource
    /// that ran on two nodes while its lost owner still had time to stop.
    fn findings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the errors that the cluster has logged during the case, in its own words. They are
    /// reported if the case does not pass.
    fn logged_errors(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the names of the invariants that this subject does not check, for reports. By
    /// default it checks none.
    fn unchecked(&self) -> Vec<&'static str> {
        invariants()
    }

    /// Returns the minimum and maximum time from the last fault or command until the last wait's
    /// condition came true. Returns `None` unless the subject is observed by polls that take time.
    fn stopwatch(&self) -> Option<(Duration, Duration)> {
        None
    }

    /// Begins one fault, written as the value of `fault:`, for example
    /// `{ node: n1, do: power-off, for: 3m }`.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn fault(&mut self, fault: &str) -> Result<(), Refusal>;

    /// Begins several faults; by default one after the other.
    ///
    /// # Errors
    /// As [`Subject::fault`].
    fn faults(&mut self, faults: &[String]) -> Result<(), Refusal> {
        faults.iter().try_for_each(|fault| self.fault(fault))
    }

    /// Does one thing as an administrator would, written as a step with `do:`, for example
    /// `{ do: move, group: app, to: n2 }`.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot, or when the cluster refused the command.
    fn act(&mut self, action: &str) -> Result<(), Refusal>;

    /// Runs an action like [`Subject::act`], and returns the cluster's answer.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; a refusal by the cluster is an `Ok` answer.
    fn answer(&mut self, _action: &str) -> Result<PlainReply, Refusal> {
        Err(cannot("show what an administrator is answered"))
    }

    /// Reads a property by its documented name, through the named node or any.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; a refusal by the cluster is an `Ok` answer.
    fn property(
        &mut self,
        _through: Option<&str>,
        _of: &Of,
        _name: &str,
    ) -> Result<PlainReply, Refusal> {
        Err(cannot("read properties"))
    }

    /// Reads a property like [`Subject::property`], for computing a case's expectations.
    ///
    /// # Errors
    /// As [`Subject::property`].
    fn setting(&mut self, of: &Of, name: &str) -> Result<PlainReply, Refusal> {
        self.property(None, of, name)
    }

    /// Sends a Windows Server control code to an object; the output is returned in hexadecimal.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; a refusal by the cluster is an `Ok` answer.
    fn control(&mut self, _of: &Of, _code: u32, _input: &[u8]) -> Result<PlainReply, Refusal> {
        Err(cannot("send control codes"))
    }

    /// Lists the objects of a node's object manager, one `name: state` per line.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; a refusal by the cluster is an `Ok` answer.
    fn objects(&mut self, _through: &str) -> Result<PlainReply, Refusal> {
        Err(cannot("list objects"))
    }

    /// Runs a shell command on a node's machine, and returns its exit code if it ended in time.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no machines that commands run on.
    fn run_command(&mut self, _node: &str, _command: &str) -> Result<Option<i32>, Refusal> {
        Err(cannot("run a command on a node's machine"))
    }

    /// Returns a node's cluster database: keys with their values.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot, or when the node does not run.
    fn database(&mut self, _node: &str) -> Result<Database, Refusal> {
        Err(cannot("look into a node's cluster database"))
    }

    /// Returns the addresses that the domain's DNS server resolves a name to.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot ask it.
    fn resolve(&mut self, _name: &str) -> Result<Vec<String>, Refusal> {
        Err(cannot("ask the name server"))
    }

    /// Returns the domain account on which a service principal name is registered, if any.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot look into the domain.
    fn account_of(&mut self, _service: &str) -> Result<Option<String>, Refusal> {
        Err(cannot("look into the accounts of the domain"))
    }

    /// Returns the lines of a node's cluster log.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject keeps none.
    fn cluster_log(&mut self, _node: &str) -> Result<Vec<String>, Refusal> {
        Err(cannot("show a cluster log"))
    }

    /// Sets whether writes fail on the disk that holds a node's database replica.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn own_disk(&mut self, _node: &str, _fails: bool) -> Result<(), Refusal> {
        Err(cannot("break a node's own disk"))
    }

    /// Delays every later entry point call of the resource `group/resource`.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn slow(&mut self, _resource: &str, _by: Duration) -> Result<(), Refusal> {
        Err(cannot("slow a resource down"))
    }

    /// Makes every later Online of the resource `group/resource` fail with this Windows error code.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn refuse(&mut self, _resource: &str, _code: u32) -> Result<(), Refusal> {
        Err(cannot("have Online of a resource fail with a given error"))
    }

    /// Breaks one condition that the health checks of the resource `group/resource` test, on its
    /// current node, until it comes online again.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn lose(&mut self, _resource: &str, _what: Check) -> Result<(), Refusal> {
        Err(cannot("take away what one health check looks at"))
    }

    /// Sets the results of the health checks of the resource `group/resource`, on all nodes.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot script the two results separately.
    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal>;

    /// Returns the subject's time spent on all labs that were formed on it.
    fn elapsed(&mut self) -> Duration;

    /// Returns how late, in the subject's time, an event may be observed because of CPU time.
    fn lateness(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns how much longer to wait for a condition that was allowed the time `allowed` of
    /// [`Subject::elapsed`], because this computer has delayed the subject.
    ///
    /// # Errors
    /// No time is left; the error says what follows for the failure.
    fn overtime(&self, _allowed: Range<Duration>) -> Result<Duration, Overrun> {
        Err(Overrun::Hopeless)
    }

    /// Returns how this computer's trouble could explain a failure that has just ended the case.
    /// The failed check began at `since`, in the time of [`Subject::elapsed`].
    fn excuse(&self, _since: Duration, _overrun: Overrun) -> Option<Excuse> {
        None
    }

    /// Returns the current observation. Events accumulate from the forming of the lab.
    fn observe(&mut self) -> &Observation;

    /// Waits until the condition holds, and returns whether it did within the bound. The condition
    /// is evaluated at once, and then at every visible change (virtual time) or at least ten times
    /// a second (wall time).
    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool;

    /// Waits like [`Subject::wait`], but polls as often as possible, for a time that is asserted.
    fn wait_closely(
        &mut self,
        bound: Duration,
        until: &mut dyn FnMut(&Observation) -> bool,
    ) -> bool {
        self.wait(bound, until)
    }
}

/// The scripted results of a resource's two health checks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Health {
    /// Answer of the quick check.
    pub looks_alive: bool,
    /// Answer of the thorough check.
    pub is_alive: bool,
}

/// Keys of the cluster database with their values, as text.
pub type Database = BTreeMap<String, BTreeMap<String, String>>;

/// Returns the names of all invariants.
pub(crate) fn invariants() -> Vec<&'static str> {
    Checkers::standard().rules().map(|(name, _)| name).collect()
}

fn cannot(what: &str) -> Refusal {
    Refusal::NotApplicable(format!("this subject cannot {what}"))
}

/// The reason why a subject did not carry out a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refusal {
    /// It cannot do this at all; the case does not apply to it.
    NotApplicable(String),
    /// It should have been able to, and something went wrong; the case proves nothing.
    Broken(String),
    /// Earlier cases have spoilt this attempt, so the case is run again. The report lists the
    /// attempt as void.
    Void(String),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotApplicable(why) | Self::Broken(why) | Self::Void(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for Refusal {}

/// Makes a fresh subject for every case, on the thread that runs the case.
pub trait Factory: Send + Sync {
    /// Returns the name by which users choose this subject, for example `sim`.
    fn name(&self) -> &'static str;

    /// Returns the longest time that a case may take on this subject, or `None` for no limit. A
    /// case that takes longer in the simulator is not applicable.
    fn timeout(&self) -> Option<Duration> {
        None
    }

    /// Checks, before a case starts, that it can run on this subject.
    ///
    /// # Errors
    /// A [`Refusal`] that names a requirement of the case that is not met.
    fn admits(&self, _case: &Case, _generation: Generation) -> Result<(), Refusal> {
        Ok(())
    }

    /// Returns the times that the simulator predicts for a case on this subject.
    fn predicts(&self, case: &Case, generation: Generation) -> Vec<Timed> {
        crate::simulated_times(case, generation, &Simulator)
    }

    /// Returns the release of the one cluster that all cases run on in sequence, or `None` if each
    /// case gets its own cluster.
    fn shared(&self) -> Option<Generation> {
        None
    }

    /// Describes the shared cluster for reports, which then use the real names of its nodes.
    fn cluster(&self) -> Option<TestedCluster> {
        None
    }

    /// Receives the result of each case.
    fn ended(&self, _row: &Row) {}

    /// Returns the same factory at a lower clock speed, if there is one. A case that does not pass
    /// is rerun there, and reported as flaky if it then passes; its first verdict stands.
    fn slower(&self) -> Option<Box<dyn Factory>> {
        None
    }

    /// Returns the default number of cases that can run in parallel without disturbing each other.
    fn jobs(&self) -> usize {
        std::thread::available_parallelism().map_or(1, usize::from)
    }

    /// Creates a subject that has no lab yet.
    ///
    /// # Errors
    /// A [`Refusal`] when this machine lacks what the subject needs.
    fn make(&self) -> Result<Box<dyn Subject>, Refusal>;
}
