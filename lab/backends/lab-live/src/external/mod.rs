//! External iSCSI arrays: those whose target is not run by the lab. The lab checks them before
//! anything starts, formats them, polls their reservations, and removes its reservation keys at the
//! end.
//!
//! Each LUN that a lab has claimed has a record in the lab's folder, so that `gc` can remove the
//! keys of a lab that was killed.

mod session;
mod unit;

use std::fs::{self, File};
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::{env, io};

use admin_server::access::Folder;
use base::{DiskFence, DiskId, NodeId};
use bottom::clusdisk;
use lab_file::model::{External, Secret};
use lab_plan::Plan;
use scsi::Lun;
use scsi::iscsi::chap::Credentials;
use serde::{Deserialize, Serialize};

use crate::hash::hash;
use crate::{LabError, LabFolder, chap};
use session::{Login, Session};
use unit::Unit;

/// An external array whose LUNs the lab may use.
#[derive(Clone, Debug)]
pub(crate) struct Array {
    name: String,
    login: Login,
    external: External,
    disks: Vec<lab_plan::Disk>,
}

/// The record of a LUN that a lab uses.
#[derive(Debug, Serialize, Deserialize)]
struct Claim {
    array: String,
    portal: SocketAddr,
    target: String,
    lun: u16,
}

/// Checks every LUN of a lab's external arrays, without writing to the LUNs, and stores the arrays'
/// CHAP accounts in the lab's folder. Returns an entry for each of `plan.arrays`; `None` for arrays
/// that are not external.
pub(crate) fn check(
    plan: &Plan,
    folder: &LabFolder,
    progress: fn(&str),
) -> Result<Vec<Option<Array>>, LabError> {
    let checked = |(place, array): (usize, &lab_plan::Array)| {
        let Some(external) = &array.external else {
            return Ok(None);
        };
        progress(&format!(
            "checking the LUNs of external array {}",
            array.name
        ));
        let found =
            Array::check(plan, place, &array.name, external).map_err(failed(&array.name))?;
        found.store_account(folder)?;
        Ok(Some(found))
    };
    plan.arrays.iter().enumerate().map(checked).collect()
}

/// Returns an error message for each external array whose CHAP secret cannot be read.
pub(crate) fn missing_secrets(plan: &Plan) -> impl Iterator<Item = String> {
    plan.arrays.iter().filter_map(|array| {
        let (_, place) = array.external.as_ref()?.chap.as_ref()?;
        Some(failed(&array.name)(secret(place).err()?).to_string())
    })
}

/// Removes the nodes' reservation keys from the LUNs that a lab has claimed. The lab's nodes must
/// have ended.
pub(crate) fn release(folder: &LabFolder) -> Result<(), LabError> {
    let entries = fs::read_dir(folder.external())
        .into_iter()
        .flatten()
        .flatten();
    let claims =
        entries.filter_map(|it| serde_json::from_slice::<Claim>(&fs::read(it.path()).ok()?).ok());
    let released: Vec<_> = claims.map(|it| it.release(folder)).collect();
    released.into_iter().collect()
}

impl Array {
    fn check(plan: &Plan, place: usize, name: &str, external: &External) -> Result<Self, String> {
        if plan.defaults.disk_fence != DiskFence::PersistentReservation {
            let why = "this generation fences disks by RESERVE and resets, and who holds those can \
                       be seen only on the lab's own target";
            return Err(why.to_owned());
        }
        let disks = plan.disks.iter().filter(|it| it.array == place);
        let array = Self {
            name: name.to_owned(),
            login: login(external)?,
            external: external.clone(),
            disks: disks.cloned().collect(),
        };
        array.each_unit(|it| it.check())?;
        Ok(array)
    }

    /// Returns the address of its target.
    pub(crate) fn portal(&self) -> SocketAddr {
        self.login.portal
    }

    /// Claims its LUNs, writes the image file `image_of(lun)` to each, and removes that file.
    pub(crate) fn format(
        &self,
        folder: &LabFolder,
        image_of: impl Fn(u16) -> PathBuf,
    ) -> Result<(), LabError> {
        self.disks
            .iter()
            .try_for_each(|it| self.claim(folder, it.lun))?;
        let written = self.each_unit(|unit| {
            let path = image_of(unit.disk.lun);
            let image = File::open(&path).and_then(|it| fs::remove_file(&path).map(|()| it));
            unit.write_image(&image.map_err(|why| format!("{}: {why}", path.display()))?)
        });
        written.map_err(failed(&self.name))
    }

