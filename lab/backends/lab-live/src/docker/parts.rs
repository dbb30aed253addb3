//! The entries of a kept lab's inventory that the container engine holds, or is to get.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use durable::seal;

use super::engine::Engine;
use super::kept::{self, Origin};
use super::{container_name, sweep, tags};
use crate::{LabError, LabFolder};

/// A part of one machine.
#[derive(Debug)]
pub(crate) struct Part {
    /// The machine's name.
    pub(crate) machine: String,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    /// A container, with the files outside its volumes.
    Container,
    /// A volume of a container.
    Volume { path: PathBuf, name: String },
    /// The image of a container that is yet to be created.
    Image(Box<Origin>),
    /// The archive for a volume of such a container.
    Archive { path: PathBuf, file: PathBuf },
}

/// The view of an engine on a lab or on one of its snapshots.
#[derive(Debug)]
pub(crate) struct Containers {
    engine: Engine,
    /// The machines whose container exists; none for a snapshot.
    existing: BTreeSet<String>,
    /// The parts of all machines.
    pub(crate) parts: Vec<Part>,
}

impl Containers {
    /// Lists the parts of a lab or a snapshot, whose folder is `data`.
    pub(crate) fn of(lab: &LabFolder, data: &Path) -> Result<Self, LabError> {
        let engine = Engine::of(lab)?;
        let existing = match data == lab.path() {
            true => sweep::machines(&engine, lab.uid())?,
            false => BTreeSet::new(),
        };
        let mut parts = Vec::new();
        for (machine, origin) in kept::read(data)? {
            let exists = existing.contains(&machine);
            let volumes = match exists {
                true => engine.volumes(&container_name(lab.uid(), &machine))?,
                false => origin.volume_names.clone(),
            };
            let mut kinds = Vec::new();
            for (number, path) in origin.volumes.iter().cloned().enumerate() {
                let file = kept::archive(data, &machine, number);
                // Earlier releases deleted an archive as soon as its volume was filled.
                if file.exists() || !(exists || origin.is_created) {
                    kinds.push(Kind::Archive { path, file });
                }
            }
            kinds.push(match exists || origin.is_created {
                true => Kind::Container,
                false => Kind::Image(Box::new(origin)),
            });
            let volumes = volumes.into_iter();
            kinds.extend(volumes.map(|(path, name)| Kind::Volume { path, name }));
            parts.extend(kinds.into_iter().map(|kind| Part {
                machine: machine.clone(),
                kind,
            }));
        }
        Ok(Self {
            engine,
            existing,
            parts,
        })
    }

    /// Describes the loss of a part; `None` if it is there.
    pub(crate) fn loss(&self, part: &Part) -> Result<Option<String>, LabError> {
        let machine = &part.machine;
        let gone = |what: String| format!("the engine no longer has the {what}");
        Ok(match &part.kind {
            Kind::Container => {
                (!self.existing.contains(machine)).then(|| gone(format!("container of {machine}")))
            }
            Kind::Volume { path, name } => (!self.engine.has_volume(name)?)
                .then(|| gone(format!("volume {} of {machine} ({name})", path.display()))),
            Kind::Image(origin) => tags::source(&self.engine, origin)?.is_none().then(|| {
                gone(format!(
                    "image {} with the files of {machine}",
                    origin.image
                ))
            }),
            Kind::Archive { path, file } => {
                let sound = seal::Seal::Length(0).check(file);
                let damage = sound.and_then(|()| seal::verify(file)).err();
                damage.map(|damage| format!("the volume {} of {machine}: {damage}", path.display()))
            }
        })
    }
}
