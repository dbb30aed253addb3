//! The step `random`: which kind of fault comes next, which member it hits, and for how long. One
//! kind is the swizzle, which delays the traffic of several nodes in turn and then heals them in
//! another order.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{NodeId, NodeSet, Rng, Timestamp};
use lab_file::model::{Fault, RandomFault, RandomFaults};

use super::Session;
use crate::random::{Generator, catalog};

/// A fault that has been drawn, with the later time at which it begins.
type Planned = (Timestamp, Drawn);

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
    disturbed: Vec<(NodeId, Timestamp)>,
    /// The faults of a swizzle that have yet to begin.
    planned: Vec<Planned>,
    /// The step's own random number generator, if it has a seed.
    rng: Option<Rng>,
}

/// A fault that was drawn.
#[derive(Clone, Debug)]
pub struct Drawn {
    /// The kind of the fault.
    pub what: RandomFault,
    /// The fault, or why this lab cannot have it.
    pub fault: Result<Fault, String>,
    /// The fault in the lab file's syntax.
    pub text: String,
}

impl Drawing {
    /// Returns when the step has to be polled next.
    #[must_use]
    pub fn deadline(&self) -> Timestamp {
        let next = if self.next < self.until {
            self.next
        } else {
            self.until.max(self.healed)
        };
        let planned = self.planned.iter().map(|(at, _)| *at);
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
        let planned = self.planned.iter().any(|(at, _)| *at <= now);
        planned || (self.next < self.until && now >= self.next)
    }

    /// Excludes a kind of fault that the backend cannot inject from later draws.
    pub fn leave_out(&mut self, what: RandomFault) {
        self.left_out.push(what);
    }
}

impl Session {
    /// Begins a `random` step.
    pub fn begin_drawing(&mut self, random: &RandomFaults) -> Drawing {
        let now = self.world.now();
        let mut drawing = Drawing {
            has_hit: false,
            until: now + random.lasts,
            next: now,
            healed: now,
            left_out: Vec::new(),
            disturbed: Vec::new(),
            planned: Vec::new(),
            rng: random.seed.map(|seed| Rng::new(seed, STREAM)),
        };
        self.with_rng_of(&mut drawing, |session, drawing| {
            drawing.next = now + session.span(random.every);
        });
        drawing
    }

    /// Draws the next fault, which begins now; `None` if nothing can be broken at the moment.
    pub fn draw_fault(&mut self, random: &RandomFaults, drawing: &mut Drawing) -> Option<Drawn> {
        let now = self.world.now();
        let due = drawing.planned.iter().position(|(at, _)| *at <= now);
        if let Some(due) = due {
            return Some(drawing.planned.remove(due).1);
        }
        self.with_rng_of(drawing, |session, drawing| {
            session.draw_new(random, drawing)
        })
    }

    /// Calls `draw` with the step's own random number generator, or else with that of the run.
    fn with_rng_of<T>(
        &mut self,
        drawing: &mut Drawing,
        draw: impl FnOnce(&mut Self, &mut Drawing) -> T,
    ) -> T {
        let own = drawing.rng.take();
        let kept = own.map(|own| std::mem::replace(&mut self.rng, own));
        let drawn = draw(self, drawing);
        drawing.rng = kept.map(|kept| std::mem::replace(&mut self.rng, kept));
        drawn
    }

    fn draw_new(&mut self, random: &RandomFaults, drawing: &mut Drawing) -> Option<Drawn> {
        let now = self.world.now();
        drawing.next = now + self.span(random.every);
        drawing.disturbed.retain(|(_, until)| *until > now);
        let lasts = self.span(random.heals_after);
        let what = self.draw_kind(random, drawing)?;
        if what == RandomFault::SwizzleClog {
            return self.swizzle(random, drawing, lasts);
        }
        let victim = what.is_of_member().then(|| self.victim(random, drawing));
        let victim = match victim {
            Some(None) => return None,
            Some(Some(node)) => Some(node),
            None => None,
        };
        let drawn = self.generate(what, victim, lasts)?;
        if let Some(node) = victim {
            drawing.disturbed.push((node, now + lasts));
        }
        drawing.healed = drawing.healed.max(now + lasts);
        Some(drawn)
    }

    /// Clogs several nodes one after the other, and heals them in a different random order.
    fn swizzle(
        &mut self,
        random: &RandomFaults,
        drawing: &mut Drawing,
        lasts: Duration,
    ) -> Option<Drawn> {
        let now = self.world.now();
        let mut nodes = Vec::new();
        while let Some(node) = self.victim(random, drawing) {
            // Exclude the node from further picks; its real end time is set below.
            drawing.disturbed.push((node, Timestamp::NEVER));
            nodes.push(node);
        }
        drawing.disturbed.retain(|(node, _)| !nodes.contains(node));
        let count = u32::try_from(nodes.len()).unwrap_or(u32::MAX);
        let all_clogged = now + SWIZZLE_STEP * count + lasts;
        let mut ends: Vec<Timestamp> = (0..count)
            .map(|it| all_clogged + SWIZZLE_STEP * it)
            .collect();
        for (place, node) in (0..count).zip(nodes) {
            let begins = now + SWIZZLE_STEP * place;
            let end = self.rng.below(ends.len().max(1) as u64);
            let end = ends.swap_remove(usize::try_from(end).unwrap_or(0));
            let fault = self.generate(RandomFault::SwizzleClog, Some(node), end.since(begins))?;
            drawing.planned.push((begins, fault));
            drawing.disturbed.push((node, end));
            drawing.healed = drawing.healed.max(end);
        }
        let first = drawing.planned.iter().position(|(at, _)| *at <= now)?;
        Some(drawing.planned.remove(first).1)
    }

    /// Draws a duration from a range, in whole milliseconds.
    fn span(&mut self, (shortest, longest): (Duration, Duration)) -> Duration {
        let millis = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        Duration::from_millis(self.rng.between(millis(shortest), millis(longest)))
    }

    fn draw_kind(&mut self, random: &RandomFaults, drawing: &Drawing) -> Option<RandomFault> {
        let left = random.picks.iter();
        let left = left.filter(|(what, _)| !drawing.left_out.contains(what));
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
    fn victim(&mut self, random: &RandomFaults, drawing: &Drawing) -> Option<NodeId> {
        let gone: NodeSet = drawing.disturbed.iter().map(|(node, _)| *node).collect();
        let calm = self.world.plan.all().difference(gone);
        let calm_count = usize::try_from(calm.len()).unwrap_or(usize::MAX);
        if calm_count <= random.keep_members {
            return None;
        }
        let keeps_sites = |node: &NodeId| {
            random.keep_sites == 0 || self.whole_sites(gone.with(*node)) >= random.keep_sites
        };
        let calm: Vec<NodeId> = calm.iter().filter(keeps_sites).collect();
        self.rng.pick(&calm).copied()
    }

    /// Returns the number of sites that have no member in `gone`.
    fn whole_sites(&self, gone: NodeSet) -> usize {
        let members = || {
            self.world
                .plan
                .members
                .iter()
                .filter(|it| it.spare.is_none())
        };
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
    ) -> Option<Drawn> {
        let template = catalog::template(match what {
            RandomFault::SwizzleClog => RandomFault::Clog.label(),
            other => other.label(),
        });
        let keys = Generator::new(&self.lab, &self.world.plan, &mut self.rng)
            .hitting(victim.into_iter().collect())
            .lasting(lasts)
            .fill(template)?;
        let text = format!("{{ {keys} }}");
        let fault = self.parse_fault(&text);
        Some(Drawn { what, fault, text })
    }
}
