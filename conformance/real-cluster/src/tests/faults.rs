//! Tests the commands that faults send, those that are never sent, and their rollback.

use std::sync::Arc;

use base::Generation::V2022;
use conformance::{Lab, Observation};
use lab_file::{May, RealCluster};

use super::{ALL, member, two_nodes};
use crate::cluster::{Cluster, Looks};
use crate::guard::admit;
use crate::look::Look;
use crate::operation::{
    NodeAction, Object, Own, Property, RecorderFiles, RecorderFlag, RemoteOperation, batches,
};
use crate::script::Script;
use crate::undo::in_order;
use crate::verify::Faults;

fn file(may: &[May]) -> RealCluster {
    let node = |it| (member(it).alias, "unused".to_owned());
    RealCluster {
        nodes: vec![node(1), node(2)],
        ..two_nodes(may).file
    }
}

fn set(name: &str) -> RemoteOperation {
    let of = Object::Cluster;
    let name = name.to_owned();
    RemoteOperation::Set(Property { of, name }, "6".to_owned())
}

#[test]
fn no_permission_allows_a_setting_that_arms_a_bug_check() {
    for name in [
        "ClusSvcHangTimeout",
        "hangrecoveryaction",
        "DeadlockTimeout",
    ] {
        assert!(
            admit(&set(name), &file(&ALL))
                .unwrap_err()
                .contains("bug check")
        );
    }
    assert_eq!(
        admit(&set("DrainOnShutdown"), &file(&[May::Settings])),
        Ok(())
    );
    let mut script = Script::new(Arc::new(two_nodes(&ALL)));
    script.adopt(&Lab::of(2).text(V2022)).unwrap();
    let step = "{ do: set, property: ClusSvcHangTimeout, value: 6 }";
    let why = script.action(step, &Observation::default()).unwrap_err();
    assert!(why.to_string().contains("bug check"), "{why}");
}

#[test]
fn heartbeats_are_changed_only_where_nodes_may_be_lost() {
    let threshold = set("SameSubnetThreshold");
    assert!(admit(&threshold, &file(&[May::Settings])).is_err());
    assert_eq!(
        admit(&threshold, &file(&[May::Settings, May::StopService])),
        Ok(())
    );
}

#[test]
fn nodes_lose_power_at_one_moment_and_stop_in_order() {
    let sizes = |turn| {
        let operations = [1, 2, 1].map(|it| RemoteOperation::Node(member(it), turn));
        batches(&operations, 1)
            .iter()
            .map(Vec::len)
            .collect::<Vec<_>>()
    };
    assert_eq!(sizes(NodeAction::PowerOff), [2, 1]);
    assert_eq!(sizes(NodeAction::Stop), [1, 1, 1]);
}

#[test]
fn a_script_is_released_before_its_group_goes_and_removed_after_it() {
    let group = Own::group("app");
    let files = |it| RemoteOperation::Recorder(member(1), it);
    let hang = RecorderFiles::Flags(Own::resource("app", "script"), vec![RecorderFlag::Hang]);
    let done = [
        RemoteOperation::AddGroup(group.clone()),
        files(RecorderFiles::Install),
        files(hang),
    ];
    let owed = in_order(done.iter().flat_map(|it| it.undone_by(None, &[])).collect());
    assert_eq!(
        owed,
        [
            files(RecorderFiles::Release),
            RemoteOperation::Discard(group),
            files(RecorderFiles::Uninstall)
        ]
    );
}

#[test]
fn a_node_whose_ssh_would_not_come_back_keeps_its_power() {
    let mut survey = two_nodes(&ALL);
    survey.setup.no_logon = Some("vm2: manual".to_owned());
    let mut cluster = Cluster::new(&survey.file);
    let mut before = |turn| {
        Faults::default().before(
            &mut cluster,
            &survey,
            &[RemoteOperation::Node(member(2), turn)],
        )
    };
    assert!(
        before(NodeAction::PowerOff)
            .unwrap_err()
            .to_string()
            .contains("Set-Service sshd")
    );
    assert!(
        before(NodeAction::Reboot)
            .unwrap_err()
            .to_string()
            .contains("Set-Service sshd")
    );
    assert_eq!(
        (before(NodeAction::PowerOn), before(NodeAction::Kill)),
        (Ok(()), Ok(()))
    );
}

#[test]
fn only_a_node_without_power_may_be_silent_and_it_must_be() {
    // Without nodes in the file no session is opened.
    let mut cluster = Cluster::new(&two_nodes(&ALL).file);
    let looks = |look| Looks::from([(member(1).alias, look)]);
    let answers = looks(Ok(Look::default()));
    let silent = looks(Err(crate::Error::TimedOut("silent".to_owned())));
    let mut faults = Faults::default();
    let turn = |it| [RemoteOperation::Node(member(1), it)];
    assert!(faults.watch(&mut cluster, &silent).is_err());
    faults
        .after(&mut cluster, &turn(NodeAction::PowerOff))
        .unwrap();
    assert_eq!(
        (faults.watch(&mut cluster, &silent), faults.caveat()),
        (Ok(()), None)
    );
    assert!(
        faults
            .watch(&mut cluster, &answers)
            .unwrap_err()
            .to_string()
            .contains("had no effect")
    );
    faults
        .after(&mut cluster, &turn(NodeAction::PowerOn))
        .unwrap();
    assert_eq!(faults.watch(&mut cluster, &silent), Ok(()));
    assert_eq!(faults.caveat().unwrap(), "vm1 was still booting");
    cluster.file.boot_timeout = std::time::Duration::ZERO;
    assert!(
        faults
            .watch(&mut cluster, &silent)
            .unwrap_err()
            .to_string()
            .contains("boot-timeout")
    );
}
