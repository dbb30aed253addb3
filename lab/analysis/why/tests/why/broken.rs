//! Seeded labs that power cuts, partitions, forced quorum and lost sites have broken.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use base::{NodeId, NodeSet, Rng};
use lab_backend::{Backend, serving};
use lab_environment::products::{AvailabilityGroup, Commit};
use lab_report::cluster_log::windows_file;

use super::labs::{logs_of_session, open};
use super::recovery::listing;

/// The role of the availability group.
pub(super) const GROUP: &str = "orders";

/// A lab after its faults.
#[derive(Clone)]
pub(super) struct Broken {
    pub(super) session: sim::Session,
    pub(super) nodes: Vec<String>,
    /// The roles that are meant to run.
    pub(super) roles: Vec<&'static str>,
    /// The nodes without power.
    pub(super) off: BTreeSet<String>,
    /// One side of the partition, if there is one.
    pub(super) cut_off: BTreeSet<String>,
    /// The writes that the availability group has acknowledged, one in every second.
    writes: Vec<Commit>,
    /// The lab file and the faults, for a reader.
    pub(super) story: String,
}

/// What an administrator hands to `why`.
pub(super) struct Input {
    pub(super) files: Vec<(String, Vec<u8>)>,
    /// The nodes whose logs are among the files.
    pub(super) logged: BTreeSet<String>,
    /// Whether the listing was taken after the faults.
    pub(super) is_current: bool,
}

fn list<'n>(names: impl IntoIterator<Item = &'n String>) -> String {
    format!(
        "[{}]",
        Vec::from_iter(names.into_iter().cloned()).join(", ")
    )
}

/// Returns a lab file, its nodes, and how many of them are in the first of two sites.
fn design(rng: &mut Rng) -> (String, Vec<String>, Option<usize>) {
    let is_stretched = rng.below(4) == 0;
    let count = if is_stretched {
        2 + 2 * rng.below(2)
    } else {
        2 + rng.below(4)
    };
    let nodes = Vec::from_iter((1..=count).map(|it| format!("n{it}")));
    let east = is_stretched.then_some(nodes.len() / 2);
    let releases = ["2012r2", "2016", "2019", "2022", "2025"];
    let release = rng.pick(&releases[usize::from(is_stretched)..]).unwrap();
    let witness = rng
        .pick(&["none", "{ share: fsw }", "{ disk: san/quorum }"][..3 - usize::from(is_stretched)])
        .unwrap();
    let mut text = "lab: 6\nname: broken\nnetworks: { lan: { subnet: 10.1.1.0/24 } }\n\
        endpoints: { fsw: { kind: smb-share, network: lan, address: 10.1.1.250 } }\nnodes:\n"
        .to_owned();
    for (index, node) in nodes.iter().enumerate() {
        let site = east.map(|it| {
            if index < it {
                ", site: east"
            } else {
                ", site: west"
            }
        });
        writeln!(
            text,
            "  {node}: {{ networks: [lan]{} }}",
            site.unwrap_or_default()
        )
        .unwrap();
    }
    let mut lun = "1GiB".to_owned();
    if is_stretched {
        let mode = rng.pick(&["synchronous", "asynchronous"]).unwrap();
        let copies = format!("source: site(east), destination: site(west), mode: {mode}");
        lun = format!("{{ size: 1GiB, replication: {{ {copies} }} }}");
        text += "sites: { east: {}, west: {} }\n";
    }
    let owner = rng.pick(&nodes[..east.unwrap_or(nodes.len())]).unwrap();
    write!(
        text,
        "storage: {{ san: {{ kind: sas, luns: {{ quorum: 1GiB, data: {lun} }} }} }}
cluster:
  name: CLU1
  address: 10.1.1.100
  release: {release}
  witness: {witness}
  roles:
    app:
      PreferredOwners: [{owner}]
      resources:
        disk: {{ type: Physical Disk, lun: san/data }}
        prog: {{ type: Generic Application, command: sleep 9999, depends: disk }}
    spare:
      resources: {{ tool: {{ type: Generic Application, command: sleep 9999 }} }}
"
    )
    .unwrap();
    if !is_stretched && rng.below(4) > 0 {
        text += &group(rng, &nodes);
    }
    (text + "scenario: [{ run: 2m }]\n", nodes, east)
}

