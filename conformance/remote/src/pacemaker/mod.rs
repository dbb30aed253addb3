//! Pacemaker on corosync: its own tools, run by `agent.sh`.

mod status;

use file::RealCluster;

use crate::deed::{Deed, Turn};
use crate::dialect::Dialect;
use crate::look::{Look, Records, Setup};

pub(crate) struct Pacemaker;

impl Dialect for Pacemaker {
    fn name(&self) -> &'static str {
        "pacemaker"
    }

    fn agent(&self) -> (String, String) {
        ("sh".to_owned(), include_str!("agent.sh").to_owned())
    }

    fn request(&self, command: &str) -> String {
        format!("answer {}", word(command))
    }

    fn ask_setup(&self) -> &'static str {
        "setup"
    }

    fn setup(&self, answer: &str) -> Result<Setup, String> {
        status::setup(answer)
    }

    fn ask_look(&self, _after: Option<Records>) -> String {
        "look".to_owned()
    }

    fn look(&self, answer: &str) -> Result<Look, String> {
        status::look(answer)
    }

    fn command(&self, deed: &Deed, _file: &RealCluster) -> Option<String> {
        Some(match deed {
            // There are no empty groups, so the name is only seen to be free.
            Deed::AddGroup(group) => format!("! has {}", word(group)),
            Deed::AddProgram { group, resource } => {
                format!("add_program {} {}", word(group), word(resource))
            }
            Deed::Discard(group) => format!("discard {}", word(group)),
            Deed::Place(group, node) => format!("prefer {} {}", word(group), word(&node.name)),
            Deed::Move {
                group,
                to: Some(to),
                ..
            } => {
                format!("move {} --node {}", word(group), word(&to.name))
            }
            Deed::SwitchGroup(group, true) => format!("role {} Started", word(group)),
            Deed::SwitchGroup(group, false) => format!("role {} Stopped", word(group)),
            Deed::Node(node, what) => turn(&word(&node.name), *what)?,
            Deed::Cut { rule, from, .. } => {
                let from: Vec<String> = from.iter().map(word).collect();
                format!("cut_off {} {}", word(rule), from.join(" "))
            }
            Deed::Mend { rule, .. } => {
                format!(
                    "nft add table inet {0} && nft delete table inet {0}",
                    word(rule)
                )
            }
            _ => return None,
        })
    }
}

fn turn(node: &str, turn: Turn) -> Option<String> {
    let standby = format!("crm_attribute --node {node} --name standby");
    Some(match turn {
        Turn::Drain => format!("{standby} --update on"),
        Turn::Resume | Turn::Unpause => format!("{standby} --delete"),
        Turn::Stop => "systemctl stop pacemaker corosync".to_owned(),
        Turn::Start => "systemctl start corosync pacemaker".to_owned(),
        Turn::Pause
        | Turn::StopCluster
        | Turn::Readmit
        | Turn::Kill
        | Turn::Reboot
        | Turn::PowerOff
        | Turn::PowerOn => return None,
    })
}

fn word(value: impl ToString) -> String {
    format!("'{}'", value.to_string().replace('\'', r"'\''"))
}
