//! Where the listings of a real cluster come from: files, folders, standard input, or SSH.

use std::fs::{self, File};
use std::io::{Read, stdin};
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use import::{INPUT_BYTES_MAX, Input, Listed, Problem};

use super::remote;
use crate::output;

/// The endings of the files of a folder that are read.
const ENDINGS: [&str; 4] = ["xml", "json", "csv", "txt"];

#[derive(Debug, Args)]
pub(crate) struct Sources {
    /// Files or folders with the output, in any order; without one, or with `-`, standard input
    pub(crate) files: Vec<PathBuf>,

    /// Query the cluster of this subject file over SSH instead
    #[arg(long, value_name = "FILE", conflicts_with = "files")]
    subject: Option<PathBuf>,
}

/// Why input gives no cluster; `None` if that was said already.
#[derive(Debug)]
pub(crate) struct Refusal(Option<String>);

impl Refusal {
    pub(crate) fn of(why: String) -> Self {
        Self(Some(why))
    }

    pub(crate) fn why(&self) -> &str {
        self.0.as_deref().unwrap_or("the subject file is not valid")
    }

    pub(crate) fn tell(&self) {
        let shown = |it: &String| it.replace(|c: char| c.is_control() && c != '\n', "?");
        self.0.iter().for_each(|it| output::error(&shown(it)));
    }
}

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Self {
        Self::of(problem.to_string())
    }
}

/// What was read.
#[derive(Debug)]
pub(crate) struct Inputs {
    pub(crate) files: Vec<Input>,
    /// The subject file, and the name that it says the cluster has.
    expected: Option<(PathBuf, String)>,
}

impl Inputs {
    pub(crate) fn listed(&self) -> Result<Listed, Refusal> {
        let listed = import::read(&self.files)?;
        let (name, node) = (
            &listed.snapshot.cluster.name,
            self.files.first().map_or("", |it| &it.name),
        );
        match &self.expected {
            Some((file, wanted)) if !name.is_empty() && !wanted.eq_ignore_ascii_case(name) => {
                Err(Refusal::of(format!(
                    "{node} belongs to the cluster {name}, and {} says {wanted}",
                    file.display()
                )))
            }
            _ => Ok(listed),
        }
    }
}

impl Sources {
    pub(crate) fn inputs(&self) -> anyhow::Result<Result<Inputs, Refusal>> {
        if let Some(subject) = &self.subject {
            return ask(subject);
        }
        let standard = [PathBuf::from("-")];
        let mut files = Vec::new();
        for path in if self.files.is_empty() {
            &standard
        } else {
            self.files.as_slice()
        } {
            for file in files_of(path).with_context(|| format!("cannot read {}", path.display()))? {
                files.push(read(&file)?);
            }
        }
        Ok(Ok(Inputs {
            files,
            expected: None,
        }))
    }
}

/// A file itself, or those in a folder. Where some are named after cluster commands, as in a
/// package of Get-SddcDiagnosticInfo, the hundreds of others are left alone.
fn files_of(path: &Path) -> std::io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files: Vec<PathBuf> = fs::read_dir(path)?
        .map(|it| Ok(it?.path()))
        .collect::<std::io::Result<_>>()?;
    files.retain(|it| {
        it.is_file()
            && it
                .extension()
                .is_some_and(|it| ENDINGS.iter().any(|known| it.eq_ignore_ascii_case(known)))
    });
    let is_named = |path: &PathBuf| {
        let name = path
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .to_lowercase()
            .replace('-', "");
        name.starts_with("getcluster") || name.starts_with("getvirtualdisk")
    };
    if files.iter().any(is_named) {
        files.retain(is_named);
    }
    files.sort();
    Ok(files)
}

fn read(path: &Path) -> anyhow::Result<Input> {
    let (mut bytes, limit) = (Vec::new(), INPUT_BYTES_MAX as u64 + 1);
    let (name, result) = match path.as_os_str() == "-" {
        true => (
            "standard input".to_owned(),
            stdin().lock().take(limit).read_to_end(&mut bytes),
        ),
        false => (
            path.display().to_string(),
            File::open(path).and_then(|it| it.take(limit).read_to_end(&mut bytes)),
        ),
    };
    result.with_context(|| format!("cannot read {name}"))?;
    Ok(Input { name, bytes })
}

/// The real cluster of a file; says what is wrong with the file.
pub(crate) fn real_cluster(path: &Path) -> anyhow::Result<Option<file::RealCluster>> {
    let read = file::real_cluster(path);
    let (checked, cluster) = read.with_context(|| format!("cannot read {}", path.display()))?;
    output::error_text(&file::render::render(&checked, output::colour_on_error()));
    Ok(cluster)
}

fn ask(subject: &Path) -> anyhow::Result<Result<Inputs, Refusal>> {
    let Some(cluster) = real_cluster(subject)? else {
        return Ok(Err(Refusal(None)));
    };
    if cluster.kind != file::ClusterKind::Windows {
        return Ok(Err(Refusal::of(
            "only `subject: windows` becomes a lab: labs decide as Windows does".to_owned(),
        )));
    }
    let (name, bytes) = remote::listings(&cluster)?;
    let expected = cluster.name.map(|it| (subject.to_owned(), it));
    Ok(Ok(Inputs {
        files: vec![Input { name, bytes }],
        expected,
    }))
}
