//! Decides what `up` does if a kept lab of the same name exists.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::ErrorKind;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::time::{Duration, Instant};

use admin_server::access::client::{self, Found};
use lab_file::model::Lab;
use lab_live::kept::{Record, State};

use super::{TURN_MAX, can_be_kept, folder, update};
use crate::arguments::backend::Backend;
use crate::running::down;
use crate::running::preview::{Outcome, Preview};
use crate::running::up::Up;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Waits until no other `up` is at work on a kept lab of this name. Others wait while the returned
/// socket is open. Unlike a lock file, its abstract address leaves nothing behind.
pub(crate) fn take_turn(
    up: &Up,
    lab: &Lab,
    backend: Backend,
) -> anyhow::Result<Option<UnixListener>> {
    if up.twin || up.temporary || backend.machines().is_none() || !can_be_kept(lab) {
        return Ok(None);
    }
    let mut hasher = DefaultHasher::new();
    (lab_live::kept_root(), &lab.name).hash(&mut hasher);
    let address = SocketAddr::from_abstract_name(format!("looksalive-up-{:x}", hasher.finish()))?;
    let name = &lab.name;
    let began = Instant::now();
    let mut is_announced = false;
    loop {
        match UnixListener::bind_addr(&address) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            bound => return Ok(Some(bound?)),
        }
        anyhow::ensure!(
            began.elapsed() < TURN_MAX,
            "another `up` of {name} has not ended"
        );
        if !std::mem::replace(&mut is_announced, true) {
            output::error(&format!("waiting for another `up` of {name}"));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Starts, updates or replaces the lab that `up` has built before. Returns `None` if there is none,
/// or a second one is wanted.
pub(crate) fn recognise(up: &Up, lab: &Lab, backend: Backend) -> anyhow::Result<Option<Exit>> {
    let mut labs = super::labs();
    labs.retain(|it| it.name == lab.name && !it.folder.owner_file().exists());
    let machines = backend.machines().filter(|_| can_be_kept(lab));
    if up.twin || up.temporary || (machines.is_none() && !up.replace) {
        return Ok(None);
    }
    let mut known = Vec::new();
    for found in labs {
        if up.replace && super::is_stopped(&found) {
            known.push(found);
            continue;
        }
        match Record::read(&folder(&found))? {
            Some(record) if record.state != State::Building => known.push(found),
            Some(_) if found.is_running => anyhow::bail!(
                "another `up` is building {}; wait for it, or add --twin",
                lab.name
            ),
            None if found.answers && up.replace => known.push(found),
            _ => {}
        }
    }
    match (known.as_slice(), machines) {
        ([], _) => Ok(None),
        ([found], _) if up.replace => replace(up, lab, backend, found).map(Some),
        ([found], _) if up.report.is_some() => {
            output::error(&format!(
                "{} exists, and only a new lab takes --report; add --temporary or --replace",
                client::list([found])
            ));
            Ok(Some(Exit::Usage))
        }
        ([found], Some(machines)) => update::follow(up, lab, machines, found).map(Some),
        _ => {
            output::error(&format!(
                "several labs have this name: {}; `start` or `down` one by its id, or add --twin",
                client::list(&known)
            ));
            Ok(Some(Exit::Usage))
        }
    }
}

/// Builds a lab in place of an old one, which is only stopped until the new one is up.
fn replace(up: &Up, lab: &Lab, backend: Backend, old: &Found) -> anyhow::Result<Exit> {
    if up.dry_run {
        return up.preview(&Preview::of(lab, Outcome::Replace));
    }
    if !super::is_kept(old) {
        down::remove(old)?;
        return up.build(lab, backend);
    }
    let kept = super::await_lock(old)?;
    lab_live::docker::check_engine(kept.folder())?;
    if let Some(machines) = backend.machines().filter(|_| old.is_running) {
        update::preparation(up)?.check_successor(kept.folder(), lab, machines)?;
    }
    if old.is_running {
        super::stop(&kept, old)?;
    }
    let built = up.build(lab, backend);
    if matches!(built, Ok(Exit::Good)) {
        lab_live::remove(kept.folder())?;
        output::error(&format!(
            "the old {} ({}) is deleted",
            old.name,
            old.folder.uid()
        ));
        return built;
    }
    let restarts = old.is_running && built.is_err();
    let state = update::resume_if(restarts, &kept, up);
    match built {
        Err(why) => Err(anyhow::anyhow!(
            "{why:#}\nThe old {} has all its data, and {state}",
            old.name
        )),
        interrupted => interrupted,
    }
}
