//! The line with which a failover test and its `gc` end: whether the services answer now.

use std::collections::BTreeMap;
use std::fmt;

use lab_file::{ClusterKind, RealCluster};
use remote_sessions::Secrets;
use serde::Serialize;

use crate::dialect::{self, Remedy};
use crate::error::Error;
use crate::look::{Look, Task};
use crate::states::State;

/// The state of the user's services at the end of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub enum Services {
    /// All are online, and all clients get an answer.
    Answer {
        /// Those that no client has asked, so that only the cluster's health checks speak for them.
        without_client: Vec<String>,
    },
    /// Some are not online, or give a client no answer.
    Down {
        /// Their names; none if the cluster has no quorum and its roles are not known.
        names: Vec<String>,
        /// Those of them whose clients still get answers.
        answering: Vec<String>,
        /// The command to try next, on a node.
        next: String,
    },
    /// There is no contact with the cluster.
    Unknown {
        /// The services of which no client gets an answer either; none if they are not known.
        names: Vec<String>,
        /// The error of the last poll.
        why: String,
    },
}

/// What the clients see.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    /// The roles whose clients get an answer.
    pub(crate) answered: Vec<String>,
    /// The roles whose clients get none, and such clients whose roles are not known.
    pub(crate) silent: Vec<String>,
    /// For those of them that have worked on another node, that node.
    pub(crate) worked_on: BTreeMap<String, String>,
    /// The availability groups among them, which only SQL Server may move or restart.
    pub(crate) replicated: Vec<String>,
}

impl Services {
    /// Judges services, each with the resources that it needs, by their clients and by a report.
    /// That is `None` without quorum.
    pub(crate) fn of(
        services: &BTreeMap<String, Vec<String>>,
        look: Result<Option<&Look>, &Error>,
        clients: &Answers,
        file: &RealCluster,
    ) -> Self {
        let is_answered = |it: &String| clients.answered.contains(it);
        let without_client = Vec::from_iter(services.keys().filter(|it| !is_answered(it)).cloned());
        let is_down = |(name, resources): &(&String, &Vec<String>)| match look {
            Ok(Some(look)) => look.group(name).is_some_and(|it| {
                let is_orphan = !it.by.is_empty() && !look.state_of(&it.by).is_member();
                is_orphan || !it.state.runs() || !look.runs(name, resources)
            }),
            _ => !is_answered(name),
        };
        let down = services.iter().filter(is_down).map(|(name, _)| name);
        let mut down = Vec::from_iter(down.chain(&clients.silent).cloned());
        down.sort();
        down.dedup();
        // Without a list of services, only a report can tell that they run.
        let is_blind = services.is_empty() && !matches!(look, Ok(Some(_)));
        match (down.first(), look) {
            (None, _) if !is_blind => Self::Answer { without_client },
            (_, Err(why)) => Self::Unknown {
                names: down,
                why: Secrets::of(file)
                    .hide(&format!("there is no contact with the cluster: {why}")),
            },
            (first, Ok(look)) => {
                // A role may be down only because another has failed.
                let roles = look.into_iter().flat_map(|it| &it.groups);
                let mut failed = roles.filter(|it| it.state == State::Failed);
                let is_cause = |name| file.kind == ClusterKind::Pacemaker || down.contains(name);
                let role = failed.find(|it| is_cause(&it.name));
                let mut failures = look.into_iter().flat_map(|it| &it.failures);
                let has_failed_stop = failures.any(|it| it.task == Task::Stop);
                let remedy = match look.map(|it| role.or_else(|| it.group(first?))) {
                    None => Remedy::StartNode,
                    Some(None) => Remedy::List,
                    Some(Some(it)) => match it.state {
                        // What has failed to stop may still run.
                        _ if has_failed_stop => Remedy::List,
                        State::Online if clients.replicated.contains(&it.name) => Remedy::List,
                        State::Online => match clients.worked_on.get(&it.name) {
                            Some(node) => Remedy::Move(&it.name, node),
                            None => Remedy::Restart(&it.name),
                        },
                        State::Failed => Remedy::Clear(&it.name),
                        State::Offline | State::PartialOnline => Remedy::Start(&it.name),
                        _ => Remedy::List,
                    },
                };
                let answering = down
                    .iter()
                    .filter(|it| is_answered(it) && !clients.silent.contains(it));
                Self::Down {
                    answering: answering.cloned().collect(),
                    next: dialect::of(file).remedy(remedy),
                    names: down,
                }
            }
        }
    }
}

impl fmt::Display for Services {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = match self {
            Self::Answer { without_client } if without_client.is_empty() => {
                "all services answer".to_owned()
            }
            Self::Answer { without_client } => format!(
                "all services answer; only the cluster has checked {}, which no client names",
                match &without_client[..] {
                    few if few.len() <= 3 => few.join(", "),
                    many => format!("{} roles", many.len()),
                }
            ),
            Self::Down {
                names,
                answering,
                next,
            } => {
                let name = |it: &String| match answering.contains(it) {
                    true => format!("{it} (says the cluster; its clients still get answers)"),
                    false => it.clone(),
                };
                let names = listed(&Vec::from_iter(names.iter().map(name)));
                format!("DOWN now: {names}; try next, on a node: {next}")
            }
            Self::Unknown { names, why } => {
                format!("UNKNOWN: the state of {}, because {why}", listed(names))
            }
        };
        f.write_str(&line.replace(char::is_control, " "))
    }
}

fn listed(names: &[String]) -> String {
    match names {
        [] => "all roles".to_owned(),
        _ => names.join(", "),
    }
}

#[test]
fn the_reason_for_lost_contact_has_no_secret() {
    let file = RealCluster::by_remoting(None, Vec::new());
    let error = Error::Hindered("cannot log on with password=hunter2".to_owned());
    let services = Services::of(&BTreeMap::new(), Err(&error), &Answers::default(), &file);
    let json = serde_json::to_string(&services).unwrap();
    assert!(
        json.contains("cannot log on") && !json.contains("hunter2"),
        "{json}"
    );
}
