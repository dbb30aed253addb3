//! Translates requests into the commands of one cluster product, such as Windows or Pacemaker.

use conformance::Refusal;
use lab_file::{ClusterKind, RealCluster};
use remote_sessions::Agent;

use crate::look::{Look, Records, Setup};
use crate::operation::{NodeAction, RemoteOperation};
use crate::pacemaker::Pacemaker;
use crate::unfit;
use crate::windows::Windows;

/// What is done to a node's lock.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Locking {
    Take,
    Renew,
    Release,
}

/// What an operator can try for a service that is down. Each names a role, if it needs one.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Remedy<'a> {
    StartNode,
    /// Shows the states of all resources.
    List,
    Start(&'a str),
    /// Starts a role that has failed.
    Clear(&'a str),
    Restart(&'a str),
    /// Moves a role to the node with this name.
    Move(&'a str, &'a str),
}

pub(crate) trait Dialect: Sync {
    /// Returns the script that runs the commands on a node.
    fn agent(&self, file: &RealCluster) -> Agent;
    /// Returns the command that reads the cluster's configuration.
    fn ask_setup(&self) -> String;
    fn setup(&self, answer: &str) -> Result<Setup, String>;
    /// Returns the command that reads a node's status, and the events logged since the records
    /// `after`.
    fn ask_look(&self, after: Option<Records>) -> String;
    /// Returns the command that lists only the running programs, without using the cluster service.
    fn ask_programs(&self) -> &'static str;
    /// Returns the command that reads a status like [`Self::ask_look`], with all of the user's
    /// objects.
    fn ask_roles(&self, after: Records, with_storage: bool) -> String;
    /// Returns the command that acts on the node's lock for a holder.
    fn lock(&self, what: Locking, holder: &str) -> String;
    /// Returns the command that runs a line of the user's. If that fails, the error begins with
    /// `exit code N`.
    fn run_line(&self, line: &str) -> String;
    /// Returns a command for the operator to type on a node.
    fn remedy(&self, remedy: Remedy<'_>) -> String;
    /// Parses a status report; its groups are sorted by name.
    fn look(&self, answer: &str) -> Result<Look, String>;
    /// Returns the command for an operation, or `None` if this product has none.
    fn command(&self, operation: &RemoteOperation, file: &RealCluster) -> Option<String>;
}

pub(crate) fn of(file: &RealCluster) -> &'static dyn Dialect {
    match file.kind {
        ClusterKind::Windows => &Windows,
        ClusterKind::Pacemaker => &Pacemaker,
    }
}

/// Returns the command for an operation: either a power hook, which is the user's command that
/// switches a node's power from this machine, or a command to run on a node.
pub(crate) fn command(operation: &RemoteOperation, file: &RealCluster) -> Result<String, Refusal> {
    if let RemoteOperation::Manual(it) = operation {
        return Ok(it
            .on
            .as_ref()
            .map_or_else(|| it.text.clone(), |_| of(file).run_line(&it.text)));
    }
    let RemoteOperation::Node(node, turn @ (NodeAction::PowerOff | NodeAction::PowerOn)) =
        operation
    else {
        let lacks = || unfit("it needs a property, policy or order that only Windows has");
        return of(file).command(operation, file).ok_or_else(lacks);
    };
    let hooks = file.hooks.as_ref();
    let hooks = hooks.ok_or_else(|| unfit("it takes a node's power, which needs `hooks`"))?;
    let hook = match turn {
        NodeAction::PowerOff => &hooks.power_off,
        _ => &hooks.power_on,
    };
    // The hook's quoting of `{node}` is unknown, so allow only characters that need none.
    let is_plain = |c: char| c.is_alphanumeric() || "._-".contains(c);
    match node.alias.chars().all(is_plain) {
        true => Ok(hook.replace("{node}", &node.alias)),
        false => Err(unfit(
            "names of nodes in hooks have letters, digits and `._-` alone",
        )),
    }
}
