//! Numbers the stations of a lab. A station is anything with a network adapter. Members come first,
//! then other machines, then arrays, then the servers of those witness endpoints that the lab file
//! gives by an address instead of a machine.

use base::NetworkId;

use crate::{Machine, Plan, PlanError};

/// The most stations: a set of them is a 128-bit mask.
pub(crate) const STATIONS_MAX: usize = 128;
/// The stations, as messages call them.
pub(crate) const STATIONS: &str = "machines, arrays and endpoints";

impl Plan {
    /// Returns the machines in station order: members and spare servers, then the others.
    pub fn machines(&self) -> impl Iterator<Item = &Machine> {
        let members = self.members.iter().map(|it| &it.machine);
        members.chain(&self.others)
    }

    /// Returns the name of the machine at a station; `None` for an array or an endpoint's own
    /// server.
    #[must_use]
    pub fn machine_name(&self, station: usize) -> Option<&str> {
        self.machines().nth(station).map(|it| it.name.as_str())
    }

    /// Returns the station of the array with this index.
    #[must_use]
    pub fn array_station(&self, place: usize) -> usize {
        self.members.len() + self.others.len() + place
    }

    /// Returns every adapter on the lab's networks, as station and network.
    pub fn adapters(&self) -> impl Iterator<Item = (usize, NetworkId)> {
        let machines = self.machines().enumerate();
        let machines = machines.flat_map(|(at, it)| it.adapters.iter().map(move |on| (at, on.0)));
        let arrays = (self.array_station(0)..).zip(self.arrays.iter().map(|it| &it.portals));
        let servers = self.witness_shares.iter();
        let servers = arrays.chain(servers.map(|it| (it.station, &it.own_networks)));
        machines.chain(servers.flat_map(|(at, all)| all.iter().map(move |on| (at, *on))))
    }

    pub(crate) fn check_stations(&self) -> Result<(), PlanError> {
        let count = self.adapters().map(|(station, _)| station + 1).max();
        PlanError::check_count(STATIONS, count.unwrap_or(0), STATIONS_MAX)
    }
}
