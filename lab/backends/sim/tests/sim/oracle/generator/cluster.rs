//! Draws what stands before the scenario, and defines the names that steps can use.
//!
//! The role `app` is of the drawn type and `other` is a program. Both start on n1.

use super::template::{Table, Words};

/// Short timeouts end every reaction within minutes, and nothing is tried again after that.
const POLICY: &str = "policy: { pending: 30s, deadlock: 20s, restart: { retry-after: never }, \
                      poll: { looks-alive: 5s, is-alive: <20s|60s> }";

#[rustfmt::skip]
const PROGRAMS: Table = &[
    (4, "type: generic-application, command: demo, depends: ip"),
    (1, "type: generic-service, service: Demo"),
    (1, "type: generic-script, script: demo"),
    (1, "type: sql-server-agent"),
    (1, "type: plug-in, program: demo"),
    (1, "type: ipv6-address, address: \"fd00::1\", network: lan"),
    (1, "type: distributed-network-name, name: FARM"),
    (3, "type: <dhcp-service|wins-service|print-spooler>, path: /data, \
         depends: <disk> and name and ip"),
];

#[rustfmt::skip]
const WORKLOADS: Table = &[
    (2, "kind: <ping|connect>, target: <address>"),
    (1, "kind: connect-by-name, target: app/name<name>"),
    (8, "kind: smb-io, target: //APP/data<share>"),
    (4, "kind: smb-io, target: //APP/data, verify: no-lost-ack<share>"),
    (6, "kind: sql-writes, target: app/main<|, verify: no-lost-ack><sql>"),
    (8, "kind: <ping|connect>, target: app/main<vm>"),
    (8, "kind: sql-writes, target: app/main<replicas>"),
    (1, "kind: management-calls"),
];

/// Draws a lab file without its scenario.
pub(super) fn draw(words: &mut Words) -> String {
    let has_limit = words.chance(10);
    words.mark("limit", has_limit);
    let machines = machines(words);
    let roles = roles(words);
    let witness = witness(words);
    let storage = storage(words);
    let workload = workload(words);
    let directory = directory(&workload, words);
    let limits = match has_limit {
        true => "invariants: { limits: { failover-p99: <10s|1m|3m> } }\n",
        false => "",
    };
    let resiliency = match words.has("2016") {
        true => "  resiliency: { period: <30s|1m> }\n",
        false => "",
    };
    words.fill(&format!(
        "lab: 6\nname: drawn\n{machines}{directory}{storage}{workload}{limits}cluster:
  name: CLU
  address: 10.0.1.100
  release: <release>
  members: <members>
  witness: {witness}
  heartbeat: {{ same-subnet: {{ every: <1s|2s|2s|2s>, missed: <3|5|10> }} }}
{resiliency}  roles:\n{roles}"
    ))
}

fn machines(words: &mut Words) -> String {
    let releases = ["2012r2", "2016", "2019", "2022", "2025"];
    let release = words.weighted(&[(1, 0), (1, 1), (1, 2), (2, 3), (1, 4)]);
    words.define("release", &[releases[release]]);
    if let Some(next) = releases.get(release + 1) {
        words.define("next-release", &[next]);
    }
    let has_sites = words.mark("2016", release > 0) && words.chance(20);
    let networks = match words.chance(30) {
        true => ["lan", "heart"].as_slice(),
        false => &["lan"],
    };
    words.define("network", networks);
    let mut servers = vec!["n1", "n2", "n3"];
    servers.truncate(words.weighted(&[(1, 2), (1, 3)]));
    words.define("members", &[&format!("[{}]", servers.join(", "))]);
    words.define("node", &["n1"]);
    words.define("node", &servers);
    words.define("peer", &servers[1..]);
    words.define("peers", &[&format!("[{}]", servers[1..].join(", "))]);
    words.define("nodes", &["<node>", "<node>", "<peers>", "[n1, n2]"]);
    words.mark("n3", servers.len() == 3);
    if words.chance(8) {
        words.define("spare", &["extra"]);
        servers.push("extra");
    }
    let mut text = "networks:\n  lan: { subnet: 10.0.1.0/24 }\n".to_owned();
    if networks.len() > 1 {
        text += "  heart: { subnet: 10.0.2.0/24, role: cluster }\n";
    }
    if has_sites {
        words.define("site", &["east", "west"]);
        text += "sites: { east: {}, west: {} }\n";
    }
    let server = |name: &&str| {
        let site = match (has_sites, *name) {
            (false, _) => "",
            (true, "n1") => ", site: east",
            (true, _) => ", site: west",
        };
        let networks = networks.join(", ");
        format!("  {name}: {{ networks: [{networks}], services: {{ Demo: demo }}{site} }}\n")
    };
    let servers: String = servers.iter().map(server).collect();
    format!("{text}nodes:\n{servers}  cli: {{ kind: client, networks: [lan] }}\n")
}

