//! Evaluates claims (the conditions of expectations) about groups, resources and the witness.

use std::collections::BTreeSet;

use base::{
    GroupId, GroupState, NodeId, NodeSet, NodeStanding, NodeState, ResourceId, ResourceState,
};
use lab_backend::backend::TouchCursor;
use lab_backend::observation::GroupSeen;
use lab_file::model::{GroupClaim, NodeChange, ResourceClaim, Selector, WitnessState};

use super::{Evaluator, Mismatch, Observed, Truth, contains, refuted, unselected, within};
use crate::session::{groups_of, picks_group};

/// What the earlier checks of one claim about groups have found, so that the next check looks only
/// at the groups that did not fit or may have changed.
#[derive(Debug, Default)]
pub struct Checked {
    /// The group at which the next check begins: the one that failed the last.
    blocker: Option<GroupId>,
    /// What was false of that group, as long as it is not touched.
    refutation: Option<String>,
    /// The groups of the claim that are not known to fit; `None` for all.
    open: Option<BTreeSet<GroupId>>,
    cursor: TouchCursor,
}

impl Checked {
    /// Makes the next check name the first group that does not fit.
    pub fn begin_at_first(&mut self) {
        (self.blocker, self.refutation) = (None, None);
    }
}

impl Evaluator<'_> {
    pub(super) fn groups(&mut self, claim: &GroupClaim, checked: &mut Checked) -> Truth {
        let plan = self.view.plan();
        let start = checked.blocker.unwrap_or(GroupId(0));
        // An earlier result stands until its group is touched (may have changed), unless the claim
        // has a selector whose nodes can change meanwhile.
        let is_local = !matches!(&claim.node, Some(NodeChange::Is(nodes)) if !is_fixed(nodes));
        let is_picked = |it: &GroupId| picks_group(plan, &claim.groups, *it);
        let touched = self
            .view
            .touched_since(&mut checked.cursor)
            .filter(|_| is_local);
        match (&mut checked.open, touched) {
            (Some(open), Some(touched)) => open.extend(touched.iter().copied().filter(is_picked)),
            _ => checked.open = None,
        }
        match &checked.refutation {
            Some(why) if touched.is_some_and(|it| !it.contains(&start)) => {
                return refuted(why.clone());
            }
            _ => checked.refutation = None,
        }
        if checked.open.is_none() {
            // While the same group does not fit, the others need not even be listed.
            if let Some(blocker) = checked.blocker.filter(is_picked) {
                self.check_group(blocker, claim, checked)?;
            }
            let all = groups_of(self.view.plan(), &claim.groups).map_err(unselected)?;
            checked.open = Some(BTreeSet::from_iter(all));
        }
        let next = |open: &BTreeSet<GroupId>| open.range(start..).next().or(open.first()).copied();
        while let Some(group) = checked.open.as_ref().and_then(next) {
            self.check_group(group, claim, checked)?;
        }
        Ok(())
    }

    /// Checks one group, and records the result.
    fn check_group(&mut self, group: GroupId, claim: &GroupClaim, checked: &mut Checked) -> Truth {
        self.group(group, claim).inspect_err(|mismatch| {
            checked.blocker = Some(group);
            if let Mismatch::False(why) = mismatch {
                checked.refutation = Some(why.clone());
            }
        })?;
        if let Some(open) = &mut checked.open {
            open.remove(&group);
        }
        Ok(())
    }

    fn group(&mut self, group: GroupId, claim: &GroupClaim) -> Truth {
        let name = self.view.plan().names.of_group(group);
        let seen = self.observe(group, claim)?;
        if let Some(is) = claim.is
            && seen.state != Some(is)
        {
            let found = match seen.state {
                Some(state) => format!("{state}{}", self.where_(seen.owners)),
                None => format!("owned by several nodes{}", self.where_(seen.owners)),
            };
            return refuted(format!("{name} is {found}"));
        }
        if let (Some(GroupState::Online), Some(owner)) = (claim.is, seen.owner())
            && let Some(why) = self.view.group_outage(group, owner)
        {
            return refuted(format!("{name} serves no client: {why}"));
        }
        let hung = self.view.hung_owners(group);
        if claim.is == Some(GroupState::Offline) && !hung.is_empty() {
            return refuted(format!(
                "{name} still runs{}, whose cluster service hangs",
                self.where_(hung)
            ));
        }
        let owning = self
            .view
            .primaries(group)
            .unwrap_or(seen.owners)
            .union(hung);
        if let Some(owners) = claim.owners
            && !within(owners, owning.len())
        {
            let count = base::counted(owning.len(), "owner");
            let on = self.where_(owning);
            return refuted(format!("{name} has {count}{on}"));
        }
        if let Some(wanted) = claim.failovers {
            let count = self.view.failovers(group)?;
            if !within(wanted, count) {
                return refuted(format!(
                    "{name} has failed over {}",
                    base::counted(count, "time")
                ));
            }
        }
        let owner = seen.owner();
        let names_owner = claim.node.is_some() || claim.site.is_some();
        if let Some(owner) = owner.filter(|_| names_owner && claim.is.is_none())
            && seen.owners.is_empty()
            && self.has_lost_its_role(owner, group)?
        {
            let owner = self.view.plan().names.of_node(owner);
            return refuted(format!(
                "{name} runs nowhere: its last owner {owner} is down"
            ));
        }
        if let Some(change) = &claim.node {
            self.change(group, &name, owner, change)?;
        }
        if let Some(site) = &claim.site {
            let plan = self.view.plan();
            let at = owner.and_then(|node| plan.member(node)?.machine.site.as_ref());
            if at != Some(site) {
                let at = at.map_or("no site".to_owned(), |at| format!("site {at}"));
                return refuted(format!("{name} is at {at}, not at site {site}"));
            }
        }
        Ok(())
    }

    fn change(
        &mut self,
        group: GroupId,
        name: &str,
        owner: Option<NodeId>,
        change: &NodeChange,
    ) -> Truth {
        let mark = self.view.mark();
        let (before, cause) = match (change, mark.moved_from.get(&group)) {
            (NodeChange::Changed, Some(from)) => (Some(*from), "move"),
            _ => (mark.owners.get(&group).copied(), "fault"),
        };
        let Some(owner) = owner else {
            return refuted(format!("{name} has no one owner"));
        };
        let fits = match change {
            NodeChange::Changed => before.is_some_and(|before| before != owner),
            NodeChange::Unchanged => before == Some(owner),
            NodeChange::Is(nodes) => self
                .view
                .select(nodes)
                .map_err(unselected)?
                .contains(&owner),
        };
        if fits {
            return Ok(());
        }
        let names = &self.view.plan().names;
        let before = before.filter(|_| !matches!(change, NodeChange::Is(_)));
        let before = before.map(|it| format!(", before the {cause} by {}", names.of_node(it)));
        let owner = names.of_node(owner);
        let before = before.unwrap_or_default();
        refuted(format!("{name} is owned by {owner}{before}"))
    }

    /// Observes a role. One whose guest migrates live may count as online on its host.
    fn observe(&self, group: GroupId, claim: &GroupClaim) -> Observed<GroupSeen> {
        let mut seen = self.view.group(group)?;
        if claim.is == Some(GroupState::Online)
            && seen.state != claim.is
            && let Some(host) = self.view.migration_host(group)
        {
            (seen.state, seen.owners) = (claim.is, NodeSet::one(host));
        }
        Ok(seen)
    }

    /// Returns whether `owner`, the role's owner in the cluster's group table, is down and has lost
    /// the role. An isolated node keeps a role with a virtual machine, because the cluster waits
    /// for it.
    fn has_lost_its_role(&self, owner: NodeId, group: GroupId) -> Observed<bool> {
        let seen = self.view.node(owner)?;
        let is_awaited =
            seen.standing == NodeStanding::Isolated && self.view.plan().model.has_machine(group);
        Ok(seen.state == NodeState::Down && !is_awaited)
    }

    pub(super) fn resource(
        &self,
        group: &str,
        resource: &str,
        is: Option<ResourceClaim>,
        status: Option<&str>,
    ) -> Truth {
        let plan = self.view.plan();
        let id = plan.names.resource(group, resource);
        let id = id.filter(|it| plan.model.resources.contains_key(it));
        let id =
            id.ok_or_else(|| Mismatch::False(format!("there is no resource {group}/{resource}")))?;
        let state = self.view.resource(id)?;
        let label = state.map_or("on several nodes", ResourceState::label);
        if is.is_some_and(|is| !state.is_some_and(|it| is.holds_in(it))) {
            return refuted(format!("{group}/{resource} is {label}"));
        }
        self.check_service(id, is.and(state))?;
        let Some(wanted) = status else {
            return Ok(());
        };
        let mut parts = self.view.status(id)?;
        parts.insert(0, label.to_owned());
        let status = parts.join("; ");
        if contains(&status, wanted) {
            return Ok(());
        }
        refuted(format!("the status of {group}/{resource} is `{status}`"))
    }

    /// Checks that a resource which is expected to be online serves clients on its node.
    fn check_service(&self, id: ResourceId, is: Option<ResourceState>) -> Truth {
        match is {
            Some(ResourceState::Online) => self.view.resource_outage(id).map_or(Ok(()), refuted),
            _ => Ok(()),
        }
    }

    pub(super) fn witness(&self, is: WitnessState) -> Truth {
        let resource = self.view.plan().witness_resource;
        let resource =
            resource.ok_or_else(|| Mismatch::False("the cluster has no witness".to_owned()))?;
        let state = self.view.resource(resource)?;
        let wanted = match is {
            WitnessState::Online => ResourceState::Online,
            WitnessState::Offline => ResourceState::Offline,
            WitnessState::Failed => ResourceState::Failed,
        };
        if state == Some(wanted) {
            return self.check_service(resource, state);
        }
        let found = state.map_or("on several nodes", ResourceState::label);
        refuted(format!("the witness is {found}"))
    }

    fn where_(&self, nodes: NodeSet) -> String {
        if nodes.is_empty() {
            return String::new();
        }
        format!(" on {}", self.names(nodes))
    }
}

/// Returns whether a selector picks the same nodes whatever the state of the cluster is.
fn is_fixed(nodes: &Selector) -> bool {
    match nodes {
        Selector::Name(_) | Selector::Glob(_) | Selector::Site(_) => true,
        Selector::List(parts) => parts.iter().all(is_fixed),
        Selector::Not(others) => is_fixed(others),
        _ => false,
    }
}
