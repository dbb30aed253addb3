//! The dialect for Pacemaker on corosync: its command-line tools, run by `agent.sh`.

mod clones;
pub(crate) mod forecast;
mod hindrances;
mod status;
mod times;

use lab_file::RealCluster;
use remote_sessions::Agent;

use crate::dialect::{Dialect, Locking, Remedy};
use crate::lock::LOCK_TIME;
use crate::look::{Look, Records, Setup};
use crate::operation::{FaultProbe, NodeAction, Own, RecorderFiles, RecorderFlag, RemoteOperation};
use crate::roles::RoleCommand;

const AGENT: &str = concat!(
    "echo '#la-started'\nrecorder_script() {\ncat <<'END_OF_RECORDER'\n",
    include_str!("recorder.sh"),
    "END_OF_RECORDER\n}\n",
    include_str!("agent.sh"),
);

pub(crate) struct Pacemaker;

impl Dialect for Pacemaker {
    fn agent(&self, _: &RealCluster) -> Agent {
        Agent::Shell {
            script: AGENT,
            request: |command| format!("answer {}", word(command)),
        }
    }

    fn ask_setup(&self) -> String {
        format!("setup {}", LOCK_TIME.as_secs())
    }

    fn lock(&self, what: Locking, holder: &str) -> String {
        let holder = word(holder);
        match what {
            Locking::Take => format!("lock {holder} {}", LOCK_TIME.as_secs()),
            Locking::Renew => format!("renew {holder}"),
            Locking::Release => format!("unlock {holder}"),
        }
    }

    fn setup(&self, answer: &str) -> Result<Setup, String> {
        status::setup(answer)
    }

    fn ask_look(&self, _after: Option<Records>) -> String {
        "look".to_owned()
    }

    fn ask_roles(&self, _after: Records, _with_storage: bool) -> String {
        self.ask_look(None)
    }

    fn run_line(&self, line: &str) -> String {
        format!("run_line {}", word(line))
    }

    fn remedy(&self, remedy: Remedy<'_>) -> String {
        let (option, role) = match remedy {
            Remedy::StartNode => return "systemctl start corosync pacemaker".to_owned(),
            Remedy::List => return "crm_mon --one-shot --inactive --failcounts".to_owned(),
            Remedy::Start(role) => ("why".to_owned(), role),
            Remedy::Clear(role) => ("cleanup".to_owned(), role),
            Remedy::Restart(role) => ("restart".to_owned(), role),
            Remedy::Move(role, node) => (format!("move --node {}", word(node)), role),
        };
        format!("crm_resource --{option} --resource {}", word(role))
    }

    fn ask_programs(&self) -> &'static str {
        "programs"
    }

    fn look(&self, answer: &str) -> Result<Look, String> {
        status::look(answer).map(Look::sorted)
    }

    fn command(&self, operation: &RemoteOperation, file: &RealCluster) -> Option<String> {
        Some(match operation {
            // Pacemaker has no empty groups, so only check that the name is free.
            RemoteOperation::AddGroup(group) => format!("! has {}", word(group)),
            RemoteOperation::AddProgram { group, resource } => {
                format!("add_program {} {}", word(group), word(resource))
            }
            RemoteOperation::AddRecorder {
                group,
                resource,
                policy,
            } => recorder(group, resource, policy)?,
            RemoteOperation::Recorder(_, what) => files(what)?,
            RemoteOperation::Verify(_, what) => verify(what),
            // The addresses in an nft rule expire by themselves, so only check that nft works.
            RemoteOperation::Expire { .. } => "nft list tables".to_owned(),
            RemoteOperation::Role(role, RoleCommand::Move(Some(to))) => {
                format!("pin {} {}", word(&role.name), word(&to.name))
            }
            RemoteOperation::Role(role, RoleCommand::Restore { owner, .. }) => {
                format!("restore {} {}", word(&role.name), word(&owner.name))
            }
            RemoteOperation::Role(role, RoleCommand::Revive(banned)) => {
                let nodes: String = banned.iter().map(|it| format!(" {}", word(it))).collect();
                format!("revive {}{nodes}", word(&role.name))
            }
            RemoteOperation::Unpin => "unpin".to_owned(),
            RemoteOperation::Discard(group) => format!("discard {}", word(group)),
            RemoteOperation::Place(group, node) => {
                format!("prefer {} {}", word(group), word(&node.name))
            }
            RemoteOperation::Move {
                group,
                to: Some(to),
                ..
            } => {
                format!("move {} --node {}", word(group), word(&to.name))
            }
            RemoteOperation::SwitchGroup(group, true) => format!("role {} Started", word(group)),
            RemoteOperation::SwitchGroup(group, false) => format!("role {} Stopped", word(group)),
            RemoteOperation::Node(node, what) => turn(&word(&node.name), *what)?,
            RemoteOperation::Cut { rule, from, .. } => {
                let from: Vec<String> = from.iter().map(word).collect();
                let seconds = file.partition_timeout.as_secs();
                format!("cut_off {} {seconds} {}", word(rule), from.join(" "))
            }
            RemoteOperation::Reconnect { rule, .. } => {
                format!(
                    "nft add table inet {0} && nft delete table inet {0}",
                    word(rule)
                )
            }
            _ => return None,
        })
    }
}

