//! Static checks of expectations: an expectation's timeout must leave time for failure detection,
//! and the scenario must be able to affect whether the expectation holds.

use std::collections::BTreeMap;
use std::time::Duration;

use base::NodeState;

use super::flatten;
use crate::diagnostic::Diagnostic;
use crate::model::{
    Bounds, Claim, EXEC_TIMEOUT, Expectation, Fault, FaultKind, Lab, Mode, NodeChange, NodeClaim,
    NodeFault, ResourceKind, Selector, Start, Step, StepKind, Timing, Witness,
};
use crate::rule::Rule;
use crate::span_text;
use crate::syntax::Decoder;

/// Runs the checks on a scenario.
pub(crate) fn check(steps: &[Step], lab: &Lab, decoder: &mut Decoder<'_>) {
    let detection = detection(lab);
    Walk {
        detection,
        decoder,
        since_fault: None,
        // A settled start has owners to compare with.
        any_fault: lab.start == Start::Settled,
        owners: BTreeMap::new(),
        lost_owners: BTreeMap::new(),
        lab,
    }
    .steps(steps);
    check_vacuous(steps, lab, decoder);
}

/// Returns the minimum time to detect a silent node: heartbeat interval times threshold.
fn detection(lab: &Lab) -> Duration {
    let defaults = lab.cluster.generation.defaults();
    heartbeat_timeout(
        lab,
        "SameSubnet",
        defaults.same_subnet_delay,
        defaults.same_subnet_threshold,
    )
}

/// Multiplies the properties `…Delay` and `…Threshold` of a prefix, given their defaults.
fn heartbeat_timeout(lab: &Lab, prefix: &str, delay: Duration, threshold: u32) -> Duration {
    let given = &lab.cluster.properties;
    let delay = given.time(&format!("{prefix}Delay")).unwrap_or(delay);
    delay.saturating_mul(
        given
            .number(&format!("{prefix}Threshold"))
            .unwrap_or(threshold),
    )
}

/// Returns the longest time to detect a lost node. It is the largest heartbeat timeout that applies
/// to the lab: same-subnet, cross-subnet (if the lab has routers or several sites) or cross-site
/// (if it has several sites).
pub(super) fn longest_detection(lab: &Lab) -> Duration {
    let defaults = lab.cluster.generation.defaults();
    let has_sites = lab.sites.len() > 1;
    let cross_subnet = (has_sites || !lab.routers.is_empty()).then(|| {
        heartbeat_timeout(
            lab,
            "CrossSubnet",
            defaults.cross_subnet_delay,
            defaults.cross_subnet_threshold,
        )
    });
    let cross_site = has_sites.then(|| {
        heartbeat_timeout(
            lab,
            "CrossSite",
            defaults.cross_site_delay,
            defaults.cross_site_threshold,
        )
    });
    detection(lab).max(cross_subnet.max(cross_site).unwrap_or_default())
}

struct Walk<'d, 's> {
    detection: Duration,
    decoder: &'d mut Decoder<'s>,
    /// An upper bound on the time since the latest fault, if only missed heartbeats reveal that
    /// fault. `None` if there was no such fault, or if a later step may also change the cluster.
    since_fault: Option<Duration>,
    // Whether `changed` and `unchanged` have earlier owners to compare with.
    any_fault: bool,
    /// The owner of each group according to the latest expectation, until a step may have changed
    /// it.
    owners: BTreeMap<String, String>,
    /// The groups whose owner the latest fault hit, with that owner's name if it is known.
    lost_owners: BTreeMap<String, Option<String>>,
    lab: &'d Lab,
}

impl Walk<'_, '_> {
    fn steps(&mut self, steps: &[Step]) {
        for step in steps {
            self.step(step);
        }
    }

