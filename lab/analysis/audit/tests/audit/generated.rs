//! Seeded properties of generated clusters.

use std::time::Duration;

use admin_api::Snapshot;
use audit::{Options, PlayedFailure};
use base::Rng;
use lab_backend::Backend;

use super::{audit_with, lab, read, run, seeds, verdict_of};

/// Draws a lab with a history, as text.
struct Generator {
    rng: Rng,
    nodes: u64,
    has_sites: bool,
}

impl Generator {
    fn one_of<'a>(&mut self, words: &[&'a str]) -> &'a str {
        self.rng.pick(words).unwrap()
    }

    /// Mostly nothing.
    fn rarely<'a>(&mut self, words: &[&'a str]) -> &'a str {
        if self.rng.below(3) == 0 {
            self.one_of(words)
        } else {
            ""
        }
    }

    fn node(&mut self) -> String {
        format!("n{}", self.rng.between(1, self.nodes))
    }

    fn lab(seed: u64) -> String {
        let mut rng = Rng::new(seed, 0);
        let nodes = rng.between(2, 5);
        let has_sites = rng.below(3) == 0;
        let mut it = Self {
            rng,
            nodes,
            has_sites,
        };
        let groups: String = (1..=it.rng.between(1, 4))
            .map(|number| it.group(number))
            .collect();
        format!(
            "lab: 6\nname: made\n{}{}  roles:\n    vol: {{ resources: \
             {{ csv: {{ type: cluster-shared-volume, lun: san/csv }} }} }}\n{groups}{}",
            it.machines(),
            it.cluster(),
            it.history()
        )
    }

    fn machines(&mut self) -> String {
        let node = |number: u64| match (self.has_sites, number % 2) {
            (false, _) => format!("  n{number}: {{ networks: [lan, hb] }}\n"),
            (true, 1) => format!("  n{number}: {{ networks: [lan], site: east }}\n"),
            (true, _) => format!("  n{number}: {{ networks: [far], site: west }}\n"),
        };
        let (second, via) = match self.has_sites {
            true => (
                "far: { subnet: 10.2.0.0/24 } }\nsites: { east: {}, west: {} }\n\
                 routers: { wan: { joins: [lan, far] }",
                ", via: wan",
            ),
            false => ("hb: { subnet: 10.2.0.0/24, role: cluster }", ""),
        };
        format!(
            "networks: {{ lan: {{ subnet: 10.1.0.0/24 }}, {second} }}\nnodes:\n{}\
             storage: {{ san: {{ kind: iscsi, \
             luns: {{ q: 1GiB, csv: 1GiB, \"d[1-4]\": 1GiB }} }} }}\n\
             endpoints: {{ fsw: {{ kind: smb-share, network: lan, address: 10.1.0.250{via} }} }}\n",
            (1..=self.nodes).map(node).collect::<String>()
        )
    }

    fn cluster(&mut self) -> String {
        let generation = self.one_of(if self.has_sites {
            &["2016", "2022", "2025"]
        } else {
            &["2012", "2012r2", "2016", "2019", "2022"]
        });
        let address = if self.has_sites {
            "addresses: { any-of: [10.1.0.100, 10.2.0.100] }"
        } else {
            "address: 10.1.0.100"
        };
        let witness = self.one_of(&["none", "{ share: fsw }", "{ disk: san/q }"]);
        let setting = self.rarely(&[
            "quorum: { dynamic: false }",
            "heartbeat: { same-subnet: { every: 500ms, missed: 7 } }",
            "security: { intra-cluster: encrypt }",
        ]);
        format!(
            "cluster:\n  name: CLU1\n  release: {generation}\n  {address}\n  \
             witness: {witness}\n  {setting}\n"
        )
    }

    fn group(&mut self, number: u64) -> String {
        let one = self.node();
        let other = self.node();
        let owners = self
            .rarely(&[
                "owners: { preferred: [A] }",
                "owners: { possible: [n1, n2] }",
                "owners: { last: A }",
            ])
            .replace('A', &one);
        let policy = self.rarely(&[
            "start: false",
            "priority: high",
            "failover: { limit: 3, within: 2h }",
            "anti-affinity: apart",
        ]);
        let restart = self.rarely(&[
            ", policy: { restart: { limit: 3, delay: 2s }, pending: 1m }",
            ", policy: { monitor: separate }",
        ]);
        let second = if self.has_sites {
            format!("far: {{ type: ip-address, address: 10.2.0.11{number} }}, ")
        } else {
            String::new()
        };
        let name = format!(
            "{second}ip: {{ type: ip-address, address: 10.1.0.11{number} }}, \
             name: {{ type: network-name, name: V{number}, ttl: 5m, depends: ip{} }}",
            if self.has_sites { " or far" } else { "" }
        );
        let (owners, resources) = match self.rng.below(5) {
            0 => (
                owners,
                format!(
                    "{name}, disk: {{ type: physical-disk, lun: san/d{number} }}, \
                     sql: {{ type: SQL Server, depends: name and disk{restart} }}"
                ),
            ),
            1 if one != other => {
                let mode = self.one_of(&[
                    "commit: synchronous, failover: automatic",
                    "commit: asynchronous",
                ]);
                let replicas = format!(
                    "{{ {one}: {{ commit: synchronous, failover: automatic }}, \
                     {other}: {{ {mode} }} }}"
                );
                (
                    String::new(),
                    format!(
                        "{name}, ag: {{ type: SQL Server Availability Group, \
                         depends: name, replicas: {replicas} }}"
                    ),
                )
            }
            1 | 2 => (
                owners,
                format!("vm: {{ type: virtual-machine, volume: vol/csv{restart} }}"),
            ),
            _ => (
                owners,
                format!("app: {{ type: generic-application, command: serve{restart} }}"),
            ),
        };
        format!(
            "    g{number}:\n      {owners}\n      {policy}\n      resources: {{ {resources} }}\n"
        )
    }

    fn history(&mut self) -> String {
        let steps = [
            "{ do: stop, node: A }",
            "{ do: pause, node: A }",
            "{ do: move, group: g1, to: A }",
            "{ do: move, group: vol, to: A }",
            "{ do: move, group: Cluster Group, to: A }",
            "{ do: set, node: A, property: NodeWeight, value: 0 }",
            "{ run: 1s }",
        ];
        let mut step = || {
            format!(
                "  - {}\n  - run: 2m\n",
                self.one_of(&steps).replace('A', &self.node())
            )
        };
        format!("scenario:\n  - run: 3m\n{}{}", step(), step())
    }
}

