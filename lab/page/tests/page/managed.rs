//! What the page's console asks of a simulated lab.

use admin_api::{GroupState, GuestState, Kind, Response, Snapshot, TicketGrade};
use page::act::Act;
use page::manager::Request;
use page::shipped::{FILES, TICKETS, labs};
use serde_json::{Value as Json, json};

/// A lab with the actions of its administrator so far.
#[derive(Clone)]
pub(crate) struct Managed(Request);

impl Managed {
    pub(crate) fn of(text: &str) -> Self {
        Self(Request {
            lab: text.to_owned(),
            seed: 1,
            ..Request::default()
        })
    }

    pub(crate) fn ticket(number: usize) -> Self {
        Self::of(&labs(&TICKETS)[number - 1].text)
    }

    /// Sends a request, and returns why it has failed, if it has.
    pub(crate) fn send(&mut self, request: Json) -> Option<String> {
        self.0.history.push(Act {
            requests: vec![serde_json::from_value(request).unwrap()],
            ..Act::default()
        });
        Some(self.recording().outcomes.pop()?.error?.reason)
    }

    pub(crate) fn recording(&self) -> page::Recording {
        let request = Request {
            since: Some(0.0),
            ..self.0.clone()
        };
        request.answer(&|| true).unwrap().recording.unwrap()
    }

    pub(crate) fn attempt(&mut self, operation: Json) -> Option<String> {
        self.send(json!({ "do": "cluster", "operation": operation, "wait": 600 }))
    }

    #[track_caller]
    pub(crate) fn operate(&mut self, operation: Json) {
        assert_eq!(self.attempt(operation.clone()), None, "{operation}");
    }

    pub(crate) fn create(&mut self, group: &str, name: &str, kind: &str) {
        self.operate(json!({
            "action": "create-resource", "group": group, "name": name, "resource-type": kind,
        }));
    }

    pub(crate) fn set_private(&mut self, resource: &str, name: &str, value: Json) {
        self.operate(json!({
            "action": "set-private-property", "target": { "kind": "resource", "name": resource },
            "name": name, "value": value, "create": name == "LabMemoryBytes",
        }));
    }

    pub(crate) fn wait(&mut self, seconds: u16) {
        self.0.history.push(Act {
            seconds,
            ..Act::default()
        });
    }

    fn ask(&self, query: admin_api::Request) -> Response {
        let request = Request {
            queries: vec![query],
            ..self.0.clone()
        };
        request.answer(&|| true).unwrap().responses.remove(0)
    }

