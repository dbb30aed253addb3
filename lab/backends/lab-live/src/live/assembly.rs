//! Creates the parts that a lab has before any of its machines runs.

use std::sync::mpsc::Sender;
use std::time::Duration;

use base::Rng;
use lab_backend::LabState;
use lab_backend::backend::BackendInfo;
use lab_backend::log::Log;
use lab_environment::net::Networks;
use lab_environment::tap::Tap;
use lab_plan::Plan;
use runtime::Clock;

use super::fabric::Fabric;
use super::input::Input;
use super::{Backend, LiveOptions, checkers, outside, resolver};
use crate::docker::{self, Docker};
use crate::local::Local;
use crate::machine::{MachineEvent, MachineEvents, MachineFactory};
use crate::{LabError, LabFolder};

/// Returns the backend-independent state of a lab that has started nothing yet.
pub(super) fn state(
    plan: Plan,
    networks: Networks,
    options: &LiveOptions,
    clock: Clock,
) -> LabState {
    let info = BackendInfo {
        name: options.backend.label(),
        is_simulated: false,
        has_virtual_nics: options.expose_tun,
        lateness: Duration::from_millis(50) * clock.speed(),
    };
    // The state of the Active Directory starts empty, and is set up later.
    let mut state = LabState::new(info, plan, networks, Default::default(), Log::new(true));
    state.tap = options.record_frames.then(Tap::default);
    checkers::select_checkers(&mut state.checkers);
    state
}

/// Creates what machines need when they start: the fabric (the software switch), the socket for
/// resource hosts, and the files of their resolvers.
pub(super) fn connect(
    plan: &Plan,
    folder: &LabFolder,
    options: &LiveOptions,
    clock: Clock,
    inbox: &Sender<Input>,
) -> Result<(Networks, Fabric), LabError> {
    if options.expose_tun {
        resolver::create(plan, folder, options.backend)?;
    }
    // The network model adds no delay to the real delay of the sockets and the scheduler.
    let networks = Networks::planned(plan, Duration::ZERO, Rng::new(options.seed, 1));
    let socket = folder.part_socket("fabric")?;
    let fabric = Fabric::start(&socket, plan, networks.clone(), clock, inbox.clone());
    let fabric = fabric.map_err(LabError::path("listen at", &socket))?;
    let socket = folder.part_socket("outside")?;
    outside::listen(&socket, clock, inbox.clone()).map_err(LabError::path("listen at", &socket))?;
    Ok((networks, fabric))
}

/// Returns a callback that puts the mount service's messages into the lab's log.
pub(super) fn mount_log(inbox: &Sender<Input>) -> impl Fn(String) + Send + Sync + 'static {
    let inbox = inbox.clone();
    move |text| drop(inbox.send(Input::Note(text)))
}

pub(super) fn machines(
    options: &LiveOptions,
    plan: &Plan,
    folder: &LabFolder,
    inbox: &Sender<Input>,
) -> Result<Box<dyn MachineFactory>, LabError> {
    let program = options.program.clone();
    if options.backend == Backend::Local {
        return Ok(Box::new(Local {
            program,
            has_adapters: options.expose_tun,
            has_own_directories: plan.programs.start_at_node,
            has_data: crate::local::has_data(plan),
            is_kept: options.keeps_data,
        }));
    }
    let sender = inbox.clone();
    let events = MachineEvents::new(move |event| {
        let _closing = sender.send(match event {
            MachineEvent::Power(machine, on) => Input::Power(machine, on),
            MachineEvent::EngineError(machine, why) => Input::EngineError(machine, why),
        });
    });
    let docker_options = docker::DockerOptions {
        program,
        arrays: plan.arrays.len(),
        users: plan.programs.users.clone(),
        external: plan.arrays.iter().map(|it| it.external.is_some()).collect(),
        adapters: options.expose_tun,
        subnets: crate::nic_start::subnets(plan),
        lab_directory: plan.programs.lab_directory.clone(),
        progress: options.progress,
        file_directory: plan.programs.file_directory.clone(),
        has_mounts: crate::mounts::disks(plan).next().is_some(),
        needs_propagation: crate::mounts::are_any(plan, folder),
        is_kept: options.keeps_data,
        relays_kdc: resolver::relays_kdc(plan, options),
    };
    Ok(Box::new(Docker::new(docker_options, events)?))
}
