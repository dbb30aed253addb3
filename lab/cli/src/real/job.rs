//! `looksalive job`: the manifest of a Kubernetes Indexed Job that spreads a run over machines.
//! Nothing here contacts a Kubernetes cluster: `kubectl apply` does.

mod manifest;

use std::path::{Component, Path, PathBuf};

use anyhow::Context;
use clap::{Args, Subcommand};

use crate::arguments::shard;
use crate::check;
use crate::seeds::swarm::Attack;
use crate::suite::{conformance, merge};
use crate::terminal::exit::Exit;
use crate::terminal::output;
use manifest::{LabFile, Pods};

/// The largest lab file in bytes; a `ConfigMap` holds 1 MiB including its metadata.
const LAB_MAX: usize = 1_000_000;

/// Print a Kubernetes manifest that spreads a run over many machines
#[derive(Debug, Args)]
pub(crate) struct Job {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Run many seeds of random faults
    Swarm {
        #[command(flatten)]
        attack: Attack,
        #[command(flatten)]
        spread: Spread,
    },
    /// Run the conformance suite
    Conformance {
        #[command(flatten)]
        suite: conformance::Suite,
        #[command(flatten)]
        spread: Spread,
    },
    /// Merge the results that the shards have written to their volume so far
    Merge {
        #[command(flatten)]
        place: Place,
    },
    /// Internal: the readiness probe of a pod, which fails when its shard has found a failure
    #[command(hide = true)]
    Probe {
        /// The folder that the shard was given with --report
        folder: PathBuf,
    },
}

/// The number of shards, and where they run.
#[derive(Debug, Args)]
struct Spread {
    /// Number of shards; each is a pod with one CPU
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    shards: u32,
    #[command(flatten)]
    place: Place,
}

/// Where the Job runs.
#[derive(Debug, Args)]
struct Place {
    /// The name of the Job, and of the folder with its results
    #[arg(long, value_name = "NAME", default_value = "looksalive", value_parser = name)]
    name: String,
    /// The container image; default: the one that `looksalive image` writes
    #[arg(long, value_name = "IMAGE")]
    image: Option<String>,
    /// An existing PersistentVolumeClaim for the results; by default the manifest creates a
    /// ReadWriteMany one
    #[arg(long, value_name = "NAME", value_parser = name)]
    claim: Option<String>,
}

impl Job {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let (place, manifest) = match self.what {
            What::Swarm { mut attack, spread } => {
                if u64::from(spread.shards) > attack.seeds {
                    output::error("there are fewer --seeds than --shards");
                    return Ok(Exit::Usage);
                }
                let lab = match &attack.file {
                    None => None,
                    Some(path) => match lab(&path.clone(), &mut attack)? {
                        Some(lab) => Some(lab),
                        None => return Ok(Exit::Usage),
                    },
                };
                let argv = attack.argv(lab.as_ref().map(|it| Path::new(&it.path)));
                (spread.place, Manifest::Shards(spread.shards, argv, lab))
            }
            What::Conformance { suite, .. } if suite.has_secret() => {
                output::error("a manifest must not hold a CHAP secret; leave it out of --subject");
                return Ok(Exit::Usage);
            }
            What::Conformance { suite, spread } => (
                spread.place,
                Manifest::Shards(spread.shards, suite.argv(), None),
            ),
            What::Merge { place } => (place, Manifest::Merge),
            What::Probe { folder } => return probe(&folder),
        };
        output::print(&manifest.text(place)?)?;
        Ok(Exit::Good)
    }
}

/// Prints the shard's first failure, if it has one, and then returns [`Exit::Failed`]. Kubernetes
/// shows a failed probe's output as an event, so the pod needs no permission to create events.
fn probe(folder: &Path) -> anyhow::Result<Exit> {
    let Some(failure) = merge::first_failure(folder, shard::of_engine())? else {
        return Ok(Exit::Good);
    };
    output::print(&failure)?;
    Ok(Exit::Failed)
}

/// The kind of manifest to print.
enum Manifest {
    /// The number of shards, their command, and its lab file if it needs one.
    Shards(u32, Vec<String>, Option<LabFile>),
    Merge,
}

impl Manifest {
    fn text(self, place: Place) -> anyhow::Result<String> {
        let image = match place.image {
            Some(image) => image,
            None => {
                let program =
                    std::env::current_exe().context("cannot find the looksalive executable")?;
                lab_live::docker::image_name(&program)
                    .context("cannot read the looksalive executable")?
            }
        };
        let results = format!("/results/{}", place.name);
        let claim = place.claim.clone();
        let pods = |name, command| Pods {
            name,
            image,
            claim: place.claim.unwrap_or_else(|| place.name.clone()),
            command,
            results: results.clone(),
        };
        Ok(match self {
            Self::Merge => {
                let name = format!("{}-merge", place.name);
                pods(name, vec!["merge".to_owned(), results.clone()]).once()
            }
            Self::Shards(shards, mut command, lab) => {
                command.extend(["--report".to_owned(), results.clone()]);
                let pods = pods(place.name.clone(), command);
                pods.indexed(shards, claim.is_none(), lab.as_ref())
            }
        })
    }
}

/// Loads a lab file for the pods. A relative path is kept, so that the printed replay commands also
/// work on this computer.
fn lab(path: &Path, attack: &mut Attack) -> anyhow::Result<Option<LabFile>> {
    let Some(lab) = check::load_with(path, &attack.variables) else {
        return Ok(None);
    };
    attack.resolve(&lab);
    if lab.text.len() > LAB_MAX {
        output::error(
            "the lab file exceeds the 1 MB that a job can carry; put it into an image of your own",
        );
        return Ok(None);
    }
    let is_below = path
        .components()
        .all(|it| matches!(it, Component::Normal(_)));
    let inside = match is_below {
        true => path,
        false => Path::new(path.file_name().context("a lab file has a name")?),
    };
    Ok(Some(LabFile {
        path: inside.display().to_string(),
        text: lab_file::secrets::redacted(&lab.text).text,
    }))
}

/// Validates a Job's name, leaving room for the suffixes that Kubernetes adds to name its pods.
fn name(text: &str) -> Result<String, String> {
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let ends = text.starts_with('-') || text.ends_with('-') || text.is_empty();
    if ends || text.len() > 50 || !text.chars().all(inner) {
        return Err("write up to 50 small letters, digits and dashes between them".to_owned());
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_those_of_hosts() {
        assert!(name("nightly-2").is_ok());
        for bad in ["", "-a", "a-", "Nightly", "a.b", "a b", &"a".repeat(51)] {
            assert!(name(bad).is_err(), "{bad}");
        }
    }
}