/// Returns the role of an availability group on up to four of the nodes.
fn group(rng: &mut Rng, nodes: &[String]) -> String {
    let modes = [
        "commit: synchronous, failover: automatic",
        "commit: synchronous, failover: manual",
        "commit: asynchronous",
    ];
    let replicas = nodes.iter().take(4).enumerate().map(|(index, node)| {
        let choices = match index {
            0 => &modes[..1],
            1 => &modes[..],
            _ => &modes[1..],
        };
        format!("{node}: {{ {} }}", rng.pick(choices).unwrap())
    });
    let replicas = Vec::from_iter(replicas).join(", ");
    let group = format!("type: SQL Server Availability Group, replicas: {{ {replicas} }}");
    format!("    {GROUP}:\n      resources: {{ ag: {{ {group} }} }}\n")
}

impl Broken {
    /// Returns the broken lab of a seed, and the input for `why`.
    pub(super) fn of(seed: u64) -> (Self, Input) {
        let mut rng = Rng::new(seed, 129);
        let (text, nodes, east) = design(&mut rng);
        let mut session = open(&text, seed);
        lab_player::prepare(&mut session);
        let before = listing(session.clone()).unwrap();
        let mut lab = Self {
            roles: Vec::from_iter(
                ["app", "spare", GROUP]
                    .into_iter()
                    .filter(|it| text.contains(it)),
            ),
            off: BTreeSet::new(),
            cut_off: BTreeSet::new(),
            writes: Vec::new(),
            story: text.clone(),
            session,
            nodes,
        };
        if rng.below(4) == 0 {
            lab.act("{ do: offline, role: spare }");
            lab.roles.retain(|it| *it != "spare");
            lab.run(60);
        }
        lab.run(30);
        lab.damage(&mut rng, east);
        // Only a node that runs has a log to give. A lab has those of the others too, but no log
        // shows that the nodes beyond a partition have lost their power.
        let has_all = rng.below(2) == 0 && (lab.cut_off.is_empty() || lab.off.is_empty());
        let mut logged = lab.nodes.clone();
        logged.retain(|it| has_all || !lab.off.contains(it));
        let is_one_side = !lab.cut_off.is_empty() && rng.below(3) == 0;
        if is_one_side {
            let side = lab.cut_off.contains(rng.pick(&logged).unwrap());
            logged.retain(|it| lab.cut_off.contains(it) == side);
        }
        let mut files = lab.logs(&logged);
        let asked = lab
            .session
            .observer()
            .quorate()
            .first()
            .map(|it| lab.name(it));
        // A lab merges the answers of two clusters into one listing.
        let current = asked.filter(|it| logged.contains(it) && !(is_one_side && lab.is_split()));
        let current = current.and_then(|_| listing(lab.session.clone()));
        // The listing of a lab does not show replication, and its file does.
        let has_file = east.is_some() && rng.below(2) == 0;
        let is_current = current.is_some() && !has_file;
        files.push(match has_file {
            true => ("broken.lab.yaml".to_owned(), text.into_bytes()),
            false => ("cluster.json".to_owned(), current.unwrap_or(before)),
        });
        let logged = logged.into_iter().collect();
        (
            lab,
            Input {
                files,
                logged,
                is_current,
            },
        )
    }

    fn logs(&self, nodes: &[String]) -> Vec<(String, Vec<u8>)> {
        let logs = logs_of_session(&self.session).into_iter();
        let logs = logs.filter(|(node, _)| nodes.contains(node));
        logs.map(|(node, log)| windows_file(&node, &log)).collect()
    }

