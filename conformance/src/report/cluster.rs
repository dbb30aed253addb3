//! The real cluster that a report is about.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Row;

/// A cluster that existed before the run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestedCluster {
    /// Its own name.
    pub name: String,
    /// Its software, such as `Windows Server 2022`.
    pub product: String,
    /// Whether that is Windows. Other software has no release of Windows and its own documents.
    #[serde(skip)]
    pub is_windows: bool,
    /// The patch level of each node that has told it.
    #[serde(default)]
    pub versions: BTreeMap<String, String>,
    /// The real names of the nodes that cases call `n1`, `n2` and so on.
    pub nodes: Vec<String>,
    /// The kind of its witness, or `none`.
    pub witness: String,
    /// The settings that expected values were computed from.
    pub settings: BTreeMap<String, u32>,
}

impl TestedCluster {
    /// Returns the product with its patch level, which is given by node unless all have the same.
    pub(crate) fn release(&self) -> String {
        let mut levels: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for node in &self.nodes {
            let level = self
                .versions
                .get(node)
                .map_or("patch level unknown", |it| it);
            levels.entry(level).or_default().push(node);
        }
        let words = levels.iter().map(|(level, nodes)| match levels.len() {
            1 => format!(", {level}"),
            _ => format!(", {level} on {}", nodes.join(" and ")),
        });
        self.product.clone() + &String::from_iter(words)
    }

    /// Makes a row speak of this cluster: its product, and the real names for `n1`, `n2` and so on.
    pub(crate) fn adapt(&self, row: &mut Row) {
        if !self.is_windows {
            row.leave_windows();
        }
        let compared = row.measurement.iter_mut();
        let compared = compared.flat_map(|it| [&mut it.what, &mut it.expected, &mut it.measured]);
        let of_nodes = row.nodes.iter_mut().flat_map(|it| {
            let texts = [&mut it.node, &mut it.measurement.measured];
            texts.into_iter().chain(&mut it.problem)
        });
        let remarks = row.notes.iter_mut().chain(&mut row.differences);
        let timed = row.times.iter_mut().map(|it| &mut it.what);
        let drawn = row.timeline.iter_mut().flat_map(|it| it.texts());
        let texts = remarks.chain(&mut row.why).chain(compared);
        for text in texts.chain(of_nodes).chain(timed).chain(drawn) {
            *text = self.renamed(text);
        }
    }

    fn renamed(&self, text: &str) -> String {
        let ends_word = |letter: char| !letter.is_alphanumeric() && !"-_".contains(letter);
        let rename = |piece: &str| {
            let word = piece.trim_end_matches(ends_word);
            let number = word
                .strip_prefix('n')
                .and_then(|it| it.parse::<usize>().ok());
            let real = number.and_then(|it| self.nodes.get(it.checked_sub(1)?));
            piece.replacen(word, real.map_or(word, String::as_str), 1)
        };
        text.split_inclusive(ends_word).map(rename).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_that_are_patched_differently_are_named() {
        let mut cluster = TestedCluster {
            product: "Windows Server 2022".into(),
            nodes: vec!["a".into(), "b".into()],
            versions: [("a".into(), "build 2.1".into())].into(),
            ..TestedCluster::default()
        };
        let release = cluster.release();
        assert!(release.ends_with("2022, build 2.1 on a, patch level unknown on b"));
        cluster.versions.insert("b".into(), "build 2.1".into());
        assert_eq!(cluster.release(), "Windows Server 2022, build 2.1");
    }

    #[test]
    fn only_whole_names_of_nodes_are_replaced_and_each_once() {
        let cluster = TestedCluster {
            nodes: vec!["n2".into(), "SQL-B".into()],
            ..TestedCluster::default()
        };
        let renamed = cluster.renamed("On n1, [n2 n12] lan1 la-n1 n0 n2");
        assert_eq!(renamed, "On n2, [SQL-B n12] lan1 la-n1 n0 SQL-B");
    }
}
