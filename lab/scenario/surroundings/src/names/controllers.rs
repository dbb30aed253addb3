//! The machines that the directory runs on, and who reaches it from where.
//!
//! Controllers know the same at once: a domain of one controller on several machines.

use std::collections::BTreeMap;

use plan::Plan;

use crate::net::{Networks, Station};

/// The machines of a directory.
#[derive(Clone, Debug, Default)]
pub(super) struct Controllers {
    /// None where the directory is everywhere.
    all: Vec<Station>,
    /// Those that are NetBIOS name servers as well.
    wins: Vec<Station>,
    /// Machines that ask only some of them.
    asked: BTreeMap<Station, Vec<Station>>,
}

/// What of the directory packets of a machine get to and back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// A domain controller, with its name server.
    pub directory: bool,
    /// A NetBIOS name server.
    pub wins: bool,
}

impl Reach {
    /// Everything, or nothing.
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

    /// What a machine reaches.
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