    fn step(&mut self, step: &Step) {
        match &step.kind {
            StepKind::Fault(fault) => {
                self.any_fault = true;
                self.since_fault = needs_detection(&fault.kind).then_some(Duration::ZERO);
                self.note_lost_owners(fault);
            }
            StepKind::Do(..) => {
                self.since_fault = None;
                self.owners.clear();
            }
            StepKind::Random(_) | StepKind::Drill(_) => {
                self.any_fault = true;
                self.since_fault = None;
                self.owners.clear();
                self.lost_owners.clear();
            }
            StepKind::Run(time) => self.pass(*time),
            StepKind::Expect(claims) => {
                claims.iter().for_each(|claim| self.expectation(claim));
                claims.iter().for_each(|claim| self.note_owner(claim));
                let longest = claims.iter().map(longest).max().unwrap_or_default();
                self.pass(longest);
            }
            StepKind::Serial(inner) => self.steps(inner),
            StepKind::Parallel(inner) => self.parallel(inner),
            StepKind::Repeat { steps, .. } | StepKind::Ask { steps, .. } => self.steps(steps),
            StepKind::When { condition, steps } => {
                self.pass(longest(condition));
                self.steps(steps);
            }
        }
    }

    /// Walks parallel steps in file order, without letting time pass between them.
    fn parallel(&mut self, steps: &[Step]) {
        for step in steps {
            let before = self.since_fault;
            self.step(step);
            if let (Some(before), Some(after)) = (before, self.since_fault) {
                self.since_fault = Some(before.min(after));
            }
        }
        self.since_fault = None;
    }

    fn pass(&mut self, time: Duration) {
        if let Some(since) = &mut self.since_fault {
            *since = since.saturating_add(time);
        }
    }

    fn expectation(&mut self, expectation: &Expectation) {
        let span = self.decoder.source.line_from(expectation.position);
        let whole = !self.decoder.sink.has_errors();
        if whole && !self.any_fault && compares_owners(&expectation.claim) {
            self.decoder.sink.report(
                Diagnostic::warning(
                    Rule::VacuousExpectation,
                    span,
                    "no fault came before, so there is no owner to compare with",
                )
                .hint("put it after a fault, or name the node"),
            );
        }
        let Some(since) = self.since_fault else {
            return;
        };
        let time = since.saturating_add(deadline(expectation.timing));
        let presupposes = presupposes_detection(&expectation.claim)
            || self.expects_other_owner(&expectation.claim);
        if presupposes && time < self.detection {
            let message = format!(
                "this cannot come true: a lost node is noticed after {} at the earliest, but \
                 the step allows only {}",
                span_text(self.detection),
                span_text(time)
            );
            self.decoder.sink.report(
                Diagnostic::error(Rule::ImpossibleWithin, span, message).hint(
                    "raise `within`, or shorten `cluster.heartbeat` (`every` times `missed`)",
                ),
            );
        }
    }
}

impl Walk<'_, '_> {
    /// Records the groups whose owner a fault hits. A fault on the selector `owner-of(group)`
    /// counts only if it lasts long enough to be detected.
    fn note_lost_owners(&mut self, fault: &Fault) {
        self.lost_owners.clear();
        let before = std::mem::take(&mut self.owners);
        let FaultKind::Node { nodes, .. } = &fault.kind else {
            return;
        };
        if let Selector::OwnerOf(group) = nodes
            && fault.heal_after.is_none_or(|after| after >= self.detection)
        {
            self.lost_owners.insert(group.clone(), None);
        }
        let hit = nodes.fixed_nodes(self.lab).unwrap_or_default();
        for (group, owner) in before {
            let owner_lost = self.lost_owners.contains_key(&group) || hit.contains(&owner);
            if owner_lost {
                self.lost_owners.insert(group, Some(owner));
            }
        }
    }

    /// Remembers the owner that an expectation names.
    fn note_owner(&mut self, expectation: &Expectation) {
        if let Claim::Group(claim) = &expectation.claim
            && let Selector::Name(group) = &claim.groups
            && let Some(NodeChange::Is(Selector::Name(node))) = &claim.node
        {
            self.owners.insert(group.clone(), node.clone());
        }
    }

