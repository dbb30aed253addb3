//! Tests of the model that valid labs resolve to.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::{Generation, QuorumModel};
use lab_file::check;
use lab_file::model::{
    Action, Claim, Ending, EndpointHost, Failback, FaultKind, Invariant, Lab, NodeChange,
    Operation, ResourceKind, Selector, StepKind, Witness,
};

const EVERYTHING: &str = include_str!("../../../../../fixtures/labs/good/everything.lab.yaml");
const TWO_NODES: &str = include_str!("../../../../../topologies/two-node-disk-witness.lab.yaml");
const LADDER: &str = include_str!("../../../../../topologies/restart-ladder.lab.yaml");

fn lab(text: &str) -> Lab {
    let checked = check("x", text.as_bytes());
    assert!(checked.lab.is_some(), "{:?}", checked.diagnostics);
    checked.lab.expect("just asserted")
}

#[test]
fn ranges_expand_and_addresses_come_from_the_subnet_in_order() {
    let lab = lab(TWO_NODES);
    let names: Vec<&str> = lab.nodes.iter().map(|node| node.name.as_str()).collect();
    assert_eq!(names, ["n1", "n2"]);
    let addresses: Vec<Ipv4Addr> = lab
        .nodes
        .iter()
        .flat_map(|node| &node.adapters)
        .map(|one| one.address)
        .collect();
    assert_eq!(
        addresses,
        [Ipv4Addr::new(10, 10, 1, 1), Ipv4Addr::new(10, 10, 1, 2)]
    );
    assert_eq!(lab.cluster.members, ["n1", "n2"]);
    assert_eq!(lab.cluster.generation, Generation::V2022);
    assert_eq!(lab.cluster.quorum.model, QuorumModel::NodeAndDiskMajority);
    assert!(matches!(&lab.cluster.witness, Witness::Disk(lun) if lun.to_string() == "san/quorum"));
}

#[test]
fn assigned_addresses_avoid_given_ones() {
    let text = TWO_NODES.replace("address: 10.10.1.100", "address: 10.10.1.2");
    let addresses: Vec<Ipv4Addr> = lab(&text)
        .nodes
        .iter()
        .flat_map(|node| &node.adapters)
        .map(|one| one.address)
        .collect();
    assert_eq!(
        addresses,
        [Ipv4Addr::new(10, 10, 1, 1), Ipv4Addr::new(10, 10, 1, 3)]
    );
}

#[test]
fn a_node_takes_from_its_profile_and_the_defaults_what_it_does_not_say_itself() {
    let lab = lab(EVERYTHING);
    let a2 = lab.node("a2").expect("the range expands");
    assert_eq!(a2.rack.as_deref(), Some("r2"), "the node beats the profile");
    assert_eq!(a2.site.as_deref(), Some("east"), "from the profile");
    let networks: Vec<&str> = a2.adapters.iter().map(|one| one.network.as_str()).collect();
    assert_eq!(
        networks,
        ["lan", "hb", "san"],
        "the defaults' list and what the profile adds"
    );
    assert_eq!(a2.votes, 1, "from the defaults, by a variable");
    let b2 = lab.node("b2").expect("the range expands");
    assert_eq!(
        b2.adapter("hb").map(|one| one.address),
        Some(Ipv4Addr::new(10, 1, 10, 22))
    );
    let c1 = lab.node("c1").expect("a variable can end a range");
    assert_eq!(c1.votes, 0);
    let labels: Vec<(&str, &str)> = c1
        .labels
        .iter()
        .map(|(key, value)| (key.as_str(), value.as_str()))
        .collect();
    assert_eq!(labels, [("tier", "spare"), ("index", "1"), ("env", "dev")]);
}

#[test]
fn times_of_a_regroup_are_read_and_a_challenge_lasts_two_looks_at_the_reservation() {
    let cluster = lab(EVERYTHING).cluster;
    assert_eq!(
        cluster.properties.time("ClusSvcRegroupTickInMilliseconds"),
        Some(Duration::from_millis(100))
    );
    assert_eq!(
        cluster.properties.time("ClusSvcRegroupOpeningTimeout"),
        Some(Duration::from_secs(2))
    );
    assert_eq!(cluster.regroup.halt, Some(Duration::from_millis(500)));
    let challenge = cluster.disk_arbitration.challenge;
    assert_eq!(challenge, Some(Duration::from_secs(4)));
}

#[test]
fn a_service_of_the_defaults_is_known_to_every_machine() {
    let lab = lab(EVERYTHING);
    let web = ("web".to_owned(), "serve --all".to_owned());
    let known = |it: &lab_file::model::Node| it.services == [web.clone()];
    assert!(lab.nodes.iter().all(known));
}

