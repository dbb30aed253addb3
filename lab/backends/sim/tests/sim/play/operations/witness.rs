//! Changes of the witness.

use admin_api::ResourceState::{Offline, Online};
use admin_api::{Value, Witness};
use base::code;

use super::{Cluster, LAB, failure, lab_with};

/// Two nodes, which need the vote of their witness.
fn pair(witness: &str) -> String {
    lab_with(&format!("witness: {witness}")).replace("[n1, n2, n3]", "[n1, n2]")
}

#[test]
fn the_disk_of_a_role_is_refused_and_stays_online() {
    let mut cluster = Cluster::of(LAB);
    cluster.refuses("quorum, witness: { disk: san/data }", code::INVALID_REQUEST);
    cluster.has_disk("san/data", "fs/disk", Online);
}

#[test]
fn a_disk_of_available_storage_becomes_the_witness_under_its_name_and_returns() {
    for node in ["n1", "n2"] {
        let mut cluster = Cluster::of(&pair("{ disk: san/vote }"));
        cluster.step("add-disk, lun: san/free");
        cluster.step("set, resource: Available Storage/Cluster Disk 2, property: Name, value: q");
        cluster.step(&format!("move, group: Available Storage, to: {node}"));
        cluster.step("quorum, witness: { disk: san/free }");
        cluster.has_disk("san/free", "Cluster Group/q", Online);
        cluster.has_disk("san/vote", "Available Storage/Cluster Disk 3", Offline);
        let owner = cluster.0.observe().owner(base::GroupId(0)).unwrap();
        assert!(cluster.0.world().snapshot(owner).unwrap().witness_hive);
        assert_eq!(cluster.snapshot().disks[2].holder, None);
        cluster.step("quorum, witness: { disk: san/vote }");
        cluster.has_disk("san/vote", "Cluster Group/Cluster Disk 3", Online);
    }
}

#[test]
fn a_former_disk_of_a_role_votes() {
    let scenario = "
  - { do: offline, group: fs }
  - run: 10s
  - { do: delete, group: fs, with-resources: true }
  - { do: quorum, witness: { disk: san/data } }
  - expect: { witness: online, within: 1m }
  - run: 10s
  - fault: { node: coordinator, do: power-off }
  - run: 2m
  - expect: { witness: online }
  - expect: { group: app, is: online }
";
    assert_eq!(failure(&pair("{ share: files }"), scenario), None);
}

#[test]
fn each_endpoint_is_a_witness_of_its_own() {
    let with = |witness: &str| {
        let scenario = format!(
            "
  - {{ do: quorum, witness: {witness} }}
  - expect: {{ witness: online, within: 1m }}
  - run: 30s
  - fault: {{ node: box, do: power-off }}
  - run: 30s
  - fault: {{ node: n2, do: power-off }}
  - run: 2m
  - expect: {{ cluster: quorate }}
"
        );
        let fixed = "  quorum: { dynamic: false }\n  groups:";
        failure(
            &pair("{ share: files }").replace("  groups:", fixed),
            &scenario,
        )
    };
    assert_eq!(with("{ share: other }"), None);
    assert_eq!(with("{ cloud: sky }"), None);
    let why = with("{ share: files }").unwrap();
    assert!(why.contains("quorum"), "{why}");
}

#[test]
fn the_snapshot_names_the_endpoint_that_is_the_witness_now() {
    let mut cluster = Cluster::of(&pair("{ share: files }"));
    for (witness, property, value) in [
        ("share: other", "SharePath", r"\\other\more"),
        ("cloud: sky", "AccountName", "sky"),
        ("share: files", "SharePath", r"\\box\votes"),
    ] {
        cluster.step(&format!("quorum, witness: {{ {witness} }}"));
        let mut resources = cluster.snapshot().resources;
        resources.retain(|it| it.name.ends_with("Witness"));
        let found: Vec<_> = resources
            .iter()
            .map(|it| (it.state, &it.private[property]))
            .collect();
        assert_eq!(found, [(Online, &Value::Text(value.into()))]);
    }
}

#[test]
fn a_cluster_of_2003_keeps_its_quorum_model() {
    let mut cluster = Cluster::of(&lab_with("generation: 2003\n  witness: { disk: san/vote }"));
    let witness = Witness::None;
    let disk_only = false;
    let none = serde_json::json!(admin_api::Operation::SetQuorum { witness, disk_only });
    assert_eq!(
        cluster.refusal(&none.to_string()),
        Some(code::INVALID_REQUEST)
    );
    cluster.has_disk("san/vote", "Cluster Group/Cluster Disk 3", Online);
}
