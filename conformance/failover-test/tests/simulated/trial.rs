//! One failover test on a simulated cluster, from the import of its plan to its rollback.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
use failover_test::{Record, Test};
use import::{Input, Model, TestPlan};
use lab_file::{Hooks, May, RealCluster, Transport};
use lab_report::report::Verdict;
use real_cluster::scenario::Connection;
use real_cluster::{Leftovers, Rollback, Services};

use crate::clients::Clients;
use crate::cluster::{Killed, Simulated};
use crate::seconds;
use crate::surprise::{Scheduled, Surprise};
use crate::truth::{Truth, services, states};

/// A formed cluster, and the test that is to run on it.
pub(crate) struct Trial {
    pub(crate) cluster: Arc<Simulated>,
    pub(crate) model: Model,
    /// The rounds of the generated plan.
    pub(crate) plan: TestPlan,
    /// The steps that replace those of the generated plan.
    pub(crate) steps: Vec<&'static str>,
    pub(crate) surprises: Vec<Scheduled>,
    /// A node on which no client gets an answer.
    pub(crate) closed_on: Option<&'static str>,
    pub(crate) max_outage: Option<Duration>,
}

/// What has come of a trial.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// The roles of the preview, each with its predicted outages.
    pub(crate) announced: BTreeMap<String, Vec<f64>>,
    pub(crate) max_outage: Duration,
    /// The record, or the refusal to begin; `None` if the test was killed.
    pub(crate) record: Option<Result<Record, String>>,
    /// The preview and the result of `gc` after a kill.
    pub(crate) gc: Option<(Rollback, Result<Rollback, String>)>,
    pub(crate) truth: Truth,
    /// When the test began, when its rollback did or it was killed, and when all had ended.
    pub(crate) began_at: Timestamp,
    pub(crate) plan_ended_at: Timestamp,
    pub(crate) ended_at: Timestamp,
    /// The true state of each node and service before the test, and a while after it.
    pub(crate) before: BTreeMap<String, String>,
    pub(crate) after: BTreeMap<String, String>,
    pub(crate) has_firewall_rules: bool,
    pub(crate) has_ledger: bool,
}

impl Trial {
    /// Forms a cluster, and imports it.
    pub(crate) fn on(design: &str, seed: u64) -> Self {
        Self::of(Simulated::form(design, seed))
    }

    /// Imports a cluster as it is now.
    pub(crate) fn of(cluster: Arc<Simulated>) -> Self {
        let snapshot = {
            let session = &mut cluster.0.lock().session;
            let inquiry = session.inquire().unwrap();
            session.run_until(seconds(10), |it| it.learned(&inquiry, true).is_some());
            session.learned(&inquiry, true).unwrap()
        };
        let input = Input {
            name: "snapshot.json".to_owned(),
            bytes: serde_json::to_vec(&snapshot).unwrap(),
        };
        Self {
            cluster,
            model: Model::of(&import::read(&[input]).unwrap(), None),
            plan: TestPlan::default(),
            steps: Vec::new(),
            surprises: Vec::new(),
            closed_on: None,
            max_outage: None,
        }
    }

    pub(crate) fn nodes(&self) -> Vec<String> {
        self.model
            .snapshot
            .nodes
            .iter()
            .map(|it| it.name.clone())
            .collect()
    }

    pub(crate) fn roles(&self) -> Vec<String> {
        services(self.cluster.0.lock().world())
            .into_keys()
            .collect()
    }

    pub(crate) fn subject_file(&self) -> RealCluster {
        let nodes = self
            .nodes()
            .into_iter()
            .map(|it| (it.clone(), it))
            .collect();
        RealCluster {
            transport: Transport::Ssh,
            may: vec![
                May::DisturbRoles,
                May::StopService,
                May::KillService,
                May::Partition,
                May::Reboot,
            ],
            hooks: Some(Hooks {
                power_off: "off {node}".to_owned(),
                power_on: "on {node}".to_owned(),
            }),
            ..RealCluster::by_remoting(Some("CLU1".to_owned()), nodes)
        }
    }

    fn lab(&self) -> lab_file::model::Lab {
        let mut text = self.model.test_plan(&self.plan).unwrap().text;
        if !self.steps.is_empty() {
            text.truncate(text.find("\nscenario:").unwrap());
            text += &format!("\nscenario:\n  - {}\n", self.steps.join("\n  - "));
        }
        let checked = lab_file::check("plan", text.as_bytes());
        checked.lab.clone().unwrap_or_else(|| panic!("{checked:?}"))
    }

    /// Runs `gc` after the delay of the kill, first as a dry run.
    pub(crate) fn collect_garbage(&self, folder: &Path) -> (Rollback, Result<Rollback, String>) {
        let delay = |it: &(_, Surprise)| match it.1 {
            Surprise::Kill(time) => Some(time),
            _ => None,
        };
        let delay = self.cluster.0.lock().truth.surprises.iter().find_map(delay);
        self.cluster.0.lock().idle(delay.unwrap());
        let mut leftovers =
            Leftovers::within(&self.subject_file(), self.cluster.clone(), folder).unwrap();
        (leftovers.preview().unwrap(), leftovers.take_back())
    }

