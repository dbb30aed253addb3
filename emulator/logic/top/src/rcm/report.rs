//! Proposals to the global update manager: resource states (other than pending ones), owners and
//! administrators' changes.
//!
//! Only one proposal is outstanding at a time. Changes that arise meanwhile go into the next one,
//! with the newest state of each resource. A state that the object table already shows is never
//! proposed.
//!
//! The object table is the cluster's replicated record of owners and states.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use base::limits::{CHANGES_MAX, PROPOSALS_MAX};
use base::{GroupId, ResourceId, ResourceState, Timestamp};
use middle::database::Change;
use middle::gum::{Failure, Ticket};
use middle::object::{ObjectTable, StateChange};

use super::Output;
use super::deadlines::NodeTimer;
use super::turn::Turn;
use crate::api::{AdminCommand, code};
use crate::dll::Reply;
use crate::rcm::requests::commands::{
    Origin, answer_done, answer_no_quorum, handler, refuse, validate,
};
use crate::rcm::requests::dlls::Caller;
use crate::rcm::requests::evict::is_being_evicted;
use crate::rcm::requests::tasks::accept;
use crate::rcm::requests::{Admin, tasks};
use crate::rcm::resources::Resources;
use crate::rcm::supervisor::Supervisor;

/// The delay before the retry of a proposal that was refused because the update queue was full.
const BUSY_WAIT: Duration = Duration::from_millis(100);

/// The action that follows a proposal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Then {
    /// None: applying the update is enough.
    Nothing,
    /// Groups without a living owner (orphans) were placed; any remaining ones are placed next.
    Placed,
    /// A resource DLL gets the reply to its write.
    Reply { caller: Caller, reply: Reply },
    /// An administrator's command is validated once this node holds the global update lock.
    Validate {
        origin: Origin,
        command: AdminCommand,
    },
    /// An administrator's command takes effect and is answered.
    Act {
        origin: Origin,
        command: AdminCommand,
    },
    /// A command that has changed the cluster's settings is answered, because every member now has
    /// the new settings.
    Confirm { origin: Origin },
}

/// Changes that are committed together, with the action that follows.
#[derive(Clone, Debug)]
struct Item {
    changes: Vec<Change>,
    then: Then,
}

impl Item {
    fn waits_for_lock(&self) -> bool {
        matches!(self.then, Then::Validate { .. })
    }
}

/// The proposal queue: all changes of resource control that are not yet committed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Report {
    queue: VecDeque<Item>,
    outstanding: Option<(Ticket, Vec<Item>)>,
    /// The commands of the last proposal, if its outcome is unknown until the next view opens.
    undecided: Vec<(Origin, AdminCommand)>,
    tickets: u64,
    /// The resource states that the object table shows, or will once the outstanding proposal is
    /// applied.
    reported: BTreeMap<ResourceId, ResourceState>,
    /// The resources whose state may differ from `reported`.
    touched: BTreeSet<ResourceId>,
    /// The earliest time for the next proposal.
    pub(crate) not_before: Timestamp,
}

impl Report {
    /// Records that a resource's state may have changed.
    pub(crate) fn touch(&mut self, id: ResourceId) {
        self.touched.insert(id);
    }

    /// Records that the object table shows a resource as Offline, because its group has a new
    /// owner or it was deleted.
    pub(crate) fn assume_offline(&mut self, id: ResourceId) {
        self.reported.insert(id, ResourceState::Offline);
        self.touched.insert(id);
    }

    /// Queues changes.
    pub(crate) fn push(&mut self, changes: Vec<Change>, then: Then) {
        self.queue.push_back(Item { changes, then });
    }

    /// Drops the queued owner changes of a deleted group.
    pub(crate) fn forget_owner(&mut self, deleted: GroupId) {
        let is_its = |change: &Change| match change {
            Change::State(StateChange::GroupOwner { group, .. }) => *group == deleted,
            _ => false,
        };
        for item in &mut self.queue {
            item.changes.retain(|change| !is_its(change));
        }
    }

