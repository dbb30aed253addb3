//! The portal addresses that discovery reports to initiators (RFC 7143 13.8, appendix C).

use std::net::{IpAddr, SocketAddr};

use scsi_target::PortId;

/// The portals of a target: their listen addresses, and any names to report instead.
#[derive(Debug)]
pub(crate) struct Portals {
    /// The listen address of each target port.
    pub listening: Vec<SocketAddr>,
    /// The names to report for the first target ports.
    pub named: Vec<String>,
}

impl Portals {
    /// Returns every portal with its group tag, for an initiator connected to `port` at the local
    /// address `came_to`. A wildcard address is reported as the IP address of `came_to`. An IPv4
    /// wildcard is omitted if `came_to` is IPv6, since no IPv4 address is known.
    pub(crate) fn advertised(&self, port: PortId, came_to: SocketAddr) -> Vec<String> {
        let here = came_to.ip().to_canonical();
        let portals = (0..).map(PortId).zip(&self.listening);
        let told = portals.filter_map(|(at, listening)| {
            let group = at.relative();
            if let Some(name) = self.named.get(usize::from(at.0)) {
                return Some(format!("{name},{group}"));
            }
            let address = match listening.ip().to_canonical() {
                _ if at == port => here,
                IpAddr::V4(all) if all.is_unspecified() && here.is_ipv6() => return None,
                all if all.is_unspecified() => here,
                one => one,
            };
            // Rebuilding the address drops any IPv6 zone, which is meaningful only on this host.
            let address = SocketAddr::new(address, listening.port());
            Some(format!("{address},{group}"))
        });
        told.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn advertised(listening: &[&str], port: u16, came_to: &str) -> Vec<String> {
        let portals = Portals {
            listening: listening.iter().map(|it| it.parse().unwrap()).collect(),
            named: Vec::new(),
        };
        portals.advertised(PortId(port), came_to.parse().unwrap())
    }

    #[test]
    fn a_portal_on_all_addresses_is_told_as_the_one_that_was_come_to() {
        let all = ["0.0.0.0:3260", "0.0.0.0:3261", "192.0.2.9:3262"];
        assert_eq!(
            advertised(&all, 0, "192.0.2.1:3260"),
            ["192.0.2.1:3260,1", "192.0.2.1:3261,2", "192.0.2.9:3262,3"]
        );
    }

    #[test]
    fn addresses_of_version_6_stand_in_brackets_without_a_zone() {
        let all = ["[::]:3260", "0.0.0.0:3261", "[2001:db8::9]:3262"];
        assert_eq!(
            advertised(&all, 0, "[fe80::1%3]:3260"),
            ["[fe80::1]:3260,1", "[2001:db8::9]:3262,3"]
        );
        assert_eq!(
            advertised(&all, 0, "[::ffff:192.0.2.1]:3260"),
            [
                "192.0.2.1:3260,1",
                "192.0.2.1:3261,2",
                "[2001:db8::9]:3262,3"
            ]
        );
    }

    #[test]
    fn a_named_portal_is_told_by_its_name() {
        let portals = Portals {
            listening: vec!["0.0.0.0:3260".parse().unwrap(); 2],
            named: vec!["disks.example:13260".to_owned()],
        };
        assert_eq!(
            portals.advertised(PortId(1), "192.0.2.1:3260".parse().unwrap()),
            ["disks.example:13260,1", "192.0.2.1:3260,2"]
        );
    }
}
