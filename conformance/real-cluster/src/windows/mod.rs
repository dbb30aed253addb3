//! The dialect for Windows: the cmdlets of the module FailoverClusters, run by `agent.ps1`.

use lab_file::RealCluster;
use remote_sessions::Agent;
use remote_sessions::powershell::text;

use crate::dialect::{Dialect, Locking, Remedy};
use crate::lock::LOCK_TIME;
use crate::look::{Look, Records, Setup};
use crate::operation::{
    FaultProbe, Member, NodeAction, Object, Own, Property, RecorderFiles, RemoteOperation,
};
use crate::roles::{Role, RoleCommand, RoleKind};
use crate::spare::SpareCommand;
use crate::survey::is_harmless;

/// Expands to the agent's script, which defines the commands that requests use.
macro_rules! agent {
    ($settings:literal) => {
        concat!(
            $settings,
            "$RecorderScript = @'\n",
            include_str!("recorder.js"),
            "'@\n",
            include_str!("recorder.ps1"),
            include_str!("faults.ps1"),
            include_str!("lock.ps1"),
            include_str!("roles.ps1"),
            include_str!("spare.ps1"),
            include_str!("agent.ps1")
        )
    };
}
/// The default command line of a Generic Application: it only sleeps, and contains the name of its
/// resource.
const PROGRAM: &str = "powershell.exe -NoProfile -Command \"Start-Sleep 86400 # {resource}\"";

pub(crate) struct Windows;

impl Dialect for Windows {
    fn agent(&self, file: &RealCluster) -> Agent {
        Agent::PowerShell(match is_harmless(file) {
            true => agent!("$WithFaults = $false\n"),
            false => agent!("$WithFaults = $true\n"),
        })
    }

    fn ask_setup(&self) -> String {
        format!("Get-Setup {}", LOCK_TIME.as_secs())
    }

    fn lock(&self, what: Locking, holder: &str) -> String {
        let holder = text(holder);
        match what {
            Locking::Take => format!("Lock-Node {holder} {}", LOCK_TIME.as_secs()),
            Locking::Renew => format!("Update-Lock {holder}"),
            Locking::Release => format!("Unlock-Node {holder}"),
        }
    }

    fn setup(&self, answer: &str) -> Result<Setup, String> {
        let mut setup: Setup = serde_json::from_str(answer).map_err(|why| why.to_string())?;
        // Windows PowerShell writes a missing result as `{}`, so the agent sends empty texts.
        for problem in [&mut setup.no_firewall, &mut setup.no_logon] {
            problem.take_if(|it| it.is_empty());
        }
        Ok(setup)
    }

    fn ask_look(&self, after: Option<Records>) -> String {
        let after = after.map(|[system, operational]| format!("{system}, {operational}"));
        format!("Get-Look @({})", after.unwrap_or_default())
    }

    fn ask_roles(&self, [system, operational]: Records, with_storage: bool) -> String {
        let storage = if with_storage { " -WithStorage" } else { "" };
        format!("Get-Look @({system}, {operational}) -WithRoles{storage}")
    }

    fn run_line(&self, line: &str) -> String {
        format!("Invoke-Line {}", text(line))
    }

    fn remedy(&self, remedy: Remedy<'_>) -> String {
        match remedy {
            Remedy::StartNode => "Start-ClusterNode".to_owned(),
            Remedy::List => "Get-ClusterResource".to_owned(),
            Remedy::Start(role) | Remedy::Clear(role) => {
                format!("Start-ClusterGroup {}", text(role))
            }
            Remedy::Move(role, node) => {
                format!("Move-ClusterGroup {} -Node {}", text(role), text(node))
            }
            Remedy::Restart(role) => {
                format!("Stop-ClusterGroup {} | Start-ClusterGroup", text(role))
            }
        }
    }