    /// Returns whether the queue is full.
    pub(crate) fn is_full(&self) -> bool {
        self.queue.len() >= PROPOSALS_MAX
    }

    /// Returns whether a placement of orphans is queued or outstanding.
    pub(crate) fn is_placing(&self) -> bool {
        let sent = self.outstanding.iter().flat_map(|(_, items)| items);
        self.queue
            .iter()
            .chain(sent)
            .any(|item| item.then == Then::Placed)
    }

    /// Returns whether a change of groups or resources was validated and is being committed.
    pub(crate) fn is_changing_objects(&self) -> bool {
        let mut sent = self.outstanding.iter().flat_map(|(_, items)| items);
        sent.any(|it| matches!(&it.then, Then::Act { command, .. } if command.changes_objects()))
    }

    /// Returns whether nothing waits to be sent.
    fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.touched.is_empty()
    }

    fn read(&mut self, objects: &ObjectTable) {
        self.reported = objects
            .resources
            .iter()
            .map(|(id, row)| (*id, row.state))
            .collect();
    }

    fn next_ticket(&mut self) -> Ticket {
        self.tickets += 1;
        Ticket::Resources(self.tickets)
    }
}

impl Admin {
    /// Validates the command that waited for the global update lock; all earlier updates are
    /// applied by then. Always answers with `Propose`, even an empty one, which releases the lock.
    pub(crate) fn locked(
        &mut self,
        turn: &mut Turn<'_, '_>,
        supervisor: &mut Supervisor,
        ticket: Ticket,
    ) {
        let known = turn
            .report
            .outstanding
            .take_if(|(known, _)| *known == ticket);
        let item = known.and_then(|(_, mut items)| items.pop());
        let Some(Then::Validate { origin, command }) = item.map(|item| item.then) else {
            let changes = Vec::new();
            return turn.emit(Output::Propose { ticket, changes });
        };
        let mut items = Vec::new();
        let changes = match (validate(turn, supervisor, &command), origin) {
            _ if tasks::is_repeated(turn, origin, &command) => {
                accept(turn, supervisor, origin, &command);
                Vec::new()
            }
            // The owner has changed since the request arrived, so the command is routed again.
            (Err(_), Origin::Client { node, request })
                if node == turn.me()
                    && handler(turn, &supervisor.groups, &command).is_ok_and(|it| it != node) =>
            {
                self.command(turn, supervisor, request, command);
                Vec::new()
            }
            (Err(refusal), _) => {
                refuse(turn, origin, refusal);
                Vec::new()
            }
            (Ok(mut changes), _) => {
                if (1..CHANGES_MAX).contains(&changes.len()) {
                    changes.extend(tasks::record(origin));
                }
                items.push(Item {
                    changes: changes.clone(),
                    then: Then::Act { origin, command },
                });
                changes
            }
        };
        turn.report.outstanding = Some((ticket, items));
        turn.emit(Output::Propose { ticket, changes });
    }
}

impl Supervisor {
    /// Proposes the queued changes, unless a proposal is outstanding or no view is open.
    pub(crate) fn flush(&self, turn: &mut Turn<'_, '_>) {
        let waits = turn.report.outstanding.is_some() || turn.now() < turn.report.not_before;
        if !self.groups.open || turn.report.is_idle() || waits {
            return;
        }
        if let Some(item) = turn.report.queue.pop_front_if(|item| item.waits_for_lock()) {
            let ticket = turn.report.next_ticket();
            turn.report.outstanding = Some((ticket, vec![item]));
            return turn.emit(Output::Claim { ticket });
        }
        let mut items = Vec::new();
        let mut count = 0;
        while let Some(item) = turn.report.queue.pop_front() {
            let too_many = count + item.changes.len() > CHANGES_MAX && count > 0;
            if too_many || item.waits_for_lock() {
                turn.report.queue.push_front(item);
                break;
            }
            count += item.changes.len();
            items.push(item);
        }
        let states = self.changed_states(turn, CHANGES_MAX.saturating_sub(count));
        items.push(Item {
            changes: states,
            then: Then::Nothing,
        });
        let changes: Vec<Change> = items.iter().flat_map(|i| i.changes.clone()).collect();
        if !changes.is_empty() {
            let ticket = turn.report.next_ticket();
            turn.report.outstanding = Some((ticket, items));
            turn.emit(Output::Propose { ticket, changes });
        }
    }