    /// Returns whether a claim expects a group to have left its owner, where the latest fault hit
    /// that owner.
    fn expects_other_owner(&self, claim: &Claim) -> bool {
        let Claim::Group(claim) = claim else {
            return false;
        };
        let (Selector::Name(group), Some(NodeChange::Is(wanted))) = (&claim.groups, &claim.node)
        else {
            return false;
        };
        match self.lost_owners.get(group) {
            None => false,
            Some(None) => true,
            Some(Some(owner)) => wanted
                .fixed_nodes(self.lab)
                .is_some_and(|wanted| !wanted.contains(owner)),
        }
    }
}

/// Returns the longest time by which a claim may come true.
fn deadline(timing: Timing) -> Duration {
    timing.within.unwrap_or(match timing.mode {
        Mode::Settled | Mode::Once => Duration::MAX,
        _ => Duration::ZERO,
    })
}

/// Returns the longest time that checking an expectation can take.
fn longest(expectation: &Expectation) -> Duration {
    let timing = expectation.timing;
    let within = match timing.mode {
        Mode::Settled => Duration::MAX,
        _ => deadline(timing),
    };
    let command = match expectation.claim {
        Claim::Exec { timeout, .. } => timeout.unwrap_or(EXEC_TIMEOUT),
        _ => Duration::ZERO,
    };
    let held_for = timing.held_for.unwrap_or_default();
    within.saturating_add(held_for).saturating_add(command)
}

/// Returns whether only missed heartbeats reveal the fault.
fn needs_detection(fault: &FaultKind) -> bool {
    match fault {
        FaultKind::Node { fault, .. } => {
            matches!(
                fault,
                NodeFault::PowerOff | NodeFault::Crash | NodeFault::Pause | NodeFault::Hang
            )
        }
        _ => false,
    }
}

fn presupposes_detection(claim: &Claim) -> bool {
    match claim {
        Claim::Group(group) => group.node == Some(NodeChange::Changed),
        Claim::Node { is, .. } => *is == NodeClaim::State(NodeState::Down),
        _ => false,
    }
}

fn compares_owners(claim: &Claim) -> bool {
    match claim {
        Claim::Group(group) => {
            matches!(
                group.node,
                Some(NodeChange::Changed | NodeChange::Unchanged)
            )
        }
        _ => false,
    }
}

/// Warns of expectations that nothing can affect.
fn check_vacuous(steps: &[Step], lab: &Lab, decoder: &mut Decoder<'_>) {
    // An invalid step is missing from `steps`, and may be the one that affects an expectation.
    if decoder.sink.has_errors() {
        return;
    }
    let last = last_step(steps);
    let known = Known::new(steps, lab);
    // An expectation right after a fault or action is fine even as the last step, because the run
    // goes on until the cluster has reacted.
    let mut follows_change = false;
    for step in flatten(steps) {
        let claims = match &step.kind {
            StepKind::Expect(claims) => claims,
            StepKind::Serial(_) => continue,
            kind => {
                follows_change = matches!(kind, StepKind::Fault(_) | StepKind::Do(..));
                continue;
            }
        };
        for expectation in claims {
            let at_end = expectation.timing.always && last.is_some_and(|it| std::ptr::eq(it, step));
            let reason = if at_end && !follows_change && !steps.iter().any(|it| it.kind.disturbs())
            {
                Some("`always` is in the last step, so it is checked for no time at all".to_owned())
            } else {
                why_unaffected(&expectation.claim, &known, lab)
            };
            if let Some(reason) = reason {
                let span = decoder.source.line_from(expectation.position);
                decoder.sink.report(
                    Diagnostic::warning(Rule::VacuousExpectation, span, reason)
                        .hint("an expectation that cannot fail proves nothing"),
                );
            }
        }
    }
}

/// Returns the last step of the scenario, descending into serial steps.
fn last_step(steps: &[Step]) -> Option<&Step> {
    let last = steps.last()?;
    match &last.kind {
        StepKind::Serial(inner) => last_step(inner),
        _ => Some(last),
    }
}

