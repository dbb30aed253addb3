//! Faults that are drawn: what, where, for how long, and how soon the next one.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{NodeId, NodeSet, Rng, Timestamp};
use file::model::{
    Fault, FaultKind, Impairment, LunFault, LunRef, NodeFault, Partition, Probability, RandomFault,
    RandomFaults, ResourceFault, ResourceKind, Selector, Sides, UpDown, Ways,
};
use file::position::Position;

use super::Session;

/// How far a clock jumps.
const JUMP: Duration = Duration::from_secs(60);
/// What an impaired network adds and loses.
const IMPAIRMENT: Impairment = Impairment {
    delay: Duration::from_millis(50),
    jitter: Duration::from_millis(50),
    loss: Probability {
        per_million: 100_000,
    },
    duplicate: Probability { per_million: 0 },
    reorder: Probability { per_million: 0 },
    corrupt: Probability { per_million: 0 },
    rate: None,
};

/// How much later everything comes that a clogged node sends.
const CLOG: Duration = Duration::from_secs(3);

/// What a fault looks like whose draw has been made, and which begins later.
type Planned = (Timestamp, Drawn);

/// How long after each other the nodes of a swizzle clog, and are well again.
const SWIZZLE_STEP: Duration = Duration::from_secs(1);
/// Random stream of draws with a seed of their own.
const STREAM: u64 = 0x301;

/// A draw under way.
#[derive(Clone, Debug)]
pub struct Drawing {
    /// A fault of it has hit something.
    pub has_hit: bool,
    /// When no more faults begin.
    until: Timestamp,
    /// When the next one begins.
    next: Timestamp,
    /// When the last one has healed.
    healed: Timestamp,
    /// What the backend has no way to make.
    left_out: Vec<RandomFault>,
    /// Members that a fault has taken away, and until when.
    disturbed: Vec<(NodeId, Timestamp)>,
    /// What a draw has begun that goes on.
    planned: Vec<Planned>,
    /// The source of the draws that have a seed of their own.
    rng: Option<Rng>,
}

/// A fault that was drawn.
#[derive(Clone, Debug)]
pub struct Drawn {
    /// Which of those that may happen.
    pub what: RandomFault,
    /// The fault.
    pub fault: Fault,
    /// The fault in the lab file's syntax.
    pub text: String,
}

impl Drawing {
    /// When it has to be looked at again.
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

    /// Whether no fault begins any more and all have healed.
    #[must_use]
    pub fn is_over(&self, now: Timestamp) -> bool {
        let is_healed = now >= self.until.max(self.healed);
        self.next >= self.until && is_healed && self.planned.is_empty()
    }

    /// Whether a fault is due.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        let planned = self.planned.iter().any(|(at, _)| *at <= now);
        planned || (self.next < self.until && now >= self.next)
    }

    /// Draws no more of these, which the backend has no way to make.
    pub fn leave_out(&mut self, what: RandomFault) {
        self.left_out.push(what);
    }
}

impl Session {
    /// Begins to draw.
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

    /// Draws the next fault, which begins now; none if nothing can be broken at the moment.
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