    /// Returns up to `room` changes for the settled resource states of this node's groups that the
    /// object table does not show yet.
    fn changed_states(&self, turn: &mut Turn<'_, '_>, room: usize) -> Vec<Change> {
        let mut changes = Vec::new();
        for id in std::mem::take(&mut turn.report.touched) {
            let Some(record) = self.resources.records.get(&id) else {
                continue;
            };
            let group = record.group;
            let state = record.state;
            let owned = self.groups.ownership.owner(group) == Some(turn.me())
                && self
                    .groups
                    .records
                    .get(&group)
                    .is_some_and(|group| !group.foreign);
            let known = turn.report.reported.get(&id).copied().unwrap_or_default();
            if state.is_pending() || !owned || known == state {
                continue;
            }
            if changes.len() >= room {
                turn.report.touched.insert(id);
                continue;
            }
            turn.report.reported.insert(id, state);
            changes.push(Change::State(StateChange::Resource {
                resource: id,
                group,
                state,
            }));
        }
        changes
    }

    /// Handles the result of a proposal.
    pub(crate) fn proposal_done(
        &mut self,
        turn: &mut Turn<'_, '_>,
        ticket: Ticket,
        failure: Option<Failure>,
    ) {
        let known = turn
            .report
            .outstanding
            .take_if(|(known, _)| *known == ticket);
        let Some((_, items)) = known else {
            return;
        };
        match failure {
            None => items
                .into_iter()
                .for_each(|item| self.carried_out(turn, item)),
            Some(Failure::Busy) => self.resources.send_again(turn, items),
            Some(failure) => {
                // Until the next view opens nothing can be proposed.
                self.groups.open = false;
                self.end_items(turn, items, failure == Failure::NotReady);
            }
        }
    }

    fn carried_out(&mut self, turn: &mut Turn<'_, '_>, item: Item) {
        let changes_settings = item.changes.iter().any(is_setting);
        match item.then {
            // `locked` has turned a `Validate` into an `Act` already, or refused the command.
            Then::Nothing | Then::Validate { .. } => {}
            Then::Reply { caller, reply } => caller.reply(turn, reply),
            Then::Placed => self.groups.place_orphans(turn),
            Then::Confirm { origin } => answer_done(turn, origin),
            // A barrier (an empty update) ensures that every member has applied the new settings.
            // Until then each member has to assume that another still uses the old timeouts.
            Then::Act {
                origin,
                command: AdminCommand::SetProperty { .. },
            } if changes_settings => {
                let barrier = Change::State(StateChange::Barrier);
                turn.report.push(vec![barrier], Then::Confirm { origin });
            }
            // An eviction in two updates: the first has handed over the node's vote, and the second
            // removes the node.
            Then::Act { origin, command } if is_half_evicted(turn, &command) => {
                turn.report
                    .push(Vec::new(), Then::Validate { origin, command });
            }
            Then::Act { origin, command } => {
                if command.changes_objects() {
                    self.groups.unsettle_all();
                }
                self.carry_out_here(turn, origin, command);
            }
        }
    }

