//! Adding and removing nodes, sites and networks.

use lab_file::edit::quote;

use super::{Done, Draft, Kind, list};

const MEMBERS: &[&str] = &["cluster", "members"];

impl Draft {
    pub(super) fn members(&self) -> Vec<String> {
        let listed = self.0.names(MEMBERS);
        let matches = |word: &String, name: &str| match word.strip_suffix('*') {
            Some(start) => name.starts_with(start),
            None => word == name || word == "all",
        };
        let is_member = |name: &String| {
            let kind = self.inherited(name, "kind").pop();
            let is_listed = listed.is_empty() || listed.iter().any(|it| matches(it, name));
            is_listed && kind.is_none_or(|it| it == "member")
        };
        let nodes = self.0.names(&["nodes"]).into_iter();
        nodes
            .take(super::properties::OBJECTS_MAX)
            .filter(is_member)
            .collect()
    }

    pub(super) fn networks_of(&self, node: &str) -> Vec<String> {
        let base = self.inherited(node, "networks");
        [base, self.0.names(&["nodes", node, "+networks"])].concat()
    }

    pub(super) fn site_of(&self, kind: Kind, name: &str) -> Option<String> {
        match kind {
            Kind::Node => self.inherited(name, "site").pop(),
            _ => self.0.get(&kind.path(name, &["site"])),
        }
    }

    /// Returns a setting of a node: its own, or else that of its profile, or else the default.
    fn inherited(&self, node: &str, key: &str) -> Vec<String> {
        let profile = self.0.get(&["nodes", node, "profile"]).unwrap_or_default();
        let layers: [&[&str]; 3] = [
            &["nodes", node, key],
            &["profiles", &profile, key],
            &["defaults", key],
        ];
        let found = layers.into_iter().find(|it| self.0.has(it));
        found.map(|it| self.0.names(it)).unwrap_or_default()
    }

    pub(super) fn serves_clients(&self, network: &str) -> bool {
        let role = self.0.get(&["networks", network, "role"]);
        role.is_none_or(|it| it == "cluster-and-client")
    }

    pub(super) fn has_members(&self, network: &str) -> bool {
        let is_on = |node: &String| self.networks_of(node).iter().any(|it| it == network);
        self.members().iter().any(is_on)
    }

    pub(super) fn add_node(&mut self, name: &str, site: Option<&str>) -> Done {
        let name = self.new_name(Kind::Node, name, "n")?;
        let first = self.0.names(&["sites"]).into_iter().next();
        let site = site.map(str::to_owned).or(first);
        let networks = list(&self.networks_at(site.as_deref())?);
        let site = site.map_or(String::new(), |it| format!("site: {}, ", quote(&it)));
        if self.0.has(MEMBERS) {
            self.set_list(
                MEMBERS,
                &[self.0.names(MEMBERS), vec![name.clone()]].concat(),
            )?;
        }
        let node = format!("{{ {site}networks: {networks} }}");
        self.0.set(&["nodes", &name], &node)
    }

    /// Returns the networks for a new node: those of its site, and those that span the sites.
    fn networks_at(&self, site: Option<&str>) -> Result<Vec<String>, String> {
        site.map_or(Ok(()), |it| self.require(Kind::Site, it))?;
        let is_first = self.members().is_empty();
        let is_there = |network: &String| match self.site_of(Kind::Network, network) {
            Some(own) => Some(own.as_str()) == site,
            None => self.has_members(network) || is_first && !self.has_endpoint(network),
        };
        let mut networks = self.0.names(&["networks"]);
        networks.retain(is_there);
        match networks.is_empty() {
            true => Err("add a network first".to_owned()),
            false => Ok(networks),
        }
    }

    pub(super) fn remove_node(&mut self, name: &str) -> Done {
        self.0.remove(&["nodes", name]);
        self.remove_from(MEMBERS, name)?;
        self.remove_from(&["cluster", "quorum", "lower-priority-node"], name)?;
        for role in self.0.names(Kind::Role.section()) {
            for key in ["preferred", "possible", "last"] {
                self.remove_from(&Kind::Role.path(&role, &["owners", key]), name)?;
            }
            for resource in self.resources(&role) {
                let replica = ["resources", &resource, "replicas", name];
                self.remove_pruning(&Kind::Role.path(&role, &replica), 1);
            }
        }
        Ok(())
    }

