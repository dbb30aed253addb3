//! Runs the read-only PowerShell scripts that list a real cluster and gather its logs.

use std::time::Duration;

use anyhow::{Context, bail};
use import::{INPUT_BYTES_MAX, Input, Part};
use lab_file::{ClusterKind, RealCluster};
use remote_sessions::{Reader, Secrets};

use super::{Contact, LISTING, bundle};
use crate::analysis::import::Refusal;
use crate::terminal::output;

/// The maximum size of one node's zipped logs.
const ZIP_BYTES_MAX: usize = 1 << 30;

/// Checks that the scripts can run on a cluster that was found.
pub(crate) fn windows_cluster(found: Option<RealCluster>) -> Result<RealCluster, Refusal> {
    match found {
        None => Err(Refusal::BAD_SUBJECT_FILE),
        Some(it) if it.kind == ClusterKind::Windows => Ok(it),
        Some(_) => Err(Refusal::of(
            "only `subject: windows` becomes a lab: labs decide as Windows does".to_owned(),
        )),
    }
}

impl Contact {
    /// Opens sessions that only read.
    pub(crate) fn connect(&mut self, cluster: &RealCluster) -> Reader {
        output::error("asking the nodes of the cluster");
        let reader = Reader::connect(cluster);
        self.manifest.versions.extend(reader.versions.clone());
        reader
    }

    /// Runs the collector, and returns its output.
    pub(crate) fn list(&mut self, reader: &mut Reader) -> anyhow::Result<Input> {
        let bytes = listings(reader)
            .inspect_err(|why| self.miss("The configuration".to_owned(), &why.to_string()))?;
        self.listing = Some(bytes.clone());
        Ok(Input {
            name: LISTING.to_owned(),
            bytes,
        })
    }

    /// Gathers the logs of the last `span` from each node, and notes those that are missing.
    pub(crate) fn gather_logs(
        &mut self,
        reader: &mut Reader,
        cluster: &RealCluster,
        span: Duration,
    ) {
        output::error("gathering the logs of the nodes");
        let silent = reader
            .silent
            .clone()
            .into_iter()
            .map(|(node, why)| (node, Err(why)));
        let printed = reader.run(
            &reader.nodes.clone(),
            &import::logs_script(span),
            INPUT_BYTES_MAX,
        );
        for (node, printed) in silent.chain(printed) {
            let fetch = || {
                let problems: Vec<String> =
                    serde_json::from_str(&printed.map_err(anyhow::Error::msg)?)?;
                let mut zip = tempfile::tempfile()?;
                let secrets = Secrets::of(cluster);
                reader
                    .download(&node, &mut zip, ZIP_BYTES_MAX)
                    .map_err(anyhow::Error::msg)?;
                problems
                    .iter()
                    .for_each(|it| self.miss(format!("A log of {node}"), &secrets.hide(it)));
                anyhow::Ok(bundle::add_logs(&mut self.logs, &node, zip, &secrets)?)
            };
            if let Err(why) = fetch() {
                self.miss(format!("The log of {node}"), &why.to_string());
            }
        }
    }
}

/// Runs the script and returns its merged output.
fn listings(reader: &mut Reader) -> anyhow::Result<Vec<u8>> {
    let silent = reader.silent.iter();
    let mut problems: Vec<String> = silent.map(|(node, why)| format!("{node}: {why}")).collect();
    let nodes = reader.nodes.clone();
    let mut run = |nodes: &[String], part: Part| {
        let outputs = reader.run(nodes, &part.script(), INPUT_BYTES_MAX);
        let outputs = outputs.into_iter();
        outputs.map(|(node, it)| it.map_err(|why| format!("{node}: {why}")))
    };
    for name in &nodes {
        // A node whose service is stopped answers too, but with errors instead of the cluster's
        // listings.
        let cluster = run(std::slice::from_ref(name), Part::Cluster).collect::<Result<String, _>>();
        let cluster = cluster.and_then(|it| match import::why_no_cluster(&it) {
            Some(why) => Err(format!("{name}: {why}")),
            None => Ok(it),
        });
        let Ok(cluster) = cluster.map_err(|why| problems.push(why)) else {
            continue;
        };
        let asked = if import::needs_nodes(&cluster) {
            nodes.as_slice()
        } else {
            &[]
        };
        let parts =
            run(asked, Part::Node).filter_map(|it| it.map_err(|why| problems.push(why)).ok());
        let whole = import::merge(&cluster, &parts.collect::<Vec<_>>());
        let whole = whole.context("the collector's output cannot be read")?;
        problems.iter().for_each(|it| output::error(it));
        return Ok(whole.into_bytes());
    }
    bail!("no node lists its cluster:\n  {}", problems.join("\n  "))
}
