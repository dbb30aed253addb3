//! Evaluates the claims of a lab file (the conditions in its expectations) on a [`ClusterView`], as
//! true, false or unknown.

mod emulated;
mod groups;
mod nodes;
mod view;

use base::{GroupState, NodeSet};
use lab_file::model::{Bounds, Claim, Selector};

use crate::session::Unfit;
pub use emulated::Emulated;
pub use groups::Checked;
pub use view::{ClusterView, Membership, NodeView, Observed};

/// The reason why a claim is not known to be true.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Mismatch {
    /// The claim is false; the text says what was found instead.
    #[error("{0}")]
    False(String),
    /// Something that it needs was not observed.
    #[error("{0}")]
    Unknown(String),
}

/// The value of a claim; `Ok` if it is true.
pub type Truth = Result<(), Mismatch>;

/// The result of a check that is never unknown; an error says what was found instead.
pub type Found = Result<(), String>;

/// Evaluates a claim; `checked` is what earlier calls have found out about the same claim.
pub fn evaluate(claim: &Claim, view: &mut dyn ClusterView, checked: &mut Checked) -> Truth {
    let mut evaluate = Evaluator { view };
    match claim {
        Claim::Cluster { is, at } => evaluate.cluster(*is, at.as_ref()),
        Claim::Group(claim) => evaluate.groups(claim, checked),
        Claim::Resource {
            group,
            resource,
            is,
            status_contains,
        } => evaluate.resource(group, resource, *is, status_contains.as_deref()),
        Claim::Node {
            nodes,
            is,
            at: None,
        } => evaluate.nodes(nodes, *is),
        Claim::Vote { nodes, has_vote } => evaluate.vote(nodes, *has_vote),
        Claim::Witness(is) => evaluate.witness(*is),
        Claim::Votes { total, have, need } => evaluate.votes(*total, *have, *need),
        Claim::Event { id, node } => evaluate.event(*id, node.as_ref()),
        // The player evaluates these itself, because it owns the clients and the commands.
        Claim::Workload { name, .. } => refuted(format!("nobody has looked for {name}")),
        Claim::Exec { .. } => refuted("its command was not run".to_owned()),
        _ => view.inspect(claim),
    }
}

/// Returns whether a claim has no value until a regroup ends, because it is about what the members
/// agree on.
pub fn awaits_regroup(claim: &Claim, view: &mut dyn ClusterView) -> bool {
    let at = match claim {
        Claim::Cluster { at, .. } => at.as_ref(),
        Claim::Vote { .. } | Claim::Votes { .. } | Claim::Network { .. } | Claim::Nic { .. } => {
            None
        }
        // The owner of a role that does not run is known only from the members' table.
        Claim::Group(it)
            if (it.node.is_some() || it.site.is_some())
                && it.is != Some(GroupState::Online)
                && it.owners.is_none() =>
        {
            None
        }
        _ => return false,
    };
    let nodes = asked(view, at).unwrap_or_default();
    let has = |membership| {
        view.members(nodes, membership)
            .is_ok_and(|it| !it.is_empty())
    };
    has(Membership::Regrouping) && !has(Membership::Active)
}

struct Evaluator<'a> {
    view: &'a mut dyn ClusterView,
}

impl Evaluator<'_> {
    fn names(&self, nodes: NodeSet) -> String {
        let names = &self.view.plan().names;
        let nodes: Vec<String> = nodes.iter().map(|node| names.of_node(node)).collect();
        nodes.join(", ")
    }
}

/// Returns the nodes that a selector picks; all without one.
fn asked(view: &mut dyn ClusterView, nodes: Option<&Selector>) -> Observed<NodeSet> {
    match nodes {
        None => Ok(view.plan().all()),
        Some(nodes) => Ok(view
            .select(nodes)
            .map_err(unselected)?
            .into_iter()
            .collect()),
    }
}

fn refuted(found: String) -> Truth {
    Err(Mismatch::False(found))
}

fn within(bounds: Bounds, count: u32) -> bool {
    let Bounds { at_least, at_most } = bounds;
    count >= at_least && at_most.is_none_or(|most| count <= most)
}

fn contains(text: &str, wanted: &str) -> bool {
    text.to_lowercase().contains(&wanted.to_lowercase())
}

fn text(why: impl ToString) -> String {
    why.to_string()
}

/// Returns the value of a claim whose selector has picked nothing.
fn unselected(why: Unfit) -> Mismatch {
    match why {
        Unfit::NobodyToAsk => Mismatch::Unknown(why.to_string()),
        _ => Mismatch::False(why.to_string()),
    }
}
