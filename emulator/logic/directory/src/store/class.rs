//! The object classes, each with its superclass and object category (MS-ADSC).

use super::{Domain, Name, Object};

/// An object class of the directory's schema.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Class {
    /// Its display name in LDAP, as `objectClass` has it.
    pub(crate) name: &'static str,
    /// The superclass; empty for `top`.
    above: &'static str,
    /// The object of the schema that `objectCategory` names.
    category: &'static str,
}

const fn class(name: &'static str, above: &'static str, category: &'static str) -> Class {
    Class {
        name,
        above,
        category,
    }
}

const CLASSES: &[Class] = &[
    class("top", "", "Top"),
    class("applicationSettings", "top", "Application-Settings"),
    class("configuration", "top", "Configuration"),
    class("container", "top", "Container"),
    class("crossRef", "top", "Cross-Ref"),
    class("crossRefContainer", "top", "Cross-Ref-Container"),
    class("dMD", "top", "DMD"),
    class("domain", "top", "Domain-DNS"),
    class("domainDNS", "domain", "Domain-DNS"),
    class("group", "top", "Group"),
    class("nTDSDSA", "applicationSettings", "NTDS-DSA"),
    class("nTDSService", "top", "NTDS-Service"),
    class("organizationalUnit", "top", "Organizational-Unit"),
    class("person", "top", "Person"),
    class("organizationalPerson", "person", "Person"),
    class("contact", "organizationalPerson", "Person"),
    class("user", "organizationalPerson", "Person"),
    class("computer", "user", "Computer"),
    class("inetOrgPerson", "user", "Person"),
    class("server", "top", "Server"),
    class("serversContainer", "top", "Servers-Container"),
    class("site", "top", "Site"),
    class("sitesContainer", "top", "Sites-Container"),
];

impl Class {
    /// Finds a class by its case-insensitive name.
    pub(crate) fn find(name: &str) -> Option<&'static Self> {
        CLASSES
            .iter()
            .find(|one| one.name.eq_ignore_ascii_case(name))
    }

    /// Returns the class and its superclasses, starting with `top`.
    pub(super) fn line(&self) -> Vec<&'static str> {
        let above = Self::find(self.above).map_or_else(Vec::new, Self::line);
        [above, vec![self.name]].concat()
    }

    /// Returns the category of its objects.
    pub(crate) fn category(&self, domain: &Domain) -> Name {
        domain.schema().child("CN", self.category)
    }
}

impl Object {
    /// Sets the object's `objectClass` and `objectCategory`.
    pub(super) fn classify(&mut self, class: &Class, domain: &Domain) {
        let line = class.line().into_iter();
        self.set(
            "objectClass",
            line.map(|name| name.as_bytes().to_vec()).collect(),
        );
        self.set_text("objectCategory", class.category(domain));
    }
}
