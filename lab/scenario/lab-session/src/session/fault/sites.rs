//! The loss of power at a site also hits what stands on its networks without naming a site.

use lab_environment::net::{Rule, Station};
use lab_environment::{Fault, MachineFault};
use lab_file::model::EndpointHost;

use super::Made;
use crate::session::Session;

impl Session {
    /// Returns what switches those machines, arrays and endpoints off, or with `None` on.
    pub(super) fn power_on_networks_of(
        &self,
        sites: &[String],
        fault: Option<MachineFault>,
    ) -> Vec<Made> {
        let switch = match fault {
            Some(MachineFault::PowerOff) => Made::Rules,
            None => Made::Lift,
            Some(_) => return Vec::new(),
        };
        let switch = |station| switch(vec![Rule::Off(Station::at(station))]);
        let (lab, plan) = (&self.lab, &self.world.plan);
        let is_there = |network: &str| {
            let site = lab.network(network).and_then(|it| it.site.as_ref());
            site.is_some_and(|it| sites.contains(it))
        };
        let is_only_there = |station| {
            let mut own = plan.adapters().filter(|it| it.0 == station).peekable();
            own.peek().is_some() && own.all(|it| is_there(&plan.names.of_network(it.1)))
        };
        let mut made = Vec::new();
        for (station, machine) in plan.machines().enumerate() {
            let is_listed = lab.node(&machine.name).is_some_and(|it| !it.is_implied);
            if machine.site.is_none() && is_listed && is_only_there(station) {
                made.push(self.node_fault(Station::at(station), fault));
            }
        }
        for array in (0..plan.arrays.len()).filter(|it| is_only_there(plan.array_station(*it))) {
            made.push(switch(plan.array_station(array)));
            made.extend(fault.map(|_| Made::Fault(Fault::ArrayPower(array))));
        }
        for share in &plan.witness_shares {
            let host = lab.endpoint(&share.endpoint).map(|it| &it.host);
            if matches!(host, Some(EndpointHost::Address { network, via: None, .. })
                if is_there(network))
            {
                made.push(switch(share.station));
            }
        }
        made
    }
}
