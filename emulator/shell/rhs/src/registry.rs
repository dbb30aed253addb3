//! The registry and cryptographic key containers of a machine, as files that the programs of
//! resources use, and the checkpoints of those files.
//!
//! A registry key `HKLM/Software/Demo` is the file `HKLM/Software/Demo.reg` below the machine's
//! registry folder, and a key container `Demo` is the file `keys/Demo.key`. The programs define the
//! files' content.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};

use base::ResourceId;
use top::rcm::HostReport;
use top::restype::{Checkpoint, CheckpointKey, CheckpointKind};

/// Environment variable with the registry folder, for programs of resources.
pub const REGISTRY: &str = "LOOKSALIVE_REGISTRY";

/// The maximum size of a checkpoint; larger files are not checkpointed.
const CONTENT_MAX: u64 = 1 << 20;

/// A machine's registry.
#[derive(Clone, Debug)]
pub struct Registry {
    folder: PathBuf,
}

impl Registry {
    /// Returns the registry in a folder, which need not exist yet.
    #[must_use]
    pub fn of(folder: &Path) -> Self {
        let folder = folder.to_owned();
        Self { folder }
    }

    /// Returns a key's content, or `None` if it is missing or too large for a checkpoint.
    #[must_use]
    pub fn read(&self, key: &CheckpointKey) -> Option<Vec<u8>> {
        let path = self.path(key)?;
        let fits = fs::metadata(&path).is_ok_and(|it| it.len() <= CONTENT_MAX);
        fits.then(|| fs::read(path).ok()).flatten()
    }

    /// Replaces a key's content atomically.
    ///
    /// # Errors
    /// When the key's name is invalid, or the write fails.
    pub fn write(&self, key: &CheckpointKey, data: &[u8]) -> io::Result<()> {
        let path = self.path(key).ok_or(io::ErrorKind::InvalidInput)?;
        let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
        fs::create_dir_all(folder)?;
        // The programs that read the key may run as other users.
        let by_umask = fs::Permissions::from_mode(0o666);
        let file = tempfile::Builder::new()
            .permissions(by_umask)
            .tempfile_in(folder)?;
        fs::write(&file, data)?;
        file.persist(&path)?;
        Ok(())
    }

    /// Returns a key's file, or `None` if the name is empty or would lead out of the folder.
    fn path(&self, key: &CheckpointKey) -> Option<PathBuf> {
        let name = key.name.replace('\\', "/");
        let inside = |it: Component<'_>| matches!(it, Component::Normal(_));
        if name.is_empty() || !Path::new(&name).components().all(inside) {
            return None;
        }
        Some(match key.kind {
            CheckpointKind::Registry => self.folder.join(format!("{name}.reg")),
            CheckpointKind::Crypto => self.folder.join("keys").join(format!("{name}.key")),
        })
    }
}

/// The watched checkpoints of each resource, with their last known content.
#[derive(Debug, Default)]
pub(crate) struct Watched(BTreeMap<ResourceId, BTreeMap<CheckpointKey, Option<Vec<u8>>>>);

impl Watched {
    /// Writes checkpoints to the registry and starts watching them. Returns the keys that failed.
    pub(crate) fn restore(
        &mut self,
        registry: Option<&Registry>,
        resource: ResourceId,
        checkpoints: Vec<Checkpoint>,
    ) -> Vec<CheckpointKey> {
        let mut failed = Vec::new();
        let mut known = BTreeMap::new();
        for Checkpoint { key, data } in checkpoints {
            let put = match (&data, registry) {
                (None, _) => true,
                (Some(data), Some(registry)) => registry.write(&key, data).is_ok(),
                (Some(_), None) => false,
            };
            if !put {
                failed.push(key.clone());
            }
            known.insert(key, data);
        }
        self.0.insert(resource, known);
        failed
    }

    /// Returns a report for each changed checkpoint of the resource `only`, or of all resources.
    pub(crate) fn look(
        &mut self,
        registry: &Registry,
        only: Option<ResourceId>,
    ) -> Vec<HostReport> {
        let mut reports = Vec::new();
        let wanted = |it: &ResourceId| only.is_none_or(|only| only == *it);
        for (resource, known) in self.0.iter_mut().filter(|(it, _)| wanted(it)) {
            for (key, last) in known {
                let now = registry.read(key);
                if let Some(data) = now.clone().filter(|_| now != *last) {
                    reports.push(HostReport::Saved {
                        resource: *resource,
                        key: key.clone(),
                        data,
                    });
                    *last = now;
                }
            }
        }
        reports
    }

    /// Stops watching a resource's checkpoints.
    pub(crate) fn forget(&mut self, resource: ResourceId) {
        self.0.remove(&resource);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(kind: CheckpointKind, name: &str) -> CheckpointKey {
        let name = name.to_owned();
        CheckpointKey { kind, name }
    }

    #[test]
    fn what_changes_while_it_is_watched_is_told_once() {
        let folder = tempfile::tempdir().unwrap();
        let registry = Registry::of(folder.path());
        let key = key(CheckpointKind::Registry, "HKLM/Software/Demo");
        let mut watched = Watched::default();
        let resource = ResourceId(1);
        let data = Some(vec![1]);
        let checkpoint = Checkpoint {
            key: key.clone(),
            data,
        };
        assert_eq!(
            watched.restore(Some(&registry), resource, vec![checkpoint]),
            []
        );
        assert_eq!(registry.read(&key), Some(vec![1]));
        assert_eq!(watched.look(&registry, None), []);
        registry.write(&key, &[2]).unwrap();
        let data = vec![2];
        let saved = HostReport::Saved {
            resource,
            key: key.clone(),
            data,
        };
        assert_eq!(watched.look(&registry, Some(resource)), [saved]);
        assert_eq!(watched.look(&registry, None), []);
        watched.forget(resource);
        registry.write(&key, &[3]).unwrap();
        assert_eq!(watched.look(&registry, None), []);
    }

    #[test]
    fn no_key_leads_out_of_the_registry() {
        let folder = tempfile::tempdir().unwrap();
        let registry = Registry::of(folder.path());
        for name in ["", "..", "a/../../b", "/etc/passwd", "a\\..\\..\\b"] {
            let key = key(CheckpointKind::Crypto, name);
            assert!(registry.write(&key, b"x").is_err(), "{name}");
            assert_eq!(registry.read(&key), None);
        }
    }

    #[test]
    fn without_a_registry_what_has_content_cannot_be_put_in_place() {
        let demo = key(CheckpointKind::Registry, "HKLM/Demo");
        let saved = |data| Checkpoint {
            key: demo.clone(),
            data,
        };
        let mut watched = Watched::default();
        let failed = watched.restore(None, ResourceId(1), vec![saved(None), saved(Some(vec![1]))]);
        assert_eq!(failed, [demo]);
    }
}
