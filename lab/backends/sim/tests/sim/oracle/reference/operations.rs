//! Holds an operation that has to succeed to its job.

use std::time::Duration;

use admin_api::{MigrationType, Operation};
use base::{GroupId, NodeId};
use lab_file::model::Action;
use lab_plan::Names;

use super::answer::{Answer, Cause};
use super::claims::name;
use super::expectations::ROUNDING;
use super::record::{Item, Record, RoleSample, Sample};
use super::series::{Reading, TICK};
use super::{Objection, Rule};

/// An operation from its start to its end.
struct Performed<'a> {
    before: &'a Sample,
    /// From its end to the client's next request, or to the next fault or action.
    after: &'a [Sample],
}

/// Returns why the action of an item, which ended at `ended`, must not pass.
pub(super) fn objection(
    record: &Record<'_>,
    names: &Names,
    (item, action): (usize, &Action),
    ended: Duration,
) -> Option<Objection> {
    let first = record.first_sample(item);
    let samples = &record.samples[first..];
    let from = samples.partition_point(|it| it.at + ROUNDING < ended);
    let to = samples.partition_point(|it| it.at <= ended + TICK);
    let performed = Performed {
        before: &record.samples[first - 1],
        after: &samples[from.min(to - 1)..to],
    };
    let node = |name: &str| names.node(name).unwrap();
    let selected = match action {
        Action::Selected { selector, .. } => Some(node(name(selector))),
        Action::ExpectPage { nodes, .. } => Some(node(name(nodes))),
        _ => None,
    };
    let arrives = |role: &str, to: Option<NodeId>, keeps_guest| {
        let role = names.group(role).filter(|_| !takes_offline(record, item))?;
        performed.arrives(role, to, keeps_guest)
    };
    let (rule, cause) = match action.operation() {
        Some(Operation::MoveGroup { group, .. }) => arrives(group, selected, true),
        Some(Operation::OnlineGroup { group }) => names
            .group(group)
            .and_then(|role| performed.is_served(role, |_| true)),
        Some(Operation::FailOverAvailabilityGroup { group, to, .. }) => {
            arrives(group, Some(node(to)), false)
        }
        Some(Operation::MigrateVirtualMachine {
            group,
            to,
            migration,
        }) => {
            let keeps_guest = matches!(migration, MigrationType::Live | MigrationType::Quick);
            arrives(group, to.as_deref().map(node), keeps_guest)
        }
        Some(Operation::DrainNode { .. }) => {
            let mut roles = performed.before.roles.iter();
            roles.find_map(|(role, it)| {
                // A role that had failed before only has to leave.
                let has_served = Answer::any(it.serves.iter().copied()) == Answer::Yes;
                let is_drained = has_served && it.online_on == selected;
                is_drained.then(|| performed.arrives(*role, None, true))?
            })
        }
        Some(Operation::WriteVolume { .. }) => performed.completes_io(selected?),
        None if matches!(action, Action::ExpectPage { .. }) => performed.completes_io(selected?),
        _ => None,
    }?;
    Some(Objection {
        rule,
        cause,
        item: Some(item),
        at: ended,
    })
}

impl Performed<'_> {
    /// Checks that a role serves on its destination, or without one on another node than before.
    fn arrives(
        &self,
        role: GroupId,
        to: Option<NodeId>,
        keeps_guest: bool,
    ) -> Option<(Rule, Option<Cause>)> {
        let before = self.before.roles.get(&role)?;
        let has_run = Answer::any(before.serves.iter().copied()) == Answer::Yes;
        if keeps_guest && has_run && self.after(role).all(|it| it.boots > before.boots) {
            return Some((Rule::GuestRebooted, None));
        }
        self.is_served(role, |place| match to {
            Some(to) => place == to.index(),
            None => Some(place) != before.online_on.map(NodeId::index),
        })
    }

    /// Checks that a role serves on a node whose index fits.
    fn is_served(
        &self,
        role: GroupId,
        fits: impl Fn(usize) -> bool,
    ) -> Option<(Rule, Option<Cause>)> {
        // The client knows only the roles that the lab begins with.
        self.before.roles.get(&role)?;
        let answers = self
            .after(role)
            .flat_map(|it| it.serves.iter().copied().enumerate());
        let serves = Answer::any(answers.filter(|it| fits(it.0)).map(|it| it.1));
        let cause = Reading::Lenient.denial(serves)?;
        Some((Rule::NotOnItsDestination, Some(cause)))
    }

    fn after(&self, role: GroupId) -> impl Iterator<Item = &RoleSample> {
        self.after.iter().filter_map(move |it| it.roles.get(&role))
    }

    fn completes_io(&self, node: NodeId) -> Option<(Rule, Option<Cause>)> {
        let answers = self.after.iter().map(|it| it.volume[node.index()]);
        let cause = Reading::Lenient.denial(Answer::any(answers))?;
        Some((Rule::NotSo, Some(cause)))
    }
}

/// Tells whether an action before an item may have left a resource offline on purpose.
fn takes_offline(record: &Record<'_>, item: usize) -> bool {
    record.items[..item].iter().any(|(_, it)| match it {
        Item::Do(Action::CreateResource { .. }, _) => true,
        Item::Do(action, _) => matches!(
            action.operation(),
            Some(Operation::OfflineGroup { .. } | Operation::OfflineResource { .. })
        ),
        _ => false,
    })
}
