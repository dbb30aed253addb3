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

use super::fault::Made;

/// The result for one target, with a description of its observed state.
#[derive(Clone, Debug)]
enum Finding {
    Hit(String),
    /// The target counts as hit once the backend's processes have confirmed the fault.
    Told(String),
    /// The target has not been hit so far, but may still be.
    Pending(String),
    Missed(String),
}

impl Finding {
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
            true => Self::Told(observed.to_owned()),
            false => Self::missed("the fault does not show on it"),
        }
    }
}

/// The check of one target, with its state before the fault.
#[derive(Clone, Debug)]
enum Probe {
    /// The result is known beforehand, provided that the injection returns no error.
    Known(Finding),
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
    finding: Finding,
}

impl Target {
    fn new(name: String, probe: Probe) -> Self {
        Self {
            name,
            probe,
            finding: Finding::Pending(String::new()),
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
    pub(super) fn before(kind: &FaultKind, made: &[Made], world: &dyn Backend) -> Self {
        let mut targets: Vec<Target> = made
            .iter()
            .flat_map(|it| of(it, made, kind, world))
            .collect();
        if targets.is_empty() {
            let nothing = Finding::missed("the lab has nothing of the kind");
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
        for Target { probe, finding, .. } in &mut self.targets {
            if let Finding::Pending(_) = finding {
                *finding = match probe {
                    Probe::Known(finding) => finding.clone(),
                    Probe::Machine(probe) => probe.check(world),
                    Probe::Network(probe) => probe.check(world),
                    Probe::Storage(probe) => probe.check(world),
                    Probe::Resource(probe) => probe.check(world),
                    Probe::Calls(probe) => probe.check(world),
                };
            }
            if let (Finding::Told(observed), None) = (&finding, &self.unconfirmed) {
                *finding = Finding::hit(observed);
            }
        }
    }

    /// Returns whether every target is known to be hit or missed.
    #[must_use]
    pub fn is_decided(&self) -> bool {
        let mut findings = self.targets.iter().map(|it| &it.finding);
        findings.all(|it| matches!(it, Finding::Hit(_) | Finding::Missed(_)))
    }

    /// Returns the targets for the report; an undecided one counts as not hit.
    #[must_use]
    pub fn targets(&self) -> Vec<FaultTarget> {
        let target = |Target { name, finding, .. }: &Target| FaultTarget {
            name: name.clone(),
            hit: matches!(finding, Finding::Hit(_)),
            observed: match (finding, &self.unconfirmed) {
                (Finding::Told(_), Some(who)) => format!("{who} has not confirmed the fault"),
                (Finding::Hit(it) | Finding::Told(it), _)
                | (Finding::Pending(it) | Finding::Missed(it), _) => it.clone(),
            },
        };
        self.targets.iter().map(target).collect()
    }

    /// Describes the targets that are definitely missed, one per line; `None` if there are none.
    #[must_use]
    pub fn misses(&self) -> Option<String> {
        let all = self.targets().into_iter().zip(&self.targets);
        let missed = all.filter(|(_, target)| matches!(target.finding, Finding::Missed(_)));
        FaultTarget::misses(&missed.map(|(target, _)| target).collect::<Vec<_>>())
    }
}

/// Returns each object that the backend action `made` should hit. `whole`
/// has all backend actions that the lab file's fault translates to, including `made`.
fn of(made: &Made, whole: &[Made], kind: &FaultKind, world: &dyn Backend) -> Vec<Target> {
    let names = &world.plan.names;
    let hit = |name, observed| vec![Target::new(name, Probe::Known(Finding::hit(observed)))];
    match made {
        Made::Fault(Fault::Machine(node, fault)) => {
            vec![machines::of((*node).into(), Some(*fault), world)]
        }
        Made::PowerOn(node) => vec![machines::of((*node).into(), None, world)],
        Made::Other(station, fault) => vec![machines::of(*station, *fault, world)],
        Made::Nothing(station, why) => {
            let name = names.of_machine(station.0.into());
            vec![Target::new(name, Probe::Known(Finding::missed(why)))]
        }
        Made::Rules(rules) => networks::of(rules, true, kind, world),
        Made::Lift(rules) => networks::of(rules, false, kind, world),
        Made::Fault(Fault::Network(rule)) => networks::of(&[*rule], true, kind, world),
        Made::Fault(Fault::Storage(rule)) => storage::of_rule(*rule, world),
        Made::Fault(Fault::WitnessUnreachable(from)) => storage::of_witness(*from, world),
        Made::Fault(Fault::Preempt(by, disk)) => {
            vec![storage::of_reservation(*disk, Some(*by), world)]
        }
        Made::Fault(Fault::ClearReservations(disk)) => {
            vec![storage::of_reservation(*disk, None, world)]
        }
        Made::Fault(Fault::VolumeCorrupted(disk)) => vec![storage::of_dirty_bit(*disk, world)],
        Made::Fault(Fault::RootCorrupted(disk)) => {
            hit(names.of_disk(*disk), "its root directory is overwritten")
        }
        Made::Fault(Fault::TableCorrupted(disk)) => {
            hit(names.of_disk(*disk), "its partition table is overwritten")
        }
        Made::Fault(Fault::ArrayPower(array)) => hit(
            names.of_array(*array),
            "its target has lost its sessions and restarted",
        ),
        Made::Fault(Fault::Resource(resource, behaviour, scope))
            if *scope != Scope::ALL || *behaviour == Behaviour::Flapping =>
        {
            let nodes = whole.iter().filter_map(|it| match it {
                Made::Fault(Fault::Resource(.., scope)) => Some(scope.node),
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
        Made::Fault(
            fault @ (Fault::Resource(resource, ..)
            | Fault::BreakOnce(resource)
            | Fault::HangOnce(resource)
            | Fault::ShareRemoved(resource)
            | Fault::Lost(resource, _)
            | Fault::FirstFileCorrupted(resource, _)),
        ) => vec![resources::of(*resource, *fault, world)],
        Made::Fault(Fault::Directory(fault)) => vec![resources::of_directory(*fault, world)],
        Made::Fault(Fault::Product(fault)) => vec![resources::of_product(*fault, world)],
    }
}
