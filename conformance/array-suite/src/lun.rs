//! A LUN with the hosts that reach it.

use crate::host::{Host, Problem};
use crate::identity::{Capacity, Identity, groups};
use crate::iscsi::Unreachable;
use crate::options::Options;
use crate::port::Port;

/// A LUN and its hosts, of which there is at least one.
#[derive(Debug)]
pub(super) struct Lun {
    /// The addresses or devices by which the user named the LUN.
    pub names: Vec<String>,
    pub hosts: Vec<Host>,
    /// Further sessions of the hosts. They stay open until the LUN is restored.
    pub extra: Vec<Host>,
    /// The LUN's identity, as the first host sees it.
    pub identity: Identity,
    /// The LUN's size; zero until the safety checks have read it.
    pub capacity: Capacity,
}

impl Lun {
    pub(super) fn new(
        names: Vec<String>,
        ports: Vec<Box<dyn Port>>,
        options: &Options,
    ) -> Result<Self, Unreachable> {
        let hosts = ports.into_iter().map(|port| with_paths(port, options));
        let mut hosts = hosts.collect::<Result<Vec<_>, _>>()?;
        let identity = identify(&mut hosts[0])?;
        Ok(Self {
            names,
            hosts,
            extra: Vec::new(),
            identity,
            capacity: Capacity::default(),
        })
    }

    /// Groups ports into LUNs by their identities. If some identity has only one port, all ports
    /// are taken as one LUN; the tests for Windows then report that its identity differs between
    /// hosts.
    pub(super) fn of_ports(
        ports: Vec<Box<dyn Port>>,
        options: &Options,
    ) -> Result<Vec<Self>, Unreachable> {
        let mut hosts: Vec<_> = ports.into_iter().map(|it| Host::new(it, options)).collect();
        let seen: Vec<_> = hosts.iter_mut().map(identify).collect::<Result<_, _>>()?;
        let mut found = groups(seen.len(), |one, two| seen[one].overlaps(&seen[two]));
        if found.iter().any(|group| group.len() < 2) {
            found = vec![(0..seen.len()).collect()];
        }
        let mut ports: Vec<_> = hosts.into_iter().map(|host| Some(host.port)).collect();
        let lun = |group: Vec<usize>| {
            let own: Vec<_> = group.iter().filter_map(|at| ports[*at].take()).collect();
            Self::new(own.iter().map(|it| it.name()).collect(), own, options)
        };
        found.into_iter().map(lun).collect()
    }

    pub(super) fn name(&self) -> &str {
        self.names.first().map_or("", String::as_str)
    }

    /// Makes all hosts ignore interrupts and slow replies.
    pub(super) fn ignore_limits(&mut self) {
        for host in self.hosts.iter_mut().chain(&mut self.extra) {
            host.ignores_limits = true;
            host.paths
                .iter_mut()
                .for_each(|it| it.ignores_limits = true);
        }
    }

    /// Visits every host and every single path, until `visit` fails.
    pub(super) fn each_port<E>(
        &mut self,
        mut visit: impl FnMut(&mut Host) -> Result<(), E>,
    ) -> Result<(), E> {
        self.hosts.iter_mut().try_for_each(|host| {
            visit(host)?;
            host.paths.iter_mut().try_for_each(&mut visit)
        })
    }

    /// Visits every host, and every active path of the first host. If the ports lead to different
    /// disks after all, this reaches each of them.
    pub(super) fn each_view(
        &mut self,
        mut visit: impl FnMut(&mut Host) -> Result<(), Problem>,
    ) -> Result<(), Problem> {
        self.hosts.iter_mut().try_for_each(&mut visit)?;
        for path in &mut self.hosts[0].paths {
            if !path.is_standby() {
                visit(path)?;
            }
        }
        Ok(())
    }
}

fn identify(host: &mut Host) -> Result<Identity, Unreachable> {
    host.ignores_limits = true;
    let identity = Identity::read(host);
    host.ignores_limits = false;
    identity.map_err(|problem| Unreachable {
        address: host.name.clone(),
        why: problem.summary(),
    })
}

fn with_paths(port: Box<dyn Port>, options: &Options) -> Result<Host, Unreachable> {
    let mut host = Host::new(port, options);
    let paths = host.port.paths().map_err(|why| Unreachable {
        address: host.name.clone(),
        why,
    })?;
    host.paths = paths.into_iter().map(|it| Host::new(it, options)).collect();
    Ok(host)
}
