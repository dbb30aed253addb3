//! Changes the witness in a lab file that the page edits, with the disk or endpoint that it needs.

use super::{Done, Draft, Kind};

const WITNESS: &[&str] = &["cluster", "witness"];
/// The values of the property `Witness`. All but `none` are also keys in a lab file.
pub(super) const KINDS: &[&str] = &["none", "disk", "share", "cloud"];

impl Draft {
    /// Returns the kind of the witness, and its LUN or endpoint.
    pub(super) fn witness(&self) -> Option<(&'static str, String)> {
        let of_kind = |it: &&'static str| Some((*it, self.0.get(&["cluster", "witness", it])?));
        KINDS.iter().find_map(of_kind)
    }

    /// Returns the server in the UNC path of the witness share. The server may be an IP address.
    pub(super) fn witness_server(&self) -> Option<String> {
        let (_, path) = self.witness().filter(|(kind, _)| *kind == "share")?;
        let server = path.split(['\\', '/']).find(|it| !it.is_empty());
        server.map(str::to_owned)
    }

    pub(super) fn has_endpoint(&self, network: &str) -> bool {
        let on = |it: &String| self.0.get(&["endpoints", it, "network"]);
        self.0
            .names(&["endpoints"])
            .iter()
            .filter_map(on)
            .any(|it| it == network)
    }

    pub(super) fn set_witness(&mut self, kind: &str) -> Done {
        self.remove_witness()?;
        let place = match kind {
            "disk" => self.add_lun("quorum", "1GiB")?,
            "share" => self.add_endpoint("share", "smb-share", "third-site")?,
            "cloud" => self.add_endpoint("cloud", "cloud-blob", "internet")?,
            _ => return Ok(()),
        };
        self.0.set(WITNESS, &format!("{{ {kind}: {place} }}"))
    }

    /// Adds a witness endpoint on a routed network of its own, so that it survives the loss of any
    /// site.
    fn add_endpoint(&mut self, name: &str, kind: &str, network: &str) -> Result<String, String> {
        if !self.0.has(&["networks", network]) {
            self.create_network(network, "")?;
        }
        self.route()?;
        let address = self.free_address(network)?;
        let endpoint = format!("{{ kind: {kind}, network: {network}, address: {address} }}");
        self.0.set(&["endpoints", name], &endpoint)?;
        Ok(name.to_owned())
    }

    fn remove_witness(&mut self) -> Done {
        let witness = self.witness();
        self.0.remove(WITNESS);
        self.remove_pruning(&["cluster", "quorum", "model"], 1);
        match witness {
            Some(("disk", lun)) => self.remove_lun(&lun),
            Some((_, endpoint)) => self.remove_endpoint(&endpoint)?,
            None => {}
        }
        Ok(())
    }

    fn remove_endpoint(&mut self, name: &str) -> Done {
        let network = self.0.get(&["endpoints", name, "network"]);
        self.remove_pruning(&["endpoints", name], 1);
        let nodes = self.0.names(Kind::Node.section());
        let is_used = |it: &String| {
            self.has_endpoint(it)
                || nodes.iter().any(|node| self.networks_of(node).contains(it))
                || self.0.names(&["networks"]).len() == 1
        };
        match network.filter(|it| !is_used(it)) {
            Some(network) => self.remove_network(&network),
            None => Ok(()),
        }
    }
}
