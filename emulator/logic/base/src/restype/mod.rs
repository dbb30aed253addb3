//! Resource types as data: one [`Descriptor`] for each, which lab files, the cluster service and
//! the resource hosts all read. The descriptors are in `table`.
//!
//! Facts: reference sections 2, 2.1 and 3.2. Design: docs/adr/0073.

mod dll;
mod hosted;
mod table;

pub use dll::Dll;
pub use hosted::Hosted;
pub use table::{HOST_RECORD_TTL_SECONDS, PROBE_PORT, ResourceKind};

use crate::Generation;
use crate::property::{InLab, Property};

/// The declaration of a resource type, without the code that runs it.
#[derive(Clone, Copy, Debug)]
pub struct Descriptor {
    /// Its name in Windows Server (CLUS_RESTYPE_NAME_*). In lower case and with hyphens for spaces
    /// it is the keyword of lab files.
    pub name: &'static str,
    /// Its display name, where that is not its name.
    pub display_name: Option<&'static str>,
    /// The help text that editors show from the schema of lab files.
    pub help: &'static str,
    /// The noun for a resource of this type in error messages about releases.
    pub noun: &'static str,
    /// The first release that has it.
    pub since: Generation,
    /// The first release whose clusters list the type among their resource types. Where that is
    /// later than `since`, lab files of the releases between may still use the type. `None`: the
    /// type is installed with another product.
    pub listed_since: Option<Generation>,
    /// The component that runs resources of this type.
    pub runner: Runner,
    /// Its private properties.
    pub properties: &'static [Property],
    /// The private properties of the type itself.
    pub type_properties: &'static [Property],
    /// The keys that it takes in lab files, besides those of its properties.
    pub keys: &'static [&'static str],
    /// The required dependencies: at least one type from each list (reference section 3.2).
    pub requires: &'static [&'static [ResourceKind]],
    /// What LooksAlive checks in current releases.
    pub looks_alive: &'static [Check],
    /// What IsAlive checks in addition.
    pub is_alive: &'static [Check],
    /// Whether a group may have only one resource of this type.
    pub one_per_group: bool,
    /// The GroupType that a resource of this type gives its group, and a rank. If a group's
    /// resources give different types, the one with the lowest rank applies. The GroupType numbers
    /// are from Microsoft's crate `windows-sys`; the ranks are unsourced.
    pub group_type: Option<(u32, u8)>,
    /// Shortest and longest time of Online in the simulator, in milliseconds; unsourced.
    pub online_ms: (u64, u64),
}

/// The component that runs the resources of a type. Fields hold names of private properties.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runner {
    /// The cluster disk driver.
    Disk,
    /// The client of the witness share. Only a change of the quorum creates such a resource.
    Witness,
    /// An address or a name on the network.
    Network,
    /// The server service.
    Server,
    /// A process that runs as long as the resource is online.
    Program {
        command: &'static str,
        directory: &'static str,
    },
    /// A service that the node has to have.
    Service {
        name: &'static str,
        arguments: &'static str,
    },
    /// A system service with this name, which every node has. It is simulated, unless the lab file
    /// gives it a command.
    SystemService(&'static str),
    /// An executable that is called with the name of each entry point.
    Script { command: &'static str },
    /// A program that speaks the plug-in protocol, in a resource host of its own.
    PlugIn { command: &'static str },
    /// A virtual machine, which keeps running without the cluster service.
    Machine { id: &'static str },
    /// The lab's model of SQL Server: a failover cluster instance, or with `replicated` an
    /// availability group.
    SqlServer { replicated: bool },
    /// No program: the resource is online from Online to Offline, and healthy unless a fault is
    /// injected.
    Model,
}

/// One test that a health check performs on the resource's node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Check {
    /// The TCP/IP stack still has the address.
    AddressEntry,
    /// NetBT still has a device for the address.
    NetbtDevice,
    /// NetBT still has the name registered (2003).
    NetbtName,
    /// The redirector still has the name registered (2008 and later; event 1215).
    RedirectorName,
    /// The server service runs (event 1585).
    ServerService,
    /// The server service has the network name that the shares are scoped to (event 1586).
    ScopedName,
    /// The server service has the share.
    Share,
    /// The server service has the share under its network name (events 1054, 1055).
    ScopedShare,
    /// The first file of the share opens through the share's name.
    FirstFile,
    /// The share's directory exists.
    Directory,
    /// The service control manager says Running.
    ServiceRunning,
    /// The process exists.
    Process,
    /// The program's own answer to the entry point that is called.
    OwnAnswer,
}

impl ResourceKind {
    /// Returns the type's name in Windows Server. A resource of a registered type uses that type's
    /// name instead.
    #[must_use]
    pub fn label(self) -> &'static str {
        self.descriptor().name
    }

    /// Returns the built-in type with exactly this name.
    #[must_use]
    pub fn from_label(label: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|it| it.label() == label)
    }

    /// Returns the component that runs resources of this type.
    #[must_use]
    pub fn runner(self) -> Runner {
        self.descriptor().runner
    }

    /// Returns whether a cluster of this release lists the type.
    #[must_use]
    pub fn is_listed_in(self, generation: Generation) -> bool {
        let it = self.descriptor();
        it.listed_since
            .is_some_and(|listed| generation >= listed.max(it.since))
    }

    /// Returns whether this is a virtual machine, which keeps running without the cluster service.
    #[must_use]
    pub fn is_machine(self) -> bool {
        matches!(self.runner(), Runner::Machine { .. })
    }

    /// Returns whether this is an availability group.
    #[must_use]
    pub fn is_replicated(self) -> bool {
        self.runner() == Runner::SqlServer { replicated: true }
    }

    /// Returns whether this is a script type.
    #[must_use]
    pub fn is_script(self) -> bool {
        matches!(self.runner(), Runner::Script { .. })
    }

    /// Returns whether it runs a user's application, service or script.
    #[must_use]
    pub fn is_generic(self) -> bool {
        self.descriptor().property(Hosted::ENVIRONMENT).is_some()
    }
}