    fn ask_programs(&self) -> &'static str {
        "ConvertTo-Json -Compress -Depth 5 @{ programs = @(Get-Programs) }"
    }

    fn look(&self, answer: &str) -> Result<Look, String> {
        let mut look: Look = serde_json::from_str(answer).map_err(|why| why.to_string())?;
        look.excuse_foreign_addresses();
        Ok(look.sorted())
    }

    fn command(&self, operation: &RemoteOperation, file: &RealCluster) -> Option<String> {
        Some(match operation {
            RemoteOperation::Read(it) => format!("Read-Property {}", property(it)),
            RemoteOperation::Set(it, value) => {
                format!("Set-Property {} {}", property(it), text(value))
            }
            RemoteOperation::Restore(it, value) => {
                format!("Restore-Property {} {}", property(it), text(value))
            }
            RemoteOperation::AddGroup(group) => {
                format!(
                    "Add-ClusterGroup {} -GroupType GenericApplication",
                    text(group)
                )
            }
            RemoteOperation::RemoveGroup {
                group,
                with_resources,
            } => {
                let all = if *with_resources {
                    " -RemoveResources"
                } else {
                    ""
                };
                format!("Remove-ClusterGroup {} -Force{all}", text(group))
            }
            RemoteOperation::Discard(group) => format!(
                "Get-ClusterGroup | Where-Object Name -eq {} | \
                 Remove-ClusterGroup -Force -RemoveResources",
                text(group)
            ),
            RemoteOperation::AddProgram { group, resource } => program(group, resource, file),
            RemoteOperation::AddRecorder {
                group,
                resource,
                policy,
            } => recorder(group, resource, policy),
            RemoteOperation::Recorder(_, what) => files(what),
            RemoteOperation::Verify(_, what) => verify(what),
            RemoteOperation::RemoveResource(it) => {
                format!("Remove-ClusterResource {} -Force", text(it))
            }
            RemoteOperation::Dependencies(it, all) => dependencies(it, all),
            RemoteOperation::Depend {
                resource,
                provider,
                adds,
            } => {
                let verb = if *adds { "Add" } else { "Remove" };
                format!(
                    "{verb}-ClusterResourceDependency {} {}",
                    text(resource),
                    text(provider)
                )
            }
            RemoteOperation::Owners(of, nodes) => {
                let nodes = list(nodes.iter().map(|it| &it.name));
                format!("{} | Set-ClusterOwnerNode -Owners {nodes}", object(of))
            }
            RemoteOperation::Place(group, node) => format!(
                "Get-ClusterGroup {} | Where-Object {{ $_.OwnerNode.Name -ne {1} }} | \
                 Move-ClusterGroup -Node {1} -IgnoreLocked -Wait 60",
                text(group),
                text(&node.name)
            ),
            RemoteOperation::Move {
                group,
                to,
                ignore_lock,
            } => move_to(group, to.as_ref(), *ignore_lock),
            RemoteOperation::SwitchGroup(it, on) => switch("Group", it, *on),
            RemoteOperation::SwitchResource(it, on) => switch("Resource", it, *on),
            RemoteOperation::Fail(it) => format!("Test-ClusterResourceFailure {}", text(it)),
            RemoteOperation::Node(node, what) => turn(&text(&node.name), *what)?,
            RemoteOperation::Expire { rule, .. } => format!(
                "Register-Task {} {} {}",
                text(rule),
                file.partition_timeout.as_secs(),
                text(format!(
                    "Remove-NetFirewallRule -DisplayName {0}; \
                     Unregister-ScheduledTask -TaskName {0} -Confirm:$false",
                    text(rule)
                ))
            ),
            RemoteOperation::Role(role, command) => of_role(role, command)?,
            RemoteOperation::Spare(_, it) => of_spare(it),
            RemoteOperation::Unpin
            | RemoteOperation::Manual(_)
            | RemoteOperation::Undone(_)
            | RemoteOperation::Done(_)
            | RemoteOperation::Failed(_)
            | RemoteOperation::Found(_)
            | RemoteOperation::Left(_) => {
                return None;
            }
            RemoteOperation::Cut { rule, from, .. } => cut(rule, from),
            RemoteOperation::Reconnect { rule, .. } => format!(
                "Skip-Missing {{ Remove-NetFirewallRule -DisplayName {0} }}; \
                 Skip-Missing {{ Unregister-ScheduledTask -TaskName {0} -Confirm:$false }}",
                text(rule)
            ),
        })
    }
}

/// Returns the command that adds the firewall rules of a partition. Heartbeats use UDP port 3343,
/// and joins TCP port 3343 (reference section 6.1).
fn cut(rule: &Own, from: &[String]) -> String {
    let block = format!(
        "New-NetFirewallRule -DisplayName {} -Action Block -RemoteAddress {} -Protocol $it",
        text(rule),
        list(from)
    );
    format!(
        "foreach ($it in 'UDP', 'TCP') {{ {block} -Direction Inbound -LocalPort 3343; \
         {block} -Direction Outbound -RemotePort 3343 }}"
    )
}

