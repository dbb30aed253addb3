//! Hyper-V stretch clusters, whose replicated volumes and logs are shared volumes.

use audit::{DataAtRisk, FailureKind, Options, Report, Verdict};
use import::{Model, TestPlan};
use serde_json::json;

use super::windows::{Cluster, Witness};
use super::{failure, read, run, verdict_of};

/// The source's resource of Storage Replica, and its group.
const RESOURCE: &str = "d72b5c92-511e-5f3f-9794-ca6d37f635d8";
const GROUP: &str = "19c16be8-1a7a-5a23-84e3-8e2761d7d71a";

/// Has the volumes Data East and Log East at the site East, and vm1 on the first.
fn stretch() -> Cluster {
    let mut cluster = Cluster::new("2022", 4, 1, Witness::Cloud);
    let text = include_str!("../../../../../fixtures/audit/hyper-v-stretch-5.json");
    cluster.file = serde_json::from_str(text).unwrap();
    cluster
}

fn with_copy(mut cluster: Cluster, section: &str, key: &str, names: &[(&str, &str)]) -> Cluster {
    let rows = cluster.file[section].as_array().unwrap().iter();
    let rows = rows.map(ToString::to_string).filter(|it| it.contains(key));
    for row in Vec::from_iter(rows) {
        let row = names
            .iter()
            .fold(row, |it, (old, new)| it.replace(old, new));
        cluster.add(section, serde_json::from_str(&row).unwrap());
    }
    cluster
}

/// Adds the volume Scratch at the site East, which no partnership copies.
fn with_scratch(cluster: Cluster) -> Cluster {
    let sections = [
        "ClusterSharedVolume",
        "VolumeOwners",
        "ClusterSharedVolumeState",
    ];
    let names = [("Log East", "Scratch"), ("Data1Log", "Scratch")];
    sections.into_iter().fold(cluster, |it, section| {
        with_copy(it, section, "Log East", &names)
    })
}

/// Puts the disks into one pool at each site.
fn with_pools(mut cluster: Cluster) -> Cluster {
    for (pool, group, owner) in [
        ("Pool East", "5a0c61de-1111-4222-8333-444455556666", "hv1"),
        ("Pool West", "5a0c61de-1111-4222-8333-444455557777", "hv3"),
    ] {
        cluster.add("ClusterResource", json!({
            "Name": pool, "OwnerGroup": group, "OwnerNode": owner, "ResourceType": "Storage Pool",
            "State": "Online", "RestartAction": 2, "RestartThreshold": 1,
        }));
        let owners = json!({ "ClusterObject": pool, "OwnerNodes": ["hv1", "hv2", "hv3", "hv4"] });
        cluster.add("PossibleOwners", owners);
    }
    for name in ["Data East", "Log East", "Scratch"] {
        cluster.add(
            "VirtualDisk",
            json!({
                "FriendlyName": name, "HealthStatus": "Healthy", "ResiliencySettingName": "Mirror",
                "NumberOfDataCopies": 2,
            }),
        );
    }
    cluster.with("Cluster", "STRETCH", "S2DEnabled", 1)
}

fn audit(cluster: &Cluster) -> Report {
    cluster.audit(&Options {
        fail_on: vec![FailureKind::Node, FailureKind::Site],
        ..Options::default()
    })
}

fn assert_sound(form: &str, cluster: &Cluster) {
    let report = audit(cluster);
    assert_eq!(report.verdict, Verdict::Passed, "{form}: {report}");
    assert!(
        report.broken.is_empty() && report.caveats.is_empty(),
        "{form}: {report}"
    );
    let loss = failure(&report, "site East fails");
    assert_eq!(loss.data_at_risk["vm1"], DataAtRisk::None, "{form}");
}

#[test]
fn a_healthy_cluster_survives_a_site_whatever_windows_shows_of_the_source() {
    let with_group = |it| {
        let names = [("SR Group 1", GROUP), ("hv3", "hv1")];
        with_copy(it, "ClusterGroup", "SR Group 1", &names)
    };
    let nameless = || {
        let mut cluster = stretch();
        cluster.remove("ClusterParameter", "ReplicationGroupName");
        cluster
    };
    let in_one_group = |it| {
        ["Data East", "Log East"].into_iter().fold(it, |it, name| {
            let names = [("Data West", name), ("SR Group 1", GROUP), ("hv3", "hv1")];
            with_copy(it, "ClusterResource", "Data West", &names)
        })
    };
    let log = r"C:\ClusterStorage\Data1Log\";
    for (form, cluster) in [
        ("the resource", stretch()),
        ("both", with_group(stretch())),
        ("neither", stretch().without(&[RESOURCE])),
        ("the group", with_group(stretch().without(&[RESOURCE]))),
        ("no names", nameless()),
        ("volumes as resources", in_one_group(stretch())),
        ("those without names", in_one_group(nameless())),
        (
            "the log",
            stretch().with("SRGroup", "Data1Source", "LogVolume", log),
        ),
        ("pools", with_pools(stretch())),
    ] {
        assert_sound(form, &cluster);
    }
}