    /// Answers the requests of items whose proposal did not succeed. With `definite` the items were
    /// certainly not committed; otherwise their outcome is unknown.
    fn end_items(&mut self, turn: &mut Turn<'_, '_>, items: Vec<Item>, definite: bool) {
        for item in items {
            if let Then::Reply { caller, .. } = item.then {
                caller.reply(turn, Reply::error(code::NO_QUORUM));
            }
            if let Then::Confirm { origin } = item.then {
                answer_done(turn, origin);
            }
            if let (Then::Act { origin, command }, false) = (&item.then, definite) {
                turn.report.undecided.push((*origin, command.clone()));
            }
            if let Then::Act { origin, command } | Then::Validate { origin, command } = item.then {
                let has_begun = is_half_evicted(turn, &command);
                answer_no_quorum(turn, origin, definite && !has_begun);
            }
        }
        self.resources.reread_states(turn);
        self.groups.retry_leaving();
    }

    /// Stops decisions and proposals until the next view opens.
    pub(crate) fn view_closed(&mut self, turn: &mut Turn<'_, '_>) {
        self.groups.open = false;
        self.drop_unsent(turn);
    }

    /// Drops the queued items, and fails their requests.
    fn drop_unsent(&mut self, turn: &mut Turn<'_, '_>) {
        let items = std::mem::take(&mut turn.report.queue).into();
        self.end_items(turn, items, true);
    }

    /// Ends all proposals of the old view when a new one opens, and rereads the object table.
    pub(crate) fn restart_report(&mut self, turn: &mut Turn<'_, '_>) {
        self.drop_unsent(turn);
        if let Some((_, items)) = turn.report.outstanding.take() {
            self.end_items(turn, items, false);
        }
        // The regroup may have committed the update of a command. The command must then take
        // effect, or the database would show a role as online or a node as drained that is not.
        for (origin, command) in std::mem::take(&mut turn.report.undecided) {
            let is_ours = handler(turn, &self.groups, &command).is_ok_and(|it| it == turn.me());
            if is_ours && tasks::is_committed(turn, origin) {
                self.act(turn, &command);
            }
        }
        turn.report.not_before = Timestamp::ZERO;
        turn.deadlines.set(NodeTimer::Proposal, None);
    }
}

impl Resources {
    /// Records a resource state that an update has put into the object table. If this node runs the
    /// resource but did not report that state, the state came with a change of group or from the
    /// previous owner, and may need correcting.
    pub(crate) fn state_applied(
        &self,
        turn: &mut Turn<'_, '_>,
        id: ResourceId,
        group: GroupId,
        state: ResourceState,
    ) {
        if let Some(record) = self.records.get(&id) {
            // Pending states are never reported, so this forces a new report with the right group.
            let shown = match record.group == group {
                true => state,
                false => ResourceState::OnlinePending,
            };
            turn.report.reported.insert(id, shown);
            turn.report.touch(id);
        }
    }

    fn send_again(&self, turn: &mut Turn<'_, '_>, items: Vec<Item>) {
        for mut item in items.into_iter().rev() {
            // Resource states are collected afresh; all other changes are resent unchanged.
            item.changes.retain(|change| !is_state(change));
            if !item.changes.is_empty() || item.waits_for_lock() {
                turn.report.queue.push_front(item);
            }
        }
        self.reread_states(turn);
        turn.report.not_before = turn.now() + BUSY_WAIT;
        let at = Some(turn.report.not_before);
        turn.deadlines.set(NodeTimer::Proposal, at);
    }

    fn reread_states(&self, turn: &mut Turn<'_, '_>) {
        turn.report.read(&turn.middle().objects);
        turn.report.touched.extend(self.records.keys().copied());
    }
}

fn is_half_evicted(turn: &Turn<'_, '_>, command: &AdminCommand) -> bool {
    match command {
        AdminCommand::EvictNode { node } => is_being_evicted(turn, *node),
        _ => false,
    }
}

fn is_state(change: &Change) -> bool {
    matches!(change, Change::State(StateChange::Resource { .. }))
}

fn is_setting(change: &Change) -> bool {
    matches!(change, Change::Hive(change) if change.concerns_settings())
}
