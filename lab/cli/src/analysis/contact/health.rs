//! The health check of `doctor` and `conformance`, which is that of the audit.

use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use conformance::HealthCheck;
use lab_file::{ClusterKind, RealCluster};
use real_cluster::Survey;

use super::Contact;

/// A collector that runs beside other requests to its cluster.
pub(crate) struct Collecting(Receiver<(Contact, anyhow::Result<import::Listed>)>);

impl Collecting {
    /// Starts the collector; `None` for a cluster that cannot run it.
    pub(crate) fn start(cluster: &RealCluster) -> Option<Self> {
        let cluster = Some(cluster)
            .filter(|it| it.kind == ClusterKind::Windows)?
            .clone();
        let (sender, receiver) = sync_channel(1);
        std::thread::spawn(move || {
            let mut own = Contact::default();
            let mut reader = own.connect(&cluster);
            let listed = own
                .list(&mut reader)
                .and_then(|it| import::read(&[it]).map_err(anyhow::Error::msg));
            drop(reader);
            let _given_up = sender.send((own, listed));
        });
        Some(Self(receiver))
    }
}

impl Contact {
    /// Checks the collector's listing, for which it waits up to `timeout`. Without one, it checks
    /// what the survey shows.
    pub(crate) fn health(
        &mut self,
        collecting: Option<Collecting>,
        survey: Option<&Survey>,
        timeout: Duration,
    ) -> HealthCheck {
        let listed = collecting.map(|Collecting(receiver)| {
            let (own, listed) = receiver
                .recv_timeout(timeout)
                .map_err(|_| "the collector has not answered in time".to_owned())?;
            (self.manifest, self.listing) = (own.manifest, own.listing);
            listed.map_err(|why| why.to_string().replace("\n ", ""))
        });
        let (snapshot, incomplete) = match listed.transpose() {
            Ok(listed) => (listed.map(|it| it.snapshot), None),
            Err(why) => (None, Some(why)),
        };
        match (survey, snapshot) {
            (Some(survey), listed) => HealthCheck {
                broken: survey.defects(listed.as_ref()),
                incomplete,
            },
            (None, Some(listed)) => HealthCheck {
                broken: admin_api::defects(&listed),
                incomplete,
            },
            (None, None) => HealthCheck {
                broken: Vec::new(),
                incomplete: incomplete.or(Some("not all nodes answer".to_owned())),
            },
        }
    }
}