/// Returns the command that adds a recording resource, which logs each call that it gets.
/// LooksAlive and IsAlive become monitors of depth 0 and 10. Both intervals must be set and differ:
/// Pacemaker has no default intervals per resource type, and identifies monitors by their
/// intervals.
fn recorder(group: &Own, resource: &Own, policy: &[(String, String)]) -> Option<String> {
    let mut quick = None;
    let mut thorough = None;
    let mut timeout = 180_000;
    let mut on_fail = "restart";
    let mut threshold = 2;
    for (name, value) in policy {
        match (name.as_str(), u64::from(value.parse::<u32>().ok()?)) {
            ("LooksAlivePollInterval", millis) => quick = Some(millis),
            ("IsAlivePollInterval", millis) => thorough = Some(millis),
            ("PendingTimeout", millis) => timeout = millis,
            ("RestartAction", 0) => on_fail = "stop",
            ("RestartThreshold", restarts) => threshold = restarts + 1,
            _ => return None,
        }
    }
    let (quick, thorough) = quick.zip(thorough).filter(|(one, other)| one != other)?;
    let group = word(group);
    let resource = word(resource);
    Some(format!(
        "add_recorder {group} {resource} {quick} {thorough} {timeout} {on_fail} {threshold}"
    ))
}

fn files(what: &RecorderFiles) -> Option<String> {
    Some(match what {
        RecorderFiles::Install => "install_recorder".to_owned(),
        RecorderFiles::Uninstall => "uninstall_recorder".to_owned(),
        // A failure of LooksAlive alone cannot be emulated: in Pacemaker any failed monitor fails
        // the resource, without a second check.
        RecorderFiles::Flags(_, flags) if *flags == [RecorderFlag::LooksAlive] => return None,
        RecorderFiles::Flags(resource, flags) => {
            let flags = flags.iter().map(|it| format!(" {it}"));
            format!("set_flags {}{}", word(resource), flags.collect::<String>())
        }
        RecorderFiles::Release => "release".to_owned(),
        RecorderFiles::Calls(resource, skip) => format!("read_calls {} {skip}", word(resource)),
    })
}

fn verify(what: &FaultProbe) -> String {
    match what {
        FaultProbe::Power => "true".to_owned(),
        FaultProbe::Boot => "boot".to_owned(),
        FaultProbe::Stopped => "stopped".to_owned(),
        FaultProbe::Cut(rule, _) => format!("is_cut {}", word(rule)),
    }
}

fn turn(node: &str, turn: NodeAction) -> Option<String> {
    let standby = format!("crm_attribute --node {node} --name standby");
    Some(match turn {
        NodeAction::Drain => format!("{standby} --update on"),
        NodeAction::DrainAndWait => format!("{standby} --update on && settle 30m"),
        NodeAction::FailBack | NodeAction::Resume | NodeAction::Unpause => {
            format!("{standby} --delete")
        }
        NodeAction::Stop => "systemctl stop pacemaker corosync && stopped".to_owned(),
        NodeAction::Start => "start_services".to_owned(),
        NodeAction::Pause
        | NodeAction::StopCluster
        | NodeAction::Readmit
        | NodeAction::Kill
        | NodeAction::Reboot
        | NodeAction::PowerOff
        | NodeAction::PowerOn => return None,
    })
}

fn word(value: impl ToString) -> String {
    format!("'{}'", value.to_string().replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_failed_operation_is_read_with_its_reason_and_a_failed_probe_is_not() {
        let status = "<pacemaker-result><failures>
            <failure op_key='my_web_start_0' node='p2' exitstatus='error' task='start'
                exitreason='no &amp;quot;licence&amp;quot;' last-rc-change='noon'/>
            <failure op_key='db_monitor_0' node='p2' exitstatus='not installed' task='monitor'/>
            </failures></pacemaker-result>";
        let texts = Pacemaker
            .look(status)
            .unwrap()
            .failures
            .into_iter()
            .map(|it| it.text);
        assert_eq!(
            Vec::from_iter(texts),
            ["the start of my_web failed on p2 at noon: error no \"licence\""]
        );
    }

    #[test]
    fn a_promotable_clone_is_online_where_it_is_promoted_and_no_other_clone_has_an_owner() {
        let instance = |id, role, node| {
            format!("<resource id='{id}' role='{role}'><node name='{node}'/></resource>")
        };
        let status = format!(
            "<pacemaker-result><resources>
            <clone id='db-clone' multi_state='true'>{}<group id='both:1'>{}</group></clone>
            <clone id='ping-clone' multi_state='false'>{}</clone></resources></pacemaker-result>",
            instance("db", "Slave", "p1"),
            instance("db:1", "Master", "p2"),
            instance("ping", "Started", "p1"),
        );
        let look = Pacemaker.look(&status).unwrap();
        let groups = Vec::from_iter(
            look.groups
                .iter()
                .map(|it| [it.name.clone(), it.state.to_string(), it.by.clone()]),
        );
        assert_eq!(
            groups,
            [["db-clone", "Online", "p2"], ["ping-clone", "Online", ""]]
        );
        assert_eq!(look.clones, ["ping-clone"]);
    }

    #[test]
    fn quotes_and_backslashes_pass_through_the_agent() {
        let command = word(r#"printf %s 'a "b" \ $c'; false"#);
        let script = format!("{AGENT}\nanswer {command}");
        let printed = Command::new("sh").args(["-c", &script]).output().unwrap();
        let printed = String::from_utf8(printed.stdout).unwrap();
        let answer = printed.rsplit("#la ").next().unwrap();
        let answer: remote_sessions::Answer = serde_json::from_str(answer).unwrap();
        assert_eq!(answer.done(), Err(r#"a "b" \ $c"#.to_owned()));
    }
}
