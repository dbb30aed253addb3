//! Runs scripts that only read on the nodes of a Windows cluster, and fetches their output.

use std::collections::BTreeMap;
use std::time::Duration;

use file::RealCluster;

use crate::cluster::Cluster;
use crate::diagnosis::{self, DIAGNOSIS_MAX};

/// How long a script may run. Listing thousands of resources takes minutes.
const SCRIPT_MAX: Duration = Duration::from_secs(900);
/// How many characters of output one answer carries. Escaping doubles them at most, which stays
/// below the longest line of a session.
const CHUNK: usize = 256 << 10;

/// Sessions with those nodes of a cluster that answer.
#[derive(Debug)]
pub struct Reader {
    cluster: Cluster,
    /// The other nodes, each with the cause and what to do about it.
    pub silent: BTreeMap<String, String>,
}

impl Reader {
    /// Connects to all nodes at once; returns within 30 seconds however many hang.
    #[must_use]
    pub fn connect(file: &RealCluster) -> Self {
        let mut cluster = Cluster::new(file.clone());
        let ping = cluster.aliases().into_iter().map(|it| (it, "'on'".into()));
        let answers = cluster.ask_each(ping.collect(), DIAGNOSIS_MAX).into_iter();
        let explain = |why: String| format!("{why}; {}", diagnosis::advice(file, &why));
        let silent = answers.filter_map(|(node, it)| Some((node, explain(it.err()?))));
        Self {
            silent: silent.collect(),
            cluster,
        }
    }

    /// Returns the nodes that answer, in the order of the subject file.
    #[must_use]
    pub fn nodes(&self) -> Vec<String> {
        let all = self.cluster.file.nodes.iter().map(|(node, _)| node.clone());
        all.filter(|it| !self.silent.contains_key(it)).collect()
    }

    /// Runs a script that prints JSON on these nodes at once, and returns the output of each.
    ///
    /// A node has an error instead if its script fails, takes more than 15 minutes, or prints more
    /// than `bytes_max`.
    pub fn run(
        &mut self,
        nodes: &[String],
        script: &str,
        bytes_max: usize,
    ) -> BTreeMap<String, Result<String, String>> {
        let keep = format!("Save-Output (& {{ {script}\n}})");
        let commands = nodes.iter().map(|it| (it.clone(), keep.clone()));
        let lengths = self.cluster.ask_each(commands.collect(), SCRIPT_MAX);
        let fetch = |(node, length): (String, Result<String, String>)| {
            let output = length.and_then(|it| self.fetch(&node, &it, bytes_max));
            (node, output)
        };
        lengths.into_iter().map(fetch).collect()
    }

    fn fetch(&mut self, node: &str, length: &str, bytes_max: usize) -> Result<String, String> {
        let length = length.parse().ok().filter(|it: &usize| *it <= bytes_max);
        let length = length.ok_or_else(|| format!("it prints more than {bytes_max} bytes"))?;
        let mut output = String::new();
        for start in (0..length).step_by(CHUNK) {
            let command = format!("Read-Output {start} {}", CHUNK.min(length - start));
            let commands = [(node.to_owned(), command)].into();
            for chunk in self.cluster.ask_each(commands, DIAGNOSIS_MAX).into_values() {
                output += &chunk?;
            }
        }
        Ok(output)
    }
}
