//! Operations of the administration API on a simulated cluster, and what it refuses.

mod disks;
mod fault_domains;
mod nodes;
mod outcomes;
mod witness;

use std::time::Duration;

use admin_api::snapshot::ResourceInfo;
use admin_api::{ResourceState, Snapshot};
use base::RequestId;
use lab_backend::Backend;
use lab_report::report::Verdict;
use sim::{Options, Session};
use top::api::AdminReply;

const MINUTE: Duration = Duration::from_secs(60);

const LAB: &str = "lab: 6
name: operations
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { \"n[1-4]\": { networks: [lan] }, box: { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 1GiB, free: 1GiB, vote: 1GiB } } }
endpoints:
  files: { kind: smb-share, node: box, path: votes }
  other: { kind: smb-share, network: lan, address: 10.1.1.208, path: more }
  sky: { kind: cloud-blob, network: lan, address: 10.1.1.209 }
cluster:
  name: C1
  address: 10.1.1.100
  members: [n1, n2, n3]
  groups:
    fs:
      owners: { preferred: [n1] }
      resources: { disk: { type: physical-disk, lun: san/data } }
    app:
      owners: { preferred: [n1] }
      resources: { prog: { type: generic-application, command: x } }
";

fn read(text: &str) -> lab_file::model::Lab {
    let checked = lab_file::check("x.lab.yaml", text.as_bytes());
    let errors: Vec<&String> = checked.diagnostics.iter().map(|it| &it.message).collect();
    checked.lab.unwrap_or_else(|| panic!("{errors:?}"))
}

/// The lab with one more key of its cluster.
fn lab_with(key: &str) -> String {
    LAB.replace("  groups:", &format!("  {key}\n  groups:"))
}

/// Plays a scenario once the cluster is up; the first step that has not passed, if any.
fn failure(lab: &str, scenario: &str) -> Option<String> {
    let up = "  - expect: { group: all, is: online, within: 2m }\n  - run: 10s";
    let lab = read(&format!("{lab}scenario:\n{up}{scenario}"));
    let report = sim::play(&lab, Options::new(1)).unwrap();
    let step = report.steps.iter().find(|it| it.verdict != Verdict::Passed);
    let detail = step.map(|it| it.detail.clone().unwrap_or_default());
    assert_eq!(
        detail.is_none(),
        report.verdict == Verdict::Passed,
        "{report:#?}"
    );
    detail
}

/// A cluster that has settled; no invariant may be broken by the end of the test.
struct Cluster(Session);

impl Cluster {
    fn of(lab: &str) -> Self {
        let mut cluster = Self(sim::open(read(lab), Options::new(1)).unwrap());
        cluster.settle();
        cluster
    }

    fn settle(&mut self) {
        let until = self.0.world().now() + MINUTE;
        self.0.run_to(until);
        assert_eq!(self.0.world().checkers.violations(), []);
    }

    /// The error number of an operation in JSON; none if it was carried out.
    fn refusal(&mut self, operation: &str) -> Option<u32> {
        let operation = serde_json::from_str(operation).unwrap();
        let underway = self.0.operate(&operation).unwrap();
        self.outcome(underway.requests())
    }

    /// The same of a step of a lab file, given without braces and `do`.
    fn refusal_of_step(&mut self, step: &str) -> Option<u32> {
        let action = self.0.parse_action(&format!("{{ do: {step} }}")).unwrap();
        let underway = self.0.act(&action).unwrap();
        self.outcome(underway.requests())
    }

    #[track_caller]
    fn step(&mut self, step: &str) {
        assert_eq!(self.refusal_of_step(step), None, "{step}");
    }

    /// The step is refused with this number, and the database stays as it is.
    #[track_caller]
    fn refuses(&mut self, step: &str, code: u32) {
        let before = self.database();
        assert_eq!(self.refusal_of_step(step), Some(code), "{step}");
        assert_eq!(self.database(), before, "{step}");
    }

    fn outcome(&mut self, requests: &[RequestId]) -> Option<u32> {
        self.settle();
        let mut replies = requests.iter().map(|it| self.0.answer(*it).unwrap());
        replies.find_map(|reply| match reply {
            AdminReply::Refused { code, .. } => Some(*code),
            _ => None,
        })
    }

    fn database(&self) -> middle::database::Hive {
        let member = lab_backend::observation::authority(self.0.world()).unwrap();
        (*member.hive).clone()
    }

    fn snapshot(&mut self) -> Snapshot {
        let inquiry = self.0.inquire().unwrap();
        assert!(
            self.0
                .run_until(MINUTE, |it| it.learned(&inquiry, true).is_some())
        );
        self.0.learned(&inquiry, true).unwrap()
    }

    fn disk(&mut self, lun: &str) -> ResourceInfo {
        let mut resources = self.snapshot().resources;
        resources.retain(|it| it.disk.as_deref() == Some(lun));
        assert_eq!(resources.len(), 1, "{resources:?}");
        resources.remove(0)
    }

    #[track_caller]
    fn has_disk(&mut self, lun: &str, path: &str, state: ResourceState) {
        let disk = self.disk(lun);
        let found = format!("{}/{}", disk.group, disk.name);
        assert_eq!((found.as_str(), disk.state), (path, state));
    }
}
