//! The real cluster that a report is about.

use std::collections::BTreeMap;

use serde::Serialize;

use super::Row;

/// A cluster that existed before the run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct TestedCluster {
    /// Its own name.
    pub name: String,
    /// Its software, such as `Windows Server 2022`.
    pub product: String,
    /// The real names of the nodes that cases call `n1`, `n2` and so on.
    pub nodes: Vec<String>,
    /// The kind of its witness, or `none`.
    pub witness: String,
    /// The settings that expected values were computed from.
    pub settings: BTreeMap<String, u32>,
}

impl TestedCluster {
    /// Replaces `n1`, `n2` and so on by the real names, in all texts of a row.
    pub(crate) fn rename_nodes(&self, row: &mut Row) {
        let compared = row.measurement.iter_mut();
        let compared = compared.flat_map(|it| [&mut it.what, &mut it.expected, &mut it.measured]);
        let of_nodes = row.nodes.iter_mut().flat_map(|it| {
            let texts = [&mut it.node, &mut it.measurement.measured];
            texts.into_iter().chain(&mut it.problem)
        });
        let remarks = row.notes.iter_mut().chain(&mut row.differences);
        let timed = row.times.iter_mut().map(|it| &mut it.what);
        let texts = remarks.chain(&mut row.why).chain(compared);
        for text in texts.chain(of_nodes).chain(timed) {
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
    fn only_whole_names_of_nodes_are_replaced_and_each_once() {
        let cluster = TestedCluster {
            nodes: vec!["n2".into(), "SQL-B".into()],
            ..TestedCluster::default()
        };
        let renamed = cluster.renamed("On n1, [n2 n12] lan1 la-n1 n0 n2");
        assert_eq!(renamed, "On n2, [SQL-B n12] lan1 la-n1 n0 SQL-B");
    }
}