    /// Connects and rehearses as the operator whose ledger is in `folder`.
    pub(crate) fn prepare(&self, folder: &Path) -> Result<Test, String> {
        let connection = Connection::within(&self.subject_file(), self.cluster.clone(), folder)?;
        Test::prepare(&self.lab(), Some(&self.model), connection)
    }

    /// Plays a prepared test; `None` if it is killed.
    pub(crate) fn play(&self, test: Test) -> Option<Result<Record, String>> {
        let (zero, is_interrupted) = {
            let mut state = self.cluster.0.lock();
            state.schedule(&self.surprises);
            state.closed_on = self.closed_on;
            (state.now(), Arc::clone(&state.is_interrupted))
        };
        let mut clients = Clients {
            cluster: self.cluster.clone(),
            zero,
        };
        let run = AssertUnwindSafe(|| test.run_with(&mut clients, &is_interrupted, &mut |_| {}));
        catch_unwind(run)
            .map_err(|panic| {
                panic
                    .downcast::<Killed>()
                    .unwrap_or_else(|it| resume_unwind(it))
            })
            .ok()
    }

    /// Runs the test, and `gc` if that is killed.
    pub(crate) fn run(self) -> Outcome {
        let folder = tempfile::tempdir().unwrap();
        let cluster = &self.cluster;
        let mut test = self.prepare(folder.path()).unwrap();
        assert!(
            !test.preview.has_failing_action,
            "{:?}",
            test.preview.warnings
        );
        self.max_outage
            .iter()
            .for_each(|it| test.preview.limit_outages(*it).unwrap());
        let announced = test.preview.roles.clone();
        let max_outage = Duration::from_secs_f64(test.preview.max_outage_s);
        let before = states(cluster.0.lock().world());
        let began_at = cluster.0.lock().now();
        let record = self.play(test);
        let plan_ended_at = match &record {
            Some(Ok(it)) => began_at + Duration::from_secs_f64(it.circumstances.rollback_after_s),
            _ => {
                let truth = &cluster.0.lock().truth;
                truth.first_rollback_command().unwrap_or(truth.polled_until)
            }
        };
        let gc = record
            .is_none()
            .then(|| self.collect_garbage(folder.path()));
        let mut state = cluster.0.lock();
        let ended_at = state.now();
        state.schedule(&[]);
        state.idle(seconds(40));
        Outcome {
            announced,
            max_outage,
            record,
            gc,
            truth: state.truth.clone(),
            began_at,
            plan_ended_at,
            ended_at,
            before,
            after: states(state.world()),
            has_firewall_rules: !state.firewalls.is_open(),
            has_ledger: !ledgers(folder.path()).is_empty(),
        }
    }
}

impl Outcome {
    pub(crate) fn verdict(&self) -> Option<Verdict> {
        Some(self.record.as_ref()?.as_ref().ok()?.verdict)
    }

    /// Returns what the last line says.
    pub(crate) fn services(&self) -> Option<&Services> {
        match (&self.record, &self.gc) {
            (Some(Ok(record)), _) => Some(&record.services),
            (_, Some((_, Ok(rollback)))) => rollback.services.as_ref(),
            _ => None,
        }
    }

    /// Returns all that the user is told about the run and its rollback.
    pub(crate) fn text(&self) -> String {
        match (&self.record, &self.gc) {
            (Some(Ok(record)), _) => record.to_string(),
            (Some(Err(why)), _) | (_, Some((_, Err(why)))) => why.clone(),
            (_, Some((_, Ok(rollback)))) => {
                let last_line = rollback.services.iter().map(ToString::to_string);
                let all = [&rollback.left_alone, &rollback.not_restored]
                    .into_iter()
                    .flatten();
                let all = all.chain(&rollback.incomplete).cloned().chain(last_line);
                Vec::from_iter(all).join("\n")
            }
            (None, None) => String::new(),
        }
    }

    /// Describes the trial for the message of a failed assertion.
    pub(crate) fn story(&self) -> String {
        let Truth {
            outages,
            commands,
            surprises,
            silences,
            polled_until,
            ..
        } = &self.truth;
        let commands = Vec::from_iter(commands.iter().map(|it| format!("{it:?}"))).join("\n");
        format!(
            "{}\n{commands}\n{surprises:?}\n{outages:?}\n{silences:?}\n\
             began {:?}, plan ended {:?}, polled until {polled_until:?}, ended {:?}\n{:?}\n{:?}",
            self.text(),
            self.began_at,
            self.plan_ended_at,
            self.ended_at,
            self.before,
            self.after
        )
    }
}

/// Returns the ledgers below a folder.
pub(crate) fn ledgers(root: &Path) -> Vec<std::path::PathBuf> {
    let folders = std::fs::read_dir(root).unwrap();
    let files = folders.map(|it| it.unwrap().path().join("ledger.ndjson"));
    files.filter(|it| it.exists()).collect()
}
