//! Tests that need no cluster; `conformance/suites/subjects/*.sh` cover the rest.

mod faults;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::Generation::V2022;
use conformance::{Case, Lab, Observation, Stop, Trial, all_cases};
use lab_file::{ClusterKind, Hooks, May, RealCluster};
use remote_sessions::Requirement;

use crate::dialect::Dialect;
use crate::hazards::weakness;
use crate::journal::Journal;
use crate::look::{Adapter, Held, Look, Setup};
use crate::observer::Observer;
use crate::operation::{Member, NodeAction, Object, Own, Property, RemoteOperation};
use crate::pacemaker::Pacemaker;
use crate::script::Script;
use crate::states::State;
use crate::survey::Survey;
use crate::undo::in_order;

mod detection;
mod evidence;
mod ledger;
mod shapes;
mod stand_in;
mod tuned;

const HOUR: Duration = Duration::from_secs(3600);
const ALL: [May; 6] = [
    May::OwnGroups,
    May::Settings,
    May::StopService,
    May::KillService,
    May::Partition,
    May::Reboot,
];

fn member(number: u8) -> Member {
    Member {
        alias: format!("vm{number}"),
        name: format!("SRV{number}"),
    }
}

fn two_nodes(may: &[May]) -> Survey {
    let adapter = |it| Adapter {
        node: member(it).name,
        address: format!("192.0.2.{it}"),
    };
    let hooks = Hooks {
        power_off: "off {node}".into(),
        power_on: "on {node}".into(),
    };
    let file = RealCluster {
        kind: ClusterKind::Windows,
        name: Some("CLU1".into()),
        transport: lab_file::Transport::Ssh,
        nodes: Vec::new(),
        may: may.to_vec(),
        hooks: Some(hooks),
        program: None,
        spare: lab_file::Spare::default(),
        speed: 1,
        boot_timeout: RealCluster::TIMEOUT,
        partition_timeout: RealCluster::TIMEOUT,
    };
    let setup = Setup {
        networks: vec![vec![adapter(1), adapter(2)]],
        witness: "none".into(),
        dynamic: true,
        ..Setup::default()
    };
    let members = vec![member(1), member(2)];
    let records = BTreeMap::new();
    Survey {
        file,
        members,
        setup,
        look: Look::default(),
        reports: BTreeMap::new(),
        records,
        versions: BTreeMap::new(),
        generation: V2022,
        poll: Duration::ZERO,
    }
}

fn two_owners() -> Case {
    all_cases()
        .into_iter()
        .find(|it| it.id == "quorum/never-two-owners")
        .unwrap()
}

fn why_not(survey: &Survey, case: &Case) -> String {
    survey.rehearse(case, V2022, HOUR).unwrap_err().to_string()
}

#[test]
fn without_may_no_case_sends_anything_but_reads() {
    let survey = two_nodes(&[]);
    let cases = all_cases().into_iter().filter(|it| {
        ["restart/", "versions/", "drain/"]
            .iter()
            .any(|of| it.id.starts_with(of))
    });
    for command in cases
        .flat_map(|it| survey.rehearse(&it, V2022, HOUR))
        .flat_map(|it| it.commands)
    {
        assert!(command.starts_with("a member: Read-Property"), "{command}");
    }
    assert_eq!(
        why_not(&survey, &two_owners()),
        "it needs `own-groups` in `may`"
    );
}

#[test]
fn a_case_is_not_begun_when_a_later_step_is_not_allowed() {
    let why = |may| why_not(&two_nodes(&[May::OwnGroups, may]), &two_owners());
    assert_eq!(why(May::Settings), "it needs `partition` in `may`");
}

#[test]
fn no_leave_allows_what_cannot_be_taken_back() {
    let mut script = Script::new(Arc::new(two_nodes(&ALL)));
    script.adopt(&Lab::of(2).text(V2022)).unwrap();
    for step in [
        "{ do: evict, node: n2 }",
        "{ do: start, node: n1, force-quorum: true }",
        "{ do: set, property: FixQuorum, value: 1 }",
        "{ do: quorum, witness: none }",
        "{ do: update-functional-level }",
    ] {
        let why = script.action(step, &Observation::default()).unwrap_err();
        assert!(why.to_string().contains("never done"), "{step}: {why}");
    }
}

#[test]
fn a_case_that_would_pass_by_being_blind_does_not_apply() {
    let blind: [fn(&mut Trial<'_>) -> bool; 2] = [
        |trial| {
            trial
                .events(0, |it| matches!(it, base::Notice::PeerLost { .. }))
                .is_empty()
        },
        |trial| trial.seen().tag("n1") == trial.seen().tag("n1"),
    ];
    for holds in blind {
        let run = move |trial: &mut Trial<'_>| -> Result<(), Stop> {
            trial.form(&Lab::at_least(2))?;
            let holds = holds(trial);
            trial.check("it holds", holds)
        };
        let case = Case {
            run: Box::new(run),
            ..two_owners()
        };
        assert!(why_not(&two_nodes(&ALL), &case).contains("inside the cluster service"));
    }
}

#[test]
fn roles_of_others_need_a_word_and_names_like_ours_are_never_taken() {
    let complaints = |may: &[May], name: &str| {
        let mut survey = two_nodes(may);
        survey.look.groups.push(offline(name));
        survey
            .findings(crate::survey::Paused::Refused)
            .iter()
            .filter_map(Requirement::complaint)
            .collect::<String>()
    };
    let beside = [May::OwnGroups, May::DisturbRoles];
    assert!(complaints(&ALL, "SQL").contains("it has SQL; add `disturb-roles`"));
    assert_eq!(complaints(&[], "SQL"), "");
    assert_eq!(complaints(&[May::OwnGroups], "SQL"), "");
    assert_eq!(complaints(&beside, "SQL"), "");
    assert!(complaints(&beside, "LA-app").contains("it has LA-app"));
}