    /// Returns the logs of all nodes, and the listing.
    pub(super) fn whole_input(&self) -> Input {
        let mut files = self.logs(&self.nodes);
        files.extend(listing(self.session.clone()).map(|it| ("cluster.json".to_owned(), it)));
        Input {
            files,
            logged: self.nodes.iter().cloned().collect(),
            is_current: true,
        }
    }

    /// Plays up to four faults, after each of which someone may force quorum.
    fn damage(&mut self, rng: &mut Rng, east: Option<usize>) {
        let count = 1 + rng.below(4);
        for number in 1..=count {
            self.strike(rng, east);
            // The next fault may come before the cluster has dealt with this one.
            if number < count && rng.below(5) == 0 {
                self.run(5 + rng.below(120));
                continue;
            }
            self.run(300 + rng.below(60));
            let quorate = self.quorate();
            let mut waiting = self.running();
            waiting.retain(|it| !quorate.contains(it));
            let is_first = self.session.forced_nodes().is_empty();
            if let Some(node) = rng.pick(&waiting).filter(|_| is_first && rng.below(3) == 0) {
                self.force(rng, node);
            }
        }
    }

    fn strike(&mut self, rng: &mut Rng, east: Option<usize>) {
        let running = self.running();
        let some = match east.filter(|_| rng.below(3) > 0) {
            Some(east) if rng.below(4) == 0 => self.nodes[east..].to_vec(),
            Some(east) => self.nodes[..east].to_vec(),
            None => self.some(rng),
        };
        match rng.below(8) {
            0..=2 if running.iter().any(|it| !some.contains(it)) => self.power(&some, false),
            3 | 4 if self.cut_off.is_empty() => {
                let others = self.nodes.iter().filter(|it| !some.contains(it));
                let sides = format!("[{}, {}]", list(&some), list(others));
                self.fault(&format!("{{ partition: {{ between: {sides} }} }}"));
                self.cut_off = some.into_iter().collect();
            }
            5 if !self.off.is_empty() => self.power(&some, true),
            5 if east.is_some() => self.act("{ do: suspend-replication, lun: san/data }"),
            _ => {
                self.power(&running, false);
                self.run(120);
                let returning = self.some(rng);
                self.power(&returning, true);
            }
        }
    }

    /// Forces quorum on a node. A forced failover may follow, and the return of the others.
    fn force(&mut self, rng: &mut Rng, node: &str) {
        self.act(&format!(
            "{{ do: start, node: {node}, force-quorum: true }}"
        ));
        self.run(240);
        let has_replica = self
            .group()
            .is_some_and(|it| it.replicas().contains(self.id(node)));
        if has_replica && rng.below(3) == 0 {
            self.act(&format!(
                "{{ do: failover, role: {GROUP}, to: {node}, allow-data-loss: true }}"
            ));
            self.run(120);
        }
        if rng.below(2) == 0 {
            self.repair(&self.nodes.clone());
            self.run(360);
        }
    }

    /// Returns some of the nodes, but neither none nor all.
    fn some(&self, rng: &mut Rng) -> Vec<String> {
        let mask = 1 + rng.below((1 << self.nodes.len()) - 2);
        let chosen = self
            .nodes
            .iter()
            .enumerate()
            .filter(|(index, _)| mask >> index & 1 == 1);
        chosen.map(|(_, node)| node.clone()).collect()
    }

    fn fault(&mut self, text: &str) {
        self.note(text);
        let fault = self.session.parse_fault(text).unwrap();
        self.session.fault(&fault).unwrap();
    }

    /// Gives a command. Like an administrator's, it may be refused.
    pub(super) fn act(&mut self, text: &str) {
        let action = self.session.parse_action(text).unwrap();
        let refusal = self.session.act(&action).err().map(|it| it.to_string());
        self.note(&format!("{text} {}", refusal.unwrap_or_default()));
    }

    fn note(&mut self, text: &str) {
        let seconds = self.session.world().now().as_millis() / 1_000;
        writeln!(self.story, "# {}:{:02} {text}", seconds / 60, seconds % 60).unwrap();
    }

