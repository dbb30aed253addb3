//! The witness manager, which acquires and releases the witness on this node (QRM-3 to QRM-5,
//! DM-8).
//!
//! No other manager reserves the witness disk or locks the share, so all managers see one state.
//! The quorum manager claims the witness when a view (a membership) needs its vote, and the core
//! group's witness resource claims it while that resource is online. A witness that only a view has
//! claimed is released when the core group moves to another member, whose resource then acquires
//! it.
//!
//! The manager publishes [`Status`]. The database manager handles the copy on the witness, and
//! resource control moves the core group to the holder.

mod messages;
#[cfg(test)]
mod tests;

use base::{Manager, Notice, Outbox, ServiceEvent, Timestamp};
use bottom::{clusdisk, share};

pub use messages::{Claim, Event, Input, Output, State, Status};

use crate::Context;
use crate::database::{Change, Input as DatabaseInput, Update};
use crate::object::{CORE_GROUP, StateChange};
use crate::settings::Witness;

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct WitnessManager {
    status: Status,
}

impl WitnessManager {
    fn set(&mut self, state: State, claim: Option<Claim>, out: &mut Outbox<Output>) {
        (self.status.state, self.status.claim) = (state, claim);
        out.push(Output::Publish(self.status));
    }

    fn report(&mut self, state: State, event: Event, out: &mut Outbox<Output>) {
        self.set(state, self.status.claim, out);
        out.push(Output::Event(event));
    }

    fn ask(&self, request: clusdisk::Request, of_share: share::Input, out: &mut Outbox<Output>) {
        match self.status.id.0 {
            Witness::None => {}
            Witness::Disk(disk) => out.push(Output::Disk { disk, request }),
            Witness::Share | Witness::Cloud => out.push(Output::Share(of_share)),
        }
    }

    fn acquire(&mut self, cx: &Context<'_>, claim: Claim, out: &mut Outbox<Output>) {
        let state = match self.status.state {
            State::Free | State::Unusable => State::Acquiring,
            state => state,
        };
        self.set(state, Some(claim), out);
        let for_quorum = claim != Claim::Resource;
        let owns_core_group = owns_core_group(cx);
        let of_share = share::Input::Arbitrate { owns_core_group };
        self.ask(clusdisk::Request::Arbitrate { for_quorum }, of_share, out);
    }

    /// Drops the claim and requests the release of the device. A disk confirms later.
    fn give_up(&mut self, state: State, out: &mut Outbox<Output>) {
        self.set(state, None, out);
        self.ask(clusdisk::Request::Release, share::Input::Release, out);
    }

    fn release(&mut self, out: &mut Outbox<Output>) {
        let is_file = self.status.id.0.is_file();
        let waits = self.status.is_held() && !is_file;
        self.give_up(if waits { State::Releasing } else { State::Free }, out);
        if is_file {
            out.push(Output::Event(Event::Released));
        } else if waits {
            out.push(Output::Event(Event::Releasing));
        }
    }

    /// Releases a witness that records a newer configuration, because this node may not use its
    /// vote.
    fn outdated(&mut self, out: &mut Outbox<Output>) {
        self.give_up(State::Free, out);
        let event = ServiceEvent::ConfigurationOutdated;
        out.push(Output::Notice(Notice::OfService { event }));
        out.push(Output::Event(Event::NotAcquired { unreachable: false }));
    }