    pub(super) fn add_site(&mut self, name: &str) -> Done {
        let name = self.new_name(Kind::Site, name, "site")?;
        let is_first = self.0.names(&["sites"]).is_empty();
        self.0.set(&["sites", &name], "{}")?;
        if is_first {
            return self.move_all_to(&name);
        }
        let network = self.new_name(Kind::Network, &format!("lan-{name}"), "lan")?;
        self.create_network(&network, &format!(", site: {name}"))?;
        self.route()
    }

    fn move_all_to(&mut self, site: &str) -> Done {
        for network in self.networks_at(None).unwrap_or_default() {
            self.0.set(&["networks", &network, "site"], site)?;
        }
        for node in self.members() {
            self.0.set(&["nodes", &node, "site"], site)?;
        }
        Ok(())
    }

    /// Removes a site with its nodes and networks. If it is the only site, its nodes and networks
    /// are kept and belong to no site.
    pub(super) fn remove_site(&mut self, site: &str) -> Done {
        self.remove_pruning(&["sites", site], 1);
        for kind in [Kind::Node, Kind::Network] {
            let mut names = self.0.names(kind.section());
            names.retain(|it| self.site_of(kind, it).as_deref() == Some(site));
            for name in names {
                match self.0.has(&["sites"]) {
                    true => self.remove(kind, &name)?,
                    false => self.0.remove(&kind.path(&name, &["site"])),
                }
            }
        }
        Ok(())
    }

    pub(super) fn add_network(&mut self, name: &str) -> Done {
        let name = self.new_name(Kind::Network, name, "net")?;
        let has_clients = self
            .0
            .names(&["networks"])
            .iter()
            .any(|it| self.serves_clients(it));
        self.create_network(&name, if has_clients { ", role: cluster" } else { "" })?;
        for node in self.members() {
            let networks = [self.networks_of(&node), vec![name.clone()]].concat();
            self.set_networks(&node, &networks)?;
        }
        Ok(())
    }

    fn set_networks(&mut self, node: &str, networks: &[String]) -> Done {
        self.0.remove(&["nodes", node, "+networks"]);
        self.0.set(&["nodes", node, "networks"], &list(networks))
    }

    /// Creates a network on a free subnet. `keys` is appended to its YAML mapping.
    pub(super) fn create_network(&mut self, name: &str, keys: &str) -> Done {
        let network = format!("{{ subnet: {}{keys} }}", self.free_subnet()?);
        self.0.set(&["networks", name], &network)
    }

    pub(super) fn remove_network(&mut self, name: &str) -> Done {
        for node in self.0.names(&["nodes"]) {
            let networks = self.networks_of(&node).into_iter();
            match networks.partition::<Vec<_>, _>(|it| it == name) {
                (gone, _) if gone.is_empty() => {}
                (_, left) if left.is_empty() => {
                    return Err(format!("{name} is the only network of {node}"));
                }
                (_, left) => self.set_networks(&node, &left)?,
            }
            self.remove_pruning(&["nodes", &node, "addresses", name], 1);
        }
        self.0.remove(&["networks", name]);
        self.remove_from(&["defaults", "networks"], name)?;
        self.unroute(name)
    }

    fn unroute(&mut self, network: &str) -> Done {
        for router in self.0.names(&["routers"]) {
            let joins = ["routers", &router, "joins"];
            self.remove_from(&joins, network)?;
            if self.0.names(&joins).len() < 2 {
                self.remove_pruning(&["routers", &router], 1);
            }
        }
        Ok(())
    }

    /// Connects all client networks to one router.
    pub(super) fn route(&mut self) -> Done {
        let router = self.0.names(&["routers"]).into_iter().next();
        let path = ["routers", router.as_deref().unwrap_or("wan"), "joins"];
        let joined = self.0.names(&path);
        let mut networks = self.0.names(&["networks"]);
        networks.retain(|it| self.serves_clients(it) || joined.contains(it));
        self.set_list(&path, &networks)
    }
}
