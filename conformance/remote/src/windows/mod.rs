//! Windows: the cmdlets of the module FailoverClusters, run by `agent.ps1`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use file::RealCluster;
use serde_json::json;

use crate::deed::{Deed, Member, Object, Own, Property, Turn};
use crate::dialect::Dialect;
use crate::look::{Look, Records, Setup};

/// The agent is longer than a command line of Windows may be, so it is the first line of input.
const LOADER: &str = "Invoke-Expression ([Text.Encoding]::UTF8.GetString(\
    [Convert]::FromBase64String([Console]::In.ReadLine())))";
/// Does nothing, and has the name of its resource in its command line.
const PROGRAM: &str = "powershell.exe -NoProfile -Command \"Start-Sleep 86400 # {resource}\"";

pub(crate) struct Windows;

impl Dialect for Windows {
    fn name(&self) -> &'static str {
        "windows"
    }

    /// Encoded, it reads the same whichever shell the SSH server starts.
    fn agent(&self) -> (String, String) {
        let loader: Vec<u8> = LOADER.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let loader = STANDARD.encode(loader);
        let shell = format!("powershell -NoProfile -NonInteractive -EncodedCommand {loader}");
        (shell, STANDARD.encode(include_str!("agent.ps1")))
    }

    /// In ASCII, since nobody knows the code page of the console.
    fn request(&self, command: &str) -> String {
        let escaped = |unit: u16| match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        json!({ "run": command })
            .to_string()
            .encode_utf16()
            .map(escaped)
            .collect()
    }

    fn ask_setup(&self) -> &'static str {
        "Get-Setup"
    }

    fn setup(&self, answer: &str) -> Result<Setup, String> {
        serde_json::from_str(answer).map_err(|why| why.to_string())
    }

    fn ask_look(&self, after: Option<Records>) -> String {
        let after = after.map(|[system, operational]| format!("{system}, {operational}"));
        format!("Get-Look @({})", after.unwrap_or_default())
    }

    fn look(&self, answer: &str) -> Result<Look, String> {
        serde_json::from_str(answer).map_err(|why| why.to_string())
    }

    fn command(&self, deed: &Deed, file: &RealCluster) -> Option<String> {
        Some(match deed {
            Deed::Read(it) => format!("Read-Property {}", property(it)),
            Deed::Set(it, value) => format!("Set-Property {} {}", property(it), text(value)),
            Deed::Restore(it, value) => {
                format!("Restore-Property {} {}", property(it), text(value))
            }
            Deed::AddGroup(group) => {
                format!(
                    "Add-ClusterGroup {} -GroupType GenericApplication",
                    text(group)
                )
            }
            Deed::RemoveGroup {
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
            Deed::Discard(group) => format!(
                "Get-ClusterGroup | Where-Object Name -eq {} | \
                 Remove-ClusterGroup -Force -RemoveResources",
                text(group)
            ),
            Deed::AddProgram { group, resource } => program(group, resource, file),
            Deed::RemoveResource(it) => format!("Remove-ClusterResource {} -Force", text(it)),
            Deed::Dependencies(it, all) => dependencies(it, all),
            Deed::Depend {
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
            Deed::Owners(of, nodes) => {
                let nodes = list(nodes.iter().map(|it| &it.name));
                format!("{} | Set-ClusterOwnerNode -Owners {nodes}", object(of))
            }
            Deed::Place(group, node) => format!(
                "Get-ClusterGroup {} | Where-Object {{ $_.OwnerNode.Name -ne {1} }} | \
                 Move-ClusterGroup -Node {1} -IgnoreLocked -Wait 60",
                text(group),
                text(&node.name)
            ),
            Deed::Move {
                group,
                to,
                ignore_lock,
            } => move_to(group, to.as_ref(), *ignore_lock),
            Deed::SwitchGroup(it, on) => switch("Group", it, *on),
            Deed::SwitchResource(it, on) => switch("Resource", it, *on),
            Deed::Fail(it) => format!("Test-ClusterResourceFailure {}", text(it)),
            Deed::Node(node, what) => turn(&text(&node.name), *what)?,
            Deed::Cut { rule, from, .. } => format!(
                "foreach ($way in 'Inbound', 'Outbound') {{ New-NetFirewallRule -DisplayName {} \
                 -Direction $way -Action Block -RemoteAddress {} }}",
                text(rule),
                list(from)
            ),
            Deed::Mend { rule, .. } => format!(
                "Get-NetFirewallRule | Where-Object DisplayName -eq {} | Remove-NetFirewallRule",
                text(rule)
            ),
        })
    }
}

fn turn(node: &str, turn: Turn) -> Option<String> {
    Some(match turn {
        Turn::Pause => format!("Suspend-ClusterNode {node}"),
        Turn::Drain => format!("Suspend-ClusterNode {node} -Drain"),
        Turn::Resume => format!("Resume-ClusterNode {node}"),
        Turn::Unpause => {
            format!("Get-ClusterNode {node} | Where-Object State -eq Paused | Resume-ClusterNode")
        }
        Turn::Stop => "Stop-Service ClusSvc".to_owned(),
        Turn::StopCluster => "Stop-Cluster -Force".to_owned(),
        Turn::Start => "Start-Service ClusSvc".to_owned(),
        Turn::Readmit => format!("Start-ClusterNode {node} -ClearQuarantine -Wait 60"),
        Turn::Kill => "Invoke-Program taskkill.exe /F /IM clussvc.exe".to_owned(),
        Turn::Reboot => "Invoke-Program shutdown.exe /r /f /t 1".to_owned(),
        Turn::PowerOff | Turn::PowerOn => return None,
    })
}

fn program(group: &Own, resource: &Own, file: &RealCluster) -> String {
    let line = file.program.as_deref().unwrap_or(PROGRAM);
    format!(
        "Add-ClusterResource {} -Group {} -ResourceType 'Generic Application' | \
         Set-ClusterParameter CommandLine {}",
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
    // The one property that cmdlets have another name for.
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

fn list<'a>(items: impl IntoIterator<Item = &'a String>) -> String {
    items.into_iter().map(text).collect::<Vec<_>>().join(", ")
}

/// A literal. PowerShell ends one at typographic quotes too.
fn text(value: impl ToString) -> String {
    let times = |it| 1 + usize::from(matches!(it, '\'' | '\u{2018}'..='\u{201b}'));
    let value = value.to_string();
    let doubled = value
        .chars()
        .flat_map(|it| std::iter::repeat_n(it, times(it)));
    format!("'{}'", doubled.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_text_and_travel_in_ascii() {
        assert_eq!(text("a'; b’ $c"), "'a''; b’’ $c'");
        assert_eq!(Windows.request("é\n"), r#"{"run":"\u00e9\n"}"#);
    }
}
