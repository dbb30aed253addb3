//! A case's requirements on an existing cluster, and the adaptation of its lab to that cluster's
//! shape: its nodes, witness, networks and settings.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use std::ops::{Bound, RangeBounds};

use super::{Lab, Witness};
use crate::shape::Shape;

/// What a lab that adapts to a real cluster requires of it: a range for the number of nodes, and
/// whether it must survive the loss of any node. The requirements on witness, networks and dynamic
/// quorum come from the [`Lab`] itself.
#[derive(Debug, Clone)]
pub(super) struct Needs {
    nodes: (Bound<usize>, Bound<usize>),
    is_redundant: bool,
}

impl Lab {
    /// Returns a lab for a case that holds on any cluster of this many nodes or more. A subject
    /// that forms its own labs gets [`Lab::of`]; a real cluster is used with its own nodes,
    /// witness, networks and settings. [`Lab::witness`] then requires a witness of any kind,
    /// [`Lab::second_network`] two networks or more, and [`Lab::dynamic`] dynamic quorum.
    #[must_use]
    pub fn at_least(nodes: u8) -> Self {
        Self::of(nodes).or_nodes(usize::from(nodes)..)
    }

    /// Returns a lab like [`Lab::at_least`], for a cluster that survives the loss of any one node:
    /// three nodes, or two and a witness.
    #[must_use]
    pub fn redundant() -> Self {
        let needs = Some(Needs {
            nodes: (Bound::Included(2), Bound::Unbounded),
            is_redundant: true,
        });
        Self {
            needs,
            ..Self::of(3)
        }
    }

    /// Accepts, like [`Lab::at_least`], any real cluster whose number of nodes is in this range.
    #[must_use]
    pub fn or_nodes(mut self, nodes: impl RangeBounds<usize>) -> Self {
        self.needs = Some(Needs {
            nodes: (nodes.start_bound().cloned(), nodes.end_bound().cloned()),
            is_redundant: false,
        });
        self
    }

    /// Returns this lab with a cluster's shape and settings. The error names what the cluster
    /// lacks.
    pub(crate) fn fitted(&self, shape: &Shape) -> Result<Self, String> {
        let lacks = match &self.needs {
            _ if self.spaces_direct => Some("the emulator's Storage Spaces Direct".to_owned()),
            _ if self.heartbeat.is_some() => Some("heartbeat settings of its own".to_owned()),
            _ if shape.is_pacemaker() && self.witness != Witness::None => {
                Some("a witness, which only Windows has".to_owned())
            }
            Some(needs) => self.unmet(needs, shape),
            None => self.difference(shape),
        };
        lacks.map_or_else(|| Ok(self.like(shape)), |it| Err(format!("it needs {it}")))
    }

    fn unmet(&self, needs: &Needs, shape: &Shape) -> Option<String> {
        let nodes = shape.votes.len();
        let networks = if shape.is_routed { 1 } else { shape.networks };
        Some(match needs.nodes.0 {
            Bound::Included(least) if nodes < least => format!("{least} or more nodes"),
            _ if !needs.nodes.contains(&nodes) => "fewer nodes".to_owned(),
            _ if self.witness != Witness::None && shape.witness == Witness::None => {
                "a witness".to_owned()
            }
            _ if needs.is_redundant && !shape.is_redundant() => {
                "three nodes that vote, or two and a witness".to_owned()
            }
            _ if self.networks > networks.max(1) => "two networks that reach every node".to_owned(),
            _ if self.dynamic && !shape.is_dynamic => "dynamic quorum".to_owned(),
            _ => return None,
        })
    }

    fn difference(&self, shape: &Shape) -> Option<String> {
        let is_same = shape.votes == vec![1; self.nodes.into()]
            && (shape.witness, shape.networks) == (self.witness, self.networks)
            && !(shape.is_routed || shape.is_pacemaker() && shape.witness != Witness::None);
        match (is_same, self.dynamic, shape.is_dynamic) {
            (false, ..) => {
                Some("a lab of one exact shape, which this cluster does not have".to_owned())
            }
            (_, true, false) => Some("dynamic quorum".to_owned()),
            (_, false, true) => Some("fixed votes, and dynamic quorum is on".to_owned()),
            // A case for one exact shape has fixed waits, which could end before a slow cluster
            // notices a fault.
            _ if shape.detects_slowly() => {
                Some("heartbeats that miss a node within 40 s".to_owned())
            }
            _ => None,
        }
    }

    fn like(&self, shape: &Shape) -> Self {
        let heartbeat = |(delay, missed): (std::time::Duration, u32)| {
            format!("{{ every: {}ms, missed: {missed} }}", delay.as_millis())
        };
        let mut lab = Self {
            nodes: shape.votes.len().try_into().unwrap_or(u8::MAX),
            witness: shape.witness,
            networks: shape.networks.max(1),
            dynamic: shape.is_dynamic,
            heartbeat: shape.heartbeat.map(heartbeat),
            ..self.clone()
        };
        let votes = lab.names().into_iter().zip(&shape.votes);
        let voteless = votes.filter(|(_, votes)| **votes == 0);
        lab.voteless.extend(voteless.map(|(name, _)| name));
        lab
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lab_takes_the_shape_of_a_cluster_that_has_what_it_needs() {
        let usual = Shape::new(4, Witness::Cloud, 3);
        let lab = Lab::at_least(2).witness(Witness::Disk).second_network();
        let lab = lab.fitted(&usual).unwrap();
        assert_eq!(
            (lab.nodes, lab.witness, lab.networks),
            (4, Witness::Cloud, 3)
        );
        assert!(lab.dynamic);
    }

    #[test]
    fn an_exact_lab_does_not_fit_a_cluster_that_misses_nodes_late() {
        let fits = |missed| {
            let mut shape = Shape::new(2, Witness::None, 1);
            shape.heartbeat = Some((std::time::Duration::from_secs(1), missed));
            Lab::of(2).dynamic().fitted(&shape).is_ok()
        };
        assert!(fits(40) && !fits(41));
    }

    #[test]
    fn what_a_cluster_lacks_is_named() {
        let pair = Shape::new(2, Witness::None, 1);
        for (lab, lacks) in [
            (Lab::at_least(3), "3 or more nodes"),
            (Lab::of(1).or_nodes(1..=1), "fewer nodes"),
            (Lab::at_least(2).witness(Witness::Disk), "a witness"),
            (Lab::at_least(2).second_network(), "two networks"),
            (Lab::redundant(), "three nodes that vote"),
            (Lab::of(3).dynamic(), "one exact shape"),
            (Lab::of(2), "fixed votes"),
        ] {
            let why = lab.fitted(&pair).unwrap_err();
            assert!(why.contains(lacks), "{why}");
        }
    }
}
