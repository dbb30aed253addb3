//! Puts the containers of machines with `egress` on the engine's default network, their way out.
//!
//! Only a container can tell which name servers the engine gives, and a machine's own `resolv.conf`
//! hides them. So a trial container is asked at each start of the lab.

use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use bollard::models::ContainerCreateBody;
use nic::egress::{EngineNetwork, HOST_NAME};

use super::engine::{Engine, WithVolumes};
use super::start::Bodies;
use super::{Docker, container_name, user};
use crate::ledger::{Ledger, LedgerEntry};
use crate::nic_start::overlap;
use crate::{LabError, LabFolder};

/// The name of the default network, on Docker and on Podman.
const NETWORK: &str = "bridge";
/// The name of a container's adapter on it.
const ADAPTER: &str = "eth0";

/// Changes the configuration of a machine's container so that it has a way out.
pub(super) fn connect(body: &mut ContainerCreateBody, lab: &LabFolder) {
    body.network_disabled = None;
    let file = name_servers_file(lab).display().to_string();
    // The command ends with the arguments of the agent for virtual NICs.
    body.cmd
        .get_or_insert_default()
        .extend(["--egress".to_owned(), file]);
    let config = body.host_config.get_or_insert_default();
    config.network_mode = Some(NETWORK.to_owned());
    // Loose mode drops only packets from addresses to which there is no route.
    let filter = ("net.ipv4.conf.all.rp_filter".to_owned(), "2".to_owned());
    config.sysctls.get_or_insert_default().extend([filter]);
}

/// Returns the file from which machines read their [`nic::egress::NameServers`].
pub(crate) fn name_servers_file(lab: &LabFolder) -> PathBuf {
    lab.sockets().join("name-servers.json")
}

fn report_file(lab: &LabFolder) -> PathBuf {
    lab.sockets().join("engine-network.json")
}

/// Returns what the trial container has found; `None` if no machine has a way out.
pub(crate) fn network(lab: &LabFolder) -> Option<EngineNetwork> {
    serde_json::from_slice(&fs::read(report_file(lab)).ok()?).ok()
}

impl Docker {
    /// Runs the trial container if a machine has a way out, and checks the network that it finds.
    pub(super) fn check_egress(
        &self,
        lab: &LabFolder,
        bodies: &Bodies,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        let is_connected = |it: &&ContainerCreateBody| it.network_disabled.is_none();
        let Some(body) = bodies.iter().map(|(_, body)| body).find(is_connected) else {
            return Ok(());
        };
        if !self.docker_options.adapters {
            return Err(LabError::Missing(
                "`egress` needs virtual NICs; add `expose: tun` to `backend`".to_owned(),
            ));
        }
        let body = trial(body.clone(), lab, user(&self.engine.nature()?));
        // No machine has a dot in its name.
        let name = container_name(lab.uid(), "egress.trial");
        let entry = LedgerEntry::Containers {
            names: vec![name.clone()],
        };
        let ran = ledger.enter(&entry, || Ok(run(&self.engine, &name, body)));
        let ran = ran.map_err(LabError::system("cannot write the ledger"))?;
        let subnets = &self.docker_options.subnets;
        let checked = ran.map_err(|it| it.to_string()).and_then(|()| {
            let network = network(lab).ok_or("a trial container did not report its network")?;
            check(&network, subnets)
        });
        checked.map_err(|why| LabError::Missing(format!("`egress` is not available here: {why}")))
    }
}

/// Turns the configuration of a machine into that of a container which describes its network.
fn trial(mut body: ContainerCreateBody, lab: &LabFolder, user: String) -> ContainerCreateBody {
    let file = report_file(lab).display().to_string();
    body.cmd = Some(vec!["nic".to_owned(), "describe".to_owned(), file]);
    body.user = Some(user);
    let config = body.host_config.get_or_insert_default();
    config.extra_hosts = Some(vec![format!("{HOST_NAME}:host-gateway")]);
    let mounts = config.mounts.get_or_insert_default();
    mounts.retain(|it| {
        !matches!(
            it.target.as_deref(),
            Some("/etc/hosts" | "/etc/resolv.conf")
        )
    });
    mounts.iter_mut().for_each(|it| it.bind_options = None);
    body
}

fn run(engine: &Engine, name: &str, body: ContainerCreateBody) -> Result<(), LabError> {
    // A killed lab may have left one.
    engine.remove(name, WithVolumes::Yes)?;
    engine.create(name, body)?;
    let ran = engine.start(name).and_then(|()| engine.wait(name));
    engine.remove(name, WithVolumes::Yes).and(ran)
}

/// Checks that the lab's networks leave the engine's subnet, name servers and host reachable.
fn check(network: &EngineNetwork, subnets: &[(String, (Ipv4Addr, u8))]) -> Result<(), String> {
    let engine @ (address, prefix) = network.subnet.ok_or(
        "the engine gives its containers no default route; turn on its default bridge network",
    )?;
    let hides = |subnet: (Ipv4Addr, u8)| {
        let is_in = |it: &Ipv4Addr| overlap(subnet, (*it, 32));
        let servers = &network.name_servers;
        let server = servers.first().filter(|_| servers.iter().all(is_in));
        let of_subnet = overlap(subnet, engine).then(|| format!("subnet {address}/{prefix}"));
        of_subnet
            .or(server.map(|it| format!("name server {it}")))
            .or(network.host.filter(is_in).map(|it| format!("host {it}")))
    };
    for (name, subnet) in subnets {
        if name == ADAPTER {
            return Err(format!(
                "the engine's adapter is {ADAPTER}; rename the network `{name}`"
            ));
        }
        if let Some(what) = hides(*subnet) {
            return Err(format!(
                "the network `{name}` overlaps the engine's {what}; give it another subnet"
            ));
        }
    }
    Ok(())
}

#[test]
fn a_lab_network_must_not_hide_what_the_engine_gives() {
    let network = EngineNetwork {
        subnet: Some(([172, 17, 0, 0].into(), 16)),
        name_servers: vec![[10, 0, 0, 2].into()],
        host: Some([192, 168, 65, 254].into()),
    };
    let with = |name: &str, base: [u8; 4]| check(&network, &[(name.to_owned(), (base.into(), 24))]);
    assert_eq!(with("lan", [10, 0, 1, 0]), Ok(()));
    for (name, base, why) in [
        ("lan", [172, 17, 9, 0], "subnet 172.17.0.0/16"),
        ("lan", [10, 0, 0, 0], "name server 10.0.0.2"),
        ("lan", [192, 168, 65, 0], "host 192.168.65.254"),
        ("eth0", [10, 0, 1, 0], "rename"),
    ] {
        assert!(with(name, base).unwrap_err().contains(why), "{why}");
    }
    assert!(
        check(&EngineNetwork::default(), &[])
            .unwrap_err()
            .contains("no default route")
    );
}
