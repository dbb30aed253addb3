//! The steps of an open view: one update after the other, each member at its own pace.

use base::{NodeId, NodeSet, UpdateKey};

use crate::model::Protocol;
use crate::model::catalog::{Change, Version};
use crate::model::state::{OpenView, Replica, State, Update};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// An update of the volatile tables is proposed.
    ProposeVolatile,
    /// An update of the database that leaves the settings alone.
    ProposeWrite,
    /// A change of the configuration.
    Propose(Change, Version),
    /// A member agrees durably to its next update.
    Agree(NodeId),
    /// The lock owner has enough agreements. It applies the update and acknowledges it.
    Commit(NodeId),
    /// A member hears of a commit.
    Apply(NodeId),
    /// The witness resource comes online on a member.
    TakeWitness(NodeId),
}

impl Protocol {
    pub(crate) fn steps(&self, state: &State, view: &OpenView) -> Vec<Step> {
        let mut steps = Vec::new();
        if view.sending.is_none() && self.may_update(state) {
            steps.extend([Step::ProposeVolatile, Step::ProposeWrite]);
            let held = view.holder.is_some();
            let changes = self
                .catalog
                .accepted(view.head.settings, view.members, held);
            steps.extend(changes.map(|(change, next)| Step::Propose(change, next)));
        }
        let willing = state.willing(&self.catalog, view);
        for node in view.present.iter() {
            let replica = state.replica(node);
            match (replica.prepared, view.sending) {
                (Some(update), _) if view.committed.contains(&update) => {
                    steps.push(Step::Apply(node));
                }
                (Some(_), Some((_, agreed))) => {
                    let is_enough = self.configuration(replica).can_commit(view.members, agreed);
                    steps.extend(is_enough.then_some(Step::Commit(node)));
                }
                _ if willing.contains(node) && next_update(view, replica).is_some() => {
                    steps.push(Step::Agree(node));
                }
                _ => {}
            }
            if view.holder.is_none() && self.catalog.witness(replica.settings).is_some() {
                steps.push(Step::TakeWitness(node));
            }
        }
        steps
    }

    pub(crate) fn step(&self, mut state: State, place: usize, step: Step) -> Option<State> {
        let settings = state.views[place].head.settings;
        match step {
            Step::ProposeVolatile => propose(&mut state, place, settings, false),
            Step::ProposeWrite => propose(&mut state, place, settings, true),
            Step::Propose(_, next) => propose(&mut state, place, next, true),
            Step::Agree(node) => {
                let mut replica = *state.replica(node);
                let view = &mut state.views[place];
                replica.prepared = next_update(view, &replica);
                if let Some((update, agreed)) = &mut view.sending
                    && replica.prepared == Some(*update)
                {
                    agreed.insert(node);
                }
                state.write(&self.catalog, node, replica);
            }
            Step::Commit(node) => {
                commit(&mut state, place);
                return self.step(state, place, Step::Apply(node));
            }
            Step::Apply(node) => {
                let mut replica = *state.replica(node);
                replica.commit();
                state.write(&self.catalog, node, replica);
                let present = state.views[place].present.iter();
                let slowest = present.map(|node| state.replica(node).applied).min()?;
                let committed = &mut state.views[place].committed;
                committed.retain(|update| update.key.number > slowest);
            }
            Step::TakeWitness(node) => {
                state.take_witness(&self.catalog, node).then_some(())?;
                state.views[place].holder = Some(node);
            }
        }
        Some(state)
    }

    /// Whether enough members of a view would agree to one more update.
    pub(crate) fn can_commit(&self, state: &State, view: &OpenView) -> bool {
        let configuration = self.catalog.configuration(view.head.settings);
        configuration.can_commit(view.members, state.willing(&self.catalog, view))
    }
}

fn next_update(view: &OpenView, replica: &Replica) -> Option<Update> {
    let sending = view.sending.map(|(update, _)| update);
    let mut sent = view.committed.iter().copied().chain(sending);
    sent.find(|update| update.key.number == replica.applied + 1)
}

/// The sender is left open until the commit, so that one state stands for every lock owner.
fn propose(state: &mut State, place: usize, settings: Version, persistent: bool) {
    let view = &mut state.views[place];
    let bit = 1 << state.updates;
    let key = UpdateKey {
        number: view.head.applied + 1,
        epoch: view.head.synchronised.epoch,
        sender: view.members.first().unwrap(),
    };
    let update = Update {
        bit,
        key,
        tag_epoch: view.head.tag.next_epoch,
        persistent,
        settings,
    };
    view.sending = Some((update, NodeSet::EMPTY));
    state.updates += 1;
    if !persistent {
        state.volatile |= bit;
    }
}

fn commit(state: &mut State, place: usize) {
    let view = &mut state.views[place];
    let (update, _) = view.sending.take().unwrap();
    view.committed.push(update);
    view.head.prepared = Some(update);
    view.head.commit();
    if update.persistent || !view.tables_are_dropped {
        state.acknowledged |= update.bit;
    }
    if view.is_latest {
        state.current |= update.bit;
    }
}
