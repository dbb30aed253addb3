//! Surveys a cluster before it is changed, and checks that it can be tested.

use std::collections::BTreeMap;
use std::time::Duration;

use base::Generation;
use lab_file::{ClusterKind, May, RealCluster, Transport};
use remote_sessions::{Requirement, advice, connect_timeout, transcript};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::error::Error;
use crate::journal::{self, Ledgers};
use crate::lock;
use crate::look::{Look, Node, Records, Setup};
use crate::operation::{Member, Own};
use crate::states::{NodeStatus, State};

/// The advice for a witness that is not online.
pub(crate) const WITNESS_REMEDY: &str =
    "repair it and bring it online; without its vote the loss of a node may stop the cluster";

/// Whether a run can begin while a node is paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Paused {
    Refused,
    Accepted,
}

/// A real cluster as it was found.
#[derive(Debug, Clone)]
pub struct Survey {
    pub(crate) file: RealCluster,
    /// The members, ordered by id; cases call the first one `n1`.
    pub(crate) members: Vec<Member>,
    pub(crate) setup: Setup,
    pub(crate) look: Look,
    /// Each node's report with all of the user's objects; empty unless they were read.
    pub(crate) reports: BTreeMap<String, Look>,
    /// The last record of each node's logs.
    pub(crate) records: BTreeMap<String, Records>,
    /// The patch level of each node that tells it, by the node's name.
    pub(crate) versions: BTreeMap<String, String>,
    pub(crate) generation: Generation,
    /// How long a poll takes; zero unless it was measured.
    pub(crate) poll: Duration,
}

/// Checks the prerequisites for testing a cluster, without changing it. Returns the findings, and
/// the survey if all nodes answer.
#[must_use]
pub fn examine(file: &RealCluster) -> (Vec<Requirement>, Option<Survey>) {
    examine_within(file, None)
}

/// Checks like [`examine`], but returns after [`connect_timeout`] however many nodes hang. If all
/// answer, it also reads whether the cluster is ready for a failover test.
#[must_use]
pub fn diagnose(file: &RealCluster) -> (Vec<Requirement>, Option<Survey>) {
    examine_within(file, Some(connect_timeout()))
}

fn examine_within(
    file: &RealCluster,
    time: Option<Duration>,
) -> (Vec<Requirement>, Option<Survey>) {
    let mut cluster = Cluster::new(file);
    let root = journal::root();
    if let Ok(root) = &root {
        cluster.hold_as(&journal::usual_folder(root, file));
    }
    cluster.deadline = time.map(|it| cluster.clock.now() + it);
    let (mut findings, survey) = take(&mut cluster, Paused::Refused);
    let mut survey = survey.map(|it| it.timed(&mut cluster));
    if let Some(survey) = survey.as_mut().filter(|_| time.is_some())
        && let Err(why) = survey.read_roles(&mut cluster)
    {
        let remedy = advice(file.kind, file.transport, &why);
        findings.push(Requirement::new(
            "the states of all roles",
            Some(why),
            remedy,
        ));
    }
    findings.extend(survey.iter().flat_map(Survey::for_faults));
    let ledgers = root.and_then(|it| journal::find(&it, &mut cluster));
    let missing = ledgers.and_then(|it| check_empty(&it)).err();
    let remedy = "`looksalive gc` for this cluster, once no run has it";
    findings.push(Requirement::new("an empty ledger", missing, remedy));
    record(&findings);
    (findings, survey)
}

fn check_empty(ledgers: &Ledgers) -> Result<(), String> {
    let owed = ledgers.newest.owed().map_err(|why| why.to_string())?;
    if !owed.is_empty() || !ledgers.older.is_empty() {
        return Err("a run has left changes behind".to_owned());
    }
    ledgers.newest.loss().map_or(Ok(()), Err)
}