    pub(super) fn power(&mut self, nodes: &[String], is_on: bool) {
        let nodes = Vec::from_iter(nodes.iter().filter(|it| self.off.contains(*it) == is_on));
        if nodes.is_empty() {
            return;
        }
        let word = if is_on { "power-on" } else { "power-off" };
        self.fault(&format!(
            "{{ node: {}, do: {word} }}",
            list(nodes.iter().copied())
        ));
        match is_on {
            true => self.off.retain(|it| !nodes.contains(&it)),
            false => self.off.extend(nodes.into_iter().cloned()),
        }
    }

    /// Sees that these nodes can run and reach the network. The others stay as they are.
    pub(super) fn repair(&mut self, nodes: &[String]) {
        let others = Vec::from_iter(self.off.iter().filter(|it| !nodes.contains(it)).cloned());
        self.act("{ do: heal }");
        (self.off, self.cut_off) = Default::default();
        self.power(&others, false);
    }

    /// Lets some seconds pass, in each of which a client writes to every primary.
    pub(super) fn run(&mut self, seconds: u64) {
        for _ in 0..seconds {
            let now = self.session.world().now() + Duration::from_secs(1);
            self.session.run_to(now);
            let commits = self.group().into_iter().flat_map(|group| {
                group
                    .primaries()
                    .iter()
                    .filter_map(move |it| group.commit(it, now))
            });
            let commits = Vec::from_iter(commits);
            self.writes.extend(commits);
        }
    }

    pub(super) fn id(&self, node: &str) -> NodeId {
        self.session.node(node).unwrap()
    }

    fn name(&self, node: NodeId) -> String {
        self.session.world().plan.names.of_node(node)
    }

    pub(super) fn names(&self, nodes: NodeSet) -> BTreeSet<String> {
        nodes.iter().map(|it| self.name(it)).collect()
    }

    pub(super) fn running(&self) -> Vec<String> {
        Vec::from_iter(
            self.nodes
                .iter()
                .filter(|it| !self.off.contains(*it))
                .cloned(),
        )
    }

    pub(super) fn quorate(&self) -> BTreeSet<String> {
        self.names(self.session.observer().quorate())
    }

    /// Returns whether the input has the log of every node on which quorum was forced.
    pub(super) fn shows_force(&self, input: &Input) -> bool {
        self.names(self.session.forced_nodes())
            .is_subset(&input.logged)
    }

    /// Returns whether two sets of nodes act as the cluster.
    pub(super) fn is_split(&self) -> bool {
        let observer = self.session.observer();
        let views = Vec::from_iter(observer.quorate().iter().map(|it| observer.node(it).view));
        views.iter().any(|it| it.intersection(views[0]).is_empty())
    }

    pub(super) fn serves(&self, role: &str) -> bool {
        let world: &dyn Backend = self.session.world();
        serving::group(world, world.plan.names.group(role).unwrap()).is_ok()
    }

    /// Returns whether a role is down, and not just waiting for its start in a new cluster.
    pub(super) fn stays_down(&self, role: &str) -> bool {
        !self.serves(role) && {
            let mut later = self.clone();
            later.run(180);
            !later.serves(role)
        }
    }

    pub(super) fn group(&self) -> Option<&AvailabilityGroup> {
        let mut all = self
            .session
            .world()
            .outside
            .products()
            .availability_groups();
        all.next().map(|(_, group)| group)
    }

    /// Returns how many writes a replica lacks, of those that no failover has given up.
    pub(super) fn writes_lacked(&self, node: &str) -> usize {
        let group = self.group().unwrap();
        let last = *self
            .writes
            .iter()
            .max_by_key(|it| (it.term, it.at))
            .unwrap();
        let newest = group.replicas().iter().find(|it| group.has(*it, last));
        let is_kept = |write: &&Commit| newest.is_none_or(|it| group.has(it, **write));
        let kept = self.writes.iter().filter(is_kept);
        kept.filter(|it| !group.has(self.id(node), **it)).count()
    }
}
