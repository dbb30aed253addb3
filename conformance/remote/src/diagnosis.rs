//! Why a node cannot be used, and what to do about it.

use file::ClusterKind;

pub(crate) const SSH_FAILED: &str = "ssh failed";
pub(crate) const NO_SHELL: &str = "the login did not start the agent's shell";
pub(crate) const NO_INPUT: &str = "the shell started, but hangs reading its standard input";
pub(crate) const NO_AGENT: &str = "the shell started, but ended before the agent was loaded";
pub(crate) const RESTRICTED: &str = "PowerShell does not run in full language mode";
pub(crate) const NO_REPLY: &str = "the agent runs, but has not answered";

/// Part of a cause, with the advice for Windows and, where it differs, for Pacemaker. OpenSSH does
/// not translate its messages.
const ADVICE: &[(&str, &str, Option<&str>)] = &[
    (
        RESTRICTED,
        "AppLocker or App Control enforces that; exempt this account, or test a cluster without \
         the policy",
        None,
    ),
    (
        NO_INPUT,
        "update OpenSSH on the node, and report this with the transcript of `doctor --report DIR`",
        None,
    ),
    (
        NO_AGENT,
        "see whether endpoint protection has stopped PowerShell; otherwise report this with the \
         transcript of `doctor --report DIR`",
        Some("report this with the transcript of `doctor --report DIR`"),
    ),
    (
        NO_SHELL,
        "`ssh DESTINATION powershell -Command hostname` must work: check `subject`, the server's \
         DefaultShell and ForceCommand, and that nothing prompts at login",
        Some(
            "`ssh DESTINATION sh` must work: check `subject`, the login shell and ForceCommand, \
             and that nothing prompts at login",
        ),
    ),
    (
        NO_REPLY,
        "the node is overloaded or its cluster service hangs: try `Get-Cluster` there",
        Some("the node is overloaded or its cluster service hangs: try `crm_mon -1` there"),
    ),
    (
        "FailoverClusters cannot be loaded",
        "run `Install-WindowsFeature RSAT-Clustering-PowerShell` on the node",
        None,
    ),
    (
        "is not installed",
        "name a node of the cluster, which has the feature Failover-Clustering",
        Some("name a node of the cluster, and install Pacemaker's command line tools there"),
    ),
    (
        "(error 5)",
        "log on as a local administrator with full access to the cluster",
        None,
    ),
    ("is not root", "log on as root", None),
    (
        "belongs to the cluster",
        "correct `cluster` or `nodes` in the file",
        None,
    ),
    (
        "is not a member",
        "start its cluster service, and wait until the cluster has quorum",
        None,
    ),
    (
        "cannot start ssh",
        "install the OpenSSH client on this machine",
        None,
    ),
    (
        "Host key verification failed",
        "log on once with `ssh`, and check and accept the node's host key",
        None,
    ),
    (
        "Permission denied (",
        "let `ssh` log on by key; an administrator's key belongs in \
         C:\\ProgramData\\ssh\\administrators_authorized_keys, with access for Administrators and \
         SYSTEM only",
        Some("let `ssh` log on as root by key"),
    ),
    (
        "Could not resolve",
        "correct the node's destination in `nodes`",
        None,
    ),
    (
        SSH_FAILED,
        "check the destination, that the node is on, and that OpenSSH Server is installed, \
         started and allowed by the firewall",
        None,
    ),
];

/// What to do about a node that cannot be used for this reason.
pub(crate) fn advice(kind: ClusterKind, why: &str) -> &'static str {
    match ADVICE.iter().find(|(cause, ..)| why.contains(cause)) {
        Some((_, _, Some(pacemaker))) if kind == ClusterKind::Pacemaker => pacemaker,
        Some((_, advice, _)) => advice,
        None => "correct that, or report it with the transcript of `doctor --report DIR`",
    }
}
