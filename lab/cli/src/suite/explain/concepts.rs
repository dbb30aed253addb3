//! Explains the basic terms of clusters and labs.

use super::Explanation;

/// A term, a built-in lab that shows it, and its meaning.
#[rustfmt::skip]
const CONCEPTS: &[(&str, &str, &str)] = &[
    ("quorum", "three-node-majority",
        "The majority of votes that a cluster needs to run. Nodes that are left without it stop \
         their roles, so that two sides never serve at once"),
    ("witness", "two-node-disk-witness",
        "A disk, file share or cloud account with one vote, which decides a tie between the \
         nodes"),
    ("vote", "five-node-dynamic-quorum",
        "What a node or the witness counts towards quorum. Dynamic quorum takes it from a node \
         that has left"),
    ("drain", "patching",
        "Pauses a node and moves its roles to the others, as before maintenance"),
    ("role", "owners-and-failback",
        "Resources that run on one node and move together; PowerShell calls it a group"),
    ("resource", "restart-ladder",
        "One thing that the cluster starts, checks and stops, such as a disk, an address or a \
         service"),
    ("failover", "two-node-disk-witness",
        "The move of a role to another node after its node or one of its resources has failed"),
    ("failback", "owners-and-failback",
        "The move of a role back to a preferred node when that returns"),
    ("heartbeat", "two-networks",
        "A packet by which nodes check each other. After too many are missed, a node counts as \
         down"),
    ("partition", "partition-shapes",
        "A failure of the network that leaves running nodes on sides which cannot reach each \
         other"),
    ("quarantine", "quarantine",
        "Keeps a node out of the cluster for a while after it has left too often"),
    ("lease", "availability-group",
        "The regular handshake between the cluster and a primary replica of SQL Server, without \
         which the replica stops serving"),
    ("reservation", "two-node-disk-witness",
        "The SCSI lock by which one node owns a shared disk"),
    ("looksalive", "restart-ladder",
        "The quick and frequent health check of a resource. If it fails, IsAlive decides"),
    ("isalive", "restart-ladder",
        "The thorough health check of a resource. If it fails, the resource has failed"),
    ("fault", "two-node-disk-witness",
        "A failure that a lab injects: a step `fault` of its file, or `looksalive fault n1 \
         power-off` in a running lab"),
];

/// Looks up a lower-case term, in the singular or the plural.
pub(super) fn of(word: &str) -> Option<Explanation> {
    let (name, lab, meaning) = CONCEPTS
        .iter()
        .find(|(name, ..)| matches!(word.strip_prefix(name), Some("" | "s" | "es")))?;
    Some(Explanation {
        kind: "concept",
        name: (*name).to_owned(),
        meaning: vec![(*meaning).to_owned()],
        labs: vec![(*lab).to_owned()],
        ..Explanation::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_term_is_shown_by_a_built_in_lab() {
        for (term, ..) in CONCEPTS {
            assert!(
                crate::arguments::built_in::names().contains(&of(term).unwrap().labs[0]),
                "{term}"
            );
        }
    }
}