#[test]
fn a_volume_outside_every_partnership_is_lost_with_its_site() {
    let files = [r"C:\ClusterStorage\Scratch\vm1\vm1.vhdx"];
    let on_scratch = with_scratch(stretch())
        .with("VM", "vm1", "Files", files)
        .with(
            "ClusterParameter",
            "VmStoreRootPath",
            "Value",
            r"C:\ClusterStorage\Scratch\vm1",
        );
    let one_disk = with_scratch(stretch()).with("VM", "vm1", "Files", files);
    for cluster in [with_pools(on_scratch.clone()), on_scratch, one_disk] {
        let report = audit(&cluster);
        assert_eq!(report.verdict, Verdict::Failed, "{report}");
        assert!(report.broken.is_empty(), "{report}");
        let finding = &report.findings[0];
        assert_eq!(
            Vec::from_iter(&finding.roles),
            ["Scratch", "vm1"],
            "{report}"
        );
        assert!(
            finding.change.as_ref().unwrap().ends_with(": Scratch."),
            "{report}"
        );
        let risk = "data at risk with its site: a whole disk of Scratch, vm1";
        assert!(report.summary().contains(risk), "{report}");
        for survived in ["site West fails", "node hv1 fails"] {
            assert!(!failure(&report, survived).does_harm(), "{report}");
        }
    }
}

#[test]
fn a_missing_path_at_the_site_of_the_source_is_broken() {
    let cluster = stretch()
        .with(
            "ClusterSharedVolumeState",
            "hv2",
            "StateInfo",
            "BlockRedirected",
        )
        .with(
            "ClusterSharedVolumeState",
            "hv2",
            "BlockRedirectedIOReason",
            "NoDiskConnectivity",
        );
    let report = audit(&cluster);
    assert_ne!(report.verdict, Verdict::Passed, "{report}");
    assert_eq!(report.broken[0].text, "hv2 has no path to Data East");
}

#[test]
fn a_cluster_whose_source_is_not_listed_is_inconclusive() {
    for mut cluster in [stretch(), stretch().without(&[RESOURCE])] {
        cluster.remove("SRGroup", "Data1Source");
        let summary = cluster.audit(&Options::default()).summary();
        assert!(
            summary.starts_with("inconclusive: it is not known which disks"),
            "{summary}"
        );
    }
}

#[test]
fn a_degraded_pool_of_a_site_prevents_a_pass() {
    let cluster = with_pools(stretch()).with("VirtualDisk", "Data East", "HealthStatus", "Warning");
    assert_eq!(audit(&cluster).verdict, Verdict::Inconclusive);
}

#[test]
fn a_witness_disk_is_lost_with_its_site() {
    let cluster = stretch().with(
        "ClusterResource",
        "Cloud Witness",
        "ResourceType",
        "Physical Disk",
    );
    let report = audit(&cluster);
    assert!(
        failure(&report, "site East fails").stops_cluster,
        "{report}"
    );
    assert!(!failure(&report, "node hv1 fails").does_harm(), "{report}");
}

#[test]
fn the_test_plan_passes_and_keeps_a_volume_without_a_copy_at_its_site() {
    let plan = TestPlan {
        drains: true,
        ..TestPlan::default()
    };
    let model = Model::of(&read(&with_scratch(stretch()).file.to_string()), None);
    let text = model.test_plan(&plan).unwrap().text;
    assert_eq!(run(&text).verdict, verdict_of(false), "{text}");
}

/// Audits the cluster with pasted shared volumes in place of the collector's.
fn audit_pasted(volumes: &str) -> Report {
    let mut cluster = stretch();
    for row in cluster.file["ClusterSharedVolume"].as_array_mut().unwrap() {
        row.as_object_mut().unwrap().remove("Path");
    }
    let files = [
        ("cluster.json", cluster.file.to_string()),
        ("volumes.txt", volumes.to_owned()),
    ];
    let inputs = files.map(|(name, text)| import::Input {
        name: name.into(),
        bytes: text.into(),
    });
    super::audit_with(import::read(&inputs).unwrap(), &Options::default()).report
}

#[test]
fn missing_paths_of_volumes_are_asked_for_and_read_as_pasted() {
    let command = "Get-ClusterSharedVolume | Format-List \
                   Name,State,OwnerNode,@{n='Path';e={$_.SharedVolumeInfo.FriendlyVolumeName}}";
    let report =
        audit_pasted("Name      State  Node\n----      -----  ----\nLog East  Online hv1\n");
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report}");
    assert!(report.summary().contains(command), "{report}");

    let volumes = stretch().file["ClusterSharedVolume"].clone();
    let prompt = format!("PS C:\\> {command}\n\n");
    for (prompt, column) in [(&*prompt, "Path"), ("", "Path"), ("", "FriendlyVolumeName")] {
        let mut list = prompt.to_owned();
        let mut table = format!("{prompt}Name      State  OwnerNode {column}\n");
        table += &format!("----      -----  --------- {}\n", "-".repeat(column.len()));
        for row in volumes.as_array().unwrap() {
            let [name, node, path] =
                ["Name", "OwnerNode", "Path"].map(|it| row[it].as_str().unwrap());
            table += &format!("{name:9} Online {node:9} {path}\n");
            for (key, value) in [
                ("Name", name),
                ("State", "Online"),
                ("OwnerNode", node),
                (column, path),
            ] {
                list += &format!("{key:18} : {value}\n");
            }
            list += "\n";
        }
        for text in [table, list] {
            let report = audit_pasted(&text);
            assert_eq!(report.verdict, Verdict::Passed, "{text}{report}");
        }
    }
}
