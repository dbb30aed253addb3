//! Changes of the witness. A simulated lab gets the share or cloud account that an administrator
//! names, if its file does not declare it.

use admin_api::snapshot::server_of;
use lab_backend::backend::Backend;
use lab_environment::net::Station;
use lab_file::Position;
use lab_file::model::{self, Endpoint, EndpointHost, EndpointKind, Lab};
use lab_plan::Plan;
use middle::settings::Witness;
use top::api::AdminCommand;
use top::rcm::ResourceParameters;

use super::lookup;
use crate::description::share_path;
use crate::unfit::Unfit;

pub(super) fn set_quorum(
    lab: &mut Lab,
    world: &mut dyn Backend,
    witness: &admin_api::Witness,
    disk_only: bool,
) -> Result<AdminCommand, Unfit> {
    let (declared, witness) = match witness {
        admin_api::Witness::None => (model::Witness::None, Witness::None),
        admin_api::Witness::Disk { disk } => (
            witness.clone().into(),
            Witness::Disk(lookup::disk_named(&world.plan, disk)?),
        ),
        admin_api::Witness::Share { endpoint } => (
            model::Witness::Share(endpoint_named(lab, world, endpoint, false)?),
            Witness::Share,
        ),
        admin_api::Witness::Cloud { endpoint } => (
            model::Witness::Cloud(endpoint_named(lab, world, endpoint, true)?),
            Witness::Cloud,
        ),
    };
    lab_file::words::check_witness(lab, &declared).map_err(Unfit::Unplanned)?;
    let is_declared = |it: &lab_plan::WitnessShare| {
        use model::Witness::{Cloud, Share};
        matches!(&declared, Share(name) | Cloud(name) if *name == it.endpoint)
    };
    let mut shares = (0..).zip(&world.plan.witness_shares);
    let endpoint = shares
        .find(|(_, it)| is_declared(it))
        .map_or(0, |(index, _)| index);
    Ok(AdminCommand::SetQuorum {
        witness,
        endpoint,
        disk_only,
    })
}

/// Returns the name of the endpoint that has this name or UNC path, and adds it if necessary.
fn endpoint_named(
    lab: &mut Lab,
    world: &mut dyn Backend,
    name: &str,
    is_cloud: bool,
) -> Result<String, Unfit> {
    let name = name.trim_end_matches('\\');
    let is_it = |it: &&Endpoint| {
        let mut spellings = share_path(it).into_iter().chain([it.name.clone()]);
        spellings.any(|it| it.eq_ignore_ascii_case(name))
    };
    let similar = || lab.endpoints.iter().find(is_it);
    if let Some(known) = lab.endpoint(name).or_else(similar) {
        return Ok(known.name.clone());
    }
    if !world.info.is_simulated {
        let known = Vec::from_iter(lab.endpoints.iter().map(|it| it.name.as_str()));
        return Err(Unfit::Unknown(format!(
            "endpoint `{name}`; a lab of real processes has only the `endpoints` of its file: \
                 [{}]",
            known.join(", ")
        )));
    }
    let (kind, host) = match is_cloud {
        true => cloud_account(name)?,
        false => share(&world.plan, name)?,
    };
    add_endpoint(
        lab,
        world,
        Endpoint {
            name: name.to_owned(),
            position: Position::default(),
            latency: std::time::Duration::ZERO,
            kind,
            host,
        },
    )?;
    Ok(name.to_owned())
}

/// Locates a share: on the machine that its path names, or else outside the lab.
fn share(plan: &Plan, path: &str) -> Result<(EndpointKind, EndpointHost), Unfit> {
    let Some(server) = server_of(path).filter(|it| !it.is_empty()) else {
        return Err(Unfit::Unknown(format!(
            r"endpoint `{path}`; write a share as \\SERVER\SHARE"
        )));
    };
    let is_server = |it: &str| {
        let label = server.split('.').next().unwrap_or(server);
        it == server || it.eq_ignore_ascii_case(label)
    };

    let is_clustered = plan.model.resources.values().any(|resource| {
        use ResourceParameters::{DistributedNetworkName, IpAddress, NetworkName};
        matches!(&resource.parameters, NetworkName { name, .. }
                | DistributedNetworkName { name }
                | IpAddress { address: name, .. } if is_server(name))
    });
    let machine = plan.machines().find(|machine| {
        let mut adapters = machine.adapters.iter();
        is_server(&machine.name) || adapters.any(|(_, address)| is_server(&address.to_string()))
    });
    if is_clustered || machine.is_some_and(|it| plan.names.node(&it.name).is_some()) {
        return Err(Unfit::Unplanned(format!(
            "`{server}` is a role, member or spare server of this cluster, and a witness \
                 would fail together with it; name another server"
        )));
    }
    let share = path.splitn(4, '\\').last().unwrap_or_default().to_owned();
    let host = machine.map_or(EndpointHost::Internet, |it| {
        EndpointHost::Node(it.name.clone())
    });
    Ok((EndpointKind::SmbShare { path: share }, host))
}

/// Adds an endpoint to the lab and starts its server, if it can be the witness.
fn add_endpoint(lab: &mut Lab, world: &mut dyn Backend, endpoint: Endpoint) -> Result<(), Unfit> {
    let witness = match endpoint.kind {
        EndpointKind::CloudBlob => model::Witness::Cloud(endpoint.name.clone()),
        EndpointKind::SmbShare { .. } => model::Witness::Share(endpoint.name.clone()),
    };
    let mut extended = lab.clone();
    extended.endpoints.push(endpoint.clone());
    lab_file::words::check_witness(&extended, &witness).map_err(Unfit::Unplanned)?;
    let state = world.state_mut();
    let share = state.plan.add_witness_share(&extended, &endpoint);
    let share = share.map_err(|why| Unfit::Unplanned(why.to_string()))?;
    state.shares.add(&share);
    (state.networks).attach(Station::at(share.station), &share.own_networks);
    *lab = extended;
    Ok(())
}

fn cloud_account(name: &str) -> Result<(EndpointKind, EndpointHost), Unfit> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || it == '-';
    match !name.is_empty() && name.chars().all(is_allowed) {
        true => Ok((EndpointKind::CloudBlob, EndpointHost::Internet)),
        false => Err(Unfit::Unplanned(format!(
            "`{name}` is not the name of a storage account; use letters and digits"
        ))),
    }
}
