//! Parses service principal names, and maps service classes to HOST.

/// The service classes that map to HOST (sPNMappings of the configuration; MS-ADTS).
const HOST_CLASSES: &[&str] = &[
    "alerter",
    "appmgmt",
    "cifs",
    "cisvc",
    "clipsrv",
    "browser",
    "dcom",
    "dhcp",
    "dmserver",
    "dns",
    "dnscache",
    "eventlog",
    "eventsystem",
    "fax",
    "http",
    "ias",
    "iisadmin",
    "mcsvc",
    "messenger",
    "msiserver",
    "netdde",
    "netddedsm",
    "netlogon",
    "netman",
    "nmagent",
    "oakley",
    "plugplay",
    "policyagent",
    "protectedstorage",
    "rasman",
    "remoteaccess",
    "replicator",
    "rpc",
    "rpclocator",
    "rpcss",
    "rsvp",
    "samss",
    "scardsvr",
    "scesrv",
    "schedule",
    "scm",
    "seclogon",
    "snmp",
    "spooler",
    "tapisrv",
    "time",
    "trksvr",
    "trkwks",
    "ups",
    "w3svc",
    "wins",
    "www",
];

/// The parts of `class/host[:port][/name]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServiceName<'a> {
    /// Service class.
    pub class: &'a str,
    /// Host without port.
    pub host: &'a str,
    /// Third part, if there is one.
    pub name: Option<&'a str>,
}

impl<'a> ServiceName<'a> {
    /// Parses a name; returns `None` unless it has two or three non-empty parts.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<Self> {
        let parts: Vec<&str> = text.split('/').collect();
        let (class, instance, name) = match parts.as_slice() {
            [class, instance] => (*class, *instance, None),
            [class, instance, name] => (*class, *instance, Some(*name)),
            _ => return None,
        };
        let host = instance.split(':').next().unwrap_or(instance);
        let empty = [class, host].contains(&"") || name == Some("");
        (!empty).then_some(Self { class, host, name })
    }

    /// Returns whether its class maps to HOST.
    #[must_use]
    pub fn is_host_class(&self) -> bool {
        HOST_CLASSES
            .iter()
            .any(|class| class.eq_ignore_ascii_case(self.class))
    }
}

/// Returns the name with its class replaced by HOST, if the class maps to HOST.
#[must_use]
pub fn mapped_to_host(text: &str) -> Option<String> {
    let name = ServiceName::parse(text)?;
    let (_, rest) = text.split_once('/')?;
    name.is_host_class().then(|| format!("HOST/{rest}"))
}