fn roles(words: &mut Words) -> String {
    let types: [fn(&mut Words) -> String; 5] = [
        program,
        file_server,
        sql_server,
        availability_group,
        virtual_machine,
    ];
    let draw_type = words.weighted(&[2, 3, 2, 3, 4].into_iter().zip(types).collect::<Vec<_>>());
    // The type decides which faults and operations fit, so its own resource is drawn most often.
    words.define("resource", &["app/main"; 4]);
    words.define("role", &["app", "app", "app", "app", "other"]);
    words.define("address", &["other/ip"]);
    let own = draw_type(words);
    let owners = words.draw(&[
        (5, "preferred: [n1]"),
        (1, "possible: [n1]"),
        (4, "possible: [n1]<limit>"),
    ]);
    let ip = resource("ip", "type: ip-address, address: 10.0.1.102", words);
    let prog = resource("prog", "type: generic-application, command: demo", words);
    let failback = words.draw(&[(3, ""), (1, "      AutoFailbackType: 1\n")]);
    let mut text =
        role("app", "preferred: [n1]", &own) + &failback + &role("other", &owners, &(ip + &prog));
    if words.has("volume") {
        let csv = resource("csv", "type: cluster-shared-volume, lun: <data>", words);
        text += &role("vol", "preferred: [<n1|n2>]", &csv);
    }
    text
}

fn role(name: &str, owners: &str, resources: &str) -> String {
    format!("    {name}:\n      owners: {{ {owners} }}\n      resources:\n{resources}")
}

fn resource(name: &str, keys: &str, words: &mut Words) -> String {
    let checkpoints = match name == "main" && words.chance(10) {
        true => ", checkpoints: { registry: HKLM/Software/Demo }",
        false => "",
    };
    words.fill(&format!(
        "        {name}: {{ {keys}, {POLICY}{checkpoints} }} }}\n"
    ))
}

fn access_point(words: &mut Words) -> String {
    words.mark("name", true);
    words.define("resource", &["app/<ip|name>"]);
    words.define("address", &["app/ip"; 3]);
    resource("ip", "type: ip-address, address: 10.0.1.101", words)
        + &resource("name", "type: network-name, name: APP, depends: ip", words)
}

fn disk(words: &mut Words) -> String {
    words.define("disk", &["disk"]);
    words.define("resource", &["app/disk"; 3]);
    define_data(words, "san");
    resource("disk", "type: physical-disk, lun: san/data", words)
}

/// Defines the array that has the data of `app`.
fn define_data(words: &mut Words, array: &'static str) {
    words.mark(array, true);
    words.define("array", &[array]);
    words.define("data", &[&format!("{array}/data")]);
    words.define("lun", &["<data>"; 3]);
}

fn program(words: &mut Words) -> String {
    let disk = words.chance(50).then(|| disk(words));
    let keys = words.draw(PROGRAMS);
    access_point(words) + &disk.unwrap_or_default() + &resource("main", &keys, words)
}

