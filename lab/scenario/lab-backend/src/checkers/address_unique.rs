//! No address answers from two machines (ADDR-1). A paused node and the sides of a forced quorum
//! are exempt, and a lost owner has until its stop deadline; see [`Exclusive`].

use base::NodeSet;
use lab_environment::outside::ExposedObject;

use super::exclusive::{Exclusive, Shared};
use super::{Change, Checker, Exemptions, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct AddressUnique {
    exclusive: Exclusive<ExposedObject>,
}

impl Checker for AddressUnique {
    fn name(&self) -> &'static str {
        "address-unique"
    }

    fn clause(&self) -> &'static str {
        "ADDR-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let describe = |thing: &ExposedObject, &nodes: &NodeSet| {
            let ExposedObject::Address(network, address) = thing else {
                return None;
            };
            let network = scene.plan.names.of_network(*network);
            let from = scene.nodes(nodes);
            Some(Shared::new(
                nodes,
                format!("{address} on {network} answers from {from}"),
                None,
            ))
        };
        let overlaps = scene.outside.shared();
        self.exclusive.check(scene, change, overlaps, describe)
    }

    fn exempt(&self) -> Option<&Exemptions> {
        Some(self.exclusive.exempt())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::Harness;
    use super::*;

    #[test]
    fn one_address_on_two_nodes_is_found() {
        let mut harness = Harness::new(AddressUnique::default());
        harness.takes_address(1, 5, "10.0.0.9");
        harness.takes_address(2, 6, "10.0.0.10");
        assert_eq!(harness.verdict(), Ok(()));
        harness.takes_address(2, 7, "10.0.0.9");
        assert!(harness.verdict().is_err());
    }
}