/// Returns the survey, or an error if a prerequisite of all cases is missing.
pub(crate) fn fit(cluster: &mut Cluster, paused: Paused) -> Result<Survey, String> {
    let (findings, survey) = take(cluster, paused);
    record(&findings);
    let complaints: Vec<String> = findings.iter().filter_map(Requirement::complaint).collect();
    survey
        .filter(|_| complaints.is_empty())
        .ok_or_else(|| complaints.join("\n"))
}

fn record(findings: &[Requirement]) {
    for complaint in findings.iter().filter_map(Requirement::complaint) {
        transcript::write("", "error", &complaint);
    }
}

fn take(cluster: &mut Cluster, paused: Paused) -> (Vec<Requirement>, Option<Survey>) {
    let mut findings = Vec::new();
    let mut reports = Vec::new();
    for (alias, answers) in cluster.describe() {
        let needs = format!("{alias} as a member that answers");
        let node = answers
            .map_err(String::from)
            .and_then(|(look, setup)| MemberReport::of(alias, look, setup));
        let missing = node.map(|it| reports.push(it)).err();
        let why = missing.as_deref().unwrap_or_default();
        let remedy = advice(cluster.file.kind, cluster.file.transport, why);
        findings.push(Requirement::new(needs, missing, remedy));
    }
    let mut holders = reports.iter().map(|it| it.setup.holder.trim());
    let other = holders.find(|it| !it.is_empty() && *it != cluster.holder);
    if let Some(other) = other.filter(|_| !cluster.file.may.is_empty()) {
        let missing = Some(lock::held_by(other));
        // Whatever else is missing may be that test's doing, and must not be repaired.
        return (
            vec![Requirement::new(
                "the cluster for itself",
                missing,
                lock::REMEDY,
            )],
            None,
        );
    }
    let survey = Survey::of(&cluster.file, reports);
    findings.extend(survey.iter().flat_map(|it| it.findings(paused)));
    (findings, survey)
}

struct MemberReport {
    id: u32,
    member: Member,
    look: Look,
    setup: Setup,
}

impl MemberReport {
    fn of(alias: String, look: Look, setup: Result<Setup, Error>) -> Result<Self, String> {
        let none = || {
            format!("{} is not a member. {}", look.host, look.why)
                .trim()
                .to_owned()
        };
        let node = look.member().ok_or_else(none)?.clone();
        let setup = setup?;
        let member = Member {
            alias,
            name: node.name,
        };
        Ok(Self {
            id: node.id,
            member,
            look,
            setup,
        })
    }
}

impl Survey {
    fn of(file: &RealCluster, mut reports: Vec<MemberReport>) -> Option<Self> {
        reports.sort_by_key(|it| it.id);
        let first = reports
            .first()
            .filter(|_| reports.len() == file.nodes.len())?;
        let records = |it: &MemberReport| (it.member.alias.clone(), it.setup.records);
        let any = |problem: fn(&Setup) -> &Option<String>| {
            let of = |it: &MemberReport| {
                Some(format!(
                    "{}: {}",
                    it.member.alias,
                    problem(&it.setup).as_ref()?
                ))
            };
            reports
                .iter()
                .filter_map(of)
                .reduce(|all, it| format!("{all}; {it}"))
        };
        let known = reports.iter().filter(|it| !it.setup.version.is_empty());
        Some(Self {
            file: file.clone(),
            members: reports.iter().map(|it| it.member.clone()).collect(),
            setup: Setup {
                no_firewall: any(|it| &it.no_firewall),
                no_logon: any(|it| &it.no_logon),
                ..first.setup.clone()
            },
            look: first.look.clone(),
            reports: BTreeMap::new(),
            records: reports.iter().map(records).collect(),
            versions: known
                .map(|it| (it.member.name.clone(), it.setup.version.clone()))
                .collect(),
            generation: release(&first.setup.builds),
            poll: Duration::ZERO,
        })
    }

