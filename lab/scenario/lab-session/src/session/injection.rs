//! Checks whether a fault has hit its targets (the objects that it is meant to break), by what the
//! backend observes.
//!
//! A fault that leaves its target in a state, such as `power-off`, has hit when the target is in
//! that state. A fault that is an event, such as `crash`, also needs a target that was running.
//! Evidence may come late: a graceful stop takes time, and real processes confirm a fault a moment
//! later.

mod calls;
mod machines;
mod networks;
mod resources;
mod storage;

use lab_backend::backend::{Backend, FaultTarget};
use lab_environment::Fault;
use lab_environment::script::{Behaviour, Scope};
use lab_file::model::FaultKind;

use super::fault::Effect;

/// The result for one target, with a description of its observed state.
#[derive(Clone, Debug)]
enum Impact {
    Hit(String),
    /// The target counts as hit once the backend's processes have confirmed the fault.
    Unconfirmed(String),
    /// The target has not been hit so far, but may still be.
    Pending(String),
    Missed(String),
}

impl Impact {
    fn hit(observed: &str) -> Self {
        Self::Hit(observed.to_owned())
    }

    fn missed(observed: &str) -> Self {
        Self::Missed(observed.to_owned())
    }

    /// Returns the result for a fault whose effect is visible either at once or never. `is_shown`
    /// says whether it is visible.
    fn shown(is_shown: bool, observed: &str) -> Self {
        match is_shown {
            true => Self::Unconfirmed(observed.to_owned()),
            false => Self::missed("the fault does not show on it"),
        }
    }
}

/// The check of one target, with its state before the fault.
#[derive(Clone, Debug)]
enum Probe {
    /// The result is known beforehand, provided that the injection returns no error.
    Known(Impact),
    Machine(machines::Probe),
    Network(networks::Probe),
    Storage(storage::Probe),
    Resource(resources::Probe),
    Calls(calls::Probe),
}

/// An object that a fault should hit.
#[derive(Clone, Debug)]
struct Target {
    name: String,
    probe: Probe,
    impact: Impact,
}

impl Target {
    fn new(name: String, probe: Probe) -> Self {
        Self {
            name,
            probe,
            impact: Impact::Pending(String::new()),
        }
    }
}

/// An injected fault, with the results for its targets.
#[derive(Clone, Debug)]
pub struct Injection {
    targets: Vec<Target>,
    /// The process whose confirmation was missing at the last check.
    unconfirmed: Option<String>,
}

impl Injection {
    /// Records the targets and their state before the fault is injected.
    pub(super) fn before(kind: &FaultKind, effects: &[Effect], world: &dyn Backend) -> Self {
        let mut targets: Vec<Target> = effects
            .iter()
            .flat_map(|it| of(it, effects, kind, world))
            .collect();
        if targets.is_empty() {
            let nothing = Impact::missed("the lab has nothing of the kind");
            targets.push(Target::new("its target".to_owned(), Probe::Known(nothing)));
        }

        Self {
            targets,
            unconfirmed: None,
        }
    }

    /// Checks the undecided targets again.
    pub fn check(&mut self, world: &dyn Backend) {
        self.unconfirmed = world.unconfirmed();
        for Target { probe, impact, .. } in &mut self.targets {
            if let Impact::Pending(_) = impact {
                *impact = match probe {
                    Probe::Known(impact) => impact.clone(),
                    Probe::Machine(probe) => probe.check(world),
                    Probe::Network(probe) => probe.check(world),
                    Probe::Storage(probe) => probe.check(world),
                    Probe::Resource(probe) => probe.check(world),
                    Probe::Calls(probe) => probe.check(world),
                };
            }
            if let (Impact::Unconfirmed(observed), None) = (&impact, &self.unconfirmed) {
                *impact = Impact::hit(observed);
            }
        }
    }

    /// Returns whether every target is known to be hit or missed.
    #[must_use]
    pub fn is_decided(&self) -> bool {
        let mut impacts = self.targets.iter().map(|it| &it.impact);
        impacts.all(|it| matches!(it, Impact::Hit(_) | Impact::Missed(_)))
    }

