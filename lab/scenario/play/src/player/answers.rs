//! What an administrator does in a step: asked of whoever can be asked, and judged by the answers.

use std::time::Duration;

use base::{RequestId, Timestamp};
use file::model::Action;
use top::api::AdminReply;

use super::Player;
use crate::report::Verdict;
use crate::session::Unfit;
use crate::stage::Stage;

/// How long an action waits for the cluster's answer.
const ANSWER_MAX: Duration = Duration::from_secs(90);

/// An action whose answers are awaited.
pub(super) struct Answers<'s> {
    action: &'s Action,
    row: usize,
    /// None while no member could be asked: a cluster is between two views for some seconds after
    /// each loss of a node, and takes calls again after that.
    requests: Option<Vec<RequestId>>,
    until: Timestamp,
}

impl<'s> Answers<'s> {
    /// Those to `action`, which is the step of this row of the report.
    pub(super) fn to(action: &'s Action, row: usize, now: Timestamp) -> Self {
        Self {
            action,
            row,
            requests: None,
            until: now + ANSWER_MAX,
        }
    }

    /// When it has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Timestamp {
        self.until
    }

    pub(super) fn poll<W: Stage>(&mut self, player: &mut Player<'_, W>) -> bool {
        let is_late = player.now() >= self.until;
        let requests = match &mut self.requests {
            Some(requests) => requests,
            None => match player.session.act(self.action) {
                Ok(requests) => self.requests.insert(requests),
                Err(Unfit::NobodyToAsk) if !is_late => return false,
                Err(why) => {
                    player.decide(self.row, Verdict::Inconclusive, Some(why.to_string()));
                    return true;
                }
            },
        };
        let wanted = match self.action {
            Action::ReadVolume { value, .. } => Some(value.as_str()),
            _ => None,
        };
        let expected = match self.action {
            Action::Refused { code, .. } => Some(*code),
            _ => None,
        };
        let carried_out = expected.map(|it| format!("it was not refused with error {it}"));
        let mut refused = carried_out.clone().filter(|_| requests.is_empty());
        requests.retain(|request| match player.session.answer(*request) {
            None => true,
            Some(AdminReply::Data { bytes }) if wanted.is_some() => {
                refused = refused.take().or_else(|| other_than(wanted?, bytes));
                false
            }
            Some(AdminReply::Refused { code, .. }) if Some(*code) == expected => false,
            Some(AdminReply::Refused { code, reason, .. }) => {
                refused = Some(format!("the cluster refused with error {code}: {reason}"));
                false
            }
            Some(_) => {
                refused = refused.take().or_else(|| carried_out.clone());
                false
            }
        });
        let (verdict, why) = if refused.is_some() {
            (Verdict::Failed, refused)
        } else if requests.is_empty() {
            (Verdict::Passed, None)
        } else if is_late {
            let seconds = ANSWER_MAX.as_secs();
            let why = format!("no answer came within {seconds} s");
            (Verdict::Inconclusive, Some(why))
        } else {
            return false;
        };
        player.decide(self.row, verdict, why);
        true
    }
}

/// What was read instead of a text, if so.
fn other_than(wanted: &str, bytes: &[u8]) -> Option<String> {
    let found = crate::session::page_text(bytes);
    (found != wanted).then(|| format!("`{found}` was read, not `{wanted}`"))
}