/// What the members of a generated cluster report after its history, if it still has quorum.
fn snapshot(seed: u64) -> Option<Snapshot> {
    let mut session = sim::open(lab(&Generator::lab(seed)), sim::Options::new(seed)).unwrap();
    lab_player::prepare(&mut session);
    let inquiry = session.inquire().ok()?;
    let until = session.world().now() + Duration::from_secs(2);
    session.run_to(until);
    session.learned(&inquiry, true)
}

fn listed(snapshot: &Snapshot) -> import::Listed {
    read(&serde_json::to_string(snapshot).unwrap())
}

#[test]
fn the_lab_of_a_snapshot_has_that_snapshot() {
    let mut tried = 0;
    for (seed, snapshot) in seeds(40).filter_map(|it| Some((it, snapshot(it)?))) {
        let model = import::Model::of(&listed(&snapshot), None);
        let text = model
            .setup_file()
            .unwrap_or_else(|why| panic!("seed {seed}: {why}"));
        let mut session = sim::open(lab(&text), sim::Options::new(1)).unwrap();
        lab_player::prepare(&mut session);
        let inquiry = session.inquire().unwrap();
        let until = session.world().now() + Duration::from_secs(2);
        session.run_to(until);
        let again = session.learned(&inquiry, true).unwrap();
        assert_eq!(
            model.differences(&again),
            [""; 0],
            "seed {seed}:\n{}\n{text}",
            Generator::lab(seed)
        );
        assert_eq!(
            essentials(&again),
            essentials(&snapshot),
            "seed {seed}:\n{text}"
        );
        tried += 1;
    }
    assert!(tried * 2 > seeds(40).end, "most clusters keep their quorum");
}

