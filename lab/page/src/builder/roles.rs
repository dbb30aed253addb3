//! Adding and removing roles, with their resources and disks.

use lab_file::edit::quote;
use serde::Deserialize;

use super::{Done, Draft, Kind};

/// The maximum length of a NetBIOS name, in characters.
const NETWORK_NAME_MAX: usize = 15;

/// The type of a new role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoleType {
    /// A program with a client access point.
    GenericApplication,
    /// A file server with a disk.
    FileServer,
    /// A SQL Server failover cluster instance with a disk.
    SqlServer,
    /// A SQL Server availability group with a listener.
    AvailabilityGroup,
    /// A virtual machine.
    VirtualMachine,
}

impl RoleType {
    /// Returns the prefix for generated names, and the YAML keys of the role's main resource.
    fn parts(self) -> (&'static str, &'static str) {
        match self {
            Self::GenericApplication => (
                "app",
                "type: generic-application, command: sleep 1000000, depends: name",
            ),
            Self::FileServer => ("fs", "type: file-server, depends: name and disk"),
            Self::SqlServer => ("sql", "type: SQL Server, depends: name and disk"),
            Self::AvailabilityGroup => ("ag", "type: SQL Server Availability Group, depends: name"),
            Self::VirtualMachine => ("vm", "type: virtual-machine"),
        }
    }
}

impl Draft {
    pub(super) fn resources(&self, role: &str) -> Vec<String> {
        self.0.names(&Kind::Role.path(role, &["resources"]))
    }

    pub(super) fn add_role(&mut self, name: &str, kind: RoleType) -> Done {
        let (stem, keys) = kind.parts();
        let role = self.new_name(Kind::Role, name, stem)?;
        if kind != RoleType::VirtualMachine {
            self.add_access_point(&role, stem)?;
        }
        if matches!(kind, RoleType::FileServer | RoleType::SqlServer) {
            let luns = self.0.names(&["storage", "san", "luns"]);
            let lun = self.add_lun(&derived_name(&role, stem, &luns), "10GiB")?;
            self.set_resource(&role, "disk", &format!("type: physical-disk, lun: {lun}"))?;
        }
        self.set_resource(&role, stem, keys)
    }

    fn set_resource(&mut self, role: &str, name: &str, keys: &str) -> Done {
        let path = Kind::Role.path(role, &["resources", name]);
        self.0.set(&path, &format!("{{ {keys} }}"))
    }

    fn add_access_point(&mut self, role: &str, stem: &str) -> Done {
        let networks = self.client_networks();
        if networks.is_empty() {
            return Err("add a node first, on a network that serves clients".to_owned());
        }
        let addresses = networks.iter().map(|it| self.add_address(role, it));
        let depends = addresses.collect::<Result<Vec<_>, _>>()?.join(" or ");
        let name = derived_name(role, stem, &self.network_names()).to_uppercase();
        let keys = format!("type: network-name, name: {name}, depends: {depends}");
        self.set_resource(role, "name", &keys)
    }

    /// Returns the host names that nodes, the cluster and its roles use.
    fn network_names(&self) -> Vec<String> {
        let mut names = self.0.names(Kind::Node.section());
        names.extend(self.0.get(&["cluster", "name"]));
        for role in self.0.names(Kind::Role.section()) {
            let name = |it: &String| {
                self.0
                    .get(&Kind::Role.path(&role, &["resources", it, "name"]))
            };
            names.extend(self.resources(&role).iter().filter_map(name));
        }
        names
    }

    /// Creates a LUN in the array `san`; returns it as `array/lun`.
    pub(super) fn add_lun(&mut self, name: &str, size: &str) -> Result<String, String> {
        if !self.0.has(&["storage", "san"]) {
            self.0.set(&["storage", "san", "kind"], "iscsi")?;
        }
        let path = ["storage", "san", "luns", name];
        if !self.0.has(&path) {
            self.0.set(&path, size)?;
        }
        Ok(format!("san/{name}"))
    }

