//! Checks that the faults of a case are in effect, without asking the cluster: a case whose fault
//! had no effect proves nothing, whether its assertions held or not. A stopped service is not
//! checked here: the command that stops it checks that on the node.
//!
//! The *subject file* is the user's description of a real cluster: its nodes, and the changes
//! allowed on it. Its *hooks* are commands that switch the power of a node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::Timestamp;
use lab_file::ClusterKind;

use crate::cluster::{Cluster, Looks};
use crate::error::Error;
use crate::operation::{FaultProbe, Member, NodeAction, Own, RemoteOperation, batches};
use crate::survey::Survey;

/// How long a node may still answer after its power-off hook has returned.
const POWER_OFF_MAX: Duration = Duration::from_secs(20);
/// The delay until a partition is first checked: after its immediate effects, and before nodes are
/// detected as lost.
const FIRST_CHECK: Duration = Duration::from_secs(1);
/// The time within which cases expect Windows to restart a cluster service. The cases assume a
/// restart delay of a minute, for which there is no source.
const RESTART_MAX: Duration = Duration::from_secs(75);

/// An active firewall rule.
#[derive(Debug)]
struct Rule {
    node: Member,
    name: Own,
    from: Vec<String>,
    made: Timestamp,
    is_checked: bool,
}

/// The faults of one case. Nodes are named as in the subject file.
#[derive(Debug, Default)]
pub(crate) struct Faults {
    rules: Vec<Rule>,
    /// Nodes that should have no power.
    off: BTreeSet<String>,
    /// The nodes that must reboot, each with the id of its previous boot.
    boots: BTreeMap<String, (Member, String)>,
    /// The time at which each node was last powered on or rebooted.
    started: BTreeMap<String, Timestamp>,
    /// A booting node that has not answered the last poll.
    booting: Option<String>,
    /// Nodes whose service the case has stopped.
    stopped: BTreeSet<String>,
    /// The nodes whose service is down although the case has not stopped it, each with the time
    /// since when.
    down: BTreeMap<String, Timestamp>,
    /// A node whose service Windows has not restarted in time.
    not_restarted: Option<String>,
}

impl Faults {
    /// Refuses a fault that would have no effect or would lose a node for good.
    pub(crate) fn before(
        &mut self,
        cluster: &mut Cluster,
        survey: &Survey,
        batch: &[RemoteOperation],
    ) -> Result<(), Error> {
        for operation in batch {
            let is_fault =
                operation.disturbs() || matches!(operation, RemoteOperation::Expire { .. });
            let finding = survey.for_fault(operation.needs()).filter(|_| is_fault);
            if let Some(complaint) = finding.and_then(|it| it.complaint()) {
                return Err(Error::Hindered(format!(
                    "the fault was not injected: it {complaint}"
                )));
            }
            if let RemoteOperation::Node(node, NodeAction::PowerOff | NodeAction::Reboot) =
                operation
            {
                self.note_boot(cluster, node)?;
            }
        }
        Ok(())
    }

    /// Records the faults of a batch. Returns when a node last answered after its power-off hook.
    pub(crate) fn after(
        &mut self,
        cluster: &mut Cluster,
        batch: &[RemoteOperation],
    ) -> Result<Option<Timestamp>, Error> {
        let mut off = Vec::new();
        for operation in batch {
            match operation.clone() {
                RemoteOperation::Node(node, turn) => {
                    self.note(&node.alias, turn, cluster);
                    off.extend(Some(node).filter(|_| turn == NodeAction::PowerOff));
                }
                RemoteOperation::Cut { node, rule, from } => self.rules.push(Rule {
                    node,
                    name: rule,
                    from,
                    made: cluster.clock.now(),
                    is_checked: false,
                }),
                RemoteOperation::Reconnect { node, rule } => {
                    self.rules.retain(|it| !it.is(&node, &rule))
                }
                _ => {}
            }
        }
        await_silence(cluster, off)
    }

    /// Checks that the firewall rules which a batch will remove are still in effect. If the batch
    /// ends a timed fault, a young rule that was already checked is skipped, so that another check
    /// does not prolong the fault.
    pub(crate) fn before_healing(
        &mut self,
        cluster: &mut Cluster,
        batch: &[RemoteOperation],
        is_timed: bool,
    ) -> Result<(), Error> {
        let lifetime = cluster.file.partition_timeout / 2;
        let now = cluster.clock.now();
        self.check_rules(cluster, |rule| {
            let ends = |it: &RemoteOperation| match it {
                RemoteOperation::Reconnect { node, rule: name } => rule.is(node, name),
                _ => false,
            };
            let is_known = is_timed && rule.is_checked && now.since(rule.made) < lifetime;
            batch.iter().any(ends) && !is_known
        })
    }

    /// Checks a poll's results against the active faults, and verifies new rules.
    pub(crate) fn watch(&mut self, cluster: &mut Cluster, looks: &Looks) -> Result<(), Error> {
        self.booting = None;
        let now = cluster.clock.now();
        for (alias, look) in looks {
            let started = self
                .started
                .get(alias)
                .filter(|_| !self.off.contains(alias));
            match (look, started) {
                (Ok(_), _) if self.off.contains(alias) => return Err(still_on(alias)),
                (Ok(look), _) => self.watch_service(alias, look.service, cluster),
                (Err(why), Some(it)) if now.since(*it) > cluster.file.boot_timeout => {
                    return Err(Error::Hindered(format!(
                        "{alias} is not back within `boot-timeout`: {why}"
                    )));
                }
                (Err(_), Some(_)) => self.booting = Some(alias.clone()),
                (Err(_), None) if self.off.contains(alias) => {}
                (Err(why), None) => {
                    return Err(Error::Hindered(format!(
                        "{alias} could not be watched: {why}"
                    )));
                }
            }
        }
        self.check_rules(cluster, |it| {
            !it.is_checked && now.since(it.made) >= FIRST_CHECK
        })
    }

