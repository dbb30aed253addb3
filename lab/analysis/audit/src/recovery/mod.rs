//! Plays an administrator's commands on a copy of a cluster of which some objects are down.

mod action;

use std::time::Duration;

use admin::Snapshot;
use admin::snapshot::ResourceInfo;
use base::{GroupId, ResourceId, ResourceState};
use file::edit::quote;
use play::{Backend, serving};
use sim::Session;

use crate::Error;
use crate::baseline::Baseline;
use crate::remedy::path;
use crate::subject::Subject;
use crate::trial::{Step, list, perform, witness_fault};

pub use action::{Action, Target};

/// The time in which the cluster notices the damage, and gives up waiting for votes.
const DAMAGE_SHOWS: Duration = Duration::from_secs(180);
/// The time that a command gets before the next one is given.
const COMMAND_TAKES: Duration = Duration::from_secs(30);
/// The time that objects get to come back, and the interval in which they are checked.
const RETURN_MAX: Duration = Duration::from_secs(900);
const INTERVAL: Duration = Duration::from_secs(10);

/// A cluster that has formed in the simulator, and has then lost some objects.
#[derive(Debug)]
pub struct DamagedCopy<'a> {
    subject: &'a Subject,
    /// The cluster before the damage.
    baseline: Baseline,
    snapshot: Snapshot,
    session: Session,
    /// The roles that were down by themselves, and so do not return with the cluster.
    stopped: Vec<GroupId>,
}

/// One attempt to repair a [`DamagedCopy`].
#[derive(Debug)]
pub struct Attempt<'c, 'a> {
    copy: &'c DamagedCopy<'a>,
    session: Session,
}

impl<'a> DamagedCopy<'a> {
    /// Forms the cluster, and takes these objects down unless they are down as listed. Nodes lose
    /// their power.
    ///
    /// # Errors
    /// The cluster does not form.
    pub fn of(subject: &'a Subject, down: &[Target]) -> Result<Self, Error> {
        let baseline = Baseline::form(subject, &[])?;
        let snapshot = baseline.snapshot.clone();
        let mut copy = Self {
            snapshot: snapshot.ok_or_else(|| Error::Lab("the copy has no quorum".to_owned()))?,
            session: baseline.session(),
            stopped: Vec::new(),
            subject,
            baseline,
        };
        copy.stopped = down.iter().filter_map(|it| copy.role_of(it)).collect();
        let stops = down.iter().filter_map(|it| copy.stop(it));
        let nodes = down.iter().filter_map(|it| match it {
            Target::Node(node) => copy.node(node),
            _ => None,
        });
        let steps = stops
            .chain(Some(Step::Run(DAMAGE_SHOWS)))
            .chain(power_off(nodes));
        copy.damage(&Vec::from_iter(steps))?;
        if down.contains(&Target::Cluster) && !copy.session.observer().quorate().is_empty() {
            let all = power_off(copy.snapshot.nodes.iter().map(|it| &it.name));
            copy.damage(&Vec::from_iter(all))?;
        }
        Ok(copy)
    }

    fn damage(&mut self, steps: &[Step]) -> Result<(), Error> {
        let mut steps = steps.iter().chain([&Step::Run(DAMAGE_SHOWS)]);
        steps
            .try_for_each(|it| perform(&mut self.session, it).map(drop))
            .map_err(Error::Lab)
    }

    /// Returns the step that takes a witness, role or resource down.
    fn stop(&self, target: &Target) -> Option<Step> {
        let (key, name) = match target {
            _ if self.is_up(&self.session, target) != Some(true) => return None,
            Target::Cluster | Target::Node(_) => return None,
            Target::Witness => return witness_fault(&self.snapshot),
            Target::Role(role) => ("role", quote(self.role(role)?)),
            Target::Resource(name) => ("resource", path(self.resource(name)?)),
        };
        Some(Step::Do(format!("{{ do: offline, {key}: {name} }}")))
    }

    /// Returns whether the copy has an object, and that is down.
    #[must_use]
    pub fn has_down(&self, target: &Target) -> bool {
        self.is_up(&self.session, target) == Some(false)
    }

    /// Begins an attempt, which leaves the copy as it is.
    #[must_use]
    pub fn attempt(&self) -> Attempt<'_, 'a> {
        Attempt {
            copy: self,
            session: self.session.clone(),
        }
    }

    fn node(&self, real: &str) -> Option<&String> {
        let mut names = self.snapshot.nodes.iter().map(|it| &it.name);
        names.find(|it| self.subject.stands_for(it, real))
    }

    fn role(&self, real: &str) -> Option<&String> {
        let mut names = self.snapshot.groups.iter().map(|it| &it.name);
        names.find(|it| self.subject.stands_for(it, real))
    }

    fn resource(&self, real: &str) -> Option<&ResourceInfo> {
        let mut all = self.snapshot.resources.iter();
        all.find(|it| self.subject.resource_name(it).to_lowercase() == real.to_lowercase())
    }

    fn resource_id(&self, resource: &ResourceInfo) -> Option<ResourceId> {
        self.session
            .world()
            .plan
            .names
            .resource(&resource.group, &resource.name)
    }