    /// Measures a poll. The first poll of a session is no measure, because it loads modules.
    pub(crate) fn timed(self, cluster: &mut Cluster) -> Self {
        let began = cluster.clock.now();
        cluster.look(&self.records);
        if is_harmless(&self.file) {
            cluster.search_programs();
        }
        Self {
            poll: cluster.clock.since(began),
            ..self
        }
    }

    /// Returns the release whose cases apply to the cluster.
    #[must_use]
    pub fn generation(&self) -> Generation {
        self.generation
    }

    /// Returns a description of the cluster for users, as JSON.
    #[must_use]
    pub fn document(&self) -> Value {
        let node = |(case, member): (String, &Member)| {
            let Member { alias, name } = member;
            json!({ "in_cases": case, "in_file": alias, "name": name })
        };
        let may = [May::Read]
            .iter()
            .chain(&self.file.may)
            .map(|it| it.label());
        json!({
            "subject": self.file.kind.label(),
            "cluster": self.look.cluster,
            "generation": self.generation.label(),
            "nodes": self.named().map(node).collect::<Vec<_>>(),
            "networks": self.setup.networks.len(),
            "witness": self.setup.witness,
            "settings": self.settings(),
            "roles": self.look.groups.iter().map(|it| &it.name).collect::<Vec<_>>(),
            "may": may.collect::<Vec<_>>(),
        })
    }

    /// Returns the members, each with its name in cases.
    pub(crate) fn named(&self) -> impl Iterator<Item = (String, &Member)> {
        (1..)
            .map(|number: u32| format!("n{number}"))
            .zip(&self.members)
    }

    pub(crate) fn allows(&self, what: May) -> bool {
        what == May::Read || self.file.may.contains(&what)
    }

    pub(crate) fn findings(&self, paused: Paused) -> Vec<Requirement> {
        let nodes = || self.look.nodes.iter();
        let once = |name: &&String| self.members.iter().filter(|it| it.name == **name).count() == 1;
        let strange = listed("not so", nodes().map(|it| &it.name).filter(|it| !once(it)));
        let down = listed(
            "not so",
            nodes()
                .filter(|it| {
                    it.state != NodeStatus::Up && !(it.is_member() && paused == Paused::Accepted)
                })
                .map(|it| &it.name),
        );
        let mixed = self
            .setup
            .builds
            .iter()
            .any(|it| release(&[*it]) != self.generation);
        let mixed = mixed.then(|| "their builds differ".to_owned());
        let remedy = match nodes().all(Node::is_member) {
            true => "resume them for a conformance run; a failover test leaves them paused",
            false => "start or resume them",
        };
        let mut findings = vec![
            Requirement::new("each node once in the file", strange, "correct `nodes`"),
            Requirement::new("all nodes up", down, remedy),
            Requirement::new("nodes of one release", mixed, "finish the upgrade"),
        ];
        if !self.file.may.is_empty() {
            findings.extend(self.for_changes());
        }
        findings
    }

    fn for_changes(&self) -> Vec<Requirement> {
        let groups = || self.look.groups.iter().map(|it| &it.name);
        let like_ours = |name: &&String| Own::in_cases(&name.to_lowercase()).is_some();
        let resources = self.look.resources.iter().map(|it| &it.name);
        let taken = listed("it has", groups().chain(resources).filter(like_ours));
        let remedy = "remove or rename what no ledger of this machine knows";
        let mut findings = vec![Requirement::new("names with la- for itself", taken, remedy)];
        // Creating the suite's own groups disturbs no other role.

        if !self.allows(May::DisturbRoles) && !is_harmless(&self.file) {
            let roles = groups().filter(|it| !like_ours(it));
            let spare = self.file.spare.disk.as_deref().unwrap_or_default();
            let storage = self
                .setup
                .storage
                .iter()
                .filter(|it| !spare.eq_ignore_ascii_case(it));
            let roles = listed("it has", roles.chain(storage));
            let remedy = "add `disturb-roles` to `may` if they may move and go offline";
            findings.push(Requirement::new(
                "a cluster without other roles",
                roles,
                remedy,
            ));
        }
        findings
    }

