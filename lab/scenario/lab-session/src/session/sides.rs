//! Picks the machines for all sides of a partition, or both ends of a link, in one go, so that no
//! machine is on two sides.

use base::{NodeId, NodeSet};
use lab_environment::net::{Station, Stations};
use lab_file::model::{PartitionShape, Selector};
use lab_plan::Names;

use super::select::{Cut, Draw, Pick, Picker, majority_of, minority_of};
use crate::unfit::Unfit;

/// Returns the cuts that separate each of these sides from every other.
pub(super) fn apart(sides: &[Stations]) -> Vec<Cut> {
    let mut cuts = Vec::new();
    for (one, from) in sides.iter().enumerate() {
        for (other, to) in sides.iter().enumerate() {
            if one != other {
                cuts.push(Cut {
                    from: *from,
                    to: *to,
                });
            }
        }
    }
    cuts
}

/// One side while it is being picked.
#[derive(Default)]
struct Side {
    members: NodeSet,
    others: Vec<Station>,
    draws: Vec<Draw>,
}

impl Side {
    fn stations(&self) -> Vec<Station> {
        let members = self.members.iter().map(Station::from);
        members.chain(self.others.iter().copied()).collect()
    }
}

/// Returns the machines of each side. A random selector draws from the nodes that no other side
/// has; a `majority` opposite a `minority` gets all that are left.
pub(super) fn pick(
    picker: &mut Picker<'_>,
    selectors: &[Selector],
) -> Result<Vec<Vec<Station>>, Unfit> {
    let mut sides = Vec::new();
    for selector in selectors {
        let mut side = Side {
            members: picker.fixed(selector),
            others: picker.other_stations(selector),
            draws: Vec::new(),
        };
        settle(picker, selector, &mut side)?;
        sides.push(side);
    }
    check_apart(&picker.world.plan.names, &sides)?;
    draw_sides(picker, &mut sides)?;
    let picked: Vec<Vec<Station>> = sides.iter().map(Side::stations).collect();
    match picked.iter().position(Vec::is_empty) {
        Some(place) => Err(Unfit::PicksNothing(selectors[place].to_string())),
        None => Ok(picked),
    }
}

/// Returns the cuts of a random partition of this shape. In later expectations, the selector
/// `any 1` means the isolated node for the shape `one`, and the node in between for `bridge`.
pub(super) fn shaped(picker: &mut Picker<'_>, shape: PartitionShape) -> Result<Vec<Cut>, Unfit> {
    let all = picker.world.plan.all();
    let sides = match shape {
        PartitionShape::Minority => {
            let sides = pick(picker, &[Selector::Minority, Selector::Majority])?;
            let set = |side: Vec<Station>| side.into_iter().collect();
            return Ok(apart(&sides.into_iter().map(set).collect::<Vec<_>>()));
        }
        PartitionShape::MajoritiesRing => return Ok(ring(picker, all)),
        PartitionShape::One => {
            let one = picker.draw_any(picker.unharmed(), 1)?;
            [one, all.difference(one)]
        }
        PartitionShape::Bridge => {
            let between = picker.draw_any(picker.unharmed(), 1)?;
            let ends = all.difference(between);
            let half = picker
                .draw_nodes(ends, ends.len() / 2)
                .into_iter()
                .collect();
            [half, ends.difference(half)]
        }
    };
    Ok(apart(&sides.map(Stations::from)))
}

/// Returns the cuts of a ring in which each member reaches just enough neighbours for a
/// majority.
fn ring(picker: &mut Picker<'_>, all: NodeSet) -> Vec<Cut> {
    let ring = picker.draw_nodes(all, all.len());
    let reach = usize::try_from((majority_of(all) - 1).div_ceil(2)).unwrap_or(ring.len());
    let far = |place: usize| {
        let is_far = |other: usize| {
            let distance = other.abs_diff(place);
            distance.min(ring.len() - distance) > reach
        };
        let others = ring.iter().enumerate().filter(|(other, _)| is_far(*other));
        others.map(|(_, node)| Station::from(*node)).collect()
    };
    let cut = |(place, node): (usize, &NodeId)| Cut {
        from: NodeSet::one(*node).into(),
        to: far(place),
    };
    ring.iter().enumerate().map(cut).collect()
}

/// Adds the nodes that depend on cluster state to a side, and records its random selectors.
fn settle(picker: &mut Picker<'_>, selector: &Selector, side: &mut Side) -> Result<(), Unfit> {
    match selector {
        Selector::List(parts) => {
            for part in parts {
                settle(picker, part, side)?;
            }
        }
        Selector::Coordinator | Selector::OwnerOf(_) | Selector::Not(_) => {
            side.members = side.members.union(picker.pick(selector, Pick::Victims)?);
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

fn check_apart(names: &Names, sides: &[Side]) -> Result<(), Unfit> {
    let mut seen = NodeSet::EMPTY;
    for side in sides {
        if let Some(twice) = seen.intersection(side.members).first() {
            let name = names.of_node(twice);
            return Err(Unfit::TwoSides(name));
        }
        seen = seen.union(side.members);
    }
    Ok(())
}

fn draw_sides(picker: &mut Picker<'_>, sides: &mut [Side]) -> Result<(), Unfit> {
    let draws = sides.iter().enumerate();
    let mut draws: Vec<(Draw, usize)> = draws
        .flat_map(|(place, side)| side.draws.iter().map(move |draw| (*draw, place)))
        .collect();
    draws.sort_unstable();
    let with_minority = draws.iter().any(|(draw, _)| *draw == Draw::Minority);
    for (draw, place) in draws {
        let mut free = picker.world.plan.all();
        for (other, side) in sides.iter().enumerate() {
            if other != place {
                free = free.difference(side.members);
            }
        }
        let live = picker.world.live();
        let among = free.intersection(live);
        let drawn = match draw {
            Draw::Any(count) => picker.draw_any(free.intersection(picker.unharmed()), count)?,
            Draw::Minority => picker.draw(draw, among, minority_of(live)),
            Draw::Majority if with_minority => picker.draw(draw, among, free.len()),
            Draw::Majority => picker.draw(draw, among, majority_of(live)),
        };
        sides[place].members = sides[place].members.union(drawn);
    }
    Ok(())
}