    /// Returns a function that queries which node holds each disk. That function returns `None` if
    /// the target fails.
    pub(crate) fn holders(&self) -> impl FnMut() -> Option<Vec<(DiskId, Option<NodeId>)>> + use<> {
        let array = self.clone();
        let mut kept = None;
        move || {
            let mut session = kept.take().or_else(|| Session::open(&array.login).ok())?;
            let holder = |disk: &lab_plan::Disk| {
                let key = session.holder(Lun(disk.lun)).ok()?;
                Some((disk.id, key.and_then(clusdisk::node_of)))
            };
            let holders = array.disks.iter().map(holder).collect::<Option<_>>()?;
            kept = Some(session);
            Some(holders)
        }
    }

    fn each_unit(&self, act: impl Fn(&mut Unit<'_>) -> Result<(), String>) -> Result<(), String> {
        let mut session = Session::open(&self.login)?;
        let overwrite = &self.external.overwrite;
        let done = self.disks.iter().try_for_each(|disk| {
            act(&mut Unit {
                session: &mut session,
                disk,
                overwrite,
            })
        });
        session.close();
        done
    }

    fn store_account(&self, folder: &LabFolder) -> Result<(), LabError> {
        let path = folder.external();
        fs::create_dir_all(&path).map_err(LabError::path("make", &path))?;
        let account = self.login.credentials.as_ref();
        account.map_or(Ok(()), |it| {
            chap::store_external(folder.path(), &self.name, it)
        })
    }

    fn claim(&self, folder: &LabFolder, lun: u16) -> Result<(), LabError> {
        let Login { portal, target, .. } = self.login.clone();
        let name = format!("{}.json", hash(format!("{target}/{lun}").as_bytes()));
        // Delete earlier labs' claims of this LUN, or their clean-up would remove this lab's keys.
        for other in Folder::all(folder.path().parent().unwrap_or(Path::new("."))) {
            let _absent = fs::remove_file(LabFolder(other).external().join(&name));
        }
        let array = self.name.clone();
        let path = folder.external().join(name);
        let record = serde_json::to_vec(&Claim {
            array,
            portal,
            target,
            lun,
        })
        .map_err(io::Error::from);
        let written = record.and_then(|it| fs::write(&path, it));
        written.map_err(LabError::path("write to", &path))
    }
}

impl Claim {
    fn release(self, folder: &LabFolder) -> Result<(), LabError> {
        let login = Login {
            credentials: chap::read_external(folder.path(), &self.array)?,
            portal: self.portal,
            target: self.target,
        };
        let released = Session::open(&login).and_then(|mut session| {
            let removed = session.remove_keys(Lun(self.lun), |it| clusdisk::node_of(it).is_some());
            session.close();
            removed
        });
        let left = |why| format!("the lab's keys may be left on LUN {}: {why}", self.lun);
        released.map_err(left).map_err(failed(&self.array))
    }
}

fn login(external: &External) -> Result<Login, String> {
    let portal = &external.portal;
    let found = portal
        .to_socket_addrs()
        .and_then(|mut it| it.next().ok_or(io::ErrorKind::NotFound.into()));
    let account = |(name, place): &(String, Secret)| {
        let name = name.clone();
        secret(place).map(|secret| Credentials { name, secret })
    };
    Ok(Login {
        portal: found.map_err(|why| format!("cannot resolve {portal}: {why}"))?,
        target: external.target.clone(),
        credentials: external.chap.as_ref().map(account).transpose()?,
    })
}

fn secret(place: &Secret) -> Result<String, String> {
    let text = match place {
        Secret::File(path) => fs::read_to_string(path)
            .map_err(|why| format!("cannot read the CHAP secret from {}: {why}", path.display())),
        // Drop the error: for a value that is not UTF-8, it would quote the secret.
        Secret::Variable(name) => env::var(name)
            .map_err(|_| format!("set the environment variable {name} to the CHAP secret")),
    };
    Ok(text?.trim_end_matches(['\r', '\n']).to_owned())
}

fn failed(array: &str) -> impl Fn(String) -> LabError {
    move |why| LabError::External {
        array: array.to_owned(),
        why,
    }
}