    /// Returns the targets for the report; an undecided one counts as not hit.
    #[must_use]
    pub fn targets(&self) -> Vec<FaultTarget> {
        let target = |Target { name, impact, .. }: &Target| FaultTarget {
            name: name.clone(),
            hit: matches!(impact, Impact::Hit(_)),
            observed: match (impact, &self.unconfirmed) {
                (Impact::Unconfirmed(_), Some(who)) => format!("{who} has not confirmed the fault"),
                (Impact::Hit(it) | Impact::Unconfirmed(it), _)
                | (Impact::Pending(it) | Impact::Missed(it), _) => it.clone(),
            },
        };
        self.targets.iter().map(target).collect()
    }

    /// Describes the targets that are definitely missed, one per line; `None` if there are none.
    #[must_use]
    pub fn misses(&self) -> Option<String> {
        let all = self.targets().into_iter().zip(&self.targets);
        let missed = all.filter(|(_, target)| matches!(target.impact, Impact::Missed(_)));
        FaultTarget::misses(&missed.map(|(target, _)| target).collect::<Vec<_>>())
    }
}

/// Returns the objects that an effect should hit. `whole` has all effects of its fault.
fn of(effect: &Effect, whole: &[Effect], kind: &FaultKind, world: &dyn Backend) -> Vec<Target> {
    let names = &world.plan.names;
    let hit = |name, observed| vec![Target::new(name, Probe::Known(Impact::hit(observed)))];
    match effect {
        Effect::Fault(Fault::Machine(node, fault)) => {
            vec![machines::of((*node).into(), Some(*fault), world)]
        }
        Effect::PowerOn(node) => vec![machines::of((*node).into(), None, world)],
        Effect::Other(station, fault) => vec![machines::of(*station, *fault, world)],
        Effect::Nothing(station, why) => {
            let name = names.of_machine(station.0.into());
            vec![Target::new(name, Probe::Known(Impact::missed(why)))]
        }
        Effect::Rules(rules) => networks::of(rules, true, kind, world),
        Effect::Lift(rules) => networks::of(rules, false, kind, world),
        Effect::Fault(Fault::Network(rule)) => networks::of(&[*rule], true, kind, world),
        Effect::Fault(Fault::Storage(rule)) => storage::of_rule(*rule, world),
        Effect::Fault(Fault::WitnessUnreachable(from)) => storage::of_witness(*from, world),
        Effect::Fault(Fault::Preempt(by, disk)) => {
            vec![storage::of_reservation(*disk, Some(*by), world)]
        }
        Effect::Fault(Fault::ClearReservations(disk)) => {
            vec![storage::of_reservation(*disk, None, world)]
        }
        Effect::Fault(Fault::VolumeCorrupted(disk)) => vec![storage::of_dirty_bit(*disk, world)],
        Effect::Fault(Fault::RootCorrupted(disk)) => {
            hit(names.of_disk(*disk), "its root directory is overwritten")
        }
        Effect::Fault(Fault::TableCorrupted(disk)) => {
            hit(names.of_disk(*disk), "its partition table is overwritten")
        }
        Effect::Fault(Fault::ArrayPower(array)) => hit(
            names.of_array(*array),
            "its target has lost its sessions and restarted",
        ),
        Effect::Fault(Fault::Resource(resource, behaviour, scope))
            if *scope != Scope::ALL || *behaviour == Behaviour::Flapping =>
        {
            let nodes = whole.iter().filter_map(|it| match it {
                Effect::Fault(Fault::Resource(.., scope)) => Some(scope.node),
                _ => None,
            });
            vec![calls::of(
                *resource,
                *behaviour,
                *scope,
                nodes.collect(),
                world,
            )]
        }
        Effect::Fault(
            fault @ (Fault::Resource(resource, ..)
            | Fault::BreakOnce(resource)
            | Fault::HangOnce(resource)
            | Fault::ShareRemoved(resource)
            | Fault::Lost(resource, _)
            | Fault::FirstFileCorrupted(resource, _)),
        ) => vec![resources::of(*resource, *fault, world)],
        Effect::Fault(Fault::Directory(fault)) => vec![resources::of_directory(*fault, world)],
        Effect::Fault(Fault::Product(fault)) => vec![resources::of_product(*fault, world)],
    }
}
