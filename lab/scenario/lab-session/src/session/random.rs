//! The step `random`: which kind of fault comes next, which member it hits, and for how long. One
//! kind is the swizzle, which delays the traffic of several nodes in turn and then heals them in
//! another order.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{NodeId, NodeSet, Rng, Timestamp};
use lab_backend::backend::Backend;
use lab_file::model::{Fault, RandomFault, RandomFaults};
use lab_file::words::Context;
use lab_plan::Plan;

use super::parser::LabFile;
use crate::random::{Generator, catalog};

/// A fault that has been drawn, with the later time at which it begins.
#[derive(Clone, Debug)]
struct Planned {
    begins: Timestamp,
    fault: DrawnFault,
}

/// The interval at which a swizzle clogs (delays the traffic of) one node after another, and heals
/// them.
const SWIZZLE_STEP: Duration = Duration::from_secs(1);
/// The id of the random number stream of a `random` step that has its own seed.
const STREAM: u64 = 0x301;

/// The state of a running `random` step.
#[derive(Clone, Debug)]
pub struct Drawing {
    /// Whether any of its faults has hit a target.
    pub has_hit: bool,
    /// The time after which no more faults begin.
    until: Timestamp,
    /// The time of the next fault.
    next: Timestamp,
    /// The time by which all faults so far have healed.
    healed: Timestamp,
    /// The kinds of fault that the backend cannot inject.
    left_out: Vec<RandomFault>,
    /// The members that are under a fault, and until when.
    disturbed: BTreeMap<NodeId, Timestamp>,
    /// The faults of a swizzle that have yet to begin.
    planned: Vec<Planned>,
    /// The step's own random number generator, if it has a seed.
    rng: Option<Rng>,
}

/// A fault that was drawn.
#[derive(Clone, Debug)]
pub struct DrawnFault {
    /// The kind of the fault.
    pub what: RandomFault,
    /// The fault, or why this lab cannot have it.
    pub fault: Result<Fault, String>,
    /// The fault in the lab file's syntax.
    pub text: String,
}

impl Drawing {
    pub(super) fn begin(random: &RandomFaults, now: Timestamp, run_rng: &mut Rng) -> Self {
        let mut rng = random.seed.map(|seed| Rng::new(seed, STREAM));
        Self {
            has_hit: false,
            until: now + random.lasts,
            next: now + span(rng.as_mut().unwrap_or(run_rng), random.every),
            healed: now,
            left_out: Vec::new(),
            disturbed: BTreeMap::new(),
            planned: Vec::new(),
            rng,
        }
    }

    /// Returns when the step has to be polled next.
    #[must_use]
    pub fn deadline(&self) -> Timestamp {
        let next = if self.next < self.until {
            self.next
        } else {
            self.until.max(self.healed)
        };
        let planned = self.planned.iter().map(|it| it.begins);
        planned.chain([next]).min().unwrap_or(next)
    }

    /// Returns whether no more faults will begin and all have healed.
    #[must_use]
    pub fn is_over(&self, now: Timestamp) -> bool {
        let is_healed = now >= self.until.max(self.healed);
        self.next >= self.until && is_healed && self.planned.is_empty()
    }

    /// Returns whether a fault is due.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        let planned = self.planned.iter().any(|it| it.begins <= now);
        planned || (self.next < self.until && now >= self.next)
    }

    /// Excludes a kind of fault that the backend cannot inject from later draws.
    pub fn leave_out(&mut self, what: RandomFault) {
        self.left_out.push(what);
    }

    /// Draws the next fault, which begins now; `None` if nothing can be broken at the moment.
    pub(super) fn draw(
        &mut self,
        random: &RandomFaults,
        file: &LabFile,
        world: &dyn Backend,
        run_rng: &mut Rng,
    ) -> Option<DrawnFault> {
        self.take_planned(world.now()).or_else(|| {
            let mut own_rng = self.rng.take();
            let rng = own_rng.as_mut().unwrap_or(run_rng);
            let drawn = self.draw_new(
                &mut Dice {
                    random,
                    file,
                    plan: &world.plan,
                    rng,
                },
                world.now(),
            );
            self.rng = own_rng;
            drawn
        })
    }

    fn take_planned(&mut self, now: Timestamp) -> Option<DrawnFault> {
        let due = self.planned.iter().position(|it| it.begins <= now)?;
        Some(self.planned.remove(due).fault)
    }

    fn draw_new(&mut self, dice: &mut Dice<'_>, now: Timestamp) -> Option<DrawnFault> {
        self.next = now + span(dice.rng, dice.random.every);
        self.disturbed.retain(|_, until| *until > now);
        let lasts = span(dice.rng, dice.random.heals_after);
        let what = dice.kind(&self.left_out)?;
        if what == RandomFault::SwizzleClog {
            return self.swizzle(dice, now, lasts);
        }
        let victim = match what.is_of_member() {
            true => Some(dice.victim(&self.disturbed)?),
            false => None,
        };
        let drawn = dice.generate(what, victim, lasts)?;
        if let Some(node) = victim {
            self.disturbed.insert(node, now + lasts);
        }
        self.healed = self.healed.max(now + lasts);
        Some(drawn)
    }

    /// Clogs several nodes one after the other, and heals them in a different random order.
    fn swizzle(
        &mut self,
        dice: &mut Dice<'_>,
        now: Timestamp,
        lasts: Duration,
    ) -> Option<DrawnFault> {
        let mut nodes = Vec::new();
        while let Some(node) = dice.victim(&self.disturbed) {
            // Exclude the node from further picks; its real end time is set below.
            self.disturbed.insert(node, Timestamp::NEVER);
            nodes.push(node);
        }
        self.disturbed.retain(|node, _| !nodes.contains(node));
        let count = u32::try_from(nodes.len()).unwrap_or(u32::MAX);
        let all_clogged = now + SWIZZLE_STEP * count + lasts;
        let mut ends: Vec<Timestamp> = (0..count)
            .map(|it| all_clogged + SWIZZLE_STEP * it)
            .collect();
        for (place, node) in (0..count).zip(nodes) {
            let begins = now + SWIZZLE_STEP * place;
            let end = dice.rng.below(ends.len().max(1) as u64);
            let end = ends.swap_remove(usize::try_from(end).unwrap_or(0));
            let fault = dice.generate(RandomFault::SwizzleClog, Some(node), end.since(begins))?;
            self.planned.push(Planned { begins, fault });
            self.disturbed.insert(node, end);
            self.healed = self.healed.max(end);
        }
        self.take_planned(now)
    }
}

