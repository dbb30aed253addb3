//! `looksalive new`: creates a lab file for the user to edit.

use std::io;
use std::path::PathBuf;

use anyhow::Context;
use clap::{Args, ValueEnum};
use lab_file::edit::{Document, quote};

use crate::arguments::built_in::ENDING;
use crate::arguments::variables::Variables;
use crate::check;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Replaces};

/// A lab that shows the most used keys, faults and expectations.
const COMMON_KEYS: &str = include_str!("common-keys.yaml");

/// Create a commented lab file to start from
#[derive(Debug, Args)]
#[command(after_help = format!("The common keys:\n\n{}", COMMON_KEYS.trim_end()))]
pub(crate) struct New {
    /// The lab's name; the file is called NAME.lab.yaml
    name: String,
    /// The lab to copy: a file, or a built-in lab (`looksalive run` lists them)
    #[arg(long, value_name = "LAB", default_value = "two-node-disk-witness")]
    from: PathBuf,
    /// Start from a short lab of an everyday design
    #[arg(long, value_enum, conflicts_with = "from")]
    template: Option<Template>,
    #[command(flatten)]
    variables: Variables,
}

/// A lab in `topologies/templates`.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Template {
    /// A file server with a client
    FileServer,
    /// An availability group on two sites
    AvailabilityGroup,
    /// A SQL Server failover cluster instance
    SqlInstance,
    /// The same in Azure, behind a load balancer
    SqlInAzure,
    /// A patching round of Hyper-V hosts
    HyperVPatching,
    /// SQL Server on a disk that is replicated between two sites
    StretchCluster,
}

impl Template {
    fn text(self) -> &'static str {
        match self {
            Self::FileServer => include_str!("../../../topologies/templates/file-server.lab.yaml"),
            Self::AvailabilityGroup => {
                include_str!("../../../topologies/templates/availability-group.lab.yaml")
            }
            Self::SqlInAzure => {
                include_str!("../../../topologies/templates/sql-in-azure.lab.yaml")
            }
            Self::SqlInstance => {
                include_str!("../../../topologies/templates/sql-instance.lab.yaml")
            }
            Self::HyperVPatching => {
                include_str!("../../../topologies/templates/hyper-v-patching.lab.yaml")
            }
            Self::StretchCluster => {
                include_str!("../../../topologies/templates/stretch-cluster.lab.yaml")
            }
        }
    }
}

impl New {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let copied =
            || check::load_with(&self.from, &self.variables).map(|it| (it.text, it.scripts));
        let Some((model, scripts)) = self
            .template
            .map(|it| (it.text().to_owned(), Vec::new()))
            .or_else(copied)
        else {
            return Ok(Exit::Usage);
        };
        let name = self.name.strip_suffix(ENDING).unwrap_or(&self.name);
        let text = renamed(&model, name).map_err(anyhow::Error::msg)?;
        let checked = lab_file::check(name, text.as_bytes());
        if !checked.is_good() {
            output::diagnostics(&checked);
            return Ok(Exit::Usage);
        }
        let path = format!("{name}{ENDING}");
        // The copy is the user's own lab file, and needs its secrets to run.
        files::copy(path.as_ref(), Replaces::Nothing, io::Cursor::new(text))?;
        for (script, text) in scripts {
            match platform::create_script(script.as_ref(), text) {
                Ok(()) => output::error(&format!("wrote its script {script}")),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    output::error(&format!("the lab uses your existing {script}"))
                }
                Err(error) => return Err(error).with_context(|| format!("cannot write {script}")),
            }
        }
        output::print(&format!(
            "{path}: run it with `looksalive run {name}`; `new --help` has more keys\n"
        ))?;
        Ok(Exit::Good)
    }
}

/// Returns the text of a lab under another name, without the schema comment for editors.
fn renamed(text: &str, name: &str) -> Result<String, String> {
    let mut document = Document::as_written(text)?;
    document.set(&["name"], &quote(name))?;
    let text = document.text();
    let ours = |line: &&str| !line.starts_with("# yaml-language-server:");
    let lines = text.lines().filter(ours).skip_while(|line| *line == "#");
    Ok(lines.flat_map(|line| [line, "\n"]).collect())
}

#[test]
fn the_lab_in_the_help_is_valid() {
    assert!(lab_file::check("help", COMMON_KEYS.as_bytes()).is_good());
}
