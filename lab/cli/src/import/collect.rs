//! Runs the read-only PowerShell script that collects the listings for `audit` and `import` on the
//! nodes of a real cluster.

use anyhow::{Context, bail};
use file::ClusterKind;
use import::{INPUT_BYTES_MAX, Input, Part};
use sessions::Reader;

use crate::cluster_name::ClusterName;
use crate::import::{Inputs, Refusal};
use crate::output;

/// Connects to the nodes of a cluster. Returns the sessions, and the cluster's expected name.
pub(crate) fn connect(
    name: &ClusterName,
) -> anyhow::Result<Result<(Reader, Option<String>), Refusal>> {
    let Some(cluster) = name.find()? else {
        return Ok(Err(Refusal::BAD_SUBJECT_FILE));
    };
    if cluster.kind != ClusterKind::Windows {
        let why = "only `subject: windows` becomes a lab: labs decide as Windows does";
        return Ok(Err(Refusal::of(why.to_owned())));
    }
    output::error("asking the nodes of the cluster");
    Ok(Ok((Reader::connect(&cluster), cluster.name)))
}

/// Returns the listings of a cluster. Only commands that read are sent.
pub(super) fn collect(name: &ClusterName) -> anyhow::Result<Result<Inputs, Refusal>> {
    let (mut reader, wanted) = match connect(name)? {
        Ok(connected) => connected,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let files = vec![listings(&mut reader)?];
    let expected = match name {
        ClusterName::File(path) => wanted.map(|it| (path.clone(), it)),
        _ => None,
    };
    Ok(Ok(Inputs { files, expected }))
}

/// Runs the script and returns its merged output, named after the node that listed the cluster.
pub(crate) fn listings(reader: &mut Reader) -> anyhow::Result<Input> {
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
        let (name, bytes) = (name.clone(), whole.into_bytes());
        return Ok(Input { name, bytes });
    }
    bail!("no node lists its cluster:\n  {}", problems.join("\n  "))
}
