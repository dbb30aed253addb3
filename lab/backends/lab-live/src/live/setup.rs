//! Prepares a lab that is about to start: its folder with its lock, its ledger (the list of things
//! to remove with the lab) and its first files, and what its machines need before any of them runs.

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use base::Rng;
use lab_backend::LabState;
use lab_backend::backend::BackendInfo;
use lab_backend::log::Log;
use lab_environment::net::Networks;
use lab_environment::tap::Tap;
use lab_plan::Plan;

use super::fabric::Fabric;

use super::site::Site;
use super::{Backend, LiveOptions, checkers, hosts, publishing, resolver, server};
use crate::docker::{self, Docker};
use crate::gate::Gate;
use crate::kept::{Record, Settings};
use crate::ledger::{Ledger, LedgerEntry};
use crate::local::Local;
use crate::machine::MachineFactory;
use crate::{LabError, LabFolder, requirements};

const LOCK_TRIES: u32 = 100;
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// Checks that a lab can run here, and completes its plan.
pub(super) fn prepare(
    plan: &mut Plan,
    options: &LiveOptions,
    folder: &LabFolder,
) -> Result<(), LabError> {
    if options.is_temporary {
        publishing::choose_freely(plan, options.progress);
    }
    requirements::check(plan, options.backend, &options.program, folder.path())?;
    rhs::family::adopt();
    if !plan.programs.scripts.is_empty() {
        plan.programs.lab_directory = Some(folder.scripts());
    }
    Ok(())
}

/// Locks the lab's folder, creates its ledger, and writes its first files.
pub(super) fn begin(
    plan: &Plan,
    text: &str,
    options: &LiveOptions,
    folder: &LabFolder,
    gate: Gate,
) -> Result<(fs::File, Ledger), LabError> {
    let at = folder.lock();
    let lock = folder
        .claim(&plan.lab, text)
        .map_err(LabError::path("lock", &at))?;
    if options.keeps_data {
        let settings = Settings {
            backend: options.backend,
            seed: options.seed,
            speed: options.speed,
            has_nics: options.expose_tun,
            file_directory: plan.programs.file_directory.clone(),
        };
        let mut record = Record::new(settings);
        record.read_environments(plan)?;
        record.write(folder.path())?;
    }
    let at = folder.ledger();
    let mut ledger = Ledger::create(&at, gate).map_err(LabError::path("write to", &at))?;
    let files = || write_files(plan, folder).map_err(io::Error::other);
    ledger
        .enter(&LedgerEntry::Folder, files)
        .map_err(LabError::system("cannot make the lab"))?;
    Ok((lock, ledger))
}

/// Takes the lock of a kept lab that has no daemon.
pub(super) fn lock_again(folder: &LabFolder) -> Result<fs::File, LabError> {
    let at = folder.lock();
    let lock = || {
        let mut lock = fs::File::options().create(true).append(true).open(&at)?;
        // Commands take the lock for a moment, to see whether the lab runs.
        let is_locked = (0..LOCK_TRIES).any(|it| {
            std::thread::sleep(LOCK_PAUSE * it.min(1));
            lock.try_lock().is_ok()
        });
        if !is_locked {
            return Err(io::Error::other("the lab is running"));
        }
        lock.set_len(0)?;
        write!(lock, "{}", std::process::id()).map(|()| lock)
    };
    lock().map_err(LabError::path("lock", &at))
}

/// Prepares the locked folder of a kept lab for another run, and continues its ledger.
pub(super) fn begin_again(folder: &LabFolder, gate: Gate) -> Result<Ledger, LabError> {
    let open = gate.enter();
    crate::kept::reopen(folder)?;
    drop(open);
    let at = folder.ledger();
    Ledger::resume(&at, gate).map_err(LabError::path("write to", &at))
}

pub(super) fn make_folder(folder: &LabFolder, gate: &Gate) -> Result<(), LabError> {
    let _open = gate.enter();
    folder
        .create()
        .map_err(LabError::path("make", folder.path()))?;
    folder.make_private()
}

fn write_files(plan: &Plan, folder: &LabFolder) -> Result<(), LabError> {
    for folder in [folder.path().join("logs"), folder.sockets()] {
        fs::create_dir(&folder).map_err(LabError::path("make", &folder))?;
    }
    write_scripts(plan, &folder.scripts())?;
    crate::chap::create(plan, &folder.chap_file())?;
    let image = plan.checkpoint().image();
    for member in &plan.members {
        // A spare server, which is not in the cluster at first, gets its database when it is added.
        let image = member.spare.as_ref().map_or(image.as_slice(), |_| &[]);
        server::install(&folder.node(&member.machine.name), image)?;
    }
    Ok(())
}

/// Writes the scripts of a built-in lab into a directory.
pub(crate) fn write_scripts(plan: &Plan, directory: &Path) -> Result<(), LabError> {
    for (name, text) in &plan.programs.scripts {
        let written = fs::create_dir_all(directory)
            .and_then(|()| platform::create_script(&directory.join(name), text));
        written.map_err(LabError::path("write to", directory))?;
    }
    Ok(())
}

/// Returns the backend-independent state of a lab that has started nothing yet.
pub(super) fn state(plan: Plan, networks: Networks, site: &Site) -> LabState {
    let Site { options, clock, .. } = site;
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
pub(super) fn connect(plan: &Plan, site: &Site) -> Result<(Networks, Fabric), LabError> {
    let Site {
        options,
        folder,
        clock,
        inbox,
        ..
    } = site;
    if options.expose_tun {
        resolver::create(plan, folder, options.backend)?;
    }
    // The network model adds no delay to the real delay of the sockets and the scheduler.
    let networks = Networks::planned(plan, Duration::ZERO, Rng::new(options.seed, 1));
    let socket = folder.part_socket("fabric")?;
    let fabric = Fabric::start(&socket, plan, networks.clone(), *clock, inbox.clone());
    let fabric = fabric.map_err(LabError::path("listen at", &socket))?;
    let socket = folder.part_socket("outside")?;
    hosts::listen(&socket, *clock, inbox.clone()).map_err(LabError::path("listen at", &socket))?;
    Ok((networks, fabric))
}

pub(super) fn machine_factory(
    plan: &Plan,
    site: &Site,
) -> Result<Box<dyn MachineFactory>, LabError> {
    let Site {
        options,
        folder,
        inbox,
        ..
    } = site;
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
    Ok(Box::new(Docker::new(docker_options, inbox.clone())?))
}
