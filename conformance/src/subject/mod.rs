//! What a case drives: a cluster of some kind, known only by what can be done to it and seen of it.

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
use play::checkers::Checkers;

pub use play::checkers::Violation;
pub use play::session::{Of, Told};
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;
pub use surroundings::Check;

/// A cluster under test: the simulator, a lab of processes or containers, or a real cluster.
///
/// Words come from the lab file, so a subject needs no second vocabulary. Time is the subject's
/// own: virtual in the simulator, the clock on the wall elsewhere.
pub trait Subject {
    /// Builds the lab of this text and starts it; returns before it is quorate.
    ///
    /// # Errors
    /// A [`Refusal`] when the subject cannot have such a lab, or failed to build it.
    fn form(&mut self, lab: &str) -> Result<(), Refusal>;

    /// As [`Subject::form`], for a case that begins when the lab is up: a cluster that is there
    /// already will do.
    ///
    /// # Errors
    /// As [`Subject::form`].
    fn adopt(&mut self, lab: &str) -> Result<(), Refusal> {
        self.form(lab)
    }

    /// The shape of a cluster that exists before the case, which labs are fitted to before they are
    /// adopted. Absent where every lab is formed as it is written.
    fn shape(&self) -> Option<Shape> {
        None
    }

    /// The case is over: takes back what it did to a cluster that stays.
    ///
    /// # Errors
    /// A [`Refusal`] when that failed, or when what the case saw cannot be trusted.
    fn finish(&mut self) -> Result<(), Refusal> {
        Ok(())
    }

    /// What has not recovered after [`Subject::finish`], such as the witness. It makes a passed
    /// case inconclusive, and leaves a failed one failed.
    fn damage(&mut self) -> Option<String> {
        None
    }

    /// Why a failure of the case would say nothing about the cluster, such as a node that was
    /// still booting. It makes a failed case inconclusive, and leaves a passed one passed.
    fn caveat(&self) -> Option<String> {
        None
    }

    /// The invariants that did not hold in any lab formed on this subject, oldest first. One is
    /// enough to fail the case. Also asked after [`Subject::finish`].
    fn violations(&self) -> Vec<Violation> {
        Vec::new()
    }

    /// What the subject has seen that is no violation and still belongs in the report, such as
    /// an overlap within the deadlines of a lost owner.
    fn findings(&self) -> Vec<String> {
        Vec::new()
    }

    /// Names of the invariants that this subject does not check, which reports list. By default
    /// it checks none.
    fn unchecked(&self) -> Vec<&'static str> {
        invariants()
    }

    /// The least and the most time that can lie between the last fault or order and the moment at
    /// which the last wait's condition came true; only where looking itself takes time.
    fn stopwatch(&self) -> Option<(Duration, Duration)> {
        None
    }

    /// Has no effect: every subject is held to the bounds of Windows.
    #[deprecated(note = "bounds have no allowance for the emulator")]
    fn hidden_wait(&self) -> Duration {
        Duration::ZERO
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

    /// As [`Subject::act`], and waits for what the cluster answers.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; what the cluster refuses is an answer.
    fn answer(&mut self, _action: &str) -> Result<Told, Refusal> {
        Err(cannot("show what an administrator is answered"))
    }

    /// Reads a property by its documented name, through the named node or any.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; what the cluster refuses is an answer.
    fn property(&mut self, _through: Option<&str>, _of: &Of, _name: &str) -> Result<Told, Refusal> {
        Err(cannot("read properties"))
    }

    /// As [`Subject::property`], for a value that a case computes its expectations from.
    ///
    /// # Errors
    /// As [`Subject::property`].
    fn setting(&mut self, of: &Of, name: &str) -> Result<Told, Refusal> {
        self.property(None, of, name)
    }

    /// Sends a control code of Windows Server to an object; bytes are answered in hexadecimal
    /// digits.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; what the cluster refuses is an answer.
    fn control(&mut self, _of: &Of, _code: u32, _input: &[u8]) -> Result<Told, Refusal> {
        Err(cannot("send control codes"))
    }

    /// Every object that a node's object manager has, a line each: name, colon, state.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot; what the cluster refuses is an answer.
    fn objects(&mut self, _through: &str) -> Result<Told, Refusal> {
        Err(cannot("list objects"))
    }

    /// Runs a command of the shell on a node's machine: its exit code, if it ended in time.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no machines that commands run on.
    fn run_command(&mut self, _node: &str, _command: &str) -> Result<Option<i32>, Refusal> {
        Err(cannot("run a command on a node's machine"))
    }

    /// What a node shows as its cluster database: keys with their values.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot, or when the node does not run.
    fn database(&mut self, _node: &str) -> Result<Database, Refusal> {
        Err(cannot("look into a node's cluster database"))
    }

    /// The addresses that the name server of the domain gives a client for a name.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot ask it.
    fn resolve(&mut self, _name: &str) -> Result<Vec<String>, Refusal> {
        Err(cannot("ask the name server"))
    }

    /// The account of the domain on which a service principal name is registered, if there is one.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot look into the domain.
    fn account_of(&mut self, _service: &str) -> Result<Option<String>, Refusal> {
        Err(cannot("look into the accounts of the domain"))
    }

    /// The cluster log of a node, line by line.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject keeps none.
    fn cluster_log(&mut self, _node: &str) -> Result<Vec<String>, Refusal> {
        Err(cannot("show a cluster log"))
    }

    /// From now on, or no longer, the disk on which a node keeps its own replica refuses to write.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn own_disk(&mut self, _node: &str, _fails: bool) -> Result<(), Refusal> {
        Err(cannot("break a node's own disk"))
    }

    /// From now on every entry point of a resource, as `group/resource`, takes so much longer.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn slow(&mut self, _resource: &str, _by: Duration) -> Result<(), Refusal> {
        Err(cannot("slow a resource down"))
    }

    /// From now on Online of a resource, as `group/resource`, fails with this error of Windows
    /// Server.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn refuse(&mut self, _resource: &str, _code: u32) -> Result<(), Refusal> {
        Err(cannot("have Online of a resource fail with a given error"))
    }

    /// What one health check of a resource, as `group/resource`, looks at is gone where it runs,
    /// until it comes online again.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject has no such fault.
    fn lose(&mut self, _resource: &str, _what: Check) -> Result<(), Refusal> {
        Err(cannot("take away what one health check looks at"))
    }

    /// From now on the resource answers its health checks like this, on whatever node it runs.
    /// `resource` is `group/resource`.
    ///
    /// # Errors
    /// A [`Refusal`] when this subject cannot script the answers apart.
    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal>;

    /// How much of its own time the subject has taken for all labs that were formed on it.
    fn elapsed(&mut self) -> Duration;

    /// How late, by its own time, whatever happens may be seen, because computing takes time.
    fn lateness(&self) -> Duration {
        Duration::ZERO
    }

    /// What can be seen now. Events accumulate from the forming of the lab.
    fn observe(&mut self) -> &Observation;

    /// Lets time pass until the condition holds, and says whether it did within the bound. The
    /// condition is looked at now, and then at every visible change (virtual time) or at least
    /// ten times a second (wall time).
    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool;

    /// As [`Subject::wait`], for a time that is checked: polls as often as it can.
    fn wait_closely(
        &mut self,
        bound: Duration,
        until: &mut dyn FnMut(&Observation) -> bool,
    ) -> bool {
        self.wait(bound, until)
    }
}