fn file_server(words: &mut Words) -> String {
    words.mark("share", true);
    let share = "type: file-share, path: /data, share: data, depends: name and disk\
                 <|, continuously-available: true>";
    access_point(words)
        + &disk(words)
        + &resource("server", "type: file-server, depends: name", words)
        + &resource("main", share, words)
}

fn sql_server(words: &mut Words) -> String {
    words.mark("sql", true);
    let keys = "type: sql-server, depends: name and disk";
    access_point(words) + &disk(words) + &resource("main", keys, words)
}

fn availability_group(words: &mut Words) -> String {
    words.mark("sql", true);
    words.mark("replicas", true);
    words.define("resource", &["app/main"; 2]);
    let third = match words.has("n3") {
        true => ", n3: { commit: <synchronous|asynchronous> }",
        false => "",
    };
    let keys = format!(
        "type: sql-server-availability-group, depends: name, replicas: {{ \
         n1: {{ commit: synchronous, failover: automatic }}, \
         n2: {{ commit: synchronous, failover: <automatic|automatic|manual> }}{third} }}"
    );
    access_point(words) + &resource("main", &keys, words)
}

fn virtual_machine(words: &mut Words) -> String {
    words.mark("vm", true);
    let mut keys = "type: virtual-machine, migration-time: <1s|8s>".to_owned();
    if words.chance(70) {
        let has_pool = words.has("2016") && words.chance(35);
        define_data(words, if has_pool { "pool" } else { "san" });
        words.define("volume", &["vol/csv"]);
        words.define("resource", &["vol/csv"]);
        keys += ", volume: vol/csv, pause-timeout: 1m";
    }
    resource("main", &keys, words)
}

fn witness(words: &mut Words) -> String {
    let witness = words.draw(&[
        (2, "none"),
        (3, "{ share: fsw }"),
        (4, "{ disk: san/quorum }<san>"),
    ]);
    words.mark("witness", witness != "none");
    if witness.contains("disk") {
        words.define("lun", &["san/quorum"]);
    }
    witness
}

fn storage(words: &Words) -> String {
    let array = match (words.has("san"), words.has("pool")) {
        (true, _) => {
            "storage:\n  san: { kind: iscsi, luns: { quorum: 512MiB, data: 64MiB, unused: 64MiB, \
             mirror: { size: 64MiB, replication: { source: n1, destination: n2 } } }\
             <|, portals: [{ network: lan, address: 10.0.1.50 }]> }\n"
        }
        (_, true) => {
            "storage:\n  pool: { kind: spaces-direct, repair-time: 30s, luns: { data: 64MiB } }\n"
        }
        _ => "",
    };
    format!(
        "endpoints: {{ fsw: {{ kind: smb-share, network: lan, address: 10.0.1.250 }} }}\n{array}"
    )
}

fn workload(words: &mut Words) -> String {
    let has_own_kind = words.has("share") || words.has("sql");
    let has_workload = words.chance(if has_own_kind { 60 } else { 20 });
    if !words.mark("workload", has_workload) {
        return String::new();
    }
    let keys = words.draw(WORKLOADS);
    words.mark("probes", keys.contains("/ip"));
    format!("workload: [{{ name: load, from: cli, every: 1s, {keys} }}]\n")
}

/// Most labs have no name services, which take a third of the time of a short run.
fn directory(workload: &str, words: &mut Words) -> &'static str {
    let is_needed = workload.contains("by-name") || workload.contains("smb-io");
    let has_dns = is_needed || words.chance(20);
    let has_domain = has_dns && words.chance(40);
    match (words.mark("dns", has_dns), words.mark("domain", has_domain)) {
        (false, _) => "directory: none\n",
        (true, false) => "",
        (true, true) => "directory: { ad: { domain: lab.test }, netbios: { mode: p-node } }\n",
    }
}
