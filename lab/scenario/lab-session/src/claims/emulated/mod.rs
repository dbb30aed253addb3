//! Evaluates the claims (the conditions in a scenario's expectations) that need the inside of an
//! emulated lab: its networks, storage and products.

mod addresses;
mod objects;
mod products;
mod view;

use base::NodeState;
use lab_backend::backend::Backend;
use lab_backend::observation::authority;
use lab_backend::words;
use lab_environment::RunState;
use lab_file::model::{Claim, LunRef, NodeClaim, Selector};
use node::NodeSnapshot;

use super::{Found, Mismatch, Truth, asked, contains, text};
use crate::session::Session;

struct Inspector<'a> {
    session: &'a mut Session,
}

impl Inspector<'_> {
    fn evaluate(&mut self, claim: &Claim) -> Truth {
        let found = match claim {
            Claim::Volume {
                group,
                resource,
                nodes,
                is,
            } => self.volume(group, resource, nodes.as_ref(), *is),
            Claim::Replica {
                group,
                resource,
                nodes,
                role,
                is,
            } => self.replicas((group, resource), nodes, *role, *is),
            Claim::Guest {
                group,
                resource,
                is,
                boots,
            } => self.guest((group, resource), *is, *boots),
            Claim::Pool { array, is } => self.pool(array, *is),
            Claim::VirtualDisk { lun, is } => self.virtual_disk(lun, *is),
            Claim::ReplicatedDisk { lun, source, is } => {
                self.replicated_disk(lun, source.as_ref(), *is)
            }
            Claim::Network { networks, is } => self.networks(networks, *is),
            Claim::Nic { nics, is } => self.nics(nics, *is),
            Claim::Node {
                nodes,
                is,
                at: Some(at),
            } => self.nodes_seen(nodes, *is, at),
            Claim::LunHolder { lun, holder } => self.holder(lun, holder.as_ref()),
            Claim::Dns { name, resolves } => {
                self.dns(name, &resolves.iter().map(ToString::to_string).collect())
            }
            Claim::Neighbour {
                address,
                at,
                holder,
            } => self.neighbour(&address.to_string(), at, holder.as_ref()),
            Claim::Log { text, node } => self.log(text, node.as_ref()),
            _ => return Err(Mismatch::Unknown("this claim has no evaluator".to_owned())),
        };
        found.map_err(Mismatch::False)
    }

    /// Checks the state of `nodes` according to the views of the nodes `at`.
    fn nodes_seen(&mut self, nodes: &Selector, is: NodeClaim, at: &Selector) -> Found {
        let selected = self.session.expected_nodes(nodes).map_err(text)?;
        for by in self.session.expected_nodes(at).map_err(text)? {
            let names = &self.session.world().plan.names;
            if self.session.world().run_state(by) == RunState::Frozen {
                return Err(format!("{} is frozen", names.of_node(by)));
            }
            let Some(snapshot) = self.session.world().snapshot(by) else {
                return Err(format!("{} runs no cluster service", names.of_node(by)));
            };
            for node in &selected {
                let view = snapshot
                    .view
                    .is_some_and(|(_, members)| members.contains(*node));
                let standing = snapshot.standings.get(node).copied().unwrap_or_default();
                let own = self.session.observer().node(*node).state;
                let state = match own {
                    NodeState::Joining if *node == by => NodeState::Joining,
                    _ if !view => NodeState::Down,
                    NodeState::Paused => NodeState::Paused,
                    _ => NodeState::Up,
                };
                let (fits, found) = match is {
                    NodeClaim::State(wanted) => (state == wanted, state.label()),
                    NodeClaim::Standing(wanted) => (standing == wanted, standing.label()),
                };
                if !fits {
                    let node = names.of_node(*node);
                    let by = names.of_node(by);
                    return Err(format!("{node} is {} for {by}", found.to_lowercase()));
                }
            }
        }
        Ok(())
    }

    fn holder(&mut self, lun: &LunRef, holder: Option<&Selector>) -> Found {
        let disk = self.session.world().plan.names.disk(lun);
        let disk = disk.ok_or_else(|| format!("there is no logical unit {lun}"))?;
        let held = self.session.world().holder(disk);
        let fits = match (holder, held) {
            (None, held) => held.is_none(),
            (Some(_), None) => false,
            (Some(nodes), Some(held)) => self
                .session
                .expected_nodes(nodes)
                .map_err(text)?
                .contains(&held),
        };
        if fits {
            return Ok(());
        }
        let names = &self.session.world().plan.names;
        let held = held.map_or("nobody".to_owned(), |node| names.of_node(node));
        Err(format!("{lun} is held by {held}"))
    }

    fn log(&mut self, wanted: &str, node: Option<&Selector>) -> Found {
        let asked = asked(&mut Emulated(self.session), node).map_err(text)?;
        let since = self.session.mark().entry;
        let names = &self.session.world().plan.names;
        let mut notices = self.session.world().log.notices(since);
        let logged = notices.any(|(_, by, notice)| {
            asked.contains(by) && contains(&words::notice_text(notice, names), wanted)
        });
        if logged {
            return Ok(());
        }
        Err(format!(
            "no log line since the latest fault contains `{wanted}`"
        ))
    }
}

/// Returns the snapshot of an active member of the newest view.
fn member(world: &dyn Backend) -> Result<&NodeSnapshot, String> {
    authority(world).ok_or_else(|| "no running node belongs to a view with quorum".to_owned())
}

/// The lab of a session, on any backend, as a target.
#[derive(Debug)]
pub struct Emulated<'a>(pub &'a mut Session);
