//! Available Storage, shared volumes, and resources that change their group.

use admin_api::ResourceState::{Offline, Online};
use base::{Notice, code};

use super::{Cluster, LAB, failure, lab_with};

const TO_STORAGE: &str =
    r#"{"action":"move-resource","resource":"fs/disk","group":"Available Storage"}"#;

fn state_changes(cluster: &Cluster) -> usize {
    let notices = cluster.0.world().log.notices(0);
    let changes = notices.filter(|(_, _, it)| matches!(it, Notice::ResourceState { .. }));
    changes.count()
}

#[test]
fn a_resource_changes_its_group_without_going_offline() {
    let mut cluster = Cluster::of(LAB);
    let before = state_changes(&cluster);
    cluster.step("move, resource: fs/disk, group: app");
    cluster.has_disk("san/data", "app/disk", Online);
    assert_eq!(state_changes(&cluster), before);
    cluster.step("move, group: fs, to: n2");
    cluster.refuses(
        "move, resource: app/disk, group: fs",
        code::NOT_RESOURCE_OWNER,
    );
}

#[test]
fn an_online_resource_stays_online_in_an_offline_group_also_after_a_move() {
    let mut cluster = Cluster::of(LAB);
    cluster.step("offline, group: app");
    cluster.step("move, resource: fs/disk, group: app");
    cluster.step("move, group: app, to: n2");
    cluster.has_disk("san/data", "app/disk", Online);
}

#[test]
fn a_resource_does_not_move_to_a_group_that_has_its_name() {
    let mut cluster = Cluster::of(LAB);
    cluster.step("set, resource: app/prog, property: Name, value: disk");
    cluster.refuses(
        "move, resource: fs/disk, group: app",
        code::OBJECT_ALREADY_EXISTS,
    );
}

#[test]
fn available_storage_is_created_with_its_first_disk_and_keeps_its_id() {
    let mut cluster = Cluster::of(LAB);
    let storage = |it: &mut Cluster| it.snapshot().group("Available Storage").cloned().unwrap();
    let before = storage(&mut cluster);
    cluster.step("add-disk, lun: san/free");
    cluster.has_disk("san/free", "Available Storage/Cluster Disk 2", Online);
    let after = storage(&mut cluster);
    assert_eq!((before.made, after.made), (false, true));
    assert_eq!((before.id, before.owner), (after.id, after.owner));
    cluster.refuses("add-disk, lun: san/free", code::INVALID_REQUEST);
    cluster.refuses("add-disk, lun: san/data", code::INVALID_REQUEST);
    let delete = "delete, group: Available Storage, with-resources: true";
    cluster.refuses(delete, code::CORE_RESOURCE);
    let rename = "set, group: Available Storage, property: Name, value: x";
    cluster.refuses(rename, code::CORE_RESOURCE);
}

#[test]
fn available_storage_can_be_moved_and_be_given_a_running_disk_before_it_exists() {
    let mut cluster = Cluster::of(LAB);
    let before = state_changes(&cluster);
    assert_eq!(cluster.refusal(TO_STORAGE), None);
    cluster.has_disk("san/data", "Available Storage/disk", Online);
    assert_eq!(state_changes(&cluster), before);

    let mut cluster = Cluster::of(LAB);
    let to_n3 = r#"{"action":"move-group","group":"Available Storage","to":"n3"}"#;
    assert_eq!(cluster.refusal(to_n3), None);
    assert_eq!(cluster.refusal(TO_STORAGE), Some(code::NOT_RESOURCE_OWNER));
}

#[test]
fn the_disk_of_a_deleted_role_returns_and_a_new_resource_can_take_it() {
    let mut cluster = Cluster::of(LAB);
    cluster.step("add-disk, lun: san/free");
    cluster.step("set, resource: Available Storage/Cluster Disk 2, property: Name, value: disk");
    cluster.step("move, group: Available Storage, to: n3");
    cluster.step("offline, group: fs");
    cluster.step("delete, group: fs, with-resources: true");
    cluster.has_disk("san/data", "Available Storage/disk (2)", Offline);
    let create =
        |lun| format!("create, resource: app/d, as: {{ type: physical-disk, lun: {lun} }}");
    cluster.refuses(&create("san/free"), code::INVALID_REQUEST);
    cluster.step(&create("san/data"));
    cluster.has_disk("san/data", "app/d", Offline);
}

#[test]
fn a_cluster_of_2003_has_no_available_storage() {
    let mut cluster = Cluster::of(&lab_with("generation: 2003"));
    assert_eq!(cluster.snapshot().group("Available Storage"), None);
    cluster.refuses("add-disk, lun: san/free", code::INVALID_REQUEST);
    cluster.step("offline, group: fs");
    cluster.step("delete, group: fs, with-resources: true");
    assert!(
        cluster
            .snapshot()
            .resources
            .iter()
            .all(|it| it.disk.is_none())
    );
}

#[test]
fn a_converted_disk_is_shared_by_all_nodes_until_it_is_returned() {
    let shared = "
  - { do: add-disk, lun: san/free }
  - expect: { group: Available Storage, is: online, within: 1m }
  - { do: add-volume, resource: Available Storage/Cluster Disk 2 }
  - run: 30s
  - { do: write-volume, node: n2, resource: Cluster Disk 2/Cluster Disk 2, value: hello }
  - { do: read-volume, node: n3, resource: Cluster Disk 2/Cluster Disk 2, value: hello }
";
    assert_eq!(failure(LAB, shared), None);
    let returned = "  - { do: remove-volume, resource: Cluster Disk 2/Cluster Disk 2 }
  - expect: { resource: Available Storage/Cluster Disk 2, is: online, within: 1m }
  - { do: read-volume, node: n3, resource: Available Storage/Cluster Disk 2, value: hello }
";
    let why = failure(LAB, &format!("{shared}{returned}")).unwrap();
    assert!(why.contains("not a cluster shared volume"), "{why}");
}

#[test]
fn a_volume_returns_to_available_storage_on_another_node_as_the_same_resource() {
    let mut cluster = Cluster::of(LAB);
    cluster.step("add-disk, lun: san/free");
    let before = cluster.disk("san/free");
    cluster.step("add-volume, resource: Cluster Disk 2");
    assert!(cluster.disk("san/free").shared_volume);
    cluster.step("move, group: Cluster Disk 2, to: n2");
    cluster.step("move, group: Available Storage, to: n3");
    cluster.step("remove-volume, resource: Cluster Disk 2");
    cluster.has_disk("san/free", "Available Storage/Cluster Disk 2", Online);
    let after = cluster.disk("san/free");
    let snapshot = cluster.snapshot();
    assert_eq!((after.id, after.shared_volume), (before.id, false));
    assert_eq!(snapshot.group("Cluster Disk 2"), None);
    assert_eq!(snapshot.disks[1].holder.as_deref(), Some("n3"));
    assert_eq!(snapshot.disks[1].volume, None);
}

#[test]
fn only_a_disk_of_available_storage_becomes_a_volume_and_only_from_2008_r2_on() {
    let mut cluster = Cluster::of(LAB);
    cluster.refuses("add-volume, resource: fs/disk", code::INVALID_REQUEST);
    cluster.refuses("add-volume, resource: app/prog", code::INVALID_REQUEST);
    cluster.refuses("remove-volume, resource: fs/disk", code::INVALID_REQUEST);
    let mut cluster = Cluster::of(&lab_with("generation: 2008"));
    cluster.step("add-disk, lun: san/free");
    cluster.refuses(
        "add-volume, resource: Cluster Disk 2",
        code::INVALID_REQUEST,
    );
}