    fn settings_changed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let id = cx.facts.settings.witness_id();
        if id != self.status.id {
            self.ask(clusdisk::Request::Release, share::Input::Release, out);
            self.status.id = id;
            self.set(State::Free, None, out);
            out.push(Output::Share(share::Input::Configure { endpoint: id.1 }));
            out.push(Output::Database(DatabaseInput::WitnessReleased));
        }
    }

    /// Returns whether the witness was claimed for a view, but a later view has opened without the
    /// witness. The owner of the core group then needs the witness.
    fn comes_too_late(&self, cx: &Context<'_>) -> bool {
        self.status.claim == Some(Claim::OpeningView) && cx.facts.ready && !owns_core_group(cx)
    }

    fn disk_report(
        &mut self,
        cx: &Context<'_>,
        report: clusdisk::DiskReport,
        out: &mut Outbox<Output>,
    ) {
        use clusdisk::Report;
        let is_transfer = report.is_transfer();
        let disk = report.disk;
        let report = report.report;
        match report {
            // Forward completed reads and writes even for a former witness disk, because the
            // database manager awaits every completion.
            _ if is_transfer => {
                out.push(Output::Database(DatabaseInput::WitnessReport {
                    disk,
                    report,
                }));
            }
            _ if self.status.id.0 != Witness::Disk(disk) => {}
            // Ignore this report: it answers a request from before the release.
            Report::Held if self.status.state == State::Releasing => {}
            Report::Held if self.comes_too_late(cx) => self.release(out),
            Report::Held => {
                self.report(State::Reconciling, Event::Acquired, out);
                out.push(Output::Database(DatabaseInput::WitnessHeld { disk }));
            }
            Report::ArbitrationLost { unreachable } => {
                self.report(State::Free, Event::NotAcquired { unreachable }, out);
            }
            Report::Lost => {
                self.report(State::Free, Event::ReservationLost, out);
                out.push(Output::Database(DatabaseInput::WitnessReleased));
            }
            Report::Released => {
                // A claim that was made after the release is still pending.
                let state = self.status.claim.map_or(State::Free, |_| State::Acquiring);
                self.report(state, Event::Released, out);
                out.push(Output::Database(DatabaseInput::WitnessReleased));
            }
            // Other reports concern the volume on the disk.
            _ => {}
        }
    }

    fn share_report(&mut self, cx: &Context<'_>, report: share::Output, out: &mut Outbox<Output>) {
        match report {
            share::Output::Held { log: Some(log) } if cx.facts.is_behind(&log) => {
                self.outdated(out)
            }
            share::Output::Held { .. } if self.comes_too_late(cx) => self.release(out),
            share::Output::Held { .. } => {
                self.report(State::Held, Event::Acquired, out);
                out.push(Output::Event(Event::Reconciled { tag: cx.facts.tag }));
            }
            share::Output::Lost { unreachable } => {
                self.report(State::Free, Event::NotAcquired { unreachable }, out);
            }
            share::Output::Failed => self.report(State::Free, Event::Failed, out),
            share::Output::Remembers { log } => {
                out.push(Output::Database(DatabaseInput::ShareRemembers { log }));
            }
            // The node's message router passes requests for the share to the I/O layer, so none
            // arrives here.
            share::Output::Share { .. } => {}
        }
    }
}

fn owns_core_group(cx: &Context<'_>) -> bool {
    cx.facts.objects.core_owner() == Some(cx.facts.me)
}

/// Returns whether an update gives the core group to another member. An update from an earlier view
/// may name a node that has left.
fn moves_core_group_away(cx: &Context<'_>, update: &Update) -> bool {
    let others = cx.facts.members().without(cx.facts.me);
    update.changes.iter().any(|change| match change {
        Change::State(StateChange::GroupOwner { group, owner, .. }) => {
            *group == CORE_GROUP && others.contains(*owner)
        }
        _ => false,
    })
}

impl Manager for WitnessManager {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        let state = self.status.state;
        let is_for_view = self.status.is_claimed_by_view();
        match input {
            Input::SettingsChanged => self.settings_changed(cx, out),
            Input::Acquire { claim } => self.acquire(cx, claim, out),
            Input::Keep => self.set(state, Some(Claim::OpenView), out),
            Input::Release => self.release(out),
            Input::Stop if is_for_view => self.release(out),
            Input::Applied { update } if is_for_view && moves_core_group_away(cx, &update) => {
                self.release(out);
            }
            Input::Stop | Input::Applied { .. } => {}
            Input::Disk(report) => self.disk_report(cx, report, out),
            Input::Share(report) => self.share_report(cx, report, out),
            Input::Transfer { disk, request } => out.push(Output::Disk { disk, request }),
            Input::Remember { log } => out.push(Output::Share(share::Input::Remember(log))),
            Input::Reconciled { tag } => {
                let state = if state == State::Reconciling {
                    State::Held
                } else {
                    state
                };
                self.report(state, Event::Reconciled { tag }, out);
            }
            Input::Outdated => self.outdated(out),
            Input::CopyFailed => {
                let state = match state {
                    State::Reconciling | State::Held => State::Unusable,
                    State::Releasing => State::Free,
                    state => state,
                };
                self.report(state, Event::Failed, out);
            }
        }
    }

    fn deadline(&self) -> Option<Timestamp> {
        None
    }

    fn expire(&mut self, _cx: &mut Context<'_>, _out: &mut Outbox<Output>) {}

    fn check(&self, _cx: &Context<'_>) {
        let Status { id, state, claim } = self.status;
        let is_of_disk = matches!(
            state,
            State::Reconciling | State::Unusable | State::Releasing
        );
        assert!(
            !is_of_disk || matches!(id.0, Witness::Disk(_)),
            "{state:?} without a disk"
        );
        assert!(
            state != State::Acquiring || claim.is_some(),
            "acquiring for nobody"
        );
    }
}
