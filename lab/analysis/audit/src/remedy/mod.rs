//! Changes that may keep a cluster or a role running, each as PowerShell and as part of a lab.

mod cluster;
mod memory;
mod networking;
mod replicas;
mod roles;
mod timers;
mod witness;

use std::collections::BTreeSet;
use std::time::Duration;

use admin_api::snapshot::NodeInfo;
use admin_api::{Properties, Snapshot, Value};
use base::some_of;

use crate::baseline::Baseline;
use crate::step;
use crate::step::Step;
use crate::subject::Subject;

pub(crate) use cluster::{NO_WITNESS, cause_of_share};
pub(crate) use networking::{SAME_PROBE_PORT, probe_ports, set_probe_port};
pub(crate) use replicas::group_path;
pub(crate) use timers::{THRESHOLD_MAX, Timer};
pub use witness::NewWitness;

/// The time that the cluster gets to act on a change.
const SETTLING: Duration = Duration::from_secs(180);

/// A change, and the weakness that it removes.
#[derive(Clone, Debug)]
pub(crate) struct Remedy {
    /// The weakness, as a clause for the report.
    pub(crate) cause: String,
    /// The commands that make the change. Empty if no command does, or if the listing of the real
    /// cluster (its PowerShell output) does not show that a command would work.
    pub(crate) fix: Vec<Command>,
    /// What to change, as a sentence; empty if the commands say it.
    pub(crate) change: String,
    /// The keys of a lab file that make the change, as YAML lines.
    keys: String,
    /// The scenario steps that make the change.
    steps: Vec<Step>,
    pub(crate) effect: Effect,
    /// The roles that the remedy is for; `None` if it is for the whole cluster.
    pub(crate) roles: Option<BTreeSet<String>>,
}

impl Remedy {
    /// Returns an overlay: a lab file that makes the change when merged into the cluster's lab
    /// file.
    pub(crate) fn overlay(&self) -> String {
        self.keys.clone() + &step::overlay(&self.steps)
    }

    /// Returns a remedy that only adds these keys to the lab file.
    pub(crate) fn of_keys(keys: String) -> Self {
        Self {
            keys,
            ..remedy("", [], [])
        }
    }

    /// Adds a sentence on what to change, for a remedy without commands.
    fn saying(self, change: impl Into<String>) -> Self {
        let change = change.into();
        Self { change, ..self }
    }
}

/// An effect of a remedy that its lab file overlay cannot express.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    None,
    /// The witness is outside the cluster and its sites.
    NewWitness,
    /// No node lacks memory.
    AmpleMemory,
}

/// A line of PowerShell.
#[derive(Clone, Debug)]
pub(crate) struct Command {
    /// The role that needs it; `None` if the cluster does.
    pub(crate) role: Option<String>,
    pub(crate) line: String,
}

/// The change of one role.
struct Change<'a> {
    role: &'a String,
    lines: Vec<String>,
    steps: Vec<Step>,
}

/// Looks for remedies in a cluster.
pub(crate) struct Search<'a> {
    subject: &'a Subject,
    baseline: &'a Baseline,
    /// The cluster as it is simulated, with assumed values for what the listing lacks.
    snapshot: &'a Snapshot,
    /// The cluster as it was listed, under the lab's names. Commands are offered only for what this
    /// listing shows, not for assumed values.
    listed: &'a Snapshot,
}

impl<'a> Search<'a> {
    /// Creates the search; returns `None` if the cluster has no quorum.
    pub(crate) fn of((subject, baseline): (&'a Subject, &'a Baseline)) -> Option<Self> {
        let snapshot = baseline.snapshot.as_ref()?;
        let listed = subject.model().map_or(snapshot, |it| &it.listed);
        Some(Self {
            subject,
            baseline,
            snapshot,
            listed,
        })
    }