    fn role_of(&self, target: &Target) -> Option<GroupId> {
        self.session.world().plan.names.group(match target {
            Target::Role(role) => self.role(role)?,
            Target::Resource(name) => &self.resource(name)?.group,
            _ => return None,
        })
    }

    /// Returns whether an object works in a simulation; `None` if the copy lacks it.
    fn is_up(&self, session: &Session, target: &Target) -> Option<bool> {
        let (world, observer) = (session.world(), session.observer());
        let is_online = |resource: &ResourceInfo| {
            let state = observer.resource(self.resource_id(resource)?).state();
            Some(state == Some(ResourceState::Online))
        };
        Some(match target {
            Target::Cluster => {
                let mut roles = self.baseline.roles.iter();
                !observer.quorate().is_empty()
                    && roles.all(|(id, it)| self.stopped.contains(id) || it.is_up(*id, world))
            }
            Target::Node(node) => {
                observer
                    .node(world.plan.names.node(self.node(node)?)?)
                    .quorate
            }
            Target::Witness => is_online(self.snapshot.witness()?)?,
            Target::Role(_) => serving::group(world, self.role_of(target)?).is_ok(),
            Target::Resource(name) => is_online(self.resource(name)?)?,
        })
    }

    /// Returns the steps of a lab file for a command; `None` if the copy cannot play it.
    fn steps(&self, action: &Action) -> Option<Vec<Step>> {
        let act = |keys: String| Step::Do(format!("{{ do: {keys} }}"));
        let start = |node: &str, option: &str| {
            let node = quote(self.node(node)?);
            let power = Step::Fault(format!("{{ node: {node}, do: power-on }}"));
            Some(vec![power, act(format!("start, node: {node}{option}"))])
        };
        Some(vec![match action {
            Action::StartNode(node) => return start(node, ""),
            Action::ClearQuarantine(node) => return start(node, ", clear-quarantine: true"),
            Action::ForceQuorum(node) => return start(node, ", force-quorum: true"),
            Action::ResumeNode(node) => act(format!("resume, node: {}", quote(self.node(node)?))),
            Action::StartRole(role) => act(format!("online, role: {}", quote(self.role(role)?))),
            Action::StartResource(name) => {
                let resource = self.resource(name)?;
                let repair =
                    (self.snapshot.witness() == Some(resource)).then(|| act("heal".into()));
                let online = act(format!("online, resource: {}", path(resource)));
                return Some(repair.into_iter().chain([online]).collect());
            }
            Action::SetOwners(name, nodes) => {
                let nodes = nodes
                    .iter()
                    .map(|it| self.node(it))
                    .collect::<Option<Vec<_>>>()?;
                // The copy gives all resources of a role the owners that they have in common.
                let group = &self.resource(name)?.group;
                let own = self
                    .snapshot
                    .resources
                    .iter()
                    .filter(|it| it.group == *group);
                let nodes = list(nodes.into_iter());
                let allow = |it| act(format!("own, resource: {}, node: {nodes}", path(it)));
                return Some(own.map(allow).collect());
            }
            Action::ForceFailover { role, node } => {
                let (role, node) = (quote(self.role(role)?), quote(self.node(node)?));
                act(format!(
                    "failover, role: {role}, to: {node}, allow-data-loss: true"
                ))
            }
            Action::ResumeReplica { .. } | Action::Other(_) => return None,
        }])
    }
}

fn power_off<'n>(nodes: impl Iterator<Item = &'n String>) -> Option<Step> {
    let mut nodes = nodes.peekable();
    nodes.peek()?;
    Some(Step::Fault(format!(
        "{{ node: {}, do: power-off }}",
        list(nodes)
    )))
}

impl Attempt<'_, '_> {
    /// Gives a command. Returns the cluster's reason if it refuses.
    ///
    /// # Errors
    /// The copy cannot play the command, or lacks an object of it.
    pub fn act(&mut self, action: &Action) -> Result<Option<String>, Error> {
        let unplayable = || Error::Lab("the copy cannot play it".to_owned());
        let mut refusal = None;
        for step in &self.copy.steps(action).ok_or_else(unplayable)? {
            refusal = refusal.or(perform(&mut self.session, step).map_err(|_| unplayable())?);
        }
        if !matches!(action, Action::StartRole(_)) {
            self.run(COMMAND_TAKES);
        }
        Ok(refusal)
    }

    /// Waits until these objects are back; returns those that stay down.
    pub fn wait_for<'t>(&mut self, targets: &'t [Target]) -> Vec<&'t Target> {
        let (end, mut down) = (
            self.session.world().now() + RETURN_MAX,
            Vec::from_iter(targets),
        );
        while !down.is_empty() && self.session.world().now() < end {
            self.run(INTERVAL);
            let is_down = |it: &&Target| self.copy.is_up(&self.session, it) == Some(false);
            down = targets.iter().filter(is_down).collect();
        }
        down
    }

    fn run(&mut self, time: Duration) {
        let _cannot_fail = perform(&mut self.session, &Step::Run(time));
    }
}