/// What has to survive the round trip, whatever the model says that it reproduces.
fn essentials(snapshot: &Snapshot) -> Vec<String> {
    let nodes = snapshot
        .nodes
        .iter()
        .map(|it| format!("{} {} {:?}", it.name, it.state, it.properties["NodeWeight"]));
    let groups = snapshot
        .groups
        .iter()
        .filter(|it| it.state == admin_api::GroupState::Online && !it.core);
    let groups =
        groups.map(|it| format!("{} {:?} {:?}", it.name, it.owner, it.properties["Priority"]));
    let resources = snapshot.resources.iter().filter(|it| !it.core);
    let resources = resources.map(|it| {
        format!(
            "{}/{} {} {:?} {:?}",
            it.group, it.name, it.resource_type, it.depends, it.properties["RestartThreshold"]
        )
    });
    nodes
        .chain(groups)
        .chain(resources)
        .chain([snapshot.generation.clone()])
        .collect()
}

#[test]
fn a_lab_that_is_not_the_cluster_is_found_out() {
    let snapshot = snapshot(0).unwrap();
    let model = import::Model::of(&listed(&snapshot), None);
    let changes: [fn(&mut Snapshot); 4] = [
        |it| it.nodes[0].state = admin_api::NodeState::Joining,
        |it| it.groups.iter_mut().for_each(|it| it.owner = None),
        |it| drop(it.resources.pop()),
        |it| drop(it.cluster.properties.remove("SameSubnetDelay")),
    ];
    for change in changes {
        let mut other = snapshot.clone();
        change(&mut other);
        assert!(model.differences(&other).len() > model.differences(&snapshot).len());
    }
}

fn harm(played: &PlayedFailure) -> (&str, bool, Vec<&String>, &[String]) {
    let down = played
        .outages
        .iter()
        .filter(|it| it.1.stays_down)
        .map(|it| it.0);
    (
        &played.failure,
        played.stops_cluster,
        down.collect(),
        &played.undrained,
    )
}

#[test]
fn the_audit_agrees_with_playing_each_failure_from_the_start() {
    for (seed, snapshot) in seeds(6).filter_map(|it| Some((it, snapshot(it)?))) {
        let audit = audit_with(listed(&snapshot), &Options::default());
        assert_eq!(audit.report.differences, [""; 0], "seed {seed}");
        for (at, played) in audit.report.failures.iter().enumerate() {
            let replay = audit.replay(at).unwrap();
            assert_eq!(
                played.violation, None,
                "seed {seed}: {}\n{replay}",
                played.failure
            );
            assert_eq!(
                run(&replay).verdict,
                verdict_of(played.does_harm()),
                "seed {seed}: {played:?}\n{replay}"
            );
        }
    }
}

