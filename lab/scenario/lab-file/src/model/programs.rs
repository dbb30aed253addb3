//! The programs that a lab's resources run on the backends with real processes.

use std::collections::BTreeSet;

use base::restype::{Dll, Hosted, Runner};

use super::{Action, Lab, RegisteredType, Resource, ResourceKind, Step, StepKind};

/// The working directory of programs, unless their resource has an absolute `directory`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum WorkingDirectory {
    /// In the directory of their own node.
    #[default]
    Node,
    /// The folder in which the lab was started; in a container, the root folder.
    Inherit,
}

impl Lab {
    /// Returns the command lines of all services, resource types and resources, including resources
    /// that scenario steps create.
    #[must_use]
    pub fn command_lines(&self) -> Vec<&str> {
        let services = self.nodes.iter().flat_map(|node| &node.services);
        let services = services.map(|(_, command)| command.as_str());
        let programs = self.hosted().filter_map(Hosted::command_line);
        let checks = [Hosted::LOOKS_ALIVE, Hosted::IS_ALIVE];
        let checks = checks.into_iter().flat_map(|it| self.values_of(it));
        let types = self.cluster.resource_types.iter();
        let plug_ins = types.filter_map(|it| it.program.as_deref());
        let all = services.chain(programs).chain(checks).chain(plug_ins);
        all.collect()
    }

    /// Returns whether a resource runs a program of the user's: its own command, or a service that
    /// a node defines.
    #[must_use]
    pub fn runs_program(&self, resource: &Resource) -> bool {
        let ResourceKind::Hosted(hosted) = &resource.kind else {
            return false;
        };
        hosted.command_line().is_some()
            || hosted.service().is_some_and(|it| self.declares_service(it))
    }

    pub(crate) fn declares_service(&self, name: &str) -> bool {
        let mut services = self.nodes.iter().flat_map(|node| &node.services);
        services.any(|(service, _)| service == name)
    }

    /// Returns each Generic Service whose service no machine declares, with that service. The
    /// simulator takes it as installed everywhere.
    pub fn modelled_services(&self) -> impl Iterator<Item = (&Resource, &str)> {
        let services = self.nodes.iter().flat_map(|node| &node.services);
        let declared = BTreeSet::from_iter(services.map(|(name, _)| name.as_str()));
        let resources = self.resources_with(&self.scenario).into_iter();
        resources.filter_map(move |resource| match &resource.kind {
            ResourceKind::Hosted(it) if matches!(it.runner(), Runner::Service { .. }) => {
                Some((resource, it.service().filter(|it| !declared.contains(it))?))
            }
            _ => None,
        })
    }

    /// Returns the non-empty values of one private property across all [`Hosted`] resources, such
    /// as generic applications and services.
    pub fn values_of<'a>(&'a self, property: &'a str) -> impl Iterator<Item = &'a str> {
        let values = self.hosted().map(|it| it.value(property));
        values.filter(|it| !it.is_empty())
    }

    /// Returns the registered types that are implemented by a resource DLL.
    pub fn dlls(&self) -> impl Iterator<Item = (&RegisteredType, Dll<'_>)> {
        let types = self.cluster.resource_types.iter();
        types.filter_map(|it| Some((it, Dll::of_program(it.program.as_ref()?)?)))
    }

    /// Returns the first Generic Script whose program is a VBScript file.
    #[must_use]
    pub fn vbscript(&self) -> Option<&Resource> {
        let mut resources = self.resources_with(&self.scenario).into_iter();
        resources.find(|resource| match &resource.kind {
            ResourceKind::Hosted(it) if it.kind().is_script() => {
                it.command_line().is_some_and(is_vbscript)
            }
            _ => false,
        })
    }

    fn hosted(&self) -> impl Iterator<Item = &Hosted> {
        let resources = self.resources_with(&self.scenario).into_iter();
        resources.filter_map(|resource| match &resource.kind {
            ResourceKind::Hosted(hosted) => Some(hosted),
            _ => None,
        })
    }

    /// Returns the resources of the cluster, and those that these steps create.
    pub(crate) fn resources_with<'a>(&'a self, steps: &'a [Step]) -> Vec<&'a Resource> {
        let groups = self.cluster.groups.iter();
        let mut resources: Vec<&Resource> = groups.flat_map(|it| &it.resources).collect();
        for step in crate::resolve::flatten(steps) {
            match &step.kind {
                StepKind::Do(Action::CreateGroup { group, .. }, _) => {
                    resources.extend(&group.resources)
                }
                StepKind::Do(Action::CreateResource { resource, .. }, _) => {
                    resources.push(resource)
                }
                _ => {}
            }
        }
        resources
    }
}

/// Returns whether a command line's program, not merely an argument, is a VBScript file. A Windows
/// path may contain spaces without quotes.
fn is_vbscript(command_line: &str) -> bool {
    let line = command_line.trim().to_ascii_lowercase();
    let first = line.split(' ').next().unwrap_or_default();
    let program = match line.strip_prefix(['"', '\'']) {
        Some(quoted) => quoted.split(['"', '\'']).next().unwrap_or_default(),
        None if first.contains('\\') => &line,
        None => first,
    };
    program.ends_with(".vbs") || program.ends_with(".vbe")
}
