//! `looksalive import`: the lab file of a real cluster, from what PowerShell lists of it.

mod group;
mod lab;
mod listing;
mod names;
mod real;
mod remote;

use std::fs::File;
use std::io::{Read, stdin};
use std::path::{Path, PathBuf};

use anyhow::Context;
use base::Generation;
use clap::Args;
use file::{Checked, Diagnostic, Rule};

use crate::exit::Exit;
use crate::output;
use lab::Written;
use listing::Listing;
use real::{Kind, Real};

/// Create a lab file from PowerShell listings of a real cluster
///
/// Needs the output of Get-ClusterNode, Get-ClusterNetwork, Get-ClusterGroup and
/// Get-ClusterResource, as tables or with `| Format-List *`, which adds votes, subnets and
/// policies. It also reads Get-ClusterResourceDependency, Get-ClusterParameter,
/// Get-ClusterOwnerNode, Get-ClusterNetworkInterface, Get-ClusterSharedVolume and Get-Cluster.
/// --commands prints all of them, to paste at once. Nothing on the cluster is changed.
#[derive(Debug, Args)]
pub(crate) struct Import {
    /// Files with the output, in any order; without one, or with `-`, standard input
    files: Vec<PathBuf>,
    /// Query the cluster of this subject file over SSH instead
    #[arg(long, value_name = "FILE", conflicts_with = "files")]
    subject: Option<PathBuf>,
    /// Print the PowerShell commands to run on a node
    #[arg(long, conflicts_with_all = ["files", "subject", "lose", "generation"])]
    commands: bool,
    /// The scenario is the loss of this node; default: of each, one after the other
    #[arg(long, value_name = "NODE")]
    lose: Option<String>,
    /// The release of the cluster, if the listings do not show it; default: 2022
    #[arg(long, value_name = "GENERATION")]
    generation: Option<Generation>,
}

impl Import {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if self.commands {
            output::print(remote::commands())?;
            return Ok(Exit::Good);
        }
        let listed = match &self.subject {
            Some(subject) => ask(subject)?,
            None => self.pasted()?,
        };
        let Some(listings) = listed else {
            return Ok(Exit::Usage);
        };
        let real = Real::of(listings);
        if !self.is_enough(&real) {
            return Ok(Exit::Usage);
        }
        let written = lab::write(&real, self.generation, self.lose.as_deref());
        output::print(&written.text)?;
        let checked = file::check("the lab", written.text.as_bytes());
        tell(&written);
        show(&checked);
        Ok(match checked.is_good() {
            true => Exit::Good,
            false => Exit::Usage,
        })
    }

    /// What stands in the files; `None` when something in them cannot be read, which was said.
    fn pasted(&self) -> anyhow::Result<Option<Vec<Listing>>> {
        let standard = [PathBuf::from("-")];
        let files = match self.files.as_slice() {
            [] => standard.as_slice(),
            files => files,
        };
        let mut listings = Vec::new();
        for path in files {
            let (name, bytes) = read(path)?;
            let Some(found) = listed(&name, &bytes) else {
                return Ok(None);
            };
            listings.extend(found);
        }
        Ok(Some(listings))
    }

    fn is_enough(&self, real: &Real) -> bool {
        let missing: Vec<String> = real
            .missing()
            .iter()
            .map(|it| format!("Get-{}", it.noun()))
            .collect();
        if !missing.is_empty() {
            output::error(&format!(
                "nothing here was printed by {}; paste it with the names of its columns",
                missing.join(", ")
            ));
            return false;
        }
        if !real.is_possible() {
            output::error("no cluster has so many nodes, groups or resources");
            return false;
        }
        let Some(lost) = &self.lose else {
            return true;
        };
        let nodes = real.all(Kind::Node).iter().filter_map(|it| it.get("Name"));
        let nodes: Vec<&str> = nodes.collect();
        let is_there = nodes.iter().any(|it| it.eq_ignore_ascii_case(lost));
        if !is_there {
            output::error(&format!(
                "there is no node {lost}, but {}",
                nodes.join(", ")
            ));
        }
        is_there
    }
}

/// The real cluster of a file; says what is wrong with the file.
pub(crate) fn real_cluster(path: &Path) -> anyhow::Result<Option<file::RealCluster>> {
    let read = file::real_cluster(path);
    let (checked, cluster) = read.with_context(|| format!("cannot read {}", path.display()))?;
    show(&checked);
    Ok(cluster)
}

/// What the cluster of a file lists of itself.
fn ask(subject: &Path) -> anyhow::Result<Option<Vec<Listing>>> {
    let Some(cluster) = real_cluster(subject)? else {
        return Ok(None);
    };
    if cluster.kind != file::ClusterKind::Windows {
        output::error("only `subject: windows` becomes a lab: labs decide as Windows does");
        return Ok(None);
    }
    let (node, bytes) = remote::listings(&cluster)?;
    let listings = listed(&node, &bytes);
    let real = Real::of(listings.clone().unwrap_or_default());
    let name = real.one(Kind::Cluster).and_then(|it| it.get("Name"));
    match (&cluster.name, name) {
        (Some(wanted), Some(name)) if !wanted.eq_ignore_ascii_case(name) => {
            let file = subject.display();
            output::error(&format!(
                "{node} belongs to the cluster {name}, and {file} says {wanted}"
            ));
            Ok(None)
        }
        _ => Ok(listings),
    }
}

/// Name and content of a file, or of standard input.
fn read(path: &Path) -> anyhow::Result<(String, Vec<u8>)> {
    let mut bytes = Vec::new();
    let limit = file::FILE_BYTES_MAX as u64 + 1;
    let (name, result) = if path.as_os_str() == "-" {
        let result = stdin().lock().take(limit).read_to_end(&mut bytes);
        ("standard input".to_owned(), result)
    } else {
        let file = File::open(path);
        let result = file.and_then(|it| it.take(limit).read_to_end(&mut bytes));
        (path.display().to_string(), result)
    };
    result.with_context(|| format!("cannot read {name}"))?;
    Ok((name, bytes))
}

/// The listings in a text; says what is wrong with it.
fn listed(name: &str, bytes: &[u8]) -> Option<Vec<Listing>> {
    let (source, problem) = file::read(name, bytes);
    let found = match problem {
        Some(problem) => Err(problem),
        None => listing::listings(source.text()).map_err(|it| crooked(&source, it.line)),
    };
    match found {
        Ok(found) => Some(found),
        Err(problem) => {
            show(&Checked {
                source,
                diagnostics: vec![problem],
                omitted: 0,
                lab: None,
                old_defaults: file::OldDefaults::default(),
            });
            None
        }
    }
}

fn crooked(source: &file::Source, line: usize) -> Diagnostic {
    let start: usize = source
        .text()
        .split_inclusive('\n')
        .take(line)
        .map(str::len)
        .sum();
    let span = source.line_span(start);
    let message = "this line does not fit the columns above it";
    Diagnostic::error(Rule::Syntax, span, message)
        .hint("paste the text with all its spaces, or save it with `| Out-File cluster.txt`")
}

fn show(checked: &Checked) {
    output::error_text(&file::render::render(checked, output::colour_on_error()));
}

/// What the lab has of its own.
fn tell(written: &Written) {
    if written.guessed {
        output::error(
            "subnets, addresses or dependencies that were not listed are made up; \
             `looksalive import --help` names the commands that list them",
        );
    }
    if !written.missing.is_empty() {
        let types: Vec<&str> = written.missing.iter().map(String::as_str).collect();
        output::error(&format!(
            "labs do not have these types, so a program stands for each resource: {}",
            types.join(", ")
        ));
    }
}