fn of_role(role: &Role, command: &RoleCommand) -> Option<String> {
    let name = text(&role.name);
    let verb = |on: bool| if on { "Start" } else { "Stop" };
    let resource = |it: &String| format!("Get-RoleResource {name} {}", text(it));
    let moving = |to: Option<&Member>| {
        let node = to
            .map(|it| format!(" -Node {}", text(&it.name)))
            .unwrap_or_default();
        match role.kind {
            RoleKind::Plain => format!("Get-Role {name} | Move-ClusterGroup{node}"),
            RoleKind::Guest => format!("Get-Role {name} | Move-Guest{node}"),
            RoleKind::Volume => format!("Get-Role {name} | Move-ClusterSharedVolume{node}"),
            RoleKind::Replicated => format!(
                "Switch-Replica {name} {}",
                text(format!(
                    "ALTER AVAILABILITY GROUP [{}] FAILOVER",
                    role.name.replace(']', "]]")
                ))
            ),
        }
    };
    Some(match command {
        RoleCommand::Revive(_) => return None,
        RoleCommand::Move(to) => moving(to.as_ref()),
        RoleCommand::Switch(None, on) => format!("Get-Role {name} | {}-ClusterGroup", verb(*on)),
        RoleCommand::Switch(Some(it), on) => {
            format!("{} | {}-ClusterResource", resource(it), verb(*on))
        }
        RoleCommand::Fail(it) => format!("{} | Test-ClusterResourceFailure", resource(it)),
        RoleCommand::Restore {
            owner,
            online,
            offline,
        } => format!(
            "Restore-Role {name} {} {{ {} }} -Online @({}) -Offline @({})",
            text(&owner.name),
            moving(Some(owner)),
            list(online),
            list(offline)
        ),
    })
}

fn of_spare(command: &SpareCommand) -> String {
    let (function, arguments): (_, &[&String]) = match command {
        SpareCommand::AddAddress(it) => ("Add-SpareAddress", &[it]),
        SpareCommand::RemoveAddress(it) => {
            ("Remove-NetIPAddress -Confirm:$false -IPAddress", &[it])
        }
        SpareCommand::AddName { name, address } => ("Add-SpareName", &[name, address]),
        SpareCommand::AssertNameGone { name, address } => {
            ("Assert-SpareNameGone", &[name, address])
        }
        SpareCommand::AssertDiskEmpty(it) => ("Assert-SpareDiskEmpty", &[it]),
        SpareCommand::TakeDisk(it) => ("Add-SpareDisk", &[it]),
        SpareCommand::ReturnDisk(it) => ("Restore-SpareDisk", &[it]),
        SpareCommand::FailDisk(it) => ("Test-SpareDiskFailure", &[it]),
        SpareCommand::AddServer(it) => ("Add-SpareServer", &[it]),
        SpareCommand::AddShare { name, disk } => ("Add-SpareShare", &[name, disk]),
        SpareCommand::RemoveShare(it) => {
            ("Remove-SmbShare -Name la-spare -Force -ScopeName", &[it])
        }
    };
    format!(
        "{function} {}",
        Vec::from_iter(arguments.iter().map(text)).join(" ")
    )
}

fn verify(what: &FaultProbe) -> String {
    match what {
        FaultProbe::Power => "'on'".to_owned(),
        FaultProbe::Boot => "Get-Boot".to_owned(),
        FaultProbe::Stopped => "Assert-Stopped".to_owned(),
        FaultProbe::Cut(rule, from) => format!("Assert-Cut {} @({})", text(rule), list(from)),
    }
}

fn files(what: &RecorderFiles) -> String {
    match what {
        RecorderFiles::Install => "Install-Recorder".to_owned(),
        RecorderFiles::Uninstall => "Uninstall-Recorder".to_owned(),
        RecorderFiles::Flags(resource, flags) => {
            format!("Set-Flags {} @({})", text(resource), list(flags))
        }
        RecorderFiles::Release => "Set-Flags '*' @()".to_owned(),
        RecorderFiles::Calls(resource, skip) => format!("Read-Calls {} {skip}", text(resource)),
    }
}

