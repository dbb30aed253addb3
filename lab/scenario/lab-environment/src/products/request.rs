//! Tracks a request that the model of a product sends to the cluster service, with a timeout and a
//! retry delay.

use std::time::Duration;

use base::{NodeId, RequestId, Timestamp};
use top::api::{AdminCommand, AdminReply};

use super::Call;
use super::inputs::Update;

/// The pause after a refusal, and how long a reply may take. Both are our choice.
const RETRY: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(30);

/// The state of a model's single outstanding request.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Request {
    #[default]
    Idle,
    /// The request is queued for the backend, which has not assigned its id yet.
    Unnumbered {
        until: Timestamp,
    },
    Pending {
        id: RequestId,
        until: Timestamp,
    },
    Refused {
        retry_at: Timestamp,
    },
}

impl Request {
    pub(super) fn is_idle(self) -> bool {
        matches!(self, Self::Idle)
    }

    pub(super) fn send(&mut self, node: NodeId, command: AdminCommand, update: &mut Update<'_>) {
        let until = update.now + TIMEOUT;
        update.has_reached(until);
        update.effects.calls.push(Call { node, command });
        *self = Self::Unnumbered { until };
    }

    /// Records the request's id; returns false if it was not waiting for one.
    pub(super) fn called(&mut self, id: RequestId) -> bool {
        let Self::Unnumbered { until } = *self else {
            return false;
        };
        *self = Self::Pending { id, until };
        true
    }

    /// Processes a reply or timeout; returns whether the request has just succeeded.
    pub(super) fn poll(&mut self, update: &mut Update<'_>) -> bool {
        let reply = match *self {
            Self::Pending { id, .. } => (update.inputs.reply)(id),
            _ => None,
        };
        match reply {
            Some(AdminReply::Done) => *self = Self::Idle,
            Some(_) => {
                *self = Self::Refused {
                    retry_at: update.now + RETRY,
                }
            }
            None => {}
        }
        if let Self::Pending { until: at, .. } | Self::Refused { retry_at: at } = *self
            && update.has_reached(at)
        {
            *self = Self::Idle;
        }
        reply == Some(&AdminReply::Done)
    }
}