    /// Draws from the source that the draw has, its own or that of the run.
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
        let (kind, text) = self.kind(what, victim)?;
        if let Some(node) = victim {
            drawing.disturbed.push((node, now + lasts));
        }
        drawing.healed = drawing.healed.max(now + lasts);
        Some(drawn(what, kind, &text, lasts))
    }

    /// Clogs several nodes one after the other; they are well again in an order of its own.
    fn swizzle(
        &mut self,
        random: &RandomFaults,
        drawing: &mut Drawing,
        lasts: Duration,
    ) -> Option<Drawn> {
        let now = self.world.now();
        let mut nodes = Vec::new();
        while let Some(node) = self.victim(random, drawing) {
            // Until it is known when each is well again.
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
            let name = self.world.plan.names.of_node(node);
            let (kind, text) = self.cut_off(RandomFault::Clog, node, name);
            let fault = drawn(RandomFault::SwizzleClog, kind, &text, end.since(begins));
            drawing.planned.push((begins, fault));
            drawing.disturbed.push((node, end));
            drawing.healed = drawing.healed.max(end);
        }
        let first = drawing.planned.iter().position(|(at, _)| *at <= now)?;
        Some(drawing.planned.remove(first).1)
    }

    /// A span in whole milliseconds.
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

    /// A member that is not disturbed yet, if enough others stay, and enough whole sites.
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

    /// In how many sites no member is among these.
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

    /// The fault in the lab file's terms and words.
    fn kind(&mut self, what: RandomFault, node: Option<NodeId>) -> Option<(FaultKind, String)> {
        let name = node.map(|node| self.world.plan.names.of_node(node));
        Some(match (what, name) {
            (RandomFault::NetworkDown | RandomFault::Impair, _) => self.of_network(what)?,
            (RandomFault::LunOffline, _) => {
                let luns = self.luns();
                let lun = self.rng.pick(&luns)?.clone();
                let text = format!("lun: {lun}, do: offline");
                let fault = LunFault::Offline;
                (FaultKind::Lun { lun, fault }, text)
            }
            (RandomFault::ResourceFail, _) => {
                let all = self.resources();
                let (group, resource) = self.rng.pick(&all)?.clone();
                let text = format!("resource: {group}/{resource}, do: fail");
                let fault = ResourceFault::Fail;
                let kind = FaultKind::Resource {
                    group,
                    resource,
                    fault,
                };
                (kind, text)
            }
            (RandomFault::WitnessUnreachable, _) => {
                let from = Selector::All;
                let text = "witness: all, do: unreachable".to_owned();
                (FaultKind::WitnessUnreachable { from, named: None }, text)
            }
            (
                RandomFault::Partition | RandomFault::OneWayPartition | RandomFault::Clog,
                Some(name),
            ) => self.cut_off(what, node?, name),
            (_, Some(name)) => of_node(what, name)?,
            (_, None) => return None,
        })
    }

    /// What keeps a node from the other members.
    fn cut_off(&self, what: RandomFault, node: NodeId, name: String) -> (FaultKind, String) {
        let names = &self.world.plan.names;
        let others = self.world.plan.all().without(node);
        let others: Vec<String> = others.iter().map(|it| names.of_node(it)).collect();
        let (list, one) = (others.join(", "), Selector::Name(name.clone()));
        let rest = Selector::List(others.into_iter().map(Selector::Name).collect());
        if what == RandomFault::Partition {
            let text = format!("partition: {{ between: [{name}, [{list}]] }}");
            let (sides, networks) = (Sides::Between(vec![one, rest]), None);
            return (FaultKind::Partition(Partition { sides, networks }), text);
        }
        let ways = Ways {
            between: (one, rest),
            networks: None,
            one_way: true,
        };
        let text = format!("link: [{name}, [{list}]], one-way: true");
        if what == RandomFault::OneWayPartition {
            let to = UpDown::Down;
            return (FaultKind::Link { ways, to }, format!("{text}, do: down"));
        }
        let text = format!("{text}, impair: {{ delay: {} }}", file::span_text(CLOG));
        let impairment = Impairment {
            delay: CLOG,
            ..Impairment::default()
        };
        (FaultKind::ImpairLink { ways, impairment }, text)
    }

    fn of_network(&mut self, what: RandomFault) -> Option<(FaultKind, String)> {
        let names: Vec<String> = self.lab.networks.iter().map(|it| it.name.clone()).collect();
        let name = self.rng.pick(&names)?.clone();
        let networks = Selector::Name(name.clone());
        Some(if what == RandomFault::NetworkDown {
            let to = UpDown::Down;
            let text = format!("network: {name}, do: down");
            (FaultKind::Network { networks, to }, text)
        } else {
            let text =
                format!("network: {name}, impair: {{ delay: 50ms, jitter: 50ms, loss: 10% }}");
            let impairment = IMPAIRMENT;
            let kind = FaultKind::ImpairNetwork {
                networks,
                impairment,
            };
            (kind, text)
        })
    }

    /// Logical units of the cluster's groups.
    fn luns(&self) -> Vec<LunRef> {
        let groups = self.lab.cluster.groups.iter();
        let resources = groups.flat_map(|group| &group.resources);
        let lun = |it: &file::model::Resource| match &it.kind {
            ResourceKind::PhysicalDisk { lun } | ResourceKind::ClusterSharedVolume { lun } => {
                Some(lun.clone())
            }
            _ => None,
        };
        resources.filter_map(lun).collect()
    }

    /// Every resource that the file has, by group and name.
    fn resources(&self) -> Vec<(String, String)> {
        let groups = self.lab.cluster.groups.iter();
        let named = |group: &file::model::Group| {
            let of_group = group.resources.iter();
            let named = of_group.map(|it| (group.name.clone(), it.name.clone()));
            named.collect::<Vec<_>>()
        };
        groups.flat_map(named).collect()
    }
}

/// A fault in force for so long.
fn drawn(what: RandomFault, kind: FaultKind, text: &str, lasts: Duration) -> Drawn {
    let lasting = file::span_text(lasts);
    Drawn {
        what,
        fault: Fault {
            position: Position::default(),
            kind,
            heal_after: Some(lasts),
        },
        text: format!("{{ {text}, for: {lasting} }}"),
    }
}

fn of_node(what: RandomFault, name: String) -> Option<(FaultKind, String)> {
    let (fault, more) = match what {
        RandomFault::Crash => (NodeFault::Crash, ""),
        RandomFault::Pause => (NodeFault::Pause, ""),
        RandomFault::KillService => (NodeFault::KillService, ""),
        RandomFault::KillMonitors => (NodeFault::KillMonitors, ""),
        RandomFault::ClockJump => (NodeFault::ClockJump { offset: JUMP }, ", offset: 1m"),
        _ => return None,
    };
    let text = format!("node: {name}, do: {}{more}", what.label());
    let nodes = Selector::Name(name);
    Some((FaultKind::Node { nodes, fault }, text))
}
