//! Reads the listings of a real cluster from files, folders, standard input, or its nodes.

use std::fs::{self, File};
use std::io::{IsTerminal, Read, stdin};
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use import::{INPUT_BYTES_MAX, Input, Listed, Problem};

use crate::analysis::contact::{Bundle, Contact, windows_cluster};
use crate::arguments::cluster_name::{ClusterFlags, ClusterName};
use crate::terminal::output;
use crate::terminal::progress::during;

#[derive(Debug, Args)]
pub(crate) struct Sources {
    /// Files or folders with the output, in any order, the zip of Get-SddcDiagnosticInfo or of an
    /// earlier --report, or `-` for standard input. Without one, standard input; on a Windows node,
    /// its cluster is asked if nothing comes from there
    #[arg(conflicts_with = "real_cluster")]
    pub(crate) files: Vec<PathBuf>,

    #[command(flatten)]
    cluster: ClusterFlags,
}

/// The reason why the input is refused; `None` if it has been printed already.
#[derive(Debug)]
pub(crate) struct Refusal(Option<String>);

impl Refusal {
    pub(crate) fn of(why: String) -> Self {
        Self(Some(why))
    }

    /// The refusal of a subject file whose errors have been printed already.
    pub(crate) const BAD_SUBJECT_FILE: Self = Self(None);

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

/// The files that were read.
#[derive(Debug)]
pub(crate) struct Inputs {
    pub(crate) files: Vec<Input>,
    /// The path of the subject file (which describes a real cluster and how to reach it), and the
    /// cluster name that this file expects.
    pub(crate) expected: Option<(PathBuf, String)>,
}

impl Inputs {
    pub(crate) fn listed(&self) -> Result<Listed, Refusal> {
        let listed = during("reading the listings", || import::read(&self.files))?;
        let name = &listed.snapshot.cluster.name;
        match &self.expected {
            Some((file, wanted)) if !name.is_empty() && !wanted.eq_ignore_ascii_case(name) => {
                Err(Refusal::of(format!(
                    "the first node belongs to the cluster {name}, and {} says {wanted}",
                    file.display()
                )))
            }
            _ => Ok(listed),
        }
    }
}

impl Sources {
    pub(super) fn names_cluster(&self) -> bool {
        self.cluster.name().is_some()
    }

    pub(crate) fn inputs(&self, contact: &mut Contact) -> anyhow::Result<Result<Inputs, Refusal>> {
        let this_node = ClusterName::by_default().filter(|_| self.files.is_empty());
        let at_console = this_node.clone().filter(|_| stdin().is_terminal());
        if let Some(name) = self.cluster.name().or(at_console) {
            return collect(&name, contact);
        }
        let standard = [PathBuf::from("-")];
        let mut files = Vec::new();
        let mut size = 0;
        for path in if self.files.is_empty() {
            &standard
        } else {
            self.files.as_slice()
        } {
            for file in files_of(path).with_context(|| format!("cannot read {}", path.display()))? {
                let inputs = match unzip(&file) {
                    Ok(Some(listings)) => listings,
                    Ok(None) => vec![read(&file)?],
                    Err(problem) => return Ok(Err(problem.into())),
                };
                size += inputs.iter().map(|it| it.bytes.len()).sum::<usize>();
                if let Err(problem) = import::check_total_size(size, &file.display().to_string()) {
                    return Ok(Err(problem.into()));
                }
                files.extend(inputs);
            }
        }
        // Standard input is empty, as in a scheduled task, so ask the cluster of this node.
        if let Some(name) = this_node.filter(|_| files.iter().all(|it| it.bytes.is_empty())) {
            return collect(&name, contact);
        }
        Ok(Ok(Inputs {
            files,
            expected: None,
        }))
    }
}

/// Returns the listings of a cluster. Only commands that read are sent.
fn collect(name: &ClusterName, contact: &mut Contact) -> anyhow::Result<Result<Inputs, Refusal>> {
    contact.begin()?;
    let cluster = match windows_cluster(name.find()?) {
        Ok(cluster) => cluster,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let mut reader = contact.connect(&cluster);
    let files = vec![contact.list(&mut reader)?];
    let expected = match name {
        ClusterName::File(path) => cluster.name.map(|it| (path.clone(), it)),
        _ => None,
    };
    Ok(Ok(Inputs { files, expected }))
}

/// Returns `path` if it is a file, or else the files in that folder. If some are named after
/// cluster cmdlets, as in a package of Get-SddcDiagnosticInfo, only those are returned.
fn files_of(path: &Path) -> std::io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files: Vec<PathBuf> = fs::read_dir(path)?
        .map(|it| Ok(it?.path()))
        .collect::<std::io::Result<_>>()?;
    let name = |path: &PathBuf| path.file_name().unwrap_or_default().display().to_string();
    files.retain(|it| it.is_file() && import::has_listing_ending(&name(it)));
    let is_named = |path: &PathBuf| import::is_named_after_cmdlet(&name(path));
    if files.iter().any(is_named) {
        files.retain(is_named);
    }
    files.sort();
    Ok(files)
}

/// Returns the listings in a package of Get-SddcDiagnosticInfo, which may be too large to be read
/// whole; `None` for any other file, also for one that [`read`] will fail to open.
fn unzip(path: &Path) -> Result<Option<Vec<Input>>, Problem> {
    let Some(Ok(file)) = path.is_file().then(|| File::open(path)) else {
        return Ok(None);
    };
    output::files::protect(path);
    import::unzip(&path.display().to_string(), file)
}

fn read(path: &Path) -> anyhow::Result<Input> {
    let because = || format!("cannot read {}", path.display());
    output::files::protect(path);
    if path.is_file()
        && let Some(bundle) = File::open(path)
            .and_then(Bundle::open)
            .with_context(because)?
    {
        return bundle.listing().with_context(because);
    }
    if path.as_os_str() == "-" && stdin().is_terminal() {
        output::error("paste the listings, and end with Ctrl-D; or give files, or --cluster NAME");
    }
    let mut bytes = Vec::new();
    let limit = INPUT_BYTES_MAX as u64 + 1;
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