    /// Returns the remedies that apply to the cluster: first repairs, then changes of its design.
    pub(crate) fn all(&self) -> Vec<Remedy> {
        let repairs = [
            self.start_nodes(),
            self.resume_nodes(),
            self.start_witness(),
            self.take_votes_from_recovery_site(),
            self.require_fewer_secondaries(),
        ];
        let others = [
            self.share_files(),
            self.add_switches(),
            self.separate_probe_ports(),
            self.admit_clients(),
            self.depend_on_any_address(),
            self.add_owners(),
            self.replicate_disks(),
            self.install_elsewhere(),
            self.set_on_groups(("Priority", 0, 2_000), "the priority is No Auto Start"),
            self.set_on_groups(
                ("ColdStartSetting", 1, 0),
                "the role is set not to start with the cluster",
            ),
            self.allow_failovers(),
            self.fail_over_on_failure(),
            self.add_memory(),
            self.new_witness(),
            self.give_votes(),
            self.use_dynamic_quorum(),
            self.use_networks(),
            self.relax_anti_affinity(),
        ];
        repairs
            .into_iter()
            .chain(self.for_replicas())
            .chain(others)
            .flatten()
            .collect()
    }

    fn nodes(&self, wanted: impl Fn(&NodeInfo) -> bool) -> Option<Vec<String>> {
        let nodes = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| wanted(it))
            .map(|it| it.name.clone());
        Some(nodes.collect::<Vec<_>>()).filter(|it| !it.is_empty())
    }

    fn for_people(&self, names: &[String]) -> String {
        some_of(
            &names
                .iter()
                .map(|it| self.subject.name(it).to_owned())
                .collect::<Vec<_>>(),
        )
    }

    /// Returns the real names of nodes, networks or groups as a list of PowerShell strings.
    fn strings<'n>(&self, names: impl IntoIterator<Item = &'n String>) -> String {
        let strings = names.into_iter().map(|it| string(self.subject.name(it)));
        strings.collect::<Vec<_>>().join(", ")
    }
}

/// Returns a PowerShell string on one line. PowerShell takes typographic quotes for plain ones.
#[must_use]
pub fn string(text: &str) -> String {
    let quoted = |part: &str| {
        let is_quote = |c: char| "'\u{2018}\u{2019}\u{201a}\u{201b}".contains(c);
        let doubled = part
            .chars()
            .flat_map(|c| std::iter::repeat_n(c, 1 + usize::from(is_quote(c))));
        format!("'{}'", doubled.collect::<String>())
    };
    let mut parts = text.split(char::is_control).map(quoted);
    let first = parts.next().unwrap_or_default();
    let controls = text.chars().filter(|c| c.is_control()).map(u32::from);
    match controls
        .zip(parts)
        .map(|(c, part)| format!(" + [char]{c} + {part}"))
        .collect::<String>()
    {
        rest if rest.is_empty() => first,
        rest => format!("({first}{rest})"),
    }
}

/// Builds a remedy. Its steps run after the lab's own, followed by [`SETTLING`].
pub(crate) fn remedy(
    cause: &str,
    lines: impl IntoIterator<Item = String>,
    steps: impl IntoIterator<Item = Step>,
) -> Remedy {
    let steps = steps.into_iter();
    Remedy {
        cause: cause.to_owned(),
        fix: lines
            .into_iter()
            .map(|line| Command { role: None, line })
            .collect(),
        change: String::new(),
        keys: String::new(),
        steps: steps.chain([Step::Run(SETTLING)]).collect(),
        effect: Effect::None,
        roles: None,
    }
}

fn for_roles<'a>(cause: &str, changes: impl Iterator<Item = Change<'a>>) -> Option<Remedy> {
    let mut fix = Vec::new();
    let mut steps = Vec::new();
    let mut roles = BTreeSet::new();
    for change in changes {
        let role = Some(change.role.clone());
        fix.extend(change.lines.into_iter().map(|line| Command {
            role: role.clone(),
            line,
        }));
        steps.extend(change.steps);
        roles.extend(role);
    }
    (!roles.is_empty()).then(|| Remedy {
        fix,
        roles: Some(roles),
        ..remedy(cause, [], steps)
    })
}

fn is(properties: &Properties, name: &str, number: u64) -> bool {
    properties.get(name) == Some(&Value::Number(number))
}