impl Descriptor {
    /// Finds a private property by name, ignoring case.
    #[must_use]
    pub fn property(&self, name: &str) -> Option<&'static Property> {
        let mut properties = self.properties.iter();
        properties.find(|it| it.name.eq_ignore_ascii_case(name))
    }

    /// Returns whether lab files accept the key `wanted` on a resource of this type.
    #[must_use]
    pub fn takes(&self, wanted: &str) -> bool {
        let is_it = |it: &Property| matches!(it.in_lab, InLab::Key { key, .. } if key == wanted);
        self.keys.contains(&wanted) || self.properties.iter().any(is_it)
    }
}

/// Converts a type's name to its keyword in lab files: `Physical Disk` to `physical-disk`.
#[must_use]
pub fn keyword(name: &str) -> String {
    name.to_lowercase().replace(' ', "-")
}

/// The largest number of registered types in one cluster. This limit is our own.
pub const REGISTERED_MAX: usize = 64;
/// The largest length in bytes of a registered type's name, display name and DllName. This limit is
/// our own.
pub const NAME_MAX: usize = 255;

/// Returns an error message if `name` is invalid for a resource type. The name becomes a key in the
/// cluster database.
#[must_use]
pub fn invalid_name(name: &str) -> Option<String> {
    let is_forbidden = |it: char| it == '\\' || it.is_control();
    let fits = (1..=NAME_MAX).contains(&name.len()) && name.trim() == name;
    (!fits || name.contains(is_forbidden)).then(|| {
        format!(
            "the name of a resource type has 1 to {NAME_MAX} bytes, no backslash or control \
             character, and no space at either end"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_type_is_found_by_its_exact_name() {
        for kind in ResourceKind::ALL {
            assert_eq!(ResourceKind::from_label(kind.label()), Some(*kind));
        }
        assert_eq!(ResourceKind::from_label("physical disk"), None);
    }

    #[test]
    fn a_runner_reads_only_properties_that_its_host_gets() {
        for kind in ResourceKind::ALL {
            let read = match kind.runner() {
                Runner::Program { command, directory } => vec![command, directory],
                Runner::Service { name, arguments } => vec![name, arguments],
                Runner::Script { command } | Runner::PlugIn { command } => vec![command],
                Runner::Machine { id } => vec![id],
                _ => Vec::new(),
            };
            let hosted = Hosted::new(kind.label());
            for name in read {
                assert!(hosted.values.iter().any(|it| it.0 == name), "{name}");
            }
        }
    }

    #[test]
    fn a_name_that_would_be_another_key_of_the_database_is_invalid() {
        for name in ["", " x", "a\\b", "a\nb", &"x".repeat(NAME_MAX + 1)] {
            assert!(invalid_name(name).is_some(), "{name}");
        }
        assert_eq!(invalid_name("Ledger Engine (2.1)"), None);
    }
}