    pub(crate) fn snapshot(&self) -> Snapshot {
        match self.ask(admin_api::Request::Snapshot) {
            Response::Snapshot { snapshot, .. } => *snapshot.unwrap(),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn grade(&self) -> TicketGrade {
        page::manager::grade(&self.0.lab, self.0.seed, self.0.history.clone()).unwrap()
    }
}

/// Two nodes with room for 4 GiB each, and no roles, endpoints or other machines.
const BARE: &str = "lab: 6
name: bare
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-2]': { networks: [lan], memory: 4GiB } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster: { name: CLU1, address: 10.0.0.100, witness: none }
";

fn set_quorum(kind: &str, endpoint: &str) -> Json {
    json!({ "action": "set-quorum", "witness": { "kind": kind, "endpoint": endpoint } })
}

#[test]
fn any_share_or_cloud_account_becomes_the_witness() {
    let shipped = test_depth::sample(13, labs(&FILES)).filter(|it| {
        it.cluster.generation >= base::Generation::V2016 && it.cluster.members.len() < 8
    });
    for text in shipped.map(|it| it.text).chain([BARE.to_owned()]) {
        let mut lab = Managed::of(&text);
        let declared = lab.snapshot().endpoints.len();
        let share = r"\\nas\quorum$";
        for (kind, name) in [("share", share), ("cloud", "any"), ("share", share)] {
            lab.operate(set_quorum(kind, name));
            let seen = lab.snapshot();
            let in_use = seen.endpoints.iter().filter(|it| it.witness);
            assert_eq!(Vec::from_iter(in_use.map(|it| &it.name)), [name], "{text}");
            let witness = seen.witness().unwrap();
            assert_eq!(witness.state, admin_api::ResourceState::Online, "{text}");
            assert!(witness.private.values().any(|it| it.to_string() == name));
        }
        assert_eq!(lab.snapshot().endpoints.len(), declared + 2);
    }
}

#[test]
fn a_share_fails_with_the_machine_that_its_path_names() {
    let text = BARE.replace(
        "4GiB } }",
        "4GiB }, fs: { kind: client, networks: [lan] } }",
    );
    for (path, is_hosted) in [(r"\\FS.corp.example\w", true), (r"\\other\w", false)] {
        let mut lab = Managed::of(&text);
        lab.operate(set_quorum("share", path));
        let fault = json!({ "do": "fault", "fault": "{ node: fs, do: power-off }" });
        assert_eq!(lab.send(fault), None);
        lab.wait(300);
        let state = lab.snapshot().witness().unwrap().state;
        assert_eq!(
            state != admin_api::ResourceState::Online,
            is_hosted,
            "{path}"
        );
    }
}

#[test]
fn a_witness_inside_the_cluster_or_without_a_name_is_refused() {
    let mut lab = Managed::of(BARE);
    for (kind, name, why) in [
        ("share", r"\\N1\w", "would fail together"),
        ("share", r"\\clu1\w", "would fail together"),
        ("share", r"\\10.0.0.100\w", "would fail together"),
        ("share", r"\\nas\", "write a share as"),
        ("share", "nas", "write a share as"),
        ("cloud", "", "storage account"),
    ] {
        let refusal = lab.attempt(set_quorum(kind, name)).unwrap();
        assert!(refusal.contains(why), "{name}: {refusal}");
    }
    assert_eq!(lab.snapshot().endpoints, []);
}

#[test]
fn a_new_generic_service_runs_on_every_node_but_not_under_another_name() {
    let mut lab = Managed::of(BARE);
    lab.operate(json!({ "action": "create-group", "group": "SVC" }));
    lab.create("SVC", "ip", "IP Address");
    lab.set_private("SVC/ip", "Address", json!("10.0.0.150"));
    lab.create("SVC", "SVC", "Network Name");
    lab.create("SVC", "service", "Generic Service");
    lab.set_private("SVC/service", "ServiceName", json!("Spooler"));
    lab.operate(
        json!({ "action": "set-dependency", "resource": "SVC/service", "provider": "SVC" }),
    );
    let switch = |action| json!({ "action": action, "group": "SVC" });
    lab.operate(switch("online-group"));
    lab.operate(switch("move-group"));
    assert_eq!(
        lab.snapshot().group("SVC").unwrap().state,
        GroupState::Online
    );
    lab.operate(switch("offline-group"));
    lab.set_private("SVC/service", "ServiceName", json!("Spoler"));
    assert!(lab.attempt(switch("online-group")).is_some());
}

#[test]
fn a_new_virtual_machine_has_a_guest_that_migrates_live_and_needs_its_memory() {
    let mut lab = Managed::of(BARE);
    for (role, gibibytes) in [("small", 3_u64), ("large", 5)] {
        lab.operate(json!({ "action": "create-group", "group": role }));
        lab.create(role, "vm", "Virtual Machine");
        lab.set_private(
            &format!("{role}/vm"),
            "LabMemoryBytes",
            json!(gibibytes << 30),
        );
        let failure = lab.attempt(json!({ "action": "online-group", "group": role }));
        assert_eq!(failure.is_some(), gibibytes > 4, "{failure:?}");
    }
    let guest = |lab: &Managed| {
        let mut resources = lab.snapshot().resources.into_iter();
        let machine = resources.find(|it| it.group == "small").unwrap();
        let guest = machine.guest.unwrap();
        assert_eq!(guest.memory, Some(3 << 30));
        (machine.owner, (guest.state, guest.boots))
    };
    let before = guest(&lab);
    lab.operate(
        json!({ "action": "migrate-virtual-machine", "group": "small", "migration": "live" }),
    );
    let after = guest(&lab);
    assert!(after.0 != before.0 && after.1 == (GuestState::Running, 1));
    let discard = admin_api::Request::DiscardSavedState {
        resource: "small/vm".to_owned(),
    };
    assert!(matches!(lab.ask(discard.clone()), Response::Refused { .. }));
    lab.operate(json!({ "action": "offline-group", "group": "small" }));
    assert_eq!(guest(&lab).1, (GuestState::Saved, 1));
    let mut request = lab.0.clone();
    request.queries = vec![discard, admin_api::Request::Snapshot];
    let responses = json!(request.answer(&|| true).unwrap().responses);
    assert!(
        responses[1].to_string().contains(r#""state":"Off""#),
        "{responses}"
    );
}

#[test]
fn a_shared_volume_has_a_path() {
    let mut lab = Managed::of(BARE);
    lab.operate(json!({ "action": "add-disk", "disk": "san/data" }));
    assert_eq!(lab.snapshot().disks[0].path, None);
    lab.operate(json!({ "action": "add-shared-volume", "resource": "Cluster Disk 1" }));
    let path = lab.snapshot().disks.remove(0).path;
    assert_eq!(path.as_deref(), Some(r"C:\ClusterStorage\Volume1"));
}

#[test]
fn validation_names_the_objects_at_fault() {
    let advice = Managed::ticket(1).snapshot().advice;
    for (check, kind, name) in [
        ("one-possible-owner", Kind::Resource, Some("FS1/data")),
        ("node-not-up", Kind::Node, Some("n1")),
        ("role-not-online", Kind::Group, Some("FS1")),
        ("one-network", Kind::Cluster, None),
    ] {
        let found = advice.iter().find(|it| it.check == check).expect(check);
        let name = name.map(str::to_owned);
        assert_eq!(found.targets, [admin_api::ObjectRef { kind, name }]);
        assert!(!found.source.contains("github.com"), "{found:?}");
    }
}

/// Returns the answer to a request as the page gets it.
fn answered(request: Json) -> Json {
    let request: Request = serde_json::from_value(request).unwrap();
    json!(request.answer(&|| true).unwrap())
}

#[test]
fn a_trial_shows_in_its_queries_and_leaves_the_lab_as_it_was() {
    let pause = json!({ "action": "pause-node", "node": "n2" });
    let trial = json!({ "requests": [{ "do": "cluster", "operation": pause, "wait": 60 }] });
    let state_after = |trial: Json| {
        let queries = json!([{ "do": "snapshot" }]);
        let request =
            json!({ "lab": BARE, "seed": 1, "history": [], "trial": trial, "queries": queries });
        answered(request)["responses"][0]["snapshot"]["nodes"][1]["state"].clone()
    };
    assert_eq!(state_after(trial), "Paused");
    assert_eq!(state_after(Json::Null), "Up");
}

#[test]
fn a_history_that_begins_within_a_scenario_leaves_its_rest_out() {
    let lab = format!("{BARE}scenario:\n  - run: 10m\n  - fault: {{ node: n2, do: power-off }}\n");
    let state_from = |seconds: u32| {
        let answer = answered(json!({
            "lab": lab, "seed": 1, "start": { "until": seconds * 1000 },
            "history": [{ "seconds": 900 }], "queries": [{ "do": "snapshot" }], "since": 0,
        }));
        assert_eq!(
            answer["recording"]["outcomes"][1]["at"],
            f64::from(seconds * 1000)
        );
        answer["responses"][0]["snapshot"]["nodes"][1]["state"].clone()
    };
    assert_eq!(state_from(300), "Up");
    assert_ne!(state_from(900), "Up");
}

#[test]
fn the_frames_of_a_ticket_name_no_fault() {
    let frames = |lab: &str| {
        let request = json!({ "lab": lab, "seed": 1, "history": [], "queries": [], "since": -1 });
        let recording = &answered(request)["recording"];
        format!("{}{}", recording["frames"], recording["clients"])
    };
    for ticket in test_depth::sample(4, labs(&TICKETS)) {
        let text = frames(&ticket.text);
        for hidden in [
            r#""fault":"#,
            r#""why":""#,
            &ticket.ticket.unwrap().cause[..30],
        ] {
            assert!(!text.contains(hidden), "{}: {hidden}", ticket.name);
        }
    }
}