    /// Removes the LUN `array/lun`, and its array if that has no other LUN.
    pub(super) fn remove_lun(&mut self, lun: &str) {
        if let Some((array, name)) = lun.split_once('/') {
            self.0.remove(&["storage", array, "luns", name]);
            if self.0.names(&["storage", array, "luns"]).is_empty() {
                self.remove_pruning(&["storage", array], 1);
            }
        }
    }

    pub(super) fn remove_role(&mut self, role: &str) {
        for resource in self.resources(role) {
            if let Some(lun) = self
                .0
                .get(&Kind::Role.path(role, &["resources", &resource, "lun"]))
            {
                self.remove_lun(&lun);
            }
        }
        self.remove_pruning(&Kind::Role.path(role, &[]), 1);
    }

    /// Replaces the resource `old` by the alternatives `new` in all dependencies of a role.
    pub(super) fn change_providers(&mut self, role: &str, old: &str, new: &[&str]) -> Done {
        for resource in self.resources(role) {
            let path = Kind::Role.path(role, &["resources", &resource, "depends"]);
            match self
                .0
                .get(&path)
                .and_then(|it| with_providers(&it, old, new))
            {
                Some(text) if text.is_empty() => self.0.remove(&path),
                Some(text) if text.contains(['[', ':']) => self.0.set(&path, &quote(&text))?,
                Some(text) => self.0.set(&path, &text)?,
                None => {}
            }
        }
        Ok(())
    }
}

/// Derives an unused name for a LUN or network name from a role's name, which may have any
/// characters.
fn derived_name(role: &str, stem: &str, taken: &[String]) -> String {
    let words = role.split(|it: char| !it.is_ascii_alphanumeric());
    let mut name = words
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join("-");
    if !name.starts_with(|it: char| it.is_ascii_alphabetic()) {
        name.insert_str(0, stem);
    }
    let with_end = |end: &str| {
        let start: String = name.chars().take(NETWORK_NAME_MAX - end.len()).collect();
        format!("{}{end}", start.trim_end_matches('-'))
    };
    let numbered = (2..=taken.len() + 1).map(|it| with_end(&format!("-{it}")));
    let mut names = std::iter::once(with_end("")).chain(numbered);
    let is_free = |name: &String| !taken.iter().any(|it| it.eq_ignore_ascii_case(name));
    names.find(is_free).unwrap_or_default()
}

/// Returns a dependency expression with `new` in place of `old`; `None` if it does not name `old`.
fn with_providers(expression: &str, old: &str, new: &[&str]) -> Option<String> {
    let mut terms: Vec<Vec<&str>> = expression
        .split(" and ")
        .map(|term| term.split(" or ").map(without_parentheses).collect())
        .collect();
    let is_old = |it: &&str| it.trim_matches(['[', ']']) == old;
    let term = terms.iter_mut().find(|it| it.iter().any(is_old))?;
    let at = term.iter().position(is_old)?;
    let written = term[at];
    term.splice(
        at..=at,
        new.iter().map(|it| if *it == old { written } else { it }),
    );
    terms.retain(|it| !it.is_empty());
    let text = |term: &Vec<&str>| match term.len() > 1 && terms.len() > 1 {
        true => format!("({})", term.join(" or ")),
        false => term.join(" or "),
    };
    Some(terms.iter().map(text).collect::<Vec<_>>().join(" and "))
}

/// Strips the expression's grouping parentheses from a name, and keeps those that belong to the
/// name.
fn without_parentheses(word: &str) -> &str {
    let mut name = word.trim().trim_start_matches('(');
    while name.matches(')').count() > name.matches('(').count()
        && let Some(shorter) = name.strip_suffix(')')
    {
        name = shorter;
    }
    name
}

#[cfg(test)]
mod tests {
    use super::with_providers;

    #[test]
    fn a_provider_is_replaced_inside_its_or() {
        for (expression, new, expected) in [
            ("ip and disk", &["ip", "b"][..], Some("(ip or b) and disk")),
            ("(ip or b) and Disk (1)", &[], Some("b and Disk (1)")),
            (
                "([ip] or [B (2)])",
                &["ip", "c"],
                Some("[ip] or c or [B (2)]"),
            ),
            ("ip2", &[], None),
        ] {
            assert_eq!(with_providers(expression, "ip", new).as_deref(), expected);
        }
    }
}
