//! The edits with which a file of an earlier release goes on doing what it did. A comment in the
//! past tense says how those releases behaved, which its function preserves.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{
    Generation, GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState,
};

use super::{Edit, OldLab};
use crate::model::{
    Action, Claim, ClusterState, CopyState, Ending, Expectation, FaultKind, GuestState, Lab, Mode,
    NodeClaim, NodeFault, Operation, PoolState, ReplicaRole, ReplicaState, ResourceClaim, StepKind,
    VirtualDiskState, VolumeKeyword, WitnessState,
};
use crate::position::Position;
use crate::resolve::{flatten, is_over_at_once};
use crate::source::{Source, Span};
use crate::yaml::Node;
use crate::{spelling, template, write};

/// The keys of a step that hold other steps, and follow its `expect`.
const NESTED: [&str; 7] = [
    "steps", "serial", "parallel", "repeat", "for-each", "random", "drill",
];

/// The keys whose values decide whether an expectation is about a brief state.
const STATES: [&str; 6] = ["is", "cluster", "witness", "holder", "resolves", "exit"];

/// Finds a value with a variable that decides whether its step, fault or expectation is edited. The
/// edits are then right only for the values that the variable has now.
pub(super) fn deciding_variable(version: u32, root: &Node) -> Option<Span> {
    let mut found = None;
    root.walk(&mut |node| {
        let entries = node.entries();
        let mut keys = entries.iter().map(|(key, _)| &key.text);
        let awaits = version < 5 && keys.any(|key| key.eq_ignore_ascii_case("within"));
        for (key, value) in entries {
            let key = key.text.to_lowercase();
            let decides =
                (awaits && STATES.contains(&key.as_str())) || (version < 3 && key == "do");
            if decides && value.text().is_some_and(|text| text.contains("${")) {
                found.get_or_insert(value.span);
            }
        }
    });
    found
}

/// Before `lab: 3`, `SQL[01-03]` stood for SQL1 to SQL3. `ranges` are the words that have zeros.
pub(super) fn without_zeros(version: u32, root: &Node, ranges: &[Span]) -> Vec<(Span, Edit)> {
    let ranges = BTreeSet::from_iter(ranges.iter().filter(|_| version < 3).map(|it| it.start));
    let mut edits = BTreeMap::new();
    root.walk(&mut |node| {
        let keys = node
            .entries()
            .iter()
            .map(|(key, _)| (key.span, key.text.as_str()));
        for (span, word) in keys.chain(node.text().map(|it| (node.span, it))) {
            if let Some(plain) =
                template::without_zeros(word).filter(|_| ranges.contains(&span.start))
            {
                edits.insert(span.start, (span, Edit::Replace(write::quoted(&plain))));
            }
        }
    });
    edits.into_values().collect()
}

/// Returns all other edits of a file with this version.
pub(super) fn of_lab(
    version: u32,
    source: &Source,
    root: &Node,
    trial: &OldLab,
) -> Vec<(Span, Edit)> {
    let OldLab { file, lab, .. } = trial;
    let mut edits = Edits::of(source, root);
    edits.check_before_nested_steps(root);
    if version < 5 {
        if file.times.as_ref().is_none_or(|it| it.boot.is_none()) {
            edits.set(root, "times", "boot", "20s");
        }
        edits.await_passing_states(lab);
        edits.leave_images_idle(lab);
    }
    if version < 4 {
        edits.drop_ignored_values(root);
    }
    if version < 3 {
        edits.return_at_once(lab);
        edits.reword_failed_checks(root);
    }
    if version == 2 && lab.cluster.generation >= Generation::V2022 {
        edits.restore_omitted_values(lab);
    }
    let backend = file.backend.as_ref();
    if version < 2
        && backend.is_none_or(|it| it.working_directory.is_none())
        && !lab.command_lines().is_empty()
    {
        edits.set(root, "backend", "working-directory", "inherit");
    }
    edits.all.into_values().flatten().collect()
}

