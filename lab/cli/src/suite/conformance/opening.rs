//! Opens the clusters of a conformance run, and checks the health of real ones.

use std::sync::Arc;
use std::time::{Duration, Instant};

use base::Generation;
use conformance::{Factory, HealthCheck, Simulator};
use lab_file::{ClusterKind, RealCluster};
use real_cluster::{Remote, Survey};

use super::{Chosen, Suite, linux, subject};
use crate::analysis::contact::{Collecting, Contact};
use crate::arguments::backend::Backend;
use crate::arguments::cluster_name::ClusterName;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The time limit for the cases of the profile `safe`: its 15 minutes, less the time for the last
/// rollback.
const SAFE_TIME_LIMIT: Duration = Duration::from_secs(870);

/// A cluster that is ready for cases.
pub(super) struct Opened {
    pub(super) factory: Arc<dyn Factory>,
    /// The destinations and permissions of a subject file, as part of the run's identity.
    pub(super) access: Option<String>,
    pub(super) health: Option<HealthCheck>,
    /// How many times as fast as real time its clock runs; `None` in virtual time.
    pub(super) speed: Option<u32>,
    real: Option<RealCluster>,
}

impl Opened {
    fn emulated(factory: Arc<dyn Factory>, speed: Option<u32>) -> Self {
        Self {
            factory,
            access: None,
            health: None,
            speed,
            real: None,
        }
    }

    /// Returns the name by which reports know it.
    pub(super) fn name(&self) -> String {
        let cluster = self.factory.cluster();
        cluster.map_or_else(|| self.factory.name().to_owned(), |it| it.name)
    }

    /// Returns the release whose cases it gets, of the one `asked` for and that of a real cluster
    /// `beside` it. Pacemaker has no release, so it gets the same cases whatever is asked for.
    pub(super) fn release(
        &self,
        asked: Option<Generation>,
        beside: Option<Generation>,
    ) -> Option<Generation> {
        let has_releases = self.factory.cluster().is_none_or(|it| it.is_windows);
        let asked = asked.filter(|_| has_releases);
        asked.or(self.factory.shared()).or(beside)
    }

    /// Gathers what the nodes of a Windows cluster have logged since the run began.
    pub(super) fn gather_logs(&self, contact: &mut Contact, began: Instant) {
        if let Some(cluster) = self
            .real
            .as_ref()
            .filter(|it| it.kind == ClusterKind::Windows)
        {
            let mut reader = contact.connect(cluster);
            contact.gather_logs(
                &mut reader,
                cluster,
                began.elapsed() + Duration::from_secs(60),
            );
        }
    }
}

impl Suite {
    /// Returns the clusters to test, or the exit code if a file is invalid or the user declines.
    pub(super) fn clusters(
        &self,
        has_consent: bool,
        contact: &mut Contact,
    ) -> anyhow::Result<Result<Vec<Opened>, Exit>> {
        let open = |chosen| match chosen {
            Chosen::Labs(backend) => {
                let factory = match backend {
                    Backend::Sim => Arc::new(Simulator),
                    _ => linux::labs(backend, self.timeout(false), self.speed)?,
                };
                Ok(Ok(Opened::emulated(factory, self.speed_of(backend))))
            }
            Chosen::Real(name) => self.open(&name, has_consent, contact),
        };
        self.chosen().into_iter().map(open).collect()
    }

    /// Connects to a real cluster, and prints its health and a forecast of the run.
    fn open(
        &self,
        name: &ClusterName,
        has_consent: bool,
        contact: &mut Contact,
    ) -> anyhow::Result<Result<Opened, Exit>> {
        contact.begin()?;
        let Some(cluster) = name.find()? else {
            return Ok(Err(Exit::Usage));
        };
        let mut selection = self.choice.selection();
        let timeout = self.timeout(true);
        if cluster.kind == ClusterKind::Pacemaker {
            selection.generation = None;
        }
        let access = matches!(name, ClusterName::File(_))
            .then(|| format!("{:?}", (&cluster.nodes, &cluster.may)));
        let cluster = self.choice.restrict(cluster);
        let mut checked = None;
        let mut health = |survey: &Survey| {
            checked
                .get_or_insert_with(|| {
                    contact.health(Collecting::start(&cluster), Some(survey), subject::TIMEOUT)
                })
                .clone()
        };
        if !has_consent
            && access.is_none()
            && let Some(exit) = subject::confirm(&cluster, selection.clone(), timeout, &mut health)?
        {
            return Ok(Err(exit));
        }
        let mut remote = Remote::open(&cluster, timeout, output::error)?;
        let health = health(remote.survey());
        output::error_text(&health.to_string());
        if self.choice.is_safe() {
            remote = remote.with_time_limit(SAFE_TIME_LIMIT);
        }
        selection.generation = selection.generation.or(remote.shared());
        output::error("rehearsing the cases in the simulator");
        output::error(&remote.forecast(&selection).to_string());
        Ok(Ok(Opened {
            factory: Arc::new(remote),
            access,
            health: Some(health),
            speed: Some(cluster.speed),
            real: Some(cluster),
        }))
    }
}
