//! The parameters of a resource that is opaque to the cluster service: a program, a service, a
//! script, or a model (a simulated resource). The descriptor of the resource's type declares them.

use std::time::Duration;

use super::{ResourceKind, Runner};
use crate::migration::Migration;
use crate::property::Unset;
use crate::{DiskId, NetworkId};

/// The type and the private properties of a resource, as its host gets them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hosted {
    /// The name of its type, built in or registered.
    pub type_name: String,
    /// The *start properties*: the declared private properties that the resource is started with,
    /// as names and values. Numbers are decimal.
    pub values: Vec<(String, String)>,
    /// Private properties that no descriptor declares. Only plug-ins get them.
    pub named: Vec<(String, String)>,
}

impl Hosted {
    /// The name of the property that holds a plug-in's command line. It is stored with the resource
    /// if the resource's type is Plug-in, and with the type if an administrator has registered that
    /// type.
    pub const PROGRAM: &'static str = "Program";
    /// The user account that runs a generic resource's program. This property and the next four are
    /// our own, and are empty unless a lab file sets them.
    pub const USER: &'static str = "ProgramUser";
    /// The program's environment variables, as a JSON object.
    pub const ENVIRONMENT: &'static str = "ProgramEnvironment";
    /// The command line of LooksAlive.
    pub const LOOKS_ALIVE: &'static str = "LooksAliveCommand";
    /// The command line of IsAlive.
    pub const IS_ALIVE: &'static str = "IsAliveCommand";
    /// The timeout of the LooksAlive and IsAlive commands, in milliseconds.
    pub const CHECK_TIMEOUT: &'static str = "CheckTimeout";
    /// How long SQL Server may send no health report, in milliseconds.
    pub const HEALTH_CHECK_TIMEOUT: &'static str = "HealthCheckTimeout";
    /// The classes of SQL Server errors that fail its resource.
    pub const FAILURE_CONDITION_LEVEL: &'static str = "FailureConditionLevel";
    /// The timeout of an availability group's lease, in milliseconds. A primary replica keeps
    /// running for half of this time without a renewal.
    pub const LEASE_TIMEOUT: &'static str = "LeaseTimeout";
    /// The replicas of an availability group, as `NODE:COMMIT:FAILOVER` with spaces between them.
    /// This property and those after it are our own, not Windows Server's; their times are
    /// milliseconds.
    pub const REPLICAS: &'static str = "LabReplicas";
    /// How long a primary replica waits for a secondary.
    pub const SESSION_TIMEOUT: &'static str = "LabSessionTimeout";
    /// How long a secondary replica takes to catch up.
    pub const CATCH_UP: &'static str = "LabCatchUp";
    /// How far an asynchronous replica is behind.
    pub const LAG: &'static str = "LabLag";
    /// How many synchronized secondaries a primary replica needs to commit.
    pub const REQUIRED_SECONDARIES: &'static str = "LabRequiredSecondaries";
    /// The shared volume of a virtual machine: `GROUP/RESOURCE` in a lab file, and the number of
    /// the disk in the cluster database.
    pub const VOLUME: &'static str = "LabVolume";
    /// The protected network of a virtual machine: its name in a lab file, and its number in the
    /// cluster database.
    pub const NETWORK: &'static str = "LabNetwork";
    /// How long a live migration copies memory.
    pub const MIGRATION_TIME: &'static str = "LabMigrationTime";
    /// How a drain or a failback moves a virtual machine.
    pub const DEFAULT_MOVE_TYPE: &'static str = "DefaultMoveType";
    /// DB_FAILOVER of an availability group.
    pub const DB_FAILOVER: &'static str = "LabDbFailover";
    /// How long a virtual machine stays Paused-Critical.
    pub const PAUSE_TIMEOUT: &'static str = "LabPauseTimeout";

    /// Creates a resource with the defaults of its type. A type that is not built in counts as
    /// registered.
    #[must_use]
    pub fn new(type_name: &str) -> Self {
        let kind = ResourceKind::from_label(type_name).unwrap_or(ResourceKind::Registered);
        let starting = kind.descriptor().properties.iter().filter(|it| it.starts);
        let values = starting.map(|it| {
            let default = match it.unset {
                Unset::Dword(number) => number.to_string(),
                Unset::Text(text) => text.to_owned(),
                Unset::Of(_) | Unset::Empty => String::new(),
            };
            (it.name.to_owned(), default)
        });
        Self {
            type_name: type_name.to_owned(),
            values: values.collect(),
            named: Vec::new(),
        }
    }

    /// Sets a start property. Any other name is ignored.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        if let Some((_, known)) = self.values.iter_mut().find(|(key, _)| *key == name) {
            value.clone_into(known);
        }
        self
    }

    /// Returns the resource's type.
    #[must_use]
    pub fn kind(&self) -> ResourceKind {
        ResourceKind::from_label(&self.type_name).unwrap_or(ResourceKind::Registered)
    }

    /// Returns the component that runs the resource. A registered type without a program is a
    /// model.
    #[must_use]
    pub fn runner(&self) -> Runner {
        match self.kind() {
            ResourceKind::Registered if self.value(Self::PROGRAM).is_empty() => Runner::Model,
            kind => kind.runner(),
        }
    }

    /// Returns the value of a start property, or an empty string for any other name.
    #[must_use]
    pub fn value(&self, name: &str) -> &str {
        let found = self.values.iter().find(|(key, _)| *key == name);
        found.map_or("", |(_, value)| value)
    }

    /// Returns a property in milliseconds as a duration, if it is set.
    #[must_use]
    pub fn duration(&self, name: &str) -> Option<Duration> {
        self.value(name).parse().ok().map(Duration::from_millis)
    }

    /// Returns the disk of a virtual machine's shared volume.
    #[must_use]
    pub fn volume(&self) -> Option<DiskId> {
        self.value(Self::VOLUME).parse().ok().map(DiskId)
    }

    /// Returns the protected network of a virtual machine.
    #[must_use]
    pub fn network(&self) -> Option<NetworkId> {
        self.value(Self::NETWORK).parse().ok().map(NetworkId)
    }

    /// Returns the migration that a virtual machine's DefaultMoveType selects, if it selects one.
    /// Only 1 is sourced; the others are taken from the order of the cmdlet's MigrationType.
    #[must_use]
    pub fn default_move(&self) -> Option<Migration> {
        match self.value(Self::DEFAULT_MOVE_TYPE) {
            "0" | "2" | "3" => Some(Migration::Restart),
            "1" => Some(Migration::Quick),
            "4" => Some(Migration::Live),
            _ => None,
        }
    }

    /// Returns the command line of the resource's program, script or plug-in.
    #[must_use]
    pub fn command_line(&self) -> Option<&str> {
        match self.runner() {
            Runner::Program { command, .. }
            | Runner::Script { command }
            | Runner::PlugIn { command } => Some(self.value(command)),
            _ => None,
        }
    }

    /// Returns the name of the resource's service in the service control manager.
    #[must_use]
    pub fn service(&self) -> Option<&str> {
        match self.runner() {
            Runner::Service { name, .. } => Some(self.value(name)),
            Runner::SystemService(name) => Some(name),
            _ => None,
        }
    }
}