/// The edits so far, with the means to find the YAML of a resolved object.
struct Edits<'t> {
    source: &'t Source,
    /// The mappings, and the values of keys, by the offset at which the mapping or key begins.
    mappings: BTreeMap<usize, &'t Node>,
    values: BTreeMap<usize, &'t Node>,
    /// The steps, by the offset of their `fault`.
    steps: BTreeMap<usize, &'t Node>,
    all: BTreeMap<usize, Vec<(Span, Edit)>>,
}

impl<'t> Edits<'t> {
    fn of(source: &'t Source, root: &'t Node) -> Self {
        let mut mappings = BTreeMap::new();
        let mut values = BTreeMap::new();
        let mut steps = BTreeMap::new();
        root.walk(&mut |node| {
            if !node.entries().is_empty() {
                mappings.insert(node.span.start, node);
            }
            values.extend(
                node.entries()
                    .iter()
                    .map(|(key, value)| (key.span.start, value)),
            );
            steps.extend(node.child("fault").map(|it| (it.span.start, node)));
        });
        Self {
            source,
            mappings,
            values,
            steps,
            all: BTreeMap::new(),
        }
    }

    fn find(&self, among: &BTreeMap<usize, &'t Node>, at: Position) -> Option<&'t Node> {
        among.get(&self.source.line_from(at).start).copied()
    }

    /// The log reported a failed LooksAlive or IsAlive with "says no".
    fn reword_failed_checks(&mut self, root: &Node) {
        root.walk(&mut |node| {
            if let Some(line) = node.child("log")
                && let Some(text) = line.text().filter(|it| it.contains("says no"))
            {
                let reworded = write::quoted(&text.replace("says no", "fails"));
                self.push(line, Edit::Replace(reworded));
            }
        });
    }

    /// Notes an edit once, although ranges, aliases and `for-each` make several objects of a text.
    fn push(&mut self, node: &Node, edit: Edit) {
        let own = self.all.entry(node.span.start).or_default();
        let edit = (node.span, edit);
        if !own.contains(&edit) {
            own.push(edit);
        }
    }

    /// Adds a key to a mapping that lacks it.
    fn add(&mut self, node: Option<&Node>, key: &'static str, value: &str) {
        match node.filter(|it| it.child(key).is_none()) {
            Some(it) if it.is_null() => {
                self.push(it, Edit::Replace(format!("{{ {key}: {value} }}")))
            }
            Some(it) => self.push(it, Edit::Add(key, value.to_owned())),
            None => {}
        }
    }

    /// Adds a key to a section, in the file that includes the others.
    fn set(&mut self, root: &Node, section: &'static str, key: &'static str, value: &str) {
        let is_own = |it: &&Node| self.source.position(it.span.start).file == 0;
        match root.child(section).filter(is_own) {
            own @ Some(_) => self.add(own, key, value),
            None => self.push(root, Edit::Add(section, format!("{{ {key}: {value} }}"))),
        }
    }

    /// An `expect` was checked before the nested steps of its step, wherever it stood.
    fn check_before_nested_steps(&mut self, root: &Node) {
        let scenarios = ["scenario", "ticket"]
            .into_iter()
            .filter_map(|it| root.child(it));
        for scenario in scenarios {
            scenario.walk(&mut |step| {
                let mut keys = step.entries().iter().map(|(key, _)| key);
                let steps = keys.find(|it| NESTED.contains(&it.text.as_str()));
                if let Some((steps, expect)) = steps.zip(keys.find(|it| it.text == "expect")) {
                    self.push(
                        step,
                        Edit::Swap {
                            steps: steps.span,
                            expect: expect.span,
                        },
                    );
                }
            });
        }
    }

    /// `within` did not wait for the cluster if it awaited a passing state, or a bad one that no
    /// repair was about to end.
    fn await_passing_states(&mut self, lab: &Lab) {
        let mut follows_repair = false;
        let mut heals_in = None::<Duration>;
        for step in flatten(&lab.scenario) {
            let mut takes = Duration::ZERO;
            match &step.kind {
                StepKind::Fault(fault) => {
                    follows_repair = fault.kind.is_repair();
                    heals_in = fault.heal_after;
                }
                StepKind::Do(action, _) => {
                    let starts = matches!(action.operation(), Some(Operation::StartNodes { .. }));
                    follows_repair = starts || *action == Action::Heal;
                }
                StepKind::Run(time) => takes = *time,
                StepKind::Expect(all) => {
                    for expectation in all {
                        takes = takes.max(self.await_if_brief(expectation, follows_repair));
                    }
                }
                _ => {}
            }
            follows_repair |= heals_in.is_some_and(|left| left <= takes);
            heals_in = heals_in
                .filter(|left| *left > takes)
                .map(|left| left - takes);
        }
    }

    /// Adds `once` to an expectation of a brief state. Returns how long it may take while a timed
    /// fault lasts: a brief state comes before the repair, and any other may wait for it.
    fn await_if_brief(&mut self, expectation: &Expectation, follows_repair: bool) -> Duration {
        let Expectation { timing, claim, .. } = expectation;
        let held_for = timing.held_for.unwrap_or_default();
        if !is_passing(claim) && (follows_repair || !is_bad(claim)) {
            return held_for + timing.within.unwrap_or_default();
        }
        if timing.mode == Mode::Settled && timing.within.is_some() && timing.held_for.is_none() {
            let node = self.find(&self.mappings, expectation.position);
            self.add(node, "once", "true");
        }
        held_for
    }

    /// The command of an image did not run.
    fn leave_images_idle(&mut self, lab: &Lab) {
        for node in lab
            .nodes
            .iter()
            .filter(|it| !lab.cluster.members.contains(&it.name))
        {
            let software = &node.software;
            let boot = &node.software.boot;
            let has_image = software.image.is_some() || software.build.is_some();
            if has_image && boot.entrypoint.is_none() && boot.cmd.is_none() {
                self.add(self.find(&self.values, node.position), "entrypoint", "[]");
            }
        }
    }

    /// 0xFFFFFFFF left a property at its default.
    fn drop_ignored_values(&mut self, node: &Node) {
        for (key, value) in node
            .entries()
            .iter()
            .filter(|(key, _)| key.text != "properties")
        {
            match spelling::sets_none(&key.text, value) {
                true => self.push(node, Edit::Remove(key.span)),
                false => self.drop_ignored_values(value),
            }
        }
        node.items()
            .iter()
            .for_each(|it| self.drop_ignored_values(it));
    }

    /// Steps did not wait for an action or a shutdown, and a fault that is over at once took `for`.
    fn return_at_once(&mut self, lab: &Lab) {
        use NodeFault::{Reboot, ShutDown, StopService};
        for step in flatten(&lab.scenario) {
            match &step.kind {
                StepKind::Do(action, Ending::Succeeds) if action.has_ending() => {
                    self.add(self.find(&self.mappings, step.position), "wait", "false");
                }
                StepKind::Fault(fault) => {
                    let own = self.find(&self.mappings, fault.position);
                    let mut keys = own.iter().flat_map(|it| it.entries());
                    if let Some((own, (key, _))) = own.zip(keys.find(|(key, _)| key.text == "for"))
                        && is_over_at_once(&fault.kind)
                    {
                        self.push(own, Edit::Remove(key.span));
                    }
                    if let FaultKind::Node {
                        fault: Reboot | ShutDown | StopService,
                        ..
                    } = fault.kind
                        && !fault.may_miss
                    {
                        let step = self.find(&self.steps, fault.position);
                        self.add(step.filter(|it| it.child("do").is_none()), "wait", "false");
                    }
                }
                _ => {}
            }
        }
    }

    /// `import` left out the values that equalled its defaults, which were those of 2019.
    fn restore_omitted_values(&mut self, lab: &Lab) {
        let first = lab.scenario.first();
        let Some(setup) = first.filter(|it| it.name.as_deref() == Some("as-listed")) else {
            return;
        };
        for resource in lab.cluster.groups.iter().flat_map(|it| &it.resources) {
            let node = self.find(&self.values, resource.position);
            for (name, value) in [
                ("RestartPeriod", "900000"),
                ("RetryPeriodOnFailure", "3600000"),
            ] {
                let is_omitted = resource.common_properties.number(name).is_none();
                self.add(node.filter(|_| is_omitted), name, value);
            }
        }
        let timeouts = [
            ("ClusSvcHangTimeout", 60),
            ("ClusSvcRegroupStageTimeout", 5),
        ];
        let omitted = timeouts
            .iter()
            .filter(|(name, _)| !self.source.text().contains(name));
        let sets = Vec::from_iter(
            omitted.map(|(name, value)| format!("{{ do: set, property: {name}, value: {value} }}")),
        );
        // Its first `run` follows the forming of the cluster.
        let formed = setup
            .kind
            .inner()
            .iter()
            .find(|it| matches!(it.kind, StepKind::Run(_)));
        let formed = formed.filter(|_| !sets.is_empty());
        let formed = formed.and_then(|it| self.find(&self.mappings, it.position));
        self.add(formed, "then", &format!("[{}]", sets.join(", ")));
    }
}

/// Returns whether a claim is about a state on the way to another.
fn is_passing(claim: &Claim) -> bool {
    matches!(
        claim,
        Claim::Resource { is: None, .. }
            | Claim::Volume {
                is: VolumeKeyword::Paused,
                ..
            }
            | Claim::Replica {
                is: Some(ReplicaState::Synchronizing),
                ..
            }
            | Claim::VirtualDisk {
                is: VirtualDiskState::InService,
                ..
            }
            | Claim::ReplicatedDisk {
                is: Some(CopyState::CatchingUp),
                ..
            }
            | Claim::Node {
                is: NodeClaim::State(NodeState::Joining),
                ..
            }
    )
}

/// Returns whether a claim says that something does not work.
fn is_bad(claim: &Claim) -> bool {
    match claim {
        Claim::Cluster { is, .. } => *is == ClusterState::NotQuorate,
        Claim::Group(it) => it
            .is
            .map_or(it.owners.is_some_and(|it| it.at_most == Some(0)), |it| {
                it != GroupState::Online
            }),
        Claim::Resource { is, .. } => *is != Some(ResourceClaim::State(ResourceState::Online)),
        Claim::Volume { is, .. } => *is != VolumeKeyword::Direct,
        Claim::Replica { role, is, .. } => {
            *role == Some(ReplicaRole::Resolving)
                || matches!(
                    is,
                    Some(ReplicaState::NotSynchronizing | ReplicaState::Suspended)
                )
        }
        Claim::Guest { is, .. } => is.is_some_and(|it| it != GuestState::Running),
        Claim::Pool { is, .. } => *is != PoolState::Healthy,
        Claim::VirtualDisk { is, .. } => *is != VirtualDiskState::Healthy,
        Claim::ReplicatedDisk { is, .. } => is.is_some_and(|it| it != CopyState::InSync),
        Claim::Network { is, .. } => *is != NetworkState::Up,
        Claim::Nic { is, .. } => *is != InterfaceState::Up,
        Claim::Node { is, .. } => matches!(
            is,
            NodeClaim::State(NodeState::Down) | NodeClaim::Standing(NodeStanding::Quarantined)
        ),
        Claim::Witness(is) => *is != WitnessState::Online,
        Claim::LunHolder { holder, .. } | Claim::Neighbour { holder, .. } => holder.is_none(),
        Claim::Dns { resolves, .. } => resolves.is_empty(),
        Claim::Exec { exit, .. } => *exit != 0,
        Claim::Vote { .. }
        | Claim::Votes { .. }
        | Claim::Workload { .. }
        | Claim::Event { .. }
        | Claim::Log { .. } => false,
    }
}