#[test]
fn groups_keep_the_order_of_the_file_and_their_templates_are_filled() {
    let lab = lab(EVERYTHING);
    let names: Vec<&str> = lab
        .cluster
        .groups
        .iter()
        .map(|group| group.name.as_str())
        .collect();
    assert_eq!(names, ["fs1", "fs2", "app", "idle"]);
    let fs2 = lab.group("fs2").expect("the range expands");
    assert_eq!(
        fs2.failback,
        Failback::Window {
            from_hour: 22,
            to_hour: 5
        }
    );
    assert_eq!(fs2.owners.preferred, ["a1", "b1", "b2"]);
    let name = fs2.resource("name").expect("it has a name");
    assert_eq!(
        name.kind,
        ResourceKind::NetworkName {
            name: "FS2".to_owned()
        }
    );
    assert_eq!(
        name.depends,
        [vec!["ip1".to_owned(), "ip2".to_owned()]],
        "one item, two ways"
    );
    let ip = fs2.resource("ip2").expect("it has an address");
    assert_eq!(
        ip.kind,
        ResourceKind::IpAddress {
            address: Ipv4Addr::new(10, 1, 0, 122),
            network: "lan".to_owned()
        },
        "the network is found by the subnet"
    );
}

#[test]
fn what_the_file_leaves_out_stays_open_for_the_generation() {
    let lab = lab(TWO_NODES);
    let policy = &lab.group("fs1").expect("it is there").resources[0].common_properties;
    assert_eq!(policy.number("RestartThreshold"), None);
    assert_eq!(lab.cluster.properties.time("SameSubnetDelay"), None);
    assert_eq!(lab.cluster.service_restart, None);
    let given = lab_policy();
    assert_eq!(given.number("RestartThreshold"), Some(2));
    assert_eq!(
        given.time("RetryPeriodOnFailure"),
        Some(Duration::from_secs(3_600))
    );
}

fn lab_policy() -> lab_file::model::CommonProperties {
    let lab = lab(LADDER);
    let work = lab
        .group("app")
        .and_then(|group| group.resource("work").cloned());
    work.expect("the ladder has a worker").common_properties
}

#[test]
fn a_step_of_several_parts_becomes_a_list_in_their_order() {
    let lab = lab(TWO_NODES);
    let step = &lab.scenario[1];
    assert_eq!(step.name.as_deref(), Some("lose-the-owner"));
    let StepKind::Serial(parts) = &step.kind else {
        unreachable!("fault and expect")
    };
    let StepKind::Fault(fault) = &parts[0].kind else {
        unreachable!("the fault comes first")
    };
    let FaultKind::Node { nodes, .. } = &fault.kind else {
        unreachable!("a fault of nodes")
    };
    assert_eq!(*nodes, Selector::OwnerOf("fs1".to_owned()));
    let StepKind::Expect(claims) = &parts[1].kind else {
        unreachable!("then the expectations")
    };
    assert_eq!(claims.len(), 3);
    assert!(
        matches!(&claims[0].claim, Claim::Group(group) if group.node == Some(NodeChange::Changed))
    );
    assert_eq!(claims[0].timing.within, Some(Duration::from_secs(60)));
    assert!(claims[2].timing.always);
    let line = TWO_NODES
        .lines()
        .position(|line| line.contains("node: changed"))
        .map(|line| line + 1);
    assert_eq!(
        usize::try_from(claims[0].position.line).ok(),
        line,
        "reports show the line"
    );
    assert_eq!(
        claims[0].text,
        "{ role: fs1, is: online, node: changed, within: 60s }"
    );
}

#[test]
fn actions_endpoints_and_invariants_are_typed() {
    let lab = lab(EVERYTHING);
    let StepKind::Serial(steps) = &lab.scenario[5].kind else {
        unreachable!("a list of actions")
    };
    assert_eq!(
        steps[0].kind,
        StepKind::Do(
            Action::Operation(Operation::OnlineGroup {
                group: "app".to_owned()
            }),
            Ending::Succeeds
        )
    );
    assert_eq!(
        steps.last().map(|step| &step.kind),
        Some(&StepKind::Do(Action::Heal, Ending::Succeeds))
    );
    let host = lab.endpoint("share").map(|endpoint| &endpoint.host);
    assert_eq!(host, Some(&EndpointHost::Node("box".to_owned())));
    assert!(!lab.invariants.rules.contains(&Invariant::NoLeaks));
    assert_eq!(lab.invariants.rules.len(), Invariant::STANDARD.len() - 2);
}

#[test]
fn maintenance_mode_takes_every_word_for_on_and_off() {
    for (word, wanted) in [
        ("true", true),
        ("'True'", true),
        ("on", true),
        ("1", true),
        ("off", false),
        ("no", false),
        ("0", false),
    ] {
        let step = format!("  - {{ do: maintenance, resource: fs1/disk, value: {word} }}\n");
        let scenario = lab(&format!("{TWO_NODES}{step}")).scenario;
        let on = match scenario.last().map(|step| &step.kind) {
            Some(StepKind::Do(Action::Operation(Operation::SetMaintenance { on, .. }), _)) => {
                Some(*on)
            }
            _ => None,
        };
        assert_eq!(on, Some(wanted), "{word}");
    }
}

