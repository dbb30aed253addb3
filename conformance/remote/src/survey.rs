//! What a cluster is like before anything is done to it, and whether it is fit to be judged.

use std::collections::BTreeMap;

use base::Generation;
use file::{May, RealCluster};
use serde_json::{Value, json};

use crate::cluster::{Cluster, Looks};
use crate::deed::{Member, Own};
use crate::journal::Journal;
use crate::look::{Look, Records, Setup};

/// One thing that judging a cluster needs.
#[derive(Debug, Clone)]
pub struct Finding {
    /// What is needed.
    pub needs: String,
    /// Why it is not there.
    pub missing: Option<String>,
    /// What to do then.
    pub mend: &'static str,
}

impl Finding {
    fn new(needs: impl Into<String>, missing: Option<String>, mend: &'static str) -> Self {
        Self {
            needs: needs.into(),
            missing,
            mend,
        }
    }

    /// What is missing and what to do, in one line.
    #[must_use]
    pub fn complaint(&self) -> Option<String> {
        let why = self.missing.as_ref()?;
        Some(format!("needs {}: {why}; {}", self.needs, self.mend))
    }
}

/// A real cluster as it was found.
#[derive(Debug, Clone)]
pub struct Survey {
    pub(crate) file: RealCluster,
    /// By their ids: the first is `n1` of cases.
    pub(crate) members: Vec<Member>,
    pub(crate) setup: Setup,
    pub(crate) look: Look,
    /// Where the logs of each node ended.
    pub(crate) records: BTreeMap<String, Records>,
    pub(crate) generation: Generation,
}

/// Only reads: all that judging the cluster needs, and the cluster if all its nodes tell of it.
#[must_use]
pub fn examine(file: &RealCluster) -> (Vec<Finding>, Option<Survey>) {
    let (mut findings, survey) = take(&mut Cluster::new(file.clone()));
    let owed = Journal::open(file).and_then(|it| it.owed().map_err(|why| why.to_string()));
    let missing = match owed {
        Ok(owed) => owed
            .first()
            .map(|_| "a run has left changes behind".to_owned()),
        Err(why) => Some(why),
    };
    let mend = "`looksalive gc --subject FILE`, once no run has the cluster";
    findings.push(Finding::new("an empty ledger", missing, mend));
    (findings, survey)
}

/// The cluster, if nothing is missing.
pub(crate) fn fit(cluster: &mut Cluster) -> Result<Survey, String> {
    let (findings, survey) = take(cluster);
    let complaints: Vec<String> = findings.iter().filter_map(Finding::complaint).collect();
    survey
        .filter(|_| complaints.is_empty())
        .ok_or_else(|| complaints.join("\n"))
}

fn take(cluster: &mut Cluster) -> (Vec<Finding>, Option<Survey>) {
    let looks: Looks = cluster.look(&BTreeMap::new());
    let (mut findings, mut told) = (Vec::new(), Vec::new());
    for (alias, look) in looks {
        let needs = format!("{alias} as a member that answers");
        let node = look.and_then(|look| Told::of(cluster, alias, look));
        let missing = node.map(|it| told.push(it)).err();
        let mend = "let `ssh` log on there as an administrator by key, and start the node";
        findings.push(Finding::new(needs, missing, mend));
    }
    let survey = Survey::of(&cluster.file, told);
    findings.extend(survey.iter().flat_map(Survey::findings));
    (findings, survey)
}

/// What a member tells.
struct Told {
    id: u32,
    member: Member,
    look: Look,
    setup: Setup,
}

