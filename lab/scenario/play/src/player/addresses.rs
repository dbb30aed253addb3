//! Claims about what clients are told: records in DNS, and entries of neighbour tables.

use std::collections::BTreeSet;

use file::model::Selector;

use super::claim::{Found, Judge};
use crate::stage::Stage;

impl<W: Stage> Judge<'_, W> {
    pub(super) fn dns(&self, name: &str, wanted: &BTreeSet<String>) -> Found {
        let label = self.session.lab().dns_label(name);
        let found = self.session.world().outside().resolve(label);
        let found: BTreeSet<String> = found.into_iter().collect();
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
        let wanted = holder.map(|it| self.session.judged_nodes(it)).transpose();
        let wanted = wanted.map_err(|why| why.to_string())?;
        let stations = self.session.stations(at).map_err(|why| why.to_string())?;
        let world = self.session.world();
        stations.into_iter().try_for_each(|station| {
            match (world.outside().neighbour(station, address), &wanted) {
                (None, None) => Ok(()),
                (Some(node), Some(wanted)) if wanted.contains(&node) => Ok(()),
                (None, Some(_)) => Err(format!("{at} has heard nobody announce {address}")),
                (Some(node), _) => {
                    let node = world.plan().names.of_node(node);
                    Err(format!("{at} believes that {node} has {address}"))
                }
            }
        })
    }
}