#[test]
fn selectors_pick_from_the_file_what_the_file_can_tell() {
    let lab = lab(EVERYTHING);
    let pick = |selector: Selector| selector.fixed_nodes(&lab).map(|nodes| nodes.join(" "));
    assert_eq!(
        pick(Selector::Site("west".into())).as_deref(),
        Some("b1 b2")
    );
    assert_eq!(
        pick(Selector::Glob("?1".into())).as_deref(),
        Some("a1 b1 c1")
    );
    assert_eq!(
        pick(Selector::Glob("*".into())).as_deref(),
        Some("a1 a2 b1 b2 c1 c2 box")
    );
    assert_eq!(
        pick(Selector::Kind("member".into())).as_deref(),
        Some("a1 a2 b1 b2 c1 c2")
    );
    assert_eq!(
        pick(Selector::OwnerOf("fs1".into())),
        None,
        "only a run can tell"
    );
}

#[test]
fn a_machine_merges_the_software_of_its_layers_and_backends_name_what_they_ignore() {
    let text = "lab: 6
name: own
networks: { lan: { subnet: 10.0.0.0/24 } }
defaults: { networks: [lan], image: a, binds: [a:/a, b:/b], env: { A: 1, B: 1 }, cap-add: BPF }
nodes: { n1: { image: b, binds: 'c:/b:ro', env: { B: 2 }, cap-add: [cap_bpf, KILL] } }
cluster: { name: C1, address: 10.0.0.100 }
";
    let checked = lab_file::check("own", text.as_bytes());
    let software = &checked.lab.as_ref().unwrap().nodes[0].software;
    assert_eq!(software.image.as_deref(), Some("b"));
    let sources: Vec<_> = software.binds.iter().map(|it| it.source.to_str()).collect();
    assert_eq!(sources, [Some("a"), Some("c")]);
    assert_eq!(Vec::from_iter(software.environment.values()), ["1", "2"]);
    assert_eq!(software.capabilities, ["BPF", "KILL"]);
    let advice = |backend| checked.advice(backend).concat();
    assert_eq!(advice(lab_file::model::BackendKind::Docker), "");
    assert!(advice(lab_file::model::BackendKind::Local).ends_with("ignores `image`, `cap-add`"));
    assert!(advice(lab_file::model::BackendKind::Sim).ends_with("`cap-add`, `binds`, `env`"));
}

#[test]
fn a_role_that_any_nested_step_creates_is_known() {
    let steps = "[{ name: a, do: create, group: g }, { name: b, do: online, role: g }]";
    for outer in [
        "{ steps: STEPS }",
        "{ repeat: { times: 1, steps: STEPS } }",
        "{ run: 1s, then: STEPS }",
        "{ random: { for: 1m, every: { between: [5s, 9s] }, pick: { pause: 1 }, \
           heal: { then: STEPS } } }",
        "{ run: 1s, ask: { text: Why, answer: 1, try: STEPS } }",
    ] {
        let step = outer.replace("STEPS", steps);
        lab(&format!(
            "lab: 6
name: own
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
cluster: {{ name: C1, address: 10.0.0.100 }}
scenario: [{step}, {{ expect: {{ role: g, is: online, within: 1m }} }}]
"
        ));
    }
}

fn with_node(keys: &str) -> String {
    format!(
        "lab: 6\nname: one\nvars: {{ x: {{ default: 7 }} }}\n\
         networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}\n\
         nodes:\n  a: {{ networks: [lan], {keys} }}\n"
    )
}

#[test]
fn only_a_doubled_dollar_before_a_brace_is_an_escape() {
    let text = with_node("cmd: [echo, '$${A:-b} Pa$$w0rd $${var.x} ${var.x}']");
    let command = lab(&text).nodes[0].software.boot.command();
    assert_eq!(command, ["echo", "${A:-b} Pa$$w0rd $7 7"]);
    let unknown = with_node("cmd: [echo, '$${A} ${B}']");
    assert_eq!(check("x", unknown.as_bytes()).diagnostics.len(), 1);
}

#[test]
fn the_keys_of_compose_resolve() {
    let text = with_node(
        "tmpfs: ['/run:size=1m'], aliases: [Web, api.shop.test], restart-policy: On-failure",
    );
    let software = lab(&text).nodes.remove(0).software;
    assert_eq!(software.tmpfs["/run"], "size=1m");
    assert_eq!(software.aliases, ["web", "api.shop.test"]);
    assert!(!software.egress && lab(&with_node("egress: true")).nodes[0].software.egress);
    assert_eq!(software.boot.restart, lab_file::model::RestartWhen::Failed);
    for keys in [
        "aliases: A",
        "aliases: a..b",
        "aliases: 10.0.0.1",
        "tmpfs: run",
        "tmpfs: /srv, own-disk: /srv/own",
    ] {
        assert!(!check("x", with_node(keys).as_bytes()).is_good(), "{keys}");
    }
}