    /// Checks the prerequisite of one kind of fault. If the prerequisite is missing, only the cases
    /// with that fault are inconclusive.
    pub(crate) fn for_fault(&self, fault: May) -> Option<Requirement> {
        let (needs, missing, remedy) = match fault {
            May::Partition => (
                "a firewall on every node",
                &self.setup.no_firewall,
                "switch it on and let it apply local rules (Linux: install nftables), or take \
                 `partition` out of `may`",
            ),
            May::Reboot if self.file.transport == Transport::Remoting => (
                "remoting that starts with every node",
                &self.setup.no_logon,
                "`Set-Service WinRM -StartupType Automatic`, and run looksalive on a machine \
                 outside the cluster; or take `reboot` out of `may`",
            ),
            May::Reboot => (
                "SSH that starts with every node",
                &self.setup.no_logon,
                "`Set-Service sshd -StartupType Automatic` (Linux: `systemctl enable ssh`), or \
                 take `reboot` out of `may`",
            ),
            _ => return None,
        };
        Some(Requirement::new(needs, missing.clone(), remedy))
    }

    pub(crate) fn for_faults(&self) -> impl Iterator<Item = Requirement> {
        let faults = [
            May::StopService,
            May::KillService,
            May::Partition,
            May::Reboot,
        ];
        let mut faults = faults.into_iter().filter(|it| self.allows(*it)).peekable();
        let margins = faults
            .peek()
            .map(|_| [self.witness_health(), self.network_health()]);
        faults
            .filter_map(|it| self.for_fault(it))
            .chain(margins.into_iter().flatten().flatten())
    }

    fn witness_health(&self) -> Option<Requirement> {
        let it = self.look.witness.as_ref()?;
        let missing = (it.state != State::Online).then(|| format!("{} is {}", it.name, it.state));
        Some(Requirement::new(
            "a witness that is online",
            missing,
            WITNESS_REMEDY,
        ))
    }

    /// Checks that all network interfaces are up. Only Windows reports their states.
    pub(crate) fn network_health(&self) -> Option<Requirement> {
        let missing = listed("not so", self.setup.broken_interfaces.iter());
        let remedy = "repair them; the loss of another network may split the cluster";
        let finding = Requirement::new("network interfaces that are up", missing, remedy);
        (self.file.kind == ClusterKind::Windows).then_some(finding)
    }

    /// Describes any way in which the cluster is less healthy than `before` a case's faults.
    pub(crate) fn damage(&self, before: &Self) -> Option<String> {
        let is_lost = |name: &&String| self.online().all(|it| it != *name);
        let lost = listed("no longer online:", before.online().filter(is_lost));
        let margins = [self.witness_health(), self.network_health()];
        margins
            .iter()
            .flatten()
            .find_map(Requirement::complaint)
            .or(lost)
    }

    /// Returns the roles and the storage that are online.
    fn online(&self) -> impl Iterator<Item = &String> {
        let roles = self
            .look
            .groups
            .iter()
            .filter(|it| it.state == State::Online);
        roles.map(|it| &it.name).chain(&self.setup.storage)
    }
}

/// Returns whether a subject file allows nothing but groups of the suite's own.
pub(crate) fn is_harmless(file: &RealCluster) -> bool {
    file.may
        .iter()
        .all(|it| matches!(it, May::Read | May::OwnGroups))
}

fn listed<'a>(what: &str, names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names: Vec<&str> = names.map(String::as_str).collect();
    (!names.is_empty()).then(|| format!("{what} {}", names.join(", ")))
}

/// Returns the newest release that all of these builds have reached. Builds newer than any known,
/// and clusters that are not Windows, get the last known release.
fn release(builds: &[u32]) -> Generation {
    let reached = |it: &Generation| builds.iter().all(|build| it.build() <= *build);
    Generation::ALL
        .into_iter()
        .rfind(reached)
        .unwrap_or(Generation::V2003)
}
