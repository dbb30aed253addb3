//! Translates the steps of a case into operations on one real cluster, or refuses them with a
//! reason. Nothing is executed here, so the case's rehearsal in the simulator and its real run use
//! the same translation.
//!
//! The *subject file* is the user's description of a real cluster: its nodes, and the changes
//! allowed on it.

mod actions;
mod faults;
mod forming;
mod groups;
mod recorder;
mod spare;

use std::sync::Arc;
use std::time::Duration;

use conformance::{Observation, Of, Refusal};
use lab_file::model::Selector;

use crate::operation::{Member, Object, Own, Property, RemoteOperation};
use crate::survey::Survey;
use crate::{broken, dialect, guard, unfit};

type Operations = Result<Vec<RemoteOperation>, Refusal>;

pub(crate) const FORMS_NONE: &str = "it watches a cluster form, and a real one has formed before";

#[derive(Debug)]
pub(crate) struct Script {
    pub(crate) survey: Arc<Survey>,
    /// The lab file of the case.
    lab: String,
    /// The lab's network names, in the order of the cluster's networks.
    networks: Vec<String>,
    /// The operations that end the active faults, each with its due time if the fault is timed.
    standing: Vec<(Option<Duration>, RemoteOperation)>,
    // The number of partitions so far, which names their firewall rules.
    rules: u32,
    /// The resources that were created to record their calls, each with its `group/resource` path
    /// in the case.
    pub(crate) recorders: Vec<(String, Own)>,
}

impl Script {
    pub(crate) fn new(survey: Arc<Survey>) -> Self {
        Self {
            survey,
            lab: String::new(),
            networks: Vec::new(),
            standing: Vec::new(),
            rules: 0,
            recorders: Vec::new(),
        }
    }

    pub(crate) fn fault(&mut self, words: &str, seen: &Observation) -> Operations {
        let fault = lab_file::words::Context::of(&self.lab)
            .map_err(broken)?
            .fault(&known(seen), words)
            .map_err(broken)?;
        let operations = self.of_fault(&fault.kind, seen)?;
        let operations = self.allowed(operations)?;
        let until = fault.heal_after.map(|it| seen.at + it);
        let ends = operations.iter().filter_map(RemoteOperation::opposite);
        self.standing.extend(ends.map(|it| (until, it)));
        Ok(operations)
    }

    /// Returns the operations of several faults, in their order.
    pub(crate) fn faults(&mut self, faults: &[String], seen: &Observation) -> Operations {
        let each = faults.iter().map(|fault| self.fault(fault, seen));
        Ok(each.collect::<Result<Vec<_>, _>>()?.concat())
    }

    pub(crate) fn action(&mut self, words: &str, seen: &Observation) -> Operations {
        let action = lab_file::words::Context::of(&self.lab)
            .map_err(broken)?
            .action(&known(seen), words)
            .map_err(broken)?;
        let operations = self.of_action(&action, seen)?;
        self.allowed(operations)
    }

    /// Returns the time at which the next timed fault ends.
    pub(crate) fn next_due(&self) -> Option<Duration> {
        self.standing.iter().filter_map(|(until, _)| *until).min()
    }

    /// Removes and returns the operations that end the faults that are due.
    pub(crate) fn due(&mut self, now: Duration) -> Vec<RemoteOperation> {
        let over = self
            .standing
            .extract_if(.., |(until, _)| until.is_some_and(|it| it <= now));
        over.map(|(_, operation)| operation).collect()
    }

    pub(crate) fn read(&self, of: &Of, name: &str) -> Result<RemoteOperation, Refusal> {
        let of = match of {
            Of::Cluster => Object::Cluster,
            Of::Node(node) => Object::Node(self.member(node)?),
            Of::Group(group) => Object::Group(Own::group(group)),
            Of::Resource(group, name) => Object::Resource(Own::resource(group, name)),
            Of::Type(name) => Object::Type(name.clone()),
            Of::Network(_) | Of::Interface(..) => return Err(of_networks()),
        };
        Ok(RemoteOperation::Read(self.property(of, name)?))
    }

    pub(crate) fn member(&self, in_cases: &str) -> Result<Member, Refusal> {
        let found = self.survey.named().find(|(name, _)| name == in_cases);
        let none = || unfit("it needs a machine that is not a node of the cluster");
        found.map(|(_, it)| it.clone()).ok_or_else(none)
    }

    fn property(&self, of: Object, name: &str) -> Result<Property, Refusal> {
        if ["Name", "NodeName", "DependencyExpression"].contains(&name) {
            return Err(unfit("it goes by names, and a real cluster has others"));
        }
        Ok(Property {
            of,
            name: name.to_owned(),
        })
    }

    fn picked(&self, nodes: &Selector, seen: &Observation) -> Result<Vec<Member>, Refusal> {
        match nodes {
            Selector::All => Ok(self.survey.members.clone()),
            Selector::Name(name) => Ok(vec![self.member(name)?]),
            Selector::OwnerOf(group) => {
                let owner = seen
                    .owner(group)
                    .ok_or_else(|| broken("the group has no owner"))?;
                Ok(vec![self.member(owner)?])
            }
            Selector::List(parts) => {
                let parts = parts.iter().map(|it| self.picked(it, seen));
                Ok(parts.collect::<Result<Vec<_>, _>>()?.concat())
            }
            other => Err(unfit(format!("this subject cannot pick `{other}`"))),
        }
    }

    /// Checks operations against the subject file's permissions. Every change passes through here.
    fn allowed(&self, operations: Vec<RemoteOperation>) -> Operations {
        for operation in &operations {
            dialect::command(operation, &self.survey.file)?;
            guard::admit(operation, &self.survey.file).map_err(unfit)?;
            if !self.survey.allows(operation.needs()) {
                return Err(unfit(format!(
                    "it needs `{}` in `may`",
                    operation.needs().label()
                )));
            }
        }
        Ok(operations)
    }
}

fn known(seen: &Observation) -> Vec<(String, Vec<String>)> {
    let groups = seen.groups.iter();
    groups
        .map(|(name, it)| (name.clone(), it.resources.keys().cloned().collect()))
        .collect()
}

/// Returns operations that set those properties that have a value.
fn settings<const N: usize>(of: &Object, values: [(&str, Option<u32>); N]) -> Vec<RemoteOperation> {
    let set = |(name, value): (&str, Option<u32>)| Some(setting(of, name, value?));
    values.into_iter().filter_map(set).collect()
}

fn setting(of: &Object, name: &str, value: impl ToString) -> RemoteOperation {
    let of = of.clone();
    let name = name.to_owned();
    RemoteOperation::Set(Property { of, name }, value.to_string())
}

fn of_networks() -> Refusal {
    unfit("it goes by the properties of networks, which a real cluster has its own of")
}

fn never(what: &str) -> Refusal {
    unfit(format!("it {what}, which is never done to a real cluster"))
}
