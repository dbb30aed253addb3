//! Diagnoses why a node cannot be used, and suggests a remedy.

use std::time::Duration;

use lab_file::{ClusterKind, Transport};

/// Returns the time that all nodes together have for their first answer: the seconds in
/// `LOOKSALIVE_CONNECT_TIMEOUT`, from 1 to 3600, or else 25 s.
#[must_use]
pub fn connect_timeout() -> Duration {
    let seconds = std::env::var("LOOKSALIVE_CONNECT_TIMEOUT").ok();
    let seconds = seconds.and_then(|it| it.trim().trim_end_matches('s').parse::<u64>().ok());
    Duration::from_secs(seconds.unwrap_or(25).clamp(1, 3_600))
}

pub(crate) const SSH_FAILED: &str = "ssh failed";
pub(crate) const REMOTING_FAILED: &str = "remoting failed";
pub(crate) const NO_SHELL: &str = "the login did not start the agent's shell";
pub(crate) const NO_INPUT: &str = "the shell started, but hangs reading its standard input";
pub(crate) const NO_AGENT: &str = "the shell started, but ended before the agent was loaded";
pub(crate) const RESTRICTED: &str = "PowerShell does not run in full language mode";
pub(crate) const NO_REPLY: &str = "the agent runs, but has not answered";

/// A requirement for testing a cluster, and whether it is met.
#[derive(Debug, Clone)]
pub struct Requirement {
    /// The requirement.
    pub needs: String,
    /// The reason why it is not met, if it is not.
    pub missing: Option<String>,
    /// The advice for meeting it.
    pub remedy: &'static str,
}

impl Requirement {
    /// Returns a requirement, which is met unless `missing` gives a cause.
    pub fn new(needs: impl Into<String>, missing: Option<String>, remedy: &'static str) -> Self {
        Self {
            needs: needs.into(),
            missing,
            remedy,
        }
    }

    /// Returns one line with the unmet requirement, its cause and its remedy; `None` if it is met.
    #[must_use]
    pub fn complaint(&self) -> Option<String> {
        let why = self.missing.as_ref()?;
        Some(format!("needs {}: {why}; {}", self.needs, self.remedy))
    }
}

/// Substrings of error messages, each with the advice for Windows and, where it differs, for
/// Pacemaker. OpenSSH does not translate its messages.
const ADVICE: &[(&str, &str, Option<&str>)] = &[
    (
        RESTRICTED,
        "AppLocker or App Control enforces that, on the node or on this machine; exempt this \
         account, or use machines without the policy",
        None,
    ),
    (
        NO_INPUT,
        "if the node is busy, allow more seconds with LOOKSALIVE_CONNECT_TIMEOUT; otherwise update \
         OpenSSH there, and report this with the zip of `doctor --report DIR`",
        None,
    ),
    (
        NO_AGENT,
        "see whether endpoint protection has stopped PowerShell; otherwise report this with the \
         zip of `doctor --report DIR`",
        Some("report this with the zip of `doctor --report DIR`"),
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
        "the node is overloaded or its cluster service hangs: try `Get-Cluster` there, or allow \
         more seconds with LOOKSALIVE_CONNECT_TIMEOUT",
        Some("the node is overloaded or its cluster service hangs: try `crm_mon -1` there"),
    ),
    (
        "under the execution policy",
        "it blocks the script files of Windows' own modules; set it to RemoteSigned on the node, \
         the default of servers (`Get-ExecutionPolicy -List` shows who sets it)",
        None,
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

/// Substrings of error messages, with the advice for PowerShell remoting. They are tried before
/// [`ADVICE`].
///
/// The single words are error ids of PowerShell, which are not translated. The fixes are those of
/// Microsoft's about_Remote_Troubleshooting and about_Remote_Requirements.
const REMOTING: &[(&[&str], &str)] = &[
    (
        &["cannot start powershell.exe"],
        "remoting needs Windows PowerShell on this machine: run looksalive on Windows or in WSL, \
         or use a subject file with SSH",
    ),
    (
        &["is not a node"],
        "name a cluster with --cluster NAME, or run looksalive on one of its nodes",
    ),
    (
        &["ScriptsNotAllowed"],
        "the node's default endpoint allows no scripts; restore it with `Enable-PSRemoting`, or \
         use a subject file with SSH",
    ),
    (
        &["CannotUseIPAddress"],
        "name nodes by their computer names: Kerberos does not work with an address",
    ),
    (
        &[
            "ServerNotTrusted",
            "WorkgroupCannotUseKerberos",
            "ExplicitCredentialsRequired",
        ],
        "run looksalive on a machine of the cluster's domain; in a workgroup, add the nodes to \
         WSMan:\\localhost\\Client\\TrustedHosts and use an account that exists on all of them",
    ),
    (
        &["AccessDenied", "LogonFailure", "(error 5)"],
        "use an account that is an administrator of every node, in a console that was started \
         with Run as administrator. A remote session cannot pass its log-on on, so start \
         looksalive at the console or by Remote Desktop",
    ),
    (
        &["ComputerNotFound", "NetworkPathNotFound"],
        "check the name with `Resolve-DnsName`; if it is the cluster's own name, give that of a \
         node, or install RSAT-Clustering-PowerShell here",
    ),
    (
        &["AuthenticationFailed", "TargetUnknown"],
        "Kerberos has refused: check both clocks and the node's SPN; if it is the cluster's own \
         name, give that of a node. A remote session cannot pass its log-on on, so start \
         looksalive at the console or by Remote Desktop",
    ),
    (
        &[
            "InvalidResourceUri",
            "RemoteSessionDisallowed",
            "RemoteConnectionDisallowed",
        ],
        "remoting is switched off or its endpoint is missing: run `Enable-PSRemoting` on the \
         node, and check the policy Allow Remote Shell Access",
    ),
    (
        &[REMOTING_FAILED, NO_INPUT],
        "`Test-WSMan NODE` must work: check that the node is on, that `Enable-PSRemoting` was run \
         there, and that firewalls pass TCP port 5985",
    ),
    (
        &[NO_SHELL],
        "`powershell.exe -NoProfile -Command hostname` must work on this machine; see whether \
         endpoint protection has stopped it",
    ),
];

/// Returns the advice for a node that cannot be used for the reason `why`.
#[must_use]
pub fn advice(kind: ClusterKind, transport: Transport, why: &str) -> &'static str {
    let mut remoting = REMOTING.iter().filter(|_| transport == Transport::Remoting);
    let remoting = remoting.find(|(causes, _)| causes.iter().any(|it| why.contains(it)));
    let common = ADVICE.iter().find(|(cause, ..)| why.contains(cause));
    let common = common.map(|&(_, usual, pacemaker)| match kind {
        ClusterKind::Windows => usual,
        ClusterKind::Pacemaker => pacemaker.unwrap_or(usual),
    });
    let advice = remoting.map(|(_, advice)| *advice).or(common);
    advice.unwrap_or("correct that, or report it with the zip of `doctor --report DIR`")
}
