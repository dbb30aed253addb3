use super::*;
use crate::Backend;
use crate::kept::{Record, Settings};

const LAB: &str = "lab: 6
name: shop
networks: { lan: { subnet: 10.0.0.0/24 } }
defaults: { networks: [lan] }
nodes:
  n1: {}
  n2: {}
  app: { kind: client, image: app, cmd: serve, env: { MODE: fast } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  address: 10.0.0.100
  roles:
    db:
      ports: ['5432']
      resources:
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        server: { type: generic-application, command: db --old, depends: disk }
scenario:
  - run: 10s
";

fn described(text: &str) -> Description {
    let checked = lab_file::check("lab.yaml", text.as_bytes());
    let shown = lab_file::render::render(&checked, false);
    let lab = checked.lab.unwrap_or_else(|| panic!("{shown}"));
    let record = Record::new(Settings {
        backend: Backend::Docker,
        seed: 1,
        speed: 1,
        has_nics: true,
        file_directory: None,
    });
    let plan = record.plan(&lab).unwrap();
    Description { lab, record, plan }
}

fn after(old: &str, new: &str) -> Changes {
    assert!(LAB.contains(old), "{old}");
    Changes::between(&described(LAB), &described(&LAB.replace(old, new)))
}

#[test]
fn comments_layout_and_spelled_out_defaults_are_no_changes() {
    for (old, new) in [
        ("name: shop", "# why\n\nname:   shop\nabout: A shop"),
        ("\n", "\r\n"),
        ("  n1: {}\n  n2: {}", "  n[1-2]: { networks: [lan] }"),
        ("image: app, cmd: serve", "cmd: serve, image: app"),
        ("  - run: 10s", "  # why\n  - run: 10s # so long"),
    ] {
        let changes = after(old, new);
        assert!(
            changes.applied.is_empty() && changes.fixed.is_empty(),
            "{new}: {changes:?}"
        );
    }
}

#[test]
fn software_ports_and_steps_are_applied_and_only_some_need_a_new_container() {
    for (old, new, applied, recreated) in [
        ("cmd: serve", "cmd: serve -v", "cmd of app", 0),
        ("fast", "safe", "env of app", 0),
        (
            "image: app",
            "image: app, binds: ['/etc:/host']",
            "binds of app",
            1,
        ),
        ("'5432'", "'15432:5432'", "the ports of roles", 0),
        ("/srv/data", "/var/db", "the mounts of disks", 4),
        ("10s", "20s", "the scenario", 0),
    ] {
        let changes = after(old, new);
        assert_eq!(
            (changes.applied, changes.fixed),
            (vec![applied.to_owned()], Vec::new())
        );
        assert_eq!(
            (changes.recreated.len(), changes.settings.len()),
            (recreated, 0),
            "{new}"
        );
    }
}

#[test]
fn the_command_and_policy_of_a_resource_are_set_in_the_cluster_database() {
    let changes = after("db --old", "db --new, policy: { pending: 1m }");
    let server = || Of::Resource("db".to_owned(), "server".to_owned());
    let command = Some(Value::Text("db --new".to_owned()));
    let expected = [
        Setting::Common(server(), "PendingTimeout".to_owned(), Value::Dword(60_000)),
        Setting::Private(server(), "CommandLine".to_owned(), command),
    ];
    assert_eq!(changes.settings, expected);
    assert!(changes.fixed.is_empty(), "{changes:?}");
    let mut named = after("db --old", "db --new, env: { A: b }, user: db").applied;
    named.retain(|it| it.ends_with("db/server"));
    let keys = ["command", "env", "user"].map(|it| format!("{it} of db/server"));
    assert_eq!(named, keys);
}

#[test]
fn what_has_data_or_an_identity_is_named_and_not_applied() {
    for (old, new, fixed) in [
        ("  n2: {}", "  n2: {}\n  n3: {}", "node n3 is new"),
        (
            "  n1: {}\n  n2: {}",
            "  n2: {}\n  n1: {}",
            "the order of the nodes",
        ),
        ("64MiB", "128MiB", "the size of disk san/data"),
        (", mount: /srv/data", "", "the file system of disk san/data"),
        (
            "  n2: {}",
            "  n2: { own-disk: /srv/own }",
            "`own-disk` of n2",
        ),
        ("    db:", "    shop:", "role shop is new"),
        ("10.0.0.100", "10.0.0.101", "address of "),
    ] {
        let changes = after(old, new);
        assert!(
            changes.fixed.iter().any(|it| it.starts_with(fixed)),
            "{new}: {changes:?}"
        );
    }
}