impl Told {
    fn of(cluster: &mut Cluster, alias: String, look: Look) -> Result<Self, String> {
        let none = || {
            format!("{} is not a member. {}", look.host, look.why)
                .trim()
                .to_owned()
        };
        let node = look.member().ok_or_else(none)?.clone();
        let setup = cluster.setup(&alias)?;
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
    fn of(file: &RealCluster, mut told: Vec<Told>) -> Option<Self> {
        told.sort_by_key(|it| it.id);
        let first = told.first().filter(|_| told.len() == file.nodes.len())?;
        let records = |it: &Told| (it.member.alias.clone(), it.setup.records);
        let firewall = told.iter().all(|it| it.setup.firewall);
        Some(Self {
            file: file.clone(),
            members: told.iter().map(|it| it.member.clone()).collect(),
            setup: Setup {
                firewall,
                ..first.setup.clone()
            },
            look: first.look.clone(),
            records: told.iter().map(records).collect(),
            generation: release(&first.setup.builds),
        })
    }

    /// The release whose cases it is judged by.
    #[must_use]
    pub fn generation(&self) -> Generation {
        self.generation
    }

    /// What people are shown of it.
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
            "subject": crate::dialect::of(&self.file).name(),
            "cluster": self.look.cluster,
            "generation": self.generation.label(),
            "nodes": self.named().map(node).collect::<Vec<_>>(),
            "networks": self.setup.networks.len(),
            "witness": self.setup.witness,
            "roles": self.look.groups.iter().map(|it| &it.name).collect::<Vec<_>>(),
            "may": may.collect::<Vec<_>>(),
        })
    }

    /// The members, each with what cases call it.
    pub(crate) fn named(&self) -> impl Iterator<Item = (String, &Member)> {
        (1..)
            .map(|number: u32| format!("n{number}"))
            .zip(&self.members)
    }

    pub(crate) fn allows(&self, what: May) -> bool {
        what == May::Read || self.file.may.contains(&what)
    }

    pub(crate) fn findings(&self) -> Vec<Finding> {
        let nodes = || self.look.nodes.iter();
        let once = |name: &&String| self.members.iter().filter(|it| it.name == **name).count() == 1;
        let strange = listed("not so", nodes().map(|it| &it.name).filter(|it| !once(it)));
        let down = listed(
            "not so",
            nodes().filter(|it| it.state != "Up").map(|it| &it.name),
        );
        let mixed = self
            .setup
            .builds
            .iter()
            .any(|it| release(&[*it]) != self.generation);
        let mixed = mixed.then(|| "their builds differ".to_owned());
        let mut findings = vec![
            Finding::new("each node once in the file", strange, "correct `nodes`"),
            Finding::new("all nodes up", down, "start or resume them"),
            Finding::new("nodes of one release", mixed, "finish the upgrade"),
        ];
        if !self.file.may.is_empty() {
            findings.extend(self.for_changes());
        }
        findings
    }

    fn for_changes(&self) -> Vec<Finding> {
        let groups = || self.look.groups.iter().map(|it| &it.name);
        let like_ours = |name: &&String| Own::in_cases(&name.to_lowercase()).is_some();
        let resources = self.look.resources.iter().map(|it| &it.name);
        let taken = listed("it has", groups().chain(resources).filter(like_ours));
        let mend = "remove or rename what no ledger of this machine knows";
        let mut findings = vec![Finding::new("names with la- for itself", taken, mend)];
        if !self.allows(May::DisturbRoles) {
            let roles = listed("it has", groups().filter(|it| !like_ours(it)));
            let mend = "add `disturb-roles` to `may` if they may move and go offline";
            findings.push(Finding::new("a cluster without other roles", roles, mend));
        }
        if self.allows(May::Partition) {
            let off = (!self.setup.firewall).then(|| "it is off or missing".to_owned());
            let mend = "switch it on (Linux: install nftables), or take `partition` out of `may`";
            findings.push(Finding::new("a firewall on every node", off, mend));
        }
        findings
    }
}

fn listed<'a>(what: &str, names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names: Vec<&str> = names.map(String::as_str).collect();
    (!names.is_empty()).then(|| format!("{what} {}", names.join(", ")))
}

/// The last release that no node is older than. What is newer, or no Windows, is held to the last.
fn release(builds: &[u32]) -> Generation {
    let reached = |it: &Generation| builds.iter().all(|build| it.system_version().2 <= *build);
    Generation::ALL
        .into_iter()
        .rfind(reached)
        .unwrap_or(Generation::V2003)
}