/// How a resource answers the two health checks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Health {
    /// Answer of the quick check.
    pub looks_alive: bool,
    /// Answer of the thorough check.
    pub is_alive: bool,
}

/// Keys of the cluster database with their values, as text.
pub type Database = BTreeMap<String, BTreeMap<String, String>>;

/// Names of all invariants.
pub(crate) fn invariants() -> Vec<&'static str> {
    Checkers::standard().rules().map(|(name, _)| name).collect()
}

fn cannot(what: &str) -> Refusal {
    Refusal::NotApplicable(format!("this subject cannot {what}"))
}

/// Why a subject did not do what it was asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refusal {
    /// It cannot do this at all; the case does not apply to it.
    NotApplicable(String),
    /// It should have been able to, and something went wrong; the case proves nothing.
    Broken(String),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotApplicable(why) | Self::Broken(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for Refusal {}

/// The name that [`BackendSubject`] was released under.
#[deprecated(note = "use `BackendSubject`")]
pub type Staged<W> = BackendSubject<W>;

/// Makes a fresh subject for every case, on the thread that runs the case.
pub trait Factory: Send + Sync {
    /// The word under which people choose this subject, for example `sim`.
    fn name(&self) -> &'static str;

    /// The longest time that a case may take on this subject; absent where time costs nothing. What
    /// takes longer in the simulator does not apply.
    #[expect(deprecated, reason = "factories may implement the released name")]
    fn timeout(&self) -> Option<Duration> {
        self.patience()
    }

    /// The name that [`Self::timeout`] was released under.
    #[deprecated(note = "use `timeout`")]
    fn patience(&self) -> Option<Duration> {
        None
    }

    /// Whether a case is to be begun at all.
    ///
    /// # Errors
    /// A [`Refusal`] with what it would need on its way.
    fn admits(&self, _case: &Case, _generation: Generation) -> Result<(), Refusal> {
        Ok(())
    }

    /// The times that the simulator predicts for a case on this subject.
    fn predicts(&self, case: &Case, generation: Generation) -> Vec<Timed> {
        crate::simulated_times(case, generation, &Simulator)
    }

    /// Whether a case that was inconclusive for this reason gets another try, because the
    /// attempt says nothing about the cluster. The report names the void attempts.
    fn tries_again(&self, _why: &str) -> bool {
        false
    }

    /// The release of the one cluster that all cases run on, one after the other; absent where
    /// each gets its own.
    fn shared(&self) -> Option<Generation> {
        None
    }

    /// Describes that cluster for reports, which then use the real names of its nodes.
    fn cluster(&self) -> Option<TestedCluster> {
        None
    }

    /// Is called with the result of each case.
    fn ended(&self, _row: &Row) {}

    /// The same subject with more time for computing; absent where that cannot be. A case that
    /// does not pass is run there again, and reported as flaky if it then does; its first verdict
    /// stands.
    fn slower(&self) -> Option<Box<dyn Factory>> {
        None
    }

    /// How many cases may run at a time where nobody says how many: none disturbs another.
    fn jobs(&self) -> usize {
        std::thread::available_parallelism().map_or(1, usize::from)
    }

    /// A subject with nothing formed yet.
    ///
    /// # Errors
    /// A [`Refusal`] when this machine lacks what the subject needs.
    fn make(&self) -> Result<Box<dyn Subject>, Refusal>;
}
