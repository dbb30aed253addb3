//! The domain controllers on which the lab's directory services (Active Directory, DNS and WINS)
//! run, and which machines can reach them.
//!
//! Replication is instant: all domain controllers share one state.

use std::collections::BTreeMap;

use base::ResourceId;
use lab_plan::Plan;

use super::{Clocks, Names};
use crate::net::{Networks, Station};

/// The machines that run the directory services.
#[derive(Clone, Debug, Default)]
pub(super) struct Controllers {
    /// The domain controllers; if empty, the directory is reachable from everywhere.
    all: Vec<Station>,
    /// The controllers that are NetBIOS name servers as well.
    wins: Vec<Station>,
    /// For each machine that is configured with its own name servers, the controllers that it uses.
    /// Other machines use all controllers.
    asked: BTreeMap<Station, Vec<Station>>,
}

/// The directory services that a machine can exchange packets with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// A domain controller, with its name server.
    pub directory: bool,
    /// A NetBIOS name server.
    pub wins: bool,
}

impl Reach {
    /// Creates a value with all services reachable, or none.
    #[must_use]
    pub fn all(reaches: bool) -> Self {
        Self {
            directory: reaches,
            wins: reaches,
        }
    }
}

impl Controllers {
    pub(super) fn of(plan: &Plan) -> Self {
        let members = plan.members.len();
        let station = |place: &usize| u8::try_from(members + place).ok().map(Station);
        let stations = |places: &[usize]| places.iter().filter_map(station).collect::<Vec<_>>();
        let all = stations(&plan.controllers);
        let machines = (0..).map(Station).zip(plan.machines());
        let asked = machines.filter(|(_, machine)| !machine.name_servers.is_empty());
        Self {
            wins: match plan.wins.as_slice() {
                [] => all.clone(),
                wins => stations(wins),
            },
            asked: asked
                .map(|(at, it)| (at, stations(&it.name_servers)))
                .collect(),
            all,
        }
    }

    pub(super) fn is_any_running(&self, networks: &Networks) -> bool {
        self.all.is_empty() || self.all.iter().any(|it| networks.is_running(*it))
    }

    /// Returns the directory services that a machine reaches.
    pub(super) fn reached(&self, from: Station, networks: &Networks) -> Reach {
        if self.all.is_empty() {
            return Reach::all(true);
        }
        let answers = |it: &Station| networks.exchange(from, *it);
        let asked = self.asked.get(&from).unwrap_or(&self.all);
        Reach {
            directory: asked.iter().any(answers),
            wins: self.wins.iter().any(answers),
        }
    }
}

impl Names {
    /// Returns whether a domain controller runs, or the directory needs none.
    #[must_use]
    pub fn is_running(&self, networks: &Networks) -> bool {
        self.controllers.is_any_running(networks)
    }

    /// Returns whether the lab has a domain, and none of its controllers answers this machine.
    #[must_use]
    pub fn lacks_controller(&self, from: Station, networks: &Networks) -> bool {
        self.accounts.is_some() && (self.is_silent() || !self.reached(from, networks).directory)
    }

    /// Returns the Network Name resource of the cluster's own name if a controller refuses the
    /// logon of the cluster's computer object. Returns `None` if the logon succeeds, and also if no
    /// controller answers, because cached tickets may still work.
    pub(crate) fn name_without_logon(
        &mut self,
        from: Station,
        networks: &Networks,
        clocks: Clocks,
    ) -> Option<ResourceId> {
        let answers = !self.lacks_controller(from, networks);
        let signer = self.accounts.as_ref().filter(|_| answers)?.signer();
        let signer = signer.filter(|it| it.password.is_some())?;
        let ticket = signer.log_on(self.services.as_mut(), clocks.directory);
        let mut labels = self.labels.iter();
        let (own, _) = labels.find(|(_, name)| name.eq_ignore_ascii_case(&signer.name))?;
        ticket.is_none().then_some(*own)
    }

    /// Returns the directory services that a machine can exchange packets with.
    #[must_use]
    pub fn reached(&self, from: Station, networks: &Networks) -> Reach {
        self.controllers.reached(from, networks)
    }
}