    /// Checks that the rules are still in effect when the case ends.
    pub(crate) fn before_rollback(&mut self, cluster: &mut Cluster) -> Result<(), Error> {
        let checked = self.check_rules(cluster, |_| true);
        self.rules.clear();
        checked
    }

    /// Checks that the nodes which lost their power, or were restarted, have booted.
    pub(crate) fn after_rollback(&mut self, cluster: &mut Cluster) -> Result<(), Error> {
        let mut boots = std::mem::take(&mut self.boots).into_values();
        boots.try_for_each(|(node, before)| has_booted(&node, &before, &boot(cluster, &node)?))
    }

    pub(crate) fn is_booting(&self) -> bool {
        self.booting.is_some()
    }

    /// Describes a delay of a machine, not of the cluster, that may have caused a failure.
    pub(crate) fn caveat(&self) -> Option<String> {
        let booting = self.booting.as_ref();
        booting
            .map(|it| format!("{it} was still booting"))
            .or_else(|| {
                Some(format!(
                    "Windows took more than a minute to restart the cluster service of {}; \
                 `sc.exe qfailure ClusSvc` shows its delays",
                    self.not_restarted.as_ref()?
                ))
            })
    }

    fn note(&mut self, alias: &str, turn: NodeAction, cluster: &Cluster) {
        let alias = alias.to_owned();
        self.down.remove(&alias);
        match turn {
            NodeAction::PowerOff => drop(self.off.insert(alias)),
            NodeAction::PowerOn | NodeAction::Reboot => {
                self.off.remove(&alias);
                self.started.insert(alias, cluster.clock.now());
            }
            NodeAction::Stop => drop(self.stopped.insert(alias)),
            NodeAction::StopCluster => self.stopped.extend(cluster.aliases()),
            NodeAction::Start => drop(self.stopped.remove(&alias)),
            _ => {}
        }
    }

    fn note_boot(&mut self, cluster: &mut Cluster, node: &Member) -> Result<(), Error> {
        if cluster.away.contains(&node.alias) {
            return Ok(());
        }
        let now = boot(cluster, node)?;
        let before = self
            .boots
            .insert(node.alias.clone(), (node.clone(), now.clone()));
        before.map_or(Ok(()), |(_, before)| has_booted(node, &before, &now))
    }

    fn watch_service(&mut self, alias: &str, runs: bool, cluster: &Cluster) {
        if runs || self.stopped.contains(alias) || cluster.file.kind != ClusterKind::Windows {
            self.down.remove(alias);
            return;
        }
        let since = self
            .down
            .entry(alias.to_owned())
            .or_insert(cluster.clock.now());
        if cluster.clock.since(*since) * cluster.file.speed > RESTART_MAX {
            self.not_restarted = Some(alias.to_owned());
        }
    }

    fn check_rules(
        &mut self,
        cluster: &mut Cluster,
        due: impl Fn(&Rule) -> bool,
    ) -> Result<(), Error> {
        let mut checks = Vec::new();
        for rule in self.rules.iter_mut().filter(|it| due(it)) {
            if !cluster.away.contains(&rule.node.alias) {
                rule.is_checked = true;
                let verify = FaultProbe::Cut(rule.name.clone(), rule.from.clone());
                checks.push(RemoteOperation::Verify(rule.node.clone(), verify));
            }
        }
        let mut batches = batches(&checks, 1).into_iter();
        let checked = batches.try_for_each(|it| cluster.run_all(&it).map(drop));
        checked.map_err(|why| Error::Hindered(format!("the partition was not in effect: {why}")))
    }
}

impl Rule {
    fn is(&self, node: &Member, name: &Own) -> bool {
        self.node == *node && self.name == *name
    }
}

/// Waits until these nodes stop answering: a management controller may confirm a power-off before
/// it has acted. Returns the last time at which any of the nodes answered.
fn await_silence(
    cluster: &mut Cluster,
    mut nodes: Vec<Member>,
) -> Result<Option<Timestamp>, Error> {
    let began = cluster.clock.now();
    let mut answered = None;
    loop {
        nodes = cluster.answering(nodes);
        match nodes.first() {
            None => return Ok(answered),
            Some(node) if cluster.clock.since(began) > POWER_OFF_MAX => {
                return Err(still_on(&node.alias));
            }
            Some(_) => cluster.clock.sleep(Duration::from_millis(100)),
        }
        answered = Some(cluster.clock.now());
    }
}

fn still_on(alias: &str) -> Error {
    Error::Hindered(format!(
        "the power-off hook had no effect: {alias} still answers"
    ))
}

fn boot(cluster: &mut Cluster, node: &Member) -> Result<String, Error> {
    cluster
        .run_all(&[RemoteOperation::Verify(node.clone(), FaultProbe::Boot)])
        .and_then(Error::check)
        .map_err(|why| Error::Hindered(why.into()))
}

fn has_booted(node: &Member, before: &str, now: &str) -> Result<(), Error> {
    match before == now {
        true => Err(Error::Hindered(format!(
            "the restart or power-off had no effect: {} has not booted since",
            node.alias
        ))),
        false => Ok(()),
    }
}