#[test]
fn failures_of_nodes_that_are_alike_are_played_once_and_end_as_if_each_was() {
    let group = |it| {
        let priority = if it == 2 { "high" } else { "low" };
        format!(
            "    vm{it}: {{ owners: {{ last: n{it} }}, priority: {priority}, \
             resources: {{ vm: {{ type: virtual-machine }} }} }}\n"
        )
    };
    let groups: String = (1..=4).map(group).collect();
    let text = format!(
        "lab: 6\nname: alike\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
         nodes: {{ \"n[1-4]\": {{ networks: [lan] }} }}\ncluster:\n  name: CLU1\n  \
         address: 10.1.0.100\n  release: 2012\n  roles:\n{groups}"
    );
    let subject = audit::Subject::of_lab(&lab(&text)).unwrap();
    let [quick, all] = [false, true].map(|exhaustive| {
        let options = Options {
            pairs: true,
            exhaustive,
            ..Options::default()
        };
        audit::Audit::of(&subject, &options, &|_, _, _| {})
            .unwrap()
            .report
    });
    assert!(
        quick.failures.iter().any(|it| !it.played && it.does_harm())
            && all.failures.iter().all(|it| it.played)
    );
    for (one, other) in quick.failures.iter().zip(&all.failures) {
        assert_eq!(harm(one), harm(other));
        assert!(
            one.outages.keys().eq(other.outages.keys()) || one.kind == audit::FailureKind::Pair,
            "{one:?}"
        );
    }
}

#[test]
fn of_many_similar_roles_one_fails_for_all_and_an_odd_one_for_itself() {
    let role = |(name, number, owners, policy)| {
        format!(
            "    {name}: {{ owners: {{ possible: [{owners}] }}, resources: {{ \
             ip: {{ type: ip-address, address: 10.1.0.{number} }}, \
             job: {{ type: generic-application, command: {name}.exe, depends: ip{policy} }}, \
             check: {{ type: generic-script, script: {name}.vbs, depends: ip{policy} }}, \
             app: {{ type: generic-service, service: {name}, depends: ip{policy} }} }} }}\n"
        )
    };
    let owners = ["n1, n2", "n2, n3", "n1, n3", "n1, n2, n3"];
    let similar = (101..=140).zip(owners.into_iter().cycle());
    let similar = similar.map(|(number, owners)| (format!("r{number}"), number, owners, ""));
    let odd = [
        ("odd-policy".to_owned(), 141, "n1, n2", ", RestartAction: 0"),
        ("odd-owner".to_owned(), 142, "n2", ""),
    ];
    let roles: String = similar.chain(odd).map(role).collect();
    let text = format!(
        "lab: 6\nname: similar\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
         nodes: {{ \"n[1-3]\": {{ networks: [lan] }} }}\ncluster:\n  name: CLU1\n  \
         address: 10.1.0.100\n  roles:\n{roles}"
    );
    let subject = audit::Subject::of_lab(&lab(&text)).unwrap();
    let audit = audit::Audit::of(&subject, &Options::default(), &|_, _, _| {});
    let report = audit.unwrap().report;
    let failures = report.failures.iter();
    let failures = Vec::from_iter(failures.filter(|it| it.kind == audit::FailureKind::Resource));
    assert_eq!(failures.len(), 42);
    // Roles with two owners run on n1 and n2, those with three on n1; and two are odd.
    assert_eq!(failures.iter().filter(|it| it.played).count(), 2 + 1 + 2);
    for failure in failures {
        let role = failure.failure.split(' ').nth(4).unwrap();
        let is_odd = role.starts_with("odd");
        assert_eq!(failure.does_harm(), is_odd, "{failure:?}");
        assert!(is_odd || failure.outages.keys().eq([role]), "{failure:?}");
    }
}

#[test]
fn of_many_roles_with_anti_affinity_the_one_without_a_free_node_fails_for_itself() {
    let role = |name: String, class: &str, owners: &str| {
        format!(
            "    {name}: {{ anti-affinity: [{class}], owners: {{ possible: [{owners}] }}, \
             resources: {{ app: {{ type: generic-service, service: app }} }} }}\n"
        )
    };
    let pair = |number: usize| {
        let class = format!("c{number}");
        let other = if number == 20 { "n2" } else { "n3" };
        role(format!("a{number}"), &class, "n1, n2") + &role(format!("b{number}"), &class, other)
    };
    let text = format!(
        "lab: 6\nname: pairs\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
         nodes: {{ \"n[1-3]\": {{ networks: [lan] }} }}\ncluster:\n  name: CLU1\n  \
         ClusterEnforcedAntiAffinity: 1\n  roles:\n{}",
        String::from_iter((1..=20).map(pair))
    );
    let subject = audit::Subject::of_lab(&lab(&text)).unwrap();
    let audit = audit::Audit::of(&subject, &Options::default(), &|_, _, _| {});
    let failures = audit.unwrap().report.failures.into_iter();
    let failures = Vec::from_iter(failures.filter(|it| it.failure.contains("resource of a")));
    let harmful = failures.iter().filter(|it| it.does_harm());
    assert_eq!(
        Vec::from_iter(harmful.map(|it| &it.failure)),
        ["the main resource of a20 fails"]
    );
    assert_eq!(failures.iter().filter(|it| it.played).count(), 2);
}

#[test]
fn the_boot_of_a_large_cluster_counts_as_assumed_time() {
    let text = "lab: 6\nname: many\nnetworks: { lan: { subnet: 10.1.0.0/24 } }\n\
        nodes: { \"n[1-3]\": { networks: [lan] } }\ncluster:\n  name: CLU1\n  \
        roles: { \"r[1-600]\": { resources: { svc: { type: generic-service, service: app } } } }\n";
    let subject = audit::Subject::of_lab(&lab(text)).unwrap();
    let audit = audit::Audit::of(&subject, &Options::default(), &|_, _, _| {});
    let shown = audit.unwrap().report.to_string();
    let cold_start = shown.lines().find(|it| it.contains("cold-start")).unwrap();
    assert!(cold_start.contains("(92 s assumed)"), "{shown}");
}
