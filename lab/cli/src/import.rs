//! `looksalive import`: writes a lab file from PowerShell listings of a real cluster.

mod plan;
mod sources;

use base::Generation;
use clap::Args;
use import::{Model, NoteKind};

use crate::contact::Contact;
use crate::exit::Exit;
use crate::output;

pub(crate) use sources::{Refusal, Sources};

/// Create a lab file from PowerShell listings of a real cluster
///
/// The best input is the file of the script that --commands prints. Otherwise it needs the output
/// of Get-ClusterNode, Get-ClusterNetwork, Get-ClusterGroup and Get-ClusterResource: tables, lists,
/// CSV, JSON or Clixml. What is assumed or not modelled is said, and stands at the top of the lab
/// file. Nothing on the cluster is changed.
#[derive(Debug, Args)]
pub(crate) struct Import {
    #[command(flatten)]
    sources: Sources,

    /// Print the read-only PowerShell script to run on a node; it writes cluster.json
    #[arg(long, conflicts_with_all = ["files", "subject", "cluster", "lose", "generation"])]
    commands: bool,

    /// Print the T-SQL query that lists the replicas of availability groups; the script runs it too
    #[arg(long, conflicts_with_all = ["files", "subject", "cluster", "lose", "generation"])]
    #[arg(conflicts_with = "commands")]
    query: bool,

    /// The scenario is the loss of this node; default: of each, one after the other
    #[arg(long, value_name = "NODE")]
    lose: Option<String>,

    #[command(flatten)]
    plan: plan::PlanFlags,

    /// The release of the cluster, if the listings do not show it; default: 2022
    #[arg(long = "release", alias = "generation", value_name = "RELEASE")]
    generation: Option<Generation>,
}

impl Import {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if self.commands || self.query {
            output::print(if self.query {
                import::REPLICA_QUERY
            } else {
                import::COLLECTOR
            })?;
            return Ok(Exit::Good);
        }
        match self.lab_file()? {
            Ok(text) => output::print(&text)
                .map(|()| Exit::Good)
                .map_err(Into::into),
            Err(refusal) => {
                refusal.tell();
                Ok(Exit::Usage)
            }
        }
    }

    fn lab_file(&self) -> anyhow::Result<Result<String, Refusal>> {
        let listed = self
            .sources
            .inputs(&mut Contact::default())?
            .and_then(|it| it.listed());
        Ok(listed.and_then(|listed| {
            let model = Model::of(&listed, self.generation);
            if self.plan.test_plan {
                return self.plan.lab_file(&model, self.sources.names_cluster());
            }
            let lost = self
                .lose
                .as_deref()
                .map(|it| member(&model, it))
                .transpose()?;
            let text = model.lab_file(lost)?;
            tell(&model);
            Ok(text)
        }))
    }
}

/// Returns the lab's name of the node that `--lose` names, which must be up.
fn member<'a>(model: &'a Model, name: &str) -> Result<&'a str, Refusal> {
    let mut nodes = model.snapshot.nodes.iter();
    let all: Vec<&str> = nodes.clone().map(|it| model.real_name(&it.name)).collect();
    match nodes.find(|it| model.real_name(&it.name).eq_ignore_ascii_case(name)) {
        Some(node) if node.state.is_member() => Ok(&node.name),
        Some(_) => Err(Refusal::of(format!(
            "{name} is down already; name a node that is up"
        ))),
        None => Err(Refusal::of(format!(
            "there is no node {name}, but {}",
            all.join(", ")
        ))),
    }
}

fn tell(model: &Model) {
    for note in model.notes.all() {
        let level = if note.kind == NoteKind::Inconclusive {
            "warning: "
        } else {
            ""
        };
        let line = format!("{level}{}: {note}", note.kind.heading().to_lowercase());
        output::error(&line.replace(char::is_control, "?"));
    }
}
