//! Picks the machines for all sides of a partition, or both ends of a link, in one go, so that no
//! machine is on two sides.

use base::{NodeId, NodeSet};
use lab_environment::net::{Station, Stations};
use lab_file::model::{PartitionShape, Selector};

use super::select::{Draw, majority_of, minority_of};
use super::{Session, Unfit};

/// Returns the cuts that separate each of these sides from every other.
pub(super) fn apart(sides: &[Stations]) -> Vec<Cut> {
    let mut cuts = Vec::new();
    for (one, from) in sides.iter().enumerate() {
        for (other, to) in sides.iter().enumerate() {
            if one != other {
                cuts.push((*from, *to));
            }
        }
    }
    cuts
}

/// A one-way cut: the senders, and the receivers that their packets do not reach.
pub type Cut = (Stations, Stations);

/// One side while it is being picked.
#[derive(Default)]
struct Side {
    members: NodeSet,
    others: Vec<Station>,
    draws: Vec<Draw>,
}

impl Session {
    /// Returns the machines of each side. A random selector draws from the nodes that no other side
    /// has; a `majority` opposite a `minority` gets all that are left.
    ///
    /// # Errors
    /// A side picks nothing at the moment, or a node would be on two sides.
    pub fn sides(&mut self, selectors: &[Selector]) -> Result<Vec<Vec<Station>>, Unfit> {
        let mut sides = Vec::new();
        for selector in selectors {
            let mut side = Side {
                members: self.fixed(selector),
                others: self.other_stations(selector),
                draws: Vec::new(),
            };
            self.settle(selector, &mut side)?;
            sides.push(side);
        }
        self.check_apart(&sides)?;
        self.draw_sides(&mut sides)?;
        let picked: Vec<Vec<Station>> = sides.iter().map(Side::stations).collect();
        match picked.iter().position(Vec::is_empty) {
            Some(place) => Err(Unfit::PicksNothing(selectors[place].to_string())),
            None => Ok(picked),
        }
    }

    /// Returns the cuts of a random partition of this shape. In later expectations, the selector
    /// `any 1` means the isolated node for the shape `one`, and the node in between for `bridge`.
    pub fn shaped(&mut self, shape: PartitionShape) -> Result<Vec<Cut>, Unfit> {
        let all = self.world.plan.all();
        let sides = match shape {
            PartitionShape::Minority => {
                let sides = self.sides(&[Selector::Minority, Selector::Majority])?;
                let set = |side: Vec<Station>| side.into_iter().collect();
                return Ok(apart(&sides.into_iter().map(set).collect::<Vec<_>>()));
            }
            PartitionShape::MajoritiesRing => return Ok(self.ring(all)),
            PartitionShape::One => {
                let one = self.draw_any(self.unharmed(), 1)?;
                [one, all.difference(one)]
            }
            PartitionShape::Bridge => {
                let between = self.draw_any(self.unharmed(), 1)?;
                let ends = all.difference(between);
                let half = self.draw_nodes(ends, ends.len() / 2).into_iter().collect();
                [half, ends.difference(half)]
            }
        };
        Ok(apart(&sides.map(Stations::from)))
    }

    /// Returns the cuts of a ring in which each member reaches just enough neighbours for a
    /// majority.
    fn ring(&mut self, all: NodeSet) -> Vec<Cut> {
        let ring = self.draw_nodes(all, all.len());
        let reach = usize::try_from((majority_of(all) - 1).div_ceil(2)).unwrap_or(ring.len());
        let far = |place: usize| {
            let is_far = |other: usize| {
                let distance = other.abs_diff(place);
                distance.min(ring.len() - distance) > reach
            };
            let others = ring.iter().enumerate().filter(|(other, _)| is_far(*other));
            others.map(|(_, node)| Station::from(*node)).collect()
        };
        let cut = |(place, node): (usize, &NodeId)| (NodeSet::one(*node).into(), far(place));
        ring.iter().enumerate().map(cut).collect()
    }

    /// Adds the nodes that depend on cluster state to a side, and records its random selectors.
    fn settle(&mut self, selector: &Selector, side: &mut Side) -> Result<(), Unfit> {
        match selector {
            Selector::List(parts) => {
                for part in parts {
                    self.settle(part, side)?;
                }
            }
            Selector::Coordinator | Selector::OwnerOf(_) | Selector::Not(_) => {
                side.members = side.members.union(self.pick_nodes(selector)?);
            }
            Selector::Any(count) => side.draws.push(Draw::Any(*count)),
            Selector::Minority => side.draws.push(Draw::Minority),
            Selector::Majority => side.draws.push(Draw::Majority),
            Selector::Name(_)
            | Selector::Glob(_)
            | Selector::All
            | Selector::Site(_)
            | Selector::WholeSites(_)
            | Selector::Kind(_) => {}
        }
        Ok(())
    }

    fn check_apart(&self, sides: &[Side]) -> Result<(), Unfit> {
        let mut seen = NodeSet::EMPTY;
        for side in sides {
            if let Some(twice) = seen.intersection(side.members).first() {
                let name = self.world.plan.names.of_node(twice);
                return Err(Unfit::TwoSides(name));
            }
            seen = seen.union(side.members);
        }
        Ok(())
    }

    fn draw_sides(&mut self, sides: &mut [Side]) -> Result<(), Unfit> {
        let draws = sides.iter().enumerate();
        let mut draws: Vec<(Draw, usize)> = draws
            .flat_map(|(place, side)| side.draws.iter().map(move |draw| (*draw, place)))
            .collect();
        draws.sort_unstable();
        let with_minority = draws.iter().any(|(draw, _)| *draw == Draw::Minority);
        for (draw, place) in draws {
            let mut free = self.world.plan.all();
            for (other, side) in sides.iter().enumerate() {
                if other != place {
                    free = free.difference(side.members);
                }
            }
            let live = self.world.live();
            let among = free.intersection(live);
            let drawn = match draw {
                Draw::Any(count) => self.draw_any(free.intersection(self.unharmed()), count)?,
                Draw::Minority => self.draw(draw, among, minority_of(live)),
                Draw::Majority if with_minority => self.draw(draw, among, free.len()),
                Draw::Majority => self.draw(draw, among, majority_of(live)),
            };
            sides[place].members = sides[place].members.union(drawn);
        }
        Ok(())
    }
}

impl Side {
    fn stations(&self) -> Vec<Station> {
        let members = self.members.iter().map(Station::from);
        members.chain(self.others.iter().copied()).collect()
    }
}
