//! No network name is served by two machines (NAME-1). A paused node and the sides of a forced
//! quorum are exempt, and a lost owner has until its stop deadline; see [`Exclusive`].

use base::NodeSet;
use lab_environment::outside::ExposedObject;

use super::exclusive::{Exclusive, Shared};
use super::{Change, Checker, Exemptions, Scene};

#[derive(Clone, Debug, Default)]
pub(super) struct NameOwnedOnce {
    exclusive: Exclusive<ExposedObject>,
}

impl Checker for NameOwnedOnce {
    fn name(&self) -> &'static str {
        "name-owned-once"
    }

    fn clause(&self) -> &'static str {
        "NAME-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let describe = |thing: &ExposedObject, &nodes: &NodeSet| {
            let (ExposedObject::Name(name) | ExposedObject::Server(name)) = thing else {
                return None;
            };
            Some(Shared::new(
                nodes,
                format!("{name} is served by {}", scene.nodes(nodes)),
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
    fn one_name_on_two_nodes_is_found() {
        let mut harness = Harness::new(NameOwnedOnce::default());
        harness.takes_name(1, 5, "FS1");
        harness.takes_name(2, 6, "FS2");
        assert_eq!(harness.verdict(), Ok(()));
        harness.takes_name(2, 7, "FS1");
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn file_servers_conflict_only_under_a_name() {
        for (name, is_conflict) in [("", false), ("FS1", true)] {
            let mut harness = Harness::new(NameOwnedOnce::default());
            let server = top::rcm::ResourceParameters::FileServer { name: name.into() };
            harness.takes(1, 5, &server);
            harness.takes(2, 6, &server);
            assert_eq!(harness.verdict().is_err(), is_conflict);
        }
    }
}
