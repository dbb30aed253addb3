//! Evaluates claims (the conditions in a scenario's expectations) about DNS records and about
//! entries of neighbour (ARP) tables.

use std::collections::BTreeSet;

use lab_file::model::Selector;

use super::Inspector;
use crate::claims::{Found, text};
use crate::session::Pick;

impl Inspector<'_> {
    pub(super) fn dns(&self, name: &str, wanted: &BTreeSet<String>) -> Found {
        let label = self.session.lab().dns_label(name);
        let world = self.session.world();
        let found = world.outside.resolve(label).into_iter();
        let answers = world.outside.names().is_running(&world.networks);
        let found: BTreeSet<String> = found.filter(|_| answers).collect();
        if found == *wanted {
            return Ok(());
        }
        let found: Vec<String> = found.into_iter().collect();
        Err(match found.as_slice() {
            [] => format!("{name} does not resolve"),
            found => format!("{name} resolves to {}", found.join(", ")),
        })
    }

    pub(super) fn neighbour(
        &mut self,
        address: &str,
        at: &Selector,
        holder: Option<&Selector>,
    ) -> Found {
        let wanted = holder.map(|it| self.session.expected_nodes(it)).transpose();
        let wanted = wanted.map_err(|why| why.to_string())?;
        let stations = self
            .session
            .picker()
            .stations(at, Pick::Before)
            .map_err(text)?;
        let world = self.session.world();
        stations.iter().try_for_each(|station| {
            match (world.outside.neighbour(station, address), &wanted) {
                (None, None) => Ok(()),
                (Some(node), Some(wanted)) if wanted.contains(&node) => Ok(()),
                (None, Some(_)) => Err(format!("{at} has heard nobody announce {address}")),
                (Some(node), _) => {
                    let node = world.plan.names.of_node(node);
                    Err(format!("{at} believes that {node} has {address}"))
                }
            }
        })
    }
}