/// Makes the single random choices of a step, within the limits that the step sets.
struct Dice<'a> {
    random: &'a RandomFaults,
    file: &'a LabFile,
    plan: &'a Plan,
    rng: &'a mut Rng,
}

impl Dice<'_> {
    fn kind(&mut self, left_out: &[RandomFault]) -> Option<RandomFault> {
        let left = self.random.picks.iter();
        let left = left.filter(|(what, _)| !left_out.contains(what));
        let tickets: Vec<(RandomFault, u32)> = left.copied().collect();
        let all: u64 = tickets.iter().map(|(_, weight)| u64::from(*weight)).sum();
        let mut ticket = self.rng.below(all.max(1));
        for (what, weight) in tickets {
            match ticket.checked_sub(weight.into()) {
                Some(rest) => ticket = rest,
                None => return Some(what),
            }
        }
        None
    }

    /// Draws a member that is not under a fault. Returns `None` if a fault on any such member would
    /// leave fewer members or whole sites unaffected than the step's `keep` requires.
    fn victim(&mut self, disturbed: &BTreeMap<NodeId, Timestamp>) -> Option<NodeId> {
        let gone: NodeSet = disturbed.keys().copied().collect();
        let calm = self.plan.all().difference(gone);
        let calm_count = usize::try_from(calm.len()).unwrap_or(usize::MAX);
        if calm_count <= self.random.keep_members {
            return None;
        }
        let keeps_sites = |node: &NodeId| {
            self.random.keep_sites == 0
                || self.whole_sites(gone.with(*node)) >= self.random.keep_sites
        };
        let calm: Vec<NodeId> = calm.iter().filter(keeps_sites).collect();
        self.rng.pick(&calm).copied()
    }

    /// Returns the number of sites that have no member in `gone`.
    fn whole_sites(&self, gone: NodeSet) -> usize {
        let members = || self.plan.members.iter().filter(|it| it.spare.is_none());
        let hurt = members().filter(|it| gone.contains(it.id));
        let hurt: BTreeSet<_> = hurt.filter_map(|it| it.machine.site.as_ref()).collect();
        let sites: BTreeSet<_> = members()
            .filter_map(|it| it.machine.site.as_ref())
            .collect();
        sites.difference(&hurt).count()
    }

    /// Generates a fault of a kind; `None` if the lab has nothing that it could hit.
    fn generate(
        &mut self,
        what: RandomFault,
        victim: Option<NodeId>,
        lasts: Duration,
    ) -> Option<DrawnFault> {
        let template = catalog::template(match what {
            RandomFault::SwizzleClog => RandomFault::Clog.label(),
            other => other.label(),
        });
        let keys = Generator::new(&self.file.lab, self.plan, self.rng)
            .hitting(victim.into_iter().collect())
            .lasting(lasts)
            .fill(template)?;
        let text = format!("{{ {keys} }}");
        let fault = self.file.parse(self.plan, &text, Context::fault);
        Some(DrawnFault { what, fault, text })
    }
}

/// Draws a duration from a range, in whole milliseconds.
fn span(rng: &mut Rng, (shortest, longest): (Duration, Duration)) -> Duration {
    let millis = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    Duration::from_millis(rng.between(millis(shortest), millis(longest)))
}