fn offline(name: &str) -> Held {
    Held {
        name: name.into(),
        by: String::new(),
        state: State::Offline,
    }
}

#[test]
fn a_failed_witness_is_named_where_faults_are_allowed() {
    let complaints = |may: &[May], state: State| {
        let mut survey = two_nodes(may);
        survey.look.witness = Some(Held {
            name: "Witness".into(),
            by: "SRV1".into(),
            state,
        });
        survey
            .for_faults()
            .filter_map(|it| it.complaint())
            .collect::<String>()
    };
    assert!(complaints(&[May::StopService], State::Failed).contains("Witness is Failed"));
    assert_eq!(complaints(&ALL, State::Online), "");
    assert_eq!(complaints(&[May::OwnGroups], State::Failed), "");
}

#[test]
fn what_has_not_recovered_after_a_rollback_is_named() {
    let online = |name: &str| Held {
        name: name.into(),
        by: "SRV1".into(),
        state: State::Online,
    };
    let mut before = two_nodes(&ALL);
    before.look.witness = Some(online("Witness"));
    before.look.groups = vec![online("payroll"), offline("spare")];
    before.setup.storage = vec!["Volume1".into()];
    let after = |change: fn(&mut Survey)| {
        let mut after = before.clone();
        change(&mut after);
        after.damage(&before).unwrap_or_default()
    };
    assert_eq!(after(|it| it.look.groups[0].by = "SRV2".into()), "");
    assert!(after(|it| it.look.groups[0].state = State::Failed).contains("payroll"));
    assert!(after(|it| it.setup.storage.clear()).contains("Volume1"));
    assert!(after(|it| it.look.witness = Some(offline("Witness"))).contains("witness"));
    assert!(after(|it| it.setup.broken_interfaces.push("NIC2".into())).contains("NIC2"));
}

#[test]
fn only_the_first_fault_of_a_case_needs_all_nodes() {
    let mut observer = Observer::new(Arc::new(two_nodes(&ALL)));
    observer.take(&BTreeMap::new(), None);
    assert_eq!(
        weakness(&observer.seen, true).unwrap(),
        "n1 is not a member"
    );
    assert_eq!(weakness(&observer.seen, false), None);
}

#[test]
fn a_ledger_cut_off_anywhere_owes_what_was_begun_and_power_comes_first() {
    let folder = tempfile::tempdir().unwrap();
    let mut journal = Journal::at(folder.path()).unwrap();
    assert!(Journal::at(folder.path()).is_err(), "one run at a time");
    let property = Property {
        of: Object::Cluster,
        name: "SameSubnetDelay".into(),
    };
    let restore = |value: &str| RemoteOperation::Restore(property.clone(), value.into());
    let on = RemoteOperation::Node(member(1), NodeAction::PowerOn);
    let discard = RemoteOperation::Discard(Own::group("app"));
    let written = [restore("1000"), on.clone(), restore("250"), discard.clone()];
    written
        .chunks(1)
        .for_each(|it| journal.enter(it, || ()).unwrap());
    assert_eq!(
        in_order(journal.owed().unwrap()),
        [on, discard, restore("1000")]
    );
    let text = std::fs::read_to_string(&journal.path).unwrap();
    for end in 0..text.len() {
        std::fs::write(&journal.path, &text[..end]).unwrap();
        let begun = text[..end].matches('\n').count();
        assert!(journal.owed().unwrap().starts_with(&written[..begun]));
    }
}

#[test]
fn a_program_is_seen_where_it_runs_though_the_cluster_knows_one_owner_or_none() {
    let program = "<program of='la-app.prog'/>";
    let status = format!(
        "<host name='SRV1'/><pacemaker-result><summary><current_dc with_quorum='true'/></summary>
        <nodes><node name='SRV1' id='1' online='true' type='member'/></nodes><resources>
        <group id='la-app'><resource id='la-app.prog' role='Started'><node name='SRV1'/></resource>
        </group></resources></pacemaker-result>{program}"
    );
    let looks = |one, two| {
        [("vm1", one), ("vm2", two)]
            .map(|(n, it)| (n.into(), Pacemaker.look(it).map_err(crate::Error::Hindered)))
    };
    let mut observer = Observer::new(Arc::new(two_nodes(&ALL)));
    observer.take(&looks(status.as_str(), "").into(), Some("vm1"));
    assert!(observer.seen.online("app") && observer.seen.up("n1") && !observer.seen.up("n2"));
    observer.take(&looks(status.as_str(), program).into(), Some("vm1"));
    assert_eq!(observer.seen.running("app/prog"), 2);
    observer.take(&looks(program, program).into(), None);
    assert_eq!(
        (
            observer.seen.owner("app"),
            observer.seen.running("app/prog")
        ),
        (None, 2)
    );
}

#[test]
fn ledger_of_format_1_opens_whole() {
    let text = include_str!("../../../fixtures/released/cluster-ledger-1.ndjson");
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("ledger.ndjson"), text).unwrap();
    let owed = Journal::at(folder.path()).unwrap().owed().unwrap();
    assert_eq!(
        serde_json::to_string(&owed).unwrap(),
        text.trim().replace("]\n[", ",")
    );
}
