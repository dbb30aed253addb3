//! Keeps the failover tests of two operators apart, by a file on each node.
//!
//! The file names its *holder*, and expires by the node's own clock unless polls renew it. The lock
//! of the ledger only keeps out the other runs of one account on one machine.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::time::Duration;

use remote_sessions::Answer;

use crate::cluster::Cluster;
use crate::environment::Request;
use crate::error::Error;

/// The time after its last renewal at which a lock expires.
pub const LOCK_TIME: Duration = Duration::from_secs(300);
/// The advice for an operator who is refused.
pub(crate) const REMEDY: &str = "wait until that test has ended; if it was killed, its operator \
    must run `looksalive gc`, and its lock expires after 5 minutes";
/// How long nodes have to answer a request for their lock.
const ANSWER_MAX: Duration = Duration::from_secs(20);

/// Returns the account and the machine that this program runs on, as the environment names them.
#[must_use]
pub fn operator() -> String {
    let variable = |names: &[&str]| names.iter().find_map(|it| std::env::var(it).ok());
    let domain = variable(&["USERDOMAIN"])
        .map(|it| format!("{it}\\"))
        .unwrap_or_default();
    let user = variable(&["USERNAME", "USER", "LOGNAME"])
        .unwrap_or_else(|| "an unnamed account".to_owned());
    let machine = variable(&["COMPUTERNAME", "HOSTNAME"])
        .or_else(|| std::fs::read_to_string("/etc/hostname").ok());
    let place = machine
        .map(|it| format!(" on {}", it.trim()))
        .unwrap_or_default();
    format!("{domain}{user}{place}")
}

/// Returns the name under which the runs with the ledger in this folder hold locks. It has only
/// characters that pass through any shell, code page and XML attribute.
fn holder(ledger: &Path) -> String {
    let operator = operator();
    let mut hasher = DefaultHasher::new();
    (&operator, ledger).hash(&mut hasher);
    let is_plain = |it: char| it.is_ascii_alphanumeric() || " .-_@".contains(it);
    let name = operator.replace('\\', "/");
    let name = name.replace(|it| !is_plain(it) && it != '/', "?");
    format!("{name} ({:08x})", hasher.finish() >> 32)
}

impl Cluster {
    /// Acts as the operator whose ledger is in this folder.
    pub(crate) fn hold_as(&mut self, ledger: &Path) {
        self.holder = holder(ledger);
    }

    /// Locks each node that answers, and returns why any other could not be locked.
    ///
    /// # Errors
    /// Another operator holds a lock. None of ours is left then.
    pub(crate) fn lock(&mut self) -> Result<Vec<String>, String> {
        let holder = self.holder.clone();
        self.is_locked = true;
        let mut problems = Vec::new();
        // If two operators ask at the same moment, one or both are refused.
        for (alias, answer) in self.ask_present(Request::Lock(&holder)) {
            match answer.and_then(Error::check) {
                Ok(other) if other.trim() != holder => {
                    self.unlock();
                    return Err(format!("{}; {REMEDY}", held_by(other.trim())));
                }
                Err(why) => {
                    problems.push(format!(
                        "{alias} is not locked against other operators: {why}"
                    ));
                }
                Ok(_) => {}
            }
        }
        Ok(problems)
    }

    /// Returns our name as a holder, while we have the locks.
    pub(crate) fn own_lock(&self) -> Option<&str> {
        self.is_locked.then_some(&self.holder)
    }

    /// Removes our locks. That of a node which does not answer expires by itself.
    pub(crate) fn unlock(&mut self) {
        if std::mem::take(&mut self.is_locked) {
            self.ask_present(Request::Unlock(&self.holder.clone()));
        }
    }

    /// Sends a request at once to all nodes that are not away, and returns their answers.
    fn ask_present(&mut self, request: Request<'_>) -> Vec<(String, Result<Answer, Error>)> {
        let nodes = Vec::from_iter(&self.aliases() - &self.away);
        self.ask_each(nodes, request, ANSWER_MAX)
    }
}

/// Describes the lock of another operator.
pub(crate) fn held_by(holder: &str) -> String {
    format!("{holder} is running a failover test on this cluster")
}
