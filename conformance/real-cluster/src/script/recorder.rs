//! The Generic Script resources of cases: each becomes a resource of ours that records its calls.

use conformance::{Health, Observation};
use lab_file::model::{ResourceFault, Selector};

use super::faults::no_such_fault;
use super::{Operations, Script};
use crate::operation::{Own, RecorderFiles, RecorderFlag, RemoteOperation};
use crate::unfit;

impl Script {
    /// Returns the operations that create a recording resource. For the first such resource, they
    /// also install the recording script on all nodes.
    pub(super) fn recorder(
        &mut self,
        group: &str,
        name: &str,
        policy: Vec<RemoteOperation>,
    ) -> Vec<RemoteOperation> {
        let mut operations = match self.recorders.is_empty() {
            true => self.on_all_nodes(&RecorderFiles::Install),
            false => Vec::new(),
        };
        let resource = Own::resource(group, name);
        self.recorders
            .push((format!("{group}/{name}"), resource.clone()));
        let value = |operation| match operation {
            RemoteOperation::Set(property, value) => Some((property.name, value)),
            _ => None,
        };
        operations.push(RemoteOperation::AddRecorder {
            group: Own::group(group),
            resource,
            policy: policy.into_iter().filter_map(value).collect(),
        });
        operations
    }

    pub(super) fn is_recorder(&self, resource: &Own) -> bool {
        self.recorders.iter().any(|(_, it)| it == resource)
    }

    /// Returns the operations that set, on all nodes, the health check results of the resource at
    /// `path` (`group/resource`).
    pub(crate) fn health(&self, path: &str, health: Health) -> Operations {
        let found = self.recorders.iter().find(|(it, _)| it == path);
        let other = || unfit("only the health checks of a Generic Script can be scripted here");
        let (_, resource) = found.ok_or_else(other)?;
        // Set the IsAlive flag first, so that it is in place for the IsAlive that follows a failed
        // LooksAlive.
        let answers = [
            (RecorderFlag::IsAlive, health.is_alive),
            (RecorderFlag::LooksAlive, health.looks_alive),
        ];
        let failing = answers.into_iter().filter(|(_, healthy)| !healthy);
        let flags = failing.map(|(flag, _)| flag).collect();
        self.allowed(self.on_all_nodes(&RecorderFiles::Flags(resource.clone(), flags)))
    }

    /// Returns the operations that make a resource fail or hang on the node where it runs.
    pub(super) fn misbehave(
        &self,
        group: &str,
        name: &str,
        fault: ResourceFault,
        seen: &Observation,
    ) -> Operations {
        let flag = match fault {
            ResourceFault::Fail => RecorderFlag::Broken,
            ResourceFault::Hang => RecorderFlag::Hang,
            _ => return Err(no_such_fault()),
        };
        let flags = RecorderFiles::Flags(Own::resource(group, name), vec![flag]);
        let owner = self.picked(&Selector::OwnerOf(group.to_owned()), seen)?;
        let set = |node| RemoteOperation::Recorder(node, flags.clone());
        Ok(owner.into_iter().map(set).collect())
    }

    fn on_all_nodes(&self, what: &RecorderFiles) -> Vec<RemoteOperation> {
        let nodes = self.survey.members.iter();
        nodes
            .map(|it| RemoteOperation::Recorder(it.clone(), what.clone()))
            .collect()
    }
}
