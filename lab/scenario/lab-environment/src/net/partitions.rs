//! Finds the parts into which faults have split a set of machines.

use base::NodeSet;

use super::{Networks, Station, Stations};

/// Returns the connected components of `items` under `linked`; empty if there is only one.
pub fn components<T: Copy + Ord>(items: &[T], linked: impl Fn(T, T) -> bool) -> Vec<Vec<T>> {
    let mut all: Vec<Vec<T>> = Vec::new();
    for item in items {
        let touches = |part: &Vec<T>| part.iter().any(|it| linked(*it, *item));
        let (near, far): (Vec<_>, Vec<_>) = all.into_iter().partition(touches);
        all = far;
        all.push(near.into_iter().flatten().chain([*item]).collect());
    }
    all.iter_mut().for_each(|it| it.sort_unstable());
    all.sort_unstable();
    if all.len() > 1 { all } else { Vec::new() }
}

impl Networks {
    /// Returns whether any adapter of a machine has a link.
    #[must_use]
    pub fn has_link(&self, station: Station) -> bool {
        self.of(station).any(|it| self.is_linked(station, it))
    }

    /// Returns the sides of a partition between nodes; empty if there is none. A node without any
    /// link is on no side.
    #[must_use]
    pub fn sides(&self, nodes: NodeSet) -> Vec<Stations> {
        if self.rules.is_empty() {
            return Vec::new();
        }
        let linked = Stations::from(nodes).iter().filter(|it| self.has_link(*it));
        let sides = components(&Vec::from_iter(linked), |a, b| self.exchange(a, b));
        sides.into_iter().map(Stations::from_iter).collect()
    }
}