/// Returns the command that adds a recording resource, a script that logs the calls of its entry
/// points. The resource gets a separate resource host, so that a hang affects no other resource.
fn recorder(group: &Own, resource: &Own, policy: &[(String, String)]) -> String {
    let group = text(group);
    let resource = text(resource);
    let add = format!(
        "Add-ClusterResource {resource} -Group {group} -ResourceType 'Generic Script' \
         -SeparateMonitor | Set-ClusterParameter ScriptFilepath \"$Recorder\\recorder.js\""
    );
    let set = |all: String, (name, value): &(String, String)| {
        let name = text(name);
        let value = text(value);
        format!("{all}; Set-Property (Get-ClusterResource {resource}) {name} {value}")
    };
    policy.iter().fold(add, set)
}

fn turn(node: &str, turn: NodeAction) -> Option<String> {
    Some(match turn {
        NodeAction::Pause => format!("Suspend-ClusterNode {node}"),
        NodeAction::Drain => format!("Suspend-ClusterNode {node} -Drain"),
        NodeAction::DrainAndWait => format!("Suspend-ClusterNode {node} -Drain -Wait"),
        NodeAction::FailBack => format!("Resume-ClusterNode {node} -Failback Immediate"),
        NodeAction::Resume => format!("Resume-ClusterNode {node}"),
        NodeAction::Unpause => {
            format!("Get-ClusterNode {node} | Where-Object State -eq Paused | Resume-ClusterNode")
        }
        NodeAction::Stop => "Assert-Ended { Stop-Service ClusSvc }".to_owned(),
        NodeAction::StopCluster => "Stop-Cluster -Force".to_owned(),
        NodeAction::Start => "Start-Service ClusSvc".to_owned(),
        NodeAction::Readmit => {
            let start = format!("Start-ClusterNode {node} -ClearQuarantine -Wait 60");
            format!("Invoke-WithCredentials {}", text(start))
        }
        NodeAction::Kill => {
            "Assert-Ended { Invoke-Program taskkill.exe /F /IM clussvc.exe }".to_owned()
        }
        NodeAction::Reboot => "Invoke-Program shutdown.exe /r /f /t 1".to_owned(),
        NodeAction::PowerOff | NodeAction::PowerOn => return None,
    })
}

/// Creates a program in a resource host of its own, because a timeout ends the whole host.
fn program(group: &Own, resource: &Own, file: &RealCluster) -> String {
    let line = file.program.as_deref().unwrap_or(PROGRAM);
    format!(
        "Add-ClusterResource {} -Group {} -ResourceType 'Generic Application' -SeparateMonitor | \
         Set-ClusterParameter -Multiple \
         @{{ CommandLine = {}; CurrentDirectory = $env:SystemRoot }}",
        text(resource),
        text(group),
        text(line.replace("{resource}", &resource.to_string()))
    )
}

fn dependencies(resource: &Own, all: &[Vec<Own>]) -> String {
    let any = |names: &Vec<Own>| {
        let names: Vec<String> = names.iter().map(|it| format!("[{it}]")).collect();
        format!("({})", names.join(" or "))
    };
    let all: Vec<String> = all.iter().map(any).collect();
    format!(
        "Set-ClusterResourceDependency {} {}",
        text(resource),
        text(all.join(" and "))
    )
}

fn move_to(group: &Own, to: Option<&Member>, ignore_lock: bool) -> String {
    let to = to
        .map(|it| format!(" -Node {}", text(&it.name)))
        .unwrap_or_default();
    let lock = if ignore_lock { " -IgnoreLocked" } else { "" };
    format!("Move-ClusterGroup {}{to}{lock} -Wait 0", text(group))
}

fn switch(kind: &str, name: &Own, on: bool) -> String {
    let verb = if on { "Start" } else { "Stop" };
    format!("{verb}-Cluster{kind} {} -Wait 0", text(name))
}

fn property(Property { of, name }: &Property) -> String {
    // NodeDrainStatus is the only property that the cmdlets know by another name.
    let name = name.replace("NodeDrainStatus", "DrainStatus");
    format!("({}) {}", object(of), text(name))
}

fn object(of: &Object) -> String {
    match of {
        Object::Cluster => "Get-Cluster".to_owned(),
        Object::Node(node) => format!("Get-ClusterNode {}", text(&node.name)),
        Object::Type(name) => format!("Get-ClusterResourceType {}", text(name)),
        Object::Group(name) => format!("Get-ClusterGroup {}", text(name)),
        Object::Resource(name) => format!("Get-ClusterResource {}", text(name)),
    }
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    items.into_iter().map(text).collect::<Vec<_>>().join(", ")
}
