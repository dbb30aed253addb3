//! Asks all members to describe the cluster, and merges their replies into one snapshot.

use admin_api::Snapshot;
use base::{NodeId, RequestId};
use lab_backend::requests;
use top::api::{AdminCommand, AdminReply, Described};

use super::{Session, Unfit};
use crate::description::{self, Told};

/// The describe requests to the members. The first request asks for all objects, and each other
/// request for the objects that its member is responsible for.
#[derive(Debug)]
pub struct Inquiry(Vec<(NodeId, RequestId)>);

impl Session {
    /// Sends a describe request to every active member, without logging it.
    ///
    /// # Errors
    /// Nobody can be asked.
    pub fn inquire(&mut self) -> Result<Inquiry, Unfit> {
        let members = self.observer().quorate();
        let first = members.first().ok_or(Unfit::NobodyToAsk)?;
        let mut asked = Vec::new();
        for node in members.iter() {
            let own = node != first;
            asked.push((
                node,
                requests::call(&mut self.world, node, AdminCommand::Describe { own }),
            ));
        }
        Ok(Inquiry(asked))
    }

    /// Returns the snapshot once the member that was asked for all objects has replied; that
    /// member's data stands in for missing replies. With `waits_for_all`, returns `None` until all
    /// members have replied.
    #[must_use]
    pub fn learned(&self, inquiry: &Inquiry, waits_for_all: bool) -> Option<Snapshot> {
        let answers = inquiry.0.iter().map(|(node, request)| {
            let told = match self.answer(*request) {
                Some(AdminReply::Description { objects, .. }) => Some(objects.as_slice()),
                _ => None,
            };
            (*node, told)
        });
        let answers: Vec<(NodeId, Option<&[Described]>)> = answers.collect();
        let ((by, all), others) = answers.split_first()?;
        if waits_for_all && others.iter().any(|(_, told)| told.is_none()) {
            return None;
        }
        let first = self.answer(inquiry.0.first()?.1)?;
        let AdminReply::Description { fault_domains, .. } = first else {
            return None;
        };
        let others = others.iter();
        let told = Told {
            by: *by,
            all: (*all)?,
            fault_domains,
            others: others
                .filter_map(|(node, told)| Some((*node, (*told)?)))
                .collect(),
        };
        description::snapshot(&self.world, &self.lab, &told)
    }

    /// Returns whether the member that was asked for all objects has refused, because it has just
    /// lost quorum or stopped.
    #[must_use]
    pub fn is_refused(&self, inquiry: &Inquiry) -> bool {
        let first = inquiry
            .0
            .first()
            .and_then(|(_, request)| self.answer(*request));
        matches!(first, Some(AdminReply::Refused { .. }))
    }

    /// Drops the requests of an inquiry whose replies are not needed.
    pub fn forget(&mut self, inquiry: Inquiry) {
        for (_, request) in inquiry.0 {
            requests::forget(&mut self.world, request);
        }
    }
}