fn unbounded(bounds: Option<Bounds>, of: &str) -> Option<String> {
    let anything = bounds.filter(|it| it.at_least == 0 && it.at_most.is_none());
    anything.map(|_| format!("these bounds allow any number of {of}"))
}

/// The witnesses and resources that the cluster has at the start or gets from a step.
struct Known<'a> {
    witnesses: Vec<Witness>,
    resources: Vec<&'a ResourceKind>,
}

impl<'a> Known<'a> {
    fn new(steps: &'a [Step], lab: &'a Lab) -> Self {
        let mut witnesses = vec![lab.cluster.witness.clone()];
        for step in flatten(steps) {
            if let StepKind::Do(action, _) = &step.kind
                && let Some(admin_api::Operation::SetQuorum { witness, .. }) = action.operation()
            {
                witnesses.push(witness.clone().into());
            }
        }
        let resources = lab.resources_with(steps).into_iter();
        let resources = resources.map(|it| &it.kind).collect();
        Self {
            witnesses,
            resources,
        }
    }
}

/// Returns why nothing in the lab can affect the claim, if that is so.
fn why_unaffected(claim: &Claim, known: &Known<'_>, lab: &Lab) -> Option<String> {
    match claim {
        Claim::Group(group) => {
            unbounded(group.owners, "owners").or_else(|| unbounded(group.failovers, "failovers"))
        }
        Claim::Guest { boots, .. } => unbounded(*boots, "boots"),
        Claim::LunHolder { lun, .. } => {
            let witness = known.witnesses.contains(&Witness::Disk(lun.clone()));
            let used = known.resources.iter().any(|kind| match kind {
                ResourceKind::PhysicalDisk { lun: own }
                | ResourceKind::ClusterSharedVolume { lun: own } => own == lun,
                _ => false,
            });
            let used = witness || used;
            (!used).then(|| format!("nothing in the cluster uses `{lun}`"))
        }
        Claim::Dns { name, .. } => {
            let label = lab.dns_label(name);
            let registered = known.resources.iter().any(|kind| match kind {
                ResourceKind::NetworkName { name }
                | ResourceKind::DistributedNetworkName { name } => name.eq_ignore_ascii_case(label),
                _ => false,
            });
            let known = registered || lab.cluster.name.eq_ignore_ascii_case(label);
            (!known).then(|| format!("nothing in the cluster registers the name `{name}`"))
        }
        Claim::Node { nodes, .. } | Claim::Vote { nodes, .. } => {
            let picked = nodes.fixed_nodes(lab)?;
            let member = |node: &String| lab.cluster.members.contains(node);
            let nobody = !picked.iter().any(member);
            nobody.then(|| format!("`{nodes}` matches no member of the cluster"))
        }
        Claim::Cluster { .. }
        | Claim::Resource { .. }
        | Claim::Volume { .. }
        | Claim::Replica { .. }
        | Claim::Pool { .. }
        | Claim::VirtualDisk { .. }
        | Claim::ReplicatedDisk { .. }
        | Claim::Network { .. }
        | Claim::Nic { .. }
        | Claim::Witness(_)
        | Claim::Votes { .. }
        | Claim::Neighbour { .. }
        | Claim::Workload { .. }
        | Claim::Event { .. }
        | Claim::Log { .. }
        | Claim::Exec { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_heartbeats_between_sites_lengthen_the_detection() {
        let text = "lab: 6
name: two-sites
sites: { east: {}, west: {} }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { n1: { networks: [lan], site: east }, n2: { networks: [lan], site: west } }
cluster: { name: CLU1, address: 10.0.0.100, heartbeat: { cross-site: { every: 2s, missed: 60 } } }
";
        let checked = crate::check("two-sites.lab.yaml", text.as_bytes());
        let lab = checked.lab.expect("the lab is valid");
        assert_eq!(longest_detection(&lab), Duration::from_secs(120));
    }
}
