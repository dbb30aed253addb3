//! `looksalive import`: writes a lab file from PowerShell listings of a real cluster.

mod destination;
mod plan;
mod prediction;
mod sources;

use base::Generation;
use clap::Args;
use import::{Model, Note, NoteKind};

use crate::analysis::contact::Contact;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::progress::during;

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
    #[arg(long = "release", value_name = "RELEASE")]
    generation: Option<Generation>,

    #[command(flatten)]
    destination: destination::Destination,
}

impl Import {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.write()? {
            Ok(()) => Ok(Exit::Good),
            Err(refusal) => {
                refusal.tell();
                Ok(Exit::Usage)
            }
        }
    }

    fn write(&self) -> anyhow::Result<Result<(), Refusal>> {
        // Asking a cluster takes long, so a file that is in the way is refused first.
        let text = match self.destination.check() {
            Err(refusal) => Err(refusal),
            Ok(()) if self.query => Ok(import::REPLICA_QUERY.to_owned()),
            Ok(()) if self.commands => Ok(import::COLLECTOR.to_owned()),
            Ok(()) => self.lab_file()?,
        };
        let text = match text {
            Ok(text) if self.plan.test_plan && self.destination.is_redirected() => {
                plan::in_ascii(&text)
            }
            Ok(text) => text,
            Err(refusal) => return Ok(Err(refusal)),
        };
        self.destination.write(&text)?;
        if self.plan.test_plan {
            output::error(&during("simulating the plan", || prediction::of(&text)));
        }
        Ok(Ok(()))
    }

    fn lab_file(&self) -> anyhow::Result<Result<String, Refusal>> {
        let listed = self
            .sources
            .inputs(&mut Contact::default())?
            .and_then(|it| it.listed());
        Ok(listed.and_then(|mut listed| {
            // A failover test must know every role, since its steps can interrupt any.
            if !self.plan.test_plan {
                during("checking the roles", || {
                    listed.leave_out_invalid_roles(self.generation)
                })?;
            }
            let model = during("building the lab", || Model::of(&listed, self.generation));
            if self.plan.test_plan {
                return self.plan.lab_file(&model, self.sources.names_cluster());
            }
            let lost = self
                .lose
                .as_deref()
                .map(|it| member(&model, it))
                .transpose()?;
            let text = during("writing the lab", || model.lab_file(lost))?;
            tell(model.notes.all().filter(|it| !it.is_detail));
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

fn tell(notes: impl Iterator<Item = Note>) {
    for note in notes {
        let level = if note.kind == NoteKind::Inconclusive {
            "warning: "
        } else {
            ""
        };
        let line = format!("{level}{}: {note}", note.kind.heading().to_lowercase());
        output::error(&line.replace(char::is_control, "?"));
    }
}
